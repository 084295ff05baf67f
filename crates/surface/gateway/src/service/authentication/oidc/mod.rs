//! OpenID Connect: access tokens of API clients, and console logins.
//!
//! | module | job |
//! |---|---|
//! | `provider` | discovery, and the rotation of key sets |
//! | `keys` | JSON Web Keys, and signature verification on `ring` |
//! | `token` | validation of a JWT |
//! | `holder` | the user or client that a token names |
//! | `claims` | claims to a principal |
//! | `login`, `grant` | the authorization code flow; the token endpoint, refresh and logout |

mod claims;
mod grant;
mod holder;
mod keys;
mod login;
mod provider;
mod token;

use std::sync::Arc;

pub(super) use self::grant::Grant;
use self::holder::Holder;
pub(crate) use self::login::Callback;
pub(super) use self::provider::{Provider, provider_unavailable};
use self::token::Unverified;
use super::digest::{Digest, sha256};
use super::{Attempt, Authenticator, Rejection};
use crate::error::Result;
use crate::service::access::Principal;

impl Authenticator {
    /// Checks a bearer token.
    pub(super) async fn check_token(
        &self,
        token: &[u8],
        attempt: Attempt,
    ) -> Result<Arc<Principal>> {
        let digest = sha256(token);
        if let Some(principal) = self.verified_token(&digest) {
            return Ok(principal);
        }
        let principal =
            self.verify_token(token).await.map_err(|it| self.fail(None, attempt, it))?;
        self.succeed(&principal, attempt);
        Ok(self.0.tokens.insert(digest, principal))
    }

    pub(super) fn verified_token(&self, digest: &Digest) -> Option<Arc<Principal>> {
        self.0.tokens.get(digest, self.now_ms()).filter(|it| !self.conflicts_with_stored_user(it))
    }

    /// Tries every provider of the token's issuer: registrations may share one.
    async fn verify_token(&self, token: &[u8]) -> Result<Principal, Rejection> {
        let token = Unverified::parse(token)?;
        let mut first: Option<Rejection> = None;
        for provider in self.0.providers.iter().filter(|it| token.is_from(&it.settings)) {
            match self.verify_access_token(provider, &token).await {
                Ok(principal) => return Ok(principal),
                Err(rejection) if first.is_none() || rejection.is_temporary() => {
                    first = Some(rejection);
                }
                Err(_) => {}
            }
        }
        Err(first.unwrap_or_else(|| token.wrong_issuer(&self.settings().providers)))
    }

    async fn verify_access_token(
        &self,
        provider: &Provider,
        parsed: &Unverified<'_>,
    ) -> Result<Principal, Rejection> {
        let settings = &provider.settings;
        let token = parsed.verify(provider, self.now_ms()).await?;
        token.check_is_access_token(parsed)?;
        token.check_audience(&settings.audiences)?;
        let holder =
            Holder::of_access_token(&settings.claims, &token.claims, parsed.has_type("at+jwt"))?;
        let mut principal = self.principal(settings, &holder, token.claims, token.exp_ms)?;
        principal.revocation = Some(token.revocation);
        Ok(principal)
    }
}
