//! PURGE: every partition deletes all its data (`docs/adr/0026-purge.md`).
//!
//! Partition 1 purges itself and distributes the purge. Its number is an epoch that every command between partitions
//! carries: a receiver that is behind purges before it processes the command, and one that is ahead rejects it. So no
//! data of before a purge arrives after it, and no data of after it is deleted by it.

use skep_protocol::{
    Command, Key, NO_KEY, Payload, PurgeIntent, PurgeRecord, ScaleIntent, ScaleRecord,
};

use super::rejection::{Verdict, invalid_argument, not_found};
use crate::behavior::distribute;
use crate::context::receivers::Receivers;
use crate::context::{
    Context, DEPLOYMENT_PARTITION, DistributionWaiter, Effect, Response, Waiting,
};
use crate::limits::PURGE_ANSWER_WAIT_MS;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: PurgeIntent,
    value: &PurgeRecord,
) -> Verdict {
    let is_deciding = context.settings.partition_id == DEPLOYMENT_PARTITION;
    match intent {
        // The command carries the purge's own number, so `catch_up` has deleted the data already.
        PurgeIntent::Distribute => distribute::receive(context, command, |context| {
            raise_partition_count(context, value.partition_count);
        }),
        PurgeIntent::Purge if is_deciding => start(context, value.purge_id),
        PurgeIntent::Status if is_deciding => {
            context.forget_command();
            let payload = Payload::Purge(PurgeIntent::StatusResponse, status(context));
            context.respond_accepted(NO_KEY, payload);
        }
        _ => {
            return Err(invalid_argument(format!(
                "Expected PURGE or STATUS on partition '{DEPLOYMENT_PARTITION}', but got {} on partition '{}'",
                intent.name(),
                context.settings.partition_id
            )));
        }
    }
    Ok(())
}

/// Purges, unless this purge or a later one was done: the command is idempotent.
fn start(context: &mut Context<'_>, purge_id: u64) {
    let intent = if purge_id > context.state.purge_id() {
        let key = context.next_key();
        purge(context, key, purge_id);
        let partition_count = context.partition_count();
        let record = PurgeRecord { purge_id, partition_count, ..PurgeRecord::default() };
        let others = context.others();
        distribute::start(context, key, &Payload::Purge(PurgeIntent::Distribute, record), &others);
        // Changes of the index may have been in flight, so it is purged too.
        super::identity::index::backfill(context);
        PurgeIntent::Purged
    } else {
        // Logged, so that only a leader with a majority can respond.
        context.event(NO_KEY, Payload::Purge(PurgeIntent::Ignored, status(context)));
        PurgeIntent::Ignored
    };
    respond_when_acknowledged(context, intent);
}

/// The last purge, with the partitions that have not acknowledged it.
fn status(context: &Context<'_>) -> PurgeRecord {
    let last = context.state.last_purge();
    let mut pending_partitions = context.others();
    pending_partitions.retain(|it| context.state.distributions_pending.contains(&(*it, last.key)));
    PurgeRecord { pending_partitions, ..last.record }
}

/// Responds when all partitions have purged, or after a timeout; STATUS tells which it was.
fn respond_when_acknowledged(context: &mut Context<'_>, intent: PurgeIntent) {
    let last = context.state.last_purge();
    let on: Vec<_> =
        status(context).pending_partitions.iter().map(|it| (*it, last.key..=last.key)).collect();
    let (key, payload) = (last.key, Payload::Purge(intent, last.record));
    if on.is_empty() {
        return context.respond_accepted(key, payload);
    }
    let Some(request) = context.request.take() else { return };
    let position = context.state.meta.last_position;
    let response = Response::Accepted { key, position, payload: Box::new(payload) };
    let until_ms = context.now_ms.saturating_add(PURGE_ANSWER_WAIT_MS);
    context.waiting.distributions.push(DistributionWaiter { request, response, on, until_ms });
}

fn raise_partition_count(context: &mut Context<'_>, partition_count: u32) {
    if partition_count > context.partition_count() {
        let record =
            ScaleRecord { desired_partition_count: partition_count, ..ScaleRecord::default() };
        context.event(NO_KEY, Payload::Scale(ScaleIntent::ScaledUp, record));
    }
}

/// Deletes the state, and what the leader holds in memory about it.
fn purge(context: &mut Context<'_>, key: Key, purge_id: u64) {
    let record = PurgeRecord {
        purge_id,
        purge_position: context.state.meta.last_position + 1,
        purged_ms: context.now_ms,
        ..PurgeRecord::default()
    };
    context.event(key, Payload::Purge(PurgeIntent::Purged, record));
    context.definitions.clear();
    *context.receivers = Receivers::default();
    let Waiting { results, awaited: _, correlations, claimed: _, user_tasks, distributions } =
        std::mem::take(context.waiting);
    for DistributionWaiter { request, response, .. } in distributions {
        context.effect(Effect::Respond { request, response });
    }
    let results = results.into_values().map(|it| ("CREATE_WITH_AWAITING_RESULT", it.request));
    let correlations = correlations.into_values().map(|request| ("CORRELATE", request));
    let user_tasks = user_tasks.into_values().map(|request| ("UPDATE", request));
    for (intent, request) in results.chain(correlations).chain(user_tasks) {
        let reason = "Expected to finish the request, but the cluster was purged in the meantime";
        let rejection = not_found(reason);
        context.reject_request(request, intent, rejection);
    }
}

/// Brings a command that the partition receives into its epoch. False when it was rejected.
pub(crate) fn catch_up(context: &mut Context<'_>, command: &Command) -> bool {
    let purge_id = command.purge_id;
    if purge_id != 0 && purge_id > context.state.purge_id() {
        let record = PurgeRecord { purge_id, ..PurgeRecord::default() };
        context.begin(&Command::new(NO_KEY, Payload::Purge(PurgeIntent::Purge, record)));
        purge(context, NO_KEY, purge_id);
    }
    // Distributed commands look like those of clients; `distribute::receive` checks them.
    let is_of_partition = matches!(
        command.payload,
        Payload::MessageSubscription(..)
            | Payload::ProcessMessageSubscription(..)
            | Payload::BusinessIdClaim(..)
            | Payload::CommandDistribution(..)
    );
    if is_of_partition && distribute::is_outdated(context, command) {
        context.begin(command);
        distribute::reject_outdated(context, command);
        return false;
    }
    true
}
