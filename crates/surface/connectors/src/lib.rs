//! The built-in connectors. They reach the cluster only through its public REST API, also inside a server. See ADR 38.
//!
//! A module uses only the layers below it in this table. `Cargo.toml` declares them for `cargo xtask tidy`, together with
//! the layers inside `outbound` and `inbound`.
//!
//! | layer | job |
//! |---|---|
//! | `runtime`, `listen` | starts and stops everything; the webhook port of `skep connectors` |
//! | `outbound`, `inbound` | the job worker and its connectors; the webhook and the e-mail listener |
//! | `shared`, `mail` | the settings and clients that all connectors share; SMTP, IMAP and MIME |
//! | `cluster`, `egress`, `secrets` | the cluster's REST API; the only way to other hosts; secret stores and masking |
//! | `failure` | the error of a connector, with its code and its retry policy |
//! | `data`, `cache` | FEEL over JSON, message bodies and files; the bounded cache |
//! | `declaration`, `limits` | the settings of each connector, and the element templates that are generated from them |
//!
//! To add an outbound connector, declare its settings, implement `outbound::connector::Connector` in a file of its own, and
//! list it in `outbound::all`, in `skep_bpmn::connectors::BUILT_IN` and among the templates.
//!
//! *Never:* a request that bypasses `egress`; a secret in an error or a log; a masked result; state on a local disk.
#![forbid(unsafe_code)]

mod cache;
mod cluster;
mod data;
mod declaration;
mod egress;
mod failure;
mod inbound;
mod limits;
mod listen;
mod mail;
mod outbound;
mod runtime;
mod secrets;
mod shared;

pub use cluster::api::Transport;
pub use cluster::remote::Remote;
pub use egress::Allowlist;
pub use inbound::WebhookProblems;
pub use listen::{listen, metrics_routes};
pub use runtime::Connectors;
pub use secrets::Secrets;
pub use shared::Settings;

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
