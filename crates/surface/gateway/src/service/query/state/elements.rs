//! Active element instances.

use skep_broker_api::read::{Cell, Element, ElementField, Wait, WaitKind};
use skep_protocol::NO_KEY;
use skep_rest_model::search as model;
use skep_search::Field;
use skep_view::entity::ELEMENT_INSTANCES;

use super::{StateEntity, declared, queried_as};
use crate::json::{Json, non_empty, optional_key, tenant, time};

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

    queried_as!(Elements);

    fn json(&self) -> Json {
        let record = &self.record;
        Json::of(&model::ElementInstance {
            process_definition_id: record.bpmn_process_id.as_str().into(),
            start_date: time(self.started_ms),
            end_date: None,
            element_id: record.element_id.as_str().into(),
            element_name: self.element_name.as_str().into(),
            r#type: record.element_type().name().into(),
            state: ACTIVE.into(),
            has_incident: self.incident_key != NO_KEY,
            tenant_id: tenant(&record.tenant_id),
            element_instance_key: self.key.into(),
            process_instance_key: record.process_instance_key.into(),
            root_process_instance_key: optional_key(self.root_process_instance_key),
            process_definition_key: record.process_definition_key.into(),
            incident_key: optional_key(self.incident_key),
            element_instance_scope_key: optional_key(record.flow_scope_key),
            waits_for: self.waits.iter().map(entry).collect(),
            warnings: Vec::new(),
        })
    }
}

/// One entry of `waitsFor`.
fn entry(wait: &Wait) -> model::Wait<'_> {
    let (key, name) = (Some(wait.key.into()), Some(wait.name.as_str().into()));
    let mut entry = model::Wait {
        wait_state_type: wait.kind().name().into(),
        element_id: non_empty(&wait.element_id),
        ..model::Wait::default()
    };
    match wait.kind() {
        WaitKind::Job => {
            (entry.job_key, entry.job_type) = (key, name);
            entry.retries = Some(wait.retries.into());
            entry.due_date = (wait.due_ms > 0).then(|| time(wait.due_ms));
        }
        WaitKind::Message => {
            entry.message_name = name;
            entry.correlation_key = Some(wait.correlation_key.as_str().into());
        }
        WaitKind::UserTask => entry.task_key = key,
        WaitKind::Timer => entry.due_date = Some(time(wait.due_ms)),
        WaitKind::Signal => entry.signal_name = name,
        WaitKind::Condition => entry.expression = name,
        WaitKind::Process => entry.process_instance_key = key,
        WaitKind::Unknown => {}
    }
    entry
}
