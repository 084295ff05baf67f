//! The built-in connectors. They reach the cluster only through its public REST API, also inside a server. See ADR 38.
//!
//! | module | job |
//! |---|---|
//! | `runtime` | starts and stops everything |
//! | `api`, `remote` | the cluster's REST API, in this process or over HTTP |
//! | `state` | what runtimes share through that API: path owners, listener problems, encrypted tokens, receipts of mails |
//! | `declaration` | the settings of each connector, and the element templates that are generated from them |
//! | `outbound` | the job worker, result and error expressions, and one file per connector |
//! | `inbound` | finds the deployed listeners, correlates events, and has the webhook and the e-mail listener |
//! | `secrets` | where secrets come from, where a model may use them, and their masking |
//! | `egress` | the only way to other hosts: the allowlist and the HTTP clients |
//! | `documents`, `multipart`, `media`, `packed` | document references and message bodies |
//! | `mail` | SMTP, IMAP and MIME for the e-mail connectors |
//! | `feel` | FEEL over JSON |
//! | `listen` | the webhook port of `skep connectors` |
//!
//! To add an outbound connector, declare its settings, implement `outbound::Connector` in a file of its own, and list it in
//! `outbound::all`, in `skep_bpmn::connectors::BUILT_IN` and among the templates.
//!
//! *Never:* a request that bypasses `egress`; a secret in an error or a log; a masked result; state on a local disk.
#![forbid(unsafe_code)]

mod api;
mod declaration;
mod documents;
mod egress;
mod failure;
mod feel;
mod inbound;
mod limits;
mod listen;
mod mail;
mod media;
mod multipart;
mod outbound;
mod packed;
mod remote;
mod runtime;
mod secrets;
mod state;

pub use api::Transport;
pub use egress::Allowlist;
pub use inbound::WebhookProblems;
pub use listen::{listen, metrics_routes};
pub use remote::Remote;
pub use runtime::{Connectors, Settings};
pub use secrets::Secrets;

/// Validates the settings of a built-in connector, as far as that needs neither variables nor secrets.
///
/// # Errors
/// A sentence with the cause.
pub fn check(usage: &skep_bpmn::connectors::Usage) -> Result<(), String> {
    inbound::check(usage)?;
    outbound::check(usage)
        .map_err(|cause| format!("The connector will raise an incident: {cause}."))?;
    outbound::lint(usage).map_or(Ok(()), Err)
}
