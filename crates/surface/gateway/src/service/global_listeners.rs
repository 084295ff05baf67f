//! Global task listeners: commands and searches. Only the engine's state has them.

use serde_json::{Value, json};
use skep_broker_api::read::{Cell, GlobalListener, GlobalListenerField};
use skep_protocol::{GlobalListenerIntent, GlobalListenerRecord, Payload};
use skep_rest_model::global_listeners::GlobalTaskListener;
use skep_search::{Field, FieldKind as Kind};

use super::Scope;
use super::command::FIRST_PARTITION;
use super::query::Page;
use super::query::state::{StateEntity, queried_as};
use super::validate::excerpt;
use crate::error::{GatewayError, Result};
use crate::json::Json;

/// The event types, as records name them.
pub(crate) const LISTENER_EVENTS: &[&str] =
    &["CREATING", "ASSIGNING", "UPDATING", "COMPLETING", "CANCELING"];

/// Shorthand for all event types.
pub(crate) const ALL_EVENTS: &str = "all";

/// The number of the first constant field.
const SOURCE: i32 = -1;

const API: &str = "API";

const fn field(name: &'static str, field: GlobalListenerField, kind: Kind) -> Field {
    Field::new(name, field as i32, kind)
}

const FIELDS: &[Field] = &[
    field("id", GlobalListenerField::Id, Kind::Text),
    field("type", GlobalListenerField::JobType, Kind::Text),
    field("afterNonGlobal", GlobalListenerField::AfterNonGlobal, Kind::Boolean),
    field("priority", GlobalListenerField::Priority, Kind::Integer),
    Field::new("source", SOURCE, Kind::Choice(&[API, "CONFIGURATION"])),
    field("retries", GlobalListenerField::Retries, Kind::Integer).only_filters(),
    field("eventTypes", GlobalListenerField::EventType, Kind::Each(LISTENER_EVENTS)).only_filters(),
];

impl StateEntity for GlobalListener {
    const CONSTANTS: &'static [(&'static str, Cell<'static>)] = &[("source", Cell::Text(API))];
    const IS_REPLICATED: bool = true;

    fn fields() -> Vec<Field> {
        FIELDS.to_vec()
    }

    queried_as!(GlobalListeners);

    fn json(&self) -> Json {
        Json::of(&GlobalTaskListener {
            id: self.record.id.clone(),
            r#type: self.record.job_type.clone(),
            event_types: self.record.event_types.iter().map(|it| it.to_lowercase()).collect(),
            retries: self.record.retries.into(),
            after_non_global: self.record.after_non_global,
            priority: self.record.priority.into(),
            source: API.to_owned(),
        })
    }
}

impl Scope {
    /// Creates, updates or deletes a listener, and returns it as stored.
    pub(crate) async fn change_global_listener(
        &self,
        intent: GlobalListenerIntent,
        record: GlobalListenerRecord,
    ) -> Result<GlobalListener> {
        let payload = Payload::GlobalListener(intent, record);
        match self.execute(FIRST_PARTITION, 0, payload).await?.payload {
            Payload::GlobalListener(_, record) => Ok(GlobalListener { record }),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }

    /// Searches listeners. The event type `all` matches those that listen to every event.
    pub(crate) async fn search_global_listeners(&self, request: &Value) -> Result<Page> {
        let mut request = request.clone();
        if let Some(Value::Array(events)) = request.pointer_mut("/filter/eventTypes")
            && events.iter().any(|event| event == ALL_EVENTS)
        {
            *events = LISTENER_EVENTS.iter().map(|event| json!(event)).collect();
        }
        self.search_state::<GlobalListener>(&request).await?.complete()
    }

    /// The JSON of the listener with this id.
    pub(crate) async fn global_listener(&self, id: &str) -> Result<String> {
        let request = json!({"filter": {"id": {"$eq": id}}});
        let found = self.search_global_listeners(&request).await?;
        found.items().next().map(str::to_owned).ok_or_else(|| {
            let reason =
                format!("Expected a global task listener '{}', but found none", excerpt(id));
            GatewayError::not_found(reason)
        })
    }
}
