//! The authorization code flow with PKCE.
//!
//! A pending login takes no memory, so anonymous callers cannot displace one. Its `state` parameter carries it, signed
//! together with a secret cookie of the browser. The code verifier and the nonce are derived from the state.

use std::net::IpAddr;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use subtle::ConstantTimeEq;

use super::Provider;
use super::grant::{Grant, error_code};
use super::provider::has_issuer;
use crate::error::{GatewayError, Result};
use crate::limits::OIDC_LOGIN_TIMEOUT;
use crate::service::access::Principal;
use crate::service::authentication::digest::{base64url, random_token, sha256};
use crate::service::authentication::{
    Attempt, Authenticator, CALLBACK_PATH, Method, OidcLogin, OidcProvider, Rejection, millis,
};
use crate::service::validate::excerpt;

/// Marks the ID tokens of console logins, so that no gateway takes one for an access token.
pub(super) const NONCE_PREFIX: &str = "skep-login-";

/// The content of the `state` parameter.
#[derive(Serialize, Deserialize)]
struct Pending {
    provider: String,
    redirect_uri: String,
    next: String,
    expires_ms: i64,
    salt: String,
}

/// The provider's redirect.
pub(crate) struct Callback {
    /// The path segment after `/sso-callback`.
    pub(crate) name: Option<String>,
    pub(crate) state: Option<String>,
    pub(crate) code: Option<String>,
    pub(crate) error: Option<String>,
    /// RFC 9207.
    pub(crate) issuer: Option<String>,
}

impl Authenticator {
    /// Starts a login. Returns the provider's URL, and the secret that the browser has to bring to the callback. A
    /// browser keeps the `secret` that it has, so that logins in several tabs all work.
    pub(crate) async fn start_login(
        &self,
        provider_id: &str,
        base_url: &str,
        next: String,
        secret: Option<String>,
        address: Option<IpAddr>,
    ) -> Result<(String, String)> {
        let Some((provider, login)) = self.login_provider(provider_id) else {
            let message = format!("No OIDC provider '{}' offers a login", excerpt(provider_id));
            return Err(GatewayError::not_found(message));
        };
        let endpoint =
            provider.endpoint(login.authorization_uri.as_ref(), "authorization_endpoint");
        let attempt = Attempt { method: Method::Oidc, address };
        let endpoint = endpoint.await.map_err(|it| self.fail(None, attempt, it))?;
        let is_token = |it: &String| URL_SAFE_NO_PAD.decode(it).is_ok_and(|it| it.len() == 32);
        let secret = secret.filter(is_token).unwrap_or_else(random_token);
        let pending = Pending {
            provider: provider_id.to_owned(),
            redirect_uri: login.redirect_uri.resolve(base_url),
            next,
            expires_ms: self.now_ms().saturating_add(millis(OIDC_LOGIN_TIMEOUT)),
            salt: random_token(),
        };
        let payload = base64url(serde_json::to_vec(&pending).unwrap_or_default());
        let derive = |purpose| self.derive(purpose, &payload, &secret);
        let others = login.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid");
        let scopes: Vec<&str> = ["openid"].into_iter().chain(others).collect();
        let mut url = endpoint.url().clone();
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &login.client_id)
            .append_pair("redirect_uri", &pending.redirect_uri)
            .append_pair("scope", &scopes.join(" "))
            .append_pair("state", &format!("{payload}.{}", derive("state")))
            .append_pair("nonce", &self.nonce(&payload, &secret))
            .append_pair("code_challenge", &base64url(sha256(derive("verifier").as_bytes())))
            .append_pair("code_challenge_method", "S256")
            .extend_pairs(login.resources.iter().map(|resource| ("resource", resource)))
            .extend_pairs(&login.parameters);
        Ok((url.into(), secret))
    }

    /// Completes a login. Returns the id of its session, and the path that the login was started for.
    pub(crate) async fn finish_login(
        &self,
        callback: &Callback,
        secret: Option<&str>,
        address: Option<IpAddr>,
    ) -> Result<(String, String)> {
        let attempt = Attempt { method: Method::Oidc, address };
        let redeemed = self.redeem(callback, secret.unwrap_or_default()).await;
        let (user, grant, next) = redeemed.map_err(|it| self.fail(None, attempt, it))?;
        Ok((self.open_session(user, Some(grant), attempt), next))
    }

    async fn redeem(
        &self,
        callback: &Callback,
        secret: &str,
    ) -> Result<(Principal, Grant, String), Rejection> {
        let state = callback.state.as_deref().unwrap_or_default();
        let (payload, signature) = state.split_once('.').unwrap_or_default();
        let derive = |purpose| self.derive(purpose, payload, secret);
        let is_signed: bool = derive("state").as_bytes().ct_eq(signature.as_bytes()).into();
        let json = URL_SAFE_NO_PAD.decode(payload).ok().filter(|_| is_signed);
        let pending = json.and_then(|json| serde_json::from_slice::<Pending>(&json).ok());
        let pending = pending.filter(|it| self.now_ms() < it.expires_ms).ok_or_else(wrong_state)?;
        let (provider, login) = self.login_provider(&pending.provider).ok_or_else(wrong_state)?;
        self.check_sender(callback, &provider.settings, login)?;
        let Some(code) = callback.code.as_deref().filter(|_| callback.error.is_none()) else {
            let code = error_code(callback.error.as_deref());
            let message = format!("The OIDC provider has refused the login: {code}");
            return Err(Rejection::new("login-refused", message));
        };
        let mut grant = Grant::new(provider.clone(), login.clone(), pending.redirect_uri);
        let (verifier, nonce) = (derive("verifier"), self.nonce(payload, secret));
        let user = self.exchange_code(&mut grant, code, &verifier, &nonce).await?;
        Ok((user, grant, pending.next))
    }

    /// The defence against mix-up attacks (RFC 9700, section 4.4), in which one provider gets the code of another: the
    /// callback's path or its `iss` has to show that it comes from the provider at which the login was started.
    fn check_sender(
        &self,
        callback: &Callback,
        provider: &OidcProvider,
        login: &OidcLogin,
    ) -> Result<(), Rejection> {
        let is_other = |issuer: &String| provider.issuer.is_some() && !has_issuer(provider, issuer);
        if callback.name != login.redirect_uri.name
            || callback.issuer.as_ref().is_some_and(is_other)
        {
            let message = "The login was answered by another issuer than it was started with";
            return Err(Rejection::new("wrong-issuer", message));
        }
        let providers = &self.settings().providers;
        if callback.issuer.is_none() && providers.iter().any(|it| it.shares_callback_with(provider))
        {
            let message = "The OIDC provider shares its redirect URI with another one, but has not sent 'iss': it \
                           needs a redirect URI of its own";
            return Err(Rejection::new("no-issuer", message).advising(format!(
                "Set the redirect-uri of provider '{id}' to {{baseUrl}}{CALLBACK_PATH}/{id}, and register it there",
                id = provider.id
            )));
        }
        Ok(())
    }

    fn nonce(&self, payload: &str, secret: &str) -> String {
        format!("{NONCE_PREFIX}{}", self.derive("nonce", payload, secret))
    }

    fn derive(&self, purpose: &str, payload: &str, secret: &str) -> String {
        base64url(self.0.mac.sign(&[purpose, payload, secret].map(str::as_bytes)))
    }

    fn login_provider(&self, id: &str) -> Option<(&Arc<Provider>, &OidcLogin)> {
        let provider = self.0.providers.iter().find(|provider| provider.settings.id == id)?;
        Some((provider, provider.settings.login.as_ref()?))
    }
}

fn wrong_state() -> Rejection {
    let message = "This login has expired, or was started in another browser: log in again";
    Rejection::new("wrong-state", message).advising(
        "Expected the callback at the host name and the gateway that started the login; behind a proxy, set \
         --public-url and use sticky sessions",
    )
}
