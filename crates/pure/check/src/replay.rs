//! Replays a partition's log from an empty state, and checks the result against the reference model.

use std::sync::Arc;

use skep_engine::state::NoBacking;
use skep_engine::{Engine, RestorePoint, Settings};
use skep_protocol::{PartitionId, Record};

use crate::records::Reader;

/// Table, key and value.
pub type Row = (u8, Vec<u8>, Vec<u8>);

/// An incremental replay.
pub struct Replay {
    partition: PartitionId,
    engine: Engine,
    reader: Reader,
    position: u64,
    /// The fields that a restore has added to the meta row, encoded.
    restore_mark: Vec<u8>,
}

impl Replay {
    /// Starts from the empty state.
    ///
    /// # Errors
    /// The engine cannot be initialised.
    pub fn new(partition: PartitionId, partitions: u32) -> Result<Self, String> {
        let settings = Settings { partition_id: partition, partitions };
        let engine =
            Engine::new(settings, Arc::new(NoBacking)).map_err(|error| error.to_string())?;
        Ok(Self {
            partition,
            engine,
            reader: Reader::new(partition),
            position: 0,
            restore_mark: Vec::new(),
        })
    }

    /// The last position that was replayed.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Replays the next records of the log.
    ///
    /// # Errors
    /// The log cannot be replayed.
    pub fn follow(&mut self, records: &[Record]) -> Result<(), String> {
        self.engine.replay(records).map_err(|error| {
            format!("the log of partition {} cannot be replayed: {error}", self.partition)
        })?;
        records.iter().for_each(|record| self.reader.note(record));
        self.position = records.last().map_or(self.position, |record| record.position);
        Ok(())
    }

    /// Replays records up to a position, and returns the rest.
    ///
    /// # Errors
    /// The position has been passed already, or the records end before it.
    pub fn to<'a>(&mut self, position: u64, records: &'a [Record]) -> Result<&'a [Record], String> {
        let new = position.checked_sub(self.position).and_then(|new| usize::try_from(new).ok());
        let Some((now, later)) = new.and_then(|new| records.split_at_checked(new)) else {
            return Err(format!(
                "a replica is at position {position} of partition {}, whose log ends at {}",
                self.partition,
                records.last().map_or(self.position, |record| record.position)
            ));
        };
        self.follow(now)?;
        Ok(later)
    }

    /// The rows of the state.
    #[must_use]
    pub fn rows(&self) -> Vec<Row> {
        let mut rows = self.engine.dump();
        if let Some((.., meta)) = rows.first_mut() {
            meta.extend(&self.restore_mark);
        }
        rows
    }

    /// The state was restored from a backup at this position. A restore marks the meta row, and
    /// writes no record.
    pub(crate) fn mark_restored(&mut self) {
        let (.., meta) = self.engine.dump().into_iter().next().unwrap_or_default();
        // Its protobuf fields have the highest tags, so they are encoded last.
        let marked = RestorePoint::mark(&meta).unwrap_or_default();
        self.restore_mark = marked.strip_prefix(meta.as_slice()).unwrap_or_default().to_vec();
    }

    /// Checks state rows at this position against the reference model.
    ///
    /// # Errors
    /// The difference.
    pub fn agrees_with(&self, rows: &Vec<Row>) -> Result<(), String> {
        if self.reader.offence.is_some() {
            return Ok(());
        }
        self.reader
            .agrees_with(rows)
            .map_err(|reason| format!("the state does not match the records: {reason}"))
    }
}
