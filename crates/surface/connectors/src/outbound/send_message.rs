//! `io.camunda:sendMessage:1`: publishes or correlates a message in the tenant of its job.

use async_trait::async_trait;
use serde_json::json;
use skep_feel::Value;

use super::input::invalid;
use super::{Call, Connector, Input};
use crate::api::Retry;
use crate::declaration::{self, Declaration};
use crate::failure::Failure;
use crate::feel;

pub(super) struct SendMessage;

#[async_trait]
impl Connector for SendMessage {
    fn job_type(&self) -> &'static str {
        skep_bpmn::connectors::SEND_MESSAGE
    }

    fn settings(&self) -> Declaration {
        declaration::message::SETTINGS
    }

    fn has_helpers(&self) -> bool {
        true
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
                let time_to_live = input.text("correlationType.timeToLive")?;
                let time_to_live = feel::duration(
                    "correlationType.timeToLive",
                    time_to_live.as_deref().unwrap_or("0"),
                )?;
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
