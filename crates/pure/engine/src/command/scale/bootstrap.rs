//! SCALE BOOTSTRAP: sends the next slice of deployed resources to a new partition.
//!
//! Definitions are sent by deployment, oldest first, with their keys and versions, so that the new partition reaches
//! the same state. A concurrent deployment is not distributed to it: its definitions are the newest, so the bootstrap
//! reaches them last. Deleted definitions are not sent.

use skep_protocol::{
    DeploymentIntent, Key, NO_KEY, PartitionId, Payload, ScaleIntent, ScaleRecord,
};

use crate::behavior::{distribute, drain};
use crate::command::deployment::start_subscriptions;
use crate::command::identity::index;
use crate::command::rejection::{Verdict, not_found};
use crate::context::Context;
use crate::limits::{BOOTSTRAP_BYTES_MAX, BOOTSTRAP_DEPLOYMENTS_MAX};
use crate::resource::{self, Operation};
use crate::state::deployments::next_deployment;

/// Bootstraps all other partitions from the beginning. They skip what they have.
pub(super) fn restart(context: &mut Context<'_>) {
    for partition_id in context.others() {
        let desired_partition_count = context.partition_count();
        let record =
            ScaleRecord { partition_id, desired_partition_count, ..ScaleRecord::default() };
        context.event(NO_KEY, Payload::Scale(ScaleIntent::Bootstrapping, record));
    }
    drain::request_all(context);
}

pub(super) fn resume(context: &mut Context<'_>, partition_id: PartitionId) -> Verdict {
    let Some(mut row) = context.state.bootstraps.get(&partition_id).filter(|row| !row.complete)
    else {
        return Err(not_found(format!(
            "Expected partition '{partition_id}' to be bootstrapping, but it is not"
        )));
    };
    let bytes_before = context.budget.bytes;
    for _ in 0..BOOTSTRAP_DEPLOYMENTS_MAX {
        if context.budget.bytes.saturating_sub(bytes_before) > BOOTSTRAP_BYTES_MAX {
            break;
        }
        let Some((mut deployment, last)) =
            next_deployment(&context.state, row.definitions_up_to, false)
        else {
            // The partition must not create a user task before it knows the groups.
            if index::backfill(context) {
                break;
            }
            if context.state.identity_index_progress().is_some() {
                let last = context.state.distributions_last.get(&partition_id);
                row.last_distribution_key = last.unwrap_or(row.last_distribution_key);
            }
            row.last_distribution_key =
                send_globals(context, partition_id).unwrap_or(row.last_distribution_key);
            row.complete = true;
            break;
        };
        row.definitions_up_to = last;
        let processes = deployment.processes.iter().map(|it| it.process_definition_key);
        deployment.start_subscriptions = start_subscriptions(context, processes);
        row.last_distribution_key = context.next_key();
        distribute::start(
            context,
            row.last_distribution_key,
            &Payload::Deployment(DeploymentIntent::Distribute, deployment),
            &[partition_id],
        );
    }
    let record = ScaleRecord {
        partition_id,
        desired_partition_count: context.partition_count(),
        definitions_up_to: row.definitions_up_to,
        last_distribution_key: row.last_distribution_key,
        complete: row.complete,
        ..ScaleRecord::default()
    };
    context.event(NO_KEY, Payload::Scale(ScaleIntent::Bootstrapping, record));
    // Everything may have been acknowledged before this was known to be all.
    let is_pending =
        context.state.distributions_pending.contains(&(partition_id, row.last_distribution_key));
    if row.complete && !is_pending {
        super::acknowledged(context, partition_id, row.last_distribution_key);
    }
    Ok(())
}

/// The resources follow the definitions. Returns the key of the last distribution.
fn send_globals(context: &mut Context<'_>, partition_id: PartitionId) -> Option<Key> {
    let commands = resource::all(&context.state, |it| it.command(Operation::Update));
    let mut last = None;
    for payload in commands.into_iter().flatten() {
        let key = context.next_key();
        distribute::start(context, key, &payload, &[partition_id]);
        last = Some(key);
    }
    last
}
