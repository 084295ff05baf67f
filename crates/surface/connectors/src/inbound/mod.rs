//! Inbound connectors: listeners whose settings are the properties of an event.
//!
//! | layer | job |
//! |---|---|
//! | `server` | the routes under `/inbound/`, and the start of all tasks |
//! | `email`, `publication` | polls the mailboxes; stores the results of discovery in the cluster |
//! | `discovery`, `owners` | finds the deployed listeners; the tenant of each shared path |
//! | `webhook`, `mailbox` | the settings and the requests of a webhook; the settings and the status of an e-mail listener |
//! | `listener` | a listening element: its properties, its route, and the correlation of its events |

mod discovery;
mod email;
mod listener;
mod mailbox;
mod owners;
mod publication;
mod server;
mod webhook;

use skep_bpmn::connectors::{EMAIL_INBOUND, Usage, WEBHOOK};

pub use self::server::WebhookProblems;
pub(crate) use self::server::start;

/// Validates a built-in inbound connector, without its secrets.
pub(crate) fn check(usage: &Usage) -> Result<(), String> {
    match (&usage.inbound, usage.connector_type.as_str()) {
        (Some(inbound), WEBHOOK) => {
            let mut properties = listener::properties::Properties::new(inbound, None);
            let path = webhook::path(&mut properties);
            let read = path.and_then(|_| webhook::Webhook::read(&mut properties));
            read.map(drop).map_err(|cause| webhook::cannot_listen(&cause))
        }
        (Some(inbound), EMAIL_INBOUND) => {
            mailbox::check(inbound).map_err(|it| mailbox::cannot_listen(&it))
        }
        _ => Ok(()),
    }
}
