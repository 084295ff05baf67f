//! `skep suspend instance KEY` and `skep resume instance KEY`. Only the REST API has these operations.

use clap::{Args, Subcommand};
use serde_json::json;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::rest::RestArgs;

#[derive(Debug, Subcommand)]
pub(crate) enum SuspendCommand {
    /// Suspend a process instance: it makes no progress and its jobs are not activated
    #[command(after_help = "\
Exit codes: 4 no running instance has this key; 5 the instance is already suspended, or has too
many active elements.

Examples:
  skep suspend instance 2251799813685251
  skep list instances --state suspended")]
    Instance(InstanceArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum ResumeCommand {
    /// Resume a suspended process instance
    #[command(after_help = "\
Exit codes: 4 no running instance has this key; 5 the instance is not suspended.

Example:
  skep resume instance 2251799813685251")]
    Instance(InstanceArgs),
    /// Resume the process instances that were imported from a source, and open its start events
    #[command(after_help = "\
Stop the source first: otherwise both run the same instances. It covers all tenants of the caller
unless --tenant names one. After an interruption, run it again.

Example:
  skep resume import old-cluster")]
    Import(super::import::ResumeImportArgs),
}

#[derive(Debug, Args)]
pub(crate) struct InstanceArgs {
    /// Process instance key
    #[arg(value_name = "KEY")]
    process_instance_key: i64,

    /// Reference (1 or higher) stored in the records of this operation
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    operation_reference: Option<u64>,

    #[command(flatten)]
    rest: RestArgs,
}

impl SuspendCommand {
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let Self::Instance(args) = self;
        args.post("suspension", "suspended", connection, format)
    }
}

impl ResumeCommand {
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
            Self::Instance(args) => args.post("resumption", "resumed", connection, format),
            Self::Import(args) => args.run(connection, format),
        }
    }
}

impl InstanceArgs {
    fn post(
        &self,
        operation: &str,
        outcome: &str,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let key = self.process_instance_key;
        let path = format!("/v2/process-instances/{key}/{operation}");
        let body = match self.operation_reference {
            Some(reference) => json!({"operationReference": reference}),
            None => json!({}),
        };
        self.rest.call(connection, ("POST", &path), Some(&body.to_string()))?;
        format.done(
            &format!("{outcome} process instance {key}"),
            &json!({"processInstanceKey": key.to_string()}),
        )
    }
}
