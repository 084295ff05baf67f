//! Replicated retention: proposes the rules by which all views of a partition expire their history.
//!
//! A broker polls the others for their settings and clocks only while one of its views wants a rule. A partition's leader
//! proposes at once. A follower does so after a delay, because the leader may have no view, or a slow clock.

mod decision;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use futures::future::join_all;
use parking_lot::Mutex;
use prost::Message;
use serde::{Deserialize, Serialize};
use skep_env::task;
use skep_protocol::{
    Command, NO_KEY, PartitionId, Payload, RetentionIntent, RetentionRecord, RetentionRule,
};
use skep_view::{ExpiryStatus, RetentionPeriods, View};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};

use self::decision::Poll;
use crate::limits::{RETENTION_POLL, RETENTION_POLL_TIMEOUT, RETENTION_RETRY_PAUSE};
use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, call_all};

/// A broker's response to [`NodeRequest::Retention`]. Periods are an encoded `RetentionRule`. The field names are a wire
/// format.
#[derive(Serialize, Deserialize)]
pub(super) struct RetentionReport {
    clock_ms: i64,
    /// `None` without a view.
    settings: Option<Vec<u8>>,
    /// Its lowest partition that has a rule, with the periods of that.
    cluster: Option<(PartitionId, Vec<u8>)>,
}

/// The retention of a node. Only a broker with a view runs the task.
#[derive(Default)]
pub(super) struct Retention {
    task: Mutex<Option<AbortHandle>>,
    warning: Mutex<Option<String>>,
}

impl Retention {
    pub(super) fn stop(&self) {
        self.task.lock().take().inspect(AbortHandle::abort);
    }
}

impl RunningNode {
    /// How the retention settings of the brokers differ from the cluster's, with the remedy.
    #[must_use]
    pub fn retention_warning(&self) -> Option<String> {
        self.0.retention.warning.lock().clone()
    }
}

impl NodeState {
    /// The status of each replica's expiry.
    fn expiries(&self) -> BTreeMap<PartitionId, ExpiryStatus> {
        let status = |id| Some((id, self.view.as_ref()?.expiry(id)?));
        self.registry.all().iter().filter_map(|it| status(it.id)).collect()
    }

    pub(super) fn retention_report(&self) -> RetentionReport {
        let encode = |periods: &RetentionPeriods| periods.rule(0).encode_to_vec();
        let mut expiries = self.expiries().into_iter();
        RetentionReport {
            clock_ms: self.clock.clock().now_ms(),
            settings: self.view.as_ref().map(|it| encode(&it.retention_settings())),
            cluster: expiries.find_map(|(id, it)| Some((id, encode(&it.current?.0)))),
        }
    }
}

/// Starts the proposals of a broker.
pub(super) fn start(node: &Arc<NodeState>) {
    let Some(settings) = node.view.as_ref().map(View::retention_settings) else { return };
    let proposer =
        Proposer { node: Arc::downgrade(node), settings, waits: BTreeMap::new(), obstacle: None };
    *node.retention.task.lock() = Some(task::spawn(proposer.run()).abort_handle());
}

/// It holds the node only briefly, because dropping that stops the broker.
struct Proposer {
    node: Weak<NodeState>,
    settings: RetentionPeriods,
    /// The partitions whose views want a rule.
    waits: BTreeMap<PartitionId, Wait>,
    /// Why nothing expires, as of the last poll.
    obstacle: Option<String>,
}

/// The wait for the update that follows `sequence`.
struct Wait {
    sequence: u64,
    /// Its start, or the last proposal.
    since: Instant,
    has_proposed: bool,
}

impl Proposer {
    async fn run(mut self) {
        while self.step().await.is_some() {
            sleep(RETENTION_POLL).await;
        }
    }

    /// `None` when the node has stopped.
    async fn step(&mut self) -> Option<()> {
        let ready = self.ready(&*self.node.upgrade()?);
        if self.waits.is_empty() {
            self.obstacle = None;
        } else if !ready.is_empty() {
            let poll = self.poll().await?;
            self.obstacle = ready.iter().find_map(|(_, status)| poll.periods(status).err());
            let node = RunningNode(self.node.upgrade()?);
            let proposals = ready.iter().filter_map(|(id, status)| {
                let (replicas, is_leader) = (
                    node.0.config().map_or(1, |it| it.members(*id).len()),
                    node.0.registry.leads(*id),
                );
                let (wait, rule) = (self.waits.get_mut(id)?, poll.rule(status, replicas));
                if rule.is_some() || !is_leader {
                    (wait.since, wait.has_proposed) = (Instant::now(), rule.is_some());
                }
                Some(propose(&node, *id, status, rule?))
            });
            join_all(proposals).await;
        }
        self.warn(&*self.node.upgrade()?);
        Some(())
    }

    /// Updates the waits, and returns the partitions for which it is time to propose.
    fn ready(&mut self, node: &NodeState) -> Vec<(PartitionId, ExpiryStatus)> {
        let mut wanting = node.expiries();
        wanting.retain(|_, it| {
            it.is_due
                || it.is_set_back
                || it.current.as_ref().is_none_or(|it| *it.0 != self.settings)
        });
        self.waits
            .retain(|id, wait| wanting.get(id).is_some_and(|it| it.sequence == wait.sequence));
        let is_ready = |(id, status): &(PartitionId, ExpiryStatus)| {
            let new =
                Wait { sequence: status.sequence, since: Instant::now(), has_proposed: false };
            let wait = self.waits.entry(*id).or_insert(new);
            node.registry.leads(*id) && !wait.has_proposed
                || wait.since.elapsed() >= RETENTION_RETRY_PAUSE
        };
        wanting.into_iter().filter(is_ready).collect()
    }

    /// Asks all brokers of the configuration; `None` when the node has stopped.
    async fn poll(&self) -> Option<Poll> {
        let cluster = self.node.upgrade()?.cluster.clone();
        let mut reports: Vec<(u32, RetentionReport)> =
            call_all(cluster.as_deref(), &NodeRequest::Retention, RETENTION_POLL_TIMEOUT).await;
        let node = self.node.upgrade()?;
        let own = node.layout.node_id?;
        reports.retain(|(id, _)| *id != own);
        reports.push((own, node.retention_report()));
        let mut poll = Poll::default();
        match node.config() {
            Some(config) => poll.absent.extend(config.brokers.keys()),
            // Without a configuration the other brokers are unknown, and no clock counts.
            None if cluster.is_some() => return Some(poll),
            None => {}
        }
        let decode =
            |bytes: &[u8]| RetentionRule::decode(bytes).map(|it| RetentionPeriods::from(&it));
        for (id, report) in &reports {
            let Ok(settings) = report.settings.as_deref().map(decode).transpose() else { continue };
            poll.settings.extend(settings.map(|it| (*id, it)));
            poll.clocks_ms.push(report.clock_ms);
            poll.absent.retain(|it| it != id);
        }
        poll.clocks_ms.sort_unstable();
        let lowest = reports.iter().filter_map(|(_, it)| it.cluster.as_ref()).min_by_key(|it| it.0);
        poll.cluster = lowest.and_then(|(_, bytes)| decode(bytes).ok());
        Some(poll)
    }

    /// Publishes the warning for the health, and logs it when it changes.
    fn warn(&self, node: &NodeState) {
        // A standalone broker has nobody to disagree with.
        let expiries = node.expiries().into_values().filter(|_| node.cluster.is_some());
        let differing = expiries.filter_map(|it| it.current).find(|it| *it.0 != self.settings);
        let own = differing.map(|(cluster, _)| {
            let is_longer = self.settings.exceeds(&cluster);
            format!(
                "this broker has {}, but the cluster has {cluster}, {}; correct this broker, or restart all others with \
                 its settings to change the retention",
                self.settings,
                if is_longer { "so no history expires" } else { "which still applies" }
            )
        });
        let warning = own.or_else(|| self.obstacle.clone());
        if std::mem::replace(&mut *node.retention.warning.lock(), warning.clone()) != warning {
            match warning {
                Some(warning) => tracing::warn!("{warning}"),
                None => tracing::info!("the retention settings need no attention any more"),
            }
        }
    }
}

async fn propose(
    node: &RunningNode,
    partition: PartitionId,
    status: &ExpiryStatus,
    rule: RetentionRule,
) {
    let periods = RetentionPeriods::from(&rule);
    if let Some((before, _)) = status.current.as_ref().filter(|it| *it.0 != periods) {
        tracing::info!(partition, "all brokers have {periods}, which replaces {before}");
    }
    let record = RetentionRecord { sequence: status.sequence + 1, rules: vec![rule] };
    let command = Command::new(NO_KEY, Payload::Retention(RetentionIntent::Update, record));
    // The view shows whether it has taken effect, and otherwise it is repeated.
    match node.submit(partition, command, RETENTION_POLL_TIMEOUT).await {
        Ok(skep_engine::Response::Accepted { .. }) => {}
        other => tracing::debug!(partition, ?other, "the retention is not updated yet"),
    }
}
