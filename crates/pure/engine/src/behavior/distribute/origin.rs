//! The origin's side: starts distributions.

use skep_protocol::{
    CommandDistributionIntent, CommandDistributionRecord, Key, PartitionId, Payload,
};

use crate::context::Context;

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

impl Context<'_> {
    /// Fills the window of a partition.
    pub(crate) fn distribute_to(&mut self, partition: PartitionId) {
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
}
