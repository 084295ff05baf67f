//! The operator of a simulated cluster: starts what is down when its outage is over, restarts nodes
//! that say they are dead, and gives a new disk to a node whose data is damaged.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use skep_broker_api::PartitionHealth;
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::check::Violation;
use crate::cluster::{NodeId, SimCluster};
use crate::life::Crash;
use crate::port::MANAGE_TIMEOUT;

/// How often the operator looks, and how long it leaves a node alone that could not start.
const LOOK_EVERY: Duration = Duration::from_millis(50);
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// A node that is dead is restarted when it has been so this long.
const DEAD_FOR: Duration = Duration::from_millis(400);

/// What the operator knows about nodes. Clones are the same.
#[derive(Clone, Default)]
pub(crate) struct Outages(Rc<RefCell<Known>>);

#[derive(Default)]
struct Known {
    down_until: BTreeMap<NodeId, Instant>,
    /// Nodes whose data may be damaged: they may get a new disk.
    damaged: BTreeSet<NodeId>,
    /// Why nodes could not start, the last time.
    refusals: BTreeMap<NodeId, String>,
    /// The first start that was refused.
    first_refusal: Option<String>,
    /// What a restart hides from the checkers, such as a replica whose state did not fit its log.
    violations: Vec<Violation>,
    /// The deadlines of management requests without a response.
    open_requests: Vec<Instant>,
}

impl Outages {
    /// The node stays down until then.
    pub(crate) fn keep_down(&self, node: NodeId, until: Instant) {
        let mut known = self.0.borrow_mut();
        let end = known.down_until.entry(node).or_insert(until);
        *end = (*end).max(until);
    }

    /// The data of the node may be damaged.
    pub(crate) fn damage(&self, node: NodeId) {
        self.0.borrow_mut().damaged.insert(node);
    }

    /// The node's outage is over.
    pub(crate) fn end(&self, node: NodeId) {
        self.0.borrow_mut().down_until.remove(&node);
    }

    /// Why nodes cannot start.
    pub(crate) fn refusals(&self) -> Vec<String> {
        let known = self.0.borrow();
        known.refusals.iter().map(|(node, why)| format!("{node:?} cannot start: {why}")).collect()
    }

    /// The first start that was refused, with the reason.
    pub(crate) fn first_refusal(&self) -> Option<String> {
        self.0.borrow().first_refusal.clone()
    }

    pub(super) fn note(&self, violation: Violation) {
        self.0.borrow_mut().violations.push(violation);
    }

    /// The violations that the operator has seen.
    pub(crate) fn violations(&self) -> Vec<Violation> {
        self.0.borrow().violations.clone()
    }

    /// Awaits a management request. If the end of the fault phase drops it, a broker may still carry it out.
    pub(super) async fn track<T>(&self, request: impl Future<Output = T>) -> T {
        let deadline = Instant::now() + MANAGE_TIMEOUT;
        self.0.borrow_mut().open_requests.push(deadline);
        let response = request.await;
        self.0.borrow_mut().open_requests.extract_if(.., |it| *it == deadline).next();
        response
    }

    /// Whether a request may still start a cluster change.
    pub(crate) fn has_open_request(&self) -> bool {
        self.0.borrow().open_requests.iter().any(|deadline| Instant::now() < *deadline)
    }

    /// No outage lasts any longer.
    pub(crate) fn end_all(&self) {
        self.0.borrow_mut().down_until.clear();
    }

    fn is_over(&self, node: NodeId) -> bool {
        self.0.borrow().down_until.get(&node).is_none_or(|until| Instant::now() >= *until)
    }
}

/// See the module.
pub(crate) struct Operator {
    cluster: SimCluster,
    outages: Outages,
    starting: BTreeMap<NodeId, oneshot::Receiver<Result<(), String>>>,
    dead_since: BTreeMap<NodeId, Instant>,
}

impl Operator {
    pub(crate) fn new(cluster: &SimCluster, outages: &Outages) -> Self {
        Self {
            cluster: cluster.clone(),
            outages: outages.clone(),
            starting: BTreeMap::new(),
            dead_since: BTreeMap::new(),
        }
    }

    /// Works until it is dropped.
    pub(crate) async fn run(mut self) {
        loop {
            for node in self.cluster.nodes() {
                self.look_at(node);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    fn look_at(&mut self, node: NodeId) {
        if let Some(starting) = self.starting.get_mut(&node) {
            match starting.try_recv() {
                Err(oneshot::error::TryRecvError::Empty) => return,
                Ok(Ok(())) => _ = self.outages.0.borrow_mut().refusals.remove(&node),
                Ok(Err(reason)) => self.refused(node, reason),
                // It ended while it started: perhaps it crashed again.
                Err(oneshot::error::TryRecvError::Closed) => {}
            }
            self.starting.remove(&node);
        }
        if !self.cluster.is_up(node) {
            self.dead_since.remove(&node);
            if self.outages.is_over(node) {
                self.starting.insert(node, self.cluster.begin_start(node));
            }
        } else if !self.cluster.is_paused(node) {
            self.restart_if_dead(node);
        }
    }

    fn refused(&self, node: NodeId, reason: String) {
        self.outages.keep_down(node, Instant::now() + RETRY_AFTER);
        let mut known = self.outages.0.borrow_mut();
        known.first_refusal.get_or_insert_with(|| format!("{node:?} cannot start: {reason}"));
        if known.damaged.contains(&node) {
            drop(known);
            self.cluster.wipe(node);
        } else {
            known.refusals.insert(node, reason);
        }
    }

    fn restart_if_dead(&mut self, node: NodeId) {
        let Some(broker) = self.cluster.broker(node) else { return };
        let topology = broker.topology();
        let dead = |health: &PartitionHealth| matches!(health, PartitionHealth::Dead { .. });
        if !topology.local().iter().any(|partition| dead(&partition.health))
            && broker.fatal_error().is_none()
        {
            self.dead_since.remove(&node);
            return;
        }
        let since = *self.dead_since.entry(node).or_insert_with(Instant::now);
        if since.elapsed() >= DEAD_FOR {
            self.dead_since.remove(&node);
            topology.local().iter().for_each(|it| self.note_failed_replay(node, &it.health));
            self.cluster.crash(node, Crash::Kill);
        }
    }

    fn note_failed_replay(&self, node: NodeId, health: &PartitionHealth) {
        let mut known = self.outages.0.borrow_mut();
        if let PartitionHealth::Dead { reason } = health
            && reason.contains("the log continues at position")
            && !known.damaged.contains(&node)
        {
            let what = format!("{node:?} has stopped: {reason}");
            known.violations.push(Violation { checker: "replica state is replay", what });
        }
    }
}
