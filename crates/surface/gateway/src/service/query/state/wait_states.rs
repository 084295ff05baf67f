//! Wait states of element instances. Only the engine's state has them.

use skep_broker_api::read::{
    Finding, Page, Question, Search, Wait, WaitCounts, WaitKind, WaitState, WaitStateField,
};
use skep_protocol::ListenerEvent;
use skep_search::{Field, FieldKind as Kind};
use skep_view::entity::ELEMENT_TYPES;

use super::StateEntity;
use crate::error::{ErrorKind, GatewayError};
use crate::json::Json;
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::Scope;

const KINDS: &[&str] = &["JOB", "MESSAGE", "USER_TASK", "TIMER", "SIGNAL", "CONDITION"];

const fn field(name: &'static str, field: WaitStateField, kind: Kind) -> Field {
    Field::new(name, field as i32, kind)
}

const FIELDS: &[Field] = &[
    field("elementInstanceKey", WaitStateField::ElementInstanceKey, Kind::Key),
    // A tiebreaker that appears only in cursors.
    field("", WaitStateField::Number, Kind::Integer).only_filters().only_sorts(),
    field("processInstanceKey", WaitStateField::ProcessInstanceKey, Kind::Key),
    field("rootProcessInstanceKey", WaitStateField::RootProcessInstanceKey, Kind::Key),
    field("elementId", WaitStateField::ElementId, Kind::Text),
    field("elementType", WaitStateField::ElementType, Kind::Choice(ELEMENT_TYPES)).only_filters(),
    field("waitStateType", WaitStateField::Kind, Kind::Choice(KINDS)).only_filters(),
];

impl StateEntity for WaitState {
    const KEYS: usize = 2;

    fn fields() -> Vec<Field> {
        FIELDS.to_vec()
    }

    fn partition_local() -> &'static [&'static str] {
        &["elementInstanceKey", "processInstanceKey", "rootProcessInstanceKey"]
    }

    fn query(search: Search) -> Question {
        Question::WaitStates(search)
    }

    fn rows(result: Finding) -> Option<Page<Self>> {
        match result {
            Finding::WaitStates(page) => Some(page),
            _ => None,
        }
    }

    fn json(&self) -> Json {
        let mut json = Json::object();
        json.key_or_null("rootProcessInstanceKey", self.root_process_instance_key);
        json.key("processInstanceKey", self.record.process_instance_key);
        json.key("elementInstanceKey", self.element_instance_key);
        json.string("elementId", &self.element_id);
        json.string("elementType", self.element_type().name());
        json.tenant(&self.record.tenant_id);
        json.string("bpmnProcessId", &self.record.bpmn_process_id);
        json.raw("details", &details(self).end());
        json
    }
}

fn details(state: &WaitState) -> Json {
    let wait: &Wait = &state.wait;
    let mut json = Json::object();
    json.string("waitStateType", wait.kind().name());
    match wait.kind() {
        WaitKind::Job => {
            json.key("jobKey", wait.key);
            json.string("jobType", &wait.name);
            json.string("jobKind", wait.job_kind().name());
            match wait.listener_event() {
                ListenerEvent::Unspecified => json.null("listenerEventType"),
                event => json.string("listenerEventType", event.name()),
            }
            json.integer("retries", wait.retries.into());
        }
        WaitKind::Message => {
            json.string("messageName", &wait.name);
            json.string_or_null("correlationKey", &wait.correlation_key);
        }
        WaitKind::UserTask => {
            json.key("taskKey", wait.key);
            json.string_or_null("dueDate", &wait.due_date);
        }
        WaitKind::Timer => {
            json.integer("dueDate", wait.due_ms);
            json.integer("repetitions", wait.repetitions.into());
        }
        WaitKind::Signal => json.string("signalName", &wait.name),
        WaitKind::Condition => {
            json.string("expression", &wait.name);
            let events = [(state.on_create, "create"), (state.on_update, "update")];
            // None means all, and so do both.
            let named = events.iter().filter(|_| state.on_create != state.on_update);
            let named = named.filter(|(matters, _)| *matters).map(|(_, name)| (*name).to_owned());
            json.strings("events", &named.collect::<Vec<_>>());
            if !wait.missing_flow_ids.is_empty() {
                json.strings("missingSequenceFlowIds", &wait.missing_flow_ids);
            }
        }
        WaitKind::Process | WaitKind::Unknown => {}
    }
    json
}

impl Scope {
    /// How many instances of each element of a process instance wait.
    pub(crate) async fn wait_counts(&self, key: i64) -> Result<WaitCounts, GatewayError> {
        let (partition, key) = match self.gateway().locate(key) {
            // As for any other instance that does not exist: the contract has no 404 here.
            Err(error) if error.kind == ErrorKind::NotFound => return Ok(WaitCounts::default()),
            located => located?,
        };
        let query = Question::WaitCounts(key);
        match self.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await? {
            Finding::WaitCounts(counts) => Ok(counts),
            _ => Err(GatewayError::unexpected_response("a count")),
        }
    }
}
