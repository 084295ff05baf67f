//! The latest incarnation that a backup store has seen (ADR 39).
//!
//! Keys and export positions continue from an incarnation's start. A restore has to begin above every earlier restore, also
//! if that one's clock was ahead. Backups name the start of their incarnation; until it has one, an incarnation notes its
//! start in the newest backup of the store.

use std::io;
use std::sync::Arc;

use serde::Deserialize;

use crate::backup::driver::DriverSettings;
use crate::backup::{BackupId, BackupStore, Listing, MANIFEST, REQUEST};
use crate::incarnation::Lineage;
use crate::limits;

/// Name of the file in a backup that holds the start of a later incarnation, in epoch milliseconds.
pub const SUCCESSOR: &str = "successor.txt";

/// The fields that a manifest and a request have in common.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Dates {
    created_at_ms: i64,
    lineage: Option<Lineage>,
}

/// `None` for a file that is missing or damaged: it must not prevent the restore of another backup.
fn read<T: for<'a> Deserialize<'a>>(
    listing: &dyn Listing,
    id: BackupId,
    name: &str,
) -> io::Result<Option<T>> {
    Ok(listing.get(id, name)?.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
}

/// The latest start in a store, and its newest completed backup.
fn scan(store: &dyn BackupStore) -> io::Result<(i64, Option<BackupId>)> {
    let (listing, mut latest_ms, mut newest) = (store.listing(None)?, 0, None);
    for id in listing.ids()? {
        let manifest: Option<Dates> = read(&*listing, id, MANIFEST)?;
        let lineage = match manifest.and_then(|it| it.lineage) {
            None => read::<Dates>(&*listing, id, REQUEST)?.and_then(|it| it.lineage),
            lineage => lineage,
        };
        let successor_ms = read(&*listing, id, SUCCESSOR)?.unwrap_or(0);
        latest_ms = latest_ms.max(successor_ms).max(lineage.map_or(0, |it| it.started_ms));
        newest = newest.max(manifest.map(|it| (it.created_at_ms, id)));
    }
    Ok((latest_ms, newest.map(|(_, id)| id)))
}

/// The start of the latest incarnation that has used this store, in epoch milliseconds; 0 if there is none.
pub(super) fn latest_start_ms(store: &dyn BackupStore) -> io::Result<i64> {
    scan(store).map(|(latest_ms, _)| latest_ms)
}

fn record(store: &dyn BackupStore, started_ms: i64) -> io::Result<()> {
    match scan(store)? {
        (latest_ms, Some(id)) if latest_ms < started_ms => {
            store.put(id, SUCCESSOR, format!("{started_ms}\n").as_bytes())
        }
        _ => Ok(()),
    }
}

/// On the leader of partition 1, records the start of each incarnation that follows a loss. Runs until it is dropped.
pub(crate) async fn record_starts(settings: Arc<DriverSettings>) {
    let mut recorded_ms = None;
    loop {
        tokio::time::sleep(limits::INCARNATION_RECORD_POLL).await;
        let cluster = settings.cluster.facts().filter(|it| it.follows_loss);
        let Some(started_ms) = cluster.map(|it| it.owner.lineage.started_ms) else { continue };
        if recorded_ms == Some(started_ms) || !(settings.local)().leads_first_partition {
            continue;
        }
        match record(&*settings.store, started_ms) {
            Ok(()) => recorded_ms = Some(started_ms),
            Err(error) => {
                tracing::warn!(%error, "cannot record this incarnation in the backup store; retrying");
                tokio::time::sleep(limits::INCARNATION_RECORD_RETRY).await;
            }
        }
    }
}
