//! Every kind of file, deployed and deleted by a real engine, over both protocols.

use tonic::Code;

use super::*;
use crate::proto::gateway_server::Gateway as _;
use crate::proto::{self, deployment::Metadata};
use crate::testing::models::DEADLOCK;
use crate::testing::real;
use crate::transport::grpc::GrpcService;

const LOST: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
    <process id="lost" isExecutable="true"><startEvent id="start"/><task id="nowhere"/></process></definitions>"#;

const FILES: [(&str, &str); 4] = [
    ("lost.bpmn", LOST),
    ("fee.dmn", include_str!("../../../../../../../models/compat/decision.dmn")),
    ("pay.form", r#"{"id": "pay", "components": []}"#),
    ("robot.rpa", r#"{"id": "robot"}"#),
];

fn multipart(files: &[(&str, &str)]) -> Request<axum::body::Body> {
    let part = |(name, content): &(&str, &str)| {
        format!(
            "--b\r\nContent-Disposition: form-data; name=\"resources\"; filename=\"{name}\"\r\n\r\n{content}\r\n"
        )
    };
    let body = files.iter().map(part).collect::<String>() + "--b--\r\n";
    Request::post("/v2/deployments")
        .header("content-type", "multipart/form-data; boundary=b")
        .body(axum::body::Body::from(body))
        .unwrap()
}

#[tokio::test]
async fn every_kind_is_listed_with_warnings_and_can_be_deleted() {
    let (gateway, broker) = real(2).await;
    let (router, grpc) = (router(gateway.clone()), GrpcService::new(gateway));
    let (status, body) = send(&router, multipart(&FILES)).await;
    assert_eq!(status, 200, "{body}");
    let entries = body["deployments"].as_array().unwrap();
    let kind = |entry: &Value| {
        let mut there = entry.as_object().unwrap().iter().filter(|(_, value)| !value.is_null());
        there.next().map(|(kind, _)| kind.clone()).unwrap()
    };
    let mut kinds: Vec<_> = entries.iter().map(kind).collect();
    kinds.dedup();
    assert_eq!(
        kinds,
        ["processDefinition", "decisionDefinition", "decisionRequirements", "form", "resource"]
    );
    let form = &entries[entries.len() - 2]["form"];
    assert_eq!(fields(form), ["formId", "version", "resourceName", "tenantId", "formKey"]);
    let resource = &entries[entries.len() - 1]["resource"];
    assert_eq!(
        fields(resource),
        ["resourceId", "resourceName", "version", "tenantId", "resourceKey"]
    );
    let warnings = body["warnings"].as_array().unwrap();
    assert_eq!(warnings.len(), 1);
    let warning = warnings[0].as_str().unwrap();
    assert!(warning.starts_with("'lost.bpmn': element `nowhere`"), "{warning}");

    // The same files again are found, not made.
    let resources = FILES.map(|(name, content)| proto::Resource {
        name: name.to_owned(),
        content: content.as_bytes().to_vec(),
    });
    let request =
        proto::DeployResourceRequest { resources: resources.to_vec(), tenant_id: String::new() };
    let answer = grpc.deploy_resource(tonic::Request::new(request)).await.unwrap().into_inner();
    assert_eq!(answer.deployments.len(), entries.len() - 1);
    assert_eq!(answer.warnings, [warning]);
    assert_eq!(answer.resources[0].resource_key.to_string(), resource["resourceKey"]);
    let Some(Metadata::Form(found)) = answer.deployments.last().unwrap().metadata.clone() else {
        panic!("the last is a form")
    };
    assert_eq!((found.form_id.as_str(), found.version), ("pay", 1));
    assert_eq!(found.form_key.to_string(), form["formKey"]);

    let graph = entries.iter().find(|entry| !entry["decisionRequirements"].is_null()).unwrap();
    for key in [
        &entries[0]["processDefinition"]["processDefinitionKey"],
        &graph["decisionRequirements"]["decisionRequirementsKey"],
        &form["formKey"],
        &resource["resourceKey"],
    ] {
        let path = format!("/v2/resources/{}/deletion", key.as_str().unwrap());
        assert_eq!(call(&router, "POST", &path, None).await.0, 200, "{path}");
        let resource_key = key.as_str().unwrap().parse().unwrap();
        let request = proto::DeleteResourceRequest { resource_key, ..Default::default() };
        let again = grpc.delete_resource(tonic::Request::new(request)).await;
        assert_eq!(again.unwrap_err().code(), Code::NotFound);
    }
    broker.shutdown().await;
}

#[tokio::test]
async fn clients_of_the_first_versions_deploy_processes() {
    let (gateway, broker) = real(1).await;
    let grpc = GrpcService::new(gateway);
    let definition = LOST.as_bytes().to_vec();
    let processes = vec![proto::ProcessRequestObject { name: "lost.bpmn".to_owned(), definition }];
    let request = tonic::Request::new(proto::DeployProcessRequest { processes });
    let deployed = grpc.deploy_process(request).await.unwrap().into_inner();
    let process = &deployed.processes[0];
    assert_eq!((process.bpmn_process_id.as_str(), process.version), ("lost", 1));
    broker.shutdown().await;
}

#[tokio::test]
async fn a_model_with_a_deadlock_is_deployed_with_a_warning() {
    let (gateway, broker) = real(1).await;
    let (router, grpc) = (router(gateway.clone()), GrpcService::new(gateway));
    let (status, body) = send(&router, multipart(&[("stuck.bpmn", DEADLOCK)])).await;
    assert_eq!(status, 200, "{body}");
    let warning = body["warnings"][0].as_str().unwrap();
    let place = "'stuck.bpmn': element `merge` (line 3, bpmn:parallelGateway): deadlock";
    assert!(warning.starts_with(place) && warning.contains("start -> split -> merge"), "{warning}");

    let resource = proto::Resource { name: "stuck.bpmn".to_owned(), content: DEADLOCK.into() };
    let request =
        proto::DeployResourceRequest { resources: vec![resource], tenant_id: String::new() };
    let answer = grpc.deploy_resource(tonic::Request::new(request)).await.unwrap().into_inner();
    assert_eq!(answer.warnings, [warning]);
    broker.shutdown().await;
}
