//! Buffered messages, and why one has not correlated.

use crate::{Key, Object, Time};

responses! {
    pub struct BufferedMessage<V: Default = Object> {
        pub message_key: Key,
        pub name: String,
        pub correlation_key: Option<String>,
        pub message_id: Option<String>,
        pub business_id: Option<String>,
        /// At least one process has taken it. It stays buffered for others until it expires.
        pub is_correlated: bool,
        /// Null if the time to live is too large to tell.
        pub publication_date: Option<Time>,
        /// Null if it does not expire before the year 9999.
        pub expiration_date: Option<Time>,
        pub tenant_id: String,
        /// Only in the response for one message.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub variables: Option<V>,
    }

    pub struct MessageExplanation {
        pub message: BufferedMessage,
        /// The most specific first.
        pub reasons: Vec<MessageReason>,
        /// The caller may not read every process of every tenant, and the reasons cover only those that it may.
        pub is_restricted: bool,
        /// What could not be checked, such as a partition without a leader.
        pub problems: Vec<String>,
    }

    pub struct MessageReason {
        /// Such as SIMILAR_CORRELATION_KEY. Later versions may add codes.
        pub code: String,
        /// The cause and the remedy, for the first example.
        pub description: String,
        /// The number of subscriptions and start events that it applies to.
        pub count: i64,
        /// The first few of them.
        pub examples: Vec<MessageRecipient>,
    }

    /// A subscription or a start event.
    pub struct MessageRecipient {
        pub process_definition_id: String,
        /// The instance that waits, has taken the message, or blocks the start event.
        pub process_instance_key: Option<Key>,
        pub is_suspended: bool,
        pub element_id: Option<String>,
        pub message_name: String,
        pub correlation_key: Option<String>,
        pub business_id: Option<String>,
        pub tenant_id: String,
        /// How a similar name or key differs: WHITESPACE, QUOTES, CASE, NUMBER_FORMAT or SEPARATORS.
        pub differences: Vec<String>,
    }
}
