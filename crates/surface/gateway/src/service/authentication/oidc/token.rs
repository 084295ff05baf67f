//! Validation of a JWT: algorithm, issuer, signature, time and audience.
//!
//! Rejections say what was expected, and name known mistakes, but never quote the token.

use jsonwebtoken::{AlgorithmFamily, Header, TokenData};
use serde_json::Value;

use super::Provider;
use super::login::NONCE_PREFIX;
use super::provider::{has_issuer, issuers};
use crate::service::access::Revocation;
use crate::service::authentication::{OidcProvider, Rejection, SignatureAlgorithm, millis};

/// The application id of Microsoft Graph, the audience of Entra ID tokens that name no other API.
const GRAPH_AUDIENCES: [&str; 2] =
    ["00000003-0000-0000-c000-000000000000", "https://graph.microsoft.com"];

/// The member of `events` that marks a logout token (OpenID Connect Back-Channel Logout).
const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// A parsed token. It may wait for keys, so it keeps only the claims that select the provider and improve messages.
pub(super) struct Unverified<'a> {
    token: &'a [u8],
    pub(super) header: Header,
    issuer: Option<String>,
    is_for_graph: bool,
}

/// A token with a valid issuer, signature and time.
pub(super) struct Token {
    pub(super) claims: Value,
    /// The `exp` claim, without the clock skew.
    pub(super) exp_ms: i64,
    /// That of the signing key.
    pub(super) revocation: Revocation,
}

impl<'a> Unverified<'a> {
    pub(super) fn parse(token: &'a [u8]) -> Result<Self, Rejection> {
        let expected = || format!("Expected a JWT signed with {}", SignatureAlgorithm::NAMES);
        if token.ends_with(b".") {
            return Err(Rejection::new("unsigned", format!("{}, but it is unsigned", expected())));
        }
        // The library's error could quote the token.
        let parsed = jsonwebtoken::dangerous::insecure_decode::<Value>(token).ok();
        let Some(TokenData { header, claims }) = parsed.filter(|it| it.claims.is_object()) else {
            let advice = "Opaque and encrypted tokens are not supported";
            return Err(Rejection::new("malformed", expected()).advising(advice));
        };
        if header.alg.family() == AlgorithmFamily::Hmac {
            let message = format!("{}, but it uses a shared secret", expected());
            return Err(Rejection::new("wrong-algorithm", message));
        }
        let issuer = claims["iss"].as_str().map(str::to_owned);
        Ok(Self { token, header, issuer, is_for_graph: is_for_graph(&claims) })
    }

    /// Whether the header's `typ` is this media type, whose `application/` is optional (RFC 7515).
    pub(super) fn has_type(&self, subtype: &str) -> bool {
        let kind = self.header.typ.as_deref().unwrap_or_default().to_ascii_lowercase();
        kind.strip_prefix("application/").unwrap_or(&kind) == subtype
    }

    /// Whether the token names one of the provider's issuers. A provider without any accepts all.
    pub(super) fn is_from(&self, provider: &OidcProvider) -> bool {
        issuers(provider).next().is_none()
            || self.issuer.as_deref().is_some_and(|issuer| has_issuer(provider, issuer))
    }

    pub(super) fn wrong_issuer(&self, providers: &[OidcProvider]) -> Rejection {
        let expected: Vec<&str> = providers.iter().flat_map(issuers).collect();
        let issuer = self.issuer.as_deref().unwrap_or_default();
        let path = |url: &str| url.splitn(4, '/').nth(3).unwrap_or_default().to_owned();
        let hint = if issuer.starts_with("https://sts.windows.net/") {
            ". This is an Entra ID token of version 1: set requestedAccessTokenVersion to 2 in the app \
             registration, and request the scope CLIENT_ID/.default"
        } else if !path(issuer).is_empty() && expected.iter().any(|it| path(it) == path(issuer)) {
            ". The token's issuer differs only in scheme, host or port: the client reaches the provider under \
             another name. Give the provider a fixed host name, or set --oidc-additional-issuers"
        } else {
            ""
        };
        Rejection::new("wrong-issuer", "The token is not from a trusted issuer")
            .advising(format!("Expected 'iss' to be one of {expected:?}{hint}"))
    }

    pub(super) async fn verify(
        &self,
        provider: &Provider,
        now_ms: i64,
    ) -> Result<Token, Rejection> {
        let settings = &provider.settings;
        if !self.is_from(settings) {
            return Err(self.wrong_issuer(std::slice::from_ref(settings)));
        }
        let mut verified = self.verify_signature(provider);
        if verified.is_none() && !self.has_known_key(provider) {
            let refetched = provider.refetch_keys().await;
            verified = self.verify_signature(provider);
            if verified.is_none() {
                refetched?;
            }
        }
        let (claims, revocation) = verified.ok_or_else(|| self.wrong_signature(provider))?;
        let exp_ms = check_time(&claims, settings, now_ms)?;
        Ok(Token { claims, exp_ms, revocation })
    }

    fn verify_signature(&self, provider: &Provider) -> Option<(Value, Revocation)> {
        (provider.keys().iter())
            .find_map(|key| Some((key.verify(self.token, &self.header)?, key.revocation.clone())))
    }

    fn has_known_key(&self, provider: &Provider) -> bool {
        let id = self.header.kid.as_deref();
        id.is_some() && provider.keys().iter().any(|key| key.id() == id)
    }

    fn wrong_signature(&self, provider: &Provider) -> Rejection {
        let keys = provider.keys();
        let ids: Vec<&str> = keys.iter().map(|key| key.id().unwrap_or_default()).collect();
        let hint = match self.is_for_graph {
            true => {
                ". This is an Entra ID token for Microsoft Graph: request the scope CLIENT_ID/.default"
            }
            false => "",
        };
        let advice = format!(
            "Expected a signature by one of the keys {ids:?} of provider '{}'; RSA keys need at least 2048 bits{hint}",
            provider.settings.id
        );
        let rejection = match self.has_known_key(provider) || self.header.kid.is_none() {
            true => Rejection::new("wrong-signature", "The token's signature is invalid"),
            false => Rejection::new("unknown-key", "The token is signed with an unknown key"),
        };
        rejection.advising(advice)
    }
}

/// Checks `exp` and `nbf`, and returns `exp` in milliseconds.
fn check_time(claims: &Value, provider: &OidcProvider, now_ms: i64) -> Result<i64, Rejection> {
    let time_ms = |claim: &Value| claim.as_f64().map(|seconds| (seconds * 1000.0) as i64);
    let skew_ms = millis(provider.clock_skew);
    let advice = |claim: &str, relation: &str| {
        format!(
            "Expected '{claim}' {relation} {}, with a tolerance of {:?} (--oidc-clock-skew); compare the clocks \
             of this server and the provider",
            skep_env::rfc3339(now_ms),
            provider.clock_skew
        )
    };
    let Some(exp_ms) = time_ms(&claims["exp"]) else {
        return Err(Rejection::new("no-expiry", "Expected a token with a numeric 'exp' claim"));
    };
    if exp_ms.saturating_add(skew_ms) <= now_ms {
        let rejection = Rejection::new("expired", "The token has expired: get a new one");
        return Err(rejection.advising(advice("exp", "after")));
    }
    let has_begun = |nbf| time_ms(nbf).is_some_and(|it| it.saturating_sub(skew_ms) <= now_ms);
    if !claims.get("nbf").is_none_or(has_begun) {
        let rejection = Rejection::new("not-yet-valid", "The token is not valid yet");
        return Err(rejection.advising(advice("nbf", "before")));
    }
    Ok(exp_ms)
}

impl Token {
    /// Checks that `aud` has one of `expected`, unless that is empty.
    pub(super) fn check_audience(&self, expected: &[String]) -> Result<(), Rejection> {
        if expected.is_empty() || expected.iter().any(|it| has_audience(&self.claims, it)) {
            return Ok(());
        }
        let hint = if self.claims["aud"] == "account" || self.claims["aud"].is_null() {
            ". Keycloak ignores the audience parameter of a token request: add an audience mapper to the client"
        } else if expected.iter().any(|it| has_audience(&self.claims, &format!("api://{it}"))) {
            ". This is an Entra ID token of version 1, whose audience starts with api://"
        } else {
            ""
        };
        let rejection = Rejection::new("wrong-audience", "The token is for another audience");
        Err(rejection.advising(format!("Expected 'aud' to contain one of {expected:?}{hint}")))
    }

    /// ID and logout tokens have the issuer and key of access tokens, and often their audience. Only Keycloak marks
    /// all of them, in the claim `typ`.
    pub(super) fn check_is_access_token(&self, parsed: &Unverified<'_>) -> Result<(), Rejection> {
        if matches!(self.claims["typ"].as_str(), Some("ID" | "Logout" | "Refresh" | "Offline"))
            || self.is_of_own_login()
            || parsed.has_type("logout+jwt")
            || self.claims["events"].get(LOGOUT_EVENT).is_some()
        {
            let message = "Expected an access token, but found an ID, logout or refresh token";
            return Err(Rejection::new("wrong-token-type", message));
        }
        Ok(())
    }

    /// Whether it has the nonce of a console login, at any gateway.
    pub(super) fn is_of_own_login(&self) -> bool {
        self.claims["nonce"].as_str().is_some_and(|nonce| nonce.starts_with(NONCE_PREFIX))
    }
}

fn has_audience(claims: &Value, audience: &str) -> bool {
    match &claims["aud"] {
        Value::Array(audiences) => audiences.iter().any(|it| it == audience),
        single => single == audience,
    }
}

fn is_for_graph(claims: &Value) -> bool {
    GRAPH_AUDIENCES.iter().any(|audience| has_audience(claims, audience))
}
