//! The user or client that a token names.

use super::login::log_in;
use super::provider::{MockProvider, serve, with};
use super::*;

#[tokio::test]
async fn the_client_id_in_a_users_token_does_not_make_it_a_clients() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let service_account = json!({"typ": "Bearer", "preferred_username": "service-account-app"});
    for (case, kind, changes, is_client) in [
        ("a user by RFC 9068", "at+jwt", json!({}), false),
        ("the same, as a media type", "application/at+JWT", json!({}), false),
        ("a user who has logged in", "JWT", json!({"auth_time": NOW}), false),
        (
            "a user with a misleading name",
            "at+jwt",
            json!({"preferred_username": "service-account-app"}),
            false,
        ),
        ("a user of Keycloak", "at+jwt", json!({"typ": "Bearer"}), false),
        ("a client by RFC 9068", "at+jwt", json!({"sub": "app"}), true),
        ("a client without a subject", "at+jwt", json!({"sub": null}), true),
        ("a client of Auth0", "at+jwt", json!({"sub": "app@clients"}), true),
        ("a client of Cognito", "JWT", json!({"sub": "app", "auth_time": NOW}), true),
        ("a client of Keycloak", "JWT", service_account.clone(), true),
        ("the same, by RFC 9068", "at+jwt", service_account, true),
        (
            "the same, without a profile",
            "at+jwt",
            json!({"typ": "Bearer", "clientHost": "10.0.0.1"}),
            true,
        ),
        ("a client of an old Keycloak", "JWT", json!({"auth_time": 0}), true),
    ] {
        let claims = with(provider.claims(json!({"typ": null, "client_id": "app"})), changes);
        let token = provider.key.sign_as(kind, "ES256", "main", &claims);
        let holder = server.bearer(&token).await.principal();
        assert_eq!((holder.is_client, holder.id == "app"), (is_client, is_client), "{case}");
    }
    let nameless = json!({"client_id": "app", "auth_time": NOW, "preferred_username": null});
    assert_eq!(server.bearer(&provider.token(nameless)).await.status, 401);
}

#[tokio::test]
async fn an_unverified_email_address_is_no_username() {
    let provider = MockProvider::start().await;
    for (claim, is_verified, status) in [
        ("email", json!(false), 401),
        ("$['email']", json!("false"), 401),
        ("email", json!(true), 200),
        ("email", Value::Null, 200),
        ("preferred_username", json!(false), 200),
    ] {
        let mut settings = provider.settings();
        settings.claims.username = claim.parse().unwrap();
        let token =
            provider.token(json!({"email": "ada@example.com", "email_verified": is_verified}));
        assert_eq!(serve([settings]).bearer(&token).await.status, status, "{claim} {is_verified}");
    }
}

#[tokio::test]
async fn a_new_stored_user_ends_the_tokens_sessions_and_streams_of_its_name() {
    let provider = MockProvider::start().await;
    let server = serve([provider.settings()]);
    let (token, of_client) =
        (provider.token(json!({})), provider.token(json!({"client_id": "ada"})));
    let cookie = log_in(&server, &provider).await;
    let streaming = server.bearer(&token).await.principal();
    assert_eq!(server.bearer(&of_client).await.status, 200);

    server.identity.password_hashes.lock().insert("ada".to_owned(), "hash".into());
    assert_eq!(server.bearer(&token).await.status, 401);
    assert!(!server.is_still_authorized(&streaming) && server.log().contains("stored-user"));
    let session = server.send("GET /console/api/session", &[("cookie", &cookie)]).await;
    assert_eq!(session.body["user"], Value::Null);
    assert_eq!(server.bearer(&of_client).await.status, 200);
}
