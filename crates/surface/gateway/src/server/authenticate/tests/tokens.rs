//! Bearer tokens.

use futures::future::join_all;
use tonic::transport::Endpoint;

use super::provider::{Key, MockProvider, base64url, serve, with};
use super::*;
use crate::limits::{CREDENTIALS_BYTES_MAX, LOGIN_LOG_INTERVAL, OIDC_KEYS_REFRESH_INTERVAL};
use crate::proto::{TopologyRequest, TopologyResponse};
use crate::server::{ListenAddresses, Listeners};
use crate::service::authentication::RecentToken;

/// Moves the timers of background tasks and of the log forward.
async fn skip(time: std::time::Duration) {
    tokio::time::pause();
    tokio::time::advance(time).await;
    tokio::time::resume();
}

#[tokio::test]
async fn a_token_is_verified_once_and_valid_until_its_expiry_and_the_skew() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let token = provider.token(json!({}));
    let ada = server.bearer(&token).await.principal();
    assert!(ada.id == "ada" && !ada.is_client && ada.groups.is_none());
    assert_eq!(ada.expires_ms, Some((NOW + 360) * 1000));
    assert_eq!(ada.claims.as_ref().unwrap()["azp"], "console");
    server.advance(359);
    assert!(Arc::ptr_eq(&server.bearer(&token).await.principal(), &ada));
    server.advance(1);
    let expired = server.bearer(&token).await;
    assert_eq!(expired.header("www-authenticate"), r#"Bearer realm="skep", error="invalid_token""#);
    let anonymous = server.send("GET /probe", &[]).await;
    assert_eq!(anonymous.header("www-authenticate"), r#"Bearer realm="skep""#);
}

#[tokio::test]
async fn a_connection_remembers_only_its_own_valid_token() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let settings =
        AuthenticationSettings { providers: vec![provider.settings()], ..Default::default() };
    let authenticator = Authenticator::start(&server.gateway, settings);
    let header = |claims| format!("Bearer {}", provider.token(claims));
    let (ada, bob) = (header(json!({})), header(json!({"preferred_username": "bob"})));
    let (first, second) = (RecentToken::default(), RecentToken::default());
    let address = peer("127.0.0.1").address;
    let caller = |header: &str, connection: &RecentToken| {
        authenticator.verified_caller(header.as_bytes(), address, connection)
    };
    assert!(caller(&ada, &first).is_none(), "it is not verified yet");
    for header in [&ada, &bob] {
        assert!(authenticator.authenticate(header.as_bytes(), Some(address)).await.is_ok());
    }

    let known = caller(&ada, &first).unwrap();
    assert!(Arc::ptr_eq(&known, &caller(&ada, &second).unwrap()));
    let other_address = peer("127.0.0.2").address;
    let moved = authenticator.verified_caller(ada.as_bytes(), other_address, &second).unwrap();
    assert!(!Arc::ptr_eq(&known, &moved));
    assert!(Arc::ptr_eq(&known, &caller(&ada, &first).unwrap()));
    assert_eq!(caller(&bob, &first).unwrap().principal.id, "bob");
    for wrong in [format!("{ada}a"), ada[..ada.len() - 1].to_owned(), ada.replacen('.', "a", 1)] {
        assert_eq!(caller(&ada, &first).unwrap().principal.id, "ada");
        assert!(caller(&wrong, &first).is_none());
    }

    assert!(caller(&bob, &first).is_some());
    server.advance(360);
    assert!(caller(&bob, &first).is_none(), "it has expired");
    server.advance(-360);
    caller(&ada, &first).unwrap().principal.revocation.as_ref().unwrap().revoke();
    assert!(caller(&ada, &first).is_none(), "its key is withdrawn");
}

#[tokio::test]
async fn bad_tokens_get_401_and_the_log_says_what_was_expected() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let token = |changes| provider.token(with(json!({"note": "hush"}), changes));
    let claims = provider.claims(json!({"note": "hush"}));
    let unsigned = format!("{}.{}.", base64url(r#"{"alg":"none"}"#), base64url(claims.to_string()));
    let graph = provider.claims(json!({"aud": "00000003-0000-0000-c000-000000000000"}));
    for (token, expected) in [
        (token(json!({"exp": NOW - 60})), "Expected 'exp' after 2027-01-15T08:00:00"),
        (provider.token(json!({"exp": null})), "numeric 'exp'"),
        (token(json!({"nbf": NOW + 61})), "Expected 'nbf' before"),
        (unsigned, "unsigned"),
        ("hush".to_owned(), "Opaque"),
        (provider.key.sign("HS256", "main", &claims), "shared secret"),
        (Key::ec().sign("ES256", "main", &claims), r#"one of the keys ["main"]"#),
        (Key::rsa().sign("RS256", "main", &claims), "signature is invalid"),
        (Key::ec().sign("ES256", "hush", &claims), "unknown key"),
        (Key::ec().sign("ES256", "main", &graph), "Microsoft Graph"),
        (token(json!({"pad": "x".repeat(CREDENTIALS_BYTES_MAX)})), "at most 32768 bytes"),
        (token(json!({"aud": "hush"})), r#"one of ["skep-api"]"#),
        (token(json!({"aud": "account"})), "audience mapper"),
        (provider.token(json!({"aud": null})), "another audience"),
        (token(json!({"iss": "https://hush.example"})), &provider.issuer),
        (token(json!({"iss": "https://sts.windows.net/hush/"})), "version 1"),
        (token(json!({"iss": "http://hush:8080/realms/test"})), "under another name"),
        (token(json!({"typ": "ID"})), "Expected an access token"),
        (provider.key.sign_as("logout+jwt", "ES256", "main", &claims), "Expected an access token"),
        (
            provider.key.sign_as("application/Logout+JWT", "ES256", "main", &claims),
            "Expected an access token",
        ),
        (
            token(json!({"events": {"http://schemas.openid.net/event/backchannel-logout": {}}})),
            "Expected an access token",
        ),
        (
            provider.token(json!({"preferred_username": null})),
            r#"["client_id", "preferred_username"]"#,
        ),
        (token(json!({"preferred_username": ["hush"]})), "one string"),
        (token(json!({"preferred_username": "hush".repeat(65)})), "1 to 256 characters"),
        (token(json!({"preferred_username": "hush\n"})), "control characters"),
    ] {
        server.log.0.lock().clear();
        let replies = [server.bearer(&token).await, server.bearer(&token).await];
        let log = server.log();
        assert_eq!(replies.each_ref().map(|it| it.status), [401; 2], "{expected}: {log}");
        assert!(log.contains(expected), "{expected}: {log}");
        let told = format!("{log} {}", replies[0].body);
        assert!(!told.contains("hush") && !told.contains(&token), "{told}");
        skip(LOGIN_LOG_INTERVAL).await;
    }
    assert_eq!(server.probe("authorization", "Basic eDp5").await.status, 401);
    assert_eq!(server.send("POST /login?username=x&password=y", &[]).await.status, 401);
}

#[tokio::test]
async fn only_signing_keys_verify_and_a_key_without_alg_serves_its_type() {
    let provider = MockProvider::start().await;
    let (rsa, ed) = (Key::rsa(), Key::ed());
    provider.state.lock().keys.extend([
        with(rsa.jwk("enc"), json!({"use": "enc"})),
        with(rsa.jwk("rs256"), json!({"alg": "RS256"})),
        json!({"kid": "future", "kty": "AKP"}),
        rsa.jwk("any"),
    ]);
    provider.state.lock().additional_keys.push(ed.jwk("ed"));
    let mut settings = provider.settings();
    settings.additional_jwk_set_uris = vec![format!("{}/more", provider.issuer).parse().unwrap()];
    let server = serve([settings]);
    for (key, algorithm, id, status) in [
        (&rsa, "RS256", "any", 200),
        (&rsa, "PS384", "any", 200),
        (&rsa, "RS256", "rs256", 200),
        (&rsa, "PS384", "rs256", 401),
        (&rsa, "RS256", "enc", 401),
        (&ed, "EdDSA", "ed", 200),
    ] {
        let token = key.sign(algorithm, id, &provider.claims(json!({})));
        assert_eq!(server.bearer(&token).await.status, status, "{algorithm} {id}");
    }
}

#[tokio::test]
async fn new_keys_are_fetched_on_demand_and_withdrawn_ones_stop_working() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let (old, new) = (provider.token(json!({})), Key::ec());
    let streaming = server.bearer(&old).await.principal();
    provider.state.lock().keys.push(new.jwk("new"));
    provider.state.lock().key_fetches = 0;
    let claims = provider.claims(json!({}));
    let ids = (0..50).map(|id| id.to_string()).chain(["new".to_owned()]);
    let tokens: Vec<String> = ids.map(|id| new.sign("ES256", &id, &claims)).collect();
    let replies = join_all(tokens.iter().map(|token| server.bearer(token))).await;
    assert!(replies[..50].iter().all(|reply| reply.status == 401) && replies[50].status == 200);
    assert!(provider.state.lock().key_fetches <= 2);
    assert!(server.is_still_authorized(&streaming));

    // No token with an unknown key arrives: the periodic fetch has to notice.
    provider.state.lock().keys.remove(0);
    let step = std::time::Duration::from_millis(10);
    for _ in 0..2 * OIDC_KEYS_REFRESH_INTERVAL.as_millis() / step.as_millis() {
        skip(step).await;
    }
    assert!(!server.is_still_authorized(&streaming));
    assert_eq!(server.bearer(&old).await.status, 401);
    assert_eq!(server.bearer(&tokens[50]).await.status, 200);
}

#[tokio::test]
async fn the_server_starts_and_keeps_known_keys_while_the_provider_is_away() {
    let provider = MockProvider::start().await;
    provider.state.lock().is_down = true;
    let server = serve([provider.settings()]);
    assert_eq!(server.bearer(&provider.token(json!({}))).await.status, 503);
    assert!(server.log().contains("/.well-known/openid-configuration"), "{}", server.log());
    provider.state.lock().is_down = false;
    assert_eq!(server.bearer(&provider.token(json!({}))).await.status, 200);
    provider.state.lock().is_down = true;
    let unknown = Key::ec().sign("ES256", "new", &provider.claims(json!({})));
    assert_eq!(server.bearer(&unknown).await.status, 503);
    assert_eq!(server.bearer(&provider.token(json!({"jti": "2"}))).await.status, 200);
}

#[tokio::test]
async fn explicit_uris_need_no_discovery_and_a_discovered_issuer_must_match() {
    let provider = MockProvider::start().await;
    let mut settings = provider.settings();
    settings.login = None;
    let alias = format!("{}/alias", provider.issuer);
    settings.issuer = alias.parse().ok();
    let token = provider.token(json!({"iss": alias}));
    let server = serve([settings.clone()]);
    assert_eq!(server.bearer(&token).await.status, 503);
    assert!(server.log().contains("in its discovery document, but found"));
    drop(server);
    settings.jwk_set_uri = format!("{}/certs", provider.issuer).parse().ok();
    assert_eq!(serve([settings]).bearer(&token).await.status, 200);
}

#[tokio::test]
async fn a_discovered_endpoint_without_tls_is_named_once_if_it_is_used() {
    let provider = MockProvider::start().await;
    for field in ["token_endpoint", "end_session_endpoint"] {
        provider.state.lock().discovery.insert(field.to_owned(), "http://id.invalid/".into());
    }
    let mut settings = provider.settings();
    settings.login.as_mut().unwrap().end_session_uri = "https://id.invalid/".parse().ok();
    let server = serve([settings]);
    assert_eq!(server.bearer(&provider.token(json!({}))).await.status, 200);
    let log = server.log();
    assert!(log.contains("token_endpoint has no TLS"), "{log}");
    assert_eq!(log.matches("has no TLS").count(), 1, "{log}");
}

#[tokio::test]
async fn claims_name_clients_and_groups() {
    let provider = MockProvider::start().await;
    let mut settings = provider.settings();
    settings.claims.groups = "$.org['teams']".parse().ok();
    let server = serve([settings.clone()]);
    let of_worker = provider.token(json!({"client_id": "worker", "org": {"teams": ["a", "/b"]}}));
    let worker = server.bearer(&of_worker).await.principal();
    assert!(worker.id == "worker" && worker.is_client);
    assert_eq!(worker.groups.as_deref().unwrap(), ["a", "/b"]);
    let overage = provider.token(json!({"_claim_names": {"groups": "src1"}}));
    assert_eq!(server.bearer(&overage).await.principal().groups, Some(Vec::new()));
    assert!(server.log().contains("Full group path") && server.log().contains("beyond 200"));
    assert_eq!(server.bearer(&provider.token(json!({"org": {"teams": [1]}}))).await.status, 401);
    drop(server);
    settings.claims.prefers_username = true;
    assert_eq!(serve([settings]).bearer(&of_worker).await.principal().id, "ada");
}

#[tokio::test]
async fn providers_and_stored_users_keep_their_names_apart() {
    let (staff, partner) = (MockProvider::start().await, MockProvider::start().await);
    let mut settings = [staff.settings(), partner.settings()];
    settings[1].claims.name_prefix = "partner.".to_owned();
    settings[1].claims.groups = "groups".parse().ok();
    let start = |settings| {
        let server = serve(settings);
        server.identity.password_hashes.lock().insert("admin".to_owned(), "hash".into());
        server
    };
    let server = start(settings.clone());
    let admin = json!({"preferred_username": "admin", "groups": ["ops"]});
    let guest = server.bearer(&partner.token(admin.clone())).await.principal();
    assert_eq!(guest.id, "partner.admin");
    assert_eq!(guest.groups.as_deref().unwrap(), ["partner.ops"]);
    assert_eq!(server.bearer(&partner.token(json!({"iss": staff.issuer}))).await.status, 401);
    assert_eq!(server.bearer(&staff.token(admin.clone())).await.status, 401);
    assert!(server.log().contains("--oidc-link-stored-users"));
    drop(server);
    settings[0].claims.links_stored_users = true;
    assert_eq!(start(settings).bearer(&staff.token(admin)).await.principal().id, "admin");
}

#[tokio::test]
async fn the_grpc_port_takes_large_tokens_and_rejects_bad_ones() {
    let provider = MockProvider::start().await;
    let gateway = serve([]).gateway;
    let bind = "127.0.0.1".parse().unwrap();
    let ports = ListenAddresses {
        bind,
        rest_bind: None,
        management_bind: None,
        rest_port: 0,
        grpc_port: 0,
        management_port: 0,
    };
    let listeners = Listeners::bind(&ports).await.unwrap();
    let url = format!("http://{}", listeners.addresses().unwrap().grpc);
    let settings =
        AuthenticationSettings { providers: vec![provider.settings()], ..Default::default() };
    let servers = listeners.authenticating(settings).serve(&gateway, management_of(&gateway));
    let channel = Endpoint::from_shared(url).unwrap().connect().await.unwrap();
    let mut client = tonic::client::Grpc::new(channel);
    for (changes, code) in [
        (json!({"pad": "x".repeat(20_000)}), None),
        (json!({"pad": "x".repeat(30_000)}), Some(tonic::Code::Unauthenticated)),
        (json!({"aud": "other"}), Some(tonic::Code::Unauthenticated)),
    ] {
        let mut request = tonic::Request::new(TopologyRequest::default());
        let header = format!("Bearer {}", provider.token(changes));
        request.metadata_mut().insert("authorization", header.parse().unwrap());
        let path = "/gateway_protocol.Gateway/Topology".parse().unwrap();
        let codec = tonic_prost::ProstCodec::<TopologyRequest, TopologyResponse>::default();
        client.ready().await.unwrap();
        assert_eq!(client.unary(request, path, codec).await.err().map(|it| it.code()), code);
    }
    drop(client);
    servers.shutdown().await;
}
