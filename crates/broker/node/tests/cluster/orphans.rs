//! A broker deletes the replicas whose removal it has missed or not finished.

use skep_broker_api::{Backend, ManageRequest, TopologyChange};
use skep_view::{VIEW_FOLDER, database_name};

use crate::support::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_replica_is_deleted_after_a_restart() {
    let mut cluster = TestCluster::start_with(3).await;
    cluster.deploy().await;
    cluster.stop_broker(2).await;
    let wanted = TopologyChange::Leave { broker: 2, partition: 1 };
    let leave = ManageRequest::Change { wanted, dry_run: false, force: false };
    eventually(async || cluster.gateway.manage(leave.clone()).await, Result::is_ok).await.unwrap();
    let config = async || cluster.brokers[&0].cluster_config().unwrap();
    eventually(config, |it| it.member(1, 2).is_none()).await;

    let data = cluster.folder.path().join("2");
    let stored = async || [1, 2, 3].map(|id| data.join(format!("partition-{id}")).exists());
    // It was down, crashed before it detached the data, or crashed after that.
    for is_detached in [None, Some(false), Some(true)] {
        if let Some(is_detached) = is_detached {
            cluster.stop_broker(2).await;
            std::fs::create_dir_all(data.join("partition-1/state")).unwrap();
            if !is_detached {
                std::fs::remove_file(data.join("replicas.json")).unwrap();
            }
        }
        assert_eq!(stored().await, [true; 3]);
        cluster.start_broker(2).await;
        eventually(stored, |it| *it == [false, true, true]).await;
        until_ready(cluster.brokers.values()).await;
    }

    // Only its view is left. That stays until a coordinator confirms the removal.
    for broker in std::mem::take(&mut cluster.brokers).values() {
        broker.shutdown().await;
    }
    let views = [1, 2].map(|id| data.join(VIEW_FOLDER).join(database_name(id)));
    std::fs::create_dir_all(data.join(VIEW_FOLDER)).unwrap();
    std::fs::write(&views[0], "history").unwrap();
    cluster.has_views = true;
    cluster.start_broker(2).await;
    eventually(async || views[1].exists(), |it| *it).await;
    assert!(views[0].exists());
    cluster.start_broker(0).await;
    cluster.start_broker(1).await;
    eventually(async || views[0].exists(), |it| !*it).await;
    assert!(views[1].exists());
    cluster.stop().await;
}
