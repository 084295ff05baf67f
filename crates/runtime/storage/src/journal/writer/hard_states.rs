//! Writes hard states, which have a file for each stream beside the segments.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::Arc;

use super::{WriteError, Writer};
use crate::journal::JournalHealth;
use crate::journal::error::{copy, is_full, not_opened};
use crate::journal::stream::{Done, Operation, Stream, poisoned};

/// Hard states to write: of several of a stream the last one counts.
#[derive(Default)]
pub(super) struct HardStates {
    latest: BTreeMap<u32, (Arc<Stream>, bytes::Bytes)>,
    dones: Vec<(u32, Done)>,
}

impl HardStates {
    /// Takes them out of the operations.
    pub(super) fn take(operations: &mut VecDeque<Operation>) -> Self {
        let mut states = Self::default();
        if !operations.iter().any(|it| matches!(it, Operation::HardState { .. })) {
            return states;
        }
        for operation in std::mem::take(operations) {
            match operation {
                Operation::HardState { stream, value, done } => {
                    states.dones.extend(done.map(|done| (stream.id, done)));
                    states.latest.insert(stream.id, (stream, value));
                }
                other => operations.push_back(other),
            }
        }
        states
    }
}

impl Writer {
    /// Makes the last hard state of each stream durable; fails when that broke the journal.
    pub(super) fn write_hard_states(&mut self, states: HardStates) -> io::Result<()> {
        let was_poisoned = self.shared.health() == JournalHealth::Poisoned;
        let mut broken = was_poisoned.then(poisoned);
        let mut failures = BTreeMap::new();
        for (id, (stream, value)) in states.latest {
            if broken.is_none()
                && let Err(error) = self.write_hard_state(&stream, value)
            {
                match error {
                    WriteError::Passing(error) => _ = failures.insert(id, error),
                    WriteError::Broken(error) => broken = Some(error),
                }
            }
        }
        if broken.is_some() {
            self.shared.set_health(JournalHealth::Poisoned);
        }
        for (id, done) in states.dones {
            match broken.as_ref().or_else(|| failures.get(&id)) {
                Some(error) => done(Err(copy(error))),
                None => done(Ok(())),
            }
        }
        broken.filter(|_| !was_poisoned).map_or(Ok(()), Err)
    }

    fn write_hard_state(
        &mut self,
        stream: &Arc<Stream>,
        value: bytes::Bytes,
    ) -> Result<(), WriteError> {
        let shared = self.shared.clone();
        let (disk, folder) = (shared.disk.as_ref(), &shared.folder);
        let mut hard = stream.hard.lock();
        let is_new = hard
            .open(disk, folder, stream.id)
            .map_err(|error| WriteError::Passing(not_opened(error)))?;
        self.folder_is_behind |= is_new;
        let file = hard.write(value).map_err(|error| {
            if is_full(&error) { WriteError::Passing(error) } else { WriteError::Broken(error) }
        })?;
        skep_env::crash_point!("vote.before-sync");
        file.sync_data().map_err(WriteError::Broken)?;
        self.flush_folder()
    }
}
