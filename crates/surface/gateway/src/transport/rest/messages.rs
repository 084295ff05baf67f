//! Messages and signals.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_protocol::{MessageCorrelationRecord, MessageRecord, SignalRecord};

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::{Call, Operation, validate};
use crate::transport::http::{Body, Object, document};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Publication {
    name: String,
    correlation_key: Option<String>,
    /// How long the message is buffered, in milliseconds.
    time_to_live: Option<i64>,
    /// Rejects a second message with this id while the first is buffered.
    message_id: Option<String>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    tenant_id: Option<String>,
    business_id: Option<String>,
}

pub(super) async fn publish(
    call: Call,
    Body(mut request): Body<Publication>,
) -> Result<Json, GatewayError> {
    let tenant_id = request.tenant_id.take();
    call.for_tenants(tenant_id)
        .run(Operation::PublishMessage, async |scope| {
            validate::unsupported(request.business_id.is_some(), "a business id on a message")?;
            let record = MessageRecord {
                name: request.name,
                correlation_key: request.correlation_key.unwrap_or_default(),
                time_to_live_ms: request.time_to_live.unwrap_or(0),
                message_id: request.message_id.unwrap_or_default(),
                variables: document("variables", request.variables.as_deref())?,
                ..MessageRecord::default()
            };
            let key = scope.publish_message(record).await?;
            let mut json = Json::object();
            json.tenant(&scope.record_tenant());
            json.key("messageKey", key);
            Ok(json)
        })
        .await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Correlation {
    name: String,
    correlation_key: Option<String>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    tenant_id: Option<String>,
    business_id: Option<String>,
}

pub(super) async fn correlate(
    call: Call,
    Body(mut request): Body<Correlation>,
) -> Result<Json, GatewayError> {
    let tenant_id = request.tenant_id.take();
    call.for_tenants(tenant_id)
        .run(Operation::CorrelateMessage, async |scope| {
            validate::unsupported(request.business_id.is_some(), "a business id on a message")?;
            let record = MessageCorrelationRecord {
                name: request.name,
                correlation_key: request.correlation_key.unwrap_or_default(),
                variables: document("variables", request.variables.as_deref())?,
                ..MessageCorrelationRecord::default()
            };
            let correlated = scope.correlate_message(record).await?;
            let mut json = Json::object();
            json.tenant(&scope.record_tenant());
            json.key("messageKey", correlated.message_key);
            json.key("processInstanceKey", correlated.process_instance_key);
            Ok(json)
        })
        .await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Broadcast {
    signal_name: String,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    tenant_id: Option<String>,
}

pub(super) async fn broadcast(
    call: Call,
    Body(mut request): Body<Broadcast>,
) -> Result<Json, GatewayError> {
    let tenant_id = request.tenant_id.take();
    call.for_tenants(tenant_id)
        .run(Operation::BroadcastSignal, async |scope| {
            let record = SignalRecord {
                signal_name: request.signal_name,
                variables: document("variables", request.variables.as_deref())?,
                ..SignalRecord::default()
            };
            let key = scope.broadcast_signal(record).await?;
            let mut json = Json::object();
            json.tenant(&scope.record_tenant());
            json.key("signalKey", key);
            Ok(json)
        })
        .await
}
