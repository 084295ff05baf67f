//! Variable history after the view has been rebuilt from the partition's state.

use std::sync::Arc;

use skep_broker_api::Environment;
use skep_env::{MemoryDisk, SystemClock};
use skep_node::{BrokerConfig, DataLocation, RunningNode};
use skep_view::{DatabaseLocation, View};

use super::*;
use crate::proto::gateway_server::Gateway as _;
use crate::proto::{DeployResourceRequest, Resource};
use crate::service::Address;
use crate::transport::grpc::GrpcService;

/// Without a place the broker has no view, so nothing keeps it from compacting its log.
async fn start(disk: &MemoryDisk, place: Option<DatabaseLocation>) -> Engine {
    let view = place.map(View::new);
    let config = BrokerConfig {
        data: DataLocation::Folder("/data".into()),
        journal_segment_bytes: 1024 * 1024,
        checkpoint_log_bytes: 10_000,
        view: view.clone(),
        ..BrokerConfig::default()
    };
    let environment = Environment { disk: Arc::new(disk.clone()), ..Environment::system() };
    let broker = RunningNode::start(config, environment).await.unwrap();
    let address = Address { host: "127.0.0.1".to_owned(), port: 26_500 };
    let gateway = Gateway::new(Arc::new(broker.clone()), Arc::new(SystemClock), address);
    let (router, grpc) = (router(gateway.clone()), GrpcService::new(gateway.clone()));
    Engine {
        gateway,
        router,
        grpc,
        broker,
        view: view.unwrap_or_else(|| View::new(DatabaseLocation::Memory)),
    }
}

#[tokio::test]
async fn a_rebuilt_view_reports_missing_steps_and_continues_from_a_snapshot() {
    // The database is lost, or it has missed a part of the log.
    for is_lost in [true, false] {
        let (disk, folder) = (MemoryDisk::new(), tempfile::tempdir().unwrap());
        let place = |name: &str| Some(DatabaseLocation::Folder(folder.path().join(name)));
        let engine = start(&disk, place("first")).await;
        let content = model(&process("p", RECORDED)).into();
        let resources = vec![Resource { name: "p.bpmn".to_owned(), content }];
        let request = DeployResourceRequest { resources, tenant_id: String::new() };
        engine.grpc.deploy_resource(tonic::Request::new(request)).await.unwrap();
        let instance = engine.create(json!({"variables": {"total": 1}})).await;
        assert_eq!(coverage(&engine, &instance).await, [true; 3]);
        engine.broker.shutdown().await;

        for total in [2, 3] {
            let engine = start(&disk, None).await;
            set(&engine, &instance, json!({"total": total})).await;
            for _ in 0..20 {
                engine.create(json!({"variables": {"filler": "x".repeat(2_000)}})).await;
            }
            engine.broker.shutdown().await;
        }

        let engine = start(&disk, place(if is_lost { "second" } else { "first" })).await;
        assert_eq!(coverage(&engine, &instance).await, [true, false, false]);
        assert_eq!(steps(&engine, &instance, json!({}), &["type"]).await, [""; 0]);
        set(&engine, &instance, json!({"total": 4})).await;
        assert_eq!(
            steps(&engine, &instance, json!({}), &["type", "elementId", "value"]).await,
            [
                "GAP",
                "ELEMENT_SNAPSHOT price",
                "VARIABLE_SNAPSHOT 3",
                "COMMAND",
                "VARIABLE_UPDATED 4"
            ]
        );
        assert_eq!(coverage(&engine, &instance).await, [true, true, false]);
        let later = engine.create(json!({})).await;
        assert_eq!(coverage(&engine, &later).await, [true; 3]);
        engine.broker.shutdown().await;
    }
}
