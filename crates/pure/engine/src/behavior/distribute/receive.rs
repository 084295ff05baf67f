//! The receiver's side: takes each distribution once, in order, and acknowledges it every time.

use std::collections::BTreeSet;

use skep_protocol::key::{self, partition_of};
use skep_protocol::{
    Command, CommandDistributionIntent, CommandDistributionRecord, Feature, Key, NO_KEY,
    PartitionId, Payload, Rejection, RejectionType,
};

use super::topics;
use crate::context::Context;
use crate::limits::DISTRIBUTIONS_SKIPPED_MAX;
use crate::state::{Rows, State};

/// Does what a distributed command says, unless it was done already or another has to come first.
pub(crate) fn receive(
    context: &mut Context<'_>,
    command: &Command,
    apply: impl FnOnce(&mut Context<'_>),
) {
    if is_outdated(context, command) {
        return reject_outdated(context, command);
    }
    let origin = partition_of(command.key);
    let last = last_received(&context.state, origin);
    let is_retry = context.state.distributions_skipped.contains(&command.key);
    let known = command.key <= last && !is_retry;
    #[cfg(feature = "mutation")]
    let (known, last) = match known && crate::mutation::is("distribution is applied again") {
        true => (false, command.predecessor),
        false => (known, last),
    };
    if known {
        let reason =
            format!("Expected a new distribution, but '{}' was already received", command.key);
        context.reject(command, Rejection::new(RejectionType::AlreadyExists, reason));
        return acknowledge(context, origin);
    }
    if !is_retry && !follows(command, last) {
        let reason = format!(
            "Expected distribution '{}' to follow '{}', but the last one received is '{last}'; it will be redelivered",
            command.key, command.predecessor
        );
        return context.reject(command, Rejection::new(RejectionType::InvalidState, reason));
    }
    discard_lost(context, command);
    if let Some(blocker) = blocker_of(&context.state, command) {
        let reason = format!(
            "Expected distribution '{}' to follow '{blocker}', which could not be applied yet; it will be redelivered",
            command.key
        );
        context.reject(command, Rejection::new(RejectionType::InvalidState, reason));
        return skip(context, command);
    }
    apply(context);
    write(context, command, CommandDistributionIntent::Received, Vec::new());
    acknowledge(context, origin);
}

/// Whether another partition has distributed this command.
pub(crate) fn is_received(context: &Context<'_>, command: &Command) -> bool {
    command.key != NO_KEY
        && partition_of(command.key) != context.settings.partition_id
        && topics::of(&command.payload).is_some()
}

/// Lets later distributions pass one that has failed and was rolled back.
pub(crate) fn skip_failed(context: &mut Context<'_>, command: &Command) {
    let last = last_received(&context.state, partition_of(command.key));
    if context.feature_level >= Feature::SKIPPED_DISTRIBUTION.level
        && command.purge_id == context.state.purge_id()
        && (command.key <= last || follows(command, last))
    {
        skip(context, command);
    }
}

fn skip(context: &mut Context<'_>, command: &Command) {
    let origin = partition_of(command.key);
    if command.key > last_received(&context.state, origin) {
        if skipped(&context.state, origin).len() >= DISTRIBUTIONS_SKIPPED_MAX {
            return;
        }
        let topics = topics::of(&command.payload).unwrap_or_default();
        write(context, command, CommandDistributionIntent::Skipped, topics);
    }
    acknowledge(context, origin);
}

fn last_received(state: &State, origin: PartitionId) -> Key {
    state.distributions_received.get(&origin).unwrap_or_default()
}

/// Without a predecessor it is the oldest that is not acknowledged: all before it are here.
fn follows(command: &Command, last: Key) -> bool {
    command.predecessor == NO_KEY || command.predecessor == last
}

/// The skipped distributions of an origin, ascending.
fn skipped(state: &State, origin: PartitionId) -> Vec<Key> {
    if state.distributions_skipped.is_unused() {
        return Vec::new();
    }
    state
        .distributions_skipped
        .between(key::compose(origin, 0), last_received(state, origin) + 1)
        .keys()
}

fn skipped_before(state: &State, command: &Command) -> Vec<Key> {
    let mut keys = skipped(state, partition_of(command.key));
    keys.retain(|key| *key < command.key);
    keys
}

/// An earlier distribution on the same topic that was skipped.
fn blocker_of(state: &State, command: &Command) -> Option<Key> {
    let earlier = Some(skipped_before(state, command)).filter(|it| !it.is_empty())?;
    let own = BTreeSet::from_iter(topics::of(&command.payload)?);
    let shares = |it: &CommandDistributionRecord| it.topics.iter().any(|topic| own.contains(topic));
    earlier.into_iter().find(|key| state.distributions_skipped.read(key, shares) == Some(true))
}

/// Forgets what was skipped before the origin's oldest pending distribution: a forced reconfiguration has lost it there.
fn discard_lost(context: &mut Context<'_>, command: &Command) {
    if command.predecessor == NO_KEY {
        for key in skipped_before(&context.state, command) {
            let record = context.state.distributions_skipped.expect(&key);
            let intent = CommandDistributionIntent::Discarded;
            context.event(key, Payload::CommandDistribution(intent, record));
        }
    }
}

fn write(
    context: &mut Context<'_>,
    command: &Command,
    intent: CommandDistributionIntent,
    topics: Vec<String>,
) {
    let record = CommandDistributionRecord {
        partition_id: context.settings.partition_id,
        value_type: command.payload.value_type() as u32,
        intent: u32::from(command.payload.intent_number()),
        topics,
        ..CommandDistributionRecord::default()
    };
    context.event(command.key, Payload::CommandDistribution(intent, record));
}

/// Everything up to the last distribution is here, except the skipped ones.
fn acknowledge(context: &mut Context<'_>, origin: PartitionId) {
    let acknowledgement = CommandDistributionRecord {
        partition_id: context.settings.partition_id,
        skipped: skipped(&context.state, origin),
        ..CommandDistributionRecord::default()
    };
    let payload =
        Payload::CommandDistribution(CommandDistributionIntent::Acknowledge, acknowledgement);
    context.send(origin, Command::new(last_received(&context.state, origin), payload));
}

/// Whether another partition sent this command before the last purge.
pub(crate) fn is_outdated(context: &Context<'_>, command: &Command) -> bool {
    command.purge_id < context.state.purge_id()
}

pub(crate) fn reject_outdated(context: &mut Context<'_>, command: &Command) {
    let reason = format!(
        "Expected a command that was sent after purge '{}', but it was sent before",
        context.state.purge_id()
    );
    context.reject(command, Rejection::new(RejectionType::InvalidState, reason));
}
