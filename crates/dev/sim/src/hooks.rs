//! The simulator's side of `skep_env::simulation`: serves knobs, dispatches probes and triggers failpoints.

use std::cell::{RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};

use skep_env::simulation::Simulator;
use tokio::sync::oneshot;

use crate::coverage::Overlaps;
use crate::node_id::{CLONES, NodeId};
use crate::probe::{Hit, Probe};
use crate::world::acting_node;

/// Fails the repair of a view from another replica.
pub(crate) const REPAIR_FAILPOINT: &str = "view.repair";

/// Runs inside the node that hit a probe, so it must not spawn tasks. `Break` unsubscribes.
type Listener = Box<dyn FnMut(Hit) -> ControlFlow<()>>;

/// The hooks of one simulation.
#[derive(Default)]
pub(crate) struct Hooks {
    knobs: RefCell<BTreeMap<String, u64>>,
    /// Overridden knobs that production code has read.
    knobs_read: RefCell<BTreeSet<&'static str>>,
    listeners: RefCell<Vec<Listener>>,
    overlaps: RefCell<Overlaps>,
    /// For each node and failpoint: which of the next operations fail, counted from 0.
    failures: RefCell<BTreeMap<(u32, &'static str), Range<u64>>>,
}

impl Hooks {
    /// Overrides tuning constants, by name.
    pub(crate) fn set_knobs(&self, knobs: BTreeMap<String, u64>) {
        self.knobs.replace(knobs);
    }

    pub(crate) fn knobs_read(&self) -> BTreeSet<&'static str> {
        self.knobs_read.borrow().clone()
    }

    pub(crate) fn overlaps(&self) -> RefMut<'_, Overlaps> {
        self.overlaps.borrow_mut()
    }

    pub(crate) fn listen(&self, listener: impl FnMut(Hit) -> ControlFlow<()> + 'static) {
        self.listeners.borrow_mut().push(Box::new(listener));
    }

    /// Waits for the next hit of a probe. `at_once` runs before the node takes another step.
    pub(crate) async fn next(&self, probe: Probe, at_once: impl FnOnce(Hit) + 'static) {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = Some((sender, at_once));
        self.listen(move |hit| {
            if hit.probe != probe {
                return ControlFlow::Continue(());
            }
            if let Some((sender, at_once)) = waiting.take()
                && sender.send(()).is_ok()
            {
                at_once(hit);
            }
            ControlFlow::Break(())
        });
        if receiver.await.is_err() {
            std::future::pending().await
        }
    }

    /// Makes these of a node's next operations fail, counted from 0.
    pub(crate) fn fail(&self, node: NodeId, failpoint: &'static str, operations: Range<u64>) {
        self.failures.borrow_mut().insert((node.0, failpoint), operations);
    }

    /// Disarms the failpoints, except that of repairs: most of them begin only now.
    pub(crate) fn heal(&self) {
        self.failures.borrow_mut().retain(|(_, name), _| *name == REPAIR_FAILPOINT);
    }

    /// Drops all listeners: they may own the world that owns them.
    pub(crate) fn clear(&self) {
        drop(self.listeners.take());
    }
}

impl Simulator for Hooks {
    fn knob(&self, name: &'static str) -> Option<u64> {
        let value = *self.knobs.borrow().get(name)?;
        self.knobs_read.borrow_mut().insert(name);
        Some(value)
    }

    fn fails(&self, failpoint: &'static str) -> bool {
        let mut failures = self.failures.borrow_mut();
        let Some(next) = acting_node().and_then(|node| failures.get_mut(&(node, failpoint))) else {
            return false;
        };
        let fails = next.contains(&0);
        *next = next.start.saturating_sub(1)..next.end.saturating_sub(1);
        fails
    }

    fn probe(&self, name: &'static str, partition: u32, value: u64) {
        let Some((probe, node)) = Probe::named(name).zip(acting_node().filter(|it| *it < CLONES))
        else {
            return;
        };
        let hit = Hit { probe, node: NodeId(node), partition, value };
        self.overlaps().observe(hit);
        self.listeners.borrow_mut().retain_mut(|listener| listener(hit).is_continue());
    }
}
