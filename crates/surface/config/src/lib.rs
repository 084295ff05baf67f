//! Settings of brokers and standalone gateways.
//!
//! Each setting is declared once, in [`settings`]. Its flag, environment variable, file key, help text, row in
//! `skep config show` and entry in `docs/reference/settings.md` are derived from that declaration.
//!
//! To add a setting, declare it in `settings.rs`, read it with `Resolver::get` in `broker.rs`, `gateway.rs` or
//! `common.rs`, and regenerate the reference page with `UPDATE_SETTINGS=1 cargo test -p skep-config`.
//!
//! | module | job |
//! |---|---|
//! | `settings`, `declaration`, `values` | the declarations, their type, and the parsers of values |
//! | `flags`, `properties`, `file`, `spring` | the sources: command line, environment, YAML, Spring Boot files |
//! | `resolver` | merges the sources by precedence and collects every problem |
//! | `broker`, `gateway`, `common`, `exporters`, `identity` | the typed configuration and its validation |
//! | `node_id` | the node ID, also from the host name of a StatefulSet pod |
//! | `access` | authentication and the access policy, also from Camunda's properties |
//! | `backup` | the backup store, schedule and retention, also from Zeebe's properties |
//! | `documents`, `secrets`, `connectors` | the document store, the secret store, and the built-in connectors |
//! | `protection`, `contact_points` | Zeebe settings that would be dangerous to ignore |
//! | `tls` | the TLS of each port and between nodes, and the TLS settings that Skep lacks |
//! | `traces` | trace export, from the standard `OTEL_` variables |
//! | `preflight`, `writable`, `report` | what `skep config` checks and prints |
//! | `management` | where `skep health` finds the management port |
//! | `redact` | keeps credentials out of output |
//!
//! *Never:* a write, a socket or a secret in a message.
#![forbid(unsafe_code)]

mod access;
mod backup;
mod broker;
mod common;
mod connectors;
mod contact_points;
mod declaration;
mod documents;
mod exporters;
mod file;
mod flags;
mod gateway;
mod identity;
mod limits;
mod management;
mod node_id;
mod preflight;
mod properties;
mod protection;
mod redact;
#[cfg(test)]
mod reference;
mod report;
mod resolver;
mod secrets;
pub mod settings;
mod spring;
#[cfg(test)]
mod tests;
mod tls;
mod traces;
mod values;
mod writable;

pub use access::{AccessConfig, Auth, ClientAuthentication, ClockSkew};
pub use backup::{BackupConfig, BackupInterval, BackupLocation, BackupSchedule};
pub use broker::ServerConfig;
pub use common::CommonConfig;
pub use connectors::ConnectorConfig;
pub use declaration::{Declaration, Role, Setting};
pub use documents::{DocumentConfig, DocumentLocation, DocumentsUrl};
pub use exporters::ExporterSettings;
pub use flags::{
    AnyOptions, ConnectorOptions, DocumentOptions, GatewayOptions, Options, ServerOptions,
    StoreOptions,
};
pub use gateway::GatewaySettings;
pub use identity::IdentityConfig;
pub use management::ManagementPort;
pub use node_id::{HOST_NAME_VARIABLE, NodeId};
pub use preflight::inspect;
pub use report::{EffectiveValue, Origin, Problem, Report, Source};
pub use tls::{ClientAuthMode, ClusterTlsMode, PemFile, TlsConfig};
pub use traces::{OtlpUrl, TraceConfig};
pub use values::{ByteSize, HostPort, LogFormat, Peers, Secret, WhenFull};
pub use writable::{Unwritable, check_writable};
