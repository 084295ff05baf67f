//! Global task listeners. Only the engine's state has them.

use skep_broker_api::read::{Cell, GlobalListener, GlobalListenerField as Of};
use skep_rest_model::global_listeners::GlobalTaskListener;
use skep_search::{Field, FieldKind as Kind};

use super::{StateEntity, queried_as};
use crate::json::Json;

/// The event types, as records name them.
pub(crate) const LISTENER_EVENTS: &[&str] =
    &["CREATING", "ASSIGNING", "UPDATING", "COMPLETING", "CANCELING"];

/// The number of the first constant field.
const SOURCE: i32 = -1;

const API: &str = "API";

impl StateEntity for GlobalListener {
    const CONSTANTS: &'static [(&'static str, Cell<'static>)] = &[("source", Cell::Text(API))];
    const IS_REPLICATED: bool = true;

    fn fields() -> Vec<Field> {
        vec![
            Field::new("id", Of::Id as i32, Kind::Text),
            Field::new("type", Of::JobType as i32, Kind::Text),
            Field::new("afterNonGlobal", Of::AfterNonGlobal as i32, Kind::Boolean),
            Field::new("priority", Of::Priority as i32, Kind::Integer),
            Field::new("source", SOURCE, Kind::Choice(&[API, "CONFIGURATION"])),
            Field::new("retries", Of::Retries as i32, Kind::Integer).only_filters(),
            Field::new("eventTypes", Of::EventType as i32, Kind::Each(LISTENER_EVENTS))
                .only_filters(),
        ]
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
