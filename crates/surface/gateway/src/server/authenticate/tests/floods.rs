//! Limits on what callers without valid credentials can occupy.

use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt, stream};
use skep_protocol::Payload;

use super::login::{finish, issue, log_in, start};
use super::provider::{Key, MockProvider, serve};
use super::*;
use crate::limits::{AUDIT_ANONYMOUS_MAX, OIDC_KEYS_WAITERS_MAX, OIDC_TOKEN_REQUESTS_MAX};

#[tokio::test]
async fn code_exchanges_are_limited_even_if_callers_leave_and_sessions_still_refresh() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let cookie = log_in(&server, &provider).await;
    let started = start(&server, "").await;
    let _stalled = provider.exchanges.lock().await;
    for _ in 0..OIDC_TOKEN_REQUESTS_MAX {
        let abandoned = tokio::task::unconstrained(finish(&server, &started, "code=abc"));
        assert!(abandoned.now_or_never().is_none());
    }
    assert_eq!(finish(&server, &started, "code=abc").await.status, 503);
    assert!(server.log().contains("token-queue-full"));

    server.advance(400);
    issue(&server, &provider, json!({}), json!([]));
    assert_eq!(server.probe("cookie", &cookie).await.status, 200);
}

#[tokio::test]
async fn tokens_that_wait_for_keys_are_limited_and_known_keys_still_work() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    assert_eq!(server.bearer(&provider.token(json!({}))).await.status, 200);
    let unknown = Key::ec().sign("ES256", "new", &provider.claims(json!({})));
    let mut waiting: FuturesUnordered<_> =
        (0..OIDC_KEYS_WAITERS_MAX).map(|_| server.bearer(&unknown)).collect();
    assert!(tokio::task::unconstrained(waiting.next()).now_or_never().is_none());
    assert_eq!(server.bearer(&unknown).await.status, 503);
    assert_eq!(server.bearer(&provider.token(json!({"jti": "2"}))).await.status, 200);
    drop(waiting);
    assert_eq!(server.bearer(&unknown).await.status, 401);
}

#[tokio::test(start_paused = true)]
async fn an_anonymous_body_cannot_trickle_for_ever() {
    let server = Server::start(AuthenticationSettings::default());
    for (endpoint, expected) in
        [("POST /login", "within 10s"), ("POST /v2/setup/user", "not be read")]
    {
        let trickle = stream::iter(0..60).then(async |_| {
            tokio::time::sleep(Duration::from_secs(3)).await;
            std::io::Result::Ok(" ")
        });
        let request = request(endpoint, &[("content-type", "application/json")], "");
        let reply = send(&server.rest, request.map(|_| Body::from_stream(trickle))).await;
        assert_eq!(reply.status, 400);
        assert!(reply.body["detail"].to_string().contains(expected), "{}", reply.body);
    }
}

#[tokio::test(start_paused = true)]
async fn wrong_recovery_tokens_make_one_log_line_and_one_audit_entry() {
    let broker = Arc::new(FakeBroker::echo(1));
    let server = Server::start_with(Default::default(), broker.clone(), |management| {
        management.with_recovery_token("0123456789abcdef".to_owned())
    });
    let attempts = 2 * AUDIT_ANONYMOUS_MAX;
    for number in 0..attempts {
        let endpoint = format!("GET /actuator/loggers/{number}");
        let request = request(&endpoint, &[("skep-recovery-token", "wrong")], "");
        assert_eq!(send(&server.management, request).await.status, 401);
    }
    assert_eq!(server.log().matches("WARN").count(), 1, "{}", server.log());
    server.gateway.flush_audit_log().await;
    let mut count = 0;
    for (_, command) in broker.sent.lock().iter() {
        let Payload::Audit(_, entry) = &command.payload else { panic!("an audit entry") };
        assert_eq!([&entry.action, &entry.entity_description], ["login", "recovery"]);
        count += entry.count as usize;
    }
    assert_eq!(count, attempts);
}
