//! OAuth 2.0 access tokens (RFC 6749), cached by tenant and credentials. Concurrent jobs share one token request.

mod rotation;
mod seal;

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use http::Method;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use serde_json::json;
use skep_env::{Clock, SystemClock};
use skep_http::Request;
use tokio::sync::Mutex;
use tokio::time::Instant;

use self::rotation::Rotation;
use self::seal::Seal;
use super::authentication::set;
use super::packed;
use crate::cache::Cache;
use crate::cluster::state::Register;
use crate::data::media::{self, percent_encoded};
use crate::egress::{self, Connection};
use crate::failure::Failure;
use crate::limits::TOKEN_LIFETIME_DEFAULT;
use crate::outbound::connector::Call;
use crate::secrets::Mask;
use crate::shared::Shared;

const ENDPOINT: &str = "authentication.oauthTokenEndpoint";

/// The client credentials grant, or the refresh token grant.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Grant {
    pub(super) url: String,
    pub(super) client_id: String,
    pub(super) client_secret: Option<String>,
    pub(super) uses_header: bool,
    pub(super) scope: Option<String>,
    pub(super) audience: Option<String>,
    pub(super) refresh_token: Option<String>,
}

#[derive(Clone, Serialize, Deserialize)]
struct AccessToken {
    value: String,
    /// The digest of its grant. Other scopes or another client secret need another token.
    grant: String,
    /// When to replace it, in milliseconds since the epoch.
    expiry_ms: i64,
}

/// A successful response of the token endpoint.
struct Issued {
    access_token: AccessToken,
    /// A refresh token other than the one that was sent.
    successor: Option<String>,
}

#[derive(Default)]
struct Session {
    token: Option<AccessToken>,
    /// The last failure and its time. Jobs that waited for that request share it, and do not time out one by one.
    failure: Option<(Failure, Instant)>,
}

#[derive(Default)]
pub(crate) struct Tokens {
    /// By tenant and grant.
    sessions: Cache<(String, Grant), Arc<Mutex<Session>>>,
    /// By capability.
    rotations: Cache<String, Arc<Rotation<Register>>>,
}

impl AccessToken {
    fn is_fresh(&self, rejected: Option<&str>) -> bool {
        SystemClock.now_ms() < self.expiry_ms && Some(&*self.value) != rejected
    }
}

impl Tokens {
    /// A token other than the cached one that was `rejected`, and whether it came from a cache.
    pub(super) async fn get(
        &self,
        call: &mut Call<'_>,
        grant: &Grant,
        connection: &Connection,
        rejected: Option<&str>,
    ) -> Result<(String, bool), Failure> {
        let (arrival, key) = (Instant::now(), (call.job.tenant_id.clone(), grant.clone()));
        let session = self.sessions.get(key, Arc::default);
        let mut session = session.lock().await;
        let (token, was_cached) = match (session.token.clone(), &session.failure) {
            (Some(token), _) if token.is_fresh(rejected) => (token, true),
            (_, Some((failure, time))) if arrival < *time => return Err(failure.clone()),
            _ => {
                let fetched = self.fetch(call, grant, connection, rejected).await;
                let fetched =
                    fetched.map_err(|it| Failure { message: call.mask.text(&it.message), ..it });
                session.failure = fetched.clone().err().zip(Some(Instant::now()));
                fetched?
            }
        };
        call.mask.add(&token.value);
        Ok((session.token.insert(token).value.clone(), was_cached))
    }

    /// A token, and whether another runtime has stored it.
    async fn fetch(
        &self,
        call: &Call<'_>,
        grant: &Grant,
        connection: &Connection,
        rejected: Option<&str>,
    ) -> Result<(AccessToken, bool), Failure> {
        let Some(configured) = grant.refresh_token.clone() else {
            return Ok((grant.request(call.shared, connection, None).await?.access_token, false));
        };
        let (tenant_id, process_id) = (&call.job.tenant_id, &call.job.process_definition_id);
        let endpoint = egress::endpoint(ENDPOINT, &grant.url)?;
        let seal = Seal::new(tenant_id, endpoint.url().as_str(), &grant.client_id, &configured);
        let register = Register {
            state: call.shared.state.clone(),
            tenant_id: tenant_id.clone(),
            process_id: process_id.clone(),
            capability: seal.capability(),
        };
        let key = register.capability.clone();
        let rotation =
            self.rotations.get(key, || Arc::new(Rotation::new(register, seal, process_id.clone())));
        let (digest, rejected) = (grant.digest(), rejected.map(str::to_owned));
        let is_usable =
            move |it: &AccessToken| it.grant == digest && it.is_fresh(rejected.as_deref());
        let (shared, grant, connection) = (call.shared.clone(), grant.clone(), connection.clone());
        let spend = move |rotated: Option<String>| async move {
            grant.request(&shared, &connection, Some(&rotated.unwrap_or(configured))).await
        };
        // In a task, because a job that times out must not abandon a spent token.
        let task = skep_env::task::spawn(rotation.refresh(is_usable, spend));
        task.await.map_err(|_| "the token request was aborted")?
    }
}

impl Grant {
    fn digest(&self) -> String {
        BASE64_STANDARD.encode(digest(&SHA256, json!(self).to_string().as_bytes()))
    }

    /// The caller masks its own secrets in a failure.
    async fn request(
        &self,
        shared: &Shared,
        connection: &Connection,
        refresh_token: Option<&str>,
    ) -> Result<Issued, Failure> {
        let (mut request, mut mask) =
            (Request::new(Method::POST, egress::endpoint(ENDPOINT, &self.url)?), Mask::default());
        refresh_token.into_iter().chain(self.client_secret.as_deref()).for_each(|it| mask.add(it));
        let mut form = json!({
            "grant_type": if refresh_token.is_some() { "refresh_token" } else { "client_credentials" },
            "refresh_token": refresh_token, "scope": self.scope, "audience": self.audience,
        });
        if let Some(secret) = self.client_secret.as_ref().filter(|_| self.uses_header) {
            let pair = format!("{}:{}", percent_encoded(&self.client_id), percent_encoded(secret));
            set(&mut request, "authorization", &format!("Basic {}", mask.base64(&pair)))?;
        } else {
            (form["client_id"], form["client_secret"]) =
                (json!(self.client_id), json!(self.client_secret));
        }
        set(&mut request, "content-type", media::FORM)?;
        set(&mut request, "accept", "application/json")?;
        request.body = media::form(&form).into();
        let start_ms = SystemClock.now_ms();
        let connection = Connection { follows_redirects: false, ..connection.clone() };
        let response = shared.egress.send(request, connection).await?;
        let body = packed::parse(&response.headers, &response.body, &Mask::default());
        let field = |name: &str| match body.as_context()?.get(name)? {
            skep_feel::Value::String(text) => Some(text.to_string()).filter(|it| !it.is_empty()),
            number @ skep_feel::Value::Number(_) => Some(number.to_string()),
            _ => None,
        };
        let Some(value) = field("access_token").filter(|_| response.status.is_success()) else {
            let cause = field("error_description")
                .or(field("error"))
                .unwrap_or("no access_token".to_owned());
            let remedy = match (refresh_token, field("error").as_deref()) {
                (Some(_), Some("invalid_grant")) => "configure a new refresh token",
                _ if response.status.is_server_error() || response.status.as_u16() == 429 => {
                    "retry later"
                }
                _ => "check the input 'authentication'",
            };
            // Not the status: an error expression would take it for that of the endpoint.
            let message = format!(
                "the token endpoint responded with {} ({}); {remedy}",
                response.status,
                mask.text(&cause)
            );
            return Err(Failure::retryable("OAUTH_FAILED", message).paced_by(&response));
        };
        let seconds = field("expires_in").and_then(|it| it.parse::<u32>().ok());
        let lifetime = seconds.map_or(TOKEN_LIFETIME_DEFAULT, |it| Duration::from_secs(it.into()));
        let expiry_ms = start_ms + (lifetime * 9 / 10).as_millis() as i64;
        Ok(Issued {
            access_token: AccessToken { value, grant: self.digest(), expiry_ms },
            successor: field("refresh_token").filter(|it| Some(it.as_str()) != refresh_token),
        })
    }
}
