//! Why a buffered message has not correlated.
//!
//! It takes two queries. The message's partition reports its deliveries and the start events (`message.rs`). Then every
//! partition compares the message with the subscriptions of its instances (`subscribers.rs`), because another
//! correlation key hashes to another partition. Nothing that the caller may not read is named or counted.

mod message;
mod subscribers;

use bytes::Bytes;
use skep_protocol::Key;

pub(super) use self::message::MessageScan;
pub(super) use self::subscribers::SubscriberScan;
use super::access::READ_INSTANCE;
use super::buffered_messages::BufferedMessage;
use super::lookup::Lookup;
use crate::limits::REASON_EXAMPLES_MAX;

skep_protocol::messages! {
    /// How a subscription or a start event relates to a message. An explanation lists its reasons in this order.
    pub enum ReasonCode: i32 {
        /// A code of a later release.
        Unknown = 0,
        /// It was correlated to a suspended instance. The gateway finds this in the history.
        InstanceSuspended = 1,
        /// A process has taken it. The gateway adds this.
        Correlated = 2,
        /// It is in flight to an instance.
        Delivering = 3,
        /// It is in the backlog of a subscription.
        Queued = 4,
        /// A subscription matches, but has not reached the message's partition yet.
        SubscriptionOpening = 5,
        /// A subscription matches, and was not offered the message.
        NotDelivered = 6,
        /// A subscription matches, but its process has taken the message before.
        AlreadyCorrelated = 7,
        /// A subscription has another business id.
        BusinessIdMismatch = 8,
        /// A start event waits for the end of the instance that has the correlation key.
        StartBlockedByCorrelationKey = 9,
        /// A start event waits for the end of the instance that has the business id.
        StartBlockedByBusinessId = 10,
        /// A start event waits for the response of the partition that decides about the business id.
        StartPending = 11,
        /// A start event did not take the message when it was published.
        StartEventMissed = 12,
        /// A subscription has another spelling of the correlation key.
        SimilarCorrelationKey = 13,
        /// A subscription or start event has another spelling of the name.
        SimilarName = 14,
        /// A subscription or start event matches in another tenant.
        OtherTenant = 15,
        /// A matching subscription was closed earlier. The gateway finds this in the history.
        SubscriptionClosed = 16,
        /// A subscription has the correlation key and another name.
        OtherName = 17,
        /// A subscription has the name and another correlation key.
        OtherCorrelationKey = 18,
        /// Nothing has the name. The gateway adds this.
        NoSubscription = 19,
    }

    /// A subscription or start event that a reason is about. Fields that do not apply are empty.
    pub struct Recipient {
        /// The process id.
        pub bpmn_process_id: String = 1,
        /// The instance that waits, or that blocks a start event.
        pub process_instance_key: Key = 2,
        /// Whether that instance is suspended.
        pub is_suspended: bool = 3,
        /// The event.
        pub element_id: String = 4,
        /// The message name that it waits for.
        pub message_name: String = 5,
        /// The correlation key that it waits for.
        pub correlation_key: String = 6,
        /// The business id of the subscription.
        pub business_id: String = 7,
        /// Its tenant; empty for the default one.
        pub tenant_id: String = 8,
        /// How a similar name or correlation key differs, such as `CASE`.
        pub differences: Vec<String> = 9,
    }

    /// The recipients with one code.
    pub struct Reason {
        /// The code.
        pub code: i32 = 1 [enum = ReasonCode],
        /// How many recipients it applies to.
        pub count: u64 = 2,
        /// The first of them.
        pub examples: Vec<Recipient> = 3,
    }

    /// At most one reason for each code.
    pub struct Reasons {
        /// Ascending by code.
        pub items: Vec<Reason> = 1,
    }
}

impl Reasons {
    /// Counts one recipient. `example` is called only if it is kept.
    pub fn add(&mut self, code: ReasonCode, example: impl FnOnce() -> Recipient) {
        self.extend(code.into(), 1, std::iter::once_with(example));
    }

    /// Adds the reasons of another partition.
    pub fn append(&mut self, other: Self) {
        for reason in other.items {
            self.extend(reason.code, reason.count, reason.examples.into_iter());
        }
    }

    /// The reason with this code.
    #[must_use]
    pub fn get(&self, code: ReasonCode) -> Option<&Reason> {
        self.items.iter().find(|it| it.code() == code)
    }

    fn extend(&mut self, code: i32, count: u64, examples: impl Iterator<Item = Recipient>) {
        let at = self.items.partition_point(|it| it.code < code);
        if self.items.get(at).is_none_or(|it| it.code != code) {
            self.items.insert(at, Reason { code, ..Reason::default() });
        }
        let Some(reason) = self.items.get_mut(at) else { return };
        reason.count += count;
        let room = REASON_EXAMPLES_MAX.saturating_sub(reason.examples.len());
        reason.examples.extend(examples.take(room));
    }
}

skep_protocol::messages! {
    /// A message, and where it has gone.
    pub struct Deliveries {
        /// The message; without a key if there is none.
        pub message: BufferedMessage = 1,
        /// The ids of the processes that have taken it, or to which it is in flight.
        pub correlated: Vec<String> = 2,
        /// The ids of the processes that have it in a backlog.
        pub queued: Vec<String> = 3,
        /// The element instances that it was sent to. Their subscriptions may still be open.
        pub receivers: Vec<Key> = 4,
    }

    /// What the partition of a message knows about it.
    pub struct Diagnosis {
        /// The query for all partitions.
        pub deliveries: Deliveries = 1,
        /// The variables of the message.
        pub variables: Bytes = 2,
        /// Deliveries in flight, and start events.
        pub reasons: Reasons = 3,
    }
}

fn may_read_process(lookup: &Lookup<'_>, tenant_id: &str, bpmn_process_id: &str) -> bool {
    lookup
        .rights
        .is_none_or(|it| it.has_tenant(tenant_id) && it.allows(READ_INSTANCE, bpmn_process_id))
}

/// The cost of comparing spellings, in rows.
fn comparison_cost(name: &str, correlation_key: &str) -> usize {
    4 + (name.len() + correlation_key.len()) / 16
}
