//! `io.camunda:sendMessage:1`: publishes or correlates a message in the tenant of its job.

use async_trait::async_trait;
use serde_json::json;
use skep_feel::Value;

use super::connector::input::{Input, invalid};
use super::connector::{Call, Connector, Descriptor, Job};
use crate::cluster::api::Retry;
use crate::data::feel;
use crate::declaration;
use crate::failure::Failure;
use crate::limits::CALL_TIMEOUT;

const TENANT: &str = "tenantId";
const TIMEOUT: &str = "requestTimeout";

pub(super) struct SendMessage;

#[async_trait]
impl Connector for SendMessage {
    fn descriptor(&self) -> Descriptor {
        let plain =
            Descriptor::new(skep_bpmn::connectors::SEND_MESSAGE, declaration::message::SETTINGS);
        Descriptor { has_helpers: true, variables: &[TENANT, TIMEOUT], ..plain }
    }

    fn reads_model(&self, job: &Job) -> bool {
        [TENANT, TIMEOUT].iter().any(|it| job.variables.get().contains(it))
    }

    fn resolve(&self, call: &Call<'_>, mut input: Input) -> Result<Input, String> {
        // Many processes have variables of these names for their own purposes.
        for name in [TENANT, TIMEOUT] {
            if call.mappings().iter().all(|(target, _)| target.trim() != name) {
                input.0[name] = serde_json::Value::Null;
            }
        }
        Ok(input)
    }

    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<Value, Failure> {
        if !call.mask.is_empty() {
            return Err(
                "a message would store its secrets in the cluster; remove them from its inputs"
                    .into(),
            );
        }
        let tenant_id = &call.job.tenant_id;
        // The runtime is a member of all tenants that it serves, and a model must not reach the others.
        if input.text(TENANT)?.is_some_and(|it| it.trim() != tenant_id) {
            return Err(invalid(TENANT, "empty, or the tenant of the process").into());
        }
        let timeout = input.duration(TIMEOUT)?.filter(|it| !it.is_zero()).unwrap_or(CALL_TIMEOUT);
        let mut message = json!({
            "name": input.required("messageName")?, "correlationKey": input.text("correlationKey")?,
            "variables": input.context("variables")?, "tenantId": tenant_id,
        });
        let path = match input.text("correlationType.type")?.as_deref() {
            Some("correlate") => "/v2/messages/correlation",
            None | Some("publish") => {
                let time_to_live =
                    input.duration("correlationType.timeToLive")?.unwrap_or_default();
                message["timeToLive"] = json!(time_to_live.as_millis());
                // While the message is buffered, a repeated job does not publish it again.
                let id = input.text("correlationType.messageId")?;
                message["messageId"] =
                    json!(id.unwrap_or_else(|| format!("job-{}", call.job.job_key)));
                "/v2/messages/publication"
            }
            Some(_) => return Err(invalid("correlationType.type", "publish or correlate").into()),
        };
        let api = call.shared.api.retrying(Retry::IfNotApplied);
        let sent = tokio::time::timeout(timeout, api.post(path, &message)).await;
        match sent
            .map_err(|_| Failure::no_response(format!("the message timed out after {timeout:?}")))?
        {
            Err(error) if error.is_duplicate => {
                Ok(feel::from_json(&json!({"messageKey": null, "tenantId": tenant_id})))
            }
            // The receiver may not wait yet.
            Err(error) if error.status == 404 => Err(Failure::retryable("404", error.detail)),
            other => Ok(feel::from_json(&other?)),
        }
    }
}
