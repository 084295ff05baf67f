//! Detects earlier use of authentication in the identity data, on a node that runs without it.

use skep_protocol::EntityType;
use skep_protocol::access::ADMIN_USERNAME;

use super::directory::Directory;
use crate::error::ErrorKind;
use crate::limits::{IDENTITY_CHECK_PAUSE_MAX, IDENTITY_POLL_INTERVAL};
use crate::service::Gateway;

impl Gateway {
    /// Whether a broker has created the administrator, which it does only with authentication. Releases without the
    /// protection marker left this evidence. It waits for as long as partition 1 is unavailable.
    pub async fn has_generated_administrator(&self) -> bool {
        let is_local = |directory: &Directory| {
            directory.get(EntityType::User, ADMIN_USERNAME).is_some_and(|it| it.is_local)
        };
        self.inspect_directory(is_local).await == Some(true)
    }

    async fn inspect_directory<T>(&self, read: impl Fn(&Directory) -> T) -> Option<T> {
        let mut pause = IDENTITY_POLL_INTERVAL;
        loop {
            match self.with_directory(&read).await.map_err(|error| error.kind) {
                Ok(result) => return Some(result),
                Err(ErrorKind::Unavailable | ErrorKind::DeadlineExceeded) => {}
                // A leader of an earlier release has no identity data.
                Err(_) => return None,
            }
            tokio::time::sleep(pause).await;
            pause = IDENTITY_CHECK_PAUSE_MAX.min(pause * 2);
        }
    }

    /// Logs a warning if the data has users or authorizations, and returns whether it has. For a node without
    /// authentication, which has probably lost a setting. It waits for as long as partition 1 is unavailable.
    pub async fn warn_of_unused_identity(&self) -> bool {
        let count = |directory: &Directory| {
            [EntityType::User, EntityType::Authorization].map(|it| directory.all(it).count())
        };
        let Some([users, authorizations]) = self.inspect_directory(count).await else {
            return false;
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
