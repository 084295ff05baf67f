//! Authentication: turns credentials into a `Principal`. `access` decides what a principal may do.
//!
//! | module | job |
//! |---|---|
//! | `basic`, `hash_queue` | passwords of stored users; fair and throttled hashing |
//! | `oidc` | access tokens, and the authorization code flow |
//! | `recent` | the last token of each connection |
//! | `certificate` | TLS client certificates |
//! | `session`, `session_store` | sessions of browsers; their eviction |
//! | `events` | the one function that receives every login, failure and logout |
//!
//! A gateway checks either passwords or tokens, never both. Verified credentials are cached by their digest, so a
//! repeated request costs a lookup.

mod basic;
mod certificate;
pub(super) mod digest;
mod events;
mod hash_queue;
mod oidc;
mod recent;
mod session;
mod session_store;
mod settings;

use std::net::IpAddr;
use std::sync::Arc;

use lru::LruCache;
use parking_lot::Mutex;

use self::basic::Passwords;
use self::digest::{Digest, Mac};
pub(crate) use self::events::LogLimit;
use self::events::{Attempt, Method, Rejection};
pub(crate) use self::oidc::Callback;
use self::oidc::Provider;
use self::recent::LatestToken;
pub(crate) use self::recent::RecentToken;
use self::session::Sessions;
pub use self::settings::{
    AuthenticationSettings, CALLBACK_PATH, Claim, ClaimMapping, ClientSecret, HttpUrl, OidcLogin,
    OidcProvider, RedirectUri, SignatureAlgorithm,
};
use super::Gateway;
use super::access::Principal;
use crate::error::Result;
use crate::limits::{CREDENTIALS_BYTES_MAX, CREDENTIALS_CACHED_MAX, PRINCIPAL_ID_CHARS_MAX};

/// Identifies the callers of one gateway; cheap to clone.
#[derive(Clone)]
pub(crate) struct Authenticator(Arc<Inner>);

struct Inner {
    gateway: Gateway,
    settings: AuthenticationSettings,
    mac: Mac,
    passwords: Passwords,
    providers: Vec<Arc<Provider>>,
    tokens: Verified,
    latest_token: LatestToken,
    certificates: Verified,
    sessions: Sessions,
    log_limit: LogLimit,
}

impl Authenticator {
    /// Does not wait for the providers: their keys are fetched in the background until the gateway stops.
    pub(crate) fn start(gateway: &Gateway, settings: AuthenticationSettings) -> Self {
        let start = |provider: &OidcProvider| Provider::start(provider.clone(), gateway.stopping());
        Self(Arc::new(Inner {
            gateway: gateway.clone(),
            providers: settings.providers.iter().map(start).collect(),
            settings,
            mac: Mac::new(),
            passwords: Passwords::new(),
            tokens: Verified::new(),
            latest_token: LatestToken::default(),
            certificates: Verified::new(),
            sessions: Sessions::new(),
            log_limit: LogLimit::default(),
        }))
    }

    pub(crate) fn settings(&self) -> &AuthenticationSettings {
        &self.0.settings
    }

    /// Whether callers bring tokens instead of passwords.
    pub(crate) fn uses_oidc(&self) -> bool {
        !self.0.providers.is_empty()
    }

    /// Authenticates the value of an `Authorization` header.
    pub(crate) async fn authenticate(
        &self,
        header: &[u8],
        address: Option<IpAddr>,
    ) -> Result<Arc<Principal>> {
        let method = if self.uses_oidc() { Method::Bearer } else { Method::Basic };
        let attempt = Attempt { method, address };
        match self.credentials(header) {
            Ok(token) if self.uses_oidc() => self.check_token(token, attempt).await,
            Ok(encoded) => self.check_basic(encoded, attempt).await,
            Err(rejection) => Err(self.fail(None, attempt, rejection)),
        }
    }

    /// The principal for which [`Self::authenticate`] would only consult its cache.
    fn verified(&self, header: &[u8], address: Option<IpAddr>) -> Option<Arc<Principal>> {
        let credentials = self.credentials(header).ok()?;
        match self.uses_oidc() {
            true => self.verified_token(&digest::sha256(credentials)),
            false => self.verified_basic(credentials, address),
        }
    }

    /// The part of the header after the scheme.
    fn credentials<'a>(&self, header: &'a [u8]) -> Result<&'a [u8], Rejection> {
        if header.len() > CREDENTIALS_BYTES_MAX {
            let message = format!(
                "Expected credentials of at most {CREDENTIALS_BYTES_MAX} bytes, but found {}",
                header.len()
            );
            let advice = "If this is a token, have the provider leave out claims or groups";
            return Err(Rejection::new("oversized", message).advising(advice));
        }
        let (scheme, content) = match self.uses_oidc() {
            true => ("Bearer ", "an access token of the OIDC provider"),
            false => ("Basic ", "a username and a password"),
        };
        match header.split_at_checked(scheme.len()) {
            Some((given, rest)) if given.eq_ignore_ascii_case(scheme.as_bytes()) => {
                Ok(rest.trim_ascii())
            }
            _ => Err(Rejection::new(
                "wrong-scheme",
                format!("Expected the header 'Authorization: {scheme}...' with {content}"),
            )),
        }
    }

    fn now_ms(&self) -> i64 {
        self.0.gateway.inner.clock.now_ms()
    }

    fn password_hash(&self, username: &str) -> Result<Option<Arc<str>>> {
        self.0.gateway.identity()?.password_hash(username)
    }

    /// False while the stored users cannot be read: the login survives, and authorization fails closed.
    fn conflicts_with_stored_user(&self, principal: &Principal) -> bool {
        let identity = self.0.gateway.identity();
        identity.and_then(|it| principal.conflicts_with_stored_user(&**it)).unwrap_or(false)
    }
}

/// The principals of verified credentials, by their digest.
struct Verified(Mutex<LruCache<Digest, Arc<Principal>>>);

impl Verified {
    fn new() -> Self {
        Self(Mutex::new(LruCache::sparse(CREDENTIALS_CACHED_MAX)))
    }

    fn get(&self, digest: &Digest, now_ms: i64) -> Option<Arc<Principal>> {
        let mut cache = self.0.lock();
        let principal = cache.get(digest)?;
        if principal.is_valid_at(now_ms) {
            return Some(principal.clone());
        }
        cache.pop(digest);
        None
    }

    /// Keeps the first of concurrent insertions, so equal credentials share one `Arc`.
    fn insert(&self, digest: Digest, principal: Principal) -> Arc<Principal> {
        self.0.lock().get_or_insert(digest, || Arc::new(principal)).clone()
    }
}

/// Checks the name that a token or a certificate gives its holder. The name goes into every record of the caller.
fn check_name(name: &str) -> Result<(), Rejection> {
    let is_valid = (1..=PRINCIPAL_ID_CHARS_MAX).contains(&name.chars().count())
        && !name.contains(char::is_control);
    let message = format!(
        "Expected a username or client id of 1 to {PRINCIPAL_ID_CHARS_MAX} characters, without control characters"
    );
    if is_valid { Ok(()) } else { Err(Rejection::new("invalid-name", message)) }
}

fn millis(duration: std::time::Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}
