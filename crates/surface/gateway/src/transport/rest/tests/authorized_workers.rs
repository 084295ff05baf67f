//! Long polls and job streams of a protected gateway, while rights and credentials change.

use std::time::Duration;

use futures::{FutureExt, Stream, StreamExt};
use skep_env::{Clock, ControlledClock, SystemClock};
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::{
    Command, DeploymentIntent, NO_KEY, ProcessInstanceCreationIntent, ResourceRecord, permission,
};
use tonic::{Code, Status};

use super::protected::{Protected, grpc_request, rights};
use super::*;
use crate::proto;
use crate::proto::gateway_server::Gateway as _;
use crate::service::AccessPolicy;
use crate::service::access::Principal;
use crate::testing::models::one_task;
use crate::transport::grpc::GrpcService;

const UPDATE: Permission = permission!(ProcessDefinition: UpdateProcessInstance);
const TIMEOUT: Duration = Duration::from_secs(60);

fn stream_request() -> proto::StreamActivatedJobsRequest {
    proto::StreamActivatedJobsRequest {
        r#type: "work".to_owned(),
        timeout: 600_000,
        ..Default::default()
    }
}

fn poll_request() -> proto::ActivateJobsRequest {
    let (r#type, timeout) = ("work".to_owned(), 600_000);
    proto::ActivateJobsRequest {
        r#type,
        timeout,
        max_jobs_to_activate: 9,
        request_timeout: timeout,
        ..Default::default()
    }
}

async fn next_process(
    jobs: &mut (impl Stream<Item = Result<proto::ActivatedJob, Status>> + Unpin),
) -> String {
    let job = jobs.next().await.unwrap().unwrap();
    // Two more polls confirm the delivery.
    assert!(jobs.next().now_or_never().is_none() && jobs.next().now_or_never().is_none());
    job.bpmn_process_id
}

/// Deploys and starts the process `r` in the tenant `red`.
async fn start_in_red(server: &Protected) {
    let resources =
        vec![ResourceRecord { name: "r.bpmn".to_owned(), content: one_task("r").into() }];
    let deployment =
        DeploymentRecord { resources, tenant_id: "red".to_owned(), ..Default::default() };
    let creation = ProcessInstanceCreationRecord {
        bpmn_process_id: "r".to_owned(),
        version: -1,
        tenant_id: "red".to_owned(),
        ..Default::default()
    };
    for payload in [
        Payload::Deployment(DeploymentIntent::Create, deployment),
        Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, creation),
    ] {
        server.broker.submit(1, Command::new(NO_KEY, payload), TIMEOUT).await.unwrap();
    }
}

#[tokio::test]
async fn an_activation_selects_by_process_and_tenant() {
    let server = Protected::start(1).await;
    start_in_red(&server).await;
    server.create("a", "").await;
    server.create("b", "").await;
    let activate = async |rights, tenants: &str| {
        let line = format!(
            r#"POST /v2/jobs/activation {{"type":"work","worker":"w","timeout":600000,"maxJobsToActivate":9,"requestTimeout":-1{tenants}}}"#
        );
        let (status, body) = server.with(rights, &line).await;
        let jobs = body["jobs"].as_array().into_iter().flatten();
        (status, jobs.map(|job| job["processDefinitionId"].as_str().unwrap()).collect::<String>())
    };
    let member = |tenants: &[&str]| Rights {
        tenants: tenants.iter().copied().collect(),
        ..rights(&[(UPDATE, "*")])
    };
    let assigned = r#","tenantFilter":"ASSIGNED""#;
    assert_eq!(activate(rights(&[]), "").await, (200, String::new()));
    let report =
        server.broker.broker_reports(TIMEOUT).await.into_values().flatten().next().unwrap();
    assert!(report.workers.is_empty() && report.unauthorized_workers["work"].contains("w"));

    assert_eq!(activate(member(&[]), assigned).await, (200, String::new()));
    assert_eq!(activate(member(&["red"]), "").await.0, 403);
    assert_eq!(activate(member(&["blue"]), r#","tenantIds":["blue","red"]"#).await.0, 403);
    assert_eq!(activate(rights(&[(UPDATE, "b"), (UPDATE, "r")]), "").await, (200, "b".to_owned()));
    assert_eq!(activate(member(&["red", "blue"]), assigned).await, (200, "r".to_owned()));
    assert_eq!(activate(member(&["red", "<default>"]), "").await, (200, "a".to_owned()));
}

#[tokio::test]
async fn each_stream_gets_its_own_jobs_and_polls_get_the_rest() {
    let server = Protected::start(1).await;
    server.identity.grant("ada", rights(&[(UPDATE, "a")]));
    server
        .identity
        .grant("rex", Rights { tenants: Ids::from_iter(["red"]), ..rights(&[(UPDATE, "*")]) });
    let open = async |name, request| {
        server.grpc.stream_activated_jobs(grpc_request(name, request)).await.unwrap().into_inner()
    };
    let assigned = proto::TenantFilter::Assigned.into();
    let mut rex = open(
        "rex",
        proto::StreamActivatedJobsRequest { tenant_filter: assigned, ..stream_request() },
    )
    .await;
    let mut adas = [open("ada", stream_request()).await, open("ada", stream_request()).await];
    let mut poll = server
        .grpc
        .activate_jobs(grpc_request("admin", poll_request()))
        .await
        .unwrap()
        .into_inner();
    let (polled, _) = tokio::join!(poll.next(), server.create("b", ""));
    assert_eq!(polled.unwrap().unwrap().jobs[0].bpmn_process_id, "b");
    server.create("a", "").await;
    server.create("a", "").await;
    start_in_red(&server).await;
    assert_eq!(next_process(&mut rex).await, "r");
    for ada in &mut adas {
        assert_eq!(next_process(ada).await, "a");
    }
}

#[tokio::test]
async fn an_open_stream_follows_its_rights_and_hands_back_undelivered_jobs() {
    let server = Protected::start(1).await;
    server.identity.grant("ada", rights(&[(UPDATE, "a")]));
    let jobs = server.grpc.stream_activated_jobs(grpc_request("ada", stream_request())).await;
    let mut jobs = jobs.unwrap().into_inner();
    server.create("a", "").await;
    assert_eq!(next_process(&mut jobs).await, "a");

    // This job is pushed, and the right is revoked before the client reads it.
    let undelivered = server.create("a", "").await;
    server.identity.grant("ada", rights(&[(UPDATE, "b")]));
    assert!(jobs.next().now_or_never().is_none());
    server.create("b", "").await;
    assert_eq!(next_process(&mut jobs).await, "b");
    let mut poll = server
        .grpc
        .activate_jobs(grpc_request("admin", poll_request()))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(
        poll.next().await.unwrap().unwrap().jobs[0].process_instance_key.to_string(),
        undelivered
    );

    server.identity.grant("ada", rights(&[]));
    assert!(jobs.next().now_or_never().is_none());
    assert_eq!(
        server.broker.job_streams().iter().map(|it| it.spec.is_authorized()).collect::<Vec<_>>(),
        [false]
    );

    server.identity.grant("ada", Rights::default());
    assert_eq!(jobs.next().await.unwrap().unwrap_err().code(), Code::PermissionDenied);
    assert!(server.broker.job_streams().is_empty());
}

#[tokio::test]
async fn a_waiting_poll_follows_its_rights() {
    let server = Protected::start(1).await;
    server.identity.grant("ada", rights(&[(UPDATE, "a")]));
    let mut poll =
        server.grpc.activate_jobs(grpc_request("ada", poll_request())).await.unwrap().into_inner();
    let change = async {
        server.create("b", "").await;
        server.identity.grant("ada", rights(&[]));
        server.create("a", "").await;
        server.identity.grant("ada", rights(&[(UPDATE, "b")]));
    };
    let (response, ()) = tokio::join!(poll.next(), change);
    let jobs = response.unwrap().unwrap().jobs;
    assert_eq!(jobs.iter().map(|job| &*job.bpmn_process_id).collect::<Vec<_>>(), ["b"]);
}

#[tokio::test]
async fn streams_and_polls_end_with_their_credentials() {
    let clock = Arc::new(ControlledClock::new(Arc::new(SystemClock)));
    clock.pin(0);
    let server = Protected::start(1).await;
    let identity = &server.identity;
    identity.grant("ada", rights(&[(UPDATE, "*")]));
    let policy = AccessPolicy { authenticates: true, authorizes: true, ..AccessPolicy::default() };
    let (broker, address) = (Arc::new(server.broker.clone()), server.gateway.address().clone());
    let gateway = Gateway::with_policy(broker, clock.clone(), address, policy);
    gateway.set_identity(identity.clone());
    let grpc = GrpcService::new(gateway);
    let open = async |principal: Principal| {
        let (mut stream, mut poll) =
            (tonic::Request::new(stream_request()), tonic::Request::new(poll_request()));
        stream.extensions_mut().insert(Arc::new(principal.clone()));
        poll.extensions_mut().insert(Arc::new(principal));
        let mut stream = grpc.stream_activated_jobs(stream).await.unwrap().into_inner();
        let mut poll = grpc.activate_jobs(poll).await.unwrap().into_inner();
        assert!(stream.next().now_or_never().is_none() && poll.next().now_or_never().is_none());
        (stream, poll)
    };
    let ada = Principal { id: "ada".to_owned(), ..Principal::default() };

    identity.password_hashes.lock().insert("ada".to_owned(), "old".into());
    let (mut stream, mut poll) =
        open(Principal { password_hash: Some("old".into()), ..ada.clone() }).await;
    identity.password_hashes.lock().insert("ada".to_owned(), "new".into());
    identity.grant("ada", rights(&[(UPDATE, "*")]));
    assert_eq!(stream.next().await.unwrap().unwrap_err().code(), Code::Unauthenticated);
    assert_eq!(poll.next().await.unwrap().unwrap_err().code(), Code::Unauthenticated);

    // Both end at the expiry, whether they are idle or a job arrives.
    for has_job in [false, true] {
        let (mut stream, mut poll) =
            open(Principal { expires_ms: Some(clock.now_ms() + 10), ..ada.clone() }).await;
        clock.advance(10);
        if has_job {
            server.create("a", "").await;
        }
        assert_eq!(stream.next().await.unwrap().unwrap_err().code(), Code::ResourceExhausted);
        assert!(poll.next().await.is_none());
    }
    let poll = server.grpc.activate_jobs(grpc_request("admin", poll_request())).await;
    assert_eq!(
        poll.unwrap().into_inner().next().await.unwrap().unwrap().jobs.len(),
        1,
        "it was handed back"
    );
}
