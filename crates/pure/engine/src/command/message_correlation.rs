//! MESSAGE_CORRELATION CORRELATE: publishes without buffering, and responds with the correlated instance.

use skep_protocol::{
    Key, MessageCorrelationIntent, MessageCorrelationRecord, MessageRecord, Payload, Rejection,
};

use super::message::{expire_at_once, publish_message};
use super::rejection::{Verdict, check_variables, not_found};
use crate::context::Context;
use crate::state::RunningInstance;

pub(super) fn correlate(context: &mut Context<'_>, value: &MessageCorrelationRecord) -> Verdict {
    check_variables(&value.variables)?;
    let (key, record) = publish_message(
        context,
        MessageRecord {
            name: value.name.clone(),
            correlation_key: value.correlation_key.clone(),
            variables: value.variables.clone(),
            tenant_id: value.tenant_id.clone(),
            business_id: value.business_id.clone(),
            ..MessageRecord::default()
        },
    );
    let correlated = context.correlate_message(key, &record);
    if let Some(process_instance_key) = correlated.started_instance_key {
        let value =
            MessageCorrelationRecord { message_key: key, process_instance_key, ..value.clone() };
        let payload = Payload::MessageCorrelation(MessageCorrelationIntent::Correlated, value);
        context.accept(key, payload);
    } else if correlated.subscriptions > 0 || correlated.has_claims {
        if let Some(request) = context.request.take() {
            context.waiting.correlations.insert(key, request);
            if correlated.subscriptions == 0 {
                context.waiting.claimed.insert(key);
            }
        }
    } else {
        let value = MessageCorrelationRecord { message_key: key, ..value.clone() };
        context.event(
            key,
            Payload::MessageCorrelation(MessageCorrelationIntent::NotCorrelated, value),
        );
        let running = correlated.running.as_ref();
        let mut rejection = not_correlated(&record.name, &record.correlation_key, running);
        if running.is_none() && !record.business_id.is_empty() {
            rejection.reason +=
                " Only an instance that had the message's business id when it subscribed takes it.";
        }
        context.respond_rejected(rejection);
    }
    expire_at_once(context, key, record);
    Ok(())
}

fn not_correlated(
    name: &str,
    correlation_key: &str,
    running: Option<&RunningInstance>,
) -> Rejection {
    let mut reason = format!(
        "Expected to find subscription for message with name '{name}' and correlation key '{correlation_key}', \
         but none was found."
    );
    if let Some(RunningInstance { key, bpmn_process_id, shares }) = running {
        reason += &format!(
            " The message would start an instance of process '{bpmn_process_id}', but instance '{key}' with this \
             {shares} is still running. Publish the message with a time to live: it starts the next \
             instance when that one ends."
        );
    }
    not_found(reason)
}

/// Responds to the request that awaits the correlation of a message.
pub(super) fn answer_correlation(
    context: &mut Context<'_>,
    message_key: Key,
    value: MessageCorrelationRecord,
) {
    let Some(request) = context.waiting.correlations.remove(&message_key) else { return };
    let payload = Payload::MessageCorrelation(MessageCorrelationIntent::Correlated, value);
    context.event(message_key, payload.clone());
    context.accept_request(request, message_key, payload);
}

/// Rejects the pending request of an uncorrelated message, unless one of its claims may still start an instance.
pub(super) fn reject_correlation(
    context: &mut Context<'_>,
    message_key: Key,
    name: &str,
    correlation_key: &str,
    running: Option<&RunningInstance>,
) {
    if context.waiting.correlations.contains_key(&message_key)
        && !context.state.claims_of(message_key).is_empty()
    {
        context.waiting.claimed.insert(message_key);
        return;
    }
    let Some(request) = context.waiting.correlations.remove(&message_key) else { return };
    let rejection = not_correlated(name, correlation_key, running);
    let intent = MessageCorrelationIntent::Correlate.name();
    context.reject_request(request, intent, rejection);
}
