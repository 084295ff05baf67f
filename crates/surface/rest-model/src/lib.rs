//! Typed requests and responses of the REST API, one module per resource.
//!
//! The gateway parses and writes these types, and derives the OpenAPI document from them. The console's TypeScript
//! types are generated from that document. Rust clients get them from a response with [`read`].
//!
//! - Requests are strict: an unknown field is an error. The name of a request type appears in error messages.
//! - Responses are tolerant, because clients also talk to other releases and to Camunda. Unknown fields are ignored,
//!   absent ones have their default, and enum values are strings.
//! - Fields are written in the order of their declaration, and their doc comments are published in the OpenAPI document.
//! - Responses on hot paths borrow their text. A type parameter stands for a part that the gateway already has as JSON
//!   or MessagePack; its default is the type for clients.
//!
//! # Not here
//!
//! Validation beyond the shape, search filters, and the rows and reports of the view: `skep_view::entity` and the
//! gateway's `reports.rs` declare those together with their SQL.

#![allow(
    missing_docs,
    reason = "a field has a doc comment only where the API's name does not explain it"
)]

/// Declares request types.
macro_rules! requests {
    ($($item:item)*) => {$(
        #[derive(serde::Deserialize, schemars::JsonSchema)]
        #[serde(deny_unknown_fields, rename_all = "camelCase")]
        $item
    )*};
}

/// Declares response types. The defaults are for clients: the schema still requires every field that is always written.
macro_rules! responses {
    ($($item:item)*) => {$(
        #[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(default, rename_all = "camelCase")]
        #[schemars(!default)]
        $item
    )*};
}

/// Declares the types of the import format, which are strict and go both ways. The fields in the second braces are
/// optional: absent, `null` and the default mean the same, and the default is not written.
macro_rules! documents {
    ($($(#[$doc:meta])* $name:ident
        { $($(#[$required_doc:meta])* $required:ident: $required_type:ty,)* }
        { $($(#[$optional_doc:meta])* $optional:ident: $optional_type:ty,)* }
    )*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(deny_unknown_fields, rename_all = "camelCase")]
        pub struct $name {
            $($(#[$required_doc])* pub $required: $required_type,)*
            $(
                $(#[$optional_doc])*
                #[serde(default, deserialize_with = "crate::common::or_default")]
                #[serde(skip_serializing_if = "crate::common::is_default")]
                pub $optional: $optional_type,
            )*
        }
    )*};
}

/// Declares multipart forms. The gateway streams their parts, so they have only a schema.
macro_rules! forms {
    ($($item:item)*) => {$(
        #[derive(schemars::JsonSchema)]
        #[serde(rename_all = "camelCase")]
        $item
    )*};
}

pub mod ad_hoc;
pub mod agents;
pub mod analytics;
pub mod backups;
pub mod batch_operations;
pub mod buffered_messages;
pub mod cluster;
pub mod cluster_admin;
pub mod cluster_variables;
mod common;
pub mod conditionals;
pub mod connectors;
pub mod console;
pub mod decision_dry_run;
pub mod decisions;
pub mod documents;
pub mod expression;
mod external;
pub mod global_listeners;
pub mod hierarchy;
pub mod identity;
pub mod imports;
pub mod incidents;
pub mod instances;
pub mod job_limits;
pub mod jobs;
mod known_error;
mod lenient;
pub mod management;
pub mod messages;
pub mod modification;
pub mod resources;
pub mod restore;
pub mod search;
pub mod secrets;
pub mod statistics;
pub mod timers;
pub mod user_tasks;

pub use common::{
    File, Items, Key, Object, OnlyReference, OperationReference, OrderedMap, Problem, Text, Time,
};
pub use known_error::KnownError;
pub use lenient::read;
