//! Every read route, as four kinds of callers.
//!
//! The expected responses come from unprotected gateways: over the history before another tenant was added, and over an
//! empty broker.

use super::*;
use crate::testing::real;

/// The ids of all processes, decisions, forms and files in the history.
const IDS: &[&str] = &["p", "q", "fee", "prices", "ask", "robot"];

/// What a route needs, from the REST contract.
enum Needs {
    PerResource(Vec<Permission>),
    Global(Permission),
}

/// `None` for routes that read no process data.
fn needs(route: &str) -> Option<Needs> {
    let path = route.split(' ').nth(1).unwrap();
    let segments: Vec<&str> = path.split('/').skip(2).collect();
    let permission = match segments[..] {
        ["topology" | "status" | "license" | "authentication", ..]
        | ["system", "configuration"] => return None,
        // The first has no tenant, and the second is a command. `console.rs` tests the third.
        ["global-task-listeners", ..]
        | ["process-instances", "resumption"]
        | ["api", "cluster"] => return None,
        ["system", "usage-metrics"] | ["api", "rates"] => {
            return Some(Needs::Global(permission!(System: ReadUsageMetric)));
        }
        ["jobs", "statistics", "errors"] => READ,
        ["jobs", "statistics", _] => {
            return Some(Needs::Global(permission!(System: ReadJobMetric)));
        }
        ["batch-operations" | "batch-operation-items", ..] => {
            return Some(Needs::Global(READ_BATCH));
        }
        ["api", "instances", _] => {
            let decisions = permission!(DecisionDefinition: ReadDecisionInstance);
            return Some(Needs::PerResource(vec![READ, READ_TASK, decisions]));
        }
        ["resources" | "forms", ..] => permission!(Resource: Read),
        ["process-definitions", "statistics", _]
        | ["process-definitions", _, "statistics" | "variable-names", _] => READ,
        ["process-definitions", ..] => permission!(ProcessDefinition: ReadProcessDefinition),
        ["user-tasks", ..] => READ_TASK,
        ["decision-definitions", ..] => permission!(DecisionDefinition: ReadDecisionDefinition),
        ["decision-instances", ..] => permission!(DecisionDefinition: ReadDecisionInstance),
        ["decision-requirements", ..] => permission!(DecisionRequirementsDefinition: Read),
        ["process-instances" | "element-instances" | "variables" | "jobs" | "incidents", ..]
        | ["message-subscriptions" | "correlated-message-subscriptions", "search"]
        | ["api", "csv", _] => READ,
        _ => panic!("add {route} to `needs`"),
    };
    Some(Needs::PerResource(vec![permission]))
}

/// Whether a route gets one entity by its key, and so is forbidden and not empty.
fn is_get(route: &str) -> bool {
    route.contains("Key}") && !route.starts_with("POST /v2/process-definitions")
}

async fn run(client: &Client, read: &Read) -> (u16, Value) {
    let (status, mut body) =
        client.send(read.route.split(' ').next().unwrap(), &read.uri, &read.body).await;
    if let Some(page) = body.as_object_mut() {
        // They depend on the log's length and on the time.
        page.remove("position");
        page.remove("workers");
    }
    (status, body)
}

#[tokio::test]
async fn every_route_returns_what_the_caller_may_read_and_nothing_else() {
    let (engine, mut reads) = every_read().await;
    reads.retain(|read| needs(&read.route).is_some());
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
    let on_other: Vec<_> = Permission::all().map(|it| (it, &["other"][..])).collect();
    let mut changed_by_red = 0;
    for (read, complete) in reads.iter().zip(complete) {
        assert!(complete.0 < 300, "{read:?}");
        changed_by_red += usize::from(run(&unprotected, read).await != complete);
        let missing = run(&empty, read).await;
        let (needed, is_forbidden): (Vec<(Permission, &[&str])>, bool) =
            match needs(&read.route).unwrap() {
                Needs::PerResource(all) => {
                    (all.into_iter().map(|it| (it, IDS)).collect(), is_get(&read.route))
                }
                Needs::Global(permission) => (vec![(permission, &[][..])], true),
            };
        client.grant(rights(&needed));
        assert_eq!(run(&client, read).await, complete, "with the right: {read:?}");
        client.grant(admin_of(&["blue"]));
        assert_eq!(run(&client, read).await, missing, "of another tenant: {read:?}");
        for (who, lacking) in
            [("without rights", rights(&[])), ("on another process", rights(&on_other))]
        {
            client.grant(lacking);
            let (status, body) = run(&client, read).await;
            if is_forbidden {
                let denial = json!(needed[0].0.denial(None));
                assert_eq!((status, &body["detail"]), (403, &denial), "{who}: {read:?}");
            } else {
                assert_eq!((status, body), missing, "{who}: {read:?}");
            }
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
