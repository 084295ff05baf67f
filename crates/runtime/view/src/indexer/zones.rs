//! Builds the zone maps of an existing history in steps of the maintenance, and reports the progress.

use metrics::{Gauge, gauge};
use skep_protocol::PartitionId;
use tokio::time::Instant;

use crate::database::Database;
use crate::error::ViewError;
use crate::limits::{BACKFILL_LOG_PAUSE, SPACE_LOW_BYTES, ZONE_ROWS_BACKFILLED};
use crate::zone::backfill;

/// The backfill of one partition.
pub(super) struct ZoneBackfill {
    partition: PartitionId,
    ratio: Gauge,
    /// When its progress was last logged; `None` while it has no work.
    logged: Option<Instant>,
}

impl ZoneBackfill {
    pub(super) fn new(partition: PartitionId) -> Self {
        let ratio = gauge!("skep_view_backfill_ratio", "partition" => partition.to_string());
        Self { partition, ratio, logged: None }
    }

    /// Runs one step, unless the disk is nearly full. True when the next should follow soon.
    pub(super) fn step(&mut self, database: &Database, free_bytes: u64) -> Result<bool, ViewError> {
        if !database.has_zones() || free_bytes < SPACE_LOW_BYTES {
            return Ok(false);
        }
        let ratio = database.transact(|it| {
            if backfill::step(it, ZONE_ROWS_BACKFILLED)? { backfill::ratio(it) } else { Ok(1.0) }
        })?;
        self.ratio.set(ratio);
        let (partition, is_more) = (self.partition, ratio < 1.0);
        if !is_more && self.logged.take().is_some() {
            tracing::info!(
                partition,
                "the history is summarised, so searches by keys, states and dates are quick"
            );
        } else if is_more && self.logged.is_none_or(|it| it.elapsed() >= BACKFILL_LOG_PAUSE) {
            self.logged = Some(Instant::now());
            let percent = (ratio * 100.0).floor();
            tracing::info!(
                partition,
                percent,
                "summarising the history; until then some searches are slow"
            );
        }
        Ok(is_more)
    }
}
