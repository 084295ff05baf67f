//! Claims the cluster's lineage in the backup store, and reports another copy of the cluster that writes it.

use std::io;

use skep_backup::Ownership;
use skep_backup::limits::WRITER_TOKEN_CACHED;
use skep_broker_api::{METADATA_PARTITION, SettingsChange};
use tokio::time::Instant;

use super::{OwnBackupStore, Watcher};
use crate::limits::WRITER_ESTABLISHED;

/// How far this process has come with replacing the fencing token.
#[derive(Clone, Copy, Default)]
pub(super) enum Claim {
    #[default]
    None,
    /// The cluster configuration has this token, and the store not yet.
    Recorded(u64),
    /// The store got it at this time.
    Written(Instant),
}

impl Watcher {
    pub(super) async fn compare_writer(&self, own: &OwnBackupStore) -> io::Result<()> {
        let checkpoint = || self.node.upgrade()?.local_state().leaders_checkpoint();
        let before = checkpoint();
        let ownership = own.cluster.ownership(&*own.store, &checkpoint)?;
        let Some(config) = self.node.upgrade().and_then(|it| it.current_config()) else {
            return Ok(());
        };
        let (stored, rival) = match ownership {
            Ownership::Unsupported => return Ok(()),
            Ownership::Unclaimed => (None, None),
            Ownership::Own(token) => (Some(token), None),
            // The copy of a running machine has just started. It yields, because its claim is the younger one.
            Ownership::Foreign(_) if before.is_some() && self.is_established(own) => {
                tracing::warn!(
                    "a copy of this cluster has claimed its backup store, and is refused; give it a store of its own"
                );
                (None, None)
            }
            Ownership::Foreign(reason) => {
                self.claim.set(Claim::None);
                (None, Some(reason))
            }
            Ownership::Overtaken(reason) => {
                let Some(node) = self.node.upgrade() else { return Ok(()) };
                if node.confirmed_here(1).await.is_none() || checkpoint() != before {
                    return Ok(());
                }
                drop(node);
                self.record(&config, SettingsChange::NoWriter).await;
                (None, Some(reason))
            }
        };
        let claims = before.is_some()
            && rival.is_none()
            && (stored.is_none() || !matches!(self.claim.get(), Claim::Written(_)));
        self.findings.set_rival(rival.filter(|_| self.has_coordinator()));
        let next = match self.claim.get() {
            _ if !claims => return Ok(()),
            // A store that cannot be written must not change the configuration with every attempt.
            Claim::Recorded(token) if config.settings.writer_tokens.contains(&token) => token,
            _ => {
                let next = self.random.next_u64();
                if self
                    .record(&config, SettingsChange::WriterToken { stored, next })
                    .await
                    .is_none()
                {
                    return Ok(());
                }
                next
            }
        };
        self.claim.set(Claim::Recorded(next));
        own.cluster
            .write_token(&*own.store, next)
            .map(|()| self.claim.set(Claim::Written(Instant::now())))
    }

    /// Whether this process has been the writer for longer than a rival takes to notice a new token.
    fn is_established(&self, own: &OwnBackupStore) -> bool {
        let age = if own.folder.is_some() {
            WRITER_ESTABLISHED
        } else {
            WRITER_ESTABLISHED + WRITER_TOKEN_CACHED
        };
        matches!(self.claim.get(), Claim::Written(at) if at.elapsed() >= age)
    }

    /// Without one, this broker's configuration may lack the newest token.
    fn has_coordinator(&self) -> bool {
        let cluster = self.node.upgrade().and_then(|it| it.cluster.clone());
        cluster.is_none_or(|it| it.view.leader(METADATA_PARTITION).is_some())
    }
}
