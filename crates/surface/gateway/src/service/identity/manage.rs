//! Changes of identity data by clients.

use skep_protocol::access::{Permission, PermissionType, ResourceType};
use skep_protocol::{EntityType, IdentityIntent, IdentityRecord, Payload};

use super::Password;
use super::directory::claim_path;
use crate::error::{GatewayError, Result};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::command::FIRST_PARTITION;
use crate::service::{Gateway, Operation, Scope};

/// The operations on one entity type, and the resource type of their permissions.
#[derive(Clone, Copy)]
pub(crate) struct IdentityAccess {
    pub(crate) resource: ResourceType,
    pub(crate) create: Operation,
    pub(crate) get: Operation,
    pub(crate) search: Operation,
    /// Changes of members too.
    pub(crate) update: Operation,
    pub(crate) delete: Operation,
}

#[rustfmt::skip]
pub(crate) fn access_of(entity_type: EntityType) -> IdentityAccess {
    use Operation::*;
    let (resource, [create, get, search, update, delete]) = match entity_type {
        EntityType::User | EntityType::Profile | EntityType::Client | EntityType::Unspecified =>
            (ResourceType::User, [CreateUser, GetUser, SearchUsers, UpdateUser, DeleteUser]),
        EntityType::Group => (ResourceType::Group, [CreateGroup, GetGroup, SearchGroups, UpdateGroup, DeleteGroup]),
        EntityType::Role => (ResourceType::Role, [CreateRole, GetRole, SearchRoles, UpdateRole, DeleteRole]),
        EntityType::Tenant =>
            (ResourceType::Tenant, [CreateTenant, GetTenant, SearchTenants, UpdateTenant, DeleteTenant]),
        EntityType::MappingRule => (ResourceType::MappingRule,
            [CreateMappingRule, GetMappingRule, SearchMappingRules, UpdateMappingRule, DeleteMappingRule]),
        EntityType::Authorization => (ResourceType::Authorization,
            [CreateAuthorization, GetAuthorization, SearchAuthorizations, UpdateAuthorization, DeleteAuthorization]),
    };
    IdentityAccess { resource, create, get, search, update, delete }
}

impl IdentityAccess {
    /// The operation of a command.
    pub(crate) fn operation(self, intent: IdentityIntent) -> Operation {
        match intent {
            IdentityIntent::Create => self.create,
            IdentityIntent::Delete => self.delete,
            _ => self.update,
        }
    }

    fn permission(self, intent: IdentityIntent) -> Permission {
        let kind = match intent {
            IdentityIntent::Create => PermissionType::Create,
            IdentityIntent::Delete => PermissionType::Delete,
            _ => PermissionType::Update,
        };
        Permission(self.resource, kind)
    }
}

/// Checks a new or updated row, and puts its permission types in a canonical order.
pub(super) fn normalize(row: &mut IdentityRecord) -> Result<(), String> {
    row.permission_types.sort();
    row.permission_types.dedup();
    row.validate()?;
    match claim_path(&row.claim_name) {
        Some(Err(error)) => {
            Err(format!("Expected claimName to be a name or a JSONPath (RFC 9535), but: {error}"))
        }
        _ => Ok(()),
    }
}

impl Scope {
    /// Executes a command, and returns the row of its event. This gateway enforces the change from then on.
    pub(crate) async fn change_identity(
        &self,
        intent: IdentityIntent,
        mut row: IdentityRecord,
        password: Option<Password>,
    ) -> Result<IdentityRecord> {
        self.require(access_of(row.entity_type()).permission(intent), &row.id)?;
        if !matches!(intent, IdentityIntent::Delete | IdentityIntent::RemoveEntity) {
            normalize(&mut row).map_err(GatewayError::invalid)?;
        }
        let has_token = self.principal().is_some_and(|it| it.claims.is_some());
        row.allows_external = has_token || self.gateway().has_identity_provider();
        let options = self.gateway().identity_replica().options.get();
        if let Some(options) = options {
            row.excludes_stored_users = options.excludes_stored_users;
            row.excludes_clients = options.excludes_clients;
            row.excludes_token_groups = options.excludes_token_groups;
        }
        if intent == IdentityIntent::Create
            && row.entity_type() == EntityType::User
            && row.excludes_stored_users
        {
            let reason = "Expected to create a user, but with OIDC a stored user locks out the person of that name. \
                          Create the user at the identity provider, and assign roles to the username";
            return Err(GatewayError::forbidden(reason));
        }
        if intent == IdentityIntent::Delete && row.entity_type() == EntityType::User {
            // Boxed, because it calls this function.
            if let Some(profile) = Box::pin(self.delete_profile(&row.id)).await? {
                return Ok(profile);
            }
        }
        if let Some(password) = password {
            row.password_hash = password.hash().await?;
        }
        let event = self.execute(FIRST_PARTITION, 0, Payload::of_identity(intent, row)).await?;
        self.gateway().await_identity(event.position).await?;
        let row = event.payload.identity().map(|(_, row)| row.clone());
        row.ok_or_else(|| GatewayError::unexpected_response(intent.name()))
    }
}

impl Gateway {
    pub(crate) fn has_identity_provider(&self) -> bool {
        self.identity_replica().options.get().is_some_and(|it| it.has_identity_provider)
    }

    /// Whether an identity provider's claim replaces the stored group memberships.
    pub(crate) fn has_token_groups(&self) -> bool {
        self.identity_replica().options.get().is_some_and(|it| !it.excludes_token_groups)
    }

    pub(crate) fn excludes_stored_users(&self) -> bool {
        self.identity_replica().options.get().is_some_and(|it| it.excludes_stored_users)
    }

    /// Waits until this gateway's access checks see a log position of partition 1.
    pub(super) async fn await_identity(&self, position: u64) -> Result<()> {
        let replica = self.identity_replica();
        if replica.options.get().is_none() {
            return Ok(());
        }
        let refreshed = replica.refresh(self.node(), position, REQUEST_TIMEOUT_DEFAULT).await;
        refreshed.map_err(GatewayError::possibly_applied)
    }
}
