//! Pending timers. Only the engine's state has them.

use skep_broker_api::read::{Timer, TimerEvent, TimerField as Of};
use skep_protocol::access::{Ids, Permission};
use skep_protocol::{Key, permission};
use skep_rest_model::timers as model;
use skep_search::{Field, FieldKind as Kind};

use super::{StateEntity, queried_as};
use crate::error::{GatewayError, Result};
use crate::json::{Json, optional_key, tenant, time};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::Scope;
use crate::service::access::reads::forbidden;
use crate::service::query::{by_key, not_found};

const READ: Permission = permission!(ProcessDefinition: ReadProcessInstance);

impl StateEntity for Timer {
    const KEYS: usize = 2;

    /// The first two are the default order, which is that of the engine's index.
    fn fields() -> Vec<Field> {
        vec![
            Field::new("dueDate", Of::DueDate as i32, Kind::Time),
            Field::new("timerKey", Of::TimerKey as i32, Kind::Key),
            Field::new("originalDueDate", Of::OriginalDueDate as i32, Kind::Time),
            Field::new("repetitions", Of::Repetitions as i32, Kind::Integer),
            Field::new("eventType", Of::EventType as i32, Kind::Choice(TimerEvent::EVENT_TYPES)),
            Field::new("timerType", Of::TimerType as i32, Kind::Choice(TimerEvent::TIMER_TYPES)),
            Field::new("elementId", Of::ElementId as i32, Kind::Text),
            Field::new("elementInstanceKey", Of::ElementInstanceKey as i32, Kind::Key),
            Field::new("processInstanceKey", Of::ProcessInstanceKey as i32, Kind::Key),
            Field::new("rootProcessInstanceKey", Of::RootProcessInstanceKey as i32, Kind::Key),
            Field::new("processDefinitionId", Of::ProcessDefinitionId as i32, Kind::Text),
            Field::new("processDefinitionKey", Of::ProcessDefinitionKey as i32, Kind::Key),
            Field::new("isSuspended", Of::IsSuspended as i32, Kind::Boolean).only_filters(),
            Field::new("incidentKey", Of::IncidentKey as i32, Kind::Key).only_filters(),
            Field::new("tenantId", Of::TenantId as i32, Kind::Text),
        ]
    }

    fn partition_local() -> &'static [&'static str] {
        &["timerKey", "elementInstanceKey", "processInstanceKey", "rootProcessInstanceKey"]
    }

    queried_as!(Timers);

    fn json(&self) -> Json {
        let (record, event) = (&self.record, &self.event);
        Json::of(&model::Timer {
            timer_key: self.key.into(),
            due_date: time(record.due_date_ms),
            original_due_date: record.original_due_date_ms.map(time),
            anchor_date: record.counted_from_ms.map(time),
            repetitions: self.repetitions().into(),
            event_type: event.event_type.clone(),
            timer_type: event.timer_type.clone(),
            timer_definition: event.definition.clone(),
            is_interrupting: event.is_interrupting,
            element_id: record.target_element_id.clone(),
            element_name: event.name.clone(),
            element_instance_key: optional_key(record.element_instance_key),
            process_instance_key: optional_key(record.process_instance_key),
            root_process_instance_key: optional_key(self.root_process_instance_key),
            process_definition_id: event.bpmn_process_id.clone(),
            process_definition_key: record.process_definition_key.into(),
            process_definition_version: event.version.into(),
            is_suspended: self.is_suspended,
            incident_key: optional_key(record.incident_key),
            tenant_id: tenant(&record.tenant_id),
        })
    }
}

impl Scope {
    /// The timer with this key.
    pub(crate) async fn timer(&self, key: i64) -> Result<Timer> {
        let timer = self.find_timer(key).await?;
        let timer =
            timer.ok_or_else(|| not_found("a timer", key, "it may have fired or been canceled"))?;
        if self.ids(READ).contains(&timer.event.bpmn_process_id) {
            Ok(timer)
        } else {
            Err(forbidden(READ))
        }
    }

    /// The element instance under which the engine stores a timer; 0 for a start event, or if there is no such timer.
    pub(in crate::service) async fn element_of_timer(&self, key: i64) -> Result<Key> {
        Ok(self.find_timer(key).await?.map(|it| it.record.element_instance_key).unwrap_or_default())
    }

    /// Searches the caller's tenants, whatever its permissions.
    async fn find_timer(&self, key: i64) -> Result<Option<Timer>> {
        let (partition, _) = self.gateway().locate(key)?;
        let search = by_key(Of::TimerKey as i32, key.into());
        let scope = self.with_permission(READ, Ids::All);
        let result =
            scope.read_state(partition, Timer::query(search), REQUEST_TIMEOUT_DEFAULT).await?;
        let page =
            Timer::rows(result).ok_or_else(|| GatewayError::unexpected_response("a search"))?;
        Ok(page.rows.into_iter().next())
    }
}
