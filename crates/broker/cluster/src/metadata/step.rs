//! Executes one step of the pending cluster change.
//!
//! A step compares the configuration with the cluster and takes the next action. Steps are idempotent, because each
//! operation describes a target state. The configuration records that an operation has begun before it has any effect,
//! and that it is complete afterwards. So a new coordinator can resume at any point, and a repeated step does no harm.

use std::collections::BTreeSet;

use skep_broker_api::{ClusterConfig, Operation};
use skep_protocol::PartitionId;

use crate::limits::LEARNER_LAG_MAX;
use crate::metadata::host::{GroupStatus, HostError, Reconfiguration, ReplicaHost};
use crate::metadata::removal::Verdict;
use crate::metadata::transition::OperationOutcome;
use crate::metadata::{removal, transition};

/// The result of a step.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Commit this configuration next.
    Propose(Box<ClusterConfig>),
    /// Retry later, for this reason.
    Wait(String),
}

/// Executes the next step; `None` without a pending change.
pub(crate) async fn step(
    config: &ClusterConfig,
    host: &dyn ReplicaHost,
    now_ms: i64,
) -> Option<Step> {
    let change = config.pending.as_ref()?;
    let operation = change.pending.first()?;
    let progress = match !change.begun && records_start(operation) {
        true => begin(config, operation, host).await,
        false => execute(config, operation, host).await,
    };
    Some(match progress {
        Ok(Progress::Done(outcome)) => {
            Step::Propose(Box::new(transition::complete(config, &outcome, now_ms)))
        }
        Ok(Progress::Next(config)) => Step::Propose(config),
        Ok(Progress::NotYet(reason)) => Step::Wait(reason),
        Err(error) => Step::Wait(error.to_string()),
    })
}

/// Whether the configuration must record the start of this operation before it has effects.
fn records_start(operation: &Operation) -> bool {
    matches!(
        operation,
        Operation::PartitionJoin { .. }
            | Operation::PartitionLeave { .. }
            | Operation::PartitionBootstrap { .. }
            | Operation::StartPartitionScaleUp { .. }
    )
}

enum Progress {
    Done(OperationOutcome),
    /// The operation continues once this configuration is committed.
    Next(Box<ClusterConfig>),
    NotYet(String),
}

/// Marks an operation as begun. A begun removal cannot be cancelled, so one that would lose data waits before that.
async fn begin(
    config: &ClusterConfig,
    operation: &Operation,
    host: &dyn ReplicaHost,
) -> Result<Progress, HostError> {
    if let Operation::PartitionLeave { broker_id, partition_id } = *operation {
        let status = host.status(partition_id).await?;
        if let Some(held) = guard(config, partition_id, broker_id, &status, host).await? {
            return Ok(held);
        }
    }
    Ok(Progress::Next(Box::new(transition::begin(config))))
}

/// Checks that a replica may leave without losing data. Returns what has to happen first, if anything.
async fn guard(
    config: &ClusterConfig,
    partition: PartitionId,
    node: u32,
    status: &GroupStatus,
    host: &dyn ReplicaHost,
) -> Result<Option<Progress>, HostError> {
    Ok(match removal::check(config, (partition, node), status, host).await? {
        Verdict::Leave => None,
        Verdict::Wait(reason) => Some(Progress::NotYet(reason)),
        Verdict::GiveUp(next) => Some(Progress::Next(next)),
    })
}

fn done() -> Result<Progress, HostError> {
    Ok(Progress::Done(OperationOutcome::default()))
}

fn not_yet(reason: impl Into<String>) -> Result<Progress, HostError> {
    Ok(Progress::NotYet(reason.into()))
}

async fn execute(
    config: &ClusterConfig,
    operation: &Operation,
    host: &dyn ReplicaHost,
) -> Result<Progress, HostError> {
    match operation {
        Operation::BrokerAdd { broker_id } => match host.broker_address(*broker_id) {
            Some(address) => Ok(Progress::Done(OperationOutcome { address: Some(address) })),
            None => not_yet(format!("broker {broker_id} is not connected; start it")),
        },
        Operation::PartitionJoin { broker_id, partition_id, .. } => {
            join(config, *partition_id, *broker_id, host).await
        }
        Operation::PartitionLeave { broker_id, partition_id } => {
            leave(config, *partition_id, *broker_id, host).await
        }
        Operation::PartitionBootstrap { broker_id, partition_id, .. } => {
            let status = host.status(*partition_id).await?;
            if status.leader == *broker_id {
                return done();
            }
            not_yet(format!(
                "partition {partition_id} has not elected broker {broker_id} as leader yet"
            ))
        }
        Operation::StartPartitionScaleUp { desired_partition_count } => {
            host.scale_up(*desired_partition_count).await?;
            done()
        }
        Operation::AwaitRedistributionCompletion { desired_partition_count } => {
            if host.is_redistributed(*desired_partition_count).await? {
                return done();
            }
            not_yet("the new partitions do not have all deployments yet")
        }
        Operation::Purge { purge_id } => match host.purge(*purge_id).await?.as_slice() {
            [] => done(),
            pending => not_yet(format!("partitions {pending:?} have not confirmed the purge yet")),
        },
        Operation::BrokerRemove { .. }
        | Operation::PartitionReconfigurePriority { .. }
        | Operation::PartitionDiscard { .. }
        | Operation::UpdateRoutingState { .. }
        | Operation::UpdateReplicationFactor { .. } => done(),
    }
}

async fn reconfigure(
    config: &ClusterConfig,
    partition: PartitionId,
    change: Reconfiguration,
    host: &dyn ReplicaHost,
) -> Result<(), HostError> {
    host.reconfigure(config.version, partition, &change).await
}

/// Completes a membership change that was interrupted in joint consensus. Both the old and the new voters remain; a
/// separate operation removes any that should leave.
async fn finish_joint_consensus(
    config: &ClusterConfig,
    partition: PartitionId,
    voters: BTreeSet<u32>,
    host: &dyn ReplicaHost,
) -> Result<Progress, HostError> {
    reconfigure(config, partition, Reconfiguration::ChangeVoters(voters), host).await?;
    not_yet(format!("a membership change of partition {partition} is in progress"))
}

async fn join(
    config: &ClusterConfig,
    partition: PartitionId,
    node: u32,
    host: &dyn ReplicaHost,
) -> Result<Progress, HostError> {
    let status = host.status(partition).await?;
    let reconfigure = |change| reconfigure(config, partition, change, host);
    if status.is_changing {
        return finish_joint_consensus(config, partition, status.voters, host).await;
    }
    if status.voters.contains(&node) {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("replica leaves before history is copied") {
            return done();
        }
        // Its broker is not ready meanwhile, so one replica is copied at a time.
        let is_forced = config.pending.as_ref().is_some_and(|change| change.force);
        return match host.missing_data(partition, node).await.filter(|_| !is_forced) {
            Some(reason) => not_yet(format!("broker {node}, partition {partition}: {reason}")),
            None => done(),
        };
    }
    if !status.learners.contains(&node) {
        reconfigure(Reconfiguration::AddLearner(node)).await?;
        return not_yet(format!("adding broker {node} to partition {partition} as a learner"));
    }
    match status.lag.get(&node) {
        None => not_yet(format!(
            "the replication progress of broker {node} in partition {partition} is unknown"
        )),
        Some(lag) if *lag > skep_env::knob!(LEARNER_LAG_MAX) => {
            not_yet(format!("broker {node} is {lag} entries behind in partition {partition}"))
        }
        Some(_) => {
            let mut voters = status.voters;
            voters.insert(node);
            reconfigure(Reconfiguration::ChangeVoters(voters)).await?;
            not_yet(format!("promoting broker {node} to voter in partition {partition}"))
        }
    }
}

async fn leave(
    config: &ClusterConfig,
    partition: PartitionId,
    node: u32,
    host: &dyn ReplicaHost,
) -> Result<Progress, HostError> {
    let status = host.status(partition).await?;
    let reconfigure = |change| reconfigure(config, partition, change, host);
    if !status.voters.contains(&node) {
        if status.is_changing {
            return finish_joint_consensus(config, partition, status.voters, host).await;
        }
        // Even if it is no learner: this confirms the removal in the log, and fences off earlier requests.
        reconfigure(Reconfiguration::RemoveLearner(node)).await?;
        return done();
    }
    let rest: BTreeSet<u32> = status.voters.iter().copied().filter(|it| *it != node).collect();
    if rest.is_empty() {
        return not_yet(format!("broker {node} holds the last replica of partition {partition}"));
    }
    let current = rest.iter().filter(|it| is_current(&status, **it)).count();
    if current <= rest.len() / 2 {
        return not_yet(format!(
            "without broker {node}, partition {partition} would have no quorum: of {} other \
             replicas, {current} are up to date",
            rest.len()
        ));
    }
    if let Some(held) = guard(config, partition, node, &status, host).await? {
        return Ok(held);
    }
    if status.leader == node {
        let successor = preferred_leader(config, partition, &status, Some(node));
        let Some(successor) = successor else {
            return not_yet("no other replica can become leader");
        };
        reconfigure(Reconfiguration::TransferLeader(successor)).await?;
        return not_yet(format!(
            "broker {node} is transferring leadership of partition {partition} to broker {successor}"
        ));
    }
    reconfigure(Reconfiguration::ChangeVoters(rest)).await?;
    not_yet(format!("removing broker {node} from the voters of partition {partition}"))
}

/// Whether a replica is the leader, or lags it by at most `LEARNER_LAG_MAX` entries.
pub(crate) fn is_current(status: &GroupStatus, node: u32) -> bool {
    node == status.leader
        || status.lag.get(&node).is_some_and(|lag| *lag <= skep_env::knob!(LEARNER_LAG_MAX))
}

/// The preferred leader: the caught-up voter with the highest priority, other than `except`.
pub(crate) fn preferred_leader(
    config: &ClusterConfig,
    partition: PartitionId,
    status: &GroupStatus,
    except: Option<u32>,
) -> Option<u32> {
    let fit = |node: u32| {
        Some(node) != except && status.voters.contains(&node) && is_current(status, node)
    };
    let members = config.members(partition).iter().map(|member| member.node);
    members.chain(status.voters.iter().copied()).find(|node| fit(*node))
}
