//! `skep create instance`: starts a process instance.

mod unknown_process;
mod wait_states;

use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::proto::{CreateProcessInstanceRequest, CreateProcessInstanceResponse};

use super::options::OperationArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::{duration, variables};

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

    #[command(flatten)]
    operation: OperationArgs,

    /// Business ID, such as an order number; by default unique among the running instances of the process
    #[arg(long, value_name = "ID", allow_hyphen_values = true)]
    business_id: Option<String>,
}

impl InstanceArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let request = self.request()?;
        let (client, process_id) = (cx.connect().await?, request.bpmn_process_id.clone());
        if !self.with_result {
            return match client.create_process_instance(request).await {
                Ok(created) => cx.format.record(&instance_json(created, None)),
                Err(error) => Err(unknown_process::explain(&client, &process_id, error).await),
            };
        }
        let request = request.awaiting_result(self.wait, self.fetch);
        let result = match client.create_process_instance_with_result(request).await {
            Ok(result) => result,
            Err(error) => {
                let Some(key) = wait_states::instance_of(error.message()) else {
                    return Err(unknown_process::explain(&client, &process_id, error).await);
                };
                wait_states::print(&client, key, cx.format).await?;
                return Err(wait_states::failure(key, error));
            }
        };
        let created = CreateProcessInstanceResponse {
            process_instance_key: result.process_instance_key,
            bpmn_process_id: result.bpmn_process_id,
            version: result.version,
            process_definition_key: result.process_definition_key,
            tenant_id: result.tenant_id,
            business_id: result.business_id,
            ..Default::default()
        };
        let variables = serde_json::from_str(&result.variables).unwrap_or(Value::Null);
        cx.format.record(&instance_json(created, Some(variables)))
    }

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
            operation_reference: self.operation.reference,
            business_id: self.business_id.clone(),
            ..request
        })
    }
}

fn instance_json(created: CreateProcessInstanceResponse, variables: Option<Value>) -> Value {
    let mut json = json!({
        "processInstanceKey": created.process_instance_key.to_string(),
        "processDefinitionId": created.bpmn_process_id,
        "processDefinitionVersion": created.version,
        "processDefinitionKey": created.process_definition_key.to_string(),
        "tenantId": created.tenant_id,
    });
    if let Some(variables) = variables {
        json["variables"] = variables;
    }
    if let Some(id) = created.business_id {
        json["businessId"] = id.into();
    }
    json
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
