//! Maps the claims of a verified token to a principal.

use serde_json::Value;

use super::Holder;
use crate::service::access::Principal;
use crate::service::authentication::{
    Authenticator, Claim, ClaimMapping, OidcProvider, Rejection, check_name, millis,
};

impl Authenticator {
    pub(super) fn principal(
        &self,
        provider: &OidcProvider,
        holder: &Holder,
        claims: Value,
        exp_ms: i64,
    ) -> Result<Principal, Rejection> {
        let mapping = &provider.claims;
        let (name, is_client) = (&holder.name, holder.is_client);
        check_name(name)?;
        let id = format!("{}{name}", mapping.name_prefix);
        check_name(&id)?;
        let excludes_stored_user = !is_client && !mapping.links_stored_users;
        if excludes_stored_user && self.password_hash(&id)?.is_some() {
            let message = "The token's username belongs to a stored user";
            return Err(Rejection::new("stored-user", message).advising(
                "The token would get that user's rights. If the provider's users are the same people, set \
                 --oidc-link-stored-users; otherwise set --oidc-name-prefix",
            ));
        }
        let groups = mapping.groups.as_ref().map(|it| groups(it, &mapping.name_prefix, &claims));
        let groups = groups.transpose()?;
        if let Some(mistake) = mistake(mapping, &claims, is_client)
            && self.0.log_limit.admit(mistake).is_some()
        {
            tracing::warn!(provider = provider.id, "{mistake}");
        }
        Ok(Principal {
            id,
            is_client,
            groups,
            excludes_stored_user,
            claims: Some(claims),
            expires_ms: Some(exp_ms.saturating_add(millis(provider.clock_skew))),
            ..Principal::default()
        })
    }
}

fn group_values<'a>(claim: &Claim, claims: &'a Value) -> impl Iterator<Item = &'a Value> + use<'a> {
    claim.select(claims).into_iter().flat_map(|value| match value {
        Value::Array(values) => values.as_slice(),
        value => std::slice::from_ref(value),
    })
}

fn groups(claim: &Claim, prefix: &str, claims: &Value) -> Result<Vec<String>, Rejection> {
    let groups = group_values(claim, claims).map(|it| Some(format!("{prefix}{}", it.as_str()?)));
    groups.collect::<Option<_>>().ok_or_else(|| invalid_claim(claim, "a list of strings"))
}

pub(super) fn invalid_claim(claim: &Claim, expected: &str) -> Rejection {
    Rejection::new("invalid-claim", "A claim of the token has the wrong type")
        .advising(format!("Expected the claim '{}' to be {expected}", claim.name))
}

/// A known misconfiguration that leaves a valid token with fewer rights than intended.
fn mistake(mapping: &ClaimMapping, claims: &Value, is_client: bool) -> Option<&'static str> {
    let names_application =
        mapping.client_id.as_ref().is_some_and(|it| ["azp", "appid"].contains(&it.name.as_str()));
    if is_client && names_application && claims.get("scp").is_some() {
        return Some(
            "a user's token counts as a client's, because Entra ID puts azp or appid into both; set \
             --oidc-prefer-username-claim, with a username claim that only users have",
        );
    }
    let claim = mapping.groups.as_ref()?;
    if claims["_claim_names"].get("groups").is_some() || claims.get("hasgroups").is_some() {
        return Some(
            "a token lacks its groups, because Entra ID leaves them out beyond 200; emit only the groups \
             assigned to the application, or use app roles",
        );
    }
    let is_path = |group: &Value| group.as_str().is_some_and(|it| it.starts_with('/'));
    group_values(claim, claims).any(is_path).then_some(
        "a token's groups start with a slash, which no group id does; in Keycloak's group mapper, turn off \
         'Full group path'",
    )
}
