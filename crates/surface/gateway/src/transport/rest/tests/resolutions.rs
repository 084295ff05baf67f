//! Incident resolutions that set variables.

use skep_protocol::permission;

use super::protected::{Protected, rights};
use super::*;

/// The variable `missing` of an instance of `p`, whose incident needs it.
async fn value(server: &Protected, instance: &str) -> Value {
    server.broker.quiesce().await;
    let search = json!({"filter": {"scopeKey": instance, "name": "missing"}});
    server.admin(&format!("POST /v2/variables/search {search}")).await["items"][0]["value"].clone()
}

#[tokio::test]
async fn every_route_needs_the_right_to_update_and_audits_the_names() {
    let server = Protected::start(2).await;
    let reads = [
        (permission!(Batch: Create), "*"),
        (permission!(ProcessDefinition: ReadProcessInstance), "*"),
    ];
    let updates = |id| {
        rights(&[reads[0], reads[1], (permission!(ProcessDefinition: UpdateProcessInstance), id)])
    };
    for route in 0..3 {
        let instance = server.create("p", "1").await;
        let of_instance = json!({"processInstanceKey": instance});
        let incident = server.find("incidents", of_instance.clone(), "incidentKey").await;
        let variables = r#""variables": {"missing": "secret", "id": 9007199254740993}"#;
        let request = match route {
            0 => format!("POST /v2/incidents/{incident}/resolution {{{variables}}}"),
            1 => {
                format!("POST /v2/process-instances/{instance}/incident-resolution {{{variables}}}")
            }
            _ => format!(
                r#"POST /v2/process-instances/incident-resolution {{"filter": {of_instance}, {variables}}}"#
            ),
        };
        assert_eq!(server.with(rights(&reads), &request).await.0, 403, "{request}");
        // A batch operation selects nothing in this case.
        assert_eq!(server.with(updates("a"), &request).await.0, if route == 2 { 200 } else { 403 });
        assert_eq!(value(&server, &instance).await, Value::Null);

        let (status, problem) =
            server.with(updates("p"), &request.replace(variables, r#""variables": [1]"#)).await;
        assert_eq!(status, 400);
        assert!(
            problem["detail"].as_str().unwrap().contains("variables as a JSON object"),
            "{problem}"
        );
        assert!(server.with(updates("p"), &request).await.0 < 300, "{request}");
        assert_eq!(value(&server, &instance).await, "\"secret\"");
        assert_eq!(
            server
                .find(
                    "jobs",
                    json!({"processInstanceKey": instance, "elementId": "broken"}),
                    "type"
                )
                .await,
            "secret"
        );
        assert_eq!(
            server.find("variables", json!({"scopeKey": instance, "name": "id"}), "value").await,
            "9007199254740993"
        );
    }
    let search = json!({"filter": {"actorId": "ada", "result": "SUCCESS"}});
    let log = server.admin(&format!("POST /v2/audit-logs/search {search}")).await;
    let entries = log["items"].as_array().unwrap().iter();
    let mut descriptions: Vec<_> =
        entries.map(|it| it["entityDescription"].as_str().unwrap()).collect();
    descriptions.sort_unstable();
    let names = "with variables missing, id";
    let batch = |items| format!("{items} items, {names}");
    // The single resolution, and the item of each batch operation that has one.
    assert_eq!(descriptions, [&batch(0), &batch(1), &batch(1), names, names, names]);
    assert!(!log.to_string().contains("secret"), "{log}");
    server.broker.shutdown().await;
}
