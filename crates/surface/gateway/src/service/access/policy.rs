//! Which checks a gateway makes, and where it gets the rights of a principal.

use std::sync::Arc;

use skep_protocol::access::Rights;
use tokio::sync::watch;

use super::Principal;
use crate::error::Result;

/// The checks of a gateway. By default there are none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AccessPolicy {
    /// Requests need credentials. The other checks require this one.
    pub authenticates: bool,
    /// Operations need an authorization.
    pub authorizes: bool,
    /// Tenants other than the default one can be used, by their members.
    pub has_tenants: bool,
    /// The metrics endpoints need no credentials.
    pub has_open_metrics: bool,
    /// The checks that are off were not turned off explicitly. If the cluster has run with them, requests are refused.
    pub keeps_protection: bool,
}

/// A gateway's copy of the cluster's users, groups, roles, tenants and authorizations.
///
/// The methods fail with UNAVAILABLE while the copy is missing or too old.
pub(crate) trait IdentitySource: Send + Sync {
    /// The current rights of a principal. A check that the policy leaves out restricts nothing.
    fn rights(&self, principal: &Arc<Principal>) -> Result<Arc<Rights>>;

    /// The password hash of a stored user, as a PHC string.
    fn password_hash(&self, username: &str) -> Result<Option<Arc<str>>>;

    /// Notifies when the copy changes or becomes too old.
    fn changes(&self) -> watch::Receiver<()>;
}
