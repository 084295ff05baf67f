//! The console login through a provider.

use std::collections::HashMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::future::join_all;
use ring::digest::{SHA256, digest};

use super::provider::{MockProvider, base64url, serve, with};
use super::*;

/// A login that has reached the provider.
pub(super) struct Started {
    parameters: HashMap<String, String>,
    cookie: String,
}

fn query(url: &str) -> HashMap<String, String> {
    url::Url::parse(url).unwrap().query_pairs().into_owned().collect()
}

pub(super) async fn start(server: &Server, cookie: &str) -> Started {
    let endpoint = "GET /oauth2/authorization/test?next=%2Fconsole%2Ftasks%3Fa%3D1";
    let reply = server.send(endpoint, &[("cookie", cookie)]).await;
    assert_eq!(reply.status, 303, "{}", reply.body);
    Started { parameters: query(reply.header("location")), cookie: reply.cookie() }
}

/// Prepares the provider's next token response, which is valid for five minutes.
pub(super) fn issue(server: &Server, provider: &MockProvider, id_claims: Value, groups: Value) {
    let exp = server.clock.now_ms() / 1000 + 300;
    let id_claims = with(json!({"aud": "console", "typ": "ID", "exp": exp}), id_claims);
    provider.state.lock().tokens = Some(json!({
        "id_token": provider.token(id_claims), "expires_in": 300, "refresh_token": format!("refresh-{exp}"),
        "access_token": provider.token(json!({"aud": "account", "exp": exp, "groups": groups})),
    }));
}

pub(super) async fn finish(server: &Server, started: &Started, more: &str) -> Reply {
    let endpoint = format!("GET /sso-callback?state={}&{more}", started.parameters["state"]);
    server.send(&endpoint, &[("cookie", &started.cookie), ("sec-fetch-site", "cross-site")]).await
}

pub(super) async fn log_in(server: &Server, provider: &MockProvider) -> String {
    let started = start(server, "").await;
    issue(server, provider, json!({"nonce": started.parameters["nonce"]}), json!(["sales"]));
    let reply = finish(server, &started, "code=abc").await;
    assert_eq!(reply.status, 303, "{}", reply.body);
    reply.cookie()
}

#[tokio::test]
async fn a_user_logs_in_with_pkce_and_out_at_the_provider() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let session = server.send("GET /console/api/session", &[]).await.body;
    let offered = json!([{"id": "test", "name": "Test", "loginUrl": "/oauth2/authorization/test"}]);
    assert_eq!((&session["authentication"], &session["providers"]), (&json!("oidc"), &offered));

    let started = start(&server, "").await;
    let other_tab = start(&server, &started.cookie).await;
    let asked = &started.parameters;
    assert!(other_tab.cookie == started.cookie && other_tab.parameters["nonce"] != asked["nonce"]);
    assert_eq!(asked["redirect_uri"], "http://skep.example:8080/sso-callback");
    assert_eq!([&asked["scope"], &asked["code_challenge_method"]], ["openid profile", "S256"]);
    issue(&server, &provider, json!({"nonce": asked["nonce"], "client_id": "console"}), json!([]));
    let reply = finish(&server, &started, &format!("code=abc&iss={}", provider.issuer)).await;
    assert_eq!((reply.status, reply.header("location")), (303, "/console/tasks?a=1"));

    let sent = provider.state.lock().token_requests.remove(0);
    assert_eq!(
        base64url(digest(&SHA256, sent["code_verifier"].as_bytes())),
        asked["code_challenge"]
    );
    assert_eq!([&sent["code"], &sent["redirect_uri"]], ["abc", &asked["redirect_uri"]]);
    assert_eq!(sent["authorization"], format!("Basic {}", STANDARD.encode("console:s3%3Ac+r")));
    let cookie = reply.cookie();
    let ada = server.probe("cookie", &cookie).await.principal();
    assert!(ada.id == "ada" && !ada.is_client);

    let logout = server.send("POST /logout", &[("cookie", &cookie)]).await;
    let url = logout.body["url"].as_str().unwrap();
    assert!(url.starts_with(&format!("{}/logout?id_token_hint=ey", provider.issuer)));
    assert_eq!(query(url)["post_logout_redirect_uri"], "http://skep.example:8080/post-logout");
    assert_eq!(server.probe("cookie", &cookie).await.status, 401);
    assert_eq!(server.send("GET /post-logout", &[]).await.header("location"), "/console");
    assert!(!server.log().contains("eyJ") && !server.log().contains("refresh-"));
}

#[tokio::test]
async fn a_proxy_has_a_public_url_and_the_secret_can_be_posted() {
    let provider = MockProvider::start().await;
    let mut settings = provider.settings();
    let login = settings.login.as_mut().unwrap();
    (login.posts_secret, login.ends_provider_session) = (true, false);
    let public_url = "https://public.example/skep/".parse().ok();
    let providers = vec![settings];
    let server =
        Server::start(AuthenticationSettings { providers, public_url, ..Default::default() });
    let cookie = log_in(&server, &provider).await;
    let sent = provider.state.lock().token_requests.remove(0);
    assert_eq!(sent["redirect_uri"], "https://public.example/skep/sso-callback");
    assert!(sent["client_secret"] == "s3:c r" && !sent.contains_key("authorization"));
    assert_eq!(server.send("POST /logout", &[("cookie", &cookie)]).await.status, 204);
}

#[tokio::test]
async fn a_base_path_is_in_every_url_and_scopes_the_cookies() {
    let provider = MockProvider::start().await;
    for (public, origin, cookie_name, cookie_path) in [
        ("", "http://skep.example:8080", "skep-session.a.b=", "/a/b"),
        ("https://public.example", "https://public.example", "__Host-skep-session.a.b=", "/"),
    ] {
        let (providers, public_url) = (vec![provider.settings()], public.parse().ok());
        let mut server =
            Server::start(AuthenticationSettings { providers, public_url, ..Default::default() });
        let base: crate::server::BasePath = "/a/b".parse().unwrap();
        server.rest = server.rest.clone().layer(Extension(base));
        let session = server.send("GET /console/api/session", &[]).await.body;
        assert_eq!(session["providers"][0]["loginUrl"], "/a/b/oauth2/authorization/test");
        let started = start(&server, "").await;
        assert_eq!(started.parameters["redirect_uri"], format!("{origin}/a/b/sso-callback"));
        issue(&server, &provider, json!({"nonce": started.parameters["nonce"]}), json!([]));
        let reply = finish(&server, &started, "code=abc").await;
        let path = reply.header("set-cookie").split("; ").find_map(|it| it.strip_prefix("Path="));
        assert_eq!(path, Some(cookie_path));
        let cookie = reply.cookie();
        assert!(cookie.starts_with(cookie_name), "{cookie}");
        assert_eq!(server.probe("cookie", &cookie).await.status, 200);
        let logout = server.send("POST /logout", &[("cookie", &cookie)]).await;
        let back = &query(logout.body["url"].as_str().unwrap())["post_logout_redirect_uri"];
        assert_eq!(*back, format!("{origin}/a/b/post-logout"));
        assert_eq!(server.send("GET /post-logout", &[]).await.header("location"), "/a/b/console");
    }
}

#[tokio::test]
async fn a_callback_of_another_login_opens_no_session() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let (started, other) = (start(&server, "").await, start(&server, "").await);
    let valid = json!({"nonce": started.parameters["nonce"]});
    let refusal = async |started: &Started, id_claims: Value, more: &str| {
        issue(&server, &provider, with(valid.clone(), id_claims), json!([]));
        let reply = finish(&server, started, more).await;
        assert_eq!((reply.status, reply.cookie().as_str()), (401, ""));
        reply.body["detail"].to_string()
    };
    for cookie in [other.cookie.clone(), String::new()] {
        let elsewhere = Started { cookie, parameters: started.parameters.clone() };
        assert!(refusal(&elsewhere, json!({}), "code=abc").await.contains("another browser"));
    }
    for (id_claims, more, expected) in [
        (json!({"nonce": other.parameters["nonce"]}), "code=abc", "'nonce' differs"),
        (json!({"nonce": null}), "code=abc", "'nonce' differs"),
        (json!({"aud": "skep-api"}), "code=abc", "another audience"),
        (json!({"azp": "other"}), "code=abc", "another client"),
        (json!({"iss": "https://other.example"}), "code=abc", "trusted issuer"),
        (json!({}), "code=abc&iss=https://other.example", "another issuer"),
        (json!({}), "error=access_denied", "access_denied"),
    ] {
        let detail = refusal(&started, id_claims, more).await;
        assert!(detail.contains(expected), "{expected}: {detail}");
    }
    server.advance(15 * 60);
    assert!(refusal(&started, json!({}), "code=abc").await.contains("expired"));
}

#[tokio::test]
async fn next_must_be_a_local_path() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    for next in ["https://a.example", "//a.example", "/%5Ca.example", "/%09/a.example", "a", ""] {
        let reply = server.send(&format!("GET /oauth2/authorization/test?next={next}"), &[]).await;
        assert_eq!(reply.status, 400, "{next}");
    }
    assert_eq!(server.send("GET /oauth2/authorization/other", &[]).await.status, 404);
}

#[tokio::test]
async fn a_session_is_refreshed_survives_an_outage_and_ends_when_the_provider_refuses() {
    let provider = MockProvider::start().await;
    let mut settings = provider.settings();
    settings.claims.groups = "groups".parse().ok();
    let server = serve([settings]);
    let cookie = log_in(&server, &provider).await;
    let probe = || server.probe("cookie", &cookie);
    assert_eq!(probe().await.principal().groups.as_deref().unwrap(), ["sales"]);

    server.advance(280);
    issue(&server, &provider, json!({}), json!(["legal"]));
    for reply in join_all((0..10).map(|_| probe())).await {
        assert_eq!(reply.principal().groups.as_deref().unwrap(), ["legal"]);
    }
    assert_eq!(provider.state.lock().token_requests.len(), 2);

    provider.state.lock().is_down = true;
    server.advance(280);
    assert_eq!(probe().await.status, 200, "the tokens are still valid");
    server.advance(80);
    assert_eq!(probe().await.status, 503);
    provider.state.lock().is_down = false;
    server.advance(10);
    issue(&server, &provider, json!({}), json!([]));
    let streaming = probe().await.principal();
    let sent = provider.state.lock().token_requests.pop().unwrap();
    assert_eq!(sent["refresh_token"], format!("refresh-{}", NOW + 580), "the rotated one");

    server.advance(280);
    assert_eq!(probe().await.status, 401);
    assert!(!server.is_still_authorized(&streaming) && server.log().contains("invalid_grant"));
}

#[tokio::test]
async fn the_id_token_of_a_logout_is_no_access_token_at_any_gateway() {
    let provider = MockProvider::start().await;
    let mut settings = provider.settings();
    settings.audiences = vec!["console".to_owned()];
    let server = serve([settings.clone()]);
    // Unlike Keycloak, this provider does not mark ID tokens. A refreshed one has no nonce.
    let started = start(&server, "").await;
    issue(
        &server,
        &provider,
        json!({"nonce": started.parameters["nonce"], "typ": null}),
        json!([]),
    );
    let cookie = finish(&server, &started, "code=abc").await.cookie();
    server.advance(280);
    issue(&server, &provider, json!({"typ": null}), json!([]));
    assert_eq!(server.probe("cookie", &cookie).await.status, 200);
    assert_eq!(provider.state.lock().token_requests.len(), 2);
    let logout = server.send("POST /logout", &[("cookie", &cookie)]).await;
    let hint = &query(logout.body["url"].as_str().unwrap())["id_token_hint"];
    drop(server);

    let other = serve([settings]);
    let reply = other.bearer(hint).await;
    assert!(
        reply.body["detail"].to_string().contains("Expected an access token"),
        "{}",
        reply.body
    );
    let of_other_login = provider.token(json!({"aud": "console", "nonce": "n-0S6_WzA2Mj"}));
    assert_eq!(other.bearer(&of_other_login).await.status, 200);
}

#[tokio::test]
async fn with_several_providers_the_path_or_iss_must_name_the_one_of_the_login() {
    let (provider, other) = (MockProvider::start().await, MockProvider::start().await);
    let iss = format!("&iss={}", provider.issuer);
    for (names, path, more, expected) in [
        (["", ""], "", iss.as_str(), None),
        (["", ""], "", "", Some("redirect URI of its own")),
        (["", "/other"], "", "", None),
        (["", "/other"], "/other", "", Some("another issuer")),
        (["/test", ""], "/test", "", None),
        (["/test", ""], "", "", Some("another issuer")),
    ] {
        let mut settings = [provider.settings(), other.settings()];
        settings[1].id = "other".to_owned();
        for (settings, name) in settings.iter_mut().zip(names) {
            let uri = format!("{{baseUrl}}/sso-callback{name}");
            settings.login.as_mut().unwrap().redirect_uri = uri.parse().unwrap();
        }
        let server = serve(settings);
        let Started { parameters, cookie } = start(&server, "").await;
        assert!(parameters["redirect_uri"].ends_with(&format!("/sso-callback{}", names[0])));
        issue(&server, &provider, json!({"nonce": parameters["nonce"]}), json!([]));
        let endpoint =
            format!("GET /sso-callback{path}?state={}&code=abc{more}", parameters["state"]);
        let reply = server.send(&endpoint, &[("cookie", &cookie)]).await;
        let has_sent_code = provider.state.lock().token_requests.pop().is_some();
        assert_eq!(has_sent_code, expected.is_none(), "{names:?} {path}");
        if let Some(expected) = expected {
            assert!(reply.body["detail"].to_string().contains(expected), "{}", reply.body);
        } else {
            let logout = server.send("POST /logout", &[("cookie", &reply.cookie())]).await;
            let back = &query(logout.body["url"].as_str().unwrap())["post_logout_redirect_uri"];
            assert_eq!(back, "http://skep.example:8080/post-logout");
        }
    }
}

#[tokio::test]
async fn the_id_token_names_the_user_and_a_refresh_cannot_rename_a_session() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    // Each access token names `ada`.
    let log_in_as = async |name: Value| {
        let started = start(&server, "").await;
        let id_claims = json!({"nonce": started.parameters["nonce"]});
        let mut id_claims = provider.claims(with(id_claims, json!({"aud": "console"})));
        id_claims["preferred_username"] = name;
        issue(&server, &provider, json!({}), json!([]));
        provider.state.lock().tokens.as_mut().unwrap()["id_token"] =
            provider.key.sign("ES256", "main", &id_claims).into();
        finish(&server, &started, "code=abc").await.cookie()
    };
    let (nameless, grace) = (log_in_as(Value::Null).await, log_in_as("grace".into()).await);
    assert_eq!(server.probe("cookie", &nameless).await.principal().id, "ada");
    let streaming = server.probe("cookie", &grace).await.principal();
    assert_eq!(streaming.id, "grace");

    server.advance(280);
    issue(&server, &provider, json!({"preferred_username": "root"}), json!([]));
    assert_eq!(server.probe("cookie", &grace).await.status, 401);
    assert!(!server.is_still_authorized(&streaming) && server.log().contains("renamed"));
}
