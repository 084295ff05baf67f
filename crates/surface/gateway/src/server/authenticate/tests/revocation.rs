//! Long polls and job streams whose credentials or rights end while they are open.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use skep_protocol::access::{Ids, Rights};
use skep_protocol::permission;
use tokio::sync::Notify;

use super::login::log_in;
use super::provider::MockProvider;
use super::*;
use crate::error::ErrorKind;
use crate::service::Scope;
use crate::service::activation::ActivationRequest;
use crate::testing::{job, real};
use crate::transport::management::{PullRecords, Pulled};

/// A worker that has logged in.
struct Worker {
    server: Server,
    cookie: String,
    scope: Scope,
}

impl Worker {
    async fn log_in(backend: Arc<dyn Backend>, operation: Operation) -> Self {
        let provider = MockProvider::start().await;
        let settings =
            AuthenticationSettings { providers: vec![provider.settings()], ..Default::default() };
        let server = Server::start_with(settings, backend, |management| management);
        server.identity.grant("ada", Rights::unrestricted());
        let cookie = log_in(&server, &provider).await;
        let ada = server.probe("cookie", &cookie).await.principal();
        Self { scope: server.call(&ada).authorize(operation).unwrap(), server, cookie }
    }

    async fn log_out(&self) {
        assert_eq!(self.server.send("POST /logout", &[("cookie", &self.cookie)]).await.status, 200);
    }

    /// The error with which a logout wakes a future that is idle.
    async fn ends<T>(&self, next: impl Future<Output = Result<T, GatewayError>>) -> ErrorKind {
        // It polls the future again only after a wake-up.
        let mut woken = FuturesUnordered::from_iter([next]);
        assert!(woken.next().now_or_never().is_none());
        self.log_out().await;
        woken.next().now_or_never().flatten().expect("a wake-up").err().unwrap().kind
    }
}

fn activation() -> ActivationRequest {
    ActivationRequest {
        job_type: "pay".to_owned(),
        timeout_ms: 1000,
        jobs_max: 9,
        ..Default::default()
    }
}

#[tokio::test]
async fn a_logout_ends_an_idle_job_stream() {
    let (_, broker) = real(1).await;
    let worker = Worker::log_in(Arc::new(broker), Operation::StreamJobs).await;
    let mut jobs = pin!(worker.scope.clone().stream_jobs(activation()).unwrap());
    assert_eq!(worker.ends(jobs.next().map(Option::unwrap)).await, ErrorKind::ResourceExhausted);
}

#[tokio::test]
async fn a_logout_ends_an_idle_long_poll() {
    let worker = Worker::log_in(Arc::new(FakeBroker::echo(1)), Operation::ActivateJobs).await;
    let mut poll = worker.scope.clone().poll_jobs(activation()).unwrap();
    assert_eq!(worker.ends(poll.next()).await, ErrorKind::Unauthenticated);
}

#[tokio::test]
async fn a_job_stream_hands_back_the_job_that_follows_a_logout() {
    let broker = Arc::new(FakeBroker::echo(1));
    broker.jobs.lock().extend([(1, Ok(vec![job(1)])), (1, Ok(vec![job(2)]))]);
    let worker = Worker::log_in(broker.clone(), Operation::StreamJobs).await;
    let mut jobs = pin!(worker.scope.clone().stream_jobs(activation()).unwrap());
    jobs.next().await.unwrap().unwrap().confirm();
    worker.log_out().await;
    assert_eq!(jobs.next().await.unwrap().err().unwrap().kind, ErrorKind::ResourceExhausted);
    assert_eq!(broker.fate.handed_back.load(Ordering::Relaxed), 1);
}

#[tokio::test]
async fn a_long_poll_fails_at_a_logout_between_two_partitions() {
    let broker = Arc::new(FakeBroker::echo(2));
    broker.jobs.lock().extend([(1, Ok(vec![job(1)])), (2, Ok(vec![job(2)]))]);
    let worker = Worker::log_in(broker.clone(), Operation::ActivateJobs).await;
    let mut poll = worker.scope.clone().poll_jobs(activation()).unwrap();
    assert!(poll.next().await.unwrap().is_some());
    worker.log_out().await;
    assert_eq!(poll.next().await.err().unwrap().kind, ErrorKind::Unauthenticated);
    assert_eq!(broker.activations.lock().len(), 1);
}

#[tokio::test]
async fn a_long_poll_queries_every_partition_again_when_its_rights_change() {
    let broker = Arc::new(FakeBroker::echo(2));
    broker.activations_yield.store(true, Ordering::Relaxed);
    let worker = Worker::log_in(broker.clone(), Operation::ActivateJobs).await;
    let request = ActivationRequest { request_timeout_ms: -1, ..activation() };
    let mut poll = worker.scope.clone().poll_jobs(request).unwrap();
    let mut next = pin!(poll.next());
    for queried in 1..=2 {
        assert!(next.as_mut().now_or_never().is_none());
        assert_eq!(broker.activations.lock().len(), queried);
    }
    let first = broker.activations.lock()[0].0;
    broker.jobs.lock().extend([(first, Ok(vec![job(1)]))]);
    let update = (permission!(ProcessDefinition: UpdateProcessInstance), Ids::from_iter(["order"]));
    let permissions = [update].into_iter().collect();
    worker
        .server
        .identity
        .grant("ada", Rights { tenants: Ids::All, permissions, ..Rights::default() });
    assert!(next.await.unwrap().is_some());
}

/// A pull exporter whose record arrives when the test says so.
#[derive(Default)]
struct Records {
    is_asked: Notify,
    has_record: Notify,
}

#[async_trait]
impl PullRecords for Records {
    async fn after(&self, _: Option<&str>, _: u32, _: (u64, u64), _: u64, _: Duration) -> Pulled {
        self.is_asked.notify_one();
        self.has_record.notified().await;
        Pulled::Lines(r#"{"position":1}"#.into())
    }
}

#[tokio::test]
async fn the_records_poll_withholds_records_after_its_rights_or_its_token_have_ended() {
    let (provider, records) = (MockProvider::start().await, Arc::new(Records::default()));
    let settings =
        AuthenticationSettings { providers: vec![provider.settings()], ..Default::default() };
    let server = Server::start_with(settings, Arc::new(FakeBroker::echo(1)), |management| {
        management.with_records(records.clone())
    });
    let header = format!("Bearer {}", provider.token(json!({})));
    let changes: [fn(&Server); 3] = [
        |_| {},
        |server| server.identity.grant("ada", Rights::default()),
        |server| server.advance(360),
    ];
    for (change, status) in changes.into_iter().zip([200, 403, 401]) {
        server.identity.grant("ada", Rights::unrestricted());
        let poll = request("GET /actuator/records?partition=1", &[("authorization", &header)], "");
        let (reply, ()) = tokio::join!(send(&server.management, poll), async {
            records.is_asked.notified().await;
            change(&server);
            records.has_record.notify_one();
        });
        assert_eq!((reply.status, reply.body["position"] == 1), (status, status == 200));
    }
}
