//! Searches and lookups of process instances and element instances.

use super::incidents::{create, start};
use super::*;

/// The names of an object's fields, by the alphabet.
fn sorted(object: &Value) -> Vec<&str> {
    let mut names = fields(object);
    names.sort_unstable();
    names
}

#[tokio::test]
async fn an_instance_reports_its_active_elements() {
    let (router, broker) = start().await;
    let instance = create(&router).await;
    create(&router).await;
    let path = format!("/v2/process-instances/{}", instance.as_str().unwrap());
    let (status, found) = call(&router, "GET", &path, None).await;
    assert_eq!(status, 200, "{found}");
    assert_eq!(
        sorted(&found),
        [
            "businessId",
            "endDate",
            "hasIncident",
            "parentElementInstanceKey",
            "parentProcessInstanceKey",
            "processDefinitionId",
            "processDefinitionKey",
            "processDefinitionName",
            "processDefinitionVersion",
            "processDefinitionVersionTag",
            "processInstanceKey",
            "rootProcessInstanceKey",
            "startDate",
            "state",
            "suspendedDate",
            "tags",
            "tenantId",
        ]
    );
    assert_eq!(
        (&found["state"], &found["hasIncident"], &found["processInstanceKey"]),
        (&json!("ACTIVE"), &json!(true), &instance)
    );

    let body = json!({"filter": {"processInstanceKey": instance, "state": "ACTIVE"}});
    let (status, found) = call(&router, "POST", "/v2/element-instances/search", Some(body)).await;
    let [element] = found["items"].as_array().unwrap().as_slice() else { panic!("{found}") };
    assert_eq!(status, 200);
    assert_eq!(
        sorted(element),
        [
            "elementId",
            "elementInstanceKey",
            "elementInstanceScopeKey",
            "elementName",
            "endDate",
            "hasIncident",
            "incidentKey",
            "processDefinitionId",
            "processDefinitionKey",
            "processInstanceKey",
            "rootProcessInstanceKey",
            "startDate",
            "state",
            "tenantId",
            "type",
        ]
    );
    assert_eq!(
        (&element["elementId"], &element["elementName"], &element["type"], &element["hasIncident"]),
        (&json!("large"), &json!("Large?"), &json!("EXCLUSIVE_GATEWAY"), &json!(true))
    );
    let of_element =
        format!("/v2/element-instances/{}", element["elementInstanceKey"].as_str().unwrap());
    assert_eq!(call(&router, "GET", &of_element, None).await, (StatusCode::OK, element.clone()));

    for (filter, count) in [
        (json!({"state": "ACTIVE", "hasIncident": true}), 2),
        (json!({"state": "SUSPENDED"}), 0),
        (json!({"processDefinitionName": {"$like": "ord*"}, "processDefinitionVersion": 1}), 2),
        (json!({"processInstanceKey": {"$in": [instance]}, "parentProcessInstanceKey": null}), 1),
        (json!({"variables": [{"name": "total", "value": "1"}]}), 0),
        (json!({"variables": [{"name": "total", "value": {"$exists": false}}]}), 2),
    ] {
        let body = json!({"filter": filter, "sort": [{"field": "startDate", "order": "DESC"}]});
        let (_, found) = call(&router, "POST", "/v2/process-instances/search", Some(body)).await;
        assert_eq!(found["page"]["totalItems"], count, "{filter}: {found}");
    }

    assert_eq!(call(&router, "POST", &format!("{path}/cancellation"), None).await.0, 204);
    for path in [path, of_element] {
        let (status, ended) = call(&router, "GET", &path, None).await;
        assert_eq!((status, &ended["state"]), (StatusCode::OK, &json!("TERMINATED")), "{ended}");
        assert!(ended["endDate"].is_string() && ended["hasIncident"] == false, "{ended}");
    }
    let (status, problem) =
        call(&router, "GET", "/v2/process-instances/2251799813999999", None).await;
    assert_eq!(status, 404);
    assert!(problem["detail"].as_str().unwrap().contains("a process instance"), "{problem}");
    broker.shutdown().await;
}

#[tokio::test]
async fn element_instances_name_their_scope() {
    let engine = engine::Engine::with(
        r#"<process id="p" isExecutable="true"><startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="each"/>
        <task id="each"><multiInstanceLoopCharacteristics><extensionElements>
            <zeebe:loopCharacteristics inputCollection="=[1, 2]"/></extensionElements></multiInstanceLoopCharacteristics>
        </task></process>"#,
    )
    .await;
    engine.create(json!({})).await;
    let (_, found) = engine.post("/v2/element-instances/search", json!({})).await;
    let items = found["items"].as_array().unwrap();
    assert_eq!(items[1]["type"], "MULTI_INSTANCE_BODY");
    let (root, body) = (&items[0]["processInstanceKey"], &items[1]["elementInstanceKey"]);
    let scopes: Vec<_> = items.iter().map(|it| &it["elementInstanceScopeKey"]).collect();
    assert_eq!(scopes, [root, root, body, body]);
    engine.broker.shutdown().await;
}
