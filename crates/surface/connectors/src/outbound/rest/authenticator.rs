//! The authentication types of the REST connector, for other connectors that use HTTP.

use serde_json::{Value, json};
use skep_http::Request;

use super::authentication;
use super::oauth::Tokens;
use crate::egress::Connection;
use crate::failure::Failure;
use crate::limits::TIMEOUT_DEFAULT;
use crate::outbound::{Call, Input};

#[derive(Default)]
pub(in crate::outbound) struct Authenticator {
    tokens: Tokens,
}

impl Authenticator {
    /// The names in the settings of an OAuth grant.
    pub(in crate::outbound) const OAUTH_INPUTS: &'static str =
        "oauthTokenEndpoint clientId clientSecret scopes audience clientAuthentication";

    /// Adds credentials to a request. Returns the OAuth token if it came from the cache: after a 401, call this again
    /// with that token as `rejected`.
    pub(in crate::outbound) async fn apply(
        &self,
        call: &mut Call<'_>,
        settings: &Value,
        request: &mut Request,
        rejected: Option<&str>,
    ) -> Result<Option<String>, Failure> {
        let input =
            Input(json!({"url": request.endpoint.url().as_str(), "authentication": settings}));
        let Some(grant) = authentication::apply(&input, request, &mut call.mask)? else {
            return Ok(None);
        };
        let connection =
            Connection { read_timeout: Some(TIMEOUT_DEFAULT), ..Connection::WITHOUT_READ_TIMEOUT };
        let token = Box::pin(self.tokens.get(call, &grant, &connection, rejected)).await?;
        authentication::set(request, "authorization", &format!("Bearer {}", token.value))?;
        Ok(token.was_cached.then_some(token.value))
    }
}
