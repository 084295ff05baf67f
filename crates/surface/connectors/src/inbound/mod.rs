//! Inbound connectors: listeners whose settings are the properties of an event.

mod correlation;
mod discovery;
mod owners;
mod properties;
mod publication;
mod rejection;
mod routes;
mod server;
mod webhook;

use skep_bpmn::connectors::{Usage, WEBHOOK};

pub use self::server::WebhookProblems;
pub(crate) use self::server::start;

/// Validates a built-in inbound connector, without its secrets.
pub(crate) fn check(usage: &Usage) -> Result<(), String> {
    let Some(inbound) = usage.inbound.as_ref().filter(|_| usage.connector_type == WEBHOOK) else {
        return Ok(());
    };
    let mut properties = properties::Properties::new(inbound, None);
    webhook::path(&mut properties)?;
    webhook::Webhook::read(&mut properties).map(drop)
}
