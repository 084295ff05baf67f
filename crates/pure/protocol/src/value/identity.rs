//! Identity data: users, groups, roles, mapping rules, tenants, their members, and authorizations.
//!
//! The seven value types share one record and one set of intents. [`Payload::identity`] reads any of them.

use std::fmt;

use crate::fields::{Field, Fields, See};
use crate::{Key, Payload};

crate::records! {
    /// The type of an identity entity, a member or an owner.
    pub enum EntityType: i32 {
        Unspecified = 0,
        User = 1,
        /// Only a member or an owner: clients are not stored.
        Client = 2,
        Group = 3,
        Role = 4,
        MappingRule = 5,
        Tenant = 6,
        Authorization = 7,
        /// The name of somebody who has logged in at an identity provider. It grants nothing.
        Profile = 8,
    }

    /// A salted password hash. `Debug` and exports never show it.
    #[prost(skip_debug)]
    #[no_export]
    pub struct PasswordHash {
        /// The PHC string; empty if there is none.
        pub phc: String = 1,
    }

    /// Intents of USER, GROUP, ROLE, MAPPING_RULE, TENANT and AUTHORIZATION, with the numbers of GROUP.
    pub enum IdentityIntent: u8 {
        Create = 0, Created = 1, Update = 2, Updated = 3, Delete = 4, Deleted = 5, AddEntity = 6,
        EntityAdded = 7, RemoveEntity = 8, EntityRemoved = 9,
    }

    /// An entity or a membership. Fields that its type does not have are empty.
    #[no_export]
    pub struct IdentityRecord {
        /// The type of the entity; of a membership, that of the group, role or tenant.
        pub entity_type: i32 = 1 [enum = EntityType],
        /// Its id. That of an authorization is its key in decimal.
        pub id: String = 2,
        /// The key that it got when it was created.
        pub key: Key = 3,
        /// The type of a membership's member, or of an authorization's owner.
        pub member_type: i32 = 4 [enum = EntityType],
        /// The id of that member or owner.
        pub member_id: String = 5,
        /// The display name.
        pub name: String = 6,
        /// Of a group, role or tenant. Of a profile: the login at the identity provider.
        pub description: String = 7,
        /// Of a user.
        pub email: String = 8,
        /// Of a user. If it is empty in an UPDATE, the password stays.
        pub password_hash: PasswordHash = 9,
        /// Of a mapping rule: a claim's name, or a JSONPath.
        pub claim_name: String = 10,
        /// Of a mapping rule.
        pub claim_value: String = 11,
        /// Of an authorization: the name of a `ResourceType`.
        pub resource_type: String = 12,
        /// Of an authorization: an id or `*`, unless it has a property.
        pub resource_id: String = 13,
        /// Of an authorization: the name of a `TaskProperty`.
        pub resource_property_name: String = 14,
        /// Of an authorization: names of `PermissionType`.
        pub permission_types: Vec<String> = 15,
        /// A user that a broker created itself. A token with the same username does not get its rights.
        pub is_local: bool = 16,
        /// In a command: the member or owner may be a user or group of an identity provider, which is not stored.
        pub allows_external: bool = 17,
        /// In the UPDATE of a user: the name stays.
        pub keeps_name: bool = 18,
        /// In the UPDATE of a user: the email address stays.
        pub keeps_email: bool = 19,
        /// In a command: a token with the name of a stored user is rejected.
        pub excludes_stored_users: bool = 20,
        /// In a command: no client can log in.
        pub excludes_clients: bool = 21,
        /// In a command: tokens name no groups, so only the stored members belong to a group.
        pub excludes_token_groups: bool = 22,
        /// In a command of a test server's reset: the last administrator may be removed.
        pub allows_no_administrator: bool = 23,
        /// Of a profile: the tenants that only the claims of the last login gave.
        pub tenant_ids: Vec<String> = 24,
    }

    /// Intents of IDENTITY_SETUP. SET_UP creates the first administrator for a client, BOOTSTRAP for a broker if there is
    /// none, and RESET for a broker in any case.
    pub enum IdentitySetupIntent: u8 {
        Initialize = 0, Initialized = 1, SetUp = 20, Bootstrap = 21, Reset = 22,
    }

    /// Value of IDENTITY_SETUP. Each change that it causes is an event of the entity's own value type.
    pub struct IdentitySetupRecord {
        /// INITIALIZE: the configured rows. INITIALIZED: those that are not applied again. Otherwise: one user.
        pub rows: Vec<IdentityRecord> = 1 [hidden],
        "rowCount" => Field::Number(self.rows.len() as u64),
        /// INITIALIZED: why rows were not applied.
        pub skipped: Vec<String> = 2,
        /// INITIALIZED: whether anybody has the role `admin`.
        pub has_administrator: bool = 3,
    }
}

impl EntityType {
    /// The types that can own an authorization.
    pub const OWNERS: [Self; 5] =
        [Self::User, Self::Client, Self::Group, Self::Role, Self::MappingRule];

    /// Its name in messages, and the name of its id.
    fn names(self) -> [&'static str; 2] {
        match self {
            Self::Unspecified => ["entity", "id"],
            Self::User => ["user", "username"],
            Self::Client => ["client", "clientId"],
            Self::Group => ["group", "groupId"],
            Self::Role => ["role", "roleId"],
            Self::MappingRule => ["mapping rule", "mappingRuleId"],
            Self::Tenant => ["tenant", "tenantId"],
            Self::Authorization => ["authorization", "authorizationKey"],
            Self::Profile => ["profile", "username"],
        }
    }

    /// The name in messages.
    #[must_use]
    pub fn noun(self) -> &'static str {
        self.names()[0]
    }

    /// The name of the field that holds its id.
    #[must_use]
    pub fn id_field(self) -> &'static str {
        self.names()[1]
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

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash")
    }
}

/// The primary key of a row of identity data: entity type and id, and for a membership member type and id.
pub type IdentityKey = (u8, String, u8, String);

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
            allows_no_administrator: false,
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
    Profile ProfileRecord,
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
            | $crate::Payload::Profile(..)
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
        let key_field = match entity_type {
            EntityType::User => "userKey",
            EntityType::Group => "groupKey",
            EntityType::Role => "roleKey",
            EntityType::Tenant => "tenantKey",
            EntityType::Profile => "profileKey",
            _ => "mappingRuleKey",
        };
        see(key_field, Field::Key(it.key));
        see(entity_type.id_field(), Field::Text(&it.id));
        see("name", Field::Text(&it.name));
        match entity_type {
            EntityType::User => see("email", Field::Text(&it.email)),
            EntityType::Profile => see("tenantIds", Field::Texts(&it.tenant_ids)),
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
}

#[cfg(test)]
mod tests {
    use super::*;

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
