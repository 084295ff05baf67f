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

pub(super) struct SendMessage;

#[async_trait]
impl Connector for SendMessage {
    fn descriptor(&self) -> Descriptor {
        let plain =
            Descriptor::new(skep_bpmn::connectors::SEND_MESSAGE, declaration::message::SETTINGS);
        Descriptor { has_helpers: true, ..plain }
    }

    fn reads_model(&self, _job: &Job) -> bool {
        false
    }

    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<Value, Failure> {
        if !call.mask.is_empty() {
            return Err(
                "a message would store its secrets in the cluster; remove them from its inputs"
                    .into(),
            );
        }
        let tenant_id = &call.job.tenant_id;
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
        match call.shared.api.retrying(Retry::IfNotApplied).post(path, &message).await {
            Err(error) if error.is_duplicate => {
                Ok(feel::from_json(&json!({"messageKey": null, "tenantId": tenant_id})))
            }
            // The receiver may not wait yet.
            Err(error) if error.status == 404 => Err(Failure::retryable("404", error.detail)),
            other => Ok(feel::from_json(&other?)),
        }
    }
}
