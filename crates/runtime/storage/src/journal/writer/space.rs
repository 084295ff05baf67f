//! Frees segments, keeps the reserves, and publishes how much room is left.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::{WriteError, Writer};
use crate::journal::JournalHealth;
use crate::journal::stream::Stream;

impl Writer {
    pub(super) fn has_reserves(&self) -> bool {
        self.reserves.complete()
            && self.owed.is_empty()
            && self.shared.health() == JournalHealth::Ok
    }

    /// Frees segments that no stream needs and takes the reserves that are missing.
    pub(super) fn look_after_space(&mut self) {
        if self.shared.health() == JournalHealth::Poisoned {
            return;
        }
        match self.free_segments() {
            Ok(()) => {}
            Err(WriteError::Passing(error)) => {
                tracing::debug!(%error, "a segment of the journal is not freed yet");
            }
            Err(WriteError::Broken(error)) => return self.poison(VecDeque::new(), &error),
        }
        let had_spare = self.reserves.has_spare();
        let disk = self.shared.disk.as_ref();
        if let Err(error) = self.reserves.take_spare(disk) {
            tracing::debug!(%error, "no spare segment for the journal");
        } else if let Err(error) = self.reserves.take_ballast(disk) {
            tracing::debug!(%error, "no ballast for the journal");
        }
        if !had_spare && self.reserves.has_spare() {
            self.stalled = false;
        }
        if !self.owed.is_empty() {
            self.write_owed();
            if self.shared.health() == JournalHealth::Poisoned {
                return;
            }
        }
        self.publish();
    }

    /// Tells others how much more can be taken, and how well.
    pub(super) fn publish(&self) {
        let shared = &self.shared;
        let left = u64::from(self.active.segment_bytes - self.active.end);
        shared.room_bytes.store(left + self.reserves.spare_bytes(), Ordering::Release);
        shared.ballast_bytes.store(self.reserves.ballast_bytes(), Ordering::Release);
        let (before, health) = (shared.health(), self.health());
        if before != health {
            tracing::info!(?before, ?health, "the health of the journal changed");
            shared.set_health(health);
        }
    }

    fn health(&self) -> JournalHealth {
        match (self.shared.health(), self.stalled, self.reserves.has_spare()) {
            (JournalHealth::Poisoned, ..) => JournalHealth::Poisoned,
            (_, true, _) => JournalHealth::Stalled,
            (_, _, false) => JournalHealth::SpaceLow,
            _ => JournalHealth::Ok,
        }
    }

    /// The oldest segment that a stream has entries in, or else the active one.
    pub(super) fn oldest_needed(&self) -> u64 {
        let first = |it: &Arc<Stream>| it.state.lock().frames.front().map(|frame| frame.segment);
        self.streams().iter().filter_map(first).min().unwrap_or(self.active.number)
    }

    pub(super) fn free_segments(&mut self) -> Result<(), WriteError> {
        let oldest_number = self.shared.files.lock().keys().next().copied();
        if oldest_number.is_none_or(|it| it >= self.active.number) {
            return Ok(());
        }
        // A relocation counts only once the name of its segment is durable.
        self.flush_folder()?;
        let needed = self.oldest_needed();
        loop {
            // Oldest first, so that the numbers that are left stay without gaps.
            let oldest = self.shared.files.lock().iter().next().map(|(k, v)| (*k, v.clone()));
            let Some((number, file)) = oldest.filter(|(number, _)| *number < needed) else { break };
            let disk = self.shared.disk.as_ref();
            let reusable = (!self.erasure.includes(number)).then_some(file);
            self.reserves.recycle(disk, number, reusable).map_err(WriteError::Passing)?;
            self.shared.files.lock().remove(&number);
            self.folder_is_behind = true;
        }
        self.flush_folder()
    }
}
