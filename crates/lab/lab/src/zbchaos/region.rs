//! The loss of a region and the failback, for `zbchaos dataloss`. In between comes `cluster forceFailover`.

use std::time::Duration;

use clap::Args;
use skep_rest_model::management::cluster::{BrokerIds, BrokersChange, Cluster, ClusterChange};
use skep_terminal::failure::Failure;

use super::cluster;
use super::context::Context;
use super::select::broker_name;
use super::verify::readiness;
use crate::cluster::layout::NodeKind;
use crate::quiet::Quiet;

/// How long the brokers may take to get their replicas back.
const FAILBACK_MAX: Duration = Duration::from_secs(600);

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos dataloss outage --nodeIds 1,2")]
pub(super) struct OutageArgs {
    /// Node ids of the brokers, comma-separated
    #[arg(long = "nodeIds", value_name = "IDS", value_delimiter = ',', required = true)]
    nodes: Vec<u32>,
}

impl OutageArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let names: Vec<_> = self.nodes.into_iter().map(broker_name).collect();
        let cluster = context.target.cluster()?;
        names.iter().try_for_each(|name| cluster.node(name).map(drop))?;
        // A forced failover may lose data that only the lost majority had. With idle clients and caught-up replicas
        // there is no such data, so any loss is a violation.
        let _quiet = Quiet::of_environment()?;
        readiness::wait(context, readiness::TIMEOUT).await?;
        context.target.admin()?.stop_nodes(&names, Duration::ZERO)?;
        context.info(&format!("Killed {}", names.join(", ")))
    }
}

pub(super) async fn failback(context: &Context) -> Result<(), Failure> {
    let status = context.target.status()?;
    let mut admin = context.target.admin()?;
    let ids = admin.state.of_kind(NodeKind::Broker).map(|node| u32::from(node.id));
    let removed = removed(ids, &status)?;
    for name in removed.iter().copied().map(broker_name) {
        admin.kill_node(&name)?;
        admin.delete_data(&name)?;
        admin.state.node_mut(&name)?.rejoins = true;
    }
    let names = admin.state.names(NodeKind::Broker);
    names.iter().try_for_each(|name| admin.start_node(name).map(drop))?;
    let (_, state) = admin.release();
    if !removed.is_empty() {
        cluster::await_responses(context, &state, &names).await?;
        let add = Some(BrokerIds(removed.iter().copied().collect()));
        let change = ClusterChange {
            brokers: Some(BrokersChange { add, ..BrokersChange::default() }),
            ..ClusterChange::scale(None, None, Some(state.replication_factor.into()))
        };
        let id = context.target.change(&change, false)?.change_id;
        cluster::wait(context, id, FAILBACK_MAX).await?;
    }
    readiness::wait(context, FAILBACK_MAX).await?;
    let mut admin = context.target.admin()?;
    admin.state.nodes.iter_mut().for_each(|node| node.rejoins = false);
    admin.save()?;
    context.info(&format!("Added {} brokers again; the cluster is ready", removed.len()))
}

/// Those of these brokers that a response of `GET /actuator/cluster` does not list.
pub(super) fn removed(
    ids: impl Iterator<Item = u32>,
    status: &Cluster,
) -> Result<Vec<u32>, Failure> {
    if status.brokers.is_empty() {
        return Err(Failure::Answer("no brokers are listed in /actuator/cluster".to_owned()));
    }
    Ok(ids.filter(|id| status.broker_ids().all(|member| member != *id)).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::response::typed;

    #[test]
    fn only_brokers_that_a_valid_response_lacks_are_emptied() {
        let removed = |ids, json: &Value| removed(ids, &typed(json)?);
        assert_eq!(removed(0..3, &json!({"brokers": [{"id": 1}]})).unwrap(), [0, 2]);
        assert!(removed(0..3, &json!({"brokers": []})).is_err());
        assert!(removed(0..3, &Value::Null).is_err());
    }
}
