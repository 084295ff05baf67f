//! The rows that the request bodies of the identity API stand for.

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use skep_protocol::{EntityType, IdentityRecord};
use skep_rest_model::identity::{
    AuthorizationRequest, ContainerUpdate, MappingRuleUpdate, NewGroup, NewMappingRule, NewRole,
    NewTenant, NewUser, UserUpdate,
};

use crate::error::{GatewayError, Result};
use crate::service::identity::Password;
use crate::service::validate::excerpt;

/// A row without entity type, with the password that a user gets. The row of an update has no id.
pub(super) type Draft = (IdentityRecord, Option<Password>);

pub(super) trait Request: DeserializeOwned + JsonSchema + Send + 'static {
    fn draft(self) -> Result<Draft>;
}

/// Implements [`Request`] for bodies whose fields are copied to the row.
macro_rules! copied {
    ($($name:ident { $($column:ident: $field:ident),* })*) => {$(
        impl Request for $name {
            fn draft(self) -> Result<Draft> {
                let row = IdentityRecord {
                    $($column: Option::<String>::from(self.$field).unwrap_or_default(),)*
                    ..IdentityRecord::default()
                };
                Ok((row, None))
            }
        }
    )*};
}

copied! {
    NewGroup { id: group_id, name: name, description: description }
    NewRole { id: role_id, name: name, description: description }
    NewTenant { id: tenant_id, name: name, description: description }
    ContainerUpdate { name: name, description: description }
    NewMappingRule { id: mapping_rule_id, name: name, claim_name: claim_name, claim_value: claim_value }
    MappingRuleUpdate { name: name, claim_name: claim_name, claim_value: claim_value }
}

pub(super) fn new_user(request: NewUser) -> Result<(IdentityRecord, Password)> {
    let user = IdentityRecord {
        name: request.name.unwrap_or_default(),
        email: request.email.unwrap_or_default(),
        ..IdentityRecord::entity(EntityType::User, &request.username)
    };
    Ok((user, Password::new(request.password)?))
}

impl Request for NewUser {
    fn draft(self) -> Result<Draft> {
        new_user(self).map(|(user, password)| (user, Some(password)))
    }
}

impl Request for UserUpdate {
    fn draft(self) -> Result<Draft> {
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

impl Request for AuthorizationRequest {
    fn draft(self) -> Result<Draft> {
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
