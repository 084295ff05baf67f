//! Brings the database to the format that the feature level allows, and that an erasure needs.

use skep_protocol::FeatureLevel;

use super::{End, Indexer};
use crate::blocking;
use crate::database::{Replacement, upgrade};
use crate::error::{ErasureError, ViewError};
use crate::files::{StagedFile, has_room};
use crate::limits::{SCRUBBED_BYTES_MAX, SPACE_LOW_BYTES};
use crate::partition::ErasureReply;
use crate::retention::erasure::{ErasureState, set_erases_documents};

impl Indexer<'_> {
    /// Brings the database to schema 6 at feature level 4, and to 7 at level 5. Not when it is opened: a broker with a new
    /// disk knows the cluster's level only once it has entries.
    pub(super) fn advance_schema(&self) -> Result<(), ViewError> {
        let database = &self.partition.database;
        if !database.packs_rows()
            && self.place.position > 0
            && !database.allows_rollback()
            && self.view.feature_level() >= FeatureLevel::V4
        {
            database.start_packing()?;
            database
                .transact(|it| set_erases_documents(it, self.view.config().erases_documents))?;
        }
        if database.packs_rows()
            && !database.has_zones()
            && self.view.feature_level() >= FeatureLevel::V5
            && self.view.free_bytes() >= SPACE_LOW_BYTES
        {
            database.start_zones()?;
        }
        Ok(())
    }

    /// Follows the feature level, and starts a rewrite that is due.
    pub(super) fn upgrade_format(&mut self) -> Result<(), ViewError> {
        let database = &self.partition.database;
        let is_rollback_over =
            database.allows_rollback() && self.view.feature_level() > FeatureLevel::V1;
        let ended = if is_rollback_over { database.end_rollback() } else { Ok(()) };
        match ended.and_then(|()| self.advance_schema()) {
            // It must not keep the log from being read; the next maintenance tries again.
            Err(error) if error.is_no_space() => {}
            upgraded => upgraded?,
        }
        if self.needs_upgrade
            && !database.allows_rollback()
            && has_room(self.view.free_bytes(), database.used_bytes()?)
            && let Some(path) = self.view.path(self.partition.number)
        {
            tracing::info!(partition = self.partition.number, "rewriting the view");
            self.needs_upgrade = false;
            let rewrite = blocking::run_cancellable(move |wanted| upgrade::rewrite(&path, wanted));
            self.upgrade = Some(Box::pin(rewrite));
        }
        Ok(())
    }

    pub(super) fn upgraded(&mut self, staged: Result<StagedFile, ViewError>) -> Option<End> {
        self.upgrade = None;
        let partition = self.partition.number;
        let staged = staged.inspect_err(|reason| {
            tracing::warn!(partition, %reason, "cannot rewrite the view; the next erasure or start tries again");
        });
        Some(End::Replaced(Replacement::File(staged.ok()?)))
    }

    /// Passes a request for an erasure to the maintenance, or responds why the database is not ready for one.
    pub(super) fn begin_erasure(&mut self, reply: ErasureReply) -> Result<(), ViewError> {
        // The broker compacts the log next.
        self.acknowledge(true)?;
        self.upgrade_format()?;
        let database = &self.partition.database;
        let (state, bytes) =
            (database.transact(|it| ErasureState::load(it))?, database.used_bytes()?);
        let result = match state {
            None if self.place.position == 0 && database.since()?.is_none() => Ok(()),
            None => Err(ErasureError::FeatureLevel),
            Some(state)
                if self.view.is_in_memory()
                    || (state.is_scrubbed && database.bytes() < SCRUBBED_BYTES_MAX) =>
            {
                self.maintenance.erase(reply);
                return Ok(());
            }
            Some(_) if self.upgrade.is_some() => Err(ErasureError::Rewriting),
            Some(_) if bytes >= SCRUBBED_BYTES_MAX => Err(ErasureError::TooLarge),
            Some(_) if has_room(self.view.free_bytes(), bytes) => {
                self.needs_upgrade = true;
                self.upgrade_format()?;
                Err(ErasureError::Rewriting)
            }
            Some(_) => Err(ErasureError::NoRoom { bytes: bytes + SPACE_LOW_BYTES }),
        };
        drop(reply.send(result));
        Ok(())
    }
}
