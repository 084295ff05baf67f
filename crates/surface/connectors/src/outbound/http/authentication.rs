//! The input `authentication`.

use percent_encoding::percent_decode_str;
use serde_json::{Value, json};
use skep_http::Request;

use super::oauth::{Grant, Tokens};
use crate::data::media;
use crate::egress::Connection;
use crate::failure::Failure;
use crate::outbound::connector::Call;
use crate::outbound::connector::input::{Input, invalid};
use crate::secrets::Mask;

const TYPES: &str =
    "noAuth, basic, bearer, apiKey, oauth-client-credentials-flow or oauth-refresh-token";

/// The authentication of one request, across its attempts.
pub(crate) struct Authentication {
    grant: Option<Grant>,
    /// For the token endpoint.
    connection: Connection,
    /// The token of the last attempt, if it came from the cache.
    cached: Option<String>,
    rejected: Option<String>,
}

impl Authentication {
    /// From the inputs `url` and `authentication`. Adds static credentials to the request.
    pub(crate) fn read(
        input: &Input,
        connection: Connection,
        request: &mut Request,
        mask: &mut Mask,
    ) -> Result<Self, String> {
        Ok(Self { grant: apply(input, request, mask)?, connection, cached: None, rejected: None })
    }

    /// Like [`Self::read`], for a connector that has these settings at another path.
    pub(crate) fn of(
        settings: &Value,
        request: &mut Request,
        mask: &mut Mask,
    ) -> Result<Self, String> {
        let input = json!({"url": request.endpoint.url().as_str(), "authentication": settings});
        Self::read(&Input(input), Connection::DEFAULT, request, mask)
    }

    /// Adds the OAuth token for the next attempt.
    pub(crate) async fn authorize(
        &mut self,
        tokens: &Tokens,
        call: &mut Call<'_>,
        request: &mut Request,
    ) -> Result<(), Failure> {
        let Some(grant) = &self.grant else { return Ok(()) };
        let token = tokens.get(call, grant, &self.connection, self.rejected.as_deref());
        let (token, was_cached) = Box::pin(token).await?;
        set(request, "authorization", &format!("Bearer {token}"))?;
        self.cached = was_cached.then_some(token);
        Ok(())
    }

    /// Whether a 401 is retried with a new token. That happens once, because a cached token may have been revoked.
    pub(crate) fn retry_unauthorized(&mut self) -> bool {
        let retries = self.rejected.is_none() && self.cached.is_some();
        if retries {
            self.rejected = self.cached.take();
        }
        retries
    }
}

/// Adds static credentials to the request, or returns how to get a token.
fn apply(input: &Input, request: &mut Request, mask: &mut Mask) -> Result<Option<Grant>, String> {
    let optional = |name: &str| input.text(&format!("authentication.{name}"));
    let required = |name: &str| input.required(&format!("authentication.{name}"));
    // Credentials in the URL are sent in the same form as Basic ones.
    if let Ok(url) = url::Url::parse(&input.required("url")?) {
        let pair = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        mask.base64(&percent_decode_str(&pair).decode_utf8_lossy());
    }
    let has_credentials = ["token", "password", "value", "clientSecret"]
        .iter()
        .any(|it| matches!(optional(it), Ok(Some(_))));
    match optional("type")?.as_deref() {
        None if has_credentials => return Err(invalid("authentication.type", TYPES)),
        None | Some("noAuth") => {}
        Some("basic") => {
            let pair =
                format!("{}:{}", required("username")?, optional("password")?.unwrap_or_default());
            set(request, "authorization", &format!("Basic {}", mask.base64(&pair)))?;
        }
        Some("bearer") => set(request, "authorization", &format!("Bearer {}", required("token")?))?,
        Some("apiKey") => match optional("apiKeyLocation")?.as_deref() {
            None | Some("headers") => set(request, &required("name")?, &required("value")?)?,
            Some("query") => request
                .endpoint
                .append_query(&media::form(&json!({required("name")?: required("value")?}))),
            Some(_) => return Err(invalid("authentication.apiKeyLocation", "headers or query")),
        },
        Some(kind @ ("oauth-client-credentials-flow" | "oauth-refresh-token")) => {
            let refreshes = kind == "oauth-refresh-token";
            return Ok(Some(Grant {
                url: required("oauthTokenEndpoint")?,
                client_id: required("clientId")?,
                client_secret: if refreshes {
                    optional("clientSecret")?
                } else {
                    Some(required("clientSecret")?)
                },
                uses_header: match optional("clientAuthentication")?.as_deref() {
                    None => !refreshes,
                    Some("basicAuthHeader") => true,
                    Some("credentialsBody") => false,
                    Some(_) => {
                        return Err(invalid(
                            "authentication.clientAuthentication",
                            "basicAuthHeader or credentialsBody",
                        ));
                    }
                },
                scope: optional("scopes")?,
                audience: optional("audience")?,
                refresh_token: refreshes.then(|| required("refreshToken")).transpose()?,
            }));
        }
        Some(_) => return Err(invalid("authentication.type", TYPES)),
    }
    Ok(None)
}

/// Replaces a header.
pub(crate) fn set(request: &mut Request, name: &str, value: &str) -> Result<(), String> {
    request.headers.extend(media::headers(&json!({name: value}))?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_cached_token_is_replaced_after_a_401() {
        let mut authentication = Authentication {
            grant: None,
            connection: Connection::DEFAULT,
            cached: None,
            rejected: None,
        };
        let retries = [None, Some("first"), Some("second")].map(|cached| {
            authentication.cached = cached.map(str::to_owned);
            authentication.retry_unauthorized()
        });
        assert_eq!(retries, [false, true, false]);
        assert_eq!(authentication.rejected.as_deref(), Some("first"));
    }
}
