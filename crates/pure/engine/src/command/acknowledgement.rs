//! COMMAND_DISTRIBUTION ACKNOWLEDGE: a receiver has applied distributions of this partition.

use prost::Message;
use skep_protocol::{
    Command, CommandDistributionIntent, CommandDistributionRecord, DeploymentIntent,
    DeploymentRecord, Key, Payload, ValueType,
};

use super::rejection::not_found;
use super::{batch_operation, scale};
use crate::behavior::distribute::release_responses;
use crate::context::Context;
use crate::context::receivers::head;
use crate::limits::{ACKNOWLEDGED_MAX, DISTRIBUTION_SKIPPED_PAUSE_MS};
use crate::state::{Rows, State};

/// Handles a cumulative acknowledgement, after which more distributions may be sent. Once all receivers have
/// acknowledged a distribution, the waiting client gets its response.
pub(crate) fn acknowledge(
    context: &mut Context<'_>,
    command: &Command,
    value: &CommandDistributionRecord,
) {
    let partition_id = value.partition_id;
    let mut keys = Vec::new();
    let (from, to) = ((partition_id, 0), (partition_id, command.key.saturating_add(1)));
    context.state.distributions_pending.between(from, to).any(|(_, key), _| {
        keys.extend(value.skipped.binary_search(key).is_err().then_some(*key));
        keys.len() >= ACKNOWLEDGED_MAX
    });
    if keys.is_empty() {
        let reason = format!(
            "Expected a new acknowledgement from partition '{partition_id}', but it already acknowledged distribution '{}'",
            command.key
        );
        context.reject(command, not_found(reason));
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
