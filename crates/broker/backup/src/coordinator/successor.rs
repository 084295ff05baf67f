//! Records a new incarnation in the backup store (ADR 39).

use std::sync::Arc;

use crate::coordinator::driver::DriverSettings;
use crate::format::record_start;
use crate::limits;

/// On the leader of partition 1, records the start of each incarnation that follows a restore or a forced
/// reconfiguration. Runs until it is dropped.
pub async fn record_starts(settings: Arc<DriverSettings>) {
    let mut recorded_ms = None;
    loop {
        tokio::time::sleep(limits::INCARNATION_RECORD_POLL).await;
        let cluster = settings.cluster.facts().filter(|it| it.follows_loss);
        let Some(started_ms) = cluster.map(|it| it.owner.lineage.started_ms) else { continue };
        if recorded_ms == Some(started_ms) || !(settings.local)().leads_first_partition {
            continue;
        }
        match record_start(&*settings.store, started_ms) {
            Ok(()) => recorded_ms = Some(started_ms),
            Err(error) => {
                tracing::warn!(%error, "cannot record this incarnation in the backup store; retrying");
                tokio::time::sleep(limits::INCARNATION_RECORD_RETRY).await;
            }
        }
    }
}
