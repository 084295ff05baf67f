//! OAuth 2.0 access tokens (RFC 6749), cached by tenant and credentials. Concurrent jobs share one token request.

use std::sync::Arc;
use std::time::Duration;

use http::Method;
use lru::LruCache;
use serde_json::{Value, json};
use skep_http::Request;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::authentication::set;
use crate::egress::{self, Connection};
use crate::failure::Failure;
use crate::limits::{CACHE_ENTRIES_MAX, TOKEN_LIFETIME_DEFAULT};
use crate::media::{self, percent_encoded};
use crate::outbound::Call;

/// The client credentials grant, or the refresh token grant.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Grant {
    pub(super) url: String,
    pub(super) client_id: String,
    pub(super) client_secret: Option<String>,
    pub(super) uses_header: bool,
    pub(super) scope: Option<String>,
    pub(super) audience: Option<String>,
    pub(super) refresh_token: Option<String>,
}

pub(super) struct Token {
    pub(super) value: String,
    pub(super) was_cached: bool,
}

#[derive(Default)]
struct Session {
    /// A token and its expiry.
    token: Option<(String, Instant)>,
    /// The last failure and its time. Jobs that waited for that request share it, and do not time out one by one.
    failure: Option<(Failure, Instant)>,
    /// The successor of the model's refresh token, if the server rotates it.
    refresh_token: Option<String>,
}

type Sessions = LruCache<(String, Grant), Arc<Mutex<Session>>>;

pub(super) struct Tokens(parking_lot::Mutex<Sessions>);

impl Default for Tokens {
    fn default() -> Self {
        Self(LruCache::new(CACHE_ENTRIES_MAX).into())
    }
}

impl Tokens {
    /// A token other than the cached one that was `rejected`.
    pub(super) async fn get(
        &self,
        call: &mut Call<'_>,
        grant: &Grant,
        connection: &Connection,
        rejected: Option<&str>,
    ) -> Result<Token, Failure> {
        let arrival = Instant::now();
        let session = self
            .0
            .lock()
            .get_or_insert((call.job.tenant_id.clone(), grant.clone()), Arc::default)
            .clone();
        let mut session = session.lock().await;
        let token = match (session.token.clone(), &session.failure) {
            (Some((value, expiry)), _) if Instant::now() < expiry && Some(&*value) != rejected => {
                Token { value, was_cached: true }
            }
            (_, Some((failure, time))) if arrival < *time => return Err(failure.clone()),
            _ => {
                let fetched = session.fetch(call, grant, connection).await;
                let fetched =
                    fetched.map_err(|it| Failure { message: call.mask.text(&it.message), ..it });
                session.failure = fetched.clone().err().zip(Some(Instant::now()));
                Token { value: fetched?, was_cached: false }
            }
        };
        call.mask.add(&token.value);
        Ok(token)
    }
}

impl Session {
    async fn fetch(
        &mut self,
        call: &mut Call<'_>,
        grant: &Grant,
        connection: &Connection,
    ) -> Result<String, Failure> {
        let mut request = Request::new(
            Method::POST,
            egress::endpoint("authentication.oauthTokenEndpoint", &grant.url)?,
        );
        let refresh_token =
            grant.refresh_token.as_ref().map(|first| self.refresh_token.as_ref().unwrap_or(first));
        refresh_token.inspect(|it| call.mask.add(it));
        let mut form = json!({
            "grant_type": if refresh_token.is_some() { "refresh_token" } else { "client_credentials" },
            "refresh_token": refresh_token, "scope": grant.scope, "audience": grant.audience,
        });
        if let Some(secret) = grant.client_secret.as_ref().filter(|_| grant.uses_header) {
            let pair = format!("{}:{}", percent_encoded(&grant.client_id), percent_encoded(secret));
            set(&mut request, "authorization", &format!("Basic {}", call.mask.base64(&pair)))?;
        } else {
            (form["client_id"], form["client_secret"]) =
                (json!(grant.client_id), json!(grant.client_secret));
        }
        set(&mut request, "content-type", media::FORM)?;
        set(&mut request, "accept", "application/json")?;
        request.body = media::form(&form).into();
        let start = Instant::now();
        let response = call
            .shared
            .egress
            .send(request, Connection { follows_redirects: false, ..connection.clone() })
            .await?;
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let Some(token) = body["access_token"].as_str().filter(|_| response.status.is_success())
        else {
            let cause = body["error_description"]
                .as_str()
                .or(body["error"].as_str())
                .unwrap_or("no access_token");
            // Not the status: an error expression would take it for that of the endpoint.
            let message = format!(
                "the token endpoint responded with {} ({cause}); check the input 'authentication'",
                response.status
            );
            return Err(Failure::retryable("OAUTH_FAILED", message));
        };
        let seconds = media::plain(&body["expires_in"]).parse::<u32>();
        let lifetime = seconds.map_or(TOKEN_LIFETIME_DEFAULT, |it| Duration::from_secs(it.into()));
        self.token = Some((token.to_owned(), start + lifetime * 9 / 10));
        self.refresh_token =
            body["refresh_token"].as_str().map(str::to_owned).or(self.refresh_token.take());
        Ok(token.to_owned())
    }
}
