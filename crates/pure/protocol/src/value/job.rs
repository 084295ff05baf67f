//! Jobs and their activation.

use bytes::Bytes;

use crate::fields::Field;
use crate::{ActivateElement, DEFAULT_TENANT, Key, Precondition, SecretReferenceRecord};

crate::records! {
    /// A header of a job.
    #[no_export]
    #[fast_encode]
    #[overwrite]
    pub struct Header {
        /// Name.
        pub key: String = 1,
        /// Value.
        pub value: String = 2,
    }

    /// The kind of a job.
    pub enum JobKind: i32 {
        /// The work of an element.
        BpmnElement = 0,
        /// A listener that runs before or after an element.
        ExecutionListener = 1,
        /// A listener that runs before a user task changes.
        TaskListener = 2,
        /// Selects the next elements of an ad-hoc sub-process.
        AdHocSubProcess = 3,
    }

    /// The event type of a listener.
    pub enum ListenerEvent: i32 {
        Unspecified = 0,
        Start = 1,
        End = 2,
        Creating = 3,
        Assigning = 4,
        Updating = 5,
        Completing = 6,
        Canceling = 7,
        BeforeAll = 8,
        Cancel = 9,
    }

    /// The result of a listener job or an ad-hoc sub-process job, besides variables.
    pub struct JobResultRecord {
        "type" => Field::Text(self.type_name()),
        /// The change of the user task does not happen.
        pub denied: bool = 1,
        /// The reason of the denial.
        pub denied_reason: String = 2,
        /// Attributes of the user task that `corrections` changes, by their names.
        pub corrected_attributes: Vec<String> = 3,
        /// Corrected assignee.
        pub assignee: String = 4 [name = "corrections.assignee"],
        /// Corrected due date.
        pub due_date: String = 5 [name = "corrections.dueDate"],
        /// Corrected follow-up date.
        pub follow_up_date: String = 6 [name = "corrections.followUpDate"],
        /// Corrected candidate groups.
        pub candidate_groups: Vec<String> = 7 [name = "corrections.candidateGroupsList"],
        /// Corrected candidate users.
        pub candidate_users: Vec<String> = 8 [name = "corrections.candidateUsersList"],
        /// Corrected priority.
        pub priority: i32 = 9 [name = "corrections.priority"],
        /// Elements to activate in an ad-hoc sub-process.
        pub activate_elements: Vec<ActivateElement> = 10,
        /// The ad-hoc sub-process is done.
        pub completion_condition_fulfilled: bool = 11,
        /// Its active element instances are terminated.
        pub cancel_remaining_instances: bool = 12,
    }

    /// Intents of JOB.
    pub enum JobIntent: u8 {
        Created = 0, Complete = 1, Completed = 2, TimeOut = 3, TimedOut = 4, Fail = 5, Failed = 6,
        UpdateRetries = 7, RetriesUpdated = 8, Cancel = 9, Canceled = 10, ThrowError = 11,
        ErrorThrown = 12, RecurAfterBackoff = 13, RecurredAfterBackoff = 14, Yield = 15,
        Yielded = 16, UpdateTimeout = 17, TimeoutUpdated = 18, Migrated = 19, Update = 20,
        Updated = 21,
    }

    /// Value of JOB.
    #[fast_encode]
    #[overwrite]
    #[heap_bytes]
    pub struct JobRecord {
        /// Job type.
        pub job_type: String = 1 [name = "type", pooled, counted],
        /// Element that the job belongs to.
        pub element_id: String = 2 [pooled],
        /// Element instance that the job belongs to.
        pub element_instance_key: Key = 3,
        /// Process id.
        pub bpmn_process_id: String = 4 [pooled],
        /// Version of the process definition.
        pub process_definition_version: u32 = 5,
        /// Process instance.
        pub process_instance_key: Key = 7,
        /// Process definition.
        pub process_definition_key: Key = 6,
        /// Headers of the model and reserved ones.
        pub headers: Vec<Header> = 8 [name = "customHeaders", counted],
        /// Worker that holds it.
        pub worker: String = 9 [pooled],
        /// Retries left.
        pub retries: i32 = 10,
        /// Back-off before the next attempt, in milliseconds (FAIL).
        pub retry_back_off_ms: i64 = 11 [name = "retryBackoff"],
        /// When the back-off ends, epoch milliseconds.
        pub recurring_time_ms: i64 = 12 [name = "recurringTime"],
        /// When the activation ends, epoch milliseconds.
        pub deadline_ms: i64 = 13 [name = "deadline"],
        /// Length of an activation in milliseconds (UPDATE_TIMEOUT).
        pub timeout_ms: i64 = 14 [name = "timeout"],
        /// Variables given by the worker.
        pub variables: Bytes = 15 [document, counted],
        /// Message of a failure or thrown error. YIELD: why the job cannot be delivered, for an incident.
        pub error_message: String = 16 [counted],
        /// Code of a thrown error. YIELD: the name of that incident's error type.
        pub error_code: String = 17 [counted],
        /// Its kind.
        pub kind: i32 = 22 [name = "jobKind", enum = JobKind],
        /// The event type of its listener.
        pub listener_event: i32 = 23 [name = "jobListenerEventType", enum = ListenerEvent],
        "changedAttributes" => Field::Names(self.changed_attributes()),
        /// COMPLETE: the worker's result.
        pub result: Option<Box<JobResultRecord>> = 25,
        /// Jobs with a higher one are activated before others of their type.
        pub priority: i32 = 27,
        /// Tags of the process instance.
        pub tags: Vec<String> = 26,
        /// The token that proves the worker's lease; empty if any worker may complete the job.
        pub lease_token: String = 29,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 18 [tenant],
        /// The root of the call hierarchy; 0 in the root itself, and in instances that the first release started.
        /// Always set in an activated job.
        pub root_process_instance_key: Key = 21 [root],
        /// The index of its listener among those of that event type, from 0.
        pub listener_index: u32 = 24 [internal],
        /// UPDATE: change retries (then `retries` counts).
        pub changes_retries: bool = 19 [internal],
        /// UPDATE: change the timeout (then `timeout_ms` counts).
        pub changes_timeout: bool = 20 [internal],
        /// UPDATE: change the priority (then `priority` counts).
        pub changes_priority: bool = 28 [internal],
        /// In an activated job: the business id of its process instance. COMPLETE: the one to assign.
        pub business_id: String = 30 [internal, requires = COMPLETION_BUSINESS_ID],
        /// The secret references in its variables; only in an activated job, for the gateway to resolve.
        pub secrets: Option<Box<SecretReferenceRecord>> = 31 [internal],
        /// COMPLETE: it is rejected unless this holds.
        pub precondition: Option<Box<Precondition>> = 32 [internal, requires = EXPECTED_VARIABLES],
        /// Its timeouts since a worker last responded; counted only if a header limits them.
        pub timeouts: u32 = 33 [internal],
        /// Its failures since its last incident; counted only if a header lets the backoff grow.
        pub failures: u32 = 34 [internal],
    }

    /// Intents of JOB_BATCH.
    pub enum JobBatchIntent: u8 { Activate = 0, Activated = 1 }

    /// Value of JOB_BATCH: activation of jobs of one type.
    pub struct JobBatchRecord {
        /// Job type.
        pub job_type: String = 1 [name = "type"],
        /// Worker name.
        pub worker: String = 2,
        /// Length of the activation in milliseconds.
        pub timeout_ms: i64 = 3 [name = "timeout"],
        /// The maximum number of jobs.
        pub jobs_max: u32 = 4 [name = "maxJobsToActivate"],
        /// ACTIVATED: the jobs.
        pub job_keys: Vec<Key> = 6,
        "jobs" => Field::Names(&[]),
        /// ACTIVATED: more jobs were available than fit the response.
        pub truncated: bool = 8,
        /// The tenants whose jobs are wanted, by their ids in the API. None means the default tenant.
        pub tenant_ids: Vec<String> = 12 [hidden],
        "tenantIds" => match self.tenant_ids.is_empty() {
            true => Field::Names(&[DEFAULT_TENANT]),
            false => Field::Texts(&self.tenant_ids),
        },
        /// Names of the variables to fetch; empty means all.
        pub fetch_variables: Vec<String> = 5 [internal],
        /// ACTIVATED: end of the activation, epoch milliseconds.
        pub deadline_ms: i64 = 7 [name = "deadline", internal],
        /// ACTIVATE: the size limit of the response in bytes; 0 means the default.
        pub response_bytes_max: u64 = 9 [internal],
        /// ACTIVATE: the bytes that jobs of other partitions have left of that limit; 0 means all.
        /// A job that does not fit waits for the next activation.
        pub response_bytes_left: u64 = 10 [internal],
        /// ACTIVATE: only the activating worker may complete or fail the jobs.
        pub with_lease: bool = 11 [internal],
        /// ACTIVATED: distinguishes this lease from all others on the same jobs. 0 below feature level 4.
        pub lease_id: Key = 13 [internal],
    }
}

impl JobResultRecord {
    fn type_name(&self) -> &'static str {
        let is_ad_hoc = !self.activate_elements.is_empty()
            || self.completion_condition_fulfilled
            || self.cancel_remaining_instances;
        if is_ad_hoc { "AD_HOC_SUB_PROCESS" } else { "USER_TASK" }
    }
}

impl JobRecord {
    /// Copies what a worker reports with a failure: from the command to the event, and from the event to the state.
    pub fn copy_failure(&mut self, from: &Self) {
        self.retries = from.retries;
        self.error_message.clone_from(&from.error_message);
    }

    /// The stored strings that an activation sends. They count towards the size limit of its response.
    pub fn delivered_strings(&self) -> impl Iterator<Item = &String> {
        let headers = self.headers.iter().flat_map(|header| [&header.key, &header.value]);
        let ids = [&self.job_type, &self.element_id, &self.bpmn_process_id, &self.tenant_id];
        let business_id = Some(&self.business_id).filter(|id| !id.is_empty());
        headers.chain(ids).chain(&self.tags).chain(business_id)
    }

    /// The names of the attributes that an update changes.
    fn changed_attributes(&self) -> &'static [&'static str] {
        match (self.changes_retries, self.changes_timeout, self.changes_priority) {
            (false, false, false) => &[],
            (true, false, false) => &["retries"],
            (false, true, false) => &["timeout"],
            (true, true, false) => &["retries", "timeout"],
            (false, false, true) => &["priority"],
            (true, false, true) => &["retries", "priority"],
            (false, true, true) => &["timeout", "priority"],
            (true, true, true) => &["retries", "timeout", "priority"],
        }
    }
}
