//! Open incidents.

use skep_broker_api::read::{Cell, Finding, Incident, IncidentField, Page, Question, Search};
use skep_env::rfc3339;
use skep_search::Field;
use skep_view::entity::INCIDENTS;

use super::{StateEntity, declared};
use crate::json::Json;

const ACTIVE: &str = "ACTIVE";

impl StateEntity for Incident {
    const CONSTANTS: &'static [(&'static str, Cell<'static>)] = &[("state", Cell::Text(ACTIVE))];
    const ENDED: &'static [&'static str] = &["RESOLVED"];

    fn fields() -> Vec<Field> {
        declared::<Self, IncidentField>(&INCIDENTS, &[])
    }

    fn partition_local() -> &'static [&'static str] {
        INCIDENTS.of_its_partition
    }

    fn query(search: Search) -> Question {
        Question::Incidents(search)
    }

    fn rows(result: Finding) -> Option<Page<Self>> {
        match result {
            Finding::Incidents(page) => Some(page),
            _ => None,
        }
    }

    fn json(&self) -> Json {
        let record = &self.record;
        let mut json = Json::object();
        json.string("processDefinitionId", &record.bpmn_process_id);
        json.string("errorType", record.error_type().name());
        json.string("errorMessage", &record.error_message);
        json.string("elementId", &record.element_id);
        json.string("creationTime", &rfc3339(record.created_ms));
        json.string("state", ACTIVE);
        json.tenant(&record.tenant_id);
        json.key("incidentKey", self.key);
        json.key("processDefinitionKey", record.process_definition_key);
        json.key("processInstanceKey", record.process_instance_key);
        json.key_or_null("rootProcessInstanceKey", self.root_process_instance_key);
        json.key_or_null("jobKey", record.job_key);
        json.key("elementInstanceKey", record.element_instance_key);
        // Skep's own fields, which the view does not have.
        json.string("elementName", &self.element_name);
        json.key("variableScopeKey", self.record.variable_scope_key);
        json
    }
}
