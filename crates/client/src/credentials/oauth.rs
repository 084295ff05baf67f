//! The OAuth 2.0 client credentials grant (RFC 6749, section 4.4).

use std::path::PathBuf;
use std::time::Duration;

use http::header::{ACCEPT, CONTENT_TYPE, HeaderValue};
use serde_json::Value;
use skep_http::tls::{Roots, Tls};
use skep_http::{Endpoint, Method, Request, Response};
use url::form_urlencoded;

use super::bearer_header;
use super::cache::{Token, TokenError};
use crate::limits::{PROVIDER_ERROR_CHARS_MAX, TOKEN_REQUEST_TIMEOUT};
use crate::{Error, ErrorKind};

/// Settings of the client credentials grant, for [`Credentials::oauth`](crate::Credentials::oauth).
///
/// The secret is sent in the form (`client_secret_post`), as the official clients do. Redirects to another origin are
/// not followed. `HTTPS_PROXY` and `NO_PROXY` apply.
#[derive(Clone)]
#[must_use]
pub struct OAuth {
    token_url: String,
    client_id: String,
    client_secret: String,
    audience: Option<String>,
    scope: Option<String>,
    resource: Option<String>,
    roots: Roots,
}

impl OAuth {
    /// A client of the identity provider with this token endpoint.
    pub fn new(
        token_url: impl Into<String>,
        client_id: impl Into<String>,
        client_secret: impl Into<String>,
    ) -> Self {
        Self {
            token_url: token_url.into(),
            client_id: client_id.into(),
            client_secret: client_secret.into(),
            audience: None,
            scope: None,
            resource: None,
            roots: Roots::System,
        }
    }

    /// Requests this audience.
    pub fn with_audience(self, audience: impl Into<String>) -> Self {
        Self { audience: Some(audience.into()), ..self }
    }

    /// Requests these space-separated scopes.
    pub fn with_scope(self, scope: impl Into<String>) -> Self {
        Self { scope: Some(scope.into()), ..self }
    }

    /// Requests this resource (RFC 8707).
    pub fn with_resource(self, resource: impl Into<String>) -> Self {
        Self { resource: Some(resource.into()), ..self }
    }

    /// Trusts this PEM file for the token endpoint, in addition to the system's root certificates.
    pub fn with_ca_file(self, file: impl Into<PathBuf>) -> Self {
        Self { roots: Roots::SystemAndFile(file.into()), ..self }
    }

    pub(super) fn endpoint(&self) -> Result<Endpoint, Error> {
        Endpoint::parse(&self.token_url)
            .map_err(|error| Error::new(ErrorKind::Invalid, format!("the token URL is an {error}")))
    }

    /// Requests a token. It blocks.
    pub(super) fn fetch(&self, endpoint: &Endpoint) -> Result<Token, TokenError> {
        let options = skep_http::Options {
            tls: Tls { roots: self.roots.clone(), ..Tls::default() },
            timeout: Some(TOKEN_REQUEST_TIMEOUT),
            ..skep_http::Options::default()
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime
            .map_err(|error| TokenError::Unavailable(format!("cannot request a token: {error}")))?;
        let request = self.request(endpoint);
        let response =
            runtime.block_on(async { skep_http::Client::new(options)?.send(request).await });
        // A DNS lookup that outlasts the timeout must not delay the result.
        runtime.shutdown_background();
        let response = response.map_err(|error| {
            let message = format!("cannot get a token from the identity provider: {error}");
            match error.kind() {
                skep_http::ErrorKind::Invalid | skep_http::ErrorKind::Redirect => {
                    TokenError::Rejected(message)
                }
                _ => TokenError::Unavailable(message),
            }
        })?;
        self.read(endpoint, &response)
    }

    fn request(&self, endpoint: &Endpoint) -> Request {
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.append_pair("grant_type", "client_credentials")
            .append_pair("client_id", &self.client_id)
            .append_pair("client_secret", &self.client_secret);
        for (name, value) in
            [("audience", &self.audience), ("scope", &self.scope), ("resource", &self.resource)]
        {
            form.extend_pairs(value.iter().map(|value| (name, value)));
        }
        let mut request = Request::new(Method::POST, endpoint.clone());
        let content_type = HeaderValue::from_static("application/x-www-form-urlencoded");
        request.headers.insert(CONTENT_TYPE, content_type);
        request.headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        request.body = form.finish().into();
        request
    }

    fn read(&self, endpoint: &Endpoint, response: &Response) -> Result<Token, TokenError> {
        let json: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let (status, provider) = (response.status, format!("the identity provider at {endpoint}"));
        if status.is_server_error() || matches!(status.as_u16(), 408 | 429) {
            let details = self.error_details(&json);
            return Err(TokenError::Unavailable(format!("{provider} responded {status}{details}")));
        }
        if !status.is_success() {
            let (client, details) = (&self.client_id, self.error_details(&json));
            return Err(TokenError::Rejected(format!(
                "{provider} rejected the token request of client {client:?} with {status}{details}"
            )));
        }
        let token = json["access_token"].as_str().filter(|token| !token.is_empty());
        let token = token.ok_or_else(|| {
            TokenError::Rejected(format!(
                "{provider} sent no access_token; the token URL must be its token endpoint, not its issuer URL"
            ))
        })?;
        // Entra ID's first version sends a string.
        let expires_in = &json["expires_in"];
        let seconds = expires_in.as_f64().or_else(|| expires_in.as_str()?.parse().ok());
        let lifetime = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
        let header = bearer_header(token).map_err(TokenError::Rejected)?;
        Ok(Token { header, lifetime: lifetime.filter(|lifetime| !lifetime.is_zero()) })
    }

    /// The standard error fields, without the secret, which a provider may echo.
    fn error_details(&self, json: &Value) -> String {
        let fields = ["error", "error_description"].into_iter().filter_map(|it| json[it].as_str());
        let mut details: String = fields.flat_map(|field| [": ", field]).collect();
        if !self.client_secret.is_empty() {
            let encoded: String =
                form_urlencoded::byte_serialize(self.client_secret.as_bytes()).collect();
            details = details.replace(&self.client_secret, "***").replace(&encoded, "***");
        }
        let mut characters = details.chars().map(|it| if it.is_control() { ' ' } else { it });
        let shown: String = characters.by_ref().take(PROVIDER_ERROR_CHARS_MAX).collect();
        if characters.next().is_some() { format!("{shown}...") } else { shown }
    }
}

impl std::fmt::Debug for OAuth {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OAuth")
            .field("provider", &self.endpoint().ok())
            .field("client_id", &self.client_id)
            .field("audience", &self.audience)
            .field("scope", &self.scope)
            .field("resource", &self.resource)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lifetime_is_a_number_or_a_string_and_optional() {
        let oauth = OAuth::new("http://localhost/token", "id", "secret");
        for (field, seconds) in [
            ("300", Some(300)),
            ("\"3599\"", Some(3_599)),
            ("null", None),
            ("0", None),
            ("-1", None),
        ] {
            let body = format!(r#"{{"access_token": "t", "expires_in": {field}}}"#).into();
            let response = Response { body, ..Response::default() };
            let token = oauth.read(&oauth.endpoint().unwrap(), &response).unwrap();
            assert_eq!(token.lifetime, seconds.map(Duration::from_secs), "{field}");
        }
    }
}
