//! An operator's pause is durable, and holds from the start of a broker to its stop.

use std::io::ErrorKind;
use std::sync::Arc;

use skep_broker_api::Environment;
use skep_broker_api::ReplicaControl::{PauseExporting, PauseProcessing};
use skep_env::{DiskOperation, FaultyDisk, MemoryDisk};
use skep_node::{BrokerConfig, RunningNode};

use crate::support::*;

async fn start(config: &BrokerConfig, disk: &MemoryDisk) -> RunningNode {
    let env = Environment { disk: Arc::new(disk.clone()), ..Environment::virtual_time() };
    RunningNode::start(config.clone(), env).await.unwrap()
}

#[tokio::test]
async fn no_timer_fires_during_the_stop_or_after_the_restart_of_a_paused_broker() {
    let (config, disk) = (config(&Stores::default()), MemoryDisk::new());
    let broker = start(&config, &disk).await;
    deploy(&broker).await;
    // The timer is overdue by the system clock, which the broker restarts with.
    broker.pin_clock(1_000).await.unwrap();
    create(&broker, "wait").await.unwrap();
    broker.control_replicas(PauseProcessing(true)).unwrap();
    broker.reset_clock().await.unwrap();
    let position = broker.replicas()[0].status.last_position;
    broker.shutdown().await;

    let broker = start(&config, &disk).await;
    broker.quiesce().await;
    let replica = &broker.replicas()[0];
    assert!(replica.processing_paused && !replica.exporting_paused);
    assert_eq!(replica.status.last_position, position);
    let refusal = create(&broker, "one_task").await.unwrap_err();
    assert!(refusal.to_string().contains("resumeProcessing"), "{refusal}");

    broker.control_replicas(PauseProcessing(false)).unwrap();
    broker.quiesce().await;
    assert_eq!(activate(&broker, 10).await.confirm().len(), 1);
    broker.shutdown().await;
    let broker = start(&config, &disk).await;
    create(&broker, "one_task").await.unwrap();
    broker.shutdown().await;
}

#[tokio::test]
async fn a_pause_and_its_end_survive_a_crash_right_after_the_response() {
    let mut disk = MemoryDisk::new();
    for is_paused in [true, false] {
        let broker = start(&on_disk(), &disk).await;
        broker.control_replicas(PauseExporting(is_paused)).unwrap();
        disk = disk.crash(1);
        broker.shutdown().await;
        let broker = start(&on_disk(), &disk).await;
        assert_eq!(broker.exporter_control(None).await.is_paused, is_paused);
        assert_eq!(broker.replicas()[0].exporting_paused, is_paused);
        assert!(!broker.replicas()[0].processing_paused);
        broker.shutdown().await;
    }
}

#[tokio::test]
async fn a_pause_that_cannot_be_stored_is_refused() {
    let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
    let faults = disk.faults();
    let broker = RunningNode::start(config(&Stores::default()), on(disk)).await.unwrap();
    faults.fail_always(DiskOperation::Rename, ErrorKind::PermissionDenied);
    let refusal = broker.control_replicas(PauseProcessing(true)).unwrap_err();
    assert!(refusal.reason.contains("was not paused"), "{}", refusal.reason);
    assert!(!broker.replicas()[0].processing_paused);
    faults.clear();
    broker.shutdown().await;
}
