//! The request bodies of the identity API, and the rows that they stand for.

use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use skep_protocol::{EntityType, IdentityRecord};

use crate::error::GatewayError;
use crate::service::identity::Password;
use crate::service::validate::excerpt;

/// A row without entity type, with the password that a user gets. The row of an update has no id.
pub(super) type Draft = (IdentityRecord, Option<Password>);

pub(super) trait Request: DeserializeOwned + JsonSchema + Send + 'static {
    fn draft(self) -> Result<Draft, GatewayError>;
}

/// Declares bodies whose fields are copied to the row.
macro_rules! requests {
    ($($name:ident { $($field:ident $json:literal),* ; $($optional:ident)* })*) => {$(
        #[derive(Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        pub(super) struct $name {
            $(#[serde(rename = $json)] $field: String,)*
            $($optional: Option<String>,)*
        }

        impl Request for $name {
            fn draft(self) -> Result<Draft, GatewayError> {
                let row = IdentityRecord {
                    $($field: self.$field,)*
                    $($optional: self.$optional.unwrap_or_default(),)*
                    ..IdentityRecord::default()
                };
                Ok((row, None))
            }
        }
    )*};
}

requests! {
    NewGroup { id "groupId", name "name"; description }
    NewRole { id "roleId", name "name"; description }
    NewTenant { id "tenantId", name "name"; description }
    ContainerUpdate { name "name"; description }
    NewMappingRule { id "mappingRuleId", name "name", claim_name "claimName", claim_value "claimValue"; }
    MappingRuleUpdate { name "name", claim_name "claimName", claim_value "claimValue"; }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewUser {
    username: String,
    password: String,
    name: Option<String>,
    email: Option<String>,
}

impl NewUser {
    pub(super) fn into_user(self) -> Result<(IdentityRecord, Password), GatewayError> {
        let user = IdentityRecord {
            name: self.name.unwrap_or_default(),
            email: self.email.unwrap_or_default(),
            ..IdentityRecord::entity(EntityType::User, &self.username)
        };
        Ok((user, Password::new(self.password)?))
    }
}

impl Request for NewUser {
    fn draft(self) -> Result<Draft, GatewayError> {
        self.into_user().map(|(user, password)| (user, Some(password)))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct UserUpdate {
    /// Unchanged if it is absent or blank.
    password: Option<String>,
    /// Unchanged if it is absent.
    name: Option<String>,
    /// Unchanged if it is absent.
    email: Option<String>,
}

impl Request for UserUpdate {
    fn draft(self) -> Result<Draft, GatewayError> {
        let row = IdentityRecord {
            keeps_name: self.name.is_none(),
            keeps_email: self.email.is_none(),
            name: self.name.unwrap_or_default(),
            email: self.email.unwrap_or_default(),
            ..IdentityRecord::default()
        };
        let password = self.password.filter(|it| !it.trim().is_empty());
        Ok((row, password.map(Password::new).transpose()?))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct AuthorizationRequest {
    owner_id: String,
    /// `USER`, `CLIENT`, `GROUP`, `ROLE` or `MAPPING_RULE`.
    owner_type: String,
    resource_type: String,
    /// An id, or `*` for all.
    resource_id: Option<String>,
    /// For `USER_TASK`, instead of `resourceId`: `assignee`, `candidateUsers` or `candidateGroups`.
    resource_property_name: Option<String>,
    permission_types: Vec<String>,
}

impl Request for AuthorizationRequest {
    fn draft(self) -> Result<Draft, GatewayError> {
        let is_named = |it: &EntityType| it.name().eq_ignore_ascii_case(&self.owner_type);
        let owner_type = EntityType::OWNERS.into_iter().find(is_named).ok_or_else(|| {
            GatewayError::invalid(format!(
                "Expected an ownerType of [{}], but found '{}'",
                EntityType::OWNERS.map(EntityType::name).join(", "),
                excerpt(&self.owner_type)
            ))
        })?;
        let row = IdentityRecord {
            resource_type: self.resource_type.to_ascii_uppercase(),
            resource_id: self.resource_id.unwrap_or_default(),
            resource_property_name: self.resource_property_name.unwrap_or_default(),
            permission_types: self
                .permission_types
                .iter()
                .map(|it| it.to_ascii_uppercase())
                .collect(),
            ..IdentityRecord::default()
        };
        Ok((row.with_member(owner_type, &self.owner_id), None))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct PermissionCheck {
    /// The user; or set `clientId`.
    pub(super) username: Option<String>,
    pub(super) client_id: Option<String>,
    /// The groups that its token would name, instead of its stored ones.
    pub(super) groups: Option<Vec<String>>,
    /// Such as `CREATE_PROCESS_INSTANCE` or `RESOURCE:CREATE`.
    pub(super) permission: String,
    /// By default `*`. For `USER_TASK`, the name of a property.
    pub(super) resource_id: Option<String>,
    /// Also check the membership in this tenant.
    pub(super) tenant_id: Option<String>,
}
