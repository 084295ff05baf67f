//! The caller's rights, so that the console offers only the actions that would succeed, and the names of other people.

use skep_protocol::access::{Ids, Rights, WILDCARD};
use skep_rest_model::console::{self, GrantedIds, PeopleQuery};

use crate::error::Result;
use crate::json::Json;
use crate::service::Scope;
use crate::transport::http::OptionalBody;

fn granted(ids: &Ids) -> GrantedIds {
    match ids {
        Ids::None => GrantedIds::Only(Vec::new()),
        Ids::Only(ids) => GrantedIds::Only(ids.iter().cloned().collect()),
        Ids::All => GrantedIds::All(WILDCARD.to_owned()),
    }
}

pub(super) async fn rights(scope: Scope) -> Result<Json> {
    let rights = scope.rights().cloned().unwrap_or_else(|| Rights::unrestricted().into());
    let permissions = rights.permissions.iter();
    Ok(Json::of(&console::Rights {
        tenants: granted(&rights.tenants),
        groups: granted(&rights.groups),
        permissions: permissions.map(|(it, ids)| (it.to_string(), granted(ids))).collect(),
        has_identity_provider: scope.gateway().has_identity_provider(),
        stores_users: !scope.gateway().excludes_stored_users(),
    }))
}

pub(super) async fn people(
    scope: Scope,
    OptionalBody(query): OptionalBody<PeopleQuery>,
) -> Result<Json> {
    Ok(Json::of(&scope.people(query).await?))
}
