//! Open user tasks.

use skep_broker_api::read::{Cell, Finding, Page, Question, Search, UserTask, UserTaskField};
use skep_env::rfc3339;
use skep_search::Field;
use skep_view::entity::USER_TASKS;

use super::{StateEntity, declared};
use crate::json::Json;
use crate::transcode::headers_to_json;

impl StateEntity for UserTask {
    const CONSTANTS: &'static [(&'static str, Cell<'static>)] =
        &[("completionDate", Cell::Missing)];
    const ENDED: &'static [&'static str] = &["COMPLETED", "CANCELED", "FAILED"];

    fn fields() -> Vec<Field> {
        let renamed = [
            ("tags", UserTaskField::Tag),
            ("processInstanceVariables", UserTaskField::InstanceVariable),
            ("localVariables", UserTaskField::LocalVariable),
        ];
        declared::<Self, _>(&USER_TASKS, &renamed)
    }

    fn partition_local() -> &'static [&'static str] {
        USER_TASKS.of_its_partition
    }

    fn query(search: Search) -> Question {
        Question::UserTasks(search)
    }

    fn rows(result: Finding) -> Option<Page<Self>> {
        match result {
            Finding::UserTasks(page) => Some(page),
            _ => None,
        }
    }

    fn json(&self) -> Json {
        let record = &self.record;
        let mut json = Json::object();
        json.string("name", &self.name);
        json.string("state", &self.state);
        json.string_or_null("assignee", &record.assignee);
        json.string("elementId", &record.element_id);
        json.strings("candidateGroups", &record.candidate_groups);
        json.strings("candidateUsers", &record.candidate_users);
        json.string("processDefinitionId", &record.bpmn_process_id);
        json.string("creationDate", &rfc3339(record.creation_timestamp_ms));
        json.null("completionDate");
        json.string_or_null("followUpDate", &record.follow_up_date);
        json.string_or_null("dueDate", &record.due_date);
        json.tenant(&record.tenant_id);
        json.string_or_null("externalFormReference", &record.external_form_reference);
        json.integer("processDefinitionVersion", record.process_definition_version.into());
        let headers = record.headers.iter();
        let headers = headers.map(|header| (header.key.as_str(), header.value.as_str()));
        json.raw("customHeaders", &headers_to_json(headers));
        json.integer("priority", record.priority.into());
        json.key("userTaskKey", self.key);
        json.key("elementInstanceKey", record.element_instance_key);
        json.string("processName", &self.process_name);
        json.key("processDefinitionKey", record.process_definition_key);
        json.key("processInstanceKey", record.process_instance_key);
        json.key_or_null("rootProcessInstanceKey", self.root_process_instance_key);
        json.string_or_null("businessId", &self.business_id);
        json.key_or_null("formKey", record.form_key);
        json.strings("tags", &self.tags);
        json
    }
}
