//! The one declaration of the parts of a call hierarchy.
//!
//! Each part has two Rust types. That of the REST API keeps dates and variables as text, so that a malformed value
//! rejects only its own hierarchy, and not the whole request. The engine's has milliseconds and MessagePack.

/// Passes the declaration to two macros of the caller: one for its enums, and one for its structs.
///
/// This crate derives the protobuf messages from it, `skep_rest_model` the JSON types, and the gateway the conversions.
///
/// - The API's side is left of `=>`, and the engine's is right of it.
/// - A field has its `prost` attribute there, and then its name and type if either differs from the API's.
/// - The fields in the first braces are required in JSON, and those in the second are optional.
/// - Doc comments are published in the OpenAPI document, and fields are written in this order.
/// - The first value of an enum is its default.
#[macro_export]
macro_rules! hierarchy_format {
    ($enums:ident, $structs:ident) => {
        $enums! {
            ElementState => ElementState { Activated = 0, Activating = 1, Completing = 2 }
            TaskTransition => TaskTransition { Creating = 0, Assigning = 1, Claiming = 2, Updating = 3, Completing = 4 }
            StepType => StepKind {
                Activate = 0, Reactivate = 1, RunListener = 2, Complete = 3, ResumeCompletion = 4, Trigger = 5,
                FireCondition = 6, ThrowError = 7, RepeatTimer = 8, Subscribe = 9, StartAt = 10
            }
        }

        $structs! {
            /// An active element instance, or with `process` a process instance.
            HierarchyElement => Element {
                key: String => (string, tag = 1),
            } {
                /// Its flow scope, or the call activity of a called instance.
                parent_key: String => (string, tag = 2),
                // Empty for a process instance.
                element_id: String => (string, tag = 3),
                process: Option<HierarchyProcess> => (message, optional, tag = 4) process: Option<Process>,
                state: ElementState => (enumeration = "ElementState", tag = 5) state: i32,
                start_date: Option<Time> => (int64, tag = 6) started_ms: i64,
                /// Its local variables.
                variables: Option<RawObject> => (bytes = "bytes", tag = 7) variables: Bytes,
                /// Of an iteration of a multi-instance body, from 1.
                loop_counter: u32 => (uint32, tag = 8),
                multi_instance: Option<HierarchyMultiInstance>
                    => (message, optional, tag = 9) multi_instance: Option<MultiInstance>,
                /// Those that wait at the joins of this scope.
                tokens: Vec<HierarchyToken> => (message, repeated, tag = 10) tokens: Vec<Token>,
                /// The completion condition of an ad-hoc sub-process is fulfilled.
                fulfilled: bool => (bool, tag = 11) is_fulfilled: bool,
                subscriptions: Vec<HierarchySubscription>
                    => (message, repeated, tag = 12) subscriptions: Vec<Subscription>,
                job: Option<HierarchyJob> => (message, optional, tag = 13) job: Option<Job>,
                user_task: Option<HierarchyUserTask> => (message, optional, tag = 14) user_task: Option<UserTask>,
                incident: Option<HierarchyIncident> => (message, optional, tag = 15) incident: Option<Incident>,
            }

            HierarchyProcess => Process {
                id: String => (string, tag = 1),
            } {
                /// Default: the latest.
                version: u32 => (uint32, tag = 2),
                business_id: String => (string, tag = 3),
                tags: Vec<String> => (string, repeated, tag = 4),
                /// Of the message that started the instance.
                correlation_key: String => (string, tag = 5),
                /// It stays suspended when the import is resumed.
                suspended: bool => (bool, tag = 6) is_suspended: bool,
                terminate_after: Vec<String> => (string, repeated, tag = 7),
                /// In the order in which the activities completed.
                compensations: Vec<HierarchyCompensation>
                    => (message, repeated, tag = 8) compensations: Vec<Compensation>,
            }

            HierarchyMultiInstance => MultiInstance {} {
                count: Option<u32> => (uint32, optional, tag = 1),
                /// The evaluated input collection.
                items: Option<RawList> => (bytes = "bytes", optional, tag = 2) items: Option<Bytes>,
                started: Option<u32> => (uint32, optional, tag = 3),
                completed: Option<u32> => (uint32, optional, tag = 4),
                /// The output collection so far.
                outputs: Option<RawList> => (bytes = "bytes", optional, tag = 5) outputs: Option<Bytes>,
            }

            HierarchyToken => Token {
                gateway_id: String => (string, tag = 1),
            } {
                flow_id: String => (string, tag = 2),
            }

            /// A timer, or a message, signal or conditional subscription.
            HierarchySubscription => Subscription {
                /// The catch event or receive task.
                element_id: String => (string, tag = 2),
            } {
                key: String => (string, tag = 1),
                /// The element no longer waits for this event.
                closed: bool => (bool, tag = 3) is_closed: bool,
                name: Option<String> => (string, optional, tag = 4),
                correlation_key: Option<String> => (string, optional, tag = 5),
                timer: Option<HierarchyTimer> => (message, optional, tag = 6) timer: Option<Timer>,
            }

            HierarchyTimer => Timer {} {
                due_date: Option<Time> => (int64, optional, tag = 1) due_ms: Option<i64>,
                /// The due date before a client changed it. A cycle continues from it.
                original_due_date: Option<Time> => (int64, optional, tag = 5) original_due_ms: Option<i64>,
                /// The firings that are left; -1 for no end.
                repetitions: Option<i32> => (int32, optional, tag = 2),
                /// The date from which the timer is counted: for a cycle of months or years, and for an absent due date.
                anchor_date: Option<Time> => (int64, optional, tag = 3) counted_from_ms: Option<i64>,
                /// The firings so far, from which an absent due date and absent repetitions are derived.
                firings: u32 => (uint32, tag = 4),
            }

            HierarchyJob => Job {} {
                key: String => (string, tag = 1),
                r#type: Option<String> => (string, optional, tag = 2) job_type: Option<String>,
                retries: Option<i32> => (int32, optional, tag = 3),
                priority: Option<i32> => (int32, optional, tag = 4),
                headers: Option<Headers> => (message, optional, tag = 5),
                /// Among the listeners of the event that is in progress, from 0.
                listener_index: Option<u32> => (uint32, optional, tag = 6),
                error_message: String => (string, tag = 7),
                /// Of the BPMN error that it has thrown.
                error_code: Option<String> => (string, optional, tag = 8),
                /// The end of its retry backoff.
                retry_date: Option<Time> => (int64, tag = 9) retry_at_ms: i64,
                /// It was activated with a lease, so it goes only to workers that ask for one.
                leased: bool => (bool, tag = 11) is_leased: bool,
                incident: Option<HierarchyIncident> => (message, optional, tag = 10) incident: Option<Incident>,
            }

            HierarchyUserTask => UserTask {} {
                key: String => (string, tag = 1),
                creation_date: Option<Time> => (int64, tag = 2) created_ms: i64,
                attributes: HierarchyTaskAttributes => (message, required, tag = 3) attributes: TaskAttributes,
                headers: Option<Headers> => (message, optional, tag = 4),
                form_id: String => (string, tag = 5),
                form_version: u32 => (uint32, tag = 6),
                external_form_reference: String => (string, tag = 7),
                change: Option<HierarchyTaskChange> => (message, optional, tag = 8) change: Option<TaskChange>,
            }

            HierarchyTaskAttributes => TaskAttributes {} {
                assignee: String => (string, tag = 1),
                candidate_groups: Vec<String> => (string, repeated, tag = 2),
                candidate_users: Vec<String> => (string, repeated, tag = 3),
                due_date: String => (string, tag = 4),
                follow_up_date: String => (string, tag = 5),
                priority: Option<i32> => (int32, optional, tag = 6),
            }

            /// A change of a user task that waits for its listeners.
            HierarchyTaskChange => TaskChange {
                transition: TaskTransition => (enumeration = "TaskTransition", tag = 1) transition: i32,
            } {
                /// What the task becomes.
                // `None` if its attributes stay.
                attributes: Option<HierarchyTaskAttributes>
                    => (message, optional, tag = 2) attributes: Option<TaskAttributes>,
                action: String => (string, tag = 3),
                changed_attributes: Vec<String> => (string, repeated, tag = 4),
                variables: Option<RawObject> => (bytes = "bytes", tag = 5) variables: Bytes,
            }

            HierarchyIncident => Incident {
                error_type: String => (enumeration = "ErrorType", tag = 2) error_type: i32,
            } {
                key: String => (string, tag = 1),
                message: String => (string, tag = 3),
                creation_date: Option<Time> => (int64, tag = 4) created_ms: i64,
                variable_scope_key: String => (string, tag = 5),
                /// What its resolution repeats.
                // `None` if the element's state implies it. Its `element_key` is unused.
                retry: Option<HierarchyStep> => (message, optional, tag = 6) retry: Option<Step>,
            }

            /// Work of an element instance that has not run yet.
            HierarchyStep => Step {
                r#type: StepType => (enumeration = "StepKind", tag = 2) kind: i32,
            } {
                element_key: String => (string, tag = 1),
                // The event, or where a scope starts.
                element_id: String => (string, tag = 3),
                variables: Option<RawObject> => (bytes = "bytes", tag = 4) variables: Bytes,
                listener_index: u32 => (uint32, tag = 5),
                // The last firing of the timer that is to be repeated.
                timer: Option<HierarchyTimer> => (message, optional, tag = 6) timer: Option<Timer>,
            }

            /// A completed activity that can be compensated, or a completed scope around one.
            HierarchyCompensation => Compensation {
                element_id: String => (string, tag = 2),
            } {
                key: String => (string, tag = 1),
                /// An active element instance, or a later compensation.
                // Empty while its handler runs.
                parent_key: String => (string, tag = 3),
                variables: Option<RawObject> => (bytes = "bytes", tag = 4) variables: Bytes,
                throw_event_key: String => (string, tag = 5),
                handler_key: String => (string, tag = 6),
            }
        }
    };
}
