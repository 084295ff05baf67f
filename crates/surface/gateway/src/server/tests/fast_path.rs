//! A request gets the same response and makes the same command, with and without the router.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use skep_protocol::access::Rights;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::wire::{exchange, statuses};
use super::*;
use crate::server::{accept, endpoint};
use crate::service::access::password;
use crate::testing::FakeIdentity;

const JOB: &str = "/v2/jobs/2251799813685249/completion";

/// Posts JSON. Only a body of a known length may take the fast path.
async fn post(running: &Running, path: &str, headers: &str, body: &str, is_fast: bool) -> String {
    let framed = match (is_fast, body.len()) {
        (true, length) => format!("Content-Length: {length}\r\n\r\n{body}"),
        (false, 0) => "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n".to_owned(),
        (false, length) => {
            format!("Transfer-Encoding: chunked\r\n\r\n{length:x}\r\n{body}\r\n0\r\n\r\n")
        }
    };
    let request = format!(
        "POST {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n{headers}{framed}"
    );
    exchange(running.addresses.rest, request.as_bytes()).await
}

/// The lines of a response that do not depend on the time or on the order of headers.
fn lines(response: &str) -> Vec<&str> {
    let is_stable = |it: &&str| !it.starts_with("date:") && *it != "content-length: 0";
    let mut lines: Vec<&str> = response.lines().filter(is_stable).collect();
    lines.sort_unstable();
    lines
}

#[tokio::test]
async fn both_paths_give_the_same_response() {
    let running = start(FakeBroker::echo(1)).await;
    let large = format!(r#"{{"variables":{{"a":"{}"}}}}"#, "x".repeat(1_000_000));
    let poll = r#"{"type":"a","timeout":1,"maxJobsToActivate":5,"requestTimeout":-1}"#;
    for (path, headers, body, status) in [
        ("/v2/process-instances", "", r#"{"processDefinitionId":"a","variables":{"b":1}}"#, "200"),
        ("/v2/process-instances?a=1", "", "\u{feff}{\"processDefinitionKey\":\"1\"}", "200"),
        ("/v2/process-instances", "", "", "400"),
        ("/v2/process-instances", "", r#"{"other":1}"#, "400"),
        ("/v2/jobs/activation", "", poll, "200"),
        ("/v2/messages/publication", "", r#"{"name":"a"}"#, "200"),
        (JOB, "", "", "204"),
        (JOB, "", &large, "204"),
        (JOB, "", "{", "400"),
        (JOB, "Accept: text/plain\r\n", "{}", "406"),
        (JOB, "Origin: https://evil.example\r\n", "{}", "403"),
        (JOB, "Host: evil.example\r\n", "{}", "403"),
        ("/physical-tenants/default/v2/messages/publication", "", r#"{"name":"a"}"#, "200"),
        ("/physical-tenants/risk/v2/messages/publication", "", r#"{"name":"a"}"#, "404"),
        (JOB, "Camunda-Physical-Tenant: default\r\n", "{}", "204"),
        (JOB, "Camunda-Physical-Tenant: risk\r\n", "{}", "404"),
        ("/v2/jobs/1/completion", "", "{}", "404"),
        ("/v2/jobs/a/completion", "", "{}", "400"),
        ("/v2/jobs/01/completion", "", "{}", "404"),
        (JOB, "", r#"{"variables":{"a":1,"a":2}}"#, "400"),
        (JOB, "", r#"{"variables":{"a":1},"other":1}"#, "400"),
        ("/v2/messages/publication", "", r#"{"variables":{"a":[1]},"name":"a"}"#, "200"),
    ] {
        let mut outcomes = Vec::new();
        for is_fast in [true, false] {
            running.broker.jobs.lock().push_back((1, Ok(vec![job(1), job(2)])));
            let response = post(&running, path, headers, body, is_fast).await;
            assert_eq!(statuses(&response), [status], "{path} {headers}: {response}");
            outcomes.push((response, std::mem::take(&mut *running.broker.sent.lock())));
            running.broker.jobs.lock().clear();
        }
        assert_eq!(lines(&outcomes[0].0), lines(&outcomes[1].0));
        assert_eq!(outcomes[0].1, outcomes[1].1);
    }
    running.servers.shutdown().await;
}

#[tokio::test]
async fn the_frequent_requests_need_no_router() {
    let mut running = start(FakeBroker::echo(1)).await;
    let gateway = running.gateway.clone();
    let logs = LogControl::new(LogLevel::Info, |_| Ok(()));
    let management = Management::new(gateway.clone(), MetricsHandle::detached(), logs);
    let authentication = Authentication::start(&gateway, Default::default(), &management);
    let fast_path = Arc::new(FastPath::new(&gateway, &authentication));
    let stop = CancellationToken::new();
    for purpose in [Purpose::Rest, Purpose::Grpc] {
        let listener = free_port().await;
        let address = listener.local_addr().unwrap();
        let policy = OriginPolicy { trusted: TrustedHosts::default(), checks_host: true };
        let port = endpoint::Endpoint::new(purpose, running.addresses, policy, Router::new());
        let port = port.with_fast_path(Some(fast_path.clone()));
        tokio::spawn(accept::accept(listener, port, Connections::new(16), stop.clone()));
        if purpose == Purpose::Rest {
            running.addresses.rest = address;
        } else {
            let channel = Channel::from_shared(format!("http://{address}")).unwrap();
            running.channel = channel.connect().await.unwrap();
        }
    }
    let poll = r#"{"type":"a","timeout":1,"maxJobsToActivate":5,"requestTimeout":-1}"#;
    for (path, body, status) in [
        ("/v2/process-instances", r#"{"processDefinitionId":"a"}"#, "200"),
        ("/v2/jobs/activation", poll, "200"),
        ("/v2/messages/publication", r#"{"name":"a"}"#, "200"),
        (JOB, "{}", "204"),
        ("/v2/signals/broadcast", r#"{"signalName":"a"}"#, "404"),
    ] {
        let response = post(&running, path, "Accept: */*\r\n", body, true).await;
        assert_eq!(statuses(&response), [status], "{path}: {response}");
    }
    // So many at once that their responses share writes.
    let complete = |_| running.unary::<_, proto::CompleteJobResponse>(COMPLETE, completion("{}"));
    futures::future::try_join_all((0..50).map(complete)).await.unwrap();
    stop.cancel();
    running.servers.shutdown().await;
}

#[tokio::test]
async fn a_body_that_is_cut_off_makes_no_command() {
    let running = start(FakeBroker::echo(1)).await;
    let mut stream = tokio::net::TcpStream::connect(running.addresses.rest).await.unwrap();
    let request = format!(
        "POST {JOB} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{{}}"
    );
    stream.write_all(request.as_bytes()).await.unwrap();
    stream.shutdown().await.unwrap();
    stream.read_to_end(&mut Vec::new()).await.unwrap();
    running.servers.shutdown().await;
    assert!(running.broker.sent.lock().is_empty());
}

#[tokio::test]
async fn only_current_credentials_pass() {
    let (identity, broker) = (Arc::new(FakeIdentity::default()), Arc::new(FakeBroker::echo(1)));
    identity.grant("ada", Rights::unrestricted());
    let set_password = async |text: &str| {
        let hash = password::hash(text.to_owned()).await.unwrap();
        identity.password_hashes.lock().insert("ada".to_owned(), hash.into());
    };
    set_password("first").await;
    let running = start_with(identity.protect(broker.clone()), broker).await;
    let passes = async |login: Option<&str>| {
        let value = login.map(|it| format!("Basic {}", BASE64_STANDARD.encode(it)));
        let header = value.as_ref().map(|it| format!("Authorization: {it}\r\n"));
        let rest = post(&running, JOB, &header.unwrap_or_default(), "{}", true).await;
        let mut request = tonic::Request::new(completion("{}"));
        if let Some(value) = value {
            request.metadata_mut().insert("authorization", value.parse().unwrap());
        }
        let grpc = running.unary_as_it_is::<_, proto::CompleteJobResponse>(COMPLETE, request).await;
        if let Err(status) = &grpc {
            assert_eq!(status.code(), Code::Unauthenticated);
            assert!(rest.contains(" 401 ") && rest.contains("www-authenticate: Basic"), "{rest}");
        }
        grpc.is_ok()
    };
    // The first request verifies the password, and the others find it in the cache.
    assert!(passes(Some("ada:first")).await && passes(Some("ada:first")).await);
    assert!(!passes(None).await && !passes(Some("ada:wrong")).await);
    set_password("second").await;
    assert!(!passes(Some("ada:first")).await);

    let sent = std::mem::take(&mut *running.broker.sent.lock());
    let is_completion =
        |it: &&(_, skep_protocol::Command)| matches!(it.1.payload, skep_protocol::Payload::Job(..));
    let callers: Vec<_> = sent.iter().filter(is_completion).map(|(_, it)| &it.caller).collect();
    assert_eq!(callers, [callers[0]; 4]);
    assert_eq!((callers[0].name(), callers[0].address()), (Some("ada"), Some("127.0.0.1")));
    assert!(callers[0].rights().is_some());
    running.servers.shutdown().await;
}
