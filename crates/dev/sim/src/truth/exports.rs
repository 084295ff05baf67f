//! Invariant: the export contains every committed record, once.

use std::time::Duration;

use skep_check::check::Violation;

use super::EXPORTS;
use crate::cluster::SimCluster;
use crate::evidence::Recorder;
use crate::export::Sink;

/// How long the exporters of a healed cluster may take to catch up, in simulated time.
const CATCH_UP_MAX: Duration = Duration::from_secs(30);

/// Waits for the exporters, and checks the sink against what is committed now.
pub(crate) async fn check(
    cluster: &SimCluster,
    sink: &Sink,
    recorder: &Recorder,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for partition in 1..=cluster.partitions() {
        let end = recorder.position(partition);
        cluster.wait_until(CATCH_UP_MAX, |_| sink.progress(partition) >= end).await;
        let recorded = recorder.0.lock();
        let log = recorded.records(partition);
        let log = log.split_at(log.partition_point(|record| record.position <= end)).0;
        if let Err(what) = sink.check(partition, log) {
            let progress = sink.progress(partition);
            let what = format!("partition {partition}, exported to {progress} of {end}: {what}");
            violations.push(Violation { checker: EXPORTS, what });
        }
    }
    violations
}
