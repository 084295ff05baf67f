//! Wait states of element instances. Only the engine's state has them.

use serde_json::Value;
use skep_broker_api::read::{
    StateQuery, StateResult, Wait, WaitCounts, WaitKind, WaitState, WaitStateField as Of,
};
use skep_protocol::ListenerEvent;
use skep_rest_model::search as model;
use skep_search::{Field, FieldKind as Kind};
use skep_view::entity::ELEMENT_TYPES;

use super::{StateEntity, queried_as};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::json::{Json, non_empty, optional_key, tenant};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::Scope;

const KINDS: &[&str] = &["JOB", "MESSAGE", "USER_TASK", "TIMER", "SIGNAL", "CONDITION"];

impl StateEntity for WaitState {
    const KEYS: usize = 2;

    fn fields() -> Vec<Field> {
        vec![
            Field::new("elementInstanceKey", Of::ElementInstanceKey as i32, Kind::Key),
            // A tiebreaker that appears only in cursors.
            Field::new("", Of::Number as i32, Kind::Integer).only_filters().only_sorts(),
            Field::new("processInstanceKey", Of::ProcessInstanceKey as i32, Kind::Key),
            Field::new("rootProcessInstanceKey", Of::RootProcessInstanceKey as i32, Kind::Key),
            Field::new("elementId", Of::ElementId as i32, Kind::Text),
            Field::new("elementType", Of::ElementType as i32, Kind::Choice(ELEMENT_TYPES))
                .only_filters(),
            Field::new("waitStateType", Of::Kind as i32, Kind::Choice(KINDS)).only_filters(),
        ]
    }

    fn partition_local() -> &'static [&'static str] {
        &["elementInstanceKey", "processInstanceKey", "rootProcessInstanceKey"]
    }

    queried_as!(WaitStates);

    fn json(&self) -> Json {
        Json::of(&model::WaitState {
            root_process_instance_key: optional_key(self.root_process_instance_key),
            process_instance_key: self.record.process_instance_key.into(),
            element_instance_key: self.element_instance_key.into(),
            element_id: self.element_id.as_str().into(),
            element_type: self.element_type().name().into(),
            tenant_id: tenant(&self.record.tenant_id),
            bpmn_process_id: self.record.bpmn_process_id.as_str().into(),
            details: details(self),
        })
    }
}

fn details(state: &WaitState) -> model::WaitDetails<'_> {
    let wait: &Wait = &state.wait;
    let (key, name) = (Some(wait.key.into()), Some(wait.name.as_str().into()));
    let mut details =
        model::WaitDetails { wait_state_type: wait.kind().name().into(), ..Default::default() };
    match wait.kind() {
        WaitKind::Job => {
            let event = Some(wait.listener_event()).filter(|it| *it != ListenerEvent::Unspecified);
            (details.job_key, details.job_type) = (key, name);
            details.job_kind = Some(wait.job_kind().name().into());
            details.listener_event_type = Some(event.map(|it| it.name().into()));
            details.retries = Some(wait.retries.into());
            details.due_date = (wait.due_ms > 0).then(|| wait.due_ms.into());
        }
        WaitKind::Message => {
            details.message_name = name;
            details.correlation_key = Some(non_empty(&wait.correlation_key));
        }
        WaitKind::UserTask => {
            details.task_key = key;
            details.due_date = Some(non_empty(&wait.due_date).unwrap_or(Value::Null));
        }
        WaitKind::Timer => {
            details.due_date = Some(wait.due_ms.into());
            details.repetitions = Some(wait.repetitions.into());
        }
        WaitKind::Signal => details.signal_name = name,
        WaitKind::Condition => {
            details.expression = name;
            details.events = Some(match (state.on_create, state.on_update) {
                (true, false) => vec!["create".into()],
                (false, true) => vec!["update".into()],
                // None means all, and so do both.
                _ => Vec::new(),
            });
            details.missing_sequence_flow_ids = wait.missing_flow_ids.as_slice().into();
        }
        WaitKind::Process | WaitKind::Unknown => {}
    }
    details
}

impl Scope {
    /// How many instances of each element of a process instance wait.
    pub(crate) async fn wait_counts(&self, key: i64) -> Result<WaitCounts> {
        let (partition, key) = match self.gateway().locate(key) {
            // As for any other instance that does not exist: the contract has no 404 here.
            Err(error) if error.kind == ErrorKind::NotFound => return Ok(WaitCounts::default()),
            located => located?,
        };
        let query = StateQuery::WaitCounts(key);
        match self.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await? {
            StateResult::WaitCounts(counts) => Ok(counts),
            _ => Err(GatewayError::unexpected_response("a count")),
        }
    }
}
