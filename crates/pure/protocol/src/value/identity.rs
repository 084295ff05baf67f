//! Identity data: users, groups, roles, mapping rules, tenants, their members, and authorizations.
//!
//! The six value types share one record and one set of intents. [`Payload::identity`] reads any of them.

use std::fmt;

use crate::fields::{Field, Fields, See};
use crate::{IdentityIntent, Key, Payload};

/// The type of an identity entity, a member or an owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum EntityType {
    Unspecified = 0,
    User = 1,
    /// Only a member or an owner: clients are not stored.
    Client = 2,
    Group = 3,
    Role = 4,
    MappingRule = 5,
    Tenant = 6,
    Authorization = 7,
}

impl EntityType {
    /// The types that can own an authorization.
    pub const OWNERS: [Self; 5] =
        [Self::User, Self::Client, Self::Group, Self::Role, Self::MappingRule];

    /// Its name in records, in messages, and the name of its id.
    fn names(self) -> [&'static str; 3] {
        match self {
            Self::Unspecified => ["UNSPECIFIED", "entity", "id"],
            Self::User => ["USER", "user", "username"],
            Self::Client => ["CLIENT", "client", "clientId"],
            Self::Group => ["GROUP", "group", "groupId"],
            Self::Role => ["ROLE", "role", "roleId"],
            Self::MappingRule => ["MAPPING_RULE", "mapping rule", "mappingRuleId"],
            Self::Tenant => ["TENANT", "tenant", "tenantId"],
            Self::Authorization => ["AUTHORIZATION", "authorization", "authorizationKey"],
        }
    }

    /// The name in the API and in records.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.names()[0]
    }

    /// The name in messages.
    #[must_use]
    pub fn noun(self) -> &'static str {
        self.names()[1]
    }

    /// The name of the field that holds its id.
    #[must_use]
    pub fn id_field(self) -> &'static str {
        self.names()[2]
    }

    /// The types of its members.
    #[must_use]
    pub fn member_types(self) -> &'static [Self] {
        match self {
            Self::Group => &[Self::User, Self::Client, Self::MappingRule],
            Self::Role => &[Self::User, Self::Client, Self::MappingRule, Self::Group],
            Self::Tenant => &[Self::User, Self::Client, Self::MappingRule, Self::Group, Self::Role],
            _ => &[],
        }
    }
}

/// A salted password hash. `Debug` and exports never show it.
#[derive(Clone, PartialEq, Eq, prost::Message)]
#[prost(skip_debug)]
pub struct PasswordHash {
    /// The PHC string; empty if there is none.
    #[prost(string, tag = "1")]
    pub phc: String,
}

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash")
    }
}

/// The primary key of a row of identity data: entity type and id, and for a membership member type and id.
pub type IdentityKey = (u8, String, u8, String);

/// An entity or a membership. Fields that its type does not have are empty.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct IdentityRecord {
    /// The type of the entity; of a membership, that of the group, role or tenant.
    #[prost(enumeration = "EntityType", tag = "1")]
    pub entity_type: i32,
    /// Its id. That of an authorization is its key in decimal.
    #[prost(string, tag = "2")]
    pub id: String,
    /// The key that it got when it was created.
    #[prost(uint64, tag = "3")]
    pub key: Key,
    /// The type of a membership's member, or of an authorization's owner.
    #[prost(enumeration = "EntityType", tag = "4")]
    pub member_type: i32,
    /// The id of that member or owner.
    #[prost(string, tag = "5")]
    pub member_id: String,
    /// The display name.
    #[prost(string, tag = "6")]
    pub name: String,
    /// Of a group, role or tenant.
    #[prost(string, tag = "7")]
    pub description: String,
    /// Of a user.
    #[prost(string, tag = "8")]
    pub email: String,
    /// Of a user. If it is empty in an UPDATE, the password stays.
    #[prost(message, required, tag = "9")]
    pub password_hash: PasswordHash,
    /// Of a mapping rule: a claim's name, or a JSONPath.
    #[prost(string, tag = "10")]
    pub claim_name: String,
    /// Of a mapping rule.
    #[prost(string, tag = "11")]
    pub claim_value: String,
    /// Of an authorization: the name of a `ResourceType`.
    #[prost(string, tag = "12")]
    pub resource_type: String,
    /// Of an authorization: an id or `*`, unless it has a property.
    #[prost(string, tag = "13")]
    pub resource_id: String,
    /// Of an authorization: the name of a `TaskProperty`.
    #[prost(string, tag = "14")]
    pub resource_property_name: String,
    /// Of an authorization: names of `PermissionType`.
    #[prost(string, repeated, tag = "15")]
    pub permission_types: Vec<String>,
    /// A user that a broker created itself. A token with the same username does not get its rights.
    #[prost(bool, tag = "16")]
    pub is_local: bool,
    /// In a command: the member or owner may be a user or group of an identity provider, which is not stored.
    #[prost(bool, tag = "17")]
    pub allows_external: bool,
    /// In the UPDATE of a user: the name stays.
    #[prost(bool, tag = "18")]
    pub keeps_name: bool,
    /// In the UPDATE of a user: the email address stays.
    #[prost(bool, tag = "19")]
    pub keeps_email: bool,
    /// In a command: a token with the name of a stored user is rejected.
    #[prost(bool, tag = "20")]
    pub excludes_stored_users: bool,
    /// In a command: no client can log in.
    #[prost(bool, tag = "21")]
    pub excludes_clients: bool,
    /// In a command: tokens name no groups, so only the stored members belong to a group.
    #[prost(bool, tag = "22")]
    pub excludes_token_groups: bool,
}

impl IdentityRecord {
    /// An entity with nothing but its id.
    #[must_use]
    pub fn entity(entity_type: EntityType, id: &str) -> Self {
        Self { entity_type: entity_type.into(), id: id.to_owned(), ..Self::default() }
    }

    /// The same with a member, or an owner.
    #[must_use]
    pub fn with_member(self, member_type: EntityType, member_id: &str) -> Self {
        Self { member_type: member_type.into(), member_id: member_id.to_owned(), ..self }
    }

    /// The same without the fields that only commands have.
    #[must_use]
    pub fn without_command_fields(self) -> Self {
        Self {
            allows_external: false,
            keeps_name: false,
            keeps_email: false,
            excludes_stored_users: false,
            excludes_clients: false,
            excludes_token_groups: false,
            ..self
        }
    }

    /// Whether it is a membership and not an entity.
    #[must_use]
    pub fn is_membership(&self) -> bool {
        self.member_type != 0 && self.entity_type() != EntityType::Authorization
    }

    /// Its primary key.
    #[must_use]
    pub fn row_key(&self) -> IdentityKey {
        let (entity_type, id) = (self.entity_type() as u8, self.id.clone());
        if self.is_membership() {
            (entity_type, id, self.member_type() as u8, self.member_id.clone())
        } else {
            (entity_type, id, 0, String::new())
        }
    }

    /// The record with only the fields of this primary key.
    #[must_use]
    pub fn of_row_key((entity_type, id, member_type, member_id): IdentityKey) -> Self {
        let (entity_type, member_type) = (entity_type.into(), member_type.into());
        Self { entity_type, id, member_type, member_id, ..Self::default() }
    }
}

/// An [`IdentityRecord`] as the value of one value type, which decides the names of its exported fields.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct IdentityValue<const TYPE: i32> {
    /// The entity or membership.
    #[prost(message, required, tag = "1")]
    pub record: IdentityRecord,
}

macro_rules! identity_values {
    ($($variant:ident $value:ident,)*) => {
        $(
            #[doc = concat!("Value of [`Payload::", stringify!($variant), "`].")]
            pub type $value = Box<IdentityValue<{ EntityType::$variant as i32 }>>;
        )*

        impl Payload {
            /// The intent and record, if this is about identity data.
            #[must_use]
            pub fn identity(&self) -> Option<(IdentityIntent, &IdentityRecord)> {
                match self {
                    $(Self::$variant(intent, value) => Some((*intent, &value.record)),)*
                    _ => None,
                }
            }

            /// The payload whose value type is the record's entity type; USER for a type that has none.
            #[must_use]
            pub fn of_identity(intent: IdentityIntent, record: IdentityRecord) -> Self {
                match record.entity_type() {
                    $(EntityType::$variant => Self::$variant(intent, Box::new(IdentityValue { record })),)*
                    EntityType::Unspecified | EntityType::Client => {
                        Self::User(intent, Box::new(IdentityValue { record }))
                    }
                }
            }
        }
    };
}

identity_values! {
    User UserRecord,
    Group GroupRecord,
    Role RoleRecord,
    MappingRule MappingRuleRecord,
    Tenant TenantRecord,
    Authorization AuthorizationRecord,
}

/// A pattern for the payloads that [`Payload::identity`](crate::Payload::identity) reads.
#[macro_export]
macro_rules! identity_payload {
    () => {
        $crate::Payload::User(..)
            | $crate::Payload::Group(..)
            | $crate::Payload::Role(..)
            | $crate::Payload::MappingRule(..)
            | $crate::Payload::Tenant(..)
            | $crate::Payload::Authorization(..)
    };
}

impl<const TYPE: i32> Fields for IdentityValue<TYPE> {
    fn visit<'a>(&'a self, see: &mut See<'a, '_>) {
        let (entity_type, it) = (EntityType::try_from(TYPE).unwrap_or_default(), &self.record);
        if entity_type == EntityType::Authorization {
            see("authorizationKey", Field::Key(it.id.parse().unwrap_or_default()));
            see("ownerId", Field::Text(&it.member_id));
            see("ownerType", Field::Text(it.member_type().name()));
            see("resourceType", Field::Text(&it.resource_type));
            see("resourceId", Field::Text(&it.resource_id));
            see("resourcePropertyName", Field::Text(&it.resource_property_name));
            return see("permissionTypes", Field::Texts(&it.permission_types));
        }
        see(entity_type.id_field(), Field::Text(&it.id));
        see("name", Field::Text(&it.name));
        match entity_type {
            EntityType::User => see("email", Field::Text(&it.email)),
            EntityType::MappingRule => {
                see("claimName", Field::Text(&it.claim_name));
                see("claimValue", Field::Text(&it.claim_value));
            }
            _ => {
                see("description", Field::Text(&it.description));
                see("entityId", Field::Text(&it.member_id));
                see("entityType", Field::Text(it.member_type().name()));
            }
        }
    }

    fn visit_own<'a>(&'a self, _: &mut See<'a, '_>) {}
}

/// Value of IDENTITY_SETUP. Each change that it causes is an event of the entity's own value type.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct IdentitySetupRecord {
    /// INITIALIZE: the configured rows. INITIALIZED: those that are not applied again. Otherwise: one user.
    #[prost(message, repeated, tag = "1")]
    pub rows: Vec<IdentityRecord>,
    /// INITIALIZED: why rows were not applied.
    #[prost(string, repeated, tag = "2")]
    pub skipped: Vec<String>,
    /// INITIALIZED: whether anybody has the role `admin`.
    #[prost(bool, tag = "3")]
    pub has_administrator: bool,
}

impl Fields for IdentitySetupRecord {
    fn visit<'a>(&'a self, see: &mut See<'a, '_>) {
        see("rowCount", Field::Number(self.rows.len() as u64));
        see("skipped", Field::Texts(&self.skipped));
        see("hasAdministrator", Field::Flag(self.has_administrator));
    }

    fn visit_own<'a>(&'a self, _: &mut See<'a, '_>) {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::IdentitySetupIntent;

    #[test]
    fn neither_fields_nor_debug_output_show_a_password_hash() {
        let password_hash = PasswordHash { phc: "$argon2id$secret".to_owned() };
        let user =
            IdentityRecord { password_hash, ..IdentityRecord::entity(EntityType::User, "ada") };
        let setup = IdentitySetupRecord { rows: vec![user.clone()], ..Default::default() };
        for payload in [
            Payload::of_identity(IdentityIntent::Created, user),
            Payload::IdentitySetup(IdentitySetupIntent::Initialize, setup),
        ] {
            let shown = format!("{payload:?} {:?}", payload.fields());
            assert!(shown.contains("ada") && !shown.contains("argon2"), "{shown}");
        }
    }
}
