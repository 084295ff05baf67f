//! A call hierarchy: the portable state of a root process instance and the instances that it has called.
//!
//! An import command carries one, and an export query returns them. It is never logged or stored. Its keys are those of
//! the source, as strings. `None` and 0 mean that the source does not know a value, which the engine then derives from the
//! model. `docs/reference/import-format.md` describes the fields.
#![allow(missing_docs, reason = "the reference page of the format describes the fields")]

use bytes::Bytes;
use prost::{Enumeration, Message};

use crate::{ErrorType, Header};

#[derive(Clone, PartialEq, Message)]
pub struct Hierarchy {
    /// The root process instance first, and each parent before its children.
    #[prost(message, repeated, tag = "1")]
    pub elements: Vec<Element>,
    /// What runs when the instances are resumed, in order.
    #[prost(message, repeated, tag = "2")]
    pub steps: Vec<Step>,
}

impl Hierarchy {
    /// The form that a command carries.
    #[must_use]
    pub fn to_bytes(&self) -> Bytes {
        self.encode_to_vec().into()
    }

    /// Reads [`Hierarchy::to_bytes`]; `None` if they are damaged.
    #[must_use]
    pub fn from_bytes(bytes: &Bytes) -> Option<Self> {
        Self::decode(bytes.clone()).ok()
    }

    /// The key of the root process instance; empty if there is none.
    #[must_use]
    pub fn root_key(&self) -> &str {
        self.elements.first().map_or("", |root| &root.key)
    }

    /// Its process instances, the root first.
    pub fn processes(&self) -> impl Iterator<Item = &Process> {
        self.elements.iter().filter_map(|element| element.process.as_ref())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Enumeration)]
#[repr(i32)]
pub enum ElementState {
    Activated = 0,
    Activating = 1,
    Completing = 2,
}

/// An element instance, or a process instance.
#[derive(Clone, PartialEq, Message)]
pub struct Element {
    #[prost(string, tag = "1")]
    pub key: String,
    /// Its flow scope, or the call activity of a called instance.
    #[prost(string, tag = "2")]
    pub parent_key: String,
    /// Empty for a process instance.
    #[prost(string, tag = "3")]
    pub element_id: String,
    #[prost(message, optional, tag = "4")]
    pub process: Option<Process>,
    #[prost(enumeration = "ElementState", tag = "5")]
    pub state: i32,
    #[prost(int64, tag = "6")]
    pub started_ms: i64,
    /// Its local variables, as a MessagePack map.
    #[prost(bytes = "bytes", tag = "7")]
    pub variables: Bytes,
    #[prost(uint32, tag = "8")]
    pub loop_counter: u32,
    #[prost(message, optional, tag = "9")]
    pub multi_instance: Option<MultiInstance>,
    #[prost(message, repeated, tag = "10")]
    pub tokens: Vec<Token>,
    /// The completion condition of an ad-hoc sub-process.
    #[prost(bool, tag = "11")]
    pub is_fulfilled: bool,
    #[prost(message, repeated, tag = "12")]
    pub subscriptions: Vec<Subscription>,
    #[prost(message, optional, tag = "13")]
    pub job: Option<Job>,
    #[prost(message, optional, tag = "14")]
    pub user_task: Option<UserTask>,
    #[prost(message, optional, tag = "15")]
    pub incident: Option<Incident>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Process {
    #[prost(string, tag = "1")]
    pub id: String,
    #[prost(uint32, tag = "2")]
    pub version: u32,
    #[prost(string, tag = "3")]
    pub business_id: String,
    #[prost(string, repeated, tag = "4")]
    pub tags: Vec<String>,
    /// Of the message that started it.
    #[prost(string, tag = "5")]
    pub correlation_key: String,
    /// It stays suspended when the import is resumed.
    #[prost(bool, tag = "6")]
    pub is_suspended: bool,
    #[prost(string, repeated, tag = "7")]
    pub terminate_after: Vec<String>,
    /// In the order in which the activities completed.
    #[prost(message, repeated, tag = "8")]
    pub compensations: Vec<Compensation>,
}

/// The progress of a multi-instance body.
#[derive(Clone, PartialEq, Message)]
pub struct MultiInstance {
    #[prost(uint32, optional, tag = "1")]
    pub count: Option<u32>,
    /// The input collection, as a MessagePack list.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub items: Option<Bytes>,
    #[prost(uint32, optional, tag = "3")]
    pub started: Option<u32>,
    #[prost(uint32, optional, tag = "4")]
    pub completed: Option<u32>,
    /// The output collection, as a MessagePack list.
    #[prost(bytes = "bytes", optional, tag = "5")]
    pub outputs: Option<Bytes>,
}

/// A token that waits at a joining gateway.
#[derive(Clone, PartialEq, Message)]
pub struct Token {
    #[prost(string, tag = "1")]
    pub gateway_id: String,
    #[prost(string, tag = "2")]
    pub flow_id: String,
}

/// A timer, or a message, signal or conditional subscription.
#[derive(Clone, PartialEq, Message)]
pub struct Subscription {
    #[prost(string, tag = "1")]
    pub key: String,
    #[prost(string, tag = "2")]
    pub element_id: String,
    #[prost(bool, tag = "3")]
    pub is_closed: bool,
    #[prost(string, optional, tag = "4")]
    pub name: Option<String>,
    #[prost(string, optional, tag = "5")]
    pub correlation_key: Option<String>,
    #[prost(message, optional, tag = "6")]
    pub timer: Option<Timer>,
}

#[derive(Clone, Copy, PartialEq, Message)]
pub struct Timer {
    #[prost(int64, optional, tag = "1")]
    pub due_ms: Option<i64>,
    #[prost(int32, optional, tag = "2")]
    pub repetitions: Option<i32>,
    #[prost(int64, optional, tag = "3")]
    pub counted_from_ms: Option<i64>,
    /// How often it has fired.
    #[prost(uint32, tag = "4")]
    pub firings: u32,
    /// The due date before a client changed it.
    #[prost(int64, optional, tag = "5")]
    pub original_due_ms: Option<i64>,
}

/// A list that can be absent.
#[derive(Clone, PartialEq, Message)]
pub struct Headers {
    #[prost(message, repeated, tag = "1")]
    pub headers: Vec<Header>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Job {
    #[prost(string, tag = "1")]
    pub key: String,
    #[prost(string, optional, tag = "2")]
    pub job_type: Option<String>,
    #[prost(int32, optional, tag = "3")]
    pub retries: Option<i32>,
    #[prost(int32, optional, tag = "4")]
    pub priority: Option<i32>,
    #[prost(message, optional, tag = "5")]
    pub headers: Option<Headers>,
    #[prost(uint32, optional, tag = "6")]
    pub listener_index: Option<u32>,
    #[prost(string, tag = "7")]
    pub error_message: String,
    /// Of the BPMN error that it has thrown.
    #[prost(string, optional, tag = "8")]
    pub error_code: Option<String>,
    /// The end of its retry backoff.
    #[prost(int64, tag = "9")]
    pub retry_at_ms: i64,
    #[prost(message, optional, tag = "10")]
    pub incident: Option<Incident>,
}

#[derive(Clone, PartialEq, Message)]
pub struct UserTask {
    #[prost(string, tag = "1")]
    pub key: String,
    #[prost(int64, tag = "2")]
    pub created_ms: i64,
    #[prost(message, required, tag = "3")]
    pub attributes: TaskAttributes,
    #[prost(message, optional, tag = "4")]
    pub headers: Option<Headers>,
    #[prost(string, tag = "5")]
    pub form_id: String,
    #[prost(uint32, tag = "6")]
    pub form_version: u32,
    #[prost(string, tag = "7")]
    pub external_form_reference: String,
    #[prost(message, optional, tag = "8")]
    pub change: Option<TaskChange>,
}

#[derive(Clone, PartialEq, Message)]
pub struct TaskAttributes {
    #[prost(string, tag = "1")]
    pub assignee: String,
    #[prost(string, repeated, tag = "2")]
    pub candidate_groups: Vec<String>,
    #[prost(string, repeated, tag = "3")]
    pub candidate_users: Vec<String>,
    #[prost(string, tag = "4")]
    pub due_date: String,
    #[prost(string, tag = "5")]
    pub follow_up_date: String,
    #[prost(int32, optional, tag = "6")]
    pub priority: Option<i32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Enumeration)]
#[repr(i32)]
pub enum TaskTransition {
    Creating = 0,
    Assigning = 1,
    Claiming = 2,
    Updating = 3,
    Completing = 4,
}

/// A change of a user task that waits for its listeners.
#[derive(Clone, PartialEq, Message)]
pub struct TaskChange {
    #[prost(enumeration = "TaskTransition", tag = "1")]
    pub transition: i32,
    /// What the task becomes; `None` if its attributes stay.
    #[prost(message, optional, tag = "2")]
    pub attributes: Option<TaskAttributes>,
    #[prost(string, tag = "3")]
    pub action: String,
    #[prost(string, repeated, tag = "4")]
    pub changed_attributes: Vec<String>,
    #[prost(bytes = "bytes", tag = "5")]
    pub variables: Bytes,
}

#[derive(Clone, PartialEq, Message)]
pub struct Incident {
    #[prost(string, tag = "1")]
    pub key: String,
    #[prost(enumeration = "ErrorType", tag = "2")]
    pub error_type: i32,
    #[prost(string, tag = "3")]
    pub message: String,
    #[prost(int64, tag = "4")]
    pub created_ms: i64,
    #[prost(string, tag = "5")]
    pub variable_scope_key: String,
    /// What its resolution repeats, unless the element's state says it. Its `element_key` is unused.
    #[prost(message, optional, tag = "6")]
    pub retry: Option<Step>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Enumeration)]
#[repr(i32)]
pub enum StepKind {
    Activate = 0,
    Reactivate = 1,
    RunListener = 2,
    Complete = 3,
    ResumeCompletion = 4,
    Trigger = 5,
    FireCondition = 6,
    ThrowError = 7,
    RepeatTimer = 8,
    Subscribe = 9,
    StartAt = 10,
}

/// Work of an element instance that has not run yet.
#[derive(Clone, PartialEq, Message)]
pub struct Step {
    #[prost(string, tag = "1")]
    pub element_key: String,
    #[prost(enumeration = "StepKind", tag = "2")]
    pub kind: i32,
    /// The event, or where a scope starts.
    #[prost(string, tag = "3")]
    pub element_id: String,
    #[prost(bytes = "bytes", tag = "4")]
    pub variables: Bytes,
    #[prost(uint32, tag = "5")]
    pub listener_index: u32,
    /// The last firing of the timer that is to be repeated.
    #[prost(message, optional, tag = "6")]
    pub timer: Option<Timer>,
}

/// A completed activity that can be compensated, or a completed scope around one.
#[derive(Clone, PartialEq, Message)]
pub struct Compensation {
    #[prost(string, tag = "1")]
    pub key: String,
    #[prost(string, tag = "2")]
    pub element_id: String,
    /// An active element instance, or a later entry. Empty while its handler runs.
    #[prost(string, tag = "3")]
    pub parent_key: String,
    #[prost(bytes = "bytes", tag = "4")]
    pub variables: Bytes,
    #[prost(string, tag = "5")]
    pub throw_event_key: String,
    #[prost(string, tag = "6")]
    pub handler_key: String,
}
