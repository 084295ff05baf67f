//! The worker against a fake gateway in this process: what it asks for, how it answers, and that
//! it neither loses nor repeats work.
#![allow(missing_docs, clippy::unwrap_used)]

mod fake_gateway;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use fake_gateway::{Call, FakeGateway};
use skep_client::worker::WorkerEvent;
use skep_client::{Client, Delivery, ErrorKind, JobOutcome, Options, Worker};
use tokio::sync::{Notify, mpsc};

async fn client_of(gateway: &FakeGateway) -> Client {
    Client::connect(&gateway.address, Options::default()).await.expect("the fake gateway listens")
}

async fn worker_of(gateway: &FakeGateway, delivery: Delivery) -> Worker {
    Worker::new(client_of(gateway).await, "pay").with_name("w1").with_delivery(delivery)
}

#[tokio::test]
async fn polled_jobs_are_completed_with_their_variables() {
    let mut gateway = FakeGateway::start().await;
    gateway.offer(1, 3);
    gateway.offer(2, 3);
    let worker = worker_of(&gateway, Delivery::Poll)
        .await
        .with_jobs_active_max(7)
        .start(|job| async move { JobOutcome::complete_with(format!(r#"{{"k":{}}}"#, job.key)) });

    assert_eq!(gateway.next_call().await, Call::Poll { jobs_max: 7, wait_ms: 10_000 });
    let mut answers = vec![gateway.next_answer().await, gateway.next_answer().await];
    answers.sort();
    assert_eq!(answers, ["complete 1 {\"k\":1}", "complete 2 {\"k\":2}"]);
    worker.stop().await;
}

#[tokio::test]
async fn streamed_jobs_are_failed_with_one_retry_less() {
    let mut gateway = FakeGateway::start().await;
    let worker = worker_of(&gateway, Delivery::Stream)
        .await
        .start(|_| async { JobOutcome::fail("card declined") });

    assert_eq!(gateway.next_call().await, Call::Stream);
    gateway.push(5, 3);
    assert_eq!(gateway.next_answer().await, "fail 5 retries=2 after=1000 card declined");
    worker.stop().await;
}

#[tokio::test]
async fn a_job_that_fails_again_stays_away_longer() {
    let mut gateway = FakeGateway::start().await;
    let worker = worker_of(&gateway, Delivery::Poll)
        .await
        .with_retry_pause(Duration::from_millis(10), Duration::from_millis(30))
        .start(|_| async { JobOutcome::fail("no") });
    for (retries, pause) in [(5, 10), (4, 20), (3, 30), (2, 30), (1, 0)] {
        gateway.offer(1, retries);
        let expected = format!("fail 1 retries={} after={pause} no", retries - 1);
        assert_eq!(gateway.next_answer().await, expected);
    }
    worker.stop().await;
}

#[tokio::test]
async fn exactly_as_many_jobs_as_wanted_are_taken() {
    for delivery in [Delivery::Poll, Delivery::StreamAndPoll] {
        let mut gateway = FakeGateway::start().await;
        (0..6).for_each(|key| gateway.offer(key, 3));
        let worker = worker_of(&gateway, delivery).await.with_jobs_max(2);
        let mut worker = worker.start(|_| async { JobOutcome::complete() });
        worker.ended().await;
        worker.stop().await;
        assert_eq!(gateway.next_call().await, Call::Poll { jobs_max: 2, wait_ms: 10_000 });
        assert_eq!(gateway.answers_until_now().len(), 2);
    }
}

#[tokio::test]
async fn what_was_pushed_beyond_that_is_given_back_with_its_retries() {
    let mut gateway = FakeGateway::start().await;
    let worker = worker_of(&gateway, Delivery::Stream).await.with_jobs_max(1);
    let mut worker = worker.start(|_| async { JobOutcome::complete() });
    assert_eq!(gateway.next_call().await, Call::Stream);
    (1..=4).for_each(|key| gateway.push(key, 3));
    worker.ended().await;
    let mut answers = gateway.answers_until_now();
    answers.sort();
    let given_back = |key| format!("fail {key} retries=3 after=0 given back by its worker");
    assert_eq!(answers, ["complete 1 ".to_owned(), given_back(2), given_back(3), given_back(4)]);
}

#[tokio::test]
async fn a_worker_that_stops_gives_back_what_it_has_not_begun() {
    let mut gateway = FakeGateway::start().await;
    let (started_send, mut started) = mpsc::channel(1);
    let release = Arc::new(Notify::new());
    let handler_release = Arc::clone(&release);
    let worker =
        worker_of(&gateway, Delivery::Stream).await.with_jobs_active_max(1).start(move |_| {
            let (started, release) = (started_send.clone(), Arc::clone(&handler_release));
            async move {
                started.send(()).await.expect("the test listens");
                release.notified().await;
                JobOutcome::complete()
            }
        });
    assert_eq!(gateway.next_call().await, Call::Stream);
    (1..=3).for_each(|key| gateway.push(key, 2));
    started.recv().await.expect("the handler runs");
    let stopping = tokio::spawn(worker.stop());
    let mut answers = [gateway.next_answer().await, gateway.next_answer().await];
    answers.sort();
    assert!(answers[0].starts_with("fail 2 retries=2") && answers[1].starts_with("fail 3"));
    release.notify_one();
    stopping.await.expect("stop ends");
    assert_eq!(gateway.next_answer().await, "complete 1 ");
}

#[tokio::test]
async fn business_errors_are_thrown() {
    let mut gateway = FakeGateway::start().await;
    gateway.offer(9, 1);
    let worker =
        worker_of(&gateway, Delivery::Poll).await.start(|_| async { JobOutcome::error("BROKE") });
    assert_eq!(gateway.next_answer().await, "error 9 BROKE");
    worker.stop().await;
}

#[tokio::test]
async fn a_panicking_handler_fails_its_job_and_the_worker_goes_on() {
    let mut gateway = FakeGateway::start().await;
    gateway.offer(1, 1);
    let worker = worker_of(&gateway, Delivery::Poll).await.start(|job| async move {
        assert!(job.key != 1, "job 1 panics on purpose");
        JobOutcome::complete()
    });
    assert_eq!(gateway.next_answer().await, "fail 1 retries=0 after=0 the job handler panicked");
    gateway.offer(2, 1);
    assert_eq!(gateway.next_answer().await, "complete 2 ");
    worker.stop().await;
}

#[tokio::test]
async fn never_more_handlers_than_allowed() {
    let mut gateway = FakeGateway::start().await;
    for key in 0..20 {
        gateway.offer(key, 1);
    }
    let active = Arc::new(AtomicUsize::new(0));
    let peak = Arc::new(AtomicUsize::new(0));
    let worker = {
        let (active, peak) = (Arc::clone(&active), Arc::clone(&peak));
        worker_of(&gateway, Delivery::StreamAndPoll).await.with_jobs_active_max(3).start(
            move |_| {
                let (active, peak) = (Arc::clone(&active), Arc::clone(&peak));
                async move {
                    peak.fetch_max(active.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
                    tokio::task::yield_now().await;
                    active.fetch_sub(1, Ordering::SeqCst);
                    JobOutcome::complete()
                }
            },
        )
    };
    for _ in 0..20 {
        gateway.next_answer().await;
    }
    assert!(peak.load(Ordering::SeqCst) <= 3);
    worker.stop().await;
}

#[tokio::test]
async fn stop_waits_for_the_running_handler_and_its_answer() {
    let mut gateway = FakeGateway::start().await;
    gateway.offer(1, 1);
    let (started_send, mut started) = mpsc::channel(1);
    let release = Arc::new(Notify::new());
    let worker = {
        let release = Arc::clone(&release);
        worker_of(&gateway, Delivery::Poll).await.start(move |_| {
            let (started, release) = (started_send.clone(), Arc::clone(&release));
            async move {
                started.send(()).await.expect("the test listens");
                release.notified().await;
                JobOutcome::complete()
            }
        })
    };
    started.recv().await.expect("the handler runs");
    let stopping = tokio::spawn(worker.stop());
    tokio::task::yield_now().await;
    assert!(!stopping.is_finished());
    release.notify_one();
    stopping.await.expect("stop ends");
    assert_eq!(gateway.next_answer().await, "complete 1 ");
}

#[tokio::test]
async fn backpressure_on_completion_is_retried_and_other_refusals_are_reported() {
    let mut gateway = FakeGateway::start().await;
    gateway.refuse_next(tonic::Status::resource_exhausted("full"));
    gateway.offer(1, 1);
    let (refused_send, mut refused) = mpsc::channel(4);
    let worker = worker_of(&gateway, Delivery::Poll)
        .await
        .with_observer(move |event| {
            if let WorkerEvent::AnswerRefused(job, _, error) = event {
                refused_send.try_send((job.key, error.kind())).expect("room");
            }
        })
        .start(|_| async { JobOutcome::complete() });
    assert_eq!(gateway.next_answer().await, "complete 1 ");

    gateway.refuse_next(tonic::Status::not_found("no such job"));
    gateway.offer(2, 1);
    assert_eq!(refused.recv().await, Some((2, ErrorKind::NotFound)));
    worker.stop().await;
}

#[tokio::test]
async fn what_is_done_is_told_again_when_nobody_answered() {
    let mut gateway = FakeGateway::start().await;
    // The client itself repeats nothing that may have been accepted.
    gateway.refuse_next(tonic::Status::unavailable("no leader"));
    gateway.offer(1, 1);
    let (answered_send, mut answered) = mpsc::channel(4);
    let worker = worker_of(&gateway, Delivery::Poll)
        .await
        .with_observer(move |event| {
            if let WorkerEvent::Answered(job, _) = event {
                answered_send.try_send(job.key).expect("room");
            }
        })
        .start(|_| async { JobOutcome::complete() });
    assert_eq!(gateway.next_answer().await, "complete 1 ");
    assert_eq!(answered.recv().await, Some(1));
    worker.stop().await;
}

/// What the server gets and what the worker reports, when the first attempts are refused and the client retries nothing.
async fn after_refusals(
    outcome: JobOutcome,
    refusals: &[tonic::Code],
) -> (Vec<String>, Result<(), ErrorKind>) {
    let mut gateway = FakeGateway::start().await;
    refusals.iter().for_each(|code| gateway.refuse_next(tonic::Status::new(*code, "refused")));
    gateway.offer(1, 3);
    let options = Options { retries_max: 0, ..Options::default() };
    let client = Client::connect(&gateway.address, options).await.unwrap();
    let (report, mut reports) = mpsc::channel(1);
    let worker = Worker::new(client, "pay")
        .with_delivery(Delivery::Poll)
        .with_observer(move |event| match event {
            WorkerEvent::Answered(..) => report.try_send(Ok(())).unwrap(),
            WorkerEvent::AnswerRefused(_, _, error) => report.try_send(Err(error.kind())).unwrap(),
            _ => {}
        })
        .start(move |_| std::future::ready(outcome.clone()));
    let reported = reports.recv().await.unwrap();
    worker.stop().await;
    (gateway.answers_until_now(), reported)
}

#[tokio::test]
async fn every_outcome_outlasts_backpressure() {
    for (outcome, sent) in [
        (JobOutcome::complete(), "complete 1 "),
        (JobOutcome::fail("no"), "fail 1 retries=2 after=1000 no"),
        (JobOutcome::error("EXPIRED"), "error 1 EXPIRED"),
    ] {
        let found = after_refusals(outcome, &[tonic::Code::ResourceExhausted; 3]).await;
        assert_eq!(found, (vec![sent.to_owned()], Ok(())));
    }
}

#[tokio::test]
async fn a_failure_that_may_have_been_applied_is_not_sent_again() {
    let refusals = [tonic::Code::ResourceExhausted, tonic::Code::Unavailable];
    let found = after_refusals(JobOutcome::fail("no"), &refusals).await;
    assert_eq!(found, (vec![], Err(ErrorKind::Unavailable)));
}

#[tokio::test]
async fn a_missing_job_counts_as_completed_only_after_an_attempt_that_may_have_been_applied() {
    use tonic::Code::{NotFound, ResourceExhausted, Unavailable};
    let refused = after_refusals(JobOutcome::complete(), &[ResourceExhausted, NotFound]).await;
    assert_eq!(refused.1, Err(ErrorKind::NotFound));
    let lost = [Unavailable, ResourceExhausted, NotFound];
    assert_eq!(after_refusals(JobOutcome::complete(), &lost).await.1, Ok(()));
}

#[tokio::test]
async fn a_broken_stream_is_opened_again() {
    let mut gateway = FakeGateway::start().await;
    let worker =
        worker_of(&gateway, Delivery::Stream).await.start(|_| async { JobOutcome::complete() });
    assert_eq!(gateway.next_call().await, Call::Stream);
    gateway.break_stream();
    assert_eq!(gateway.next_call().await, Call::Stream);
    gateway.push(3, 1);
    assert_eq!(gateway.next_answer().await, "complete 3 ");
    worker.stop().await;
}

#[tokio::test]
async fn the_token_goes_with_each_call_and_a_missing_one_is_explained() {
    let gateway = FakeGateway::start_with_token("t0ken").await;
    let refused = client_of(&gateway).await.topology().await.expect_err("no token");
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    assert!(refused.advice().contains("token"));
    let options = Options { bearer_token: Some("t0ken".into()), ..Options::default() };
    let client = Client::connect(&gateway.address, options).await.expect("listens");
    assert_eq!(client.topology().await.expect("allowed").gateway_version, "fake");
}

#[tokio::test]
async fn a_silent_server_is_given_up_on() {
    let gateway = FakeGateway::start().await;
    let options = Options { request_timeout: Duration::from_millis(20), ..Options::default() };
    let client = Client::connect(&gateway.address, options).await.expect("listens");
    let error = client
        .resolve_incident(skep_client::proto::ResolveIncidentRequest::new(1))
        .await
        .expect_err("the fake never answers this");
    assert_eq!(error.kind(), ErrorKind::Unavailable);
    assert!(!error.is_not_accepted());
}
