//! An operator's request with `force=true`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use serde_json::{Value, json};
use skep_broker_api::{
    ClusterConfig, METADATA_PARTITION, NodeName, Refusal, RpcError, TopologyChange,
};
use skep_cluster::planned_view;
use skep_cluster::{
    ChangePlan, Claim, ClaimStatus, Cluster, FolderId, Incarnation, PossibleLoss,
    StoredIncarnation, forced_config,
};
use skep_env::blocking;
use skep_protocol::{Feature, FeatureLevel};
use skep_raft::LogTail;

use crate::limits::FORCE_REPORT_TIMEOUT;
use crate::node::NodeState;
use crate::node::force::assess::Reports;
use crate::node::force::invariants::assert_forced;
use crate::node::force::{BrokerLogs, ReplicaLog, assess};
use crate::rpc::{NodeRequest, decode, encode};

/// The response to a forced request; `None` if an ordinary change can do it.
pub(crate) type Forced = Result<Option<Value>, Refusal>;

impl NodeState {
    /// Forwards the request to the connected survivor with the lowest id, which serialises concurrent requests.
    pub(crate) async fn force(&self, wanted: &TopologyChange, dry_run: bool) -> Forced {
        let Some(cluster) = &self.cluster else { return Ok(None) };
        if let Some(reason) = cluster.waiting_for_formation() {
            return Err(Refusal::unavailable(format!("there is nothing to reconfigure: {reason}")));
        }
        let Some(config) = cluster.config() else { return Ok(None) };
        let stays = survivors(&config, wanted);
        // Without a quorum, an ordinary change would not say what is wrong with the request.
        let is_led = is_led(cluster, &config);
        let stays = if is_led { stays.unwrap_or_default() } else { stays? };
        let here = |id: u32| self.layout.node_id == Some(id);
        let Some(&first) = stays.iter().find(|id| here(**id) || supports_force(cluster, **id))
        else {
            let is_gone = !is_led && stays.iter().all(|id| !cluster.is_linked(*id));
            return if is_gone { Err(not_connected(&stays)) } else { Ok(None) };
        };
        if here(first) {
            return self.force_here(wanted, dry_run).await;
        }
        let forward = async |dry_run| {
            let request = encode(&NodeRequest::Force { wanted: wanted.clone(), dry_run })?;
            cluster.manage(first, request, 2 * FORCE_REPORT_TIMEOUT).await
        };
        let (before, mut changes) = (self.local.id(), self.local.subscribe());
        let planned = decode::<Forced>(&forward(true).await?)??;
        if dry_run || planned.is_none() {
            return Ok(planned);
        }
        let error = match forward(false).await {
            Ok(response) => return decode(&response)?,
            Err(error) => error,
        };
        // A broker that enters an incarnation closes its links, so success shows as a new incarnation here.
        let followed = changes.wait_for(|stored| stored.claim.id() != before);
        match tokio::time::timeout(FORCE_REPORT_TIMEOUT, followed).await.is_ok() {
            true => Ok(planned),
            false => Err(Refusal::unavailable(format!(
                "{error}; the reconfiguration may have begun: see /actuator/cluster on broker {first}"
            ))),
        }
    }

    /// Handles the request on one of the survivors.
    pub(crate) async fn force_here(&self, wanted: &TopologyChange, dry_run: bool) -> Forced {
        let Some(cluster) = &self.cluster else { return Ok(None) };
        let before = cluster.parts.local.stored();
        let Some(config) = cluster.config() else { return Ok(None) };
        let stays = survivors(&config, wanted)?;
        let (mut reports, failures) = self.collect_logs(cluster, &config).await;
        let mut groups = config.partitions.keys().copied().chain([METADATA_PARTITION]);
        let has_quorums = groups.all(|it| assess::has_quorum(&config, &reports, it))
            // Brokers of an earlier release report nothing, but their groups may work.
            || !failures.is_empty() && is_led(cluster, &config);
        let removes_only_lost =
            config.brokers.keys().all(|id| stays.contains(id) || !cluster.is_linked(*id));
        let factor = replication_factor(wanted).unwrap_or(config.replication_factor);
        if has_quorums && !(removes_only_lost && stays.len() < factor as usize) {
            return Ok(None);
        }
        check_shape(&config, wanted, &stays)?;
        reports.retain(|id, _| stays.contains(id));
        if let Some(failure) = stays.iter().find_map(|id| failures.get(id)) {
            return Err(Refusal::unavailable(failure.clone()));
        }
        let missing: Vec<_> = stays.iter().filter(|id| !reports.contains_key(id)).collect();
        if !missing.is_empty() {
            return Err(not_connected(missing));
        }
        let now_ms = self.clock.clock().now_ms();
        let next = forced_config(&config, &stays, factor, now_ms);
        let lost: Vec<_> = next
            .partitions
            .keys()
            .filter(|it| !assess::has_data(&config, &reports, **it))
            .collect();
        let response = response(&config, &next, &reports);
        if dry_run {
            return Ok(Some(response));
        }
        if !lost.is_empty() {
            return Err(Refusal::invalid(format!(
                "no broker that stays has data of the partitions {lost:?}, so nothing was changed. Bring back a broker \
                 that has it, or restore a backup with `skep restore`"
            )));
        }
        next.validate()?;
        let checked = self.invariants.check(|| assert_forced(&config, &next, &stays));
        checked.map_err(|violation| {
            Refusal::unavailable(format!("nothing was changed: {violation}"))
        })?;
        let losses =
            next.partitions.keys().filter_map(|it| assess::possible_loss(&config, &reports, *it));
        self.begin_force(cluster, &before, (losses.collect(), next), &stays)?;
        tracing::warn!(partitions = %response["forced"]["partitions"], "forcing a reconfiguration");
        Ok(Some(response))
    }

    /// Enters the next incarnation. The other survivors follow when they reconnect.
    fn begin_force(
        &self,
        cluster: &Cluster,
        before: &Arc<StoredIncarnation>,
        (mut possible_losses, config): (Vec<PossibleLoss>, ClusterConfig),
        stays: &BTreeSet<u32>,
    ) -> Result<(), Refusal> {
        let changed = || Refusal::conflict("the cluster has changed meanwhile; try again");
        let mut folders = BTreeMap::<u32, FolderId>::new();
        for &id in stays {
            let (claim, levels) = match cluster.link(NodeName::Broker(id)) {
                Some(link) => (link.peer.claim(), link.peer.levels),
                None if self.layout.node_id == Some(id) => {
                    (before.claim.clone(), self.features.levels())
                }
                None => return Err(changed()),
            };
            if levels.allowed.max(self.features.effective()) < FeatureLevel::V3 {
                let Feature { name, level } = Feature::FORCED_RECONFIGURATION;
                return Err(Refusal::forbidden(format!(
                    "{name} needs feature level {level}; restart broker {id} without --max-feature-level"
                )));
            }
            folders.insert(id, claim.folder);
        }
        let failed = |error: std::io::Error| {
            Refusal::unavailable(format!("nothing was changed: {error}; check this broker's disk"))
        };
        blocking(|| self.features.decide(FeatureLevel::V3)).map_err(failed)?;
        let (now_ms, random) = (self.clock.clock().now_ms(), &*cluster.parts.random);
        let own = before.claim.incarnation().ok_or_else(changed)?;
        if self.layout.node_id.is_some_and(|node| before.awaits_plan(node)) {
            possible_losses.extend(&own.possible_losses);
        }
        let forced = own.forced(folders, config.version, now_ms, random);
        let status = ClaimStatus::Member(Incarnation { possible_losses, ..forced });
        let claim = Claim { folder: before.claim.folder, status };
        let next = StoredIncarnation { config: Some(config), ..StoredIncarnation::of(claim) };
        cluster.switch(before, next).map_err(failed)?.then_some(()).ok_or_else(changed)
    }

    /// The logs of the connected brokers, and the errors of those that did not report theirs.
    async fn collect_logs(
        &self,
        cluster: &Cluster,
        config: &ClusterConfig,
    ) -> (Reports, BTreeMap<u32, String>) {
        let here = |id: u32| self.layout.node_id == Some(id);
        let report = async |id: u32| {
            if here(id) {
                return self.running_logs();
            }
            if !supports_force(cluster, id) {
                return Err(RpcError::refused("it runs an earlier release; upgrade it"));
            }
            decode(&cluster.manage(id, encode(&NodeRequest::Logs)?, FORCE_REPORT_TIMEOUT).await?)
        };
        let connected: Vec<u32> = config
            .brokers
            .keys()
            .copied()
            .filter(|id| here(*id) || cluster.is_linked(*id))
            .collect();
        let results = join_all(connected.iter().map(|id| report(*id))).await;
        let (mut reports, mut failures) = (Reports::new(), BTreeMap::new());
        for (id, result) in connected.into_iter().zip(results) {
            match result {
                Ok(logs) => drop(reports.insert(id, logs)),
                Err(error) => drop(
                    failures.insert(id, format!("broker {id} cannot report its logs: {error}")),
                ),
            }
        }
        (reports, failures)
    }

    /// This broker's logs, without stopping its replicas.
    pub(crate) fn running_logs(&self) -> Result<BrokerLogs, RpcError> {
        if let Some(logs) = self.stopped_logs() {
            return Ok(logs);
        }
        let mut logs = BrokerLogs::new();
        for member in self.registry.all() {
            let stream = self.replicas.lock().as_ref().map(|it| it.parts.data.stream(member.id));
            let Some((stream, (_, store))) = stream.zip(member.parts()) else {
                // A dead replica is reported as empty.
                if member.status.death().is_some() {
                    continue;
                }
                return Err(RpcError::refused(format!(
                    "partition {} is starting; try again",
                    member.id
                )));
            };
            let log = blocking(|| ReplicaLog::read(&stream, &store, self.progress())).map_err(
                |error| RpcError::refused(format!("partition {}: {error}; try again", member.id)),
            )?;
            logs.insert(member.id, ReplicaLog { lacks: self.not_yet_copied(&member), ..log });
        }
        // The metadata group is bootstrapped again, so only its quorum matters.
        let metadata = self.control.group().and_then(|group| group.replica().borrow().clone());
        let tail =
            LogTail { is_intact: metadata.is_some_and(|it| it.may_vote()), ..LogTail::default() };
        logs.insert(METADATA_PARTITION, ReplicaLog { tail, ..ReplicaLog::default() });
        Ok(logs)
    }
}

fn not_connected<'a>(brokers: impl IntoIterator<Item = &'a u32>) -> Refusal {
    Refusal::conflict(format!(
        "a forced reconfiguration needs every broker that stays, and the brokers {:?} are not connected; start \
         them, or remove them too (`skep recover --remove`)",
        Vec::from_iter(brokers)
    ))
}

fn supports_force(cluster: &Cluster, node: u32) -> bool {
    cluster.link(NodeName::Broker(node)).is_some_and(|link| link.peer.claim.is_some())
}

fn is_led(cluster: &Cluster, config: &ClusterConfig) -> bool {
    (METADATA_PARTITION..=config.partition_count).all(|it| cluster.view.leader(it).is_some())
}

/// The brokers that the request keeps or adds.
fn survivors(config: &ClusterConfig, wanted: &TopologyChange) -> Result<BTreeSet<u32>, Refusal> {
    let all = config.brokers.keys().copied();
    match wanted {
        TopologyChange::Shape { brokers: Some(brokers), .. } => brokers.resolve(config),
        TopologyChange::RemoveBroker(removed) => Ok(all.filter(|id| id != removed).collect()),
        _ => Ok(all.collect()),
    }
}

fn replication_factor(wanted: &TopologyChange) -> Option<u32> {
    match wanted {
        TopologyChange::Shape { replication_factor, .. } => *replication_factor,
        _ => None,
    }
}

/// Without a quorum, brokers can only be removed.
fn check_shape(
    config: &ClusterConfig,
    wanted: &TopologyChange,
    stays: &BTreeSet<u32>,
) -> Result<(), Refusal> {
    let only_removes = stays.iter().all(|id| config.brokers.contains_key(id))
        && match wanted {
            TopologyChange::Shape { partition_count, replication_factor, .. } => {
                partition_count.is_none_or(|count| count == config.partition_count)
                    && replication_factor
                        .is_none_or(|it| (1..=stays.len()).contains(&(it as usize)))
            }
            TopologyChange::RemoveBroker(broker) => config.brokers.contains_key(broker),
            TopologyChange::AddBroker(_)
            | TopologyChange::Join { .. }
            | TopologyChange::Leave { .. } => false,
        };
    only_removes.then_some(()).ok_or_else(|| {
        Refusal::invalid(
            "a forced reconfiguration can only remove brokers of the cluster, and lower the replication factor to \
             their number. Run `skep recover` first, then request this change",
        )
    })
}

/// The response of an ordinary change, and what may be lost.
fn response(config: &ClusterConfig, next: &ClusterConfig, reports: &Reports) -> Value {
    let plan = ChangePlan { operations: Vec::new(), expected: next.clone() };
    let mut response = planned_view(config, &plan, config.next_change_id());
    let reconfigure = next.partitions.iter().map(|(id, members)| {
        let brokers: Vec<u32> = members.iter().map(|member| member.node).collect();
        json!({ "operation": "PARTITION_FORCE_RECONFIGURE", "partitionId": id, "brokers": brokers })
    });
    let removed = config.brokers.keys().filter(|id| !next.brokers.contains_key(id));
    let remove = removed.map(|id| json!({ "operation": "BROKER_REMOVE", "brokerId": id }));
    response["plannedChanges"] = reconfigure.chain(remove).collect();
    let partitions: Vec<Value> =
        next.partitions.keys().map(|id| assess::describe(config, reports, *id)).collect();
    response["forced"] =
        json!({ "replicationFactor": next.replication_factor, "partitions": partitions });
    response
}
