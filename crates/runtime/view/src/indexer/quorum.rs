//! How far the other replicas hold the history, and so how much of the log this one may give up (ADR 78).
//!
//! The log must stay until a quorum has its history on disk, or one lost disk could lose it. It should stay until all have,
//! so that a replica which was away needs no snapshot.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use skep_feed::Place;
use skep_protocol::PartitionId;

use crate::limits::REPAIR_QUERY_TIMEOUT;
use crate::request::{ProblemKind, ViewQuery, ViewRequest, ViewResponse};
use crate::schema::coverage::Inventory;
use crate::view::peers::PeerViews;

/// The replicas that have responded to a poll.
pub(super) type Responses = Vec<(u32, ViewResponse)>;

/// What the other replicas have last reported.
#[derive(Default)]
pub(super) struct Quorum(BTreeMap<u32, Replica>);

#[derive(Clone, Copy, Default)]
struct Replica {
    /// It has the history of the log before this place, as far as this replica still has that log.
    held: Place,
    /// Its broker runs without a view.
    is_off: bool,
    /// An earlier release reports only a position, which is compared with this place.
    awaited: Option<Place>,
}

/// Whether a database has a gap after `released` that another replica may fill from its log or its history.
pub(super) fn lacks_records(inventory: &Inventory, released: Place) -> bool {
    let is_after = inventory.coverage.gaps.last().is_some_and(|gap| gap.last > released.position);
    inventory.is_rebuilding || (is_after && !inventory.are_gaps_confirmed)
}

impl Quorum {
    fn replicas(&self, nodes: &[u32]) -> impl Iterator<Item = Replica> {
        nodes
            .iter()
            .map(|node| self.0.get(node).copied().unwrap_or_default())
            .filter(|it| !it.is_off)
    }

    /// The place up to which a majority holds the history, if this replica holds it up to `own`.
    pub(super) fn held(&self, nodes: &[u32], own: Place) -> Place {
        let mut places: Vec<Place> = self.replicas(nodes).map(|it| it.held).chain([own]).collect();
        places.sort_unstable_by(|one, other| other.cmp(one));
        places[places.len() / 2]
    }

    /// The same for a replica without a view, whose log ends at `own`. A replica that has never responded counts as a view,
    /// unless none of those that have responded has one.
    pub(super) fn held_by_others(&self, nodes: &[u32], own: Place) -> Place {
        let known: Vec<_> = nodes.iter().filter_map(|node| self.0.get(node)).collect();
        if !known.is_empty() && known.iter().all(|it| it.is_off) {
            return own;
        }
        let mut places: Vec<Place> = self.replicas(nodes).map(|it| it.held).collect();
        places.sort_unstable_by(|one, other| other.cmp(one));
        places.get(places.len() / 2).map_or(own, |held| own.min(*held))
    }

    /// The first entry that each other replica needs.
    pub(super) fn next_entries(&self, nodes: &[u32]) -> Vec<u64> {
        self.replicas(nodes).map(|it| it.held.next).collect()
    }

    /// Asks the replicas that may be behind `own`, after a delay; `None` if there are none. With `is_urgent` they flush.
    pub(super) fn poll(
        &self,
        (peers, partition): (Arc<dyn PeerViews>, PartitionId),
        own: Place,
        delay: Duration,
        is_urgent: bool,
    ) -> Option<impl Future<Output = Responses> + use<>> {
        let replica = |node: u32| (node, self.0.get(&node).copied().unwrap_or_default());
        let behind =
            peers.nodes(partition).into_iter().map(replica).filter(|(_, it)| it.held < own);
        let position =
            |it: Replica| it.awaited.or(is_urgent.then_some(own)).map_or(0, |it| it.position);
        let queries: Vec<_> = behind.map(|(node, it)| (node, position(it))).collect();
        (!queries.is_empty()).then_some(async move {
            tokio::time::sleep(delay).await;
            let ask = async |(node, position)| {
                let request = ViewRequest { position, question: Some(ViewQuery::Inventory(())) };
                peers.ask(node, partition, request, REPAIR_QUERY_TIMEOUT).await.map(|it| (node, it))
            };
            join_all(queries.into_iter().map(ask)).await.into_iter().flatten().collect()
        })
    }

    /// Records a response. This replica has its history up to `own`, and its log after `released`.
    pub(super) fn record(
        &mut self,
        node: u32,
        response: &ViewResponse,
        own: Place,
        released: Place,
    ) {
        let replica = self.0.entry(node).or_default();
        let problem = response.problem.as_ref().map(|it| it.kind());
        replica.is_off = problem == Some(ProblemKind::Off);
        let position = match &response.inventory {
            Some(it) if lacks_records(it, released) => None,
            Some(Inventory { durable: Some(it), .. }) => {
                *replica = Replica {
                    held: Place { next: it.next_entry, position: it.position },
                    ..Replica::default()
                };
                return;
            }
            Some(_) => Some(response.position),
            // A release without inventories waits for the position, and then rejects the query.
            None if problem == Some(ProblemKind::Broken) => {
                Some(replica.awaited.map_or(0, |it| it.position))
            }
            None if replica.is_off => {
                replica.held = own;
                return;
            }
            None => None,
        };
        let Some(position) = position else {
            replica.held = Place::default();
            return;
        };
        let reached =
            [Some(own), replica.awaited].into_iter().flatten().find(|it| it.position <= position);
        replica.held = reached.unwrap_or(replica.held);
        replica.awaited = replica.awaited.filter(|_| reached.is_none()).or(Some(own));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::Problem;
    use crate::schema::coverage::{Coverage, Durable, Gap};

    fn place(position: u64) -> Place {
        Place { next: position / 10, position }
    }

    fn holding(position: u64) -> Inventory {
        Inventory {
            durable: Some(Durable { next_entry: position / 10, position }),
            ..Inventory::default()
        }
    }

    fn report(quorum: &mut Quorum, node: u32, inventory: Inventory) {
        let response =
            ViewResponse { position: 95, inventory: Some(inventory), ..ViewResponse::default() };
        quorum.record(node, &response, place(100), place(20));
    }

    #[test]
    fn a_majority_has_to_hold_the_history_on_disk() {
        let mut quorum = Quorum::default();
        assert_eq!(quorum.held(&[], place(100)), place(100));
        assert_eq!(quorum.held(&[1, 2], place(100)), place(0), "silence is no confirmation");
        report(&mut quorum, 1, holding(30));
        report(&mut quorum, 2, holding(70));
        for (nodes, held) in [(&[1][..], 30), (&[1, 2], 70), (&[1, 2, 3], 30)] {
            assert_eq!(quorum.held(nodes, place(100)), place(held));
        }
        assert_eq!(quorum.next_entries(&[1, 2, 3]), [3, 7, 0]);
        let problem = Some(Problem { kind: ProblemKind::Off.into(), reason: String::new() });
        quorum.record(
            1,
            &ViewResponse { problem, ..ViewResponse::default() },
            place(100),
            place(20),
        );
        assert_eq!(
            (quorum.held(&[1], place(100)), quorum.next_entries(&[1])),
            (place(100), vec![])
        );
    }

    #[test]
    fn a_replica_without_a_view_waits_for_a_majority_of_the_views() {
        let (mut quorum, own) = (Quorum::default(), place(100));
        assert_eq!(quorum.held_by_others(&[], own), own);
        assert_eq!(quorum.held_by_others(&[1, 2], own), place(0));
        report(&mut quorum, 1, holding(70));
        assert_eq!(quorum.held_by_others(&[1, 2], own), place(0), "the absent one may need it");
        report(&mut quorum, 2, holding(30));
        assert_eq!(quorum.held_by_others(&[1, 2], own), place(30));
        let problem = Some(Problem { kind: ProblemKind::Off.into(), reason: String::new() });
        quorum.record(3, &ViewResponse { problem, ..ViewResponse::default() }, own, place(0));
        assert_eq!(quorum.held_by_others(&[1, 3], own), place(70));
        assert_eq!(quorum.held_by_others(&[3, 4], own), own, "a cluster without views");
    }

    #[test]
    fn a_gap_counts_while_it_is_in_the_log_and_may_be_filled() {
        for (last, are_gaps_confirmed, held) in [(50, false, 0), (50, true, 70), (20, false, 70)] {
            let (mut quorum, gaps) = (Quorum::default(), vec![Gap { after: 10, last }]);
            let coverage = Coverage { gaps, evicted_ms: None };
            report(&mut quorum, 1, Inventory { coverage, are_gaps_confirmed, ..holding(70) });
            assert_eq!(quorum.held(&[1], place(100)), place(held));
        }
    }

    #[test]
    fn an_earlier_release_that_always_lags_confirms_the_place_of_an_earlier_poll() {
        let mut quorum = Quorum::default();
        for (own, position, held) in [(100, 90, 0), (200, 95, 0), (300, 290, 100), (400, 400, 400)]
        {
            let response = ViewResponse {
                position,
                inventory: Some(Inventory::default()),
                ..ViewResponse::default()
            };
            quorum.record(1, &response, place(own), place(0));
            assert_eq!(quorum.held(&[1], place(own)), place(held));
        }
    }
}
