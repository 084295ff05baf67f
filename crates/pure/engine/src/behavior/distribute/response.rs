//! Holds a client's response until the other partitions have its command, so that its next command sees it on each.
//!
//! The engine does this after every request: a command cannot start a distribution and respond before it.

use std::ops::RangeInclusive;

use skep_protocol::{Command, Key, NO_KEY, PartitionId, Payload};

use crate::context::receivers::first_pending;
use crate::context::waiting::DistributionWaiter;
use crate::context::{Context, Effect, RequestId, Response};
use crate::limits::DISTRIBUTED_ANSWER_WAIT_MS;

/// Takes the acceptance of a request out of the effects while its distribution is pending. An unreachable partition is not
/// waited for, and one that becomes so only briefly, unless the client asked to wait for all.
pub(crate) fn hold_response(context: &mut Context<'_>, command: &Command, request: RequestId) {
    let awaits_all =
        matches!(&command.payload, Payload::Deployment(_, it) if it.awaits_all_partitions);
    if context.distribution.is_none() && !awaits_all {
        return;
    }
    let awaited = |partition| Some((partition, awaited_of(context, partition, awaits_all)?));
    let on = Vec::from_iter(context.others().into_iter().filter_map(awaited));
    let wait_ms = match command.payload {
        _ if on.is_empty() => return,
        // The new partitions do not run yet, and the coordinator polls their status.
        Payload::Scale(..) => return,
        _ if awaits_all => i64::MAX,
        Payload::Deployment(..) => {
            context.receivers.answer_wait_ms(on.iter().map(|(partition, _)| *partition))
        }
        _ => DISTRIBUTED_ANSWER_WAIT_MS,
    };
    let is_acceptance = |effect: &mut Effect| matches!(effect, Effect::Respond { request: other, response: Response::Accepted { .. } } if *other == request);
    let acceptance = context.outcome.effects.extract_if(.., is_acceptance).next();
    if let Some(Effect::Respond { response, .. }) = acceptance {
        let until_ms = context.now_ms.saturating_add(wait_ms);
        context.waiting.distributions.push(DistributionWaiter { request, response, on, until_ms });
    }
}

fn awaited_of(
    context: &Context<'_>,
    partition: PartitionId,
    awaits_all: bool,
) -> Option<RangeInclusive<Key>> {
    let state = &context.state;
    match context
        .distribution
        .filter(|key| state.distributions_pending.contains(&(partition, *key)))
    {
        Some(key) => (awaits_all || !context.receivers.is_away(partition)).then_some(key..=key),
        // A duplicate deployment, or a new partition: any earlier distribution may have the resources.
        None if awaits_all => Some(NO_KEY..=state.distributions_last.get(&partition)?)
            .filter(|keys| first_pending(state, partition, keys).is_some()),
        None => None,
    }
}

/// Sends the responses that waited only for what a partition has acknowledged now.
pub(crate) fn release_responses(context: &mut Context<'_>, partition: PartitionId) {
    for waiter in &mut context.waiting.distributions {
        waiter.on.retain(|(receiver, keys)| {
            *receiver != partition || first_pending(&context.state, partition, keys).is_some()
        });
    }
    for waiter in context.waiting.distributions.extract_if(.., |waiter| waiter.on.is_empty()) {
        let (request, response) = (waiter.request, waiter.response);
        context.outcome.effects.push(Effect::Respond { request, response });
    }
}
