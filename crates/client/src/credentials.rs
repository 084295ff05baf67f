//! Credentials: the `Authorization` header of each call.

mod cache;
mod oauth;

use std::sync::Arc;

use http::HeaderValue;

use crate::{Error, ErrorKind};
use cache::{Token, TokenCache, TokenError};
pub use oauth::OAuth;

/// How a client authenticates; the default is not at all. Clones share their token.
#[derive(Clone, Default)]
pub struct Credentials(Kind);

#[derive(Clone, Default)]
enum Kind {
    #[default]
    None,
    Fixed(HeaderValue),
    Renewable(Arc<TokenCache>),
}

impl Credentials {
    /// HTTP Basic authentication.
    ///
    /// # Errors
    /// When the username contains a colon, which Basic authentication cannot encode.
    pub fn basic(username: &str, password: &str) -> Result<Self, Error> {
        if username.contains(':') {
            let message = "the username contains a colon: give the password separately";
            return Err(Error::new(ErrorKind::Invalid, message));
        }
        Ok(Self(Kind::Fixed(skep_http::basic_auth(username, password))))
    }

    /// A fixed bearer token.
    ///
    /// # Errors
    /// When the token cannot be sent in a header.
    pub fn bearer(token: &str) -> Result<Self, Error> {
        let header = bearer_header(token).map_err(|it| Error::new(ErrorKind::Invalid, it))?;
        Ok(Self(Kind::Fixed(header)))
    }

    /// A bearer token from a function, such as one that reads a rotated file. The function is called for the first call
    /// and whenever the server rejects the token. It runs on a thread of its own and may block.
    pub fn bearer_from(read: impl Fn() -> Result<String, String> + Send + Sync + 'static) -> Self {
        Self::renewable(move || {
            let header = read().and_then(|token| bearer_header(&token));
            Ok(Token { header: header.map_err(TokenError::Rejected)?, lifetime: None })
        })
    }

    /// Access tokens from the OAuth 2.0 client credentials grant. They are kept in memory and renewed before they expire.
    ///
    /// # Errors
    /// When the token URL is invalid.
    pub fn oauth(settings: OAuth) -> Result<Self, Error> {
        let endpoint = settings.endpoint()?;
        Ok(Self::renewable(move || settings.fetch(&endpoint)))
    }

    fn renewable(fetch: impl Fn() -> Result<Token, TokenError> + Send + Sync + 'static) -> Self {
        Self(Kind::Renewable(Arc::new(TokenCache::new(fetch))))
    }

    /// Whether there are no credentials.
    pub fn is_none(&self) -> bool {
        matches!(self.0, Kind::None)
    }

    /// Calls `send` with the value of the `Authorization` header. If `is_unauthenticated` holds for the outcome and a
    /// different token can be obtained, it calls `send` once more. Use it to share credentials with REST requests.
    ///
    /// # Errors
    /// When no token can be obtained.
    pub async fn authorize<F: Future>(
        &self,
        mut send: impl FnMut(Option<HeaderValue>) -> F,
        is_unauthenticated: impl Fn(&F::Output) -> bool,
    ) -> Result<F::Output, Error> {
        let cache = match &self.0 {
            Kind::None => return Ok(send(None).await),
            Kind::Fixed(header) => return Ok(send(Some(header.clone())).await),
            Kind::Renewable(cache) => cache,
        };
        let first = cache.get().await?;
        let outcome = send(Some(first.clone())).await;
        if !is_unauthenticated(&outcome) {
            return Ok(outcome);
        }
        cache.invalidate(&first);
        let second = cache.get().await?;
        if second == first {
            return Ok(outcome);
        }
        let outcome = send(Some(second)).await;
        if is_unauthenticated(&outcome) {
            cache.pause_invalidation();
        }
        Ok(outcome)
    }

    /// Whether the next call has another token than `used`. With `invalidate`, `used` is replaced if it is still current.
    pub(crate) async fn has_successor(
        &self,
        used: &HeaderValue,
        invalidate: bool,
    ) -> Result<bool, Error> {
        let Kind::Renewable(cache) = &self.0 else { return Ok(false) };
        if invalidate {
            cache.invalidate(used);
        }
        Ok(cache.get().await? != *used)
    }
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.is_none() { "Credentials(none)" } else { "Credentials(<secret>)" })
    }
}

fn bearer_header(token: &str) -> Result<HeaderValue, String> {
    let header = HeaderValue::try_from(format!("Bearer {}", token.trim())).ok();
    let mut header = header
        .filter(|header| header.to_str().is_ok())
        .ok_or("the bearer token has characters that are invalid in an HTTP header")?;
    header.set_sensitive(true);
    Ok(header)
}
