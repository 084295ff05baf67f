//! Backups, restores, exporting and status, on a broker with a data folder. The contract suite checks the shapes.

use std::time::Duration;

use skep_broker_api::{Environment, PartitionHealth, ReplicaControl};
use skep_node::{BrokerConfig, RunningNode};
use skep_view::{DatabaseLocation, VIEW_FOLDER, View};

use super::engine::Engine;
use super::*;
use crate::service::Address;

const RUNTIME: &str = "/v2/backups/runtime";
const HISTORY: &str = "/v2/backups/history";
const RESTORE: &str = "/v2/restore";

struct Admin {
    router: Router,
    broker: RunningNode,
    folder: tempfile::TempDir,
}

impl Admin {
    async fn start(has_view: bool) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        let config = BrokerConfig {
            partitions: 2,
            backup_dir: Some(folder.path().join("backups")),
            view: has_view.then(|| View::new(DatabaseLocation::Folder(data.join(VIEW_FOLDER)))),
            journal_segment_bytes: 4 * 1024 * 1024,
            ..BrokerConfig::in_folder(&data)
        };
        let broker = RunningNode::start(config, Environment::virtual_time()).await.unwrap();
        let address = Address { host: "127.0.0.1".to_owned(), port: 26_500 };
        let gateway =
            Gateway::new(Arc::new(broker.clone()), Arc::new(skep_env::SystemClock), address);
        Self { router: router(gateway), broker, folder }
    }

    async fn expect(&self, status: u16, method: &str, path: &str, body: Value) -> Value {
        let (found, body) =
            call(&self.router, method, path, Some(body).filter(|it| !it.is_null())).await;
        assert_eq!(found, status, "{method} {path}: {body}");
        body
    }

    async fn get(&self, path: &str) -> Value {
        self.expect(200, "GET", path, Value::Null).await
    }

    /// Expects an error whose detail has this text.
    async fn refuse(&self, status: u16, (method, path): (&str, &str), body: Value, text: &str) {
        let problem = self.expect(status, method, path, body).await;
        assert!(problem["detail"].as_str().unwrap().contains(text), "{problem}");
    }

    async fn until(&self, path: &str, is_reached: impl Fn(&Value) -> bool) -> Value {
        loop {
            let response = self.get(path).await;
            if is_reached(&response) {
                return response;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Takes a backup, and returns it when it has ended.
    async fn take(&self, path: &str, id: u64) -> Value {
        self.expect(202, "POST", path, json!({"backupId": id})).await;
        self.until(&format!("{path}/{id}"), |it| it["state"] != "IN_PROGRESS").await
    }

    /// Changes the mode, and returns the plan when the change has given the replicas this state.
    async fn change_mode(&self, mode: &str, state: &str) -> Value {
        let plan = self.expect(200, "PATCH", &format!("/v2/mode?mode={mode}"), Value::Null).await;
        let has_ended = |it: &Value| it["lastCompletedChangeId"] == plan["changeId"];
        let topology = self.until("/v2/topology", has_ended).await;
        assert_eq!(topology["brokers"][0]["partitions"][1]["state"], state);
        plan
    }
}

#[tokio::test]
async fn each_half_of_a_recent_backup_can_be_requested_once() {
    let admin = Admin::start(true).await;
    for (id, first, second) in [(1, HISTORY, RUNTIME), (2, RUNTIME, HISTORY)] {
        assert_eq!(admin.take(first, id).await["state"], "COMPLETED");
        admin.expect(409, "POST", first, json!({"backupId": id})).await;
        assert_eq!(admin.take(second, id).await["state"], "COMPLETED");
        admin.expect(409, "POST", second, json!({"backupId": id})).await;
    }
    admin.take(HISTORY, 13).await;
    admin.expect(200, "POST", "/v2/clock/add", json!({"offset": "PT16M"})).await;
    admin.expect(409, "POST", RUNTIME, json!({"backupId": 13})).await;

    let listed = admin.get("/v2/backups/runtime?prefix=1*").await;
    let ids: Vec<_> = listed.as_array().unwrap().iter().map(|it| &it["backupId"]).collect();
    assert_eq!(ids, [13, 1]);
    for (path, again) in [("/v2/backups/history/1", 404), ("/v2/backups/runtime/2", 204)] {
        admin.expect(204, "DELETE", path, Value::Null).await;
        admin.expect(again, "DELETE", path, Value::Null).await;
        admin.expect(404, "GET", path, Value::Null).await;
    }
    for (status, path) in [
        (400, "/v2/backups/runtime/0"),
        (400, "/v2/backups/runtime/x"),
        (400, "/v2/backups/runtime?prefix=1"),
        (404, "/cluster/v2/backups/runtime/13?physicalTenantId=risk"),
        (200, "/cluster/v2/backups/runtime/13?physicalTenantId="),
    ] {
        admin.expect(status, "GET", path, Value::Null).await;
    }
    admin.broker.shutdown().await;
}

#[tokio::test]
async fn a_reset_clears_the_state_and_a_backup_without_history_says_so() {
    let admin = Admin::start(false).await;
    let state = "/v2/backups/runtime/state";
    admin.expect(403, "POST", HISTORY, json!({"backupId": 1})).await;
    admin.take(RUNTIME, 1).await;
    admin.take(RUNTIME, 2).await;
    assert_eq!(admin.get("/v2/backups/history/1").await["state"], "FAILED");
    let span = |state: &Value| {
        ["start", "end"].map(|end| state["ranges"][1][end]["checkpointId"].as_u64())
    };
    let synced = admin.expect(200, "POST", "/v2/backups/runtime/state/sync", Value::Null).await;
    assert_eq!((span(&synced), &synced), ([Some(1), Some(2)], &admin.get(state).await));

    admin.expect(204, "DELETE", state, Value::Null).await;
    let empty = json!({"checkpointStates": [], "backupStates": [], "ranges": []});
    assert_eq!(admin.get(state).await, empty);
    assert_eq!(admin.get("/v2/backups/runtime/2").await["state"], "COMPLETED");
    admin.take(RUNTIME, 3).await;
    assert_eq!(span(&admin.get(state).await), [Some(3); 2]);
    admin.broker.shutdown().await;
}

#[tokio::test]
async fn a_restore_is_validated_and_planned_in_either_mode() {
    let admin = Admin::start(true).await;
    admin.take(RUNTIME, 7).await;
    let (past, future) = ("2000-01-01T00:00:00Z", "2200-01-01T00:00:00Z");
    let dry_run = "/cluster/v2/restore?dryRun=true";
    for (status, request, text) in [
        (404, json!({"overrides": {"risk": {"backupIds": [7]}}}), "'risk'"),
        (404, json!({"backupIds": [8]}), "backup 8"),
        (404, json!({"to": past}), "covers"),
        (404, json!({"from": future}), "covers"),
        (400, json!({"backupIds": [7, 8]}), "one backup"),
        (400, json!({"backupIds": [7], "to": future}), "both"),
        (400, json!({"from": future, "to": past}), "before"),
        (400, json!({"to": "today"}), "RFC 3339"),
        (400, json!({"backupIds": []}), "Expected a backup"),
    ] {
        admin.refuse(status, ("POST", dry_run), request, text).await;
    }
    let restore = |partition: u32| {
        json!({
            "operation": "PartitionRestoreOperation", "brokerId": "0", "partitionId": partition, "backupIds": [7],
        })
    };
    let resume = |name: &str| json!({"operation": name, "brokerId": "0", "mode": "PROCESSING"});
    let operations = json!([
        restore(1),
        restore(2),
        resume("ModeChangeOperation"),
        resume("AwaitModeChangeOperation")
    ]);
    for request in [
        json!({"backupIds": [7, 7]}),
        json!({"from": past, "to": future}),
        json!({"backupIds": [8], "overrides": {"default": {"backupIds": [7]}}}),
        json!({}),
    ] {
        let plan = admin.expect(202, "POST", dry_run, request.clone()).await;
        assert_eq!(plan["plannedChanges"][0]["operations"], operations);
        admin.refuse(409, ("POST", "/cluster/v2/restore"), request, "not in recovery mode").await;
    }
    admin.expect(404, "GET", RESTORE, Value::Null).await;
    admin.broker.shutdown().await;
}

#[tokio::test]
async fn recovery_mode_refuses_commands_and_backups_until_it_is_left() {
    let admin = Admin::start(true).await;
    let publish = ("POST", "/v2/messages/publication");
    let message = json!({"name": "paid", "correlationKey": "A-1"});
    let patch = async |status: u16, query: &str| {
        admin.expect(status, "PATCH", &format!("/v2/mode?mode={query}"), Value::Null).await
    };
    patch(400, "OFF").await;
    assert_eq!(patch(200, "PROCESSING").await, json!({"changeId": "-1", "plannedChanges": []}));
    let plan = patch(200, "RECOVERING&dryRun=true").await;
    admin.expect(200, publish.0, publish.1, message.clone()).await;

    assert_eq!(admin.change_mode("RECOVERING", "recovering").await, plan);
    admin.refuse(503, publish, message.clone(), "recovery mode").await;
    admin.refuse(503, ("GET", "/v2/status"), Value::Null, "recovery mode").await;
    admin.refuse(409, ("POST", RUNTIME), json!({"backupId": 1}), "recovery mode").await;
    assert_eq!(admin.get("/v2/exporting").await["status"], "PAUSED");
    admin.expect(200, "POST", "/v2/process-instances/search", json!({})).await;

    assert_eq!(admin.change_mode("PROCESSING", "active").await["changeId"], "2");
    admin.expect(200, publish.0, publish.1, message).await;
    assert_eq!(admin.get("/v2/exporting").await["status"], "EXPORTING");
    admin.broker.shutdown().await;
}

#[tokio::test]
async fn a_damaged_backup_fails_its_restore_and_an_intact_one_is_committed() {
    let admin = Admin::start(true).await;
    admin.take(RUNTIME, 1).await;
    admin.take(RUNTIME, 2).await;
    let files = std::fs::read_dir(admin.folder.path().join("backups/2/partition-2")).unwrap();
    let mut files = files.map(|it| it.unwrap().path());
    let log = files.find(|path| path.to_string_lossy().ends_with(".log.gz")).unwrap();
    std::fs::write(log, "damaged").unwrap();
    admin.change_mode("RECOVERING", "recovering").await;

    admin.expect(202, "POST", RESTORE, json!({"backupIds": [2]})).await;
    let failed = admin.until(RESTORE, |it| it["status"] != "IN_PROGRESS").await;
    assert_eq!((&failed["status"], &failed["isCommitted"]), (&json!("FAILED"), &json!(false)));
    assert!(failed["failureReason"].as_str().unwrap().contains("partition-2"), "{failed}");
    assert_eq!(failed["brokers"][0]["partitionsRestored"], 0);

    let plan = admin.expect(202, "POST", RESTORE, json!({"backupIds": [1]})).await;
    // Without a server, nothing switches to the restored data.
    let status =
        admin.until(RESTORE, |it| it["isCommitted"] == true || it["status"] != "IN_PROGRESS").await;
    assert_eq!(
        (&status["changeId"], &status["status"]),
        (&plan["changeId"], &json!("IN_PROGRESS"))
    );
    admin.broker.restored().await;
    let status = admin.get(RESTORE).await;
    assert_eq!(status["brokers"][0]["partitionsRestored"], 2, "{status}");
    assert!(status["brokers"][0]["partitions"][1]["completedAt"].is_string(), "{status}");
    admin.refuse(503, ("PATCH", "/v2/mode?mode=PROCESSING"), Value::Null, "switching").await;
    admin.broker.shutdown().await;
}

#[tokio::test]
async fn the_exporting_status_is_the_one_in_effect() {
    let admin = Admin::start(false).await;
    for (path, status) in [
        ("/v2/exporting/pause?soft=true", "SOFT_PAUSED"),
        ("/v2/exporting/pause", "PAUSED"),
        ("/v2/exporting/resume", "EXPORTING"),
    ] {
        admin.expect(204, "POST", path, Value::Null).await;
        assert_eq!(admin.get("/v2/exporting").await["status"], status);
    }
    admin.broker.control_replicas(ReplicaControl::PauseExporting(true)).unwrap();
    assert_eq!(admin.get("/v2/exporting").await["status"], "PAUSED");
    admin.broker.shutdown().await;
}

#[tokio::test]
async fn a_server_without_a_store_names_the_setting() {
    let engine =
        Engine::with(r#"<process id="p" isExecutable="true"><startEvent id="s"/></process>"#).await;
    let (status, problem) = engine.post(RUNTIME, json!({})).await;
    assert!(
        status == 403 && problem["detail"].as_str().unwrap().contains("--backup-dir"),
        "{problem}"
    );
    for body in [json!({"maxTransferAttempts": 0}), json!({"leaderWaitTimeout": "-PT1S"})] {
        assert_eq!(engine.post("/cluster/v2/rebalance", body).await.0, 400);
    }
    for offset in ["P1M", "1h", "-P99999D"] {
        assert_eq!(
            engine.post("/v2/clock/add", json!({"offset": offset})).await.0,
            400,
            "{offset}"
        );
    }
}

#[tokio::test]
async fn the_cluster_is_healthy_only_without_any_known_fault() {
    let (broker, router) = echo(2);
    let health = async || {
        let request = Request::get("/cluster/v2/status").body(axum::body::Body::empty());
        let response = router.clone().oneshot(request.unwrap()).await.unwrap();
        let status = response.status().as_u16();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        format!("{status} {}", serde_json::from_slice::<Value>(&body).unwrap()["status"])
    };
    assert_eq!(health().await, r#"200 "HEALTHY""#);
    *broker.fatal_error.lock() = Some("the disk".to_owned());
    assert_eq!(health().await, r#"200 "DEGRADED""#);
    *broker.health.lock() = PartitionHealth::Dead { reason: "the disk".to_owned() };
    assert_eq!(health().await, r#"503 "DOWN""#);
}

#[tokio::test]
async fn the_open_tasks_of_a_suspended_instance_are_suspended() {
    let engine = Engine::with(
        r#"<process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/>
        <userTask id="t"><extensionElements><zeebe:userTask/></extensionElements></userTask></process>"#,
    )
    .await;
    let instance = engine.create(json!({})).await;
    for (verb, is_suspended) in [("suspension", true), ("resumption", false)] {
        assert_eq!(engine.post(&format!("{instance}/{verb}"), json!({})).await.0, 204);
        let search = json!({"filter": {"isSuspended": is_suspended}});
        let (_, page) = engine.post("/v2/user-tasks/search", search).await;
        assert_eq!(page["items"][0]["isSuspended"], is_suspended, "{page}");
    }
}
