//! Long lists, comparisons and paths in filters, and keys that name nothing.

use super::engine::Engine;
use super::*;
use crate::limits::{FILTER_ALTERNATIVES_MAX, FILTER_CONDITIONS_MAX, FILTER_VALUES_MAX};
use crate::search_proto::SearchRequest;
use crate::search_proto::search_server::Search as _;

const PROCESS: &str = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="check"/>
    <userTask id="check"><extensionElements><zeebe:userTask/></extensionElements></userTask></process>"#;

/// The business ids of what a filter finds.
async fn found(engine: &Engine, list: &str, filter: Value) -> String {
    let (status, found) =
        engine.post(&format!("/v2/{list}/search"), json!({"filter": filter})).await;
    assert_eq!(status, 200, "{found}");
    business_ids(&found)
}

fn business_ids(found: &Value) -> String {
    found["items"].as_array().unwrap().iter().map(|it| it["businessId"].as_str().unwrap()).collect()
}

async fn refusal(engine: &Engine, filter: Value) -> String {
    let (status, problem) =
        engine.post("/v2/process-instances/search", json!({"filter": filter})).await;
    assert_eq!(status, 400, "{problem}");
    problem["detail"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn variables_are_compared_by_value_and_found_by_path() {
    let engine = Engine::with(PROCESS).await;
    for (id, variables) in [
        ("a", json!({"amount": 9, "customer": {"id": "C7", "age": 30}, "due": "2026-01-31"})),
        ("b", json!({"amount": 10.0, "customer": {"id": "C8"}, "items": [{"sku": 1}, {"sku": 2}]})),
        ("c", json!({"amount": 100, "customer.id": "C7", "due": "2026-02-01", "order.id": 5})),
        ("d", json!({"amount": "12.50", "customer": "C7"})),
        ("e", json!({"amount": null})),
        ("f", json!({})),
    ] {
        engine.create(json!({"businessId": id, "variables": variables})).await;
    }
    for (name, value, expected) in [
        ("amount", json!({"$gte": "10"}), "bcd"),
        ("amount", json!({"$gt": 10}), "cd"),
        ("amount", json!({"$lt": "10"}), "a"),
        ("amount", json!({"$gt": "9", "$lte": "1e1"}), "b"),
        ("amount", json!("10"), "b"),
        ("amount", json!("100.0"), "c"),
        ("amount", json!({"$neq": "10"}), "acdef"),
        ("due", json!({"$lt": "\"2026-02-01\""}), "a"),
        ("customer.id", json!("\"C7\""), "ac"),
        ("customer.id", json!({"$in": ["\"C9\"", "\"C8\"", "\"C1\""]}), "b"),
        ("customer.id", json!({"$neq": "\"C7\""}), "bdef"),
        ("customer.id", json!({"$like": "*C*"}), "abc"),
        ("customer.id", json!({"$exists": false}), "def"),
        ("customer.age", json!({"$gte": "18"}), "a"),
        ("items.sku", json!("2"), "b"),
        ("items.0.sku", json!("2"), ""),
        ("order.id", json!("5"), "c"),
        ("order.id", json!({"$gt": "4"}), "c"),
    ] {
        let variables = json!([{"name": name, "value": value}]);
        assert_eq!(
            found(&engine, "process-instances", json!({"variables": variables})).await,
            expected,
            "{variables}"
        );
        let filter = json!({"processInstanceVariables": variables});
        assert_eq!(found(&engine, "user-tasks", filter.clone()).await, expected, "{variables}");
        // The CLI lists open tasks from the state of the partitions.
        let query = json!({"filter": filter}).to_string();
        let request =
            SearchRequest { entity: "user-tasks".to_owned(), query, ..SearchRequest::default() };
        let service = crate::transport::grpc::SearchService::new(engine.gateway.clone());
        let answer =
            service.search(tonic::Request::new(request)).await.unwrap().into_inner().answer;
        assert_eq!(business_ids(&serde_json::from_str(&answer).unwrap()), expected, "{variables}");
    }
    let both =
        json!([{"name": "amount", "value": "9"}, {"name": "due", "value": "\"2026-01-31\""}]);
    assert_eq!(found(&engine, "process-instances", json!({"variables": both})).await, "a");
    let large = json!({"filter": {"variables": [{"name": "amount", "value": {"$gte": "10"}}]}});
    let (_, operation) = engine.post("/v2/process-instances/suspension", large).await;
    assert_eq!(
        found(
            &engine,
            "process-instances",
            json!({"batchOperationKey": operation["batchOperationKey"]})
        )
        .await,
        "bcd"
    );

    for (variable, cause) in [
        (json!({"name": "amount", "value": {"$gte": "ten"}}), "a number or a string as JSON"),
        (json!({"name": "amount", "value": {"$lt": true}}), "a number or a string as JSON"),
        (json!({"name": "amount", "value": {"$between": "1"}}), "no operator"),
        (json!({"name": "amount", "value": {}}), "name and value"),
        (json!({"name": "customer", "path": "id", "value": "1"}), "unknown field 'path'"),
    ] {
        let detail = refusal(&engine, json!({"variables": [variable]})).await;
        assert!(detail.contains(cause), "{detail}");
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn long_lists_work_up_to_their_limits() {
    let engine = Engine::with(PROCESS).await;
    // Lifts the time limit, which a busy machine may exceed.
    let _ = engine.view.query_steps();
    let odd = "a\0'\"\\";
    let path =
        engine.create(json!({"businessId": odd, "variables": {"id": 7, "in": {"id": 7}}})).await;
    engine.create(json!({"businessId": "a", "variables": {"id": -1}})).await;
    let key: u64 = path.rsplit('/').next().unwrap().parse().unwrap();
    let numbers = |count: usize| (0..count).map(|it| it.to_string()).collect::<Vec<_>>();
    let and = |count: usize, one: String| [numbers(count - 1), vec![one]].concat();
    let keys = and(FILTER_VALUES_MAX, key.to_string());
    let each = |count: usize, one: &dyn Fn(String) -> Value| {
        and(count, key.to_string()).into_iter().map(one).collect::<Value>()
    };
    let by_key = |key| json!({"processInstanceKey": key});
    // Nothing is common to them, so each is a part of the query.
    let by_three = |key: String| json!({"processInstanceKey": key, "businessId": {"$neq": key}, "elementId": {"$in": ["check", key]}});
    let by_variable = |id| json!({"variables": [{"name": "in.id", "value": id}]});
    let by_pattern =
        |id| json!({"variables": [{"name": "id", "value": {"$like": format!("{id}*")}}]});
    for (filter, expected) in [
        (json!({"processInstanceKey": {"$in": keys}}), odd),
        (json!({"processInstanceKey": {"$notIn": keys}}), "a"),
        (json!({"businessId": {"$in": and(FILTER_VALUES_MAX, odd.to_owned())}}), odd),
        (json!({"variables": [{"name": "id", "value": {"$in": numbers(FILTER_VALUES_MAX)}}]}), odd),
        (json!({"variables": [{"name": "id", "value": {"$notIn": numbers(1_000)}}]}), "a"),
        (json!({"$or": each(FILTER_ALTERNATIVES_MAX, &by_key)}), odd),
        (json!({"$or": each(FILTER_ALTERNATIVES_MAX, &by_three)}), odd),
        (json!({"$or": each(FILTER_ALTERNATIVES_MAX, &by_variable)}), odd),
        (json!({"$or": each(FILTER_ALTERNATIVES_MAX, &by_pattern)}), odd),
        (json!({"tags": numbers(FILTER_CONDITIONS_MAX)}), ""),
    ] {
        assert_eq!(found(&engine, "process-instances", filter).await, expected);
    }
    let (_, variables) = engine
        .post("/v2/variables/search", json!({"filter": {"processInstanceKey": {"$in": keys}}}))
        .await;
    assert_eq!(variables["page"]["totalItems"], 2, "{variables}");
    for (filter, cause) in [
        (json!({"businessId": {"$in": ["a"], "$notIn": keys}}), "at most 100000 values"),
        (json!({"$or": each(FILTER_ALTERNATIVES_MAX + 1, &by_key)}), "at most 1000 alternatives"),
        (json!({"tags": numbers(FILTER_CONDITIONS_MAX + 1)}), "at most 3000 conditions"),
    ] {
        let detail = refusal(&engine, filter).await;
        assert!(detail.contains(cause) && detail.contains("several requests"), "{detail}");
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn element_filters_hold_for_one_element_across_alternatives() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"businessId": "a"})).await;
    let waits = json!([{"elementInstanceState": "ACTIVE"}, {"hasElementInstanceIncident": true}]);
    for (element, expected) in [("check", "a"), ("start", "")] {
        assert_eq!(
            found(&engine, "process-instances", json!({"elementId": element, "$or": waits})).await,
            expected
        );
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn keys_that_name_nothing_have_the_status_of_the_contract() {
    let engine = Engine::with(PROCESS).await;
    let instance = engine.create(json!({})).await;
    let uuid = "6f1c1f0e-52d4-4a0b-9d55-0c7a3e8b2a11";
    for (path, filter) in [
        ("process-definitions/-1/statistics/element-instances", json!({})),
        ("process-definitions/0/statistics/element-instances", json!({})),
        ("process-instances/search", json!({"batchOperationKey": uuid})),
        ("process-instances/search", json!({"batchOperationId": {"$like": "22*"}})),
        ("batch-operations/search", json!({"batchOperationKey": uuid})),
        ("batch-operation-items/search", json!({"batchOperationKey": {"$in": [uuid]}})),
        (
            &format!("element-instances/{}/incidents/search", instance.rsplit('/').next().unwrap()),
            json!({}),
        ),
    ] {
        let (status, found) = engine.post(&format!("/v2/{path}"), json!({"filter": filter})).await;
        assert_eq!((status, &found["items"]), (200, &json!([])), "{path}: {found}");
    }
    for path in [
        "process-instances/2251799813999999/incident-resolution",
        "process-instances/2251799813999999/incidents/search",
        "element-instances/2251799813999999/incidents/search",
        &format!("batch-operations/{uuid}/cancellation"),
    ] {
        assert_eq!(engine.post(&format!("/v2/{path}"), json!({})).await.0, 404, "{path}");
    }
    let waits =
        call(&engine.router, "GET", "/v2/process-instances/-1/statistics/wait-states", None).await;
    assert_eq!(waits, (StatusCode::OK, json!({"items": []})));
    let listener = json!({"id": "a b!", "type": "heard", "eventTypes": ["creating"]});
    assert_eq!(engine.post("/v2/global-task-listeners", listener).await.0, 400);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_decision_without_a_process_has_the_key_minus_one() {
    let decision = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="prices" name="Prices"
        namespace="tests"><decision id="fee" name="Fee"><literalExpression><text>10</text></literalExpression></decision>
        </definitions>"#;
    let engine = Engine::with_files(PROCESS, &[("fee.dmn", decision)]).await;
    engine
        .post("/v2/decision-definitions/evaluation", json!({"decisionDefinitionId": "fee"}))
        .await;
    for name in ["processDefinitionKey", "processInstanceKey", "elementInstanceKey"] {
        for wanted in [json!("-1"), json!({"$exists": false})] {
            let (_, found) = engine
                .post("/v2/decision-instances/search", json!({"filter": {name: wanted}}))
                .await;
            assert_eq!(found["items"][0][name], "-1", "{wanted}: {found}");
        }
    }
    engine.broker.shutdown().await;
}
