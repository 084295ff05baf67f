//! The identity data of a cluster as a graph. Camunda and Skep have the same API for it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Map, Value};
use skep_protocol::DEFAULT_TENANT;
use skep_terminal::failure::Failure;

/// The roles that every cluster defines itself.
const DEFAULT_ROLES: [&str; 6] =
    ["admin", "readonly-admin", "task-worker", "connectors", "app-integrations", "rpa"];

/// All but the unreserved characters, whose encoded forms some servers reject.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// In the order of creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Tenant,
    Role,
    Group,
    MappingRule,
    User,
    Client,
    Variable,
    Listener,
}

impl Kind {
    /// Its name on the command line, its collection, and its id field.
    pub(super) fn names(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Tenant => ("tenant", "tenants", "tenantId"),
            Self::Role => ("role", "roles", "roleId"),
            Self::Group => ("group", "groups", "groupId"),
            Self::MappingRule => ("mapping-rule", "mapping-rules", "mappingRuleId"),
            Self::User => ("user", "users", "username"),
            Self::Client => ("client", "clients", "clientId"),
            Self::Variable => ("cluster-variable", "cluster-variables", "name"),
            Self::Listener => ("global-listener", "global-task-listeners", "id"),
        }
    }

    fn fields(self) -> &'static [&'static str] {
        match self {
            Self::Tenant | Self::Role | Self::Group => &["name", "description"],
            Self::MappingRule => &["name", "claimName", "claimValue"],
            Self::User => &["name", "email"],
            Self::Client => &[],
            Self::Variable => &["name", "tenantId", "value", "isTruncated", "kind", "metadata"],
            Self::Listener => &["type", "eventTypes", "retries", "afterNonGlobal", "priority"],
        }
    }

    fn members(self) -> &'static [Self] {
        match self {
            Self::Group => &[Self::User, Self::Client, Self::MappingRule],
            Self::Role => &[Self::User, Self::Client, Self::MappingRule, Self::Group],
            Self::Tenant => &[Self::User, Self::Client, Self::MappingRule, Self::Group, Self::Role],
            _ => &[],
        }
    }

    /// Its name as the owner of an authorization.
    pub(super) fn owner_type(self) -> String {
        self.names().0.replace('-', "_").to_uppercase()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Entity {
    pub(super) kind: Kind,
    /// That of a tenant's cluster variable is `TENANT/NAME`.
    pub(super) id: String,
}

pub(super) fn encoded(segment: &str) -> String {
    utf8_percent_encode(segment, ESCAPED).to_string()
}

impl Entity {
    pub(super) fn path(&self) -> String {
        format!("/{}/{}", self.kind.names().1, encoded(&self.id))
    }

    pub(super) fn is_built_in(&self) -> bool {
        match self.kind {
            Kind::Role => DEFAULT_ROLES.contains(&self.id.as_str()),
            Kind::Tenant => self.id == DEFAULT_TENANT,
            _ => false,
        }
    }

    pub(super) fn is_admin(&self) -> bool {
        self.kind == Kind::Role && self.id == "admin"
    }
}

impl fmt::Display for Entity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind.names().0, self.id)
    }
}

/// An owner, a resource type, a resource id, and a resource property.
pub(super) type Grant = (Entity, String, String, String);

#[derive(Default)]
pub(super) struct Directory {
    /// With the fields that are not empty.
    pub(super) entities: BTreeMap<Entity, Map<String, Value>>,
    /// A member and its container.
    pub(super) memberships: BTreeSet<(Entity, Entity)>,
    pub(super) permissions: BTreeMap<Grant, BTreeSet<String>>,
}

fn text(row: &Value, field: &str) -> String {
    row[field].as_str().unwrap_or_default().to_owned()
}

fn is_default(field: &str, value: &Value) -> bool {
    value.is_null()
        || value.as_str() == Some("")
        || value.as_bool() == Some(false)
        || value.as_object().is_some_and(Map::is_empty)
        || field == "kind" && value.as_str() == Some("JSON")
}

impl Directory {
    /// `search` returns all results at a path.
    pub(super) fn read(
        search: &mut dyn FnMut(&str) -> Result<Vec<Value>, Failure>,
    ) -> Result<Self, Failure> {
        let mut directory = Self::default();
        for kind in [
            Kind::Tenant,
            Kind::Role,
            Kind::Group,
            Kind::MappingRule,
            Kind::User,
            Kind::Variable,
            Kind::Listener,
        ] {
            let (_, collection, id_field) = kind.names();
            let query = if kind == Kind::Variable { "?truncateValues=false" } else { "" };
            for row in search(&format!("/v2/{collection}/search{query}"))? {
                let mut entity = Entity { kind, id: text(&row, id_field) };
                let fields = kind.fields().iter().filter(|it| !is_default(it, &row[**it]));
                let mut fields: Map<String, Value> =
                    fields.map(|it| ((*it).to_owned(), row[*it].clone())).collect();
                if kind == Kind::Variable && row["scope"] == "TENANT" {
                    entity.id = format!("{}/{}", text(&row, "tenantId"), entity.id);
                } else {
                    fields.remove("tenantId");
                }
                for member_kind in kind.members() {
                    let (_, members, id_field) = member_kind.names();
                    for member in search(&format!("/v2{}/{members}/search", entity.path()))? {
                        let member = Entity { kind: *member_kind, id: text(&member, id_field) };
                        directory.memberships.insert((member, entity.clone()));
                    }
                }
                directory.entities.insert(entity, fields);
            }
        }
        for row in search("/v2/authorizations/search")? {
            let mut kinds = Kind::Tenant.members().iter().copied();
            // An owner of the type UNSPECIFIED is nobody.
            let Some(kind) = kinds.find(|it| it.owner_type() == text(&row, "ownerType")) else {
                continue;
            };
            let owner = Entity { kind, id: text(&row, "ownerId") };
            let [resource_type, id, property] =
                ["resourceType", "resourceId", "resourcePropertyName"].map(|it| text(&row, it));
            let permissions = row["permissionTypes"].as_array().into_iter().flatten();
            let entry = directory.permissions.entry((owner, resource_type, id, property));
            entry.or_default().extend(permissions.filter_map(Value::as_str).map(str::to_owned));
        }
        Ok(directory)
    }

    /// The permissions of a grant that `other` lacks.
    pub(super) fn permissions_beyond(&self, other: &Self, grant: &Grant) -> Vec<String> {
        let theirs = other.permissions.get(grant);
        let own = self.permissions.get(grant).into_iter().flatten();
        own.filter(|it| !theirs.is_some_and(|theirs| theirs.contains(*it))).cloned().collect()
    }
}
