//! Finds the user or client that a verified token names.

use std::ptr;

use serde_json::Value;

use super::claims::invalid_claim;
use crate::service::authentication::{Claim, ClaimMapping, Rejection};

/// A username or client id, without the provider's prefix.
#[derive(PartialEq, Eq)]
pub(super) struct Holder {
    pub(super) name: String,
    pub(super) is_client: bool,
}

impl Holder {
    /// `is_rfc_9068` says that the token has the type `at+jwt`.
    pub(super) fn of_access_token(
        mapping: &ClaimMapping,
        claims: &Value,
        is_rfc_9068: bool,
    ) -> Result<Self, Rejection> {
        if mapping.prefers_username
            && let Some(user) = Self::user(mapping, claims)?
        {
            return Ok(user);
        }
        let client_id = mapping.client_id.as_ref().map(|claim| text(claim, claims)).transpose()?;
        let client_id = client_id.flatten();
        if let Some(id) = client_id.filter(|id| !acts_for_user(id, claims, is_rfc_9068)) {
            return Ok(Self { name: id.to_owned(), is_client: true });
        }
        let missing_client = mapping.client_id.iter().filter(|_| client_id.is_none());
        Self::user(mapping, claims)?
            .ok_or_else(|| no_name(missing_client.chain([&mapping.username])))
    }

    /// The user of a console login. The access token names the user only if the ID token does not.
    pub(super) fn of_login(
        mapping: &ClaimMapping,
        id_claims: &Value,
        access_claims: &Value,
    ) -> Result<Self, Rejection> {
        match Self::user(mapping, id_claims)? {
            Some(user) => Ok(user),
            None => Self::user(mapping, access_claims)?.ok_or_else(|| no_name([&mapping.username])),
        }
    }

    fn user(mapping: &ClaimMapping, claims: &Value) -> Result<Option<Self>, Rejection> {
        let Some(name) = text(&mapping.username, claims)? else { return Ok(None) };
        // By address, because a JSONPath can select the claim too.
        let is_email = claims["email"].as_str().is_some_and(|email| ptr::eq(email, name));
        // Amazon Cognito sends a string.
        if is_email && (claims["email_verified"] == false || claims["email_verified"] == "false") {
            let message = "The username is an email address that is not verified: verify it at the OIDC provider";
            return Err(Rejection::new("unverified-email", message).advising(
                "Expected 'email_verified' not to be false, or another --oidc-username-claim",
            ));
        }
        Ok(Some(Self { name: name.to_owned(), is_client: false }))
    }
}

/// Whether the client id only names the application through which a user has logged in.
fn acts_for_user(client_id: &str, claims: &Value, is_rfc_9068: bool) -> bool {
    // Auth0 appends `@clients`.
    let subject = claims["sub"].as_str().map(|it| it.strip_suffix("@clients").unwrap_or(it));
    // Before `auth_time`, which Amazon Cognito gives to clients too.
    if subject.is_some_and(|it| it == client_id || claims["client_id"] == it) {
        return false;
    }
    // Old versions of Keycloak write 0 for a service account.
    let has_logged_in = claims["auth_time"].as_f64().is_some_and(|time| time > 0.0);
    has_logged_in || (is_rfc_9068 && subject.is_some() && !is_keycloak_service_account(claims))
}

/// The `sub` of such an account is a UUID, also in a token of the type `at+jwt`.
fn is_keycloak_service_account(claims: &Value) -> bool {
    let username = claims["preferred_username"].as_str().unwrap_or_default();
    claims["typ"] == "Bearer"
        && (username.starts_with("service-account-") || claims["clientHost"].is_string())
}

fn text<'a>(claim: &Claim, claims: &'a Value) -> Result<Option<&'a str>, Rejection> {
    match claim.select(claims)[..] {
        [] => Ok(None),
        [Value::String(text)] => Ok(Some(text)),
        _ => Err(invalid_claim(claim, "one string")),
    }
}

fn no_name<'a>(expected: impl IntoIterator<Item = &'a Claim>) -> Rejection {
    let names: Vec<&str> = expected.into_iter().map(|claim| claim.name.as_str()).collect();
    Rejection::new("no-name", "The token names neither a user nor a client").advising(format!(
        "Expected one of the claims {names:?} (--oidc-username-claim, --oidc-client-id-claim)"
    ))
}
