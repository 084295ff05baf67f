//! Jobs that no client could receive are set aside, and those behind them arrive.

use skep_protocol::{Command, NO_KEY, Payload, ProcessInstanceCreationIntent};

use super::*;

/// Creates an instance whose job is 1.4 MB in the engine and 4.3 MB as JSON.
async fn create_large(broker: &RunningNode) {
    let numbers = 1_450_000_u32;
    let head = [b"\x81\xa1n\xdd".as_slice(), &numbers.to_be_bytes()].concat();
    let variables = [head, vec![11; numbers as usize]].concat();
    let record = ProcessInstanceCreationRecord {
        bpmn_process_id: "bench_one_task".to_owned(),
        version: -1,
        variables: variables.into(),
        ..ProcessInstanceCreationRecord::default()
    };
    let payload = Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, record);
    let created = broker.submit(1, Command::new(NO_KEY, payload), DRAIN_TIMEOUT).await.unwrap();
    assert!(matches!(created, skep_broker_api::Response::Accepted { .. }), "{created:?}");
}

async fn create_small(running: &Running) -> i64 {
    let created: proto::CreateProcessInstanceResponse =
        running.unary(CREATE, one_task()).await.unwrap();
    created.process_instance_key
}

#[tokio::test]
async fn a_poll_finds_what_is_behind_a_job_that_is_too_large() {
    let (running, broker) = start_real(1).await;
    deploy_one_task(&running).await;
    create_large(&broker).await;
    let small = create_small(&running).await;
    let request = proto::ActivateJobsRequest { max_jobs_to_activate: 1, ..benchmark_jobs(-1) };
    let mut poll =
        running.stream::<_, proto::ActivateJobsResponse>(ACTIVATE, request).await.unwrap();
    let jobs = poll.message().await.unwrap().unwrap().jobs;
    assert_eq!(jobs[0].process_instance_key, small);
    running.servers.shutdown().await;
    broker.shutdown().await;
}

#[tokio::test]
async fn a_stream_goes_on_behind_a_job_that_is_too_large() {
    let (running, broker) = start_real(1).await;
    deploy_one_task(&running).await;
    let request = proto::StreamActivatedJobsRequest {
        r#type: "benchmark-task".to_owned(),
        timeout: 3_600_000,
        ..proto::StreamActivatedJobsRequest::default()
    };
    let mut pushed = running.stream::<_, proto::ActivatedJob>(STREAM, request).await.unwrap();
    while running.gateway.node().job_streams().is_empty() {
        tokio::task::yield_now().await;
    }
    create_large(&broker).await;
    let small = create_small(&running).await;
    assert_eq!(pushed.message().await.unwrap().unwrap().process_instance_key, small);
    running.servers.shutdown().await;
    broker.shutdown().await;
}
