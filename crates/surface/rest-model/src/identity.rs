//! Users, groups, roles, mapping rules, tenants and authorizations.

use std::collections::BTreeMap;

use crate::search::SearchResult;
use crate::{Key, external};

requests! {
    pub struct NewGroup {
        pub group_id: String,
        pub name: String,
        pub description: Option<String>,
    }

    pub struct NewRole {
        pub role_id: String,
        pub name: String,
        pub description: Option<String>,
    }

    pub struct NewTenant {
        pub tenant_id: String,
        pub name: String,
        pub description: Option<String>,
    }

    pub struct ContainerUpdate {
        pub name: String,
        pub description: Option<String>,
    }

    pub struct NewMappingRule {
        pub mapping_rule_id: String,
        pub name: String,
        pub claim_name: String,
        pub claim_value: String,
    }

    pub struct MappingRuleUpdate {
        pub name: String,
        pub claim_name: String,
        pub claim_value: String,
    }

    pub struct NewUser {
        pub username: String,
        pub password: String,
        pub name: Option<String>,
        pub email: Option<String>,
    }

    pub struct UserUpdate {
        /// Unchanged if it is absent or blank.
        pub password: Option<String>,
        /// Unchanged if it is absent.
        pub name: Option<String>,
        /// Unchanged if it is absent.
        pub email: Option<String>,
    }

    pub struct AuthorizationRequest {
        pub owner_id: String,
        /// `USER`, `CLIENT`, `GROUP`, `ROLE` or `MAPPING_RULE`.
        pub owner_type: String,
        pub resource_type: String,
        /// An id, or `*` for all.
        pub resource_id: Option<String>,
        /// For `USER_TASK`, instead of `resourceId`: `assignee`, `candidateUsers` or `candidateGroups`.
        pub resource_property_name: Option<String>,
        pub permission_types: Vec<String>,
    }

    pub struct PermissionCheck {
        /// The user; or set `clientId`.
        pub username: Option<String>,
        pub client_id: Option<String>,
        /// The groups that its token would name, instead of its stored ones.
        pub groups: Option<Vec<String>>,
        /// Such as `CREATE_PROCESS_INSTANCE` or `RESOURCE:CREATE`.
        pub permission: String,
        /// By default `*`. For `USER_TASK`, the name of a property.
        pub resource_id: Option<String>,
        /// Also check the membership in this tenant.
        pub tenant_id: Option<String>,
    }
}

responses! {
    pub struct User {
        pub username: String,
        pub name: Option<String>,
        pub email: Option<String>,
    }

    pub struct Group {
        pub group_id: String,
        pub name: String,
        pub description: Option<String>,
    }

    pub struct Role {
        pub role_id: String,
        pub name: String,
        pub description: Option<String>,
    }

    pub struct Tenant {
        pub tenant_id: String,
        pub name: String,
        pub description: Option<String>,
    }

    pub struct MappingRule {
        pub mapping_rule_id: String,
        pub name: String,
        pub claim_name: String,
        pub claim_value: String,
    }

    pub struct Authorization {
        #[schemars(with = "Key")]
        pub authorization_key: String,
        pub owner_id: String,
        #[schemars(with = "external::OwnerType")]
        pub owner_type: String,
        #[schemars(with = "external::ResourceType")]
        pub resource_type: String,
        pub resource_id: Option<String>,
        pub resource_property_name: Option<String>,
        #[schemars(with = "Vec<external::PermissionType>")]
        pub permission_types: Vec<String>,
    }

    pub struct CreatedAuthorization {
        #[schemars(with = "Key")]
        pub authorization_key: String,
    }

    pub struct UserMember {
        pub username: String,
    }

    pub struct ClientMember {
        pub client_id: String,
    }

    pub struct GroupMember {
        pub group_id: String,
    }

    pub struct OwnAuthorizations<R: Default = Authorization> {
        #[serde(flatten)]
        pub found: SearchResult<R>,
        pub authorizations_enabled: bool,
    }

    pub struct PermissionDecision {
        pub allowed: bool,
        pub permission: String,
        pub authorization_keys: Vec<Key>,
        pub reasons: Vec<String>,
    }

    pub struct Caller<T: Default = Tenant> {
        pub username: String,
        pub display_name: String,
        pub email: Option<String>,
        pub authorized_components: Vec<String>,
        pub tenants: Vec<T>,
        pub groups: Vec<String>,
        pub roles: Vec<String>,
        pub sales_plan_type: Option<String>,
        pub c8_links: BTreeMap<String, String>,
        pub can_logout: bool,
    }

    /// The one tenant of the anonymous caller.
    pub struct DefaultTenant {
        pub name: String,
        pub tenant_id: String,
        pub description: Option<String>,
    }
}
