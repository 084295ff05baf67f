//! Messages and signals.

use serde_json::value::RawValue;

use crate::{Key, Object};

requests! {
    pub struct Publication {
        pub name: String,
        pub correlation_key: Option<String>,
        /// How long the message is buffered, in milliseconds.
        pub time_to_live: Option<i64>,
        /// Rejects a second message with this id while the first is buffered.
        pub message_id: Option<String>,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub tenant_id: Option<String>,
        pub business_id: Option<String>,
    }

    pub struct Correlation {
        pub name: String,
        pub correlation_key: Option<String>,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub tenant_id: Option<String>,
        pub business_id: Option<String>,
    }

    pub struct Broadcast {
        pub signal_name: String,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub tenant_id: Option<String>,
    }
}

responses! {
    pub struct PublishedMessage {
        pub tenant_id: String,
        pub message_key: Key,
    }

    pub struct CorrelatedMessage {
        pub tenant_id: String,
        pub message_key: Key,
        pub process_instance_key: Key,
    }

    pub struct BroadcastSignal {
        pub tenant_id: String,
        pub signal_key: Key,
    }
}
