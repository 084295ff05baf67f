//! A mock OIDC provider on loopback. It signs with `ring` directly, and its documents have Keycloak's shape.

use std::collections::HashMap;
use std::time::Duration;

use axum::Json;
use axum::routing::{get, post};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use ring::rand::SystemRandom;
use ring::signature::{self, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RsaKeyPair};
use url::form_urlencoded;

use super::*;
use crate::service::authentication::{ClaimMapping, ClientSecret, OidcLogin, OidcProvider};

pub(super) fn base64url(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

pub(super) enum Key {
    Rsa(RsaKeyPair),
    Ec(EcdsaKeyPair),
    Ed(Ed25519KeyPair),
}

impl Key {
    /// `ring` cannot generate RSA keys. This one was made for these tests.
    pub(super) fn rsa() -> Self {
        let lines = include_str!("rsa-key.pem").lines().filter(|line| !line.starts_with('-'));
        let der = STANDARD.decode(lines.collect::<String>()).unwrap();
        Self::Rsa(RsaKeyPair::from_pkcs8(&der).unwrap())
    }

    pub(super) fn ec() -> Self {
        let (algorithm, random) =
            (&signature::ECDSA_P256_SHA256_FIXED_SIGNING, SystemRandom::new());
        let der = EcdsaKeyPair::generate_pkcs8(algorithm, &random).unwrap();
        Self::Ec(EcdsaKeyPair::from_pkcs8(algorithm, der.as_ref(), &random).unwrap())
    }

    pub(super) fn ed() -> Self {
        Self::Ed(Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap())
    }

    /// The public key, without `alg` and `use`.
    pub(super) fn jwk(&self, id: &str) -> Value {
        match self {
            Self::Rsa(key) => {
                let key = signature::RsaPublicKeyComponents::<Vec<u8>>::from(key.public());
                json!({"kid": id, "kty": "RSA", "n": base64url(key.n), "e": base64url(key.e)})
            }
            Self::Ec(key) => {
                let (x, y) = key.public_key().as_ref()[1..].split_at(32);
                json!({"kid": id, "kty": "EC", "crv": "P-256", "x": base64url(x), "y": base64url(y)})
            }
            Self::Ed(key) => {
                json!({"kid": id, "kty": "OKP", "crv": "Ed25519", "x": base64url(key.public_key())})
            }
        }
    }

    pub(super) fn sign(&self, algorithm: &str, id: &str, claims: &Value) -> String {
        self.sign_as("JWT", algorithm, id, claims)
    }

    pub(super) fn sign_as(&self, kind: &str, algorithm: &str, id: &str, claims: &Value) -> String {
        let header = json!({"alg": algorithm, "typ": kind, "kid": id});
        let message =
            format!("{}.{}", base64url(header.to_string()), base64url(claims.to_string()));
        let random = SystemRandom::new();
        let signed = match self {
            Self::Rsa(key) => {
                let padding: &dyn signature::RsaEncoding = match algorithm {
                    "PS384" => &signature::RSA_PSS_SHA384,
                    _ => &signature::RSA_PKCS1_SHA256,
                };
                let mut signed = vec![0; key.public().modulus_len()];
                key.sign(padding, &random, message.as_bytes(), &mut signed).unwrap();
                base64url(signed)
            }
            Self::Ec(key) => base64url(key.sign(&random, message.as_bytes()).unwrap()),
            Self::Ed(key) => base64url(key.sign(message.as_bytes())),
        };
        format!("{message}.{signed}")
    }
}

/// `base` with the fields of `changes`; null removes a field.
pub(super) fn with(mut base: Value, changes: Value) -> Value {
    let fields = base.as_object_mut().unwrap();
    fields.extend(changes.as_object().unwrap().clone());
    fields.retain(|_, value| !value.is_null());
    base
}

pub(super) struct MockProvider {
    pub(super) issuer: String,
    pub(super) key: Key,
    pub(super) state: Mutex<MockState>,
    /// Code exchanges wait while a test holds this lock.
    pub(super) exchanges: tokio::sync::Mutex<()>,
}

#[derive(Default)]
pub(super) struct MockState {
    pub(super) is_down: bool,
    /// Fields that replace those of the discovery document.
    pub(super) discovery: serde_json::Map<String, Value>,
    pub(super) keys: Vec<Value>,
    pub(super) additional_keys: Vec<Value>,
    pub(super) key_fetches: usize,
    /// The next response of the token endpoint. Without one it refuses.
    pub(super) tokens: Option<Value>,
    /// The forms that the token endpoint has received, with the `Authorization` header as a field.
    pub(super) token_requests: Vec<HashMap<String, String>>,
}

impl MockProvider {
    pub(super) async fn start() -> Arc<Self> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}/realms/test", listener.local_addr().unwrap());
        let key = Key::ec();
        let keys = vec![with(key.jwk("main"), json!({"use": "sig", "alg": "ES256"}))];
        let provider = Arc::new(Self {
            issuer,
            key,
            state: MockState { keys, ..Default::default() }.into(),
            exchanges: Default::default(),
        });
        let router = Router::new()
            .route("/realms/test/{*path}", get(document))
            .route("/realms/test/token", post(token))
            .with_state(provider.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        provider
    }

    pub(super) fn settings(&self) -> OidcProvider {
        OidcProvider {
            id: "test".to_owned(),
            issuer: self.issuer.parse().ok(),
            audiences: vec!["skep-api".to_owned()],
            clock_skew: Duration::from_secs(60),
            claims: ClaimMapping {
                username: "preferred_username".parse().unwrap(),
                client_id: "client_id".parse().ok(),
                ..Default::default()
            },
            login: Some(OidcLogin {
                name: "Test".to_owned(),
                client_id: "console".to_owned(),
                client_secret: Some(ClientSecret("s3:c r".to_owned())),
                scopes: vec!["profile".to_owned()],
                ends_provider_session: true,
                ..Default::default()
            }),
            ..Default::default()
        }
    }

    /// The claims of an access token of `ada` that expires five minutes after [`NOW`], with changes.
    pub(super) fn claims(&self, changes: Value) -> Value {
        let claims = json!({
            "iss": self.issuer, "aud": ["skep-api", "account"], "exp": NOW + 300, "sub": "f81d4fae",
            "typ": "Bearer", "azp": "console", "preferred_username": "ada",
        });
        with(claims, changes)
    }

    pub(super) fn token(&self, changes: Value) -> String {
        self.key.sign("ES256", "main", &self.claims(changes))
    }
}

async fn document(State(provider): State<Arc<MockProvider>>, uri: http::Uri) -> Response {
    let (issuer, mut state) = (&provider.issuer, provider.state.lock());
    let document = match uri.path().rsplit('/').next().unwrap() {
        _ if state.is_down => return StatusCode::BAD_GATEWAY.into_response(),
        "openid-configuration" => with(
            json!({
                "issuer": issuer, "jwks_uri": format!("{issuer}/certs"), "token_endpoint": format!("{issuer}/token"),
                "authorization_endpoint": format!("{issuer}/auth"), "end_session_endpoint": format!("{issuer}/logout"),
            }),
            state.discovery.clone().into(),
        ),
        "certs" => {
            state.key_fetches += 1;
            json!({"keys": state.keys})
        }
        _ => json!({"keys": state.additional_keys}),
    };
    Json(document).into_response()
}

async fn token(
    State(provider): State<Arc<MockProvider>>,
    headers: HeaderMap,
    form: String,
) -> Response {
    if form.contains("grant_type=authorization_code") {
        drop(provider.exchanges.lock().await);
    }
    let mut state = provider.state.lock();
    let mut form: HashMap<_, _> = form_urlencoded::parse(form.as_bytes()).into_owned().collect();
    let header = headers.get("authorization").map(|it| it.to_str().unwrap().to_owned());
    form.extend(header.map(|header| ("authorization".to_owned(), header)));
    state.token_requests.push(form);
    if state.is_down {
        return StatusCode::BAD_GATEWAY.into_response();
    }
    match state.tokens.take() {
        Some(tokens) => Json(tokens).into_response(),
        None => (StatusCode::BAD_REQUEST, Json(json!({"error": "invalid_grant"}))).into_response(),
    }
}

pub(super) fn serve(providers: impl Into<Vec<OidcProvider>>) -> Server {
    Server::start(AuthenticationSettings { providers: providers.into(), ..Default::default() })
}
