//! Identity data is the fold of partition 1's committed events, whether a gateway reads all rows or the change log.
//!
//! Another invariant finds every acknowledged event in that log, so together they show that acknowledged changes survive.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_broker_api::read::{IdentityQuery, IdentityVersion, StateQuery, StateResult};
use skep_check::check::Violation;
use skep_protocol::{IdentityIntent, IdentityKey, IdentityRecord, RecordType};

use crate::cluster::{NodeId, SimCluster};
use crate::evidence::Recorder;

const CHECKER: &str = "identity changes survive";

const READ_TIMEOUT: Duration = Duration::from_secs(10);

type Rows = BTreeMap<IdentityKey, IdentityRecord>;

/// The rows after the events up to a position; `None` if there are no such events.
fn fold(recorder: &Recorder, position: u64) -> Option<Rows> {
    let mut rows: Option<Rows> = None;
    for (_, record) in recorder.0.lock().all() {
        let is_counted = record.record_type == RecordType::Event && record.position <= position;
        let Some((intent, row)) = record.payload.identity().filter(|_| is_counted) else {
            continue;
        };
        let rows = rows.get_or_insert_default();
        match intent {
            IdentityIntent::Deleted | IdentityIntent::EntityRemoved => rows.remove(&row.row_key()),
            _ => rows.insert(row.row_key(), row.clone()),
        };
    }
    rows
}

pub(crate) async fn check(cluster: &SimCluster, recorder: &Recorder) -> Vec<Violation> {
    let knows_leader = |node: &NodeId| {
        cluster.broker(*node).is_some_and(|broker| broker.topology().leader(1).is_some())
    };
    let node = cluster.brokers().into_iter().find(knows_leader);
    let (Some(_), Some(node)) = (fold(recorder, u64::MAX), node) else { return Vec::new() };
    let mut violations = Vec::new();
    // A run has fewer changes than a page holds.
    for version in [None, Some(IdentityVersion::default())] {
        let Some(broker) = cluster.broker(node) else { continue };
        let query = StateQuery::Identity(IdentityQuery { version, after: None }.into());
        let read = async move { broker.read(1, query, READ_TIMEOUT).await };
        let what = match cluster.call(node, READ_TIMEOUT, move |_| read).await {
            Ok(Ok(StateResult::Identity(page))) => {
                let expected = fold(recorder, page.position).unwrap_or_default();
                let found: Rows = page.rows.into_iter().map(|it| (it.row_key(), it)).collect();
                if found == expected {
                    continue;
                }
                format!("the leader has {found:?}, but the log gives {expected:?}")
            }
            other => format!("identity data cannot be read: {other:?}"),
        };
        violations.push(Violation { checker: CHECKER, what });
    }
    violations
}
