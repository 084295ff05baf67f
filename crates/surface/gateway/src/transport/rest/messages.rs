//! Messages and signals.

use bytes::Bytes;
use skep_protocol::{MessageCorrelationRecord, MessageRecord, SignalRecord};
use skep_rest_model::messages::{
    Broadcast, BroadcastSignal, CorrelatedMessage, Correlation, Publication, PublishedMessage,
};
use skep_view::entity;

use super::search::search;
use crate::error::Result;
use crate::json::{Json, tenant};
use crate::service::{Call, Dispatched, Operation as Op, validate};
use crate::transport::http::{Body, Route, document, route, variables};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("POST /v2/messages/publication", "Publish a message", publish)
            .returns::<PublishedMessage>(),
        route("POST /v2/messages/correlation", "Correlate a message without buffering it", correlate)
            .returns::<CorrelatedMessage>(),
        route("POST /v2/signals/broadcast", "Broadcast a signal", broadcast).returns::<BroadcastSignal>(),
        search("POST /v2/message-subscriptions/search", "Search message subscriptions",
            Op::SearchMessageSubscriptions, &entity::MESSAGE_SUBSCRIPTIONS),
        search("POST /v2/correlated-message-subscriptions/search", "Search message correlations",
            Op::SearchMessageSubscriptions, &entity::MESSAGE_CORRELATIONS),
    ]
}

async fn publish(call: Call, Body(request): Body<Publication>) -> Result<Json> {
    published(&mut dispatch_publication(call, request, None)).await
}

pub(super) fn dispatch_publication(
    call: Call,
    mut request: Publication,
    transcoded: Option<Bytes>,
) -> Dispatched {
    call.for_tenants(request.tenant_id.take()).publish_message(|| {
        validate::business_id(request.business_id.as_deref())?;
        Ok(MessageRecord {
            business_id: request.business_id.unwrap_or_default(),
            name: request.name,
            correlation_key: request.correlation_key.unwrap_or_default(),
            time_to_live_ms: request.time_to_live.unwrap_or(0),
            message_id: request.message_id.unwrap_or_default(),
            variables: variables(transcoded, request.variables.as_deref())?,
            ..MessageRecord::default()
        })
    })
}

/// The response to [`dispatch_publication`].
pub(super) async fn published(dispatched: &mut Dispatched) -> Result<Json> {
    dispatched
        .respond(|scope, key, _| {
            let tenant_id = tenant(&scope.record_tenant());
            Ok(Json::of(&PublishedMessage { tenant_id, message_key: key.into() }))
        })
        .await
}

async fn correlate(call: Call, Body(request): Body<Correlation>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Op::CorrelateMessage, async |scope| {
            validate::business_id(request.business_id.as_deref())?;
            let record = MessageCorrelationRecord {
                business_id: request.business_id.unwrap_or_default(),
                name: request.name,
                correlation_key: request.correlation_key.unwrap_or_default(),
                variables: document("variables", request.variables.as_deref())?,
                ..MessageCorrelationRecord::default()
            };
            let correlated = scope.correlate_message(record).await?;
            let tenant_id = tenant(&scope.record_tenant());
            Ok(Json::of(&CorrelatedMessage {
                tenant_id,
                message_key: correlated.message_key.into(),
                process_instance_key: correlated.process_instance_key.into(),
            }))
        })
        .await
}

async fn broadcast(call: Call, Body(request): Body<Broadcast>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Op::BroadcastSignal, async |scope| {
            let record = SignalRecord {
                signal_name: request.signal_name,
                variables: document("variables", request.variables.as_deref())?,
                ..SignalRecord::default()
            };
            let key = scope.broadcast_signal(record).await?;
            let tenant_id = tenant(&scope.record_tenant());
            Ok(Json::of(&BroadcastSignal { tenant_id, signal_key: key.into() }))
        })
        .await
}
