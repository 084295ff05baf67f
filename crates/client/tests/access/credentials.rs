use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::StreamExt;
use skep_client::proto::StreamActivatedJobsRequest;
use skep_client::worker::WorkerEvent;
use skep_client::{AccessProblem, Credentials, Delivery, ErrorKind, JobOutcome, OAuth, Worker};
use tokio::sync::mpsc;
use tonic::Status;

use crate::mock::{Mock, SECRET};

#[tokio::test]
async fn basic_credentials_are_sent_once_per_call() {
    let mock = Mock::start(None).await;
    // The example of RFC 7617.
    mock.state().accepted = Some("Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==".to_owned());
    let topology = async |password| {
        let credentials = Credentials::basic("Aladdin", password).unwrap();
        mock.builder().with_credentials(credentials).connect().await.unwrap().topology().await
    };
    topology("open sesame").await.unwrap();
    let error = topology("wrong").await.unwrap_err();
    assert_eq!(error.access_problem(), Some(AccessProblem::Unauthenticated));
    assert_eq!(mock.state().calls, 2);
    assert!(!Credentials::basic("ada:s3cret", "").unwrap_err().message().contains("s3cret"));
}

#[tokio::test]
async fn concurrent_calls_share_one_token_request() {
    let mock = Mock::start(None).await;
    let oauth = mock.oauth("/token").with_audience("skep").with_scope("a b").with_resource("urn:r");
    let client = mock.client(oauth).await;
    for requests in 1..=3 {
        futures::future::try_join_all((0..20).map(|_| client.topology())).await.unwrap();
        assert_eq!(mock.state().token_requests.len(), requests);
        mock.expire_token();
    }
    assert_eq!(
        mock.state().token_requests[0],
        "grant_type=client_credentials&client_id=billing&client_secret=s3cret+%26%3D\
         &audience=skep&scope=a+b&resource=urn%3Ar"
    );
}

#[tokio::test]
async fn a_rejected_token_is_replaced_once() {
    let mock = Mock::start(None).await;
    mock.expire_token();
    mock.state().rejects_tokens = true;
    let error = mock.client(mock.oauth("/token")).await.topology().await.unwrap_err();
    assert_eq!(error.access_problem(), Some(AccessProblem::Unauthenticated));
    let state = mock.state();
    assert_eq!((state.calls, state.token_requests.len()), (2, 2));
}

#[tokio::test]
async fn a_token_function_is_called_again_after_a_rejection() {
    let mock = Mock::start(None).await;
    mock.state().accepted = Some("Bearer 1".to_owned());
    let reads = AtomicUsize::new(0);
    let read = move || Ok(format!("{}\n", reads.fetch_add(1, Ordering::Relaxed)));
    let client = mock.builder().with_credentials(Credentials::bearer_from(read));
    let client = client.connect().await.unwrap();
    client.topology().await.unwrap();
    client.topology().await.unwrap();
    assert_eq!(mock.state().calls, 3);
}

#[tokio::test]
async fn provider_errors_have_their_cause_and_no_secret() {
    let mock = Mock::start(None).await;
    let closed = skep_ports::address().unwrap();
    for (oauth, kind, cause) in [
        (mock.oauth("/rejects"), ErrorKind::Invalid, "401 Unauthorized: invalid_client"),
        (mock.oauth("/page"), ErrorKind::Invalid, "sent no access_token"),
        (mock.oauth("/moved"), ErrorKind::Invalid, "it leads to another origin"),
        (mock.oauth("/overloaded"), ErrorKind::Unavailable, "503"),
        (
            OAuth::new(format!("http://{closed}/?s3cret"), "id", SECRET),
            ErrorKind::Unavailable,
            "refused",
        ),
    ] {
        let client = mock.client(oauth.clone()).await;
        let error = client.topology().await.unwrap_err();
        assert_eq!((error.kind(), error.access_problem()), (kind, Some(AccessProblem::NoToken)));
        assert!(error.message().contains(cause) && !error.may_have_been_applied(), "{error}");
        let debug = format!("{error:?} {oauth:?} {client:?}");
        assert!(!debug.contains("s3cret"), "{debug}");
    }
    let state = mock.state();
    assert_eq!((state.calls, state.token_requests.len()), (0, 0), "the redirect was not followed");
}

#[tokio::test]
async fn a_worker_continues_across_token_expiries_without_an_error() {
    let mut mock = Mock::start(None).await;
    let (report, mut errors) = mpsc::channel(64);
    let worker = Worker::new(mock.client(mock.oauth("/token")).await, "pay")
        .with_delivery(Delivery::Stream)
        .with_observer(move |event| {
            if let WorkerEvent::SourceFailed(error) | WorkerEvent::AnswerRefused(_, _, error) =
                event
            {
                report.try_send(error.to_string()).unwrap();
            }
        })
        .start(|_| async { JobOutcome::complete() });
    for key in 1..=12 {
        let stream = mock.streams.recv().await.unwrap();
        stream.push(key);
        assert_eq!(mock.completed.recv().await, Some(key));
        mock.expire_token();
        stream.end(Status::resource_exhausted("the token has expired"));
    }
    let _last = mock.streams.recv().await.unwrap();
    worker.stop().await;
    assert_eq!(mock.state().token_requests.len(), 13);
    assert_eq!(errors.try_recv().ok(), None);
}

#[tokio::test]
async fn a_stream_with_a_fixed_token_reports_its_expiry_and_ends() {
    let mut mock = Mock::start(None).await;
    let client = mock.builder().with_credentials(Credentials::bearer("t0ken").unwrap());
    let client = client.connect().await.unwrap();
    assert!(!format!("{client:?}").contains("t0ken"));
    let request = StreamActivatedJobsRequest::new("pay", "w", Duration::from_secs(1));
    let items = tokio::spawn(client.stream_activated_jobs(request).collect::<Vec<_>>());
    mock.streams.recv().await.unwrap().end(Status::resource_exhausted("expired"));
    let items = items.await.unwrap();
    assert!(matches!(&items[..], [Err(error)] if error.kind() == ErrorKind::Exhausted));
}
