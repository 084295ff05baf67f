//! The input `authentication`.

use percent_encoding::percent_decode_str;
use serde_json::json;
use skep_http::Request;

use super::oauth::Grant;
use crate::media;
use crate::outbound::input::{Input, invalid};
use crate::secrets::Mask;

const TYPES: &str =
    "noAuth, basic, bearer, apiKey, oauth-client-credentials-flow or oauth-refresh-token";

/// Adds static credentials to the request, or returns how to get a token.
pub(super) fn apply(
    input: &Input,
    request: &mut Request,
    mask: &mut Mask,
) -> Result<Option<Grant>, String> {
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
pub(super) fn set(request: &mut Request, name: &str, value: &str) -> Result<(), String> {
    request.headers.extend(media::headers(&json!({name: value}))?);
    Ok(())
}
