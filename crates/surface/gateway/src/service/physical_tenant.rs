//! Physical tenants, which Camunda isolates within one cluster. A cluster of Skep is the tenant `default`.

use super::validate::excerpt;
use crate::error::{GatewayError, Result};

pub(crate) const DEFAULT: &str = "default";

/// Fails unless a request names the default tenant, or none.
pub(crate) fn check(id: Option<&str>) -> Result<()> {
    let Some(id) = id.filter(|id| !["", DEFAULT].contains(id)) else { return Ok(()) };
    let reason = format!(
        "Expected the physical tenant '{DEFAULT}', which is the only one, but found '{}'; run a cluster for each \
         physical tenant, or use logical tenants (--multi-tenancy)",
        excerpt(id)
    );
    Err(GatewayError::not_found(reason))
}
