//! What brokers know of themselves reaches a gateway, which has none of it.

use skep_broker_api::BrokerReport;

use crate::support::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_broker_tells_of_itself_unless_it_is_away() {
    let mut cluster = TestCluster::start_with(3).await;
    cluster.deploy().await;
    let stream = cluster.gateway.open_job_stream(stream_spec()).unwrap();
    for broker in cluster.brokers.values() {
        until(broker, |_| !broker.job_streams().is_empty()).await;
    }
    let broker_reports = cluster.gateway.broker_reports(TIMEOUT).await;
    let told: Vec<&BrokerReport> = broker_reports.values().flatten().collect();
    assert_eq!((broker_reports.len(), told.len()), (3, 3));
    for portrait in &told {
        let disk = portrait.disk.unwrap();
        assert!(disk.free > 0 && disk.free <= disk.total, "{disk:?}");
        assert_eq!(portrait.workers[JOB_TYPE]["streamer"], 1);
    }
    // Only who leads a partition is asked for its jobs.
    assert!(told.iter().any(|portrait| portrait.workers[JOB_TYPE].contains_key("tester")));
    drop(stream);
    cluster.stop_broker(2).await;
    let broker_reports = cluster.gateway.broker_reports(TIMEOUT).await;
    assert!(broker_reports[&2].is_none() && broker_reports[&1].is_some(), "{broker_reports:?}");
    cluster.stop().await;
}
