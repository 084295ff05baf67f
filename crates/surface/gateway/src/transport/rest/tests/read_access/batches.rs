//! Batch operations select, count and list only what their caller may.

use super::*;

const CREATE: Permission = permission!(Batch: Create);
const UPDATE: Permission = permission!(ProcessDefinition: UpdateProcessInstance);
const SUSPEND: Permission = permission!(ProcessDefinition: SuspendProcessInstance);

/// Creates an operation and lets it finish. Returns its key and the keys of its items.
async fn run(engine: &Engine, client: &Client, path: &str, body: Value) -> (String, Vec<String>) {
    let (status, created) = client.post(&format!("/v2/process-instances/{path}"), body).await;
    assert_eq!(status, 200, "{created}");
    engine.broker.quiesce().await;
    let key = text(&created["batchOperationKey"]).to_owned();
    let all = Client::unprotected(&engine.gateway);
    let items = all.search("batch-operation-items", json!({"batchOperationKey": key})).await;
    (key, each(&items, "itemKey").into_iter().map(str::to_owned).collect())
}

#[tokio::test]
async fn items_need_the_tenant_and_both_permissions() {
    let (engine, _) = every_read().await;
    add_red_tenant(&engine).await;
    let all = Client::unprotected(&engine.gateway);
    let active = all.search("process-instances", json!({"state": "ACTIVE"})).await;
    let own = json!({"state": "ACTIVE", "tenantId": DEFAULT_TENANT, "processDefinitionId": "q"});
    let own = all.search("process-instances", own).await;
    let of_kind = permission!(Batch: CreateBatchOperationSuspendProcessInstance);
    let other_kind = permission!(Batch: CreateBatchOperationCancelProcessInstance);
    let by_filter = json!({"filter": {"state": "ACTIVE"}});
    let by_keys =
        json!({"filter": {"processInstanceKey": {"$in": each(&active, "processInstanceKey")}}});

    let client = Client::new(&engine, "eve", Rights::default());
    for (granted, lacking) in [
        ([other_kind, READ, SUSPEND], of_kind),
        ([CREATE, READ, UPDATE], SUSPEND),
        ([CREATE, UPDATE, SUSPEND], READ),
    ] {
        client.grant(rights(&granted.map(|it| (it, &[][..]))));
        let (status, problem) =
            client.post("/v2/process-instances/suspension", by_keys.clone()).await;
        assert_eq!((status, text(&problem["detail"])), (403, &*lacking.denial(None)));
    }
    client.grant(rights(&[(of_kind, &[]), (READ, &["p", "q"]), (SUSPEND, &["q", "r"])]));
    assert_eq!(
        run(&engine, &client, "suspension", by_filter).await.1,
        each(&own, "processInstanceKey")
    );
    client.grant(rights(&[(CREATE, &[]), (READ, &["q"]), (SUSPEND, &[])]));
    let (key, items) = run(&engine, &client, "resumption", by_keys).await;
    assert_eq!(items, each(&own, "processInstanceKey"));
    let (_, operation) = all.get(&format!("/v2/batch-operations/{key}")).await;
    assert_eq!([&operation["actorType"], &operation["actorId"]], ["USER", "eve"]);
    assert_eq!(
        all.search("batch-operations", json!({"actorId": "eve"})).await["page"]["totalItems"],
        2
    );
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_operation_shows_only_the_items_of_the_readers_tenants() {
    let (engine, _) = every_read().await;
    let red_instance = add_red_tenant(&engine).await;
    let root = Client::new(&engine, "root", admin_of(&[DEFAULT_TENANT, "red"]));
    let every_p = json!({"filter": {"processDefinitionId": "p"}});
    run(&engine, &root, "cancellation", every_p.clone()).await;
    // The items keep their tenant although their instances are gone.
    let (key, items) = run(&engine, &root, "deletion", every_p).await;
    assert_eq!(items.len(), 4);
    let path = format!("/v2/batch-operations/{key}");
    let red = Client::new(&engine, "rita", admin_of(&["red"]));
    let (_, operation) = red.get(&path).await;
    assert_eq!(
        [&operation["operationsTotalCount"], &operation["operationsCompletedCount"]],
        [1, 1]
    );
    let listed = red.search("batch-operation-items", json!({"batchOperationKey": key})).await;
    assert_eq!(each(&listed, "itemKey"), [&red_instance]);

    let blue = Client::new(&engine, "bob", admin_of(&["blue"]));
    assert_eq!(blue.post(&format!("{path}/cancellation"), json!({})).await.0, 404);
    red.grant(Rights {
        tenants: Ids::from_iter(["red"]),
        ..rights(&[(permission!(Batch: Update), &[])])
    });
    assert_eq!(red.post(&format!("{path}/cancellation"), json!({})).await.0, 204);
    // Its creator sees an operation without items, too.
    let (empty, _) =
        run(&engine, &blue, "cancellation", json!({"filter": {"state": "ACTIVE"}})).await;
    assert_eq!(
        each(&blue.search("batch-operations", json!({})).await, "batchOperationKey"),
        [&empty]
    );
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_migration_needs_its_target_and_stays_in_its_tenant() {
    let (engine, _) = every_read().await;
    let red_instance = add_red_tenant(&engine).await;
    let all = Client::unprotected(&engine.gateway);
    let target = json!({"tenantId": "red", "processDefinitionId": "p"});
    let target = all.first("process-definitions", target, "processDefinitionKey").await;
    let mapping = json!([{"sourceElementId": "rare", "targetElementId": "rare"}]);
    let body = json!({
        "filter": {"processDefinitionId": "p"},
        "migrationPlan": {"targetProcessDefinitionKey": target, "mappingInstructions": mapping},
    });
    let client = Client::new(&engine, "eve", admin_of(&[DEFAULT_TENANT]));
    assert_eq!(client.post("/v2/process-instances/migration", body.clone()).await.0, 404);
    client.grant(Rights {
        tenants: Ids::All,
        ..rights(&[(CREATE, &[]), (READ, &[]), (UPDATE, &["q"])])
    });
    assert_eq!(client.post("/v2/process-instances/migration", body.clone()).await.0, 403);
    client.grant(admin_of(&[DEFAULT_TENANT, "red"]));
    assert_eq!(run(&engine, &client, "migration", body).await.1, [red_instance]);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_resolution_leaves_the_incidents_of_a_called_process_without_the_right() {
    let (engine, _) = every_read().await;
    let all = Client::unprotected(&engine.gateway);
    let child = json!({"processDefinitionId": "q", "state": "ACTIVE"});
    let parent = all.first("process-instances", child.clone(), "parentProcessInstanceKey").await;
    let child = all.first("process-instances", child, "processInstanceKey").await;
    let job = all.first("jobs", json!({"processInstanceKey": child}), "jobKey").await;
    assert_eq!(all.post(&format!("/v2/jobs/{job}/failure"), json!({"retries": 0})).await.0, 204);
    let open = async || {
        all.search(&format!("process-instances/{parent}/incidents"), json!({"state": "ACTIVE"}))
            .await
    };

    let path = format!("{parent}/incident-resolution");
    let client = Client::new(&engine, "eve", rights(&[(READ, &[]), (UPDATE, &["q"])]));
    assert_eq!(client.post(&format!("/v2/process-instances/{path}"), json!({})).await.0, 403);
    client.grant(rights(&[(UPDATE, &["p"])]));
    run(&engine, &client, &path, json!({})).await;
    assert_eq!(each(&open().await, "processDefinitionId"), ["q"]);
    client.grant(rights(&[(CREATE, &[]), (READ, &[]), (UPDATE, &["p", "q"])]));
    run(&engine, &client, "incident-resolution", json!({"filter": {"processInstanceKey": parent}}))
        .await;
    assert_eq!(open().await["items"], json!([]));
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_operation_names_only_the_tenants_and_processes_of_its_reader() {
    let (engine, _) = every_read().await;
    add_red_tenant(&engine).await;
    let root = Client::new(&engine, "root", admin_of(&[DEFAULT_TENANT, "red"]));
    let every_p = json!({"filter": {"processDefinitionId": "p"}});
    run(&engine, &root, "cancellation", every_p.clone()).await;
    let (key, _) = run(&engine, &root, "deletion", every_p).await;
    let path = format!("/v2/batch-operations/{key}");
    let subject =
        |tenant, process: Option<&str>| json!({"tenantId": tenant, "processDefinitionId": process});
    for (rights, expected) in [
        (
            admin_of(&[DEFAULT_TENANT, "red"]),
            vec![subject(DEFAULT_TENANT, Some("p")), subject("red", Some("p"))],
        ),
        (admin_of(&["red"]), vec![subject("red", Some("p"))]),
        (
            rights(&[(permission!(Batch: Read), &[]), (READ, &["q"])]),
            vec![subject(DEFAULT_TENANT, None)],
        ),
    ] {
        assert_eq!(
            Client::new(&engine, "eve", rights).get(&path).await.1["subjects"],
            json!(expected)
        );
    }
    engine.broker.shutdown().await;
}
