//! Every filter and sort order of every read, for restricted callers. `server/tests/access` has each route's permission.
//!
//! The expected responses come from unprotected gateways: over the history before another tenant was added, and over an
//! empty broker.

use skep_protocol::access::ResourceType;

use super::*;
use crate::testing::real;

/// The ids of all processes, decisions, forms, files and published messages in the history.
const IDS: &[&str] = &["p", "q", "fee", "prices", "ask", "robot", "m"];

/// Reads without process data, a command, and the cluster page, which `console.rs` tests.
const SKIPPED: &[&str] = &[
    "/topology",
    "/v2/status",
    "/v2/license",
    "/v2/authentication",
    "/v2/system/configuration",
    "/v2/global-task-listeners",
    "/v2/process-instances/resumption",
    "/console/api/cluster",
];

async fn run(client: &Client, read: &Read) -> (u16, Value) {
    let (status, mut body) =
        client.send(read.route.split(' ').next().unwrap(), &read.uri, &read.body).await;
    if let Some(page) = body.as_object_mut() {
        // They depend on the log's length and on the time.
        page.remove("position");
        page.remove("workers");
        // It describes the caller.
        page.remove("isRestricted");
    }
    (status, body)
}

#[tokio::test]
async fn every_route_returns_what_the_caller_may_read_and_nothing_else() {
    let (engine, mut reads) = every_read().await;
    reads.retain(|read| !SKIPPED.iter().any(|it| read.route.contains(it)));
    let unprotected = Client::unprotected(&engine.gateway);
    let mut complete = Vec::new();
    for read in &reads {
        complete.push(run(&unprotected, read).await);
    }
    add_red_tenant(&engine).await;
    let (empty_gateway, empty_broker) = real(1).await;
    let empty = Client::unprotected(&empty_gateway);
    let now = json!({"timestamp": engine.gateway.node().now_ms()});
    assert_eq!(empty.send("PUT", "/v2/clock", &now).await.0, 204);

    let client = Client::new(&engine, "eve", Rights::default());
    let is_global = |it: Permission| matches!(it.0, ResourceType::System | ResourceType::Batch);
    let on_each: Vec<_> =
        Permission::all().map(|it| (it, if is_global(it) { &[][..] } else { IDS })).collect();
    let on_other: Vec<_> = Permission::all().map(|it| (it, &["other"][..])).collect();
    let mut changed_by_red = 0;
    for (read, complete) in reads.iter().zip(complete) {
        assert!(complete.0 < 300, "{read:?}");
        changed_by_red += usize::from(run(&unprotected, read).await != complete);
        let missing = run(&empty, read).await;
        client.grant(rights(&on_each));
        assert_eq!(run(&client, read).await, complete, "with the right: {read:?}");
        client.grant(admin_of(&["blue"]));
        assert_eq!(run(&client, read).await, missing, "of another tenant: {read:?}");
        for (who, lacking) in
            [("without rights", rights(&[])), ("on another process", rights(&on_other))]
        {
            client.grant(lacking);
            let found = run(&client, read).await;
            assert!(found.0 == 403 || found == missing, "{who}: {read:?}: {found:?}");
        }
    }
    assert!(changed_by_red > 100, "the other tenant's rows match only {changed_by_red} requests");
    empty_broker.shutdown().await;
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn every_entity_and_statistic_shows_its_tenant() {
    let (engine, _) = every_read().await;
    let instance = add_red_tenant(&engine).await;
    let both = Client::new(&engine, "root", admin_of(&[DEFAULT_TENANT, "red"]));
    let lists = "process-definitions process-instances element-instances variables incidents jobs user-tasks resources \
        decision-definitions decision-requirements decision-instances message-subscriptions";
    for list in lists.split_whitespace() {
        let sorted =
            json!({"sort": [{"field": "tenantId", "order": "DESC"}], "page": {"limit": 1000}});
        let (_, all) = both.post(&format!("/v2/{list}/search"), sorted).await;
        let mut tenants = each(&all, "tenantId");
        let red = tenants.iter().filter(|it| **it == "red").count();
        tenants.dedup();
        assert_eq!(tenants, ["red", DEFAULT_TENANT], "{list}");
        assert_eq!(
            both.search(list, json!({"tenantId": "red"})).await["page"]["totalItems"],
            red,
            "{list}"
        );
    }
    for (list, id) in [
        ("process-definitions", json!({"processDefinitionId": "p", "isLatestVersion": true})),
        ("decision-definitions", json!({"decisionDefinitionId": "fee", "isLatestVersion": true})),
    ] {
        assert_eq!(
            each(&both.search(list, id).await, "tenantId"),
            [DEFAULT_TENANT, "red"],
            "{list}"
        );
    }
    for (path, filter) in [
        ("process-definitions/statistics/process-instances", json!({"processDefinitionId": "p"})),
        (
            "process-definitions/statistics/process-instances-by-version",
            json!({"processDefinitionId": "p"}),
        ),
        ("process-definitions/statistics/message-subscriptions", json!({})),
        (
            "incidents/statistics/process-instances-by-definition",
            json!({"errorHashCode": 3_493_026}),
        ),
    ] {
        // One group a page: a cursor must tell the tenants of one process id apart.
        let page = async |page: Value| {
            both.post(&format!("/v2/{path}"), json!({"filter": filter, "page": page})).await.1
        };
        let first = page(json!({"limit": 1})).await;
        let rest = page(json!({"after": first["page"]["endCursor"]})).await;
        assert_eq!(
            [each(&first, "tenantId"), each(&rest, "tenantId")],
            [[DEFAULT_TENANT], ["red"]],
            "{path}"
        );
        assert_ne!(first["items"][0]["hasMultipleVersions"], true);
    }
    let (_, flows) = both.get(&format!("/v2/process-instances/{instance}/sequence-flows")).await;
    assert_eq!(flows["items"][0]["tenantId"], "red");

    let usage = "/v2/system/usage-metrics?startTime=2000-01-01T00:00:00Z&endTime=2100-01-01T00:00:00Z&withTenants=true";
    let used =
        |count: u64| json!({"processInstances": count, "decisionInstances": count, "assignees": 1});
    let (_, all) = both.get(usage).await;
    assert_eq!(all["tenants"], json!({DEFAULT_TENANT: used(3), "red": used(1)}));
    assert_eq!([&all["processInstances"], &all["assignees"], &all["activeTenants"]], [4, 1, 2]);
    let red = Client::new(&engine, "rita", admin_of(&["red"]));
    for (_, only) in [red.get(usage).await, both.get(&format!("{usage}&tenantId=red")).await] {
        assert_eq!(
            (&only["tenants"], &only["processInstances"]),
            (&json!({"red": used(1)}), &json!(1))
        );
    }
    assert_eq!(red.get(&format!("{usage}&tenantId=blue")).await.0, 403);
    engine.broker.shutdown().await;
}
