//! A call hierarchy in the import format: a root process instance and the instances that it has called.
//!
//! `docs/reference/import-format.md` describes each field, and what the engine derives when it is absent.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::{Object, OrderedMap, Time};

/// Declares a type of JSON text that is never parsed into a tree, so that its numbers and its order stay as they are.
macro_rules! raw_json {
    ($($(#[$doc:meta])* $name:ident: $schema:ty;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub Box<RawValue>);

        impl PartialEq for $name {
            fn eq(&self, other: &Self) -> bool {
                self.0.get() == other.0.get()
            }
        }

        impl JsonSchema for $name {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(generator: &mut SchemaGenerator) -> Schema {
                <$schema>::json_schema(generator)
            }
        }
    )*};
}

raw_json! {
    /// Variables.
    RawObject: Object;
    /// A collection of a multi-instance body.
    RawList: Vec<Value>;
}

/// Custom headers.
pub type Headers = OrderedMap<String, String>;

/// Declares an enum whose first value is its default.
macro_rules! choices {
    ($($name:ident { $first:ident $(, $other:ident)* })*) => {$(
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "SCREAMING_SNAKE_CASE")]
        #[schemars(inline)]
        pub enum $name { #[default] $first, $($other,)* }
    )*};
}

choices! {
    ElementState { Activated, Activating, Completing }
    TaskTransition { Creating, Assigning, Claiming, Updating, Completing }
    StepType {
        Activate, Reactivate, RunListener, Complete, ResumeCompletion, Trigger, FireCondition, ThrowError, RepeatTimer,
        Subscribe, StartAt
    }
    DefinitionType { Process, DecisionRequirements, Decision, Form, Resource }
}

documents! {
    /// A root process instance and the instances that it has called. Its keys are those of the source.
    Hierarchy {
        /// The root process instance first, and each parent before its children.
        elements: Vec<HierarchyElement>,
    } {
        /// What runs when the instances are resumed, in order.
        steps: Vec<HierarchyStep>,
        /// The input mappings have not run in the source, so they set the local variables that an element lacks.
        map_inputs: bool,
    }

    /// An active element instance, or with `process` a process instance.
    HierarchyElement {
        key: String,
    } {
        /// Its flow scope, or the call activity of a called instance.
        parent_key: String,
        element_id: String,
        process: Option<HierarchyProcess>,
        state: ElementState,
        start_date: Option<Time>,
        /// Its local variables.
        variables: Option<RawObject>,
        /// Of an iteration of a multi-instance body, from 1.
        loop_counter: u32,
        multi_instance: Option<HierarchyMultiInstance>,
        /// Those that wait at the joins of this scope.
        tokens: Vec<HierarchyToken>,
        /// The completion condition of an ad-hoc sub-process is fulfilled.
        fulfilled: bool,
        subscriptions: Vec<HierarchySubscription>,
        job: Option<HierarchyJob>,
        user_task: Option<HierarchyUserTask>,
        incident: Option<HierarchyIncident>,
    }

    HierarchyProcess {
        id: String,
    } {
        /// Default: the latest.
        version: u32,
        business_id: String,
        tags: Vec<String>,
        /// Of the message that started the instance.
        correlation_key: String,
        /// It stays suspended when the import is resumed.
        suspended: bool,
        terminate_after: Vec<String>,
        /// In the order in which the activities completed.
        compensations: Vec<HierarchyCompensation>,
    }

    HierarchyMultiInstance {} {
        count: Option<u32>,
        /// The evaluated input collection.
        items: Option<RawList>,
        started: Option<u32>,
        completed: Option<u32>,
        /// The output collection so far.
        outputs: Option<RawList>,
    }

    HierarchyToken {
        gateway_id: String,
    } {
        flow_id: String,
    }

    /// A timer, or a message, signal or conditional subscription.
    HierarchySubscription {
        /// The catch event or receive task.
        element_id: String,
    } {
        key: String,
        /// The element no longer waits for this event.
        closed: bool,
        name: Option<String>,
        correlation_key: Option<String>,
        timer: Option<HierarchyTimer>,
    }

    HierarchyTimer {} {
        due_date: Option<Time>,
        /// The due date before a client changed it. A cycle continues from it.
        original_due_date: Option<Time>,
        /// The firings that are left; -1 for no end.
        repetitions: Option<i32>,
        /// The date from which the timer is counted: for a cycle of months or years, and for an absent due date.
        anchor_date: Option<Time>,
        /// The firings so far, from which an absent due date and absent repetitions are derived.
        firings: u32,
    }

    HierarchyJob {} {
        key: String,
        r#type: Option<String>,
        retries: Option<i32>,
        priority: Option<i32>,
        headers: Option<Headers>,
        /// Among the listeners of the event that is in progress, from 0.
        listener_index: Option<u32>,
        error_message: String,
        /// Of the BPMN error that it has thrown.
        error_code: Option<String>,
        /// The end of its retry backoff.
        retry_date: Option<Time>,
        incident: Option<HierarchyIncident>,
    }

    HierarchyUserTask {} {
        key: String,
        creation_date: Option<Time>,
        attributes: HierarchyTaskAttributes,
        headers: Option<Headers>,
        form_id: String,
        form_version: u32,
        external_form_reference: String,
        change: Option<HierarchyTaskChange>,
    }

    HierarchyTaskAttributes {} {
        assignee: String,
        candidate_groups: Vec<String>,
        candidate_users: Vec<String>,
        due_date: String,
        follow_up_date: String,
        priority: Option<i32>,
    }

    /// A change of a user task that waits for its listeners.
    HierarchyTaskChange {
        transition: TaskTransition,
    } {
        /// What the task becomes.
        attributes: Option<HierarchyTaskAttributes>,
        action: String,
        changed_attributes: Vec<String>,
        variables: Option<RawObject>,
    }

    HierarchyIncident {
        error_type: String,
    } {
        key: String,
        message: String,
        creation_date: Option<Time>,
        variable_scope_key: String,
        /// What its resolution repeats.
        retry: Option<HierarchyStep>,
    }

    /// Work of an element instance that has not run yet.
    HierarchyStep {
        r#type: StepType,
    } {
        element_key: String,
        element_id: String,
        variables: Option<RawObject>,
        listener_index: u32,
        timer: Option<HierarchyTimer>,
    }

    /// A completed activity that can be compensated, or a completed scope around one.
    HierarchyCompensation {
        element_id: String,
    } {
        key: String,
        /// An active element instance, or a later compensation.
        parent_key: String,
        variables: Option<RawObject>,
        throw_event_key: String,
        handler_key: String,
    }

    /// Files that were deployed together, and the version numbers of their definitions.
    VersionedDeployment {
        resources: Vec<VersionedResource>,
        /// Only these definitions are deployed.
        versions: Vec<DefinitionVersion>,
    } {}

    VersionedResource {
        name: String,
    } {
        content: Option<String>,
        /// Instead of `content`, for a file that is not UTF-8.
        content_base64: Option<String>,
    }

    DefinitionVersion {
        r#type: DefinitionType,
        id: String,
        version: u32,
    } {
        /// The process has a later version, so this one opens no start events.
        superseded: bool,
        /// The source keeps this version of a process only for its running instances.
        deleted: bool,
        /// The process is suspended in the source, so its start events stay closed when the import is resumed.
        suspended: bool,
        /// The schedules of the timer start events of a process.
        start_timers: Vec<StartTimer>,
    }

    StartTimer {
        element_id: String,
    } {
        /// It has fired for the last time.
        closed: bool,
        timer: Option<HierarchyTimer>,
    }

    /// A message in the buffer of the source.
    MovedMessage {
        key: String,
        name: String,
        expiration_date: Time,
    } {
        correlation_key: String,
        message_id: String,
        business_id: String,
        variables: Option<RawObject>,
        /// The ids of the processes that have taken it. None of their instances takes it again.
        correlated_processes: Vec<String>,
    }
}

impl Hierarchy {
    /// The key of the root process instance; empty if there is none.
    #[must_use]
    pub fn root_key(&self) -> &str {
        self.elements.first().map_or("", |root| root.key.as_str())
    }

    /// Its process instances, the root first.
    pub fn processes(&self) -> impl Iterator<Item = &HierarchyProcess> {
        self.elements.iter().filter_map(|element| element.process.as_ref())
    }
}
