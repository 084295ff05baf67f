//! Checks that the transports make before, or besides, the rule of an operation.

use skep_protocol::access::{Ids, Permission};
use skep_protocol::permission;

use super::{Call, Operation, Scope};
use crate::error::{GatewayError, Result};
use crate::service::Gateway;

impl Call {
    /// Rejects an anonymous request to a protected API, before its body is read.
    pub(crate) async fn require_login(self) -> Result<()> {
        if self.authenticated.is_some() {
            return Ok(());
        }
        self.run(Operation::Anonymous, async |_| Ok(())).await
    }
}

impl Scope {
    /// Checks that the caller may see raw records, which have the data of every process and tenant.
    ///
    /// A caller who may update every tenant could join each of them, so this grants it nothing new.
    pub(crate) fn require_all_data(&self) -> Result<()> {
        self.require_on_all(permission!(ProcessDefinition: ReadProcessInstance))?;
        let has_hidden_tenants = self.rights().is_some_and(|rights| rights.tenants != Ids::All);
        if has_hidden_tenants || self.gateway().policy().has_tenants {
            self.require_on_all(permission!(Tenant: Update))?;
        }
        Ok(())
    }

    pub(in crate::service) fn require_on_all(&self, permission: Permission) -> Result<()> {
        if self.rights().is_none_or(|rights| *rights.ids(permission) == Ids::All) {
            return Ok(());
        }
        Err(GatewayError::forbidden(permission.denial(None)))
    }
}

impl Gateway {
    /// Whether the copy of the identity data is missing or too old, so that nobody can be authorized.
    pub(crate) fn is_identity_unavailable(&self) -> bool {
        self.identity().and_then(|identity| identity.password_hash("")).is_err()
    }
}
