//! The latest incarnation that a backup store has seen (ADR 39).
//!
//! Keys and export positions are derived from an incarnation's start time. A restore has to start after every earlier
//! restore, even one whose clock was ahead. Each backup records the start of its incarnation. Until it has a backup, an
//! incarnation writes its start into the newest backup of the store.

use std::io;

use serde::Deserialize;
use skep_broker_api::{BackupId, BackupStore, Lineage, Listing, MANIFEST, REQUEST, SUCCESSOR};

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
pub(crate) fn latest_start_ms(store: &dyn BackupStore) -> io::Result<i64> {
    scan(store).map(|(latest_ms, _)| latest_ms)
}

pub(crate) fn record_start(store: &dyn BackupStore, started_ms: i64) -> io::Result<()> {
    match scan(store)? {
        (latest_ms, Some(id)) if latest_ms < started_ms => {
            store.put(id, SUCCESSOR, format!("{started_ms}\n").as_bytes())
        }
        _ => Ok(()),
    }
}
