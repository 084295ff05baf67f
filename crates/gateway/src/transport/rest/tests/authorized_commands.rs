//! Every command as an anonymous caller, without its rights, from another tenant, and with exactly its rights.

use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::permission;
use tonic::Code;

use super::protected::{Protected, grpc_request, one_task, rights, send_line};
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;

const CREATE: Permission = permission!(ProcessDefinition: CreateProcessInstance);
const UPDATE: Permission = permission!(ProcessDefinition: UpdateProcessInstance);
const MODIFY: Permission = permission!(ProcessDefinition: ModifyProcessInstance);
const SUSPEND: Permission = permission!(ProcessDefinition: SuspendProcessInstance);
const EVALUATE: Permission = permission!(DecisionDefinition: CreateDecisionInstance);
const UPDATE_TASK: Permission = permission!(ProcessDefinition: UpdateUserTask);
const CLAIM_TASK: Permission = permission!(ProcessDefinition: ClaimUserTask);

/// The subject whose key replaces `KEY`, the request, and the permissions that it needs.
type Case = (&'static str, &'static str, &'static [(Permission, &'static str)]);

/// `TENANT` is the caller's tenant, and `TARGET` the definition of `b`. Deletions come last.
#[rustfmt::skip]
const COMMANDS: &[Case] = &[
    ("", r#"POST /v2/process-instances {"processDefinitionId":"a"}"#, &[(CREATE, "a")]),
    ("", r#"POST /v2/process-instances {"processDefinitionId":"quick","awaitCompletion":true}"#, &[(CREATE, "quick")]),
    ("a", r#"POST /v2/process-instances {"processDefinitionKey":"KEY","tenantId":"TENANT"}"#, &[(CREATE, "a")]),
    ("instance", "POST /v2/process-instances/KEY/cancellation {}", &[(permission!(ProcessDefinition: CancelProcessInstance), "p")]),
    ("instance", "POST /v2/process-instances/KEY/suspension {}", &[(SUSPEND, "p")]),
    ("suspended", "POST /v2/process-instances/KEY/resumption {}", &[(SUSPEND, "p")]),
    ("ended", "POST /v2/process-instances/KEY/deletion {}", &[(permission!(ProcessDefinition: DeleteProcessInstance), "quick")]),
    ("instance", r#"POST /v2/process-instances/KEY/business-id-assignment {"businessId":"b"}"#, &[(UPDATE, "p")]),
    ("instance", r#"POST /v2/process-instances/KEY/modification {"activateInstructions":[{"elementId":"job"}]}"#, &[(MODIFY, "p")]),
    ("instance", r#"POST /v2/process-instances/KEY/modification?dryRun=true {"activateInstructions":[{"elementId":"job"}]}"#, &[(MODIFY, "p")]),
    ("simple", r#"POST /v2/process-instances/KEY/migration {"targetProcessDefinitionKey":"TARGET","mappingInstructions":[{"sourceElementId":"work","targetElementId":"work"}]}"#, &[(UPDATE, "a"), (UPDATE, "b")]),
    ("simple", r#"POST /v2/process-instances/KEY/migration?dryRun=true {"targetProcessDefinitionKey":"TARGET","mappingInstructions":[{"sourceElementId":"work","targetElementId":"work"}]}"#, &[(UPDATE, "a"), (UPDATE, "b")]),
    ("instance", r#"PUT /v2/element-instances/KEY/variables {"variables":{"x":1}}"#, &[(UPDATE, "p")]),
    ("choice", r#"POST /v2/element-instances/ad-hoc-activities/KEY/activation {"elements":[{"elementId":"option"}]}"#, &[(UPDATE, "p")]),
    ("incident", "POST /v2/incidents/KEY/resolution {}", &[(UPDATE, "p")]),
    ("job", "POST /v2/jobs/KEY/completion {}", &[(UPDATE, "p")]),
    ("job", r#"POST /v2/jobs/KEY/failure {"retries":1}"#, &[(UPDATE, "p")]),
    ("job", r#"POST /v2/jobs/KEY/error {"errorCode":"e"}"#, &[(UPDATE, "p")]),
    ("job", r#"PATCH /v2/jobs/KEY {"changeset":{"retries":2}}"#, &[(UPDATE, "p")]),
    ("task", "POST /v2/user-tasks/KEY/completion {}", &[(permission!(ProcessDefinition: CompleteUserTask), "p")]),
    ("task", "POST /v2/user-tasks/KEY/completion {}", &[(UPDATE_TASK, "p")]),
    ("task", "POST /v2/user-tasks/KEY/completion {}", &[(permission!(UserTask: Complete), "candidateGroups")]),
    ("task", r#"POST /v2/user-tasks/KEY/assignment {"assignee":"ada","allowOverride":false}"#, &[(CLAIM_TASK, "p")]),
    ("task", r#"POST /v2/user-tasks/KEY/assignment {"assignee":"ada","allowOverride":false}"#, &[(permission!(UserTask: Claim), "candidateGroups")]),
    ("task", r#"POST /v2/user-tasks/KEY/assignment {"assignee":"ben"}"#, &[(UPDATE_TASK, "p")]),
    ("task", "DELETE /v2/user-tasks/KEY/assignee", &[(UPDATE_TASK, "p")]),
    ("task", r#"PATCH /v2/user-tasks/KEY {"changeset":{"priority":1}}"#, &[(permission!(UserTask: Update), "candidateGroups")]),
    ("", r#"POST /v2/decision-definitions/evaluation {"decisionDefinitionId":"fee"}"#, &[(EVALUATE, "fee")]),
    ("decision", r#"POST /v2/decision-definitions/evaluation {"decisionDefinitionKey":"KEY","tenantId":"TENANT"}"#, &[(EVALUATE, "fee")]),
    ("", r#"POST /v2/messages/publication {"name":"paid","correlationKey":"none"}"#, &[(permission!(Message: Create), "paid")]),
    ("", r#"POST /v2/messages/correlation {"name":"paid","correlationKey":"payer"}"#, &[(UPDATE, "p")]),
    ("", r#"POST /v2/messages/correlation {"name":"order"}"#, &[(CREATE, "triggered")]),
    ("", r#"POST /v2/signals/broadcast {"signalName":"other"}"#, &[(UPDATE, "*")]),
    ("", r#"POST /v2/signals/broadcast {"signalName":"alarm"}"#, &[(UPDATE, "*"), (CREATE, "triggered")]),
    ("", r#"POST /v2/conditionals/evaluation {"variables":{"cold":true}}"#, &[(CREATE, "triggered")]),
    ("triggered", r#"POST /v2/conditionals/evaluation {"variables":{},"processDefinitionKey":"KEY","tenantId":"TENANT"}"#, &[(CREATE, "triggered")]),
    ("global", r#"POST /v2/global-task-listeners {"id":"l","type":"l","eventTypes":["all"]}"#, &[(permission!(GlobalListener: CreateTaskListener), "*")]),
    ("global", r#"PUT /v2/global-task-listeners/l {"type":"m","eventTypes":["all"]}"#, &[(permission!(GlobalListener: UpdateTaskListener), "*")]),
    ("global", "DELETE /v2/global-task-listeners/l", &[(permission!(GlobalListener: DeleteTaskListener), "*")]),
    ("global", r#"PUT /v2/clock {"timestamp":4000000000000}"#, &[(permission!(System: Update), "*")]),
    ("global", "POST /v2/clock/reset", &[(permission!(System: Update), "*")]),
    ("a", "POST /v2/resources/KEY/deletion {}", &[(permission!(Resource: DeleteProcess), "a")]),
    ("graph", "POST /v2/resources/KEY/deletion {}", &[(permission!(Resource: DeleteDrd), "fees")]),
    ("file", "POST /v2/resources/KEY/deletion {}", &[(permission!(Resource: DeleteResource), "notes.txt")]),
];

async fn definition(server: &Protected, id: &str) -> String {
    server
        .find("process-definitions", json!({"processDefinitionId": id}), "processDefinitionKey")
        .await
}

/// The key of a subject, in a new instance if it belongs to one.
async fn key_of(server: &Protected, subject: &str) -> String {
    let (list, field) = match subject {
        "" | "global" => return String::new(),
        "a" | "triggered" => return definition(server, subject).await,
        "decision" => {
            return server.find("decision-definitions", json!({}), "decisionDefinitionKey").await;
        }
        "graph" => {
            return server
                .find("decision-requirements", json!({}), "decisionRequirementsKey")
                .await;
        }
        "file" => return server.find("resources", json!({}), "resourceKey").await,
        "instance" => return server.create("p", "id").await,
        "simple" => return server.create("a", "id").await,
        "ended" => return server.create("quick", "id").await,
        "suspended" => {
            let key = server.create("p", "id").await;
            server.admin(&format!("POST /v2/process-instances/{key}/suspension {{}}")).await;
            return key;
        }
        "job" => ("jobs", "jobKey"),
        "task" => ("user-tasks", "userTaskKey"),
        "incident" => ("incidents", "incidentKey"),
        _ => ("element-instances", "elementInstanceKey"),
    };
    let mut filter = json!({"processInstanceKey": server.create("p", "id").await});
    if list == "element-instances" {
        filter["elementId"] = json!(subject);
    }
    server.find(list, filter, field).await
}

#[tokio::test]
async fn every_command_needs_a_login_its_tenant_and_exactly_its_permissions() {
    let server = Protected::start(1).await;
    let target = definition(&server, "b").await;
    server.create("p", "payer").await;
    let unknown = key::compose(1, 1_000_000).to_string();
    for (subject, template, needs) in COMMANDS {
        let key = key_of(&server, subject).await;
        let fill = |key, tenant| {
            template.replace("KEY", key).replace("TARGET", &target).replace("TENANT", tenant)
        };
        let line = fill(&key, "<default>");
        assert_eq!(server.send(None, &line).await.0, 401, "{line}");

        // No right at all, and each needed one on the wrong resource.
        let misplaced = (0..needs.len()).map(|at| {
            let mut needs = needs.to_vec();
            needs[at].1 = "another";
            needs
        });
        for granted in misplaced.chain([Vec::new()]) {
            let (status, problem) = server.with(rights(&granted), &line).await;
            assert_eq!(status, 403, "{line} with {granted:?}: {problem}");
            let detail = problem["detail"].as_str().unwrap();
            assert!(
                detail.contains("Insufficient permissions to perform operation"),
                "{line}: {detail}"
            );
            assert!(
                key.is_empty() || !detail.contains("identifiers"),
                "{line} reveals an id: {detail}"
            );
        }

        let stranger = Rights { tenants: Ids::from_iter(["red"]), ..Rights::unrestricted() };
        if subject.is_empty() {
            assert_eq!(server.with(stranger, &line).await.0, 403, "{line}");
        } else if *subject != "global" {
            let foreign = server.with(stranger.clone(), &fill(&key, "red")).await;
            let missing = server.with(stranger, &fill(&unknown, "red")).await;
            assert_eq!(foreign.0, 404, "{line}: {}", foreign.1);
            assert_eq!(foreign.1.to_string().replace(&key, &unknown), missing.1.to_string());
            let unprotected = send_line(&server.open, None, &fill(&unknown, "<default>")).await;
            let detail = unprotected.1["detail"].as_str().unwrap();
            assert!(
                detail.ends_with(missing.1["detail"].as_str().unwrap()),
                "{detail}, {}",
                missing.1
            );
        }

        let (status, body) = server.with(rights(needs), &line).await;
        assert!(status < 300, "{line}: {body}");
    }
}

#[tokio::test]
async fn deploying_and_deleting_a_form_over_grpc_need_their_permissions() {
    let server = Protected::start(1).await;
    let deploy = async |rights| {
        server.identity.grant("ada", rights);
        let form = r#"{"id": "second", "type": "default", "components": []}"#;
        let resources = [("c.form", form.to_owned()), ("c.bpmn", one_task("c"))];
        let resources = resources
            .map(|(name, text)| proto::Resource { name: name.to_owned(), content: text.into() });
        let request =
            proto::DeployResourceRequest { resources: resources.into(), tenant_id: String::new() };
        server
            .grpc
            .deploy_resource(grpc_request("ada", request))
            .await
            .map_err(|status| status.code())
    };
    let create = permission!(Resource: Create);
    assert_eq!(deploy(rights(&[(create, "c")])).await.err(), Some(Code::PermissionDenied));
    let stranger = Rights { tenants: Ids::from_iter(["red"]), ..Rights::unrestricted() };
    assert_eq!(deploy(stranger).await.err(), Some(Code::PermissionDenied));
    let deployed = deploy(rights(&[(create, "*")])).await.unwrap().into_inner().deployments;
    let key = deployed.into_iter().find_map(|it| match it.metadata? {
        proto::deployment::Metadata::Form(form) => Some(form.form_key),
        _ => None,
    });
    let line = format!("POST /v2/resources/{}/deletion {{}}", key.unwrap());
    assert_eq!(
        server.with(rights(&[(permission!(Resource: DeleteProcess), "*")]), &line).await.0,
        403
    );
    assert_eq!(
        server.with(rights(&[(permission!(Resource: DeleteForm), "second")]), &line).await.0,
        200
    );
}

#[tokio::test]
async fn a_claim_takes_only_a_free_task_and_only_for_the_caller() {
    let server = Protected::start(1).await;
    let path = format!("POST /v2/user-tasks/{}/assignment", key_of(&server, "task").await);
    let assign = async |body: Value| {
        server.with(rights(&[(CLAIM_TASK, "p")]), &format!("{path} {body}")).await.0
    };
    assert_eq!(assign(json!({"assignee": "ben", "allowOverride": false})).await, 403);
    server.admin(&format!("{path} {}", json!({"assignee": "ben"}))).await;
    assert_eq!(assign(json!({"assignee": "ada"})).await, 403);
    assert_eq!(assign(json!({"assignee": "ada", "allowOverride": false})).await, 409);
}

#[tokio::test]
async fn a_repeated_creation_is_authorized_again() {
    let server = Protected::start(1).await;
    let line = r#"POST /v2/process-instances {"processDefinitionId":"a","operationReference":7}"#;
    let first = server.with(rights(&[(CREATE, "a")]), line).await;
    assert_eq!(server.with(rights(&[]), line).await.0, 403);
    assert_eq!(server.with(rights(&[(CREATE, "a")]), line).await, first);
}

#[tokio::test]
async fn the_timeout_of_a_result_shows_an_incident_only_to_its_readers() {
    let server = Protected::start(1).await;
    let line = r#"POST /v2/process-instances {"processDefinitionId":"p","variables":{"id":"id"},"awaitCompletion":true,"requestTimeout":200}"#;
    let (status, problem) = server.with(rights(&[(CREATE, "p")]), line).await;
    assert!(status == 504 && !problem.to_string().contains("broken"), "{problem}");
}

#[tokio::test]
async fn a_correlation_across_partitions_needs_no_further_rights() {
    let server = Protected::start(3).await;
    // Consecutive instances are on different partitions, and a subscription is on that of its correlation key.
    for _ in 0..3 {
        let key = server.create("p", "id").await;
        let publish = r#"POST /v2/messages/publication {"name":"paid","correlationKey":"id","timeToLive":60000}"#;
        assert_eq!(
            server.with(rights(&[(permission!(Message: Create), "paid")]), publish).await.0,
            200
        );
        let filter = json!({"filter": {"processInstanceKey": key, "elementId": "wait", "state": "COMPLETED"}});
        let search = format!("POST /v2/element-instances/search {filter}");
        while server.admin(&search).await["items"][0].is_null() {
            tokio::task::yield_now().await;
        }
    }
}

#[tokio::test]
async fn the_rate_limit_rejects_new_work_and_never_a_completion() {
    let server = Protected::start(1).await;
    let job = key_of(&server, "job").await;
    server.gateway.limit_tenant_rates("1".parse().unwrap());
    let publish = r#"POST /v2/messages/publication {"name":"other"}"#;
    let results =
        futures::future::join_all((0..50).map(|_| server.send(Some("admin"), publish))).await;
    let (status, problem) = results.iter().find(|(status, _)| *status != 200).unwrap();
    assert_eq!((*status, &problem["title"]), (503, &json!("RESOURCE_EXHAUSTED")));
    assert_eq!(results[0].0, 200);
    server.admin(&format!("POST /v2/jobs/{job}/completion {{}}")).await;
    server.admin(r#"POST /v2/messages/publication {"name":"other","tenantId":"red"}"#).await;
}
