//! Anti-entropy: a view that lacks history keeps looking for a replica that has more.
//!
//! While it knows one it serves no searches, so that they go to a replica with the complete result.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_env::knob;
use tokio::time::{Instant, sleep};

use super::audit;
use super::expiry_audit::ExpiryAudit;
use super::fetcher::sends_deltas;
use super::peer::FetchError;
use crate::files::has_room;
use crate::limits::{REPAIR_PAUSE, REPAIR_QUERY_TIMEOUT, REPAIR_RETRY_PAUSE};
use crate::partition::Partition;
use crate::request::{ProblemKind, ViewQuery, ViewRequest, ViewResponse};
use crate::schema::coverage::{Gap, Inventory};
use crate::view::View;
use crate::view::peers::PeerViews;

/// The search of one view for a better replica.
pub(crate) struct Repair {
    view: View,
    partition: Arc<Partition>,
    /// See [`audit::pending`].
    unaudited: Option<i64>,
    expiry_audit: ExpiryAudit,
    /// Replicas that have counted no more than this one.
    audited: BTreeSet<u32>,
    /// Replicas whose copy lacked something of this one.
    rejected: BTreeSet<u32>,
    /// The view's gaps at the last query.
    gaps: Vec<Gap>,
    /// Replicas that have responded and cannot fill those gaps.
    without_more: BTreeSet<u32>,
    /// The last donor that failed, and when.
    failed: Option<(u32, Instant)>,
    /// A union has outgrown the disk, so the next needs room for both databases.
    lacked_room: bool,
}

/// A replica to copy from.
#[derive(Clone, Copy)]
pub(crate) struct Donor {
    pub(crate) node: u32,
    pub(crate) method: Method,
}

/// How a donor's history is fetched, the quickest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Method {
    /// Its database replaces the local one.
    Copy,
    /// The same, after a comparison: only its counts say that it has more.
    AuditedCopy,
    /// The same, with the local rows that it lacks added: each may have expired some by its own settings.
    Union,
    /// Its rows are added, because it lacks other history or the disk has no room for its database.
    Merge,
}

impl Method {
    pub(crate) fn is_audited(self) -> bool {
        matches!(self, Self::AuditedCopy | Self::Union)
    }
}

impl Repair {
    pub(crate) fn new(view: View, partition: Arc<Partition>, unaudited: Option<i64>) -> Self {
        let (audited, rejected, gaps, without_more) = Default::default();
        let expiry_audit = ExpiryAudit::new(view.clone(), partition.clone());
        Self {
            view,
            partition,
            unaudited,
            expiry_audit,
            audited,
            rejected,
            gaps,
            without_more,
            failed: None,
            lacked_room: false,
        }
    }

    /// A copy did not arrive, or was rejected by the audit.
    pub(crate) fn failed(&mut self, donor: Donor, reason: &FetchError) {
        self.failed = Some((donor.node, Instant::now()));
        self.lacked_room |= matches!(reason, FetchError::NoRoom);
        if donor.method.is_audited() && matches!(reason, FetchError::Lacking) {
            self.rejected.insert(donor.node);
        }
    }

    /// Resolves when a replica has more history that can be fetched.
    pub(crate) async fn find_donor(mut self) -> (Self, Donor) {
        let Some(peers) = self.view.peers() else { return std::future::pending().await };
        loop {
            let (mut donors, is_outdone) = self.donors(&*peers).await;
            self.partition.set_outdone(is_outdone);
            self.partition.sources.lock().needs_space =
                is_outdone && donors.iter().all(|it| it.method == Method::Merge);
            donors.sort_by_key(|it| {
                (self.failed.is_some_and(|(node, _)| node == it.node), it.method)
            });
            let is_due =
                self.failed.is_none_or(|(_, at)| at.elapsed() >= knob!(REPAIR_RETRY_PAUSE));
            if let Some(donor) = donors.first().filter(|_| is_due) {
                return (self, *donor);
            }
            sleep(knob!(REPAIR_PAUSE)).await;
        }
    }

    /// The replicas that history can be fetched from, and whether any has more and lacks nothing that this one has.
    async fn donors(&mut self, peers: &dyn PeerViews) -> (Vec<Donor>, bool) {
        let (mut donors, mut is_outdone) = (Vec::new(), false);
        let audits_expiry = self.expiry_audit.is_pending();
        if self.partition.coverage().is_complete() && self.unaudited.is_none() && !audits_expiry {
            return (donors, is_outdone);
        }
        let nodes = peers.nodes(self.partition.number);
        let gaps = self.partition.coverage().gaps;
        if self.gaps != gaps {
            self.gaps = gaps;
            self.without_more.clear();
        }
        for &node in &nodes {
            let inventory = self.query(peers, node, 0, ViewQuery::Inventory(()));
            let Some(response) = inventory.await else { continue };
            if let Some(problem) = &response.problem {
                // It has no view, or runs a release that cannot send one.
                if problem.kind() != ProblemKind::Unavailable {
                    self.without_more.insert(node);
                    self.partition.sources.lock().responded(node, false);
                }
                if problem.kind() == ProblemKind::Off {
                    self.expiry_audit.skip(node);
                }
                continue;
            }
            let (own, sends_deltas) = (self.partition.coverage(), sends_deltas(&response));
            let Some(Inventory { coverage, bytes, is_rebuilding: false, .. }) = response.inventory
            else {
                self.partition.sources.lock().responded(node, false);
                continue;
            };
            let includes = coverage.includes(&own);
            let can_merge =
                sends_deltas && self.partition.database.packs_rows() && coverage.fills_gap_of(&own);
            // One that has only evicted less is a donor, but fills no gap.
            self.partition
                .sources
                .lock()
                .responded(node, can_merge || (includes && coverage.gaps != own.gaps));
            let copy = if coverage == own {
                self.audit(peers, node, audits_expiry).await
            } else {
                includes.then_some(Method::Copy)
            };
            let has_more = copy.is_some();
            let own_bytes = if self.lacked_room { self.partition.database.bytes() } else { 0 };
            let copy = copy.filter(|_| has_room(self.view.free_bytes(), bytes + own_bytes));
            let method = copy.or(can_merge.then_some(Method::Merge));
            donors.extend(method.map(|method| Donor { node, method }));
            is_outdone |= has_more;
            if has_more || can_merge {
                self.without_more.remove(&node);
            } else {
                self.without_more.insert(node);
            }
        }
        let is_confirmed = nodes.iter().all(|it| self.without_more.contains(it));
        self.partition.confirm_gaps(if is_confirmed { self.gaps.clone() } else { Vec::new() });
        let is_audited = !nodes.is_empty() && nodes.iter().all(|it| self.audited.contains(it));
        if is_audited && self.unaudited.is_some() && audit::finish(&self.partition.database).is_ok()
        {
            self.unaudited = None;
        }
        if audits_expiry {
            self.expiry_audit.finish_if_done(&nodes);
        }
        (donors, is_outdone)
    }

    /// How to fetch from a replica with the same coverage, if an audit finds that it has more.
    async fn audit(&mut self, peers: &dyn PeerViews, node: u32, expiry: bool) -> Option<Method> {
        if self.has_counted_more(peers, node).await == Some(true) {
            return Some(Method::AuditedCopy);
        }
        // An unrecorded gap may hide a deletion, which a union would undo.
        let has_no_gap = self.unaudited.is_none() || self.audited.contains(&node);
        if !expiry || !has_no_gap || self.rejected.contains(&node) {
            return None;
        }
        self.expiry_audit.has_more(peers, node).await?.then_some(Method::Union)
    }

    /// Compares a replica's usage total with the local ones before and after its position. `None` if that is inconclusive.
    async fn has_counted_more(&mut self, peers: &dyn PeerViews, node: u32) -> Option<bool> {
        let query = ViewQuery::Usage(self.unaudited?);
        if self.audited.contains(&node) || self.rejected.contains(&node) {
            return None;
        }
        let (view, number) = (self.view.clone(), self.partition.number);
        let local = |position| {
            let request = ViewRequest { position, question: Some(query.clone()) };
            view.execute(number, request, 0, REPAIR_QUERY_TIMEOUT)
        };
        let before = local(0).await.ok()?;
        let theirs = self.query(peers, node, before.position, query.clone()).await;
        let theirs = theirs.filter(|it| it.problem.is_none())?;
        if theirs.total <= before.total {
            self.audited.insert(node);
            return Some(false);
        }
        Some(theirs.total > local(theirs.position).await.ok()?.total)
    }

    async fn query(
        &self,
        peers: &dyn PeerViews,
        node: u32,
        position: u64,
        query: ViewQuery,
    ) -> Option<ViewResponse> {
        let request = ViewRequest { position, question: Some(query) };
        peers.ask(node, self.partition.number, request, REPAIR_QUERY_TIMEOUT).await
    }
}
