//! Steps: the engine's own follow-up work inside one command.
//!
//! Steps run from a queue, never by recursion. Those that do not fit one slice are encoded into a
//! PROCESS_INSTANCE_BATCH record and resume in a later command, so steps name elements by id.
//!
//! Each step carries the length of its path since the last wait state. Infinite loops are detected by that length, not
//! by the amount of work.

mod encoding;

use bytes::Bytes;
use skep_protocol::{Key, NO_KEY};

use super::TenantName;

pub(crate) use encoding::Scheduling;

/// One piece of follow-up work.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Step {
    /// A token reached an element: make an instance of it.
    Enter {
        /// Element instance around it.
        scope_key: Key,
        /// The element.
        element_id: String,
        /// It was reached because its event happened: complete it with these variables.
        triggered: Option<Bytes>,
    },
    /// Go on with an activation: input mappings and what the element does.
    Activate {
        /// Element instance.
        key: Key,
        /// Its input mappings were done before.
        again: bool,
    },
    /// Complete an element with the variables that its event or job brought.
    Complete {
        /// Element instance.
        key: Key,
        /// Variables, MessagePack; empty for none.
        variables: Bytes,
    },
    /// Go on with a completion that an incident stopped.
    ResumeCompletion {
        /// Element instance.
        key: Key,
    },
    /// End an element from outside.
    Terminate {
        /// Element instance.
        key: Key,
    },
    /// End the children of a scope, those after the given one.
    TerminateChildren {
        /// Element instance around them.
        scope_key: Key,
        /// The last child that was handled, 0 to start.
        after: Key,
    },
    /// An element that is being terminated may have lost its last child.
    FinishTermination {
        /// Element instance.
        key: Key,
    },
    /// Throw an error from an element.
    ThrowError {
        /// Element instance.
        key: Key,
        /// Job that threw it, 0 when none.
        job_key: Key,
        /// Code.
        code: String,
        /// Message for people.
        message: String,
        /// Variables for the catch event.
        variables: Bytes,
    },
    /// Something that an element waits for has happened.
    Trigger {
        /// Element instance.
        key: Key,
        /// The event that waited: itself, at its boundary or behind it.
        element_id: String,
        /// Variables, MessagePack; empty for none.
        variables: Bytes,
    },
    /// A listener of an element is done: go on with the next, or with the element.
    Listened {
        /// Element instance.
        key: Key,
        /// The listener's event type, a `ListenerEvent`.
        event: i32,
        /// The 0-based index of the next listener of that type.
        next: u32,
    },
    /// Begin the next instance of a multi-instance activity.
    NextInstance {
        /// The body.
        key: Key,
        /// Which one, from 1.
        loop_counter: u32,
    },
    /// Subscribe the event sub-processes of a scope whose start event did not complete.
    Subscribe {
        /// Element instance.
        key: Key,
    },
    /// Look whether tokens have to wait any longer before the inclusive gateways of a scope.
    CheckJoins {
        /// Element instance around them.
        scope_key: Key,
    },
    /// The condition of an event held: fire it.
    FireCondition {
        /// Element instance that waits.
        key: Key,
        /// The event: itself, at its boundary, inside or behind it.
        element_id: String,
    },
    /// A variable has changed, which a condition may look at. Only earlier releases queue this.
    CheckConditions {
        /// Element instance that has the variable, or that began to wait.
        key: Key,
        /// The variable; empty for all variables, after a new subscription.
        name: String,
        /// It is new.
        created: bool,
    },
    /// Deliver a signal to the subscriptions that have not received it yet.
    SpreadSignal {
        /// Its name.
        name: TenantName,
        /// Variables, MessagePack; empty for none.
        variables: Bytes,
        /// The last subscription that has it, 0 to start.
        after: Key,
        /// The newest key when it was broadcast: who waits since then does not hear it.
        newest: Key,
        /// Start events hear it in this partition.
        starts: bool,
    },
    /// Send the next window of a subscription's message backlog.
    DrainBacklog {
        /// Message name, correlation key and subscription.
        id: (TenantName, String, Key),
    },
    /// Run the next step that a suspension has held.
    ReleaseHeld {
        /// Process instance; it may have ended.
        instance: Key,
        /// Its lane.
        lane: TenantName,
        /// The steps that this command has released; not encoded.
        released: usize,
    },
    /// Create the next timer of a cycle whose expression could not be evaluated.
    RepeatTimer {
        /// Element instance that the timer belongs to.
        key: Key,
        /// Element that it triggers.
        element_id: String,
        /// When it fired last, epoch milliseconds.
        due_date_ms: i64,
        /// How often it fires, that time included; -1 for ever.
        repetitions: i32,
        /// From when its intervals are counted, epoch milliseconds; none from when it fired last.
        counted_from_ms: Option<i64>,
    },
}

impl Step {
    /// The size of the variables that it carries.
    pub(crate) fn variables_bytes(&self) -> usize {
        if let Self::Enter { triggered: Some(variables), .. }
        | Self::Complete { variables, .. }
        | Self::ThrowError { variables, .. }
        | Self::Trigger { variables, .. }
        | Self::SpreadSignal { variables, .. } = self
        {
            variables.len()
        } else {
            0
        }
    }

    /// The element instance that the step is about, if it is about one.
    pub(crate) fn key(&self) -> Key {
        match self {
            Self::SpreadSignal { .. } | Self::DrainBacklog { .. } | Self::ReleaseHeld { .. } => {
                NO_KEY
            }
            Self::Enter { scope_key, .. }
            | Self::CheckJoins { scope_key }
            | Self::TerminateChildren { scope_key, .. } => *scope_key,
            Self::Activate { key, .. }
            | Self::Trigger { key, .. }
            | Self::Listened { key, .. }
            | Self::NextInstance { key, .. }
            | Self::FireCondition { key, .. }
            | Self::CheckConditions { key, .. }
            | Self::Complete { key, .. }
            | Self::ResumeCompletion { key }
            | Self::Terminate { key }
            | Self::Subscribe { key }
            | Self::FinishTermination { key }
            | Self::ThrowError { key, .. }
            | Self::RepeatTimer { key, .. } => *key,
        }
    }

    /// Continues behind the last listener of an event.
    pub(crate) fn after_listeners(key: Key, event: skep_protocol::ListenerEvent) -> Self {
        Self::Listened { key, event: event as i32, next: u32::MAX }
    }
}

/// How far a path of an instance went since something from outside moved it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Path {
    /// Elements that it entered.
    pub(crate) elements: u32,
    /// Those of them that it entered since it last changed a variable.
    pub(crate) idle: u32,
    /// Thrown signals that led to it, each caused by the one before.
    pub(crate) hops: u32,
    /// The step is part of a termination that a modification asked for.
    pub(crate) is_modification: bool,
}

impl Path {
    /// The path enters one more element.
    pub(crate) fn enter(&mut self) {
        self.elements = self.elements.saturating_add(1);
        self.idle = self.idle.saturating_add(1);
    }
}

/// A step in the queue.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Queued {
    pub(crate) step: Step,
    /// The path that led to it.
    pub(crate) path: Path,
}
