//! Passwords, and the sessions that they open.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::future::join_all;

use super::*;
use crate::service::access::password;

async fn with_ada(settings: AuthenticationSettings) -> Server {
    let server = Server::start(settings);
    set_password(&server, "pä:ss word").await;
    server
}

async fn set_password(server: &Server, password: &str) {
    let hash = password::hash(password.to_owned()).await.unwrap();
    server.identity.password_hashes.lock().insert("ada".to_owned(), hash.into());
}

fn basic(credentials: impl AsRef<[u8]>) -> String {
    format!("Basic {}", STANDARD.encode(credentials))
}

const FORM: &str = "username=ada&password=p%C3%A4%3Ass+word";

async fn log_in(server: &Server) -> String {
    let reply = send(&server.rest, request("POST /login", &[], FORM)).await;
    assert_eq!(reply.status, 204);
    reply.cookie()
}

#[tokio::test]
async fn a_password_is_hashed_once_per_address_until_it_changes() {
    let server = with_ada(Default::default()).await;
    let header = basic("ada:pä:ss word");
    let hashes = || server.log().matches(": authenticated").count();
    let replies = join_all((0..100).map(|_| server.probe("authorization", &header))).await;
    let ada = replies[0].principal();
    assert!(ada.id == "ada" && !ada.is_client);
    assert!(replies.iter().all(|reply| Arc::ptr_eq(&reply.principal(), &ada)));
    assert_eq!(server.probe("authorization", &basic(b"ada:p\xe4:ss word")).await.status, 200);
    assert_eq!(hashes(), 1);

    let mut elsewhere = request("GET /probe", &[("authorization", &header)], "");
    elsewhere.extensions_mut().insert(peer("192.0.2.2"));
    assert_eq!((send(&server.management, elsewhere).await.status, hashes()), (200, 2));

    set_password(&server, "another").await;
    assert_eq!(server.probe("authorization", &header).await.status, 401);
    assert_eq!(server.probe("authorization", &basic("ada:another")).await.status, 200);
}

#[tokio::test]
async fn wrong_credentials_get_401_with_a_challenge_and_stay_out_of_the_log() {
    let server = with_ada(Default::default()).await;
    let mut details = Vec::new();
    for header in [basic("hush:hush"), basic("ada:hush"), basic("hush"), "Bearer hush".to_owned()] {
        let reply = server.send("GET /console/api/session", &[("authorization", &header)]).await;
        assert_eq!((reply.status, &reply.body["title"]), (401, &json!("UNAUTHORIZED")));
        assert!(reply.header("www-authenticate").starts_with("Basic realm="));
        details.push(reply.body["detail"].to_string());
    }
    assert_eq!(details[0], details[1], "an unknown user looks like a wrong password");
    let log = server.log();
    assert!(log.contains("wrong-password") && log.contains("192.0.2.1"), "{log}");
    assert!(!log.contains("hush") && !details.concat().contains("hush"), "{log}");

    assert!(
        server.probe("authorization", "").await.header("www-authenticate").starts_with("Basic")
    );
    for (name, value) in [("sec-fetch-site", "same-origin"), ("referer", "http://skep.example/")] {
        let reply = server.probe(name, value).await;
        assert_eq!(
            (reply.status, reply.header("www-authenticate")),
            (401, r#"Session realm="skep""#)
        );
    }
}

#[tokio::test]
async fn a_flood_of_guesses_is_shed_and_another_address_still_logs_in() {
    let server = with_ada(Default::default()).await;
    let attempts = (0..=50).map(|guess| {
        let header =
            basic(if guess < 50 { format!("ada:{guess}") } else { "ada:pä:ss word".into() });
        let mut request = request("GET /probe", &[("authorization", &header)], "");
        request.extensions_mut().insert(peer(if guess < 50 { "192.0.2.1" } else { "192.0.2.2" }));
        send(&server.rest, request)
    });
    let replies = join_all(attempts).await;
    let count = |status| replies.iter().filter(|reply| reply.status == status).count();
    assert_eq!([count(401), count(503), count(200)], [4, 46, 1]);
}

#[tokio::test]
async fn without_identity_data_a_password_cannot_be_checked() {
    let policy = AccessPolicy { authenticates: true, ..Default::default() };
    let address = Address { host: "127.0.0.1".to_owned(), port: 26500 };
    let backend = Arc::new(FakeBroker::echo(1));
    let gateway = Gateway::with_policy(backend, Arc::new(SystemClock), address, policy);
    let authentication =
        Authentication::start(&gateway, Default::default(), &management_of(&gateway));
    let header = basic("ada:secret");
    let reply = async |purpose| {
        let router = authentication.around(purpose, Router::new().route("/", any(async || ())));
        send(&router, request("POST /", &[("authorization", &header)], "")).await
    };
    assert_eq!(reply(Purpose::Rest).await.status, 503);
    assert_eq!(reply(Purpose::Grpc).await.header("grpc-status"), "14");
}

#[tokio::test]
async fn a_session_lasts_from_login_to_logout() {
    let server = with_ada(Default::default()).await;
    let login = |form| send(&server.rest, request("POST /login", &[], form));
    let wrong = login("username=ada&password=x").await;
    assert_eq!((wrong.status, wrong.cookie().as_str()), (401, ""));
    assert_eq!(login("{}").await.status, 400);
    let reply = login(FORM).await;
    let cookie = reply.cookie();
    assert!(reply.header("set-cookie").ends_with("; HttpOnly; SameSite=Lax; Path=/"));

    let cookies = format!("other=1; {cookie}");
    let session = server.send("GET /console/api/session", &[("cookie", &cookies)]).await.body;
    assert_eq!((&session["authentication"], &session["exposed"]), (&json!("basic"), &json!(false)));
    assert_eq!(session["user"], json!({"id": "ada", "isClient": false}));
    let on_management = request("GET /probe", &[("cookie", &cookie)], "");
    assert_eq!(send(&server.management, on_management).await.status, 401);

    let streaming = server.probe("cookie", &cookie).await.principal();
    assert!(server.is_still_authorized(&streaming));
    let logout = server.send("POST /logout", &[("cookie", &cookie)]).await;
    assert!(logout.status == 204 && logout.header("set-cookie").contains("Max-Age=0"));
    assert!(!server.is_still_authorized(&streaming));
    let stale = server.send("GET /console/api/session", &[("cookie", &cookie)]).await;
    assert_eq!((stale.status, &stale.body["user"]), (200, &Value::Null));
    let log = server.log();
    assert_eq!(["failed", "logged in", "logged out"].map(|it| log.matches(it).count()), [1; 3]);
}

#[tokio::test]
async fn the_node_sdk_logs_in_with_the_query() {
    let server = with_ada(Default::default()).await;
    let settings = AuthenticationSettings::default();
    // Not `server.rest`: its conformance check knows only declared query parameters.
    let router = Authentication::start(&server.gateway, settings, &management_of(&server.gateway))
        .around(Purpose::Rest, rest_port::router(&server.gateway, Console::default()));
    let cookie = send(&router, request(&format!("POST /login?{FORM}"), &[], "")).await.cookie();
    let session = request("GET /console/api/session", &[("cookie", &cookie)], "");
    assert_eq!(send(&router, session).await.body["user"]["id"], "ada");
}

#[tokio::test]
async fn a_session_ends_when_idle_when_old_and_with_its_password() {
    let session_max_age = Duration::from_secs(3600);
    let server = with_ada(AuthenticationSettings { session_max_age, ..Default::default() }).await;
    let (busy, idle) = (log_in(&server).await, log_in(&server).await);
    for (seconds, cookie, status) in
        [(1799, &busy, 200), (1, &idle, 401), (1700, &busy, 200), (100, &busy, 401)]
    {
        server.advance(seconds);
        assert_eq!(server.probe("cookie", cookie).await.status, status);
    }
    let cookie = log_in(&server).await;
    set_password(&server, "another").await;
    let session = server.send("GET /console/api/session", &[("cookie", &cookie)]).await;
    assert_eq!(session.body["user"], Value::Null);
}

#[tokio::test]
async fn other_origins_cannot_use_the_cookie_or_log_in_or_out() {
    let server = with_ada(Default::default()).await;
    let cookie = log_in(&server).await;
    for (header, status) in [
        (("sec-fetch-site", "same-origin"), 200),
        (("origin", "http://skep.example:8080"), 200),
        (("origin", "http://skep.example:3000"), 403),
        (("origin", "null"), 403),
        (("sec-fetch-site", "same-site"), 403),
    ] {
        let headers = [("cookie", cookie.as_str()), header];
        assert_eq!(server.send("POST /probe", &headers).await.status, status, "{header:?}");
        assert_eq!(server.send("GET /probe", &headers).await.status, 200, "{header:?}");
    }
    let headers = [("cookie", cookie.as_str()), ("sec-fetch-site", "same-site")];
    for endpoint in ["POST /login", "POST /logout"] {
        assert_eq!(send(&server.rest, request(endpoint, &headers, FORM)).await.status, 403);
    }
}

#[tokio::test]
async fn behind_https_the_cookie_is_secure_and_bound_to_the_host() {
    let public_url = "https://public.example".parse().ok();
    let server = with_ada(AuthenticationSettings { public_url, ..Default::default() }).await;
    let origin = [("origin", "https://public.example")];
    let reply = send(&server.rest, request("POST /login", &origin, FORM)).await;
    assert!(reply.header("set-cookie").contains("; Secure"));
    let cookie = reply.cookie();
    assert_eq!(server.probe("cookie", &cookie).await.status, 200);
    assert_eq!(server.probe("cookie", cookie.strip_prefix("__Host-").unwrap()).await.status, 401);
}

#[tokio::test]
async fn other_origins_cannot_use_a_cached_password_on_the_management_port() {
    let server = with_ada(Default::default()).await;
    let header = basic("ada:pä:ss word");
    for (site, status) in [("cross-site", 403), ("same-site", 403), ("none", 200)] {
        let headers = [("authorization", header.as_str()), ("sec-fetch-site", site)];
        let reply = send(&server.management, request("GET /probe", &headers, "")).await;
        assert_eq!(reply.status, status, "{site}");
        assert_eq!(server.send("POST /probe", &headers).await.status, 200, "for CORS origins");
    }
}
