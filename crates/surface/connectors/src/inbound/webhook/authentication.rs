//! The credentials of a webhook: `inbound.auth.type`.

use http::{HeaderMap, header};
use serde_json::Value;
use subtle::ConstantTimeEq;

use super::jwt::{Jwt, KeySets};
use super::rejection::Rejection;
use crate::data::feel::{Feel, Scope};
use crate::inbound::listener::properties::{Properties, missing};
use crate::secrets::Mask;

pub(super) enum Authentication {
    None,
    /// `USER:PASSWORD`.
    Basic(String),
    ApiKey {
        key: String,
        locator: Feel,
    },
    Jwt(Jwt),
}

fn require_equal(
    given: &str,
    expected: &str,
    challenge: Option<&'static str>,
) -> Result<(), Rejection> {
    if given.as_bytes().ct_eq(expected.as_bytes()).into() {
        return Ok(());
    }
    Err(Rejection { challenge, ..Rejection::unauthorized("The credentials are missing or wrong") })
}

impl Authentication {
    pub(super) fn read(properties: &mut Properties<'_>) -> Result<Self, String> {
        const LOCATOR: &str = "inbound.auth.apiKeyLocator";
        Ok(match properties.choice("inbound.auth.type", &["NONE", "BASIC", "APIKEY", "JWT"])? {
            "BASIC" => Self::Basic(format!(
                "{}:{}",
                properties.identifier("inbound.auth.username")?,
                properties.required("inbound.auth.password")?
            )),
            "APIKEY" => Self::ApiKey {
                key: properties.required("inbound.auth.apiKey")?,
                locator: properties.expression(&[LOCATOR])?.ok_or_else(|| missing(LOCATOR))?,
            },
            "JWT" => Self::Jwt(Jwt::read(properties)?),
            _ => Self::None,
        })
    }

    /// Checks `Authorization`, before the body is parsed, and masks the credentials.
    pub(super) async fn check_header(
        &self,
        key_sets: &KeySets,
        headers: &HeaderMap,
        mask: &mut Mask,
    ) -> Result<(), Rejection> {
        let credentials = |scheme: &str| {
            let value =
                headers.get(header::AUTHORIZATION).and_then(|it| it.to_str().ok()?.split_once(' '));
            value.filter(|(it, _)| it.eq_ignore_ascii_case(scheme)).unwrap_or_default().1.trim()
        };
        match self {
            Self::None | Self::ApiKey { .. } => Ok(()),
            Self::Basic(pair) => require_equal(
                credentials("Basic"),
                &mask.base64(pair),
                Some(r#"Basic realm="webhook""#),
            ),
            Self::Jwt(jwt) => jwt
                .verify(key_sets, credentials("Bearer"))
                .await
                .map(|()| mask.add(credentials("Bearer"))),
        }
    }

    /// Masks the credentials that the sender has presented. The rest of a request is data.
    pub(super) fn redact(&self, request: &mut Value, mask: &Mask) {
        let key = if let Self::ApiKey { key, .. } = self { Some(key.as_str()) } else { None };
        for (name, value) in request["headers"].as_object_mut().into_iter().flatten() {
            let has_key = value.as_str().zip(key).is_some_and(|(text, key)| text.contains(key));
            if has_key || name == "authorization" {
                *value = mask.value(value.take());
            }
        }
        let Some(key) = key else { return };
        let mut open = vec![request];
        while let Some(value) = open.pop() {
            match value {
                Value::String(text) if text.as_str() == key => *text = mask.text(key),
                Value::Array(items) => open.extend(items),
                Value::Object(entries) => open.extend(entries.values_mut()),
                _ => {}
            }
        }
    }

    /// Checks an API key, which can be anywhere in the event.
    pub(super) fn check_event(&self, event: &Scope) -> Result<(), Rejection> {
        let Self::ApiKey { key, locator } = self else { return Ok(()) };
        require_equal(
            locator.evaluate(event).unwrap_or_default().as_str().unwrap_or_default(),
            key,
            None,
        )
    }
}
