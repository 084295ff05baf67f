//! The tokens of a console login: code exchange, refresh, and logout at the provider.

use std::sync::Arc;

use serde_json::Value;
use skep_http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use skep_http::{Endpoint, Method, Request, StatusCode, basic_auth};
use tokio::sync::Semaphore;
use url::form_urlencoded::{Serializer, byte_serialize};

use super::token::{Token, Unverified};
use super::{Holder, Provider};
use crate::limits::{EXCERPT_CHARS_MAX, OIDC_REFRESH_MARGIN};
use crate::service::access::Principal;
use crate::service::authentication::{
    Authenticator, CALLBACK_PATH, ClientSecret, OidcLogin, Rejection, millis,
};

/// What a provider has granted to one session.
pub(in crate::service::authentication) struct Grant {
    provider: Arc<Provider>,
    login: OidcLogin,
    redirect_uri: String,
    /// The latest ID token with the login's nonce. A logout shows it to the browser, so the API has to reject it.
    id_token: String,
    id_claims: Value,
    /// Whom the code exchange has named.
    user: Option<Holder>,
    refresh_token: Option<String>,
    /// When the next refresh is due; `None` if there can be none.
    pub(in crate::service::authentication) refresh_at_ms: Option<i64>,
}

impl Grant {
    pub(super) fn new(provider: Arc<Provider>, login: OidcLogin, redirect_uri: String) -> Self {
        let (id_token, id_claims, user, refresh_token, refresh_at_ms) = Default::default();
        Self {
            provider,
            login,
            redirect_uri,
            id_token,
            id_claims,
            user,
            refresh_token,
            refresh_at_ms,
        }
    }

    /// The URL of RP-initiated logout, if the provider has one and it is enabled.
    pub(in crate::service::authentication) fn logout_url(&self) -> Option<String> {
        let own = self.login.end_session_uri.as_ref();
        let endpoint = self.provider.known_endpoint(own, "end_session_endpoint");
        let mut url = endpoint.filter(|_| self.login.ends_provider_session)?.url().clone();
        let (base_url, _) = self.redirect_uri.rsplit_once(CALLBACK_PATH)?;
        url.query_pairs_mut()
            .append_pair("id_token_hint", &self.id_token)
            .append_pair("client_id", &self.login.client_id)
            .append_pair("post_logout_redirect_uri", &format!("{base_url}/post-logout"));
        Some(url.into())
    }

    /// Calls the token endpoint, with one of `permits`.
    async fn request(
        &self,
        permits: &Arc<Semaphore>,
        parameters: &[(&str, &str)],
    ) -> Result<Value, Rejection> {
        let Self { provider, login, .. } = self;
        let permit = permits.clone().try_acquire_owned().map_err(|_| {
            let message = "Too many requests are waiting for tokens of the OIDC provider";
            Rejection::unavailable("token-queue-full", message)
        })?;
        let url = provider.endpoint(login.token_uri.as_ref(), "token_endpoint").await?;
        let endpoint = Endpoint::parse(url.as_str());
        let endpoint = endpoint.map_err(|error| provider.unavailable(&error.to_string()))?;
        let (sender, request) = (provider.clone(), token_request(endpoint, login, parameters));
        // In a task, so that a caller cannot free its permit by disconnecting.
        let response = tokio::spawn(async move {
            let _permit = permit;
            sender.send(request).await
        });
        let response = response.await.unwrap_or_else(|aborted| Err(aborted.to_string()));
        let response = response.map_err(|error| provider.unavailable(&error))?;
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        match response.status {
            StatusCode::OK if body.is_object() => Ok(body),
            StatusCode::BAD_REQUEST | StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                let code = error_code(body["error"].as_str());
                let advice = match code {
                    "invalid_client" | "unauthorized_client" => {
                        "Check the client id, the client secret and --oidc-client-authentication-method"
                    }
                    _ => "",
                };
                let message = format!("The OIDC provider has refused to issue tokens: {code}");
                Err(Rejection::new("grant-refused", message).advising(advice))
            }
            status => Err(provider.unavailable(&format!(
                "expected tokens from its token endpoint, but got something else ({status})"
            ))),
        }
    }

    async fn verify_id_token(&self, token: &str, now_ms: i64) -> Result<Token, Rejection> {
        let token = Unverified::parse(token.as_bytes())?;
        if let Some(expected) = self.login.id_token_algorithm.filter(|it| it.0 != token.header.alg)
        {
            let message = format!("Expected an ID token signed with {:?}", expected.0);
            return Err(Rejection::new("wrong-algorithm", message));
        }
        let token = token.verify(&self.provider, now_ms).await?;
        token.check_audience(std::slice::from_ref(&self.login.client_id))?;
        if token.claims.get("azp").is_some_and(|party| *party != self.login.client_id) {
            return Err(Rejection::new("wrong-audience", "The ID token is for another client"));
        }
        Ok(token)
    }

    /// The access token of a response; `None` if it is opaque, or meant for an API whose keys are unknown.
    async fn access_token(&self, tokens: &Value, now_ms: i64) -> Result<Option<Token>, Rejection> {
        let token = tokens["access_token"].as_str().unwrap_or_default();
        let Ok(token) = Unverified::parse(token.as_bytes()) else { return Ok(None) };
        match token.verify(&self.provider, now_ms).await {
            Err(rejection) if rejection.is_temporary() => Err(rejection),
            verified => Ok(verified.ok()),
        }
    }
}

impl Authenticator {
    pub(super) async fn exchange_code(
        &self,
        grant: &mut Grant,
        code: &str,
        verifier: &str,
        nonce: &str,
    ) -> Result<Principal, Rejection> {
        let parameters = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", grant.redirect_uri.as_str()),
            ("code_verifier", verifier),
        ];
        let tokens = grant.request(&grant.provider.exchanges, &parameters).await?;
        if !tokens["id_token"].is_string() {
            let message = "Expected an ID token from the OIDC provider, but it sent none";
            return Err(Rejection::new("no-id-token", message));
        }
        self.accept(grant, &tokens, ("nonce", nonce.into())).await
    }

    pub(in crate::service::authentication) async fn refresh_grant(
        &self,
        grant: &mut Grant,
    ) -> Result<Principal, Rejection> {
        let refresh_token = grant.refresh_token.as_deref().unwrap_or_default();
        let parameters = [("grant_type", "refresh_token"), ("refresh_token", refresh_token)];
        let tokens = grant.request(&grant.provider.refreshes, &parameters).await?;
        let subject = grant.id_claims["sub"].clone();
        self.accept(grant, &tokens, ("sub", subject)).await
    }

    /// Takes a token response, whose ID token must have the `expected` claim. The user has the claims of both tokens,
    /// because providers put roles into only one of them.
    async fn accept(
        &self,
        grant: &mut Grant,
        tokens: &Value,
        expected: (&str, Value),
    ) -> Result<Principal, Rejection> {
        let now_ms = self.now_ms();
        if let Some(rotated) = tokens["refresh_token"].as_str() {
            grant.refresh_token = Some(rotated.to_owned());
        }
        // Entra ID's version 1 endpoint sends the number as a string.
        let lifetime = &tokens["expires_in"];
        let lifetime = lifetime.as_i64().or_else(|| lifetime.as_str()?.parse().ok());
        let mut expiries = Vec::new();
        expiries.extend(lifetime.map(|it| now_ms.saturating_add(it.saturating_mul(1000))));
        // A refresh need not return an ID token.
        if let Some(text) = tokens["id_token"].as_str() {
            let token = grant.verify_id_token(text, now_ms).await?;
            if token.claims[expected.0] != expected.1 {
                let message = format!("The ID token is of another login: '{}' differs", expected.0);
                return Err(Rejection::new("wrong-id-token", message));
            }
            expiries.push(token.exp_ms);
            if token.is_of_own_login() {
                text.clone_into(&mut grant.id_token);
            }
            grant.id_claims = token.claims;
        }
        let access_token = grant.access_token(tokens, now_ms).await?;
        expiries.extend(access_token.as_ref().map(|token| token.exp_ms));
        let access_claims = access_token.map(|token| token.claims).unwrap_or_default();
        let settings = &grant.provider.settings;
        let user = Holder::of_login(&settings.claims, &grant.id_claims, &access_claims)?;
        if grant.user.as_ref().is_some_and(|first| *first != user) {
            let message = "The username has changed since the login: log in again";
            return Err(Rejection::new("renamed", message));
        }
        let mut claims = grant.id_claims.as_object().cloned().unwrap_or_default();
        if let Value::Object(more) = access_claims {
            claims.extend(more.into_iter().filter(|(name, _)| name != "sub"));
        }
        let exp_ms = expiries.into_iter().min().ok_or_else(|| {
            Rejection::new("no-expiry", "Expected tokens with an expiry from the OIDC provider")
        })?;
        let margin_ms = millis(OIDC_REFRESH_MARGIN).min(exp_ms.saturating_sub(now_ms) / 4);
        grant.refresh_at_ms = grant.refresh_token.as_ref().map(|_| exp_ms - margin_ms.max(0));
        self.principal(settings, grant.user.insert(user), claims.into(), exp_ms)
    }
}

fn token_request(endpoint: Endpoint, login: &OidcLogin, parameters: &[(&str, &str)]) -> Request {
    let mut request = Request::new(Method::POST, endpoint);
    let mut form = Serializer::new(String::new());
    form.extend_pairs(parameters);
    form.extend_pairs(login.resources.iter().map(|resource| ("resource", resource)));
    match &login.client_secret {
        Some(ClientSecret(secret)) if !login.posts_secret => {
            // RFC 6749, section 2.3.1.
            let encode = |text: &str| byte_serialize(text.as_bytes()).collect::<String>();
            let credentials = basic_auth(&encode(&login.client_id), &encode(secret));
            request.headers.insert(AUTHORIZATION, credentials);
        }
        secret => {
            form.append_pair("client_id", &login.client_id);
            form.extend_pairs(secret.iter().map(|secret| ("client_secret", &secret.0)));
        }
    }
    let form_type = HeaderValue::from_static("application/x-www-form-urlencoded");
    request.headers.insert(CONTENT_TYPE, form_type);
    request.headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
    request.body = form.finish().into();
    request
}

/// An OAuth error code, such as `invalid_grant`. Free text is not repeated: it may quote a token.
pub(super) fn error_code(error: Option<&str>) -> &str {
    let is_code = |text: &&str| {
        (1..=EXCERPT_CHARS_MAX).contains(&text.len())
            && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
    };
    error.filter(is_code).unwrap_or("no error code")
}
