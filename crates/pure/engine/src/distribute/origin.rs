//! The origin's side: begins distributions and hears of acknowledgements.

use std::ops::ControlFlow;

use prost::Message;
use skep_protocol::{
    Command, CommandDistributionIntent, CommandDistributionRecord, DeploymentIntent,
    DeploymentRecord, Key, PartitionId, Payload, RejectionType, ValueType,
};

use super::receivers::head;
use super::response::release_responses;
use crate::command::{batch_operation, scale};
use crate::context::Context;
use crate::limits::{ACKNOWLEDGED_MAX, DISTRIBUTION_SKIPPED_PAUSE_MS};
use crate::state::State;

/// Begins to distribute a command to other partitions under its own key, which has to be newer than
/// that of every distribution before it.
pub(crate) fn start(
    context: &mut Context<'_>,
    key: Key,
    payload: &Payload,
    receivers: &[PartitionId],
) {
    if receivers.is_empty() {
        return;
    }
    context.distribution = Some(key);
    let mut command = Vec::with_capacity(payload.encoded_len());
    payload.encode_value(&mut command);
    let record = CommandDistributionRecord {
        value_type: payload.value_type() as u32,
        intent: u32::from(payload.intent_number()),
        command: command.into(),
        command_key: key,
        ..CommandDistributionRecord::default()
    };
    let event = |intent, record| Payload::CommandDistribution(intent, record);
    context.event(key, event(CommandDistributionIntent::Started, record.clone()));
    for partition_id in receivers {
        let predecessor = context.state.distributions_last.get(partition_id).unwrap_or_default();
        assert!(predecessor < key, "distribution {key} follows {predecessor}");
        let pending = CommandDistributionRecord {
            partition_id: *partition_id,
            predecessor,
            command: bytes::Bytes::new(),
            ..record.clone()
        };
        context.event(key, event(CommandDistributionIntent::Distributing, pending));
        context.distribute_to(*partition_id);
    }
}

/// Distributes a client's command to all other partitions, and responds with a key and an event.
pub(crate) fn to_all(
    context: &mut Context<'_>,
    key: Key,
    command: &Payload,
    response: (Key, Payload),
) {
    let others = context.others();
    start(context, key, command, &others);
    context.respond_accepted(response.0, response.1);
}

/// The command that a pending distribution sends.
pub(super) fn command_of(state: &State, key: Key, predecessor: Key) -> Option<Command> {
    let record = state.distributions.get(&key)?;
    let (value_type, intent) =
        (u8::try_from(record.value_type).ok()?, u8::try_from(record.intent).ok()?);
    let payload = Payload::decode(value_type, intent, record.command).ok().flatten()?;
    Some(Command { predecessor, ..Command::new(key, payload) })
}

/// A receiver has everything up to a distribution: more may follow; when all receivers have one,
/// whoever waits hears of it.
pub(crate) fn acknowledge(
    context: &mut Context<'_>,
    command: &Command,
    value: &CommandDistributionRecord,
) {
    let partition_id = value.partition_id;
    let mut keys = Vec::new();
    context.state.distributions_pending.scan(
        &(partition_id, 0),
        Some(&(partition_id, command.key.saturating_add(1))),
        &mut |(_, key), _| {
            keys.extend(value.skipped.binary_search(key).is_err().then_some(*key));
            if keys.len() < ACKNOWLEDGED_MAX {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        },
    );
    if keys.is_empty() {
        let reason = format!(
            "Expected a new acknowledgement from partition '{partition_id}', but it already acknowledged distribution '{}'",
            command.key
        );
        context.reject(command, RejectionType::NotFound, reason);
        if value.skipped.is_empty() {
            return;
        }
    }
    for key in &keys {
        let value_type = permit_type(&context.state, *key).unwrap_or_default();
        let record = CommandDistributionRecord { partition_id, value_type, ..Default::default() };
        let payload = Payload::CommandDistribution(CommandDistributionIntent::Acknowledged, record);
        context.event(*key, payload);
        finish(context, *key);
    }
    let oldest = head(&context.state, partition_id);
    let complete = oldest.map_or(command.key, |oldest| command.key.min(oldest - 1));
    match oldest.filter(|oldest| value.skipped.contains(oldest)) {
        Some(oldest) => {
            // A retry has succeeded, so the next one may too.
            let is_recovering = keys.first().is_some_and(|first| *first < oldest);
            let pause_ms = if is_recovering { 0 } else { DISTRIBUTION_SKIPPED_PAUSE_MS };
            context.receivers.skipped(partition_id, command.key, context.now_ms, pause_ms);
        }
        None => context.receivers.acknowledged(partition_id, complete, context.now_ms),
    }
    if !keys.is_empty() {
        scale::acknowledged(context, partition_id, complete);
    }
    release_responses(context, partition_id);
    context.distribute_to(partition_id);
}

/// The value type of a distribution of job permits, by which exporters leave out its acknowledgement.
fn permit_type(state: &State, key: Key) -> Option<u32> {
    let value_type = state.distributions.read(&key, |it| it.value_type);
    value_type.filter(|it| *it == ValueType::JobPermit as u32)
}

/// All receivers of a distribution have it, unless one has not.
fn finish(context: &mut Context<'_>, key: Key) {
    let open = (1..=context.partition_count())
        .any(|partition| context.state.distributions_pending.contains(&(partition, key)));
    if open {
        return;
    }
    let Some(record) = context.state.distributions.get(&key) else { return };
    let is_batch_operation = record.value_type == ValueType::BatchOperationCreation as u32;
    let is_deployment = record.value_type == ValueType::Deployment as u32;
    let deployment =
        DeploymentRecord::decode(record.command.clone()).ok().filter(|_| is_deployment);
    let record = CommandDistributionRecord { command: bytes::Bytes::new(), ..record };
    context.event(key, Payload::CommandDistribution(CommandDistributionIntent::Finished, record));
    if is_batch_operation {
        batch_operation::complete_if_done(context, key);
    }
    // A new partition gets old deployments under keys of their own.
    if let Some(mut deployment) = deployment.filter(|deployment| deployment.deployment_key == key) {
        deployment.resources.clear();
        context.event(key, Payload::Deployment(DeploymentIntent::FullyDistributed, deployment));
    }
}

impl Context<'_> {
    /// Sends what is pending for a partition and may be on its way to it.
    fn distribute_to(&mut self, partition: PartitionId) {
        self.receivers.fill(&self.state, partition, self.now_ms, &mut self.outcome.effects);
    }

    /// The other partitions that new deployments are distributed to: all but those whose turn with
    /// everything that is deployed comes anyway.
    pub(crate) fn receivers_of_deployments(&self) -> Vec<PartitionId> {
        let mut others = self.others();
        others.retain(|partition| {
            self.state.bootstraps.get(partition).is_none_or(|row| row.complete)
        });
        others
    }

    /// The other partitions.
    pub(crate) fn others(&self) -> Vec<PartitionId> {
        let own = self.settings.partition_id;
        (1..=self.partition_count()).filter(|partition| *partition != own).collect()
    }
}
