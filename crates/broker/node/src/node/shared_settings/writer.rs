//! Claims the cluster's lineage in the backup store, and reports another copy of the cluster that writes it.

use std::io;

use skep_backup::Ownership;
use skep_broker_api::{METADATA_PARTITION, SettingsChange};

use super::{OwnBackupStore, Watcher};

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
            Ownership::Foreign(reason) => (None, Some(reason)),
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
        let claims =
            before.is_some() && rival.is_none() && (stored.is_none() || !self.has_claimed.get());
        self.findings.set_rival(rival.filter(|_| self.has_coordinator()));
        let next = if claims { self.random.next_u64() } else { return Ok(()) };
        if self.record(&config, SettingsChange::WriterToken { stored, next }).await.is_some() {
            own.cluster.write_token(&*own.store, next)?;
            self.has_claimed.set(true);
        }
        Ok(())
    }

    /// Without one, this broker's configuration may lack the newest token.
    fn has_coordinator(&self) -> bool {
        let cluster = self.node.upgrade().and_then(|it| it.cluster.clone());
        cluster.is_none_or(|it| it.view.leader(METADATA_PARTITION).is_some())
    }
}
