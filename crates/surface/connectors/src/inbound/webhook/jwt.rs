//! Bearer tokens of webhooks, checked against a JWK Set.

use std::sync::Arc;

use http::StatusCode;
use serde_json::Value;
use skep_env::{Clock, SystemClock};
use skep_jwk::Key;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::rejection::Rejection;
use crate::cache::Cache;
use crate::data::feel::{Feel, Scope};
use crate::data::media;
use crate::inbound::listener::properties::{Properties, missing};
use crate::limits::{CLOCK_SKEW_SECONDS, KEYS_REFETCH_PAUSE, KEYS_TTL, TIMEOUT_DEFAULT};
use crate::shared::Shared;

const URL: &str = "inbound.auth.jwt.jwkUrl";
const ISSUER: &str = "inbound.auth.jwt.issuer";
const AUDIENCE: &str = "inbound.auth.jwt.audience";
const ROLES: &str = "inbound.auth.jwt.permissionsExpression";
const REQUIRED: &str = "inbound.auth.jwt.requiredPermissions";

pub(super) struct Jwt {
    url: String,
    issuer: Option<String>,
    audiences: Vec<String>,
    roles: Option<Feel>,
    required: Vec<String>,
}

impl Jwt {
    pub(super) fn read(properties: &mut Properties<'_>) -> Result<Self, String> {
        // An unknown property may be a check that would be skipped.
        let known = [
            "inbound.auth.type",
            "inbound.auth.apiKeyLocator",
            URL,
            ISSUER,
            AUDIENCE,
            ROLES,
            REQUIRED,
        ];
        let mut set = properties
            .inbound
            .properties
            .iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, _)| name);
        if let Some(name) =
            set.find(|it| it.starts_with("inbound.auth.") && !known.contains(&it.as_str()))
        {
            return Err(format!("{name} is unknown; JWT takes {}", known[2..].join(", ")));
        }
        let (roles, required) = (properties.expression(&[ROLES])?, properties.list(REQUIRED)?);
        if roles.is_none() && !required.is_empty() {
            return Err(missing(ROLES));
        }
        Ok(Self {
            url: properties.required(URL)?,
            issuer: properties.text(ISSUER)?,
            audiences: properties.list(AUDIENCE)?,
            roles,
            required,
        })
    }

    pub(super) async fn verify(&self, key_sets: &KeySets, token: &str) -> Result<(), Rejection> {
        let invalid = || Rejection {
            challenge: Some("Bearer"),
            ..Rejection::unauthorized("The token is missing, invalid or expired")
        };
        let claims = key_sets
            .claims(&self.url, token)
            .await?
            .filter(|it| self.accepts(it))
            .ok_or_else(invalid)?;
        let roles = self
            .roles
            .as_ref()
            .and_then(|it| it.evaluate(&Scope::of(&claims)).ok())
            .unwrap_or_default();
        if self.required.iter().all(|role| has(&roles, role)) {
            return Ok(());
        }
        Err(Rejection::new(StatusCode::FORBIDDEN, "The token lacks a required role"))
    }

    fn accepts(&self, claims: &Value) -> bool {
        let now = SystemClock.now_ms() as f64 / 1000.0;
        claims["exp"].as_f64().is_some_and(|end| now < end + CLOCK_SKEW_SECONDS)
            && claims["nbf"].as_f64().is_none_or(|start| start - CLOCK_SKEW_SECONDS <= now)
            && self.issuer.as_ref().is_none_or(|it| claims["iss"] == *it)
            && (self.audiences.is_empty()
                || self.audiences.iter().any(|it| has(&claims["aud"], it)))
    }
}

/// Whether a claim is this text, or a list with it.
fn has(claim: &Value, text: &str) -> bool {
    media::items(claim).iter().any(|it| it == text)
}

#[derive(Default)]
struct KeySet {
    /// With the time of their download. A later download, slow or failed, does not affect them.
    keys: parking_lot::Mutex<Option<(Instant, Arc<[Key]>)>>,
    /// Its end and its error; locked during a download.
    last_download: Mutex<Option<(Instant, Option<String>)>>,
}

impl KeySet {
    fn current(&self) -> Arc<[Key]> {
        self.keys
            .lock()
            .clone()
            .filter(|(time, _)| time.elapsed() < KEYS_TTL)
            .map(|(_, keys)| keys)
            .unwrap_or_default()
    }
}

/// JWK Sets by URL.
pub(crate) struct KeySets {
    shared: Arc<Shared>,
    sets: Cache<String, Arc<KeySet>>,
}

impl KeySets {
    pub(crate) fn new(shared: Arc<Shared>) -> Self {
        Self { shared, sets: Cache::default() }
    }

    /// The claims, if a key of the set at `url` has signed the token.
    async fn claims(&self, url: &str, token: &str) -> Result<Option<Value>, Rejection> {
        let Ok(header) = jsonwebtoken::decode_header(token) else { return Ok(None) };
        let verify =
            |keys: &[Key]| keys.iter().find_map(|key| key.verify(token.as_bytes(), &header));
        let set = self.sets.get(url.to_owned(), Arc::default);
        if let claims @ Some(_) = verify(&set.current()) {
            return Ok(claims);
        }
        let mut last = set.last_download.lock().await;
        if last.as_ref().is_none_or(|(time, _)| time.elapsed() >= KEYS_REFETCH_PAUSE) {
            let keys = self
                .download(url)
                .await
                .map(|keys| *set.keys.lock() = Some((Instant::now(), keys.into())));
            *last = Some((Instant::now(), keys.err()));
        }
        match &*last {
            Some((_, cause @ Some(_))) => {
                Err(Rejection { cause: cause.clone(), ..Rejection::unavailable() })
            }
            _ => Ok(verify(&set.current())),
        }
    }

    async fn download(&self, url: &str) -> Result<Vec<Key>, String> {
        let response = timeout(TIMEOUT_DEFAULT, self.shared.egress.download(URL, url)).await;
        let response =
            response.map_err(|_| format!("{URL} timed out"))?.map_err(|it| it.message)?;
        let keys = Key::read_set(&serde_json::from_slice(&response.body).unwrap_or_default());
        keys.ok_or_else(|| format!("{URL} returns no JWK Set"))
    }
}
