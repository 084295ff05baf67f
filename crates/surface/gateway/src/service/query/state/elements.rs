//! Active element instances.

use skep_broker_api::read::{
    Cell, Element, ElementField, Finding, Page, Question, Search, Wait, WaitKind,
};
use skep_env::rfc3339;
use skep_protocol::NO_KEY;
use skep_search::Field;
use skep_view::entity::ELEMENT_INSTANCES;

use super::{StateEntity, declared};
use crate::json::Json;

const ACTIVE: &str = "ACTIVE";

impl StateEntity for Element {
    const CONSTANTS: &'static [(&'static str, Cell<'static>)] =
        &[("state", Cell::Text(ACTIVE)), ("endDate", Cell::Missing)];
    const ENDED: &'static [&'static str] = &["COMPLETED", "TERMINATED"];

    fn fields() -> Vec<Field> {
        let renamed = [
            ("type", ElementField::ElementType),
            ("elementInstanceScopeKey", ElementField::ScopeKey),
        ];
        declared::<Self, _>(&ELEMENT_INSTANCES, &renamed)
    }

    fn partition_local() -> &'static [&'static str] {
        ELEMENT_INSTANCES.of_its_partition
    }

    fn query(search: Search) -> Question {
        Question::Elements(search)
    }

    fn rows(result: Finding) -> Option<Page<Self>> {
        match result {
            Finding::Elements(page) => Some(page),
            _ => None,
        }
    }

    fn json(&self) -> Json {
        let record = &self.record;
        let mut json = Json::object();
        json.string("processDefinitionId", &record.bpmn_process_id);
        json.string("startDate", &rfc3339(self.started_ms));
        json.null("endDate");
        json.string("elementId", &record.element_id);
        json.string("elementName", &self.element_name);
        json.string("type", record.element_type().name());
        json.string("state", ACTIVE);
        json.boolean("hasIncident", self.incident_key != NO_KEY);
        json.tenant(&record.tenant_id);
        json.key("elementInstanceKey", self.key);
        json.key("processInstanceKey", record.process_instance_key);
        json.key_or_null("rootProcessInstanceKey", self.root_process_instance_key);
        json.key("processDefinitionKey", record.process_definition_key);
        json.key_or_null("incidentKey", self.incident_key);
        json.key_or_null("elementInstanceScopeKey", record.flow_scope_key);
        // Skep's own fields, which the view does not have.
        json.list("waitsFor", self.waits.iter().map(|wait| wait_json(wait).end()));
        json
    }
}

/// One entry of `waitsFor`.
fn wait_json(wait: &Wait) -> Json {
    let mut json = Json::object();
    let kind = wait.kind();
    json.string("waitStateType", kind.name());
    json.string_or_null("elementId", &wait.element_id);
    match kind {
        WaitKind::Job => {
            json.key("jobKey", wait.key);
            json.string("jobType", &wait.name);
            json.integer("retries", wait.retries.into());
        }
        WaitKind::Message => {
            json.string("messageName", &wait.name);
            json.string("correlationKey", &wait.correlation_key);
        }
        WaitKind::UserTask => json.key("taskKey", wait.key),
        WaitKind::Timer => json.string("dueDate", &rfc3339(wait.due_ms)),
        WaitKind::Signal => json.string("signalName", &wait.name),
        WaitKind::Condition => json.string("expression", &wait.name),
        WaitKind::Process => json.key("processInstanceKey", wait.key),
        WaitKind::Unknown => {}
    }
    json
}
