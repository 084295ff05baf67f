use std::time::Duration;

use skep_client::proto::*;
use skep_client::worker::WorkerEvent;
use skep_client::{AccessProblem, Delivery, JobOutcome, Tenants, Worker};

use crate::mock::Mock;

#[tokio::test]
async fn the_default_tenant_fills_every_request_that_names_none() {
    let mock = Mock::start(None).await;
    let client = mock.builder().with_tenant("acme").connect().await.unwrap();
    for (own, sent) in [("", "acme"), ("other", "other")] {
        let deploy = DeployResourceRequest::new("a.bpmn", "").with_tenant(own);
        client.deploy_resource(deploy.clone()).await.unwrap();
        client.deploy_resource_everywhere(deploy).await.unwrap();
        let create = CreateProcessInstanceRequest::latest("p").with_tenant(own);
        client.create_process_instance(create.clone()).await.unwrap();
        let awaited = create.awaiting_result(Duration::ZERO, Vec::new());
        client.create_process_instance_with_result(awaited).await.unwrap();
        client
            .publish_message(PublishMessageRequest::new("m", "k").with_tenant(own))
            .await
            .unwrap();
        client.broadcast_signal(BroadcastSignalRequest::new("s").with_tenant(own)).await.unwrap();
        client
            .evaluate_decision(EvaluateDecisionRequest::latest("d").with_tenant(own))
            .await
            .unwrap();
        client
            .evaluate_conditional(EvaluateConditionalRequest::new("{}").with_tenant(own))
            .await
            .unwrap();
        assert_eq!(std::mem::take(&mut mock.state().tenants), [sent; 8]);
    }
}

#[tokio::test]
async fn polls_and_streams_name_their_tenants() {
    let mut mock = Mock::start(None).await;
    let client = mock.builder().with_tenant("acme").connect().await.unwrap();
    for (tenants, sent) in [
        (Tenants::Default, "PROVIDED acme"),
        (Tenants::Ids(vec!["a".into(), "b".into()]), "PROVIDED a,b"),
        (Tenants::Assigned, "ASSIGNED "),
    ] {
        let poll = ActivateJobsRequest::new("pay", "w", 1, Duration::from_secs(1));
        client.activate_jobs(poll.with_tenants(tenants.clone())).await.unwrap();
        let worker = Worker::new(client.clone(), "pay").with_delivery(Delivery::Stream);
        let worker = worker.with_tenants(tenants).start(|_| async { JobOutcome::complete() });
        let _stream = mock.streams.recv().await.unwrap();
        worker.stop().await;
        assert_eq!(std::mem::take(&mut mock.state().tenants), [sent; 2]);
    }
}

#[tokio::test]
async fn a_worker_reports_a_denial() {
    let mock = Mock::start(None).await;
    for delivery in [Delivery::Poll, Delivery::Stream] {
        let (report, mut problems) = tokio::sync::mpsc::channel(64);
        let worker = Worker::new(mock.builder().connect().await.unwrap(), "pay")
            .with_delivery(delivery)
            .with_tenants(Tenants::Ids(vec!["forbidden".into()]))
            .with_observer(move |event| {
                if let WorkerEvent::SourceFailed(error) = event {
                    report.try_send(error.access_problem()).unwrap();
                }
            })
            .start(|_| async { JobOutcome::complete() });
        assert_eq!(problems.recv().await, Some(Some(AccessProblem::PermissionDenied)));
        worker.stop().await;
    }
}
