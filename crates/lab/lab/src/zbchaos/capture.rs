//! `zbchaos capture`: records a baseline of the cluster for later commands to compare with.

use std::collections::BTreeMap;

use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::context::Context;
use super::store::Captured;
use crate::cluster::layout::NodeKind;
use crate::cluster::state::NodeState;
use crate::target::{Target, get_body, states_of};

pub(super) async fn run(context: &Context) -> Result<(), Failure> {
    let captured = Captured {
        leaders: context.topology().await?.leaders(),
        deployments: deployments(context, PROCESSED)?,
        rejected: deployments(context, REJECTED)?,
        deployments_made: 0,
        incidents: incidents(context)?,
    };
    let leaders: Vec<String> = captured
        .leaders
        .iter()
        .map(|(partition, broker)| format!("{partition} by broker {broker}"))
        .collect();
    context.store()?.change(|run| {
        run.captured = Some(Captured { deployments_made: run.deployments, ..captured });
    })?;
    context.info(&format!("Captured: partitions are led {}.", leaders.join(", ")))
}

/// The metric of processed commands.
pub(super) const PROCESSED: &str = "skep_commands_total";

/// The metric of rejected commands.
pub(super) const REJECTED: &str = "skep_rejections_total";

/// By broker and partition, the distributed deployments that it has processed or rejected as leader since it started.
pub(super) fn deployments(
    context: &Context,
    metric: &str,
) -> Result<Vec<(u32, u32, u64)>, Failure> {
    let mut counted = Vec::new();
    for (broker, address) in counters(context)? {
        let Some(text) = get_body(&address, "/metrics")? else { continue };
        let of_broker = deployments_of(&text, metric).into_iter();
        counted.extend(of_broker.map(|(id, count)| (broker, id, count)));
    }
    Ok(counted)
}

/// The nodes to read counters from, by id. Nodes given by address are numbered by their index in the list.
fn counters(context: &Context) -> Result<Vec<(u32, Server)>, Failure> {
    if let Target::Remote(..) = context.target {
        return Ok((0..).zip(context.target.brokers()?).collect());
    }
    if let Target::Kubernetes(release) = &context.target {
        let brokers = release.management(NodeKind::Broker)?.into_iter();
        return Ok(brokers.filter_map(|(pod, port)| Some((pod.node_id()?, port))).collect());
    }
    let cluster = context.target.cluster()?;
    let brokers = cluster.of_kind(NodeKind::Broker);
    let running = brokers.filter(|node| node.state() == NodeState::Running);
    Ok(running.map(|node| (u32::from(node.id), node.addresses.management.into())).collect())
}

/// The deployment counts by partition in a node's metrics.
fn deployments_of(metrics: &str, metric: &str) -> Vec<(u32, u64)> {
    let counted = metrics.lines().filter(|line| {
        line.strip_prefix(metric).is_some_and(|rest| rest.starts_with('{'))
            && line.contains("value_type=\"DEPLOYMENT\"")
            && line.contains("intent=\"DISTRIBUTE\"")
    });
    counted
        .filter_map(|line| {
            let partition = line.split("partition=\"").nth(1)?.split('"').next()?.parse().ok()?;
            let number: f64 = line.rsplit(' ').next()?.parse().ok()?;
            // Counters are integers.
            Some((partition, number as u64))
        })
        .collect()
}

/// The number of incidents per partition, read from its replicas.
pub(super) fn incidents(context: &Context) -> Result<BTreeMap<u32, u64>, Failure> {
    let mut incidents = BTreeMap::new();
    for address in context.target.brokers()? {
        for (partition, replica) in states_of(&address)?.into_iter().flatten() {
            let count = replica.tables.get("incidents").map_or(0, |rows| *rows as u64);
            let most = incidents.entry(partition).or_insert(0);
            *most = count.max(*most);
        }
    }
    Ok(incidents)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_say_how_many_deployments_a_partition_has_processed() {
        let text = "\
# TYPE skep_commands_total counter
skep_commands_total{partition=\"3\",value_type=\"DEPLOYMENT\",intent=\"DISTRIBUTE\"} 12
skep_commands_total{partition=\"3\",value_type=\"JOB\",intent=\"COMPLETE\"} 7
skep_rejections_total{partition=\"3\",value_type=\"DEPLOYMENT\",intent=\"DISTRIBUTE\"} 2
skep_commands_total{partition=\"1\",value_type=\"DEPLOYMENT\",intent=\"DISTRIBUTE\"} 10
";
        assert_eq!(deployments_of(text, PROCESSED), [(3, 12), (1, 10)]);
        assert_eq!(deployments_of(text, REJECTED), [(3, 2)]);
    }
}
