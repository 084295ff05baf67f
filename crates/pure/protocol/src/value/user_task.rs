//! User tasks that the engine itself keeps.

use bytes::Bytes;

use crate::{Header, Key, Precondition};

crate::records! {
    /// Intents of USER_TASK.
    pub enum UserTaskIntent: u8 {
        Creating = 0, Created = 1, Complete = 2, Completing = 3, Completed = 4, Canceling = 5,
        Canceled = 6, Assign = 7, Assigning = 8, Assigned = 9, Claim = 10, Update = 11,
        Updating = 12, Updated = 13, Migrated = 14, CompletionDenied = 17, Corrected = 18,
        AssignmentDenied = 19, Claiming = 20, UpdateDenied = 21,
    }

    /// Value of USER_TASK.
    pub struct UserTaskRecord {
        /// The task.
        pub user_task_key: Key = 1,
        /// The assignee; empty if it is unassigned.
        pub assignee: String = 2,
        /// Candidate groups.
        pub candidate_groups: Vec<String> = 3 [name = "candidateGroupsList"],
        /// Candidate users.
        pub candidate_users: Vec<String> = 4 [name = "candidateUsersList"],
        /// The due date in ISO 8601; empty for none.
        pub due_date: String = 5,
        /// The follow-up date in ISO 8601; empty for none.
        pub follow_up_date: String = 6,
        /// Deployed form, 0 when none.
        pub form_key: Key = 7,
        /// The reference to an external form; empty for none.
        pub external_form_reference: String = 8,
        /// 0 to 100.
        pub priority: i32 = 9,
        /// The client's name for its action.
        pub action: String = 10,
        /// Attributes that a command or a listener changes.
        pub changed_attributes: Vec<String> = 11,
        /// When it was created, epoch milliseconds.
        pub creation_timestamp_ms: i64 = 12 [name = "creationTimestamp"],
        /// Headers of the model.
        pub headers: Vec<Header> = 13 [name = "customHeaders"],
        /// Variables with which it is completed.
        pub variables: Bytes = 14 [document],
        /// Element.
        pub element_id: String = 15,
        /// Element instance.
        pub element_instance_key: Key = 16,
        /// Process id.
        pub bpmn_process_id: String = 17,
        /// Version of the process definition.
        pub process_definition_version: u32 = 18,
        /// Process definition.
        pub process_definition_key: Key = 19,
        /// Process instance.
        pub process_instance_key: Key = 20,
        /// Why a listener denied the change.
        pub denied_reason: String = 23,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 22 [tenant],
        /// The root of the call hierarchy; 0 in the root itself.
        pub root_process_instance_key: Key = 21 [root],
        /// In a command: it is rejected unless the task has this assignee; empty means unassigned.
        pub expected_assignee: Option<String> = 24 [internal],
        /// COMPLETE: it is rejected unless this holds. COMPLETING: it is denied unless this still holds after the listeners.
        pub precondition: Option<Box<Precondition>> = 25 [internal, requires = EXPECTED_VARIABLES],
    }
}
