//! Explains a permission check: the authorizations that allow it, or what is missing.

use skep_protocol::access::{Permission, PermissionType, ResourceType, WILDCARD};
use skep_protocol::{EntityType, Key, permission};

use super::directory::{Directory, Ref, grants};
use super::resolve::Memberships;
use crate::error::Result;
use crate::limits::EXPLAINED_ITEMS_MAX;
use crate::service::access::Principal;
use crate::service::validate::excerpt;
use crate::service::{AccessPolicy, Scope, validate};

/// Whether a user or client has a permission on a resource.
pub(crate) struct PermissionQuery {
    pub(crate) id: String,
    pub(crate) is_client: bool,
    /// The groups that its token would name.
    pub(crate) groups: Option<Vec<String>>,
    /// `TYPE:PERMISSION`, or a permission type that only one resource type has.
    pub(crate) permission: String,
    pub(crate) resource_id: String,
    pub(crate) tenant_id: Option<String>,
}

pub(crate) struct Explanation {
    pub(crate) is_allowed: bool,
    pub(crate) permission: Permission,
    /// The authorizations that `reasons` names.
    pub(crate) authorization_keys: Vec<Key>,
    pub(crate) reasons: Vec<String>,
}

fn parse_permission(text: &str) -> Result<Permission> {
    let name = text.to_ascii_uppercase().replace('-', "_");
    let is_named = |it: &Permission| it.1.name() == name || it.to_string() == name;
    let found: Vec<Permission> = Permission::all().filter(is_named).collect();
    let names = |all: &mut dyn Iterator<Item = Permission>| {
        all.map(|it| it.to_string()).collect::<Vec<_>>().join(", ")
    };
    let resource = ResourceType::from_name(name.split(':').next().unwrap_or_default());
    let expected = match (found.as_slice(), resource) {
        ([only], _) => return Ok(*only),
        ([], Some(of)) => {
            format!("one of {}", names(&mut Permission::all().filter(|it| it.0 == of)))
        }
        ([], None) => format!(
            "a permission such as {} or {}",
            PermissionType::CreateProcessInstance.name(),
            permission!(Resource: Create)
        ),
        _ => format!("one of {}", names(&mut found.iter().copied())),
    };
    Err(validate::mismatch(expected, text))
}

fn named((entity_type, id): &Ref) -> String {
    format!("{} '{id}'", entity_type.noun())
}

/// The first items, and how many more there are.
fn listed(items: impl Iterator<Item = String>) -> String {
    let mut items: Vec<String> = items.collect();
    if items.len() > EXPLAINED_ITEMS_MAX {
        let more = items.split_off(EXPLAINED_ITEMS_MAX).len();
        items.push(format!("{more} more"));
    }
    if items.is_empty() { "none".to_owned() } else { items.join(", ") }
}

impl Scope {
    /// Anybody may ask about themselves. Other questions need AUTHORIZATION READ.
    pub(crate) async fn explain_permission(&self, query: PermissionQuery) -> Result<Explanation> {
        let is_asked = |it: &&std::sync::Arc<Principal>| {
            (&it.id, it.is_client, &None) == (&query.id, query.is_client, &query.groups)
        };
        let principal = match self.principal().filter(is_asked) {
            Some(caller) => caller.as_ref().clone(),
            None => {
                self.require(permission!(Authorization: Read), WILDCARD)?;
                let (id, groups) = (query.id.clone(), query.groups.clone());
                Principal { id, is_client: query.is_client, groups, ..Principal::default() }
            }
        };
        let (permission, policy) = (parse_permission(&query.permission)?, self.gateway().policy());
        let read = |it: &Directory| explain(it, policy, &principal, permission, &query);
        self.gateway().with_directory(read).await
    }
}

fn explain(
    directory: &Directory,
    policy: AccessPolicy,
    principal: &Principal,
    permission: Permission,
    query: &PermissionQuery,
) -> Explanation {
    let memberships = Memberships::of(principal, directory);
    let path =
        |to: &Ref| memberships.path(to).into_iter().map(named).collect::<Vec<_>>().join(" > ");
    let (mut allowing, mut other_ids) = (Vec::new(), Vec::new());
    for owner in memberships.all() {
        for row in directory.authorizations(owner) {
            match grants(row).find(|(it, _)| *it == permission) {
                Some((_, id)) if id == WILDCARD || id == query.resource_id => {
                    allowing.push((row.key, id, owner));
                }
                Some((_, id)) => other_ids.push(id),
                None => {}
            }
        }
    }
    let mut reasons = Vec::new();
    let more = allowing.split_off(allowing.len().min(EXPLAINED_ITEMS_MAX)).len();
    for (key, id, owner) in &allowing {
        reasons.push(format!("authorization {key} grants {permission} on '{id}': {}", path(owner)));
    }
    reasons.extend((more > 0).then(|| format!("{more} more authorizations grant it")));

    let kind = if principal.is_client { EntityType::Client } else { EntityType::User };
    let who = named(&(kind, excerpt(&principal.id)));
    if allowing.is_empty() {
        let id = excerpt(&query.resource_id);
        let ids = if id == WILDCARD { "'*'".to_owned() } else { format!("'{id}' or '*'") };
        reasons.push(format!("no authorization grants {permission} on {ids} to {who}"));
        let others = memberships.all().filter(|it| ![kind, EntityType::Tenant].contains(&it.0));
        reasons.push(format!("its groups, roles and mapping rules: {}", listed(others.map(named))));
        if !other_ids.is_empty() {
            let ids = listed(other_ids.iter().map(|id| format!("'{id}'")));
            reasons.push(format!("it has this permission only on {ids}"));
        }
        let is_stored = principal.is_client || directory.get(kind, &principal.id).is_some();
        if !is_stored && principal.claims.is_none() {
            reasons.push(format!("{who} is not a stored user; a token's claims may add rights"));
        }
    }
    let mut is_allowed = !allowing.is_empty() || !policy.authorizes;
    if !policy.authorizes {
        reasons.insert(0, "authorization checks are off, so everything is allowed".to_owned());
    }

    let tenants = || listed(memberships.ids(EntityType::Tenant).map(|id| format!("'{id}'")));
    match query.tenant_id.as_ref().map(|id| (EntityType::Tenant, excerpt(id))) {
        Some(tenant) if memberships.all().any(|it| *it == tenant) => {
            reasons.push(format!("it is a member of the tenant: {}", path(&tenant)));
        }
        Some(tenant) => {
            is_allowed &= !policy.has_tenants;
            let unchecked = if policy.has_tenants { "" } else { " (multi-tenancy is off)" };
            let (tenant, tenants) = (named(&tenant), tenants());
            reasons
                .push(format!("{who} is no member of {tenant}{unchecked}; its tenants: {tenants}"));
        }
        None if policy.has_tenants => reasons.push(format!("its tenants: {}", tenants())),
        None => {}
    }
    let authorization_keys = allowing.iter().map(|(key, ..)| *key).collect();
    Explanation { is_allowed, permission, authorization_keys, reasons }
}
