//! SCALE: increases the partition count.
//!
//! SCALE_UP on the deployment partition raises the count and distributes it. A new partition receives the deployed
//! resources as ordinary distributions, in ordered slices (`bootstrap.rs`), and is ready once it has acknowledged them.
//! Correlation keys are still hashed over the cluster's initial partitions.

mod bootstrap;
mod inventory;

use skep_protocol::key::partition_of;
use skep_protocol::limits::PARTITIONS_MAX;
use skep_protocol::{Command, Key, NO_KEY, Payload, ScaleIntent, ScaleRecord};

use super::identity::index;
use super::job_limit;
use super::rejection::{Verdict, invalid_argument, not_a_command};
use crate::behavior::distribute;
use crate::context::{Context, DEPLOYMENT_PARTITION};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: ScaleIntent,
    value: &ScaleRecord,
) -> Verdict {
    let is_distributed =
        command.key != NO_KEY && partition_of(command.key) != context.settings.partition_id;
    match intent {
        ScaleIntent::ScaleUp if is_distributed => {
            distribute::receive(context, command, |context| {
                let record = ScaleRecord { inventory: None, ..value.clone() };
                context.event(command.key, Payload::Scale(ScaleIntent::ScaledUp, record));
                if let Some(inventory) = &value.inventory {
                    inventory::apply(context, command, inventory);
                }
            });
        }
        ScaleIntent::ScaleUp => scale_up(context, value)?,
        ScaleIntent::Status => status(context),
        ScaleIntent::Bootstrap if value.partition_id == 0 => resynchronize(context, command, value),
        ScaleIntent::Bootstrap => bootstrap::resume(context, value.partition_id)?,
        _ => return Err(not_a_command(command)),
    }
    Ok(())
}

fn scale_up(context: &mut Context<'_>, value: &ScaleRecord) -> Verdict {
    let (desired, current) = (value.desired_partition_count, context.partition_count());
    if context.settings.partition_id != DEPLOYMENT_PARTITION {
        return Err(invalid_argument(format!(
            "Expected SCALE_UP on partition '{DEPLOYMENT_PARTITION}' only"
        )));
    }
    if desired < current || desired > PARTITIONS_MAX {
        return Err(invalid_argument(format!(
            "Expected from '{current}' to '{PARTITIONS_MAX}' partitions, as the partition count cannot decrease, \
             but '{desired}' were requested"
        )));
    }
    let record = ScaleRecord {
        desired_partition_count: desired,
        previous_partition_count: current,
        ..ScaleRecord::default()
    };
    let payload = Payload::Scale(ScaleIntent::ScalingUp, record.clone());
    if desired == current {
        // Asked for again: it was done, or is under way.
        context.forget_command();
        context.respond_accepted(NO_KEY, payload);
        return Ok(());
    }
    let key = context.next_key();
    context.accept(key, payload);
    let others = context.others();
    distribute::start(context, key, &Payload::Scale(ScaleIntent::ScaleUp, record), &others);
    job_limit::send_to_new(context, &Vec::from_iter(current + 1..=desired));
    index::restart_backfill(context);
    Ok(())
}

/// Sends the partition count, the job limits and the definitions to all other partitions again. After a forced
/// reconfiguration they may lack what they have acknowledged, and this one may lack what they have, or not know of them.
fn resynchronize(context: &mut Context<'_>, command: &Command, value: &ScaleRecord) {
    if value.desired_partition_count > context.partition_count() {
        if let Err(rejection) = scale_up(context, value) {
            context.reject(command, rejection);
        }
    } else {
        index::restart_backfill(context);
    }
    let record = ScaleRecord {
        desired_partition_count: context.partition_count(),
        inventory: Some(Box::new(inventory::of(&context.state))),
        ..ScaleRecord::default()
    };
    let (key, others) = (context.next_key(), context.others());
    distribute::start(context, key, &Payload::Scale(ScaleIntent::ScaleUp, record), &others);
    job_limit::resynchronize(context);
    bootstrap::restart(context);
}

/// Tells how many partitions there are, and which have all that is deployed; writes nothing.
fn status(context: &mut Context<'_>) {
    let count = context.partition_count();
    let record = ScaleRecord {
        desired_partition_count: count,
        redistributed_partitions: (1..=count)
            .filter(|partition| !context.state.bootstraps.contains(partition))
            .collect(),
        ..ScaleRecord::default()
    };
    context.forget_command();
    context.respond_accepted(NO_KEY, Payload::Scale(ScaleIntent::StatusResponse, record));
}

/// A partition has acknowledged everything up to a distribution: perhaps it is ready now.
pub(crate) fn acknowledged(context: &mut Context<'_>, partition_id: u32, last: Key) {
    let row = context.state.bootstraps.get(&partition_id);
    if row.is_some_and(|row| row.complete && row.last_distribution_key <= last) {
        let record = ScaleRecord {
            partition_id,
            desired_partition_count: context.partition_count(),
            ..ScaleRecord::default()
        };
        context.event(NO_KEY, Payload::Scale(ScaleIntent::PartitionBootstrapped, record));
    }
}
