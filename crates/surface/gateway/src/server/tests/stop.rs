//! Everything that waits ends when the server stops, with an answer that makes clients try again.

use super::*;

/// Who waits is told before the server is gone.
async fn assert_unavailable<T: std::fmt::Debug>(
    running: Running,
    waiting: impl Future<Output = Result<T, tonic::Status>>,
) {
    let (end, ()) = tokio::join!(waiting, running.servers.shutdown());
    let end = end.unwrap_err();
    assert_eq!(end.code(), Code::Unavailable);
    assert!(end.message().starts_with("This server is stopping. "), "{}", end.message());
}

#[tokio::test]
async fn polls_are_told() {
    let running = start(FakeBroker::echo(1)).await;
    let mut waiting = running
        .stream::<_, proto::ActivateJobsResponse>(ACTIVATE, activation(600_000))
        .await
        .unwrap();
    assert_unavailable(running, async { waiting.message().await }).await;
}

#[tokio::test]
async fn job_streams_are_told() {
    let (running, broker) = start_real(1).await;
    let request = proto::StreamActivatedJobsRequest {
        r#type: "benchmark-task".to_owned(),
        timeout: 1000,
        ..proto::StreamActivatedJobsRequest::default()
    };
    let mut pushed = running.stream::<_, proto::ActivatedJob>(STREAM, request).await.unwrap();
    assert_unavailable(running, async { pushed.message().await }).await;
    broker.shutdown().await;
}

type AwaitedResult = Result<proto::CreateProcessInstanceWithResultResponse, tonic::Status>;

/// Awaits the result of an instance, and returns the key of the job that it waits for.
async fn await_result(running: &Running) -> (JoinHandle<AwaitedResult>, i64) {
    deploy_one_task(running).await;
    let request = proto::CreateProcessInstanceWithResultRequest {
        request: Some(one_task()),
        request_timeout: 600_000,
        ..proto::CreateProcessInstanceWithResultRequest::default()
    };
    let mut client = Grpc::new(running.channel.clone());
    client.ready().await.unwrap();
    let waiting = tokio::spawn(async move {
        let path = PathAndQuery::from_static(CREATE_WITH_RESULT);
        let codec = tonic_prost::ProstCodec::default();
        let answer = client.unary(tonic::Request::new(request), path, codec).await;
        answer.map(tonic::Response::<proto::CreateProcessInstanceWithResultResponse>::into_inner)
    });
    // The instance runs, and waits for its job.
    let mut jobs = running
        .stream::<_, proto::ActivateJobsResponse>(ACTIVATE, benchmark_jobs(60_000))
        .await
        .unwrap();
    (waiting, jobs.message().await.unwrap().unwrap().jobs[0].key)
}

#[tokio::test]
async fn awaited_results_are_told() {
    let (running, broker) = start_real(1).await;
    let (waiting, _) = await_result(&running).await;
    assert_unavailable(running, async { waiting.await.unwrap() }).await;
    broker.shutdown().await;
}

#[tokio::test]
async fn a_result_that_arrives_during_the_shutdown_is_delivered() {
    use skep_protocol::{Command, JobIntent, Payload};

    let (running, broker) = start_real(1).await;
    let (waiting, job) = await_result(&running).await;
    let complete = async {
        // Longer than any other command may take.
        tokio::time::sleep(crate::limits::STOP_GRACE * 2).await;
        let command = Command::new(
            job.cast_unsigned(),
            Payload::Job(JobIntent::Complete, Default::default()),
        );
        broker.submit(1, command, DRAIN_TIMEOUT).await.unwrap();
    };
    tokio::join!(running.servers.shutdown(), complete);
    assert!(waiting.await.unwrap().unwrap().process_instance_key > 0);
    broker.shutdown().await;
}

#[tokio::test]
async fn watches_of_health_are_told() {
    let running = start(FakeBroker::echo(1)).await;
    let mut client = tonic_health::pb::health_client::HealthClient::new(running.channel.clone());
    let request = tonic_health::pb::HealthCheckRequest::default();
    let mut watch = client.watch(request).await.unwrap().into_inner();
    assert_eq!(watch.message().await.unwrap().unwrap().status, 1);
    let end = async {
        assert_eq!(watch.message().await?.unwrap().status, 2);
        watch.message().await
    };
    assert_unavailable(running, end).await;
}
