//! The warning of a node that serves protected data without authentication.

use skep_protocol::EntityType;

use super::directory::Directory;
use crate::error::ErrorKind;
use crate::limits::{IDENTITY_CHECK_PAUSE_MAX, IDENTITY_POLL_INTERVAL};
use crate::service::Gateway;

impl Gateway {
    /// Logs a warning if the data has users or authorizations, and returns whether it has. For a node without
    /// authentication, which has probably lost a setting. It waits for as long as partition 1 is unavailable.
    pub async fn warn_of_unused_identity(&self) -> bool {
        let count = |directory: &Directory| {
            [EntityType::User, EntityType::Authorization].map(|it| directory.all(it).count())
        };
        let mut pause = IDENTITY_POLL_INTERVAL;
        let [users, authorizations] = loop {
            match self.with_directory(count).await.map_err(|error| error.kind) {
                Ok(counts) => break counts,
                Err(ErrorKind::Unavailable | ErrorKind::DeadlineExceeded) => {}
                // A leader of an earlier release has no identity data.
                Err(_) => return false,
            }
            tokio::time::sleep(pause).await;
            pause = IDENTITY_CHECK_PAUSE_MAX.min(pause * 2);
        };
        let [_, built_in] = count(&Directory::new());
        let authorizations = authorizations.saturating_sub(built_in);
        let has_any = users + authorizations > 0;
        if has_any {
            tracing::warn!(
                users,
                authorizations,
                "the data has users or authorizations, but authentication is off: anyone who reaches this node has \
                 full access. Set --auth to enforce them"
            );
        }
        has_any
    }
}
