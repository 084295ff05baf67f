//! `skep create instance`: starts a process instance.

mod unknown_process;
mod wait_states;

use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_client::proto::CreateProcessInstanceRequest;

use super::worker::WorkerArgs;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::{duration, variables};

#[derive(Debug, Subcommand)]
pub(crate) enum CreateCommand {
    /// Create a process instance
    Instance(InstanceArgs),
    /// Run a job worker as zbctl does: the handler is split at spaces and run without a shell
    #[command(after_help = r#"The handler protocol is that of `skep worker`.

Example:
  skep create worker test-worker --handler "echo {\"result\":\"Pong\"}""#)]
    Worker(WorkerArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "\
Exit codes: 4 the process is not deployed; 5 a running instance of the process has this business ID;
7 with --with-result, the instance did not complete in time.

Examples:
  skep create instance order --variables '{\"items\": 3}'
  skep create instance order --version 2 --variables @order.json --business-id A-17
  skep create instance 2251799813685251 --with-result --fetch total")]
pub(crate) struct InstanceArgs {
    /// BPMN process ID, or process definition key (all digits)
    #[arg(value_name = "ID|KEY")]
    process: String,

    /// Process version; only with a process ID [default: the latest]
    #[arg(long, value_name = "N")]
    version: Option<i32>,

    /// Variables: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,

    /// Wait for the instance to complete and print its variables; on timeout, print its wait states
    #[arg(long, alias = "withResult")]
    with_result: bool,

    /// With --with-result: fetch only these variables
    #[arg(long, value_name = "NAME", value_delimiter = ',', requires = "with_result")]
    fetch: Vec<String>,

    /// With --with-result: how long to wait
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration::parse)]
    wait: Duration,

    /// Reference (1 or higher) stored in the records of this operation
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    operation_reference: Option<u64>,

    /// Business ID, such as an order number; by default unique among the running instances of the process
    #[arg(long, value_name = "ID", allow_hyphen_values = true)]
    business_id: Option<String>,
}

impl CreateCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let args = match self {
            Self::Instance(args) => args,
            Self::Worker(args) => return args.without_shell().run(connection, format).await,
        };
        let request = args.request()?;
        let (client, process_id) = (connection.connect().await?, request.bpmn_process_id.clone());
        if !args.with_result {
            let answer = match client.create_process_instance(request).await {
                Ok(answer) => answer,
                Err(error) => {
                    return Err(unknown_process::explain(&client, &process_id, error).await);
                }
            };
            return format.record(&with_business_id(
                answer.business_id,
                json!({
                    "processInstanceKey": answer.process_instance_key.to_string(),
                    "processDefinitionId": answer.bpmn_process_id,
                    "processDefinitionVersion": answer.version,
                    "processDefinitionKey": answer.process_definition_key.to_string(),
                    "tenantId": answer.tenant_id,
                }),
            ));
        }
        let request = request.awaiting_result(args.wait, args.fetch);
        let answer = match client.create_process_instance_with_result(request).await {
            Ok(answer) => answer,
            Err(error) => {
                let Some(key) = wait_states::instance_of(error.message()) else {
                    return Err(unknown_process::explain(&client, &process_id, error).await);
                };
                wait_states::tell(&client, key, format).await?;
                return Err(wait_states::failure(key, error));
            }
        };
        let variables: Value = serde_json::from_str(&answer.variables).unwrap_or(Value::Null);
        format.record(&with_business_id(
            answer.business_id,
            json!({
                "processInstanceKey": answer.process_instance_key.to_string(),
                "processDefinitionId": answer.bpmn_process_id,
                "processDefinitionVersion": answer.version,
                "processDefinitionKey": answer.process_definition_key.to_string(),
                "tenantId": answer.tenant_id,
                "variables": variables,
            }),
        ))
    }
}

fn with_business_id(business_id: Option<String>, mut instance: Value) -> Value {
    if let Some(id) = business_id {
        instance["businessId"] = id.into();
    }
    instance
}

impl InstanceArgs {
    fn request(&self) -> Result<CreateProcessInstanceRequest, Failure> {
        // No BPMN id is all digits: XML names begin with a letter or an underscore.
        let by_key = self.process.bytes().all(|byte| byte.is_ascii_digit());
        let request = if by_key {
            if self.version.is_some() {
                let message = "a process definition key already selects a version; omit --version";
                return Err(Failure::Usage(message.into()));
            }
            let key = self.process.parse().map_err(|_| {
                Failure::Usage(format!("{:?} is too large for a key", self.process))
            })?;
            CreateProcessInstanceRequest::by_key(key)
        } else {
            CreateProcessInstanceRequest::latest(&self.process)
        };
        Ok(CreateProcessInstanceRequest {
            version: self.version.unwrap_or(request.version),
            variables: variables::read(self.variables.as_deref())?,
            operation_reference: self.operation_reference,
            business_id: self.business_id.clone(),
            ..request
        })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Harness {
        #[command(flatten)]
        args: InstanceArgs,
    }

    fn request(arguments: &[&str]) -> Result<CreateProcessInstanceRequest, Failure> {
        let arguments = ["create"].iter().chain(arguments);
        Harness::try_parse_from(arguments).expect("parses").args.request()
    }

    #[test]
    fn digits_are_a_key_and_everything_else_an_id() {
        assert_eq!(request(&["123"]).expect("a key").process_definition_key, 123);
        let by_id = request(&["order", "--version", "2"]).expect("an id");
        assert_eq!((by_id.bpmn_process_id.as_str(), by_id.version), ("order", 2));
        assert_eq!(request(&["order"]).expect("an id").version, -1);
    }

    #[test]
    fn a_key_with_a_version_or_too_many_digits_is_refused() {
        assert!(matches!(request(&["123", "--version", "2"]), Err(Failure::Usage(_))));
        assert!(matches!(request(&["99999999999999999999"]), Err(Failure::Usage(_))));
    }

    #[test]
    fn fetching_needs_a_result() {
        assert!(Harness::try_parse_from(["create", "p", "--fetch", "a"]).is_err());
        let parsed = Harness::try_parse_from(["create", "p", "--with-result", "--fetch", "a,b"]);
        assert_eq!(parsed.expect("parses").args.fetch, ["a", "b"]);
    }
}
