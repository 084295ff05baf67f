//! Both protocols over a real engine, for tests that need what it decides.

use futures::StreamExt;
use skep_node::RunningNode;
use skep_view::{DatabaseLocation, View};

use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;
pub(super) use crate::testing::models::model;
use crate::testing::real_with;
use crate::transport::grpc::GrpcService;

pub(super) struct Engine {
    pub(super) gateway: Gateway,
    pub(super) router: Router,
    pub(super) grpc: GrpcService,
    pub(super) broker: RunningNode,
    pub(super) view: View,
}

impl Engine {
    /// With the process `p` of this model.
    pub(super) async fn with(process: &str) -> Self {
        Self::with_files(process, &[]).await
    }

    /// The same with further files, by name and content.
    pub(super) async fn with_files(process: &str, files: &[(&str, &str)]) -> Self {
        Self::with_partitions(1, process, files).await
    }

    /// The same with several partitions.
    pub(super) async fn with_partitions(count: u32, process: &str, files: &[(&str, &str)]) -> Self {
        let view = View::new(DatabaseLocation::Memory);
        let (gateway, broker) = real_with(count, view.clone()).await;
        let (router, grpc) = (router(gateway.clone()), GrpcService::new(gateway.clone()));
        let model = model(process);
        let resource = |(name, content): (&str, &str)| proto::Resource {
            name: name.to_owned(),
            content: content.into(),
        };
        let resources = files.iter().copied().chain([("p.bpmn", &*model)]).map(resource).collect();
        let request = proto::DeployResourceRequest { resources, tenant_id: String::new() };
        grpc.deploy_resource(tonic::Request::new(request)).await.unwrap();
        Self { gateway, router, grpc, broker, view }
    }

    pub(super) async fn post(&self, path: &str, body: Value) -> (u16, Value) {
        let (status, answer) = call(&self.router, "POST", path, Some(body)).await;
        (status.as_u16(), answer)
    }

    /// Creates an instance; gives its path.
    pub(super) async fn create(&self, mut body: Value) -> String {
        body["processDefinitionId"] = json!("p");
        let (status, created) = self.post("/v2/process-instances", body).await;
        assert_eq!(status, 200, "{created}");
        format!("/v2/process-instances/{}", created["processInstanceKey"].as_str().unwrap())
    }

    /// The next job of a type, and its path.
    pub(super) async fn job(&self, job_type: &str, with_lease: bool) -> (Value, String) {
        let body = json!({
            "type": job_type, "timeout": 60_000, "maxJobsToActivate": 1, "withLease": with_lease,
        });
        let (status, mut answer) = self.post("/v2/jobs/activation", body).await;
        assert_eq!(status, 200, "{answer}");
        let job = answer["jobs"][0].take();
        let path = format!("/v2/jobs/{}", job["jobKey"].as_str().expect("a job"));
        (job, path)
    }

    /// Whether a job of a type waits for a worker; if so, it is taken.
    pub(super) async fn has_job(&self, job_type: &str) -> bool {
        let body = json!({
            "type": job_type, "timeout": 60_000, "maxJobsToActivate": 1, "requestTimeout": -1,
        });
        let (_, answer) = self.post("/v2/jobs/activation", body).await;
        !answer["jobs"].as_array().unwrap().is_empty()
    }

    /// The next job of a type over gRPC.
    pub(super) async fn grpc_job(&self, job_type: &str) -> proto::ActivatedJob {
        let request = proto::ActivateJobsRequest {
            r#type: job_type.to_owned(),
            timeout: 60_000,
            max_jobs_to_activate: 1,
            ..proto::ActivateJobsRequest::default()
        };
        let answers = self.grpc.activate_jobs(tonic::Request::new(request)).await.unwrap();
        let mut answers: Vec<_> = answers.into_inner().collect().await;
        answers.remove(0).unwrap().jobs.remove(0)
    }

    /// Answers a job over gRPC.
    pub(super) async fn grpc_complete(&self, job_key: i64, result: proto::JobResult) {
        let request = proto::CompleteJobRequest {
            job_key,
            result: Some(result),
            ..proto::CompleteJobRequest::default()
        };
        self.grpc.complete_job(tonic::Request::new(request)).await.unwrap();
    }
}
