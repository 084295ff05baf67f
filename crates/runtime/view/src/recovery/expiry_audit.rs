//! The expiry audit: finds instances that a replica has expired by its own settings, before the retention was replicated.
//!
//! The set of root instances that ended in a range of time, and that the rules keep, only shrinks. So a replica that has
//! read at least as far as another one, and has a root that the other one lacks, holds history that the other has expired.
//! Of two replicas that differ, only the one that lacks the earliest such root fetches. That is a total order, so one
//! replica always stays ready. It compares again afterwards.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use rusqlite::OptionalExtension;
use skep_protocol::{Key, RetentionRecord};

use crate::error::ViewError;
use crate::limits::{INSTANCES_AUDITED_AT_ONCE, REPAIR_QUERY_TIMEOUT};
use crate::partition::Partition;
use crate::request::{RetainedQuery, ViewQuery, ViewRequest, ViewResponse};
use crate::retention::rules;
use crate::view::View;
use crate::view::peers::PeerViews;

/// The end of the next range after `?1`; no row if there is none.
const NEXT_RANGE: &str = "SELECT coalesce((SELECT ended FROM process_instance INDEXED BY process_instance_ended
      WHERE ended > ?1 AND ended <= until AND coalesce(parent, 0) = 0 ORDER BY ended LIMIT 1 OFFSET ?2), until)
    FROM retention_audit WHERE until > ?1";

/// The comparison of one view with the other replicas.
pub(super) struct ExpiryAudit {
    view: View,
    partition: Arc<Partition>,
    /// For each replica, the time up to which it has the same instances.
    compared_ms: BTreeMap<u32, i64>,
}

impl ExpiryAudit {
    pub(super) fn new(view: View, partition: Arc<Partition>) -> Self {
        Self { view, partition, compared_ms: BTreeMap::new() }
    }

    pub(super) fn is_pending(&self) -> bool {
        let sql = "SELECT 1 FROM retention_audit";
        self.partition.database.transact(|it| it.prepare_cached(sql)?.exists([])).unwrap_or(false)
    }

    /// Notes a replica that has nothing more.
    pub(super) fn skip(&mut self, node: u32) {
        self.compared_ms.insert(node, i64::MAX);
    }

    /// Ends the audit if none of these replicas has more. After a failed write the next call does.
    pub(super) fn finish_if_done(&self, nodes: &[u32]) {
        if !nodes.is_empty() && nodes.iter().all(|it| self.compared_ms.get(it) == Some(&i64::MAX)) {
            _ = self
                .partition
                .database
                .transact(|it| it.execute("DELETE FROM retention_audit", []));
        }
    }

    fn next_range(&self, after_ms: i64) -> Result<Option<(i64, RetentionRecord)>, ViewError> {
        self.partition.database.transact(|it| {
            let mut next = it.prepare_cached(NEXT_RANGE)?;
            let until = next.query_row((after_ms, INSTANCES_AUDITED_AT_ONCE), |row| row.get(0));
            until.optional()?.map(|until_ms| Ok((until_ms, rules::load(it)?))).transpose()
        })
    }

    /// Compares the instances of a replica that has the same coverage. `None` if that is inconclusive.
    pub(super) async fn has_more(&mut self, peers: &dyn PeerViews, node: u32) -> Option<bool> {
        let number = self.partition.number;
        loop {
            let after_ms = self.compared_ms.get(&node).copied().unwrap_or(i64::MIN);
            let Some((until_ms, record)) = self.next_range(after_ms).ok()? else {
                self.skip(node);
                return Some(false);
            };
            let request = |position, limit| {
                let query = RetainedQuery { record: record.clone(), after_ms, until_ms, limit };
                ViewRequest { position, question: Some(ViewQuery::Retained(query)) }
            };
            let own = self.view.execute(number, request(0, u64::MAX), 0, REPAIR_QUERY_TIMEOUT);
            let own = own.await.ok()?;
            let query = request(own.position, own.keys.len() as u64 + 1);
            let other = peers.ask(node, number, query, REPAIR_QUERY_TIMEOUT).await?;
            // A later rule may have expired rows before they were listed.
            if other.problem.is_some() || self.next_range(after_ms).ok()??.1 != record {
                return None;
            }
            match roots(&other).cmp(roots(&own)) {
                Ordering::Less => return Some(true),
                Ordering::Greater => return None,
                Ordering::Equal => _ = self.compared_ms.insert(node, until_ms),
            }
        }
    }
}

/// The ends and keys of a response, and a sentinel. Of two such sequences, the lesser has the earliest root that differs.
fn roots(response: &ViewResponse) -> impl Iterator<Item = (i64, Key)> {
    let ends_ms = response.ends_ms.iter().map(|it| it.cast_signed());
    ends_ms.zip(response.keys.iter().copied()).chain([(i64::MAX, Key::MAX)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_replica_that_lacks_the_earliest_root_fetches_wherever_the_range_ends() {
        let list = |ends_ms: &[u64], until_ms: u64| {
            let ends_ms: Vec<_> = ends_ms.iter().copied().filter(|it| *it <= until_ms).collect();
            ViewResponse {
                keys: ends_ms.iter().map(|it| 9 - it).collect(),
                ends_ms,
                ..Default::default()
            }
        };
        for (first, second) in [(&[1, 2][..], &[1, 3, 4, 5][..]), (&[1, 2], &[1]), (&[2], &[])] {
            for until_ms in 2..6 {
                assert!(roots(&list(first, until_ms)).lt(roots(&list(second, until_ms))));
            }
        }
    }
}
