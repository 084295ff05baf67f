//! One provider's discovery document and key sets.
//!
//! A background task fetches them at the start, periodically, and on demand. It is the only one that fetches, so
//! fetches are single-flight and rate-limited. What was fetched stays while the provider is away.

use std::sync::Arc;

use futures::future::join_all;
use parking_lot::Mutex;
use serde_json::Value;
use skep_http::tls::{Roots, Tls};
use skep_http::{Client, Endpoint, Method, Options, Request, Response};
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{sleep, timeout};

use super::keys::Key;
use crate::limits::{
    OIDC_FETCH_INTERVAL_MIN, OIDC_KEYS_REFRESH_INTERVAL, OIDC_KEYS_WAIT_MAX, OIDC_KEYS_WAITERS_MAX,
    OIDC_REQUEST_TIMEOUT, OIDC_RESPONSE_BYTES_MAX, OIDC_RETRY_INTERVAL, OIDC_TOKEN_REQUESTS_MAX,
};
use crate::service::authentication::{HttpUrl, OidcProvider, Rejection};
use crate::service::validate::excerpt;

pub(in crate::service::authentication) struct Provider {
    pub(super) settings: OidcProvider,
    client: Result<Client, skep_http::Error>,
    fetched: Mutex<Fetched>,
    demand: Notify,
    rounds: watch::Sender<Rounds>,
    key_waiters: Semaphore,
    /// Permits for the token endpoint. Refreshes have their own, so that anonymous callers cannot end sessions.
    pub(super) exchanges: Arc<Semaphore>,
    pub(super) refreshes: Arc<Semaphore>,
}

#[derive(Default)]
struct Fetched {
    discovery: Option<Value>,
    discovery_error: Option<String>,
    /// The primary key set, then the additional ones.
    key_sets: Vec<Vec<Arc<Key>>>,
    keys_error: Option<String>,
}

#[derive(Clone, Copy, Default)]
struct Rounds {
    started: u64,
    finished: u64,
}

pub(in crate::service::authentication) fn provider_unavailable() -> Rejection {
    let message = "The credentials cannot be checked, because the OIDC provider is unavailable";
    Rejection::unavailable("provider-unavailable", message)
}

/// Whether `issuer` is one of the provider's. A trailing slash makes no difference.
pub(super) fn has_issuer(settings: &OidcProvider, issuer: &str) -> bool {
    issuers(settings).any(|own| own.trim_end_matches('/') == issuer.trim_end_matches('/'))
}

pub(super) fn issuers(settings: &OidcProvider) -> impl Iterator<Item = &str> {
    let additional = settings.additional_issuers.iter().map(String::as_str);
    settings.issuer.iter().map(HttpUrl::as_str).chain(additional)
}

impl Provider {
    pub(in crate::service::authentication) fn start(
        settings: OidcProvider,
        stop: impl Future<Output = ()> + Send + 'static,
    ) -> Arc<Self> {
        let roots = settings.ca_file.clone().map_or(Roots::System, Roots::File);
        let client = Client::new(Options {
            tls: Tls { roots, ..Tls::default() },
            timeout: Some(OIDC_REQUEST_TIMEOUT),
            body_bytes_max: OIDC_RESPONSE_BYTES_MAX,
            ..Options::default()
        });
        let (fetched, demand, rounds) = Default::default();
        let provider = Arc::new(Self {
            settings,
            client,
            fetched,
            demand,
            rounds,
            key_waiters: Semaphore::new(OIDC_KEYS_WAITERS_MAX),
            exchanges: Arc::new(Semaphore::new(OIDC_TOKEN_REQUESTS_MAX)),
            refreshes: Arc::new(Semaphore::new(OIDC_TOKEN_REQUESTS_MAX)),
        });
        let fetching = provider.clone();
        tokio::spawn(async move {
            tokio::select! {
                () = fetching.keep_fresh() => {}
                () = stop => {}
            }
        });
        provider
    }

    pub(super) fn keys(&self) -> Vec<Arc<Key>> {
        self.fetched.lock().key_sets.concat()
    }

    /// Waits for a fetch of the keys that starts after this call. A token of a new key is thus never rejected just
    /// because other tokens have used up the rate limit.
    pub(super) async fn refetch_keys(&self) -> Result<(), Rejection> {
        // The requests that do wait have asked for a fetch, so a retry finds a new key.
        let _waiting = self.key_waiters.try_acquire().map_err(|_| {
            let message = "Too many requests are waiting for the keys of the OIDC provider";
            Rejection::unavailable("key-queue-full", message)
        })?;
        let mut rounds = self.rounds.subscribe();
        let started = rounds.borrow().started;
        self.demand.notify_one();
        let finished = rounds.wait_for(|rounds| rounds.finished > started);
        if timeout(OIDC_KEYS_WAIT_MAX, finished).await.is_err() {
            return Err(self.unavailable(&format!("no keys within {OIDC_KEYS_WAIT_MAX:?}")));
        }
        let error = self.fetched.lock().keys_error.clone();
        error.map_or(Ok(()), |error| Err(self.unavailable(&error)))
    }

    /// The configured URL, or else the one in the discovery document, if that is known.
    pub(super) fn known_endpoint(&self, own: Option<&HttpUrl>, field: &str) -> Option<HttpUrl> {
        let discovered =
            || self.fetched.lock().discovery.as_ref()?.get(field)?.as_str()?.parse().ok();
        own.cloned().or_else(discovered)
    }

    /// Like [`Provider::known_endpoint`], but waits for the discovery document.
    pub(super) async fn endpoint(
        &self,
        own: Option<&HttpUrl>,
        field: &str,
    ) -> Result<HttpUrl, Rejection> {
        if self.known_endpoint(own, field).is_none() {
            // Only the discovery of that round matters here.
            let _ = self.refetch_keys().await;
        }
        self.known_endpoint(own, field).ok_or_else(|| self.unavailable(&self.undiscovered(field)))
    }

    pub(super) fn unavailable(&self, error: &str) -> Rejection {
        provider_unavailable().advising(format!("Provider '{}': {error}", self.settings.id))
    }

    pub(super) async fn send(&self, request: Request) -> Result<Response, String> {
        let client = self.client.as_ref().map_err(ToString::to_string)?;
        client.send(request).await.map_err(|error| error.to_string())
    }

    fn undiscovered(&self, field: &str) -> String {
        let error = self.fetched.lock().discovery_error.clone();
        error.unwrap_or_else(|| format!("expected a discovery document with a URL in {field}"))
    }

    async fn keep_fresh(&self) {
        let (mut is_on_demand, mut last_error) = (false, None);
        loop {
            self.rounds.send_modify(|rounds| rounds.started += 1);
            let error = self.fetch(is_on_demand).await;
            self.rounds.send_modify(|rounds| rounds.finished += 1);
            let provider = &self.settings.id;
            match &error {
                _ if error == last_error => {}
                Some(error) => tracing::warn!(
                    provider,
                    "the OIDC provider is unavailable: {error}. Known keys stay valid; other tokens get 503"
                ),
                None => tracing::info!(provider, "the OIDC provider is available again"),
            }
            let pause =
                if error.is_some() { OIDC_RETRY_INTERVAL } else { OIDC_KEYS_REFRESH_INTERVAL };
            last_error = error;
            sleep(OIDC_FETCH_INTERVAL_MIN).await;
            is_on_demand = timeout(pause, self.demand.notified()).await.is_ok();
        }
    }

    /// One round. Returns its first error.
    async fn fetch(&self, is_on_demand: bool) -> Option<String> {
        let is_discovered = self.fetched.lock().discovery.is_some();
        if let Some(issuer) = self.discovery_base().filter(|_| !(is_on_demand && is_discovered)) {
            let discovery = self.discover(issuer).await;
            let mut fetched = self.fetched.lock();
            if let Ok(document) = &discovery {
                self.warn_of_plaintext(document, fetched.discovery.as_ref());
            }
            fetched.discovery_error = discovery.as_ref().err().cloned();
            fetched.discovery = discovery.ok().or(fetched.discovery.take());
        }
        let primary = self.known_endpoint(self.settings.jwk_set_uri.as_ref(), "jwks_uri");
        let additional = self.settings.additional_jwk_set_uris.iter().map(Some);
        let uris: Vec<_> = [primary.as_ref()].into_iter().chain(additional).collect();
        let fetches: Vec<_> = uris.into_iter().map(|uri| self.fetch_key_set(uri)).collect();
        let results = join_all(fetches).await;
        let mut fetched = self.fetched.lock();
        fetched.keys_error = results.iter().find_map(|result| result.as_ref().err().cloned());
        fetched.key_sets.resize(results.len(), Vec::new());
        for (known, result) in fetched.key_sets.iter_mut().zip(results) {
            if let Ok(published) = result {
                rotate(known, published);
            }
        }
        fetched.keys_error.clone().or_else(|| fetched.discovery_error.clone())
    }

    /// The issuer, unless every endpoint is configured: a server may not reach the URL that browsers use.
    fn discovery_base(&self) -> Option<&HttpUrl> {
        let OidcProvider { issuer, jwk_set_uri, login, .. } = &self.settings;
        let lacks_login = login
            .as_ref()
            .is_some_and(|it| it.authorization_uri.is_none() || it.token_uri.is_none());
        issuer.as_ref().filter(|_| jwk_set_uri.is_none() || lacks_login)
    }

    async fn discover(&self, issuer: &HttpUrl) -> Result<Value, String> {
        let base = issuer.as_str().trim_end_matches('/');
        let document = self.get(&format!("{base}/.well-known/openid-configuration")).await?;
        let named = document["issuer"].as_str().unwrap_or_default();
        if !has_issuer(&self.settings, named) {
            return Err(format!(
                "expected the issuer '{base}' in its discovery document, but found '{}'; correct \
                 --oidc-issuer-uri, or add that name to --oidc-additional-issuers",
                excerpt(named).escape_debug()
            ));
        }
        Ok(document)
    }

    /// Warns of each discovered endpoint without TLS that is used, unless the `previous` document had it too.
    fn warn_of_plaintext(&self, document: &Value, previous: Option<&Value>) {
        let OidcProvider { id, jwk_set_uri, login, .. } = &self.settings;
        let of_login = login.iter().flat_map(|login| {
            [
                ("authorization_endpoint", &login.authorization_uri),
                ("token_endpoint", &login.token_uri),
                ("end_session_endpoint", &login.end_session_uri),
            ]
        });
        for (field, own) in of_login.chain([("jwks_uri", jwk_set_uri)]) {
            let url = document[field].as_str().and_then(|it| it.parse::<HttpUrl>().ok());
            let is_new = previous.is_none_or(|previous| previous[field] != document[field]);
            if own.is_none() && is_new && url.is_some_and(|url| url.is_insecure()) {
                tracing::warn!(
                    provider = id,
                    "the discovered {field} has no TLS, so its traffic can be read and forged; correct the \
                     provider's public URL, or configure that endpoint with https://"
                );
            }
        }
    }

    async fn fetch_key_set(&self, uri: Option<&HttpUrl>) -> Result<Vec<Arc<Key>>, String> {
        let uri = uri.ok_or_else(|| self.undiscovered("jwks_uri"))?.as_str();
        let keys = Key::read_set(&self.get(uri).await?);
        keys.ok_or_else(|| format!("expected a JWK Set at {}", skep_http::redact(uri)))
    }

    async fn get(&self, url: &str) -> Result<Value, String> {
        let endpoint = Endpoint::parse(url).map_err(|error| error.to_string())?;
        let response = self.send(Request::new(Method::GET, endpoint)).await?;
        let (url, status) = (skep_http::redact(url), response.status);
        let document = serde_json::from_slice(&response.body).ok().filter(|_| status.is_success());
        document.ok_or_else(|| format!("expected JSON at {url}, but got something else ({status})"))
    }
}

/// Replaces a key set. Keys that stay keep their identity, and withdrawn ones are revoked.
fn rotate(known: &mut Vec<Arc<Key>>, published: Vec<Arc<Key>>) {
    known.retain(|key| {
        let stays = published.iter().any(|it| it.is_same(key));
        if !stays {
            key.revocation.revoke();
        }
        stays
    });
    for key in published {
        if !known.iter().any(|it| it.is_same(&key)) {
            known.push(key);
        }
    }
}
