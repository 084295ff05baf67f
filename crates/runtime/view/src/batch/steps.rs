//! The pending steps of the variable history.

use std::collections::BTreeMap;

use skep_protocol::{Caller, Key};

use crate::entity::state::{StepCause, StepKind};

/// The steps that the recorder has added to a batch.
#[derive(Debug, Default)]
pub(crate) struct Steps {
    /// Some definition is recorded, and the recorder has seen all records of the batch.
    pub(crate) is_recording: bool,
    /// Deployed definitions, each with why it is recorded.
    pub(crate) deployed: Vec<(Key, Option<Reason>)>,
    /// By instance and position.
    pub(crate) commands: BTreeMap<(Key, u64), Command>,
    pub(crate) rows: usize,
}

/// Why a definition is recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Model,
    Setting,
}

/// The effects of one command on one instance.
#[derive(Debug, Default)]
pub(crate) struct Command {
    /// Its own row, with the element and the variables of a completed job or user task.
    pub(crate) row: Step,
    pub(crate) time: i64,
    pub(crate) definition: Key,
    pub(crate) cause: StepCause,
    pub(crate) cause_key: Option<Key>,
    pub(crate) worker: Option<String>,
    pub(crate) caller: Caller,
    pub(crate) migration: Option<Migration>,
    /// How many of the batch's variable values were written before its first step.
    pub(crate) variables_before: usize,
    pub(crate) steps: Vec<Step>,
}

/// Whether the target of a migration is recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Migration {
    ToRecorded,
    ToUnrecorded,
}

#[derive(Debug, Default)]
pub(crate) struct Step {
    pub(crate) position: u64,
    pub(crate) kind: StepKind,
    pub(crate) element: Option<Key>,
    pub(crate) element_id: Option<String>,
    pub(crate) element_type: Option<i32>,
    pub(crate) scope: Option<Key>,
    pub(crate) name: Option<String>,
    /// JSON.
    pub(crate) value: Option<String>,
}
