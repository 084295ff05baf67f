//! Events: what they wait for, and what they throw.

use std::sync::Arc;

use skep_feel::Expression;

use super::{ElementIndex, JobTask, Value};

/// What makes an event an event of its kind, wherever it stands: at the start, between, at the boundary or at the end.
/// Which of them can stand where is decided in `read/events.rs`.
#[derive(Clone, Debug)]
pub enum EventDefinition {
    /// Nothing: a token passes through.
    None,
    /// A message that is waited for.
    Message(MessageEvent),
    /// A message that is thrown: the job of a worker, who sends it.
    MessageJob(JobTask),
    /// A time that is waited for.
    Timer(TimerEvent),
    /// A signal that is waited for or thrown.
    Signal(SignalEvent),
    /// An error that is caught or thrown.
    Error {
        /// Its code. One that is caught is static; without a code every error is caught.
        code: Option<Value>,
    },
    /// An escalation that is caught or thrown.
    Escalation {
        /// Its code. One that is caught is static; without a code every escalation is caught.
        code: Option<Value>,
    },
    /// A jump to the catch event with the same name in the same scope.
    Link {
        /// What throw and catch event share.
        name: Arc<str>,
    },
    /// Undoes what completed activities did; at a boundary, names what does so.
    Compensation {
        /// The one activity that is compensated; all of the scope without it.
        activity: Option<Arc<str>>,
    },
    /// A condition over variables that is waited for.
    Conditional(ConditionalEvent),
    /// Ends everything else in its scope.
    Terminate,
}

/// A message that is waited for.
#[derive(Clone, Debug)]
pub struct MessageEvent {
    /// Message name; must give a string. Static (or constant) for start events of a process.
    pub name: Value,
    /// Correlation key; must give a string or number. `None` only on start events of a process.
    pub correlation_key: Option<Expression>,
}

/// A signal that is waited for or thrown.
#[derive(Clone, Debug)]
pub struct SignalEvent {
    /// Signal name; must give a string. Static (or constant) for start events of a process.
    pub name: Value,
}

/// A condition that is waited for.
#[derive(Clone, Debug)]
pub struct ConditionalEvent {
    /// Must give a boolean.
    pub condition: Expression,
    /// Variables whose changes matter; empty: all.
    pub variable_names: Vec<Arc<str>>,
    /// New variables matter.
    pub on_create: bool,
    /// Changed variables matter.
    pub on_update: bool,
}

/// A time that is waited for.
#[derive(Clone, Debug)]
pub struct TimerEvent {
    /// Which of the three definitions it carries.
    pub kind: TimerKind,
    /// The text or expression.
    pub value: Value,
}

/// Kind of timer definition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimerKind {
    /// `timeDate`.
    Date,
    /// `timeDuration`.
    Duration,
    /// `timeCycle`.
    Cycle,
}

/// Boundary event.
#[derive(Clone, Debug)]
pub struct BoundaryEvent {
    /// The activity it is attached to.
    pub attached_to: ElementIndex,
    /// `cancelActivity`.
    pub interrupting: bool,
    /// What it waits for.
    pub definition: EventDefinition,
}

impl Value {
    /// The text of a value that is no expression.
    #[must_use]
    pub fn as_static(&self) -> Option<&Arc<str>> {
        match self {
            Self::Static(text) => Some(text),
            Self::Expression(_) => None,
        }
    }
}
