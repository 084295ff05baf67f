//! Replicated values of a partition's leaders: timelines, dead letters and key floors.
//!
//! A value is a READER row with a reserved name: `note` holds its bytes and `next_entry` its version. The engine accepts
//! only rising versions, so a delayed write cannot replace a later one. Every release replays such rows.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use skep_engine::READER_VALUE_PREFIX;
use skep_feed::{News, Place, StoreError};
use skep_protocol::{Command, NO_KEY, Payload, ReaderIntent, ReaderRecord, ValueType, codec};

use crate::feed::cursor::Cursor;
use crate::limits;

/// The values at the time when this replica became leader.
#[derive(Clone, Default)]
pub(super) struct ReaderValues {
    /// `rows` reflects the log before this position.
    pub(super) as_of: Place,
    pub(super) rows: Vec<ReaderRecord>,
    /// The highest replicated position of any leader-only reader.
    pub(super) exported: u64,
    /// The counter above which the partition issues keys in this incarnation.
    pub(super) key_floor: u64,
    /// The timeline that the leader has begun with its first command.
    pub(super) proposed: Option<ReaderRecord>,
}

impl ReaderValues {
    /// The values of one owner, by key.
    pub(super) fn of(&self, owner: &str) -> BTreeMap<u64, Bytes> {
        let prefix = prefix_of(owner);
        self.rows.iter().filter_map(|row| value(row, &prefix)).collect()
    }
}

/// Removes the values of one owner from `rows`, and returns them by key.
pub(crate) fn take(rows: &mut Vec<ReaderRecord>, owner: &str) -> BTreeMap<u64, Bytes> {
    let prefix = prefix_of(owner);
    let taken = rows.extract_if(.., |row| row.name.starts_with(&prefix));
    taken.filter_map(|row| value(&row, &prefix)).collect()
}

fn prefix_of(owner: &str) -> String {
    format!("{READER_VALUE_PREFIX}{owner}/")
}

/// The key and the bytes of a row with this prefix, unless its value was deleted.
fn value(row: &ReaderRecord, prefix: &str) -> Option<(u64, Bytes)> {
    let key = row.name.strip_prefix(prefix)?.parse().ok()?;
    (!row.note.is_empty()).then(|| (key, row.note.clone()))
}

/// The row of a value.
pub(crate) fn row(owner: &str, key: u64, version: u64, note: Bytes) -> ReaderRecord {
    let name = format!("{}{key}", prefix_of(owner));
    ReaderRecord { name, next_entry: version, position: 0, note }
}

/// The command that writes a row.
pub(crate) fn command(row: ReaderRecord) -> Command {
    Command::new(NO_KEY, Payload::Reader(ReaderIntent::Acknowledge, row))
}

impl Cursor {
    /// Writes values of this reader, and waits until they are committed.
    pub(super) async fn store_values(&mut self, values: &[(u64, Bytes)]) -> Result<(), StoreError> {
        for values in values.chunks(limits::FEED_VALUES_IN_FLIGHT) {
            // The next index is a fresh version: a committed row's version is at most the index of its own entry.
            let mut place = self.head.borrow().end;
            let rows = values.iter().map(|(key, it)| row(&self.name, *key, place.next, it.clone()));
            let mut pending: Vec<_> = rows.collect();
            pending.iter().for_each(|row| self.propose(row.clone()));
            let done = |row: &ReaderRecord| {
                pending.retain(|it| it != row);
                pending.is_empty()
            };
            self.await_row(&mut place, done).await?;
        }
        Ok(())
    }

    pub(super) fn propose(&self, row: ReaderRecord) {
        self.shared.inbox.command(command(row));
    }

    /// Advances `place` through the committed log until a row matches `is_wanted`.
    pub(super) async fn await_row(
        &mut self,
        place: &mut Place,
        mut is_wanted: impl FnMut(&ReaderRecord) -> bool + Send,
    ) -> Result<ReaderRecord, StoreError> {
        let failed = |error: &dyn std::fmt::Display| StoreError::Log(error.to_string());
        let search = async {
            while let Some(news) = self.next_after(*place).await.map_err(|error| failed(&error))? {
                let News::Entries(entries) = news else { return Err(failed(&"it has a gap")) };
                for entry in entries {
                    *place = entry.end();
                    let mut unread = codec::Unread::of(entry.batch);
                    let is_row = |it: &codec::Outline| it.value_type == ValueType::Reader as u8;
                    while let Some(record) = unread.next(is_row).map_err(|error| failed(&error))? {
                        if let Payload::Reader(ReaderIntent::Acknowledged, row) = record.payload
                            && is_wanted(&row)
                        {
                            return Ok(row);
                        }
                    }
                }
            }
            Err(StoreError::NotLeader)
        };
        let timeout = Duration::from_millis(limits::FEED_STORE_TIMEOUT_MS);
        tokio::time::timeout(timeout, search).await.unwrap_or(Err(StoreError::Timeout))
    }
}
