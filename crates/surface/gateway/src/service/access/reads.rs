//! Authorization of reads. Every query takes the caller's rights to its partition, which returns only permitted rows.
//!
//! Entities and statistics declare their rules in `skep_view::Access`, state queries in `Question::permissions`. A query
//! without a rule is denied.

use std::sync::Arc;

use skep_broker_api::read::{Restricted as RestrictedState, StateQuery};
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::permission;
use skep_view::{Access, Restricted as RestrictedView, ViewQuery};

use super::{Operation, Scope};
use crate::error::{GatewayError, Result};
use crate::limits::READ_RIGHTS_RECHECK_PAUSE;

impl Scope {
    /// The query for the view, restricted to the caller's rights.
    pub(super) fn restrict_view(&self, query: ViewQuery) -> Result<ViewQuery> {
        if self.rights.is_none() {
            return Ok(query);
        }
        let Some(rights) = self.restriction(query.access().ok_or_else(no_rule)?) else {
            return Ok(query);
        };
        let caller = self.call.caller();
        Ok(ViewQuery::Restricted(Box::new(RestrictedView {
            rights,
            question: Some(query),
            caller_id: caller.name().unwrap_or_default().to_owned(),
            is_client: caller.is_client(),
        })))
    }

    /// The query for the engine's state, restricted to the caller's rights.
    pub(super) fn restrict_state(&self, query: StateQuery) -> Result<StateQuery> {
        let Some(rights) = self.rights() else { return Ok(query) };
        let needed = query.permissions().ok_or_else(no_rule)?;
        if rights.covers_all(needed) {
            return Ok(query);
        }
        let restricted = RestrictedState { rights: rights.only(needed), question: Some(query) };
        Ok(StateQuery::Restricted(Box::new(restricted)))
    }

    /// The rights that limit reads under this rule; `None` if the caller may read every row.
    pub(in crate::service) fn restriction(&self, access: Access) -> Option<Rights> {
        let all = self.rights()?;
        let needed = access.permissions();
        let mut rights = all.only(&needed);
        for permission in &needed {
            rights.permissions.insert(*permission, all.ids(self.granting(*permission)).clone());
        }
        (!rights.covers_all(&needed)).then_some(rights)
    }

    /// The permission that grants a read in this operation. A command looks up its subject with its own permission.
    pub(in crate::service) fn granting(&self, read: Permission) -> Permission {
        match (self.operation, read) {
            (Operation::DeleteInstance, permission!(ProcessDefinition: ReadProcessInstance)) => {
                permission!(ProcessDefinition: DeleteProcessInstance)
            }
            (
                Operation::ResolveInstanceIncidents,
                permission!(ProcessDefinition: ReadProcessInstance),
            ) => {
                permission!(ProcessDefinition: UpdateProcessInstance)
            }
            (
                Operation::SearchStartableProcesses,
                permission!(ProcessDefinition: ReadProcessDefinition),
            ) => permission!(ProcessDefinition: CreateProcessInstance),
            (Operation::ChangeBatch, permission!(Batch: Read)) => permission!(Batch: Update),
            _ => read,
        }
    }

    /// The resources on which the caller has a permission.
    pub(in crate::service) fn ids(&self, permission: Permission) -> Ids {
        self.rights().map_or(Ids::All, |rights| rights.ids(permission).clone())
    }

    /// A scope for reads in which the caller has `permission` on exactly `ids`. Its tenants stay the same.
    pub(in crate::service) fn with_permission(&self, permission: Permission, ids: Ids) -> Self {
        let mut scope = self.clone();
        if let Some(rights) = &mut scope.rights {
            Arc::make_mut(rights).permissions.insert(permission, ids);
        }
        scope
    }

    /// A scope without rights to check, for connector state. No permission names its rows, so the caller is checked first.
    pub(in crate::service) fn for_connector_state(&self) -> Self {
        Self { rights: None, ..self.clone() }
    }

    /// A scope without rights to check, for exports. They read whole hierarchies, so the caller is checked first.
    pub(in crate::service) fn for_exports(&self) -> Self {
        Self { rights: None, ..self.clone() }
    }

    /// Whether the credentials have expired, or the caller has lost any right that this scope has.
    pub(crate) fn is_revoked(&self) -> bool {
        let Ok(current) = self.renewed() else { return true };
        let Some((before, now)) = self.rights().zip(current.rights()) else { return false };
        let is_kept = |(permission, ids): (&Permission, &Ids)| is_subset(ids, now.ids(*permission));
        !(Arc::ptr_eq(before, now)
            || (is_subset(&before.tenants, &now.tenants)
                && is_subset(&before.groups, &now.groups)
                && before.permissions.iter().all(is_kept)))
    }

    /// Resolves when [`Scope::is_revoked`]; never if the API is unprotected on purpose.
    pub(in crate::service) async fn revoked(&self) {
        let identity = self.rights().and_then(|_| self.gateway().identity().ok());
        let Some(mut changes) = identity.map(|it| it.changes()) else {
            while self.gateway().policy().keeps_protection {
                if self.is_revoked() {
                    return;
                }
                tokio::time::sleep(READ_RIGHTS_RECHECK_PAUSE).await;
            }
            return std::future::pending().await;
        };
        while !self.is_revoked() {
            tokio::select! {
                Ok(()) = changes.changed() => {}
                () = tokio::time::sleep(READ_RIGHTS_RECHECK_PAUSE) => {}
            }
        }
    }
}

/// The error for a read without its permission. It names no resource id, which the caller may not know.
pub(in crate::service) fn forbidden(permission: Permission) -> GatewayError {
    GatewayError::forbidden(permission.denial(None))
}

fn no_rule() -> GatewayError {
    GatewayError::forbidden("The query has no access rule, so it is denied; please report this bug")
}

fn is_subset(part: &Ids, whole: &Ids) -> bool {
    match (part, whole) {
        (Ids::None, _) | (_, Ids::All) => true,
        (Ids::Only(part), Ids::Only(whole)) => Arc::ptr_eq(part, whole) || part.is_subset(whole),
        (Ids::All, _) | (_, Ids::None) => false,
    }
}
