//! Authorization of a deletion of history. The engine cannot check it: only the view knows an ended instance.

use serde::Deserialize;
use skep_protocol::access::{Ids, Permission};
use skep_protocol::permission;

use crate::error::{ErrorKind, GatewayError};
use crate::service::Scope;

const DELETE: Permission = permission!(ProcessDefinition: DeleteProcessInstance);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Instance {
    process_definition_id: String,
    tenant_id: String,
}

impl Scope {
    /// Checks the caller's rights against the row of the instance. Without a row, only an unrestricted caller passes.
    pub(super) fn authorize_deletion(
        &self,
        key: i64,
        row: &Result<String, GatewayError>,
    ) -> Result<(), GatewayError> {
        let Some(rights) = self.rights() else { return Ok(()) };
        if rights.tenants == Ids::All && *rights.ids(DELETE) == Ids::All {
            return Ok(());
        }
        let instance: Option<Instance> = match row {
            Ok(json) => serde_json::from_str(json).ok(),
            Err(error) if error.kind == ErrorKind::NotFound => None,
            Err(error) => return Err(error.clone()),
        };
        match instance.filter(|it| rights.has_tenant(&it.tenant_id)) {
            Some(it) if rights.allows(DELETE, &it.process_definition_id) => Ok(()),
            Some(_) => Err(GatewayError::new(ErrorKind::Forbidden, DELETE.denial(None))),
            None => Err(GatewayError::new(
                ErrorKind::NotFound,
                format!(
                    "Expected to delete process instance '{key}', but no such process instance was found"
                ),
            )),
        }
    }
}
