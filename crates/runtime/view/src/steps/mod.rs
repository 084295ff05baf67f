//! Variable history: the steps of process instances in log order, each with the command that caused it (ADR 47).
//!
//! `definitions` selects the processes, `recorder` turns their records into [`Steps`], `attribution` names the element
//! that set a variable, and `write` stores the steps.
//! If an instance has run unrecorded, its next command is preceded by a gap with a snapshot of its elements and variables.

mod attribution;
mod definitions;
mod recorder;
mod write;

use std::collections::BTreeMap;

use skep_protocol::{Caller, Key};

pub use self::definitions::VariableHistory;
pub(crate) use self::recorder::Recorder;
pub(crate) use self::write::write;

/// Declares an enum whose numbers are stored, with its names in the API. New variants go to the end.
macro_rules! stored {
    ($(#[$doc:meta])* $name:ident { $first:ident $first_text:literal, $($variant:ident $text:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
        pub(crate) enum $name { #[default] $first, $($variant,)* }

        impl $name {
            pub(crate) const NAMES: &[&str] = &[$first_text, $($text,)*];
        }
    };
}

stored! {
    /// The type of a step.
    Kind {
        Command "COMMAND",
        Gap "GAP",
        ElementCompleted "ELEMENT_COMPLETED",
        ElementTerminated "ELEMENT_TERMINATED",
        ElementActivated "ELEMENT_ACTIVATED",
        ElementMigrated "ELEMENT_MIGRATED",
        ElementSnapshot "ELEMENT_SNAPSHOT",
        FlowTaken "SEQUENCE_FLOW_TAKEN",
        VariableCreated "VARIABLE_CREATED",
        VariableUpdated "VARIABLE_UPDATED",
        VariableSnapshot "VARIABLE_SNAPSHOT",
        IncidentCreated "INCIDENT_CREATED",
        IncidentResolved "INCIDENT_RESOLVED",
    }
}

const _: () = assert!(
    Kind::Command as u8 == 0
        && Kind::Gap as u8 == 1
        && Kind::ElementCompleted as u8 == 2
        && Kind::ElementTerminated as u8 == 3,
    "queries have the numbers"
);

stored! {
    /// The kind of command that caused a step.
    Cause {
        Engine "ENGINE",
        Creation "CREATION",
        JobCompletion "JOB_COMPLETION",
        JobFailure "JOB_FAILURE",
        JobError "JOB_ERROR",
        UserTaskCompletion "USER_TASK_COMPLETION",
        Message "MESSAGE",
        Signal "SIGNAL",
        Timer "TIMER",
        Condition "CONDITION",
        VariableUpdate "VARIABLE_UPDATE",
        IncidentResolution "INCIDENT_RESOLUTION",
        Modification "MODIFICATION",
        Migration "MIGRATION",
        Cancellation "CANCELLATION",
        Resumption "RESUMPTION",
        BatchOperation "BATCH_OPERATION",
    }
}

/// The part of a batch that the [`Recorder`] adds.
#[derive(Debug, Default)]
pub(crate) struct Steps {
    /// Some definition is recorded, and the recorder has seen all records of the batch.
    is_recording: bool,
    /// Deployed definitions, each with why it is recorded.
    deployed: Vec<(Key, Option<Reason>)>,
    /// By instance and position.
    commands: BTreeMap<(Key, u64), Command>,
    rows: usize,
}

impl Steps {
    pub(crate) fn len(&self) -> usize {
        self.rows
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reason {
    Model,
    Setting,
}

/// The effects of one command on one instance.
#[derive(Debug, Default)]
struct Command {
    /// Its own row, with the element and the variables of a completed job or user task.
    row: Step,
    time: i64,
    definition: Key,
    cause: Cause,
    cause_key: Option<Key>,
    worker: Option<String>,
    caller: Caller,
    migration: Option<Migration>,
    /// How many of the batch's variable values were written before its first step.
    variables_before: usize,
    steps: Vec<Step>,
}

/// Whether the target of a migration is recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Migration {
    ToRecorded,
    ToUnrecorded,
}

#[derive(Debug, Default)]
struct Step {
    position: u64,
    kind: Kind,
    element: Option<Key>,
    element_id: Option<String>,
    element_type: Option<i32>,
    scope: Option<Key>,
    name: Option<String>,
    /// JSON.
    value: Option<String>,
}

#[cfg(test)]
mod tests;
