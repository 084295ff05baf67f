//! Identity data in memory, with the built-in rows, indexed for resolving rights.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use serde_json::Value;
use serde_json_path::JsonPath;
use skep_broker_api::read::IdentityPage;
use skep_protocol::access::{
    Ids, Permission, PermissionType, ResourceType, WILDCARD, built_in_rows, is_revocable,
};
use skep_protocol::{EntityType, IdentityRecord, Key};

use crate::limits::CLAIM_PATH_FILTERS_MAX;

/// An entity by type and id. It need not be stored.
pub(crate) type Ref = (EntityType, String);

/// Resource ids by permission.
pub(super) type Permissions = BTreeMap<Permission, Ids>;

pub(crate) struct Directory {
    entities: BTreeMap<Ref, Arc<IdentityRecord>>,
    members: BTreeMap<Ref, BTreeSet<Ref>>,
    /// The inverse of `members`.
    containers: BTreeMap<Ref, BTreeSet<Ref>>,
    owners: BTreeMap<Ref, Owner>,
    /// The parsed claim names that are JSONPaths, by mapping rule.
    claim_paths: BTreeMap<String, JsonPath>,
    /// The role `admin` has had a member.
    pub(super) is_set_up: bool,
}

#[derive(Default)]
struct Owner {
    authorizations: BTreeMap<Key, Arc<IdentityRecord>>,
    /// Their union, built on first use and shared by all principals that reach this owner.
    permissions: OnceLock<Permissions>,
}

/// The remedy for the most common invalid JSONPath.
pub(crate) const CLAIM_PATH_HINT: &str = "Put a name with a hyphen or another symbol in brackets, as in $.resource_access['order-app'].roles";

/// The JSONPath of a claim name; `None` for a plain name.
pub(super) fn claim_path(claim_name: &str) -> Option<Result<JsonPath, String>> {
    let parse = || {
        if claim_name.matches(['(', '?']).count() > CLAIM_PATH_FILTERS_MAX {
            return Err(format!(
                "it has more than {CLAIM_PATH_FILTERS_MAX} filters and parentheses"
            ));
        }
        JsonPath::parse(claim_name).map_err(|error| format!("{error}. {CLAIM_PATH_HINT}"))
    };
    claim_name.starts_with('$').then(parse)
}

/// The permissions of an authorization, and the id that it adds to them. Names of a later release grant nothing.
pub(super) fn grants(row: &IdentityRecord) -> impl Iterator<Item = (Permission, &str)> {
    let resource = ResourceType::from_name(&row.resource_type);
    // The ids of USER_TASK are property names, so no resource id may get among them.
    let is_by_property = resource == Some(ResourceType::UserTask) && row.resource_id != WILDCARD;
    let id = if is_by_property { &row.resource_property_name } else { &row.resource_id };
    row.permission_types.iter().filter(|_| !id.is_empty()).filter_map(move |name| {
        Some((Permission(resource?, PermissionType::from_name(name)?), id.as_str()))
    })
}

fn entity_of(row: &IdentityRecord) -> Ref {
    (row.entity_type(), row.id.clone())
}

fn member_of(row: &IdentityRecord) -> Ref {
    (row.member_type(), row.member_id.clone())
}

fn unlink(links: &mut BTreeMap<Ref, BTreeSet<Ref>>, from: &Ref, to: &Ref) {
    if links.get_mut(from).is_some_and(|set| set.remove(to) && set.is_empty()) {
        links.remove(from);
    }
}

impl Directory {
    /// The built-in rows alone.
    pub(super) fn new() -> Self {
        let mut directory = Self {
            entities: BTreeMap::new(),
            members: BTreeMap::new(),
            containers: BTreeMap::new(),
            owners: BTreeMap::new(),
            claim_paths: BTreeMap::new(),
            is_set_up: false,
        };
        built_in_rows().into_iter().for_each(|row| directory.insert(row));
        directory
    }

    pub(super) fn apply(&mut self, page: IdentityPage) {
        // The row of a built-in membership is a tombstone.
        for row in page.removed {
            if is_revocable(&row) { self.insert(row) } else { self.remove(&row) }
        }
        for row in page.rows {
            if is_revocable(&row) { self.remove(&row) } else { self.insert(row) }
        }
        self.is_set_up = page.is_set_up;
    }

    fn insert(&mut self, row: IdentityRecord) {
        let (entity, member) = (entity_of(&row), member_of(&row));
        if row.is_membership() {
            self.members.entry(entity.clone()).or_default().insert(member.clone());
            self.containers.entry(member).or_default().insert(entity);
            return;
        }
        self.remove(&row);
        let row = Arc::new(row);
        if entity.0 == EntityType::Authorization {
            let owner = self.owners.entry(member).or_default();
            owner.authorizations.insert(row.key, row.clone());
            owner.permissions.take();
        }
        if let Some(Ok(path)) = claim_path(&row.claim_name) {
            self.claim_paths.insert(row.id.clone(), path);
        }
        self.entities.insert(entity, row);
    }

    fn remove(&mut self, row: &IdentityRecord) {
        let entity = entity_of(row);
        if row.is_membership() {
            unlink(&mut self.members, &entity, &member_of(row));
            return unlink(&mut self.containers, &member_of(row), &entity);
        }
        let Some(old) = self.entities.remove(&entity) else { return };
        if entity.0 == EntityType::MappingRule {
            self.claim_paths.remove(&old.id);
        }
        if let Some(owner) = self.owners.get_mut(&member_of(&old)) {
            owner.authorizations.remove(&old.key);
            owner.permissions.take();
            if owner.authorizations.is_empty() {
                self.owners.remove(&member_of(&old));
            }
        }
    }

    pub(crate) fn get(&self, entity_type: EntityType, id: &str) -> Option<&Arc<IdentityRecord>> {
        self.entities.get(&(entity_type, id.to_owned()))
    }

    /// Every entity, authorization and membership.
    pub(super) fn rows(&self) -> impl Iterator<Item = IdentityRecord> {
        let memberships = self.members.iter().flat_map(|((kind, id), members)| {
            members.iter().map(|it| IdentityRecord::entity(*kind, id).with_member(it.0, &it.1))
        });
        self.entities.values().map(|row| (**row).clone()).chain(memberships)
    }

    /// The stored entities of a type.
    pub(crate) fn all(&self, of: EntityType) -> impl Iterator<Item = &Arc<IdentityRecord>> {
        let rows = self.entities.range((of, String::new())..).map(|(_, row)| row);
        rows.take_while(move |row| row.entity_type() == of)
    }

    pub(crate) fn members(&self, container: &Ref) -> impl Iterator<Item = &Ref> + use<'_> {
        self.members.get(container).into_iter().flatten()
    }

    /// The groups, roles and tenants that have this direct member.
    pub(crate) fn containers(&self, member: &Ref) -> impl Iterator<Item = &Ref> + use<'_> {
        self.containers.get(member).into_iter().flatten()
    }

    /// The users and clients that are members or owners.
    pub(super) fn principals(&self) -> BTreeSet<&Ref> {
        let known = self.containers.keys().chain(self.owners.keys());
        known.filter(|it| matches!(it.0, EntityType::User | EntityType::Client)).collect()
    }

    pub(crate) fn authorizations(
        &self,
        owner: &Ref,
    ) -> impl Iterator<Item = &Arc<IdentityRecord>> + use<'_> {
        self.owners.get(owner).into_iter().flat_map(|it| it.authorizations.values())
    }

    /// The union of an owner's authorizations.
    pub(super) fn permissions(&self, owner: &Ref) -> Option<&Permissions> {
        let owner = self.owners.get(owner)?;
        Some(owner.permissions.get_or_init(|| {
            let mut all: BTreeMap<Permission, Vec<&str>> = BTreeMap::new();
            for (permission, id) in owner.authorizations.values().flat_map(|row| grants(row)) {
                all.entry(permission).or_default().push(id);
            }
            let union = |ids: Vec<&str>| {
                if ids.contains(&WILDCARD) { Ids::All } else { ids.into_iter().collect() }
            };
            all.into_iter().map(|(permission, ids)| (permission, union(ids))).collect()
        }))
    }

    /// The ids of the mapping rules that match a token's claims.
    pub(super) fn matching_rules(&self, claims: &Value) -> Vec<String> {
        let is_match = |rule: &&Arc<IdentityRecord>| {
            let has_value = |claim: &Value| claim_has(claim, &rule.claim_value);
            match self.claim_paths.get(&rule.id) {
                Some(path) => path.query(claims).all().into_iter().any(has_value),
                None => claims.get(&rule.claim_name).is_some_and(has_value),
            }
        };
        self.all(EntityType::MappingRule).filter(is_match).map(|rule| rule.id.clone()).collect()
    }
}

/// Whether a claim is this value, or a list that has it.
fn claim_has(claim: &Value, wanted: &str) -> bool {
    let is_wanted = |value: &Value| match value {
        Value::String(text) => text == wanted,
        Value::Bool(flag) => wanted.parse() == Ok(*flag),
        Value::Number(number) => wanted.parse::<serde_json::Number>().is_ok_and(|it| it == *number),
        _ => false,
    };
    claim.as_array().map_or_else(|| is_wanted(claim), |items| items.iter().any(is_wanted))
}
