//! Resources that clients create, update and delete on partition 1, and that every partition stores.
//!
//! A resource implements [`Resource`] and is listed in `resources!`. Its command, applier, authorization, audit entry,
//! distribution and bootstrap follow from that.

mod cluster_variable;
mod global_listener;

use skep_protocol::access::Permission;
use skep_protocol::{
    AuditRecord, ClusterVariableIntent, ClusterVariableRecord, GlobalListenerIntent,
    GlobalListenerRecord, Key, Payload, Rejection,
};

use crate::state::State;

/// What a command or an event does to a resource.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    Create,
    Update,
    Delete,
}

impl Operation {
    /// The name of its command.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Create => "CREATE",
            Self::Update => "UPDATE",
            Self::Delete => "DELETE",
        }
    }
}

/// The authorization that a command requires.
pub(crate) struct Access<'a> {
    pub(crate) permission: Permission,
    /// The id that the permission must cover; `None` for `*`.
    pub(crate) id: Option<&'a str>,
    /// The tenant that the client must be a member of.
    pub(crate) tenant_id: Option<&'a str>,
}

/// The record of a resource.
pub(crate) trait Resource: Payloads {
    /// The record of the event, or the rejection of the command.
    fn decide(&self, state: &State, operation: Operation) -> Result<Box<dyn Resource>, Rejection>;

    /// Applies its event. A creation or an update is an upsert, and a deletion may find nothing.
    fn apply(&self, state: &mut State, operation: Operation);

    /// The stored ones that are distributed.
    fn all(state: &State) -> Vec<Self>
    where
        Self: Sized;

    /// Distributions with the same topic are applied in order.
    fn topic(&self) -> String;

    /// `false` if only partition 1 stores it.
    fn is_distributed(&self) -> bool {
        true
    }

    /// `None` if no client may send the command with this key.
    fn access(&self, operation: Operation, key: Key) -> Option<Access<'_>>;

    /// Sets the action and the description of its audit entry.
    fn audit(&self, operation: Operation, entry: &mut AuditRecord);
}

/// The payloads of a resource, which `resources!` implements.
pub(crate) trait Payloads {
    fn command(&self, operation: Operation) -> Payload;

    fn event(&self, operation: Operation) -> Payload;
}

/// The payload of a resource, taken apart.
pub(crate) struct Change<'a> {
    pub(crate) resource: &'a dyn Resource,
    pub(crate) operation: Operation,
    pub(crate) is_event: bool,
}

/// Takes the variants of [`Payload`], each with its intent and record.
macro_rules! resources {
    ($($variant:ident($intent:ident, $record:ident),)*) => {
        /// A pattern for the payloads of all resources.
        macro_rules! payloads {
            () => { $(Payload::$variant(..))|* };
        }
        pub(crate) use payloads;

        /// `None` if the payload is not that of a resource.
        pub(crate) fn change_of(payload: &Payload) -> Option<Change<'_>> {
            use Operation::{Create, Delete, Update};
            let (resource, (operation, is_event)): (&dyn Resource, _) = match payload {
                $(Payload::$variant(intent, record) => (record, match intent {
                    $intent::Create => (Create, false),
                    $intent::Update => (Update, false),
                    $intent::Delete => (Delete, false),
                    $intent::Created => (Create, true),
                    $intent::Updated => (Update, true),
                    $intent::Deleted => (Delete, true),
                }),)*
                _ => return None,
            };
            Some(Change { resource, operation, is_event })
        }

        /// Maps the distributed resources to payloads: one list for each type.
        pub(crate) fn all(state: &State, map: fn(&dyn Resource) -> Payload) -> Vec<Vec<Payload>> {
            vec![$($record::all(state).iter().map(|it| map(it)).collect()),*]
        }

        $(impl Payloads for $record {
            fn command(&self, operation: Operation) -> Payload {
                let intent = match operation {
                    Operation::Create => $intent::Create,
                    Operation::Update => $intent::Update,
                    Operation::Delete => $intent::Delete,
                };
                Payload::$variant(intent, self.clone())
            }

            fn event(&self, operation: Operation) -> Payload {
                let intent = match operation {
                    Operation::Create => $intent::Created,
                    Operation::Update => $intent::Updated,
                    Operation::Delete => $intent::Deleted,
                };
                Payload::$variant(intent, self.clone())
            }
        })*
    };
}

resources! {
    GlobalListener(GlobalListenerIntent, GlobalListenerRecord),
    ClusterVariable(ClusterVariableIntent, ClusterVariableRecord),
}
