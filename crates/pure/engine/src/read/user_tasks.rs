//! Searches in the user tasks.

use bytes::Bytes;
use skep_bpmn::timer::parse_date;
use skep_protocol::access::{PermissionType, Rights};
use skep_protocol::{Key, NO_KEY, UserTaskRecord};

use super::access::READ_TASK;
use super::lookup::Lookup;
use super::table::{Entity, IndexHint};
use crate::state::{ElementInstance, Rows, State, UserTask as Stored, UserTaskState};
use skep_search::Cell;
use skep_search::Row;

skep_protocol::messages! {
    /// Fields of a user task.
    pub enum UserTaskField: i32 {
        UserTaskKey = 0,
        State = 1,
        Assignee = 2,
        Priority = 3,
        ElementId = 4,
        Name = 5,
        CandidateGroup = 6,
        CandidateUser = 7,
        TenantId = 8,
        ProcessDefinitionId = 9,
        CreationDate = 10,
        FollowUpDate = 11,
        DueDate = 12,
        ProcessDefinitionKey = 13,
        ProcessInstanceKey = 14,
        ElementInstanceKey = 15,
        BusinessId = 16,
        Tag = 17,
        /// A variable of the process instance.
        InstanceVariable = 18,
        /// A variable of the task's own scope.
        LocalVariable = 19,
    }

    /// A user task that is not done.
    pub struct UserTask {
        /// Its key.
        pub key: Key = 1,
        /// Its record, without variables.
        pub record: UserTaskRecord = 2,
        /// How far it is, by the name that clients know.
        pub state: String = 3,
        /// Name of its element, or the id.
        pub name: String = 4,
        /// Name of the process, or the id.
        pub process_name: String = 5,
        /// Business id of its process instance, empty when none.
        pub business_id: String = 6,
        /// Tags of its process instance.
        pub tags: Vec<String> = 7,
        /// The instance that a client started and that led to this one.
        pub root_process_instance_key: Key = 8,
        /// Its process instance is suspended.
        pub is_suspended: bool = 9,
    }
}

impl Row for UserTask {
    fn cell(&self, field: i32) -> Cell<'_> {
        match UserTaskField::try_from(field) {
            Ok(UserTaskField::Name) => Cell::Text(&self.name),
            Ok(UserTaskField::BusinessId) => Cell::text(&self.business_id),
            Ok(UserTaskField::Tag) => Cell::texts(&self.tags),
            Ok(UserTaskField::State) => Cell::Text(&self.state),
            _ => cell(self.key, &self.record, field),
        }
    }
}

fn cell(key: Key, record: &UserTaskRecord, field: i32) -> Cell<'_> {
    match UserTaskField::try_from(field).unwrap_or(UserTaskField::UserTaskKey) {
        UserTaskField::UserTaskKey => Cell::key(key),
        UserTaskField::Assignee => Cell::text(&record.assignee),
        UserTaskField::Priority => Cell::Number(record.priority.into()),
        UserTaskField::ElementId => Cell::Text(&record.element_id),
        UserTaskField::CandidateGroup => Cell::texts(&record.candidate_groups),
        UserTaskField::CandidateUser => Cell::texts(&record.candidate_users),
        UserTaskField::TenantId => Cell::tenant(&record.tenant_id),
        UserTaskField::ProcessDefinitionId => Cell::Text(&record.bpmn_process_id),
        UserTaskField::CreationDate => Cell::Number(record.creation_timestamp_ms),
        UserTaskField::FollowUpDate => date(&record.follow_up_date),
        UserTaskField::DueDate => date(&record.due_date),
        UserTaskField::ProcessDefinitionKey => Cell::key(record.process_definition_key),
        UserTaskField::ProcessInstanceKey => Cell::key(record.process_instance_key),
        UserTaskField::ElementInstanceKey => Cell::key(record.element_instance_key),
        UserTaskField::State
        | UserTaskField::Name
        | UserTaskField::BusinessId
        | UserTaskField::Tag
        | UserTaskField::InstanceVariable
        | UserTaskField::LocalVariable => Cell::Missing,
    }
}

fn date(text: &str) -> Cell<'static> {
    parse_date(text).map_or(Cell::Missing, Cell::Number)
}

fn state_name(state: i32) -> &'static str {
    match UserTaskState::try_from(state).unwrap_or(UserTaskState::Created) {
        UserTaskState::Creating => "CREATING",
        UserTaskState::Created => "CREATED",
        UserTaskState::Assigning | UserTaskState::Claiming => "ASSIGNING",
        UserTaskState::Updating => "UPDATING",
        UserTaskState::Completing => "COMPLETING",
        UserTaskState::Canceling => "CANCELING",
    }
}

impl Entity for UserTask {
    type Stored = Stored;

    const OF_ELEMENT: Option<fn(Key, &ElementInstance) -> Key> =
        Some(|_, element| element.user_task_key);

    fn is_readable(stored: &Stored, rights: &Rights) -> bool {
        let task = &stored.record;
        let (users, groups) = (&task.candidate_users, &task.candidate_groups);
        rights.has_tenant(&task.tenant_id)
            && (rights.allows(READ_TASK, &task.bpmn_process_id)
                || rights.allows_task(PermissionType::Read, &task.assignee, users, groups))
    }

    fn table(state: &State) -> &impl Rows<Key, Stored> {
        &state.user_tasks
    }

    fn index_hint(field: i32) -> IndexHint {
        match UserTaskField::try_from(field) {
            Ok(UserTaskField::UserTaskKey) => IndexHint::Key,
            Ok(UserTaskField::ProcessInstanceKey) => IndexHint::Instance,
            Ok(UserTaskField::ElementInstanceKey) => IndexHint::Older,
            Ok(
                UserTaskField::Name
                | UserTaskField::BusinessId
                | UserTaskField::Tag
                | UserTaskField::InstanceVariable
                | UserTaskField::LocalVariable,
            ) => IndexHint::Added,
            _ => IndexHint::Nothing,
        }
    }

    fn stored_cell(key: Key, stored: &Stored, field: i32) -> Cell<'_> {
        if field == UserTaskField::State as i32 {
            return Cell::Text(state_name(stored.state));
        }
        cell(key, &stored.record, field)
    }

    fn new(key: Key, stored: &Stored) -> Self {
        let record = UserTaskRecord { variables: Bytes::new(), ..stored.record.clone() };
        Self { key, record, state: state_name(stored.state).to_owned(), ..Self::default() }
    }

    fn complete(&mut self, lookup: &mut Lookup<'_>) {
        let record = &self.record;
        self.name = lookup.element_name(record.process_definition_key, &record.element_id);
        self.process_name =
            lookup.process_name(record.process_definition_key, &record.bpmn_process_id);
        self.root_process_instance_key =
            lookup.root_of(record.root_process_instance_key, record.process_instance_key);
        self.is_suspended = lookup.state.is_suspended(record.process_instance_key);
        let instances = &lookup.state.element_instances;
        let business_id = |it: &ElementInstance| it.record.business_id.clone();
        if !lookup.state.predates_business_id(record.process_instance_key, self.key) {
            self.business_id =
                instances.read(&record.process_instance_key, business_id).unwrap_or_default();
        }
        let tags = |instance: &ElementInstance| instance.record.tags.clone();
        self.tags = instances.read(&record.process_instance_key, tags).unwrap_or_default();
    }

    fn scope(&self, field: i32) -> Key {
        match UserTaskField::try_from(field) {
            Ok(UserTaskField::InstanceVariable) => self.record.process_instance_key,
            Ok(UserTaskField::LocalVariable) => self.record.element_instance_key,
            _ => NO_KEY,
        }
    }
}
