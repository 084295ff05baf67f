//! Commands on cluster variables.

use skep_broker_api::read::ClusterVariable;
use skep_protocol::limits::CLUSTER_VARIABLE_NAME_CHARS_MAX;
use skep_protocol::{
    ClusterVariableIntent, ClusterVariableRecord, DEFAULT_TENANT, EntityType, Payload, permission,
};

use super::FIRST_PARTITION;
use crate::error::{ErrorKind, GatewayError};
use crate::service::Scope;
use crate::service::validate::excerpt;

impl Scope {
    /// Creates, updates or deletes a variable, and returns it as stored.
    pub(crate) async fn change_cluster_variable(
        &self,
        intent: ClusterVariableIntent,
        record: ClusterVariableRecord,
    ) -> Result<ClusterVariable, GatewayError> {
        check_name(&record.name)?;
        if record.is_connector_state() {
            return Err(no_tenant(&record.tenant_id));
        }
        let tenant_id = &*record.tenant_id;
        if intent == ClusterVariableIntent::Create && !["", DEFAULT_TENANT].contains(&tenant_id) {
            self.require(permission!(ClusterVariable: Create), &record.name)?;
            self.require_tenant(tenant_id).await?;
        }
        match self
            .execute(FIRST_PARTITION, 0, Payload::ClusterVariable(intent, record))
            .await?
            .payload
        {
            Payload::ClusterVariable(_, record) => Ok(record.into()),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }

    /// Fails unless the tenant exists.
    pub(in crate::service) async fn require_tenant(&self, id: &str) -> Result<(), GatewayError> {
        let exists = self.gateway().with_directory(|it| it.get(EntityType::Tenant, id).is_some());
        exists.await?.then_some(()).ok_or_else(|| no_tenant(id))
    }
}

fn no_tenant(id: &str) -> GatewayError {
    let reason = format!("Expected a tenant '{}', but there is none: create it first", excerpt(id));
    GatewayError::new(ErrorKind::NotFound, reason)
}

fn check_name(name: &str) -> Result<(), GatewayError> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_~@.+-".contains(it);
    // Clients would remove a name of dots from the path.
    if !["", ".", ".."].contains(&name)
        && name.len() <= CLUSTER_VARIABLE_NAME_CHARS_MAX
        && name.chars().all(is_allowed)
    {
        return Ok(());
    }
    Err(GatewayError::invalid(format!(
        "Expected the name of a cluster variable to have 1 to {CLUSTER_VARIABLE_NAME_CHARS_MAX} ASCII letters, \
         digits and _~@.+-, but found '{}'",
        excerpt(name)
    )))
}
