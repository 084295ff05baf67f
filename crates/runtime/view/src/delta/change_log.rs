//! The change log: the keys that each transaction changed or deleted, by log position.
//!
//! Keys ascend, so the new rows of a transaction are one range, and only changes of older rows are listed. A key stands for
//! the rows that it identifies in any table. Naming too many keys is harmless.
//!
//! An entry is a sequence of varints: its last position and its highest key, as deltas to those of the entry before; a mask
//! of its lists; and for each list its length and the zigzag deltas of its items.

use std::collections::BTreeSet;

use rusqlite::{Connection, OptionalExtension, Row};
use skep_protocol::{Key, Payload};

use crate::batch::Batch;
use crate::limits::{CHANGE_LOG_KEPT_MINUTES, CHANGE_LOG_ROW_BYTES};
use crate::schema::MINUTE_MS;
use crate::schema::coverage::Gap;
use crate::varint;

/// The lists of an entry. Databases store the numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum List {
    /// The minutes whose counters changed.
    Minutes = 0,
    /// The keys of changed rows outside the range of new ones.
    Changed = 1,
    /// Instances and batch operations that ended. They may expire before a replica learns that they did.
    Ended = 2,
    DeletedInstances = 3,
    DeletedEvaluations = 4,
}

const LISTS: usize = 5;

/// The bit in the mask of an entry that begins with a purge.
const IS_PURGE: u64 = 1 << LISTS;

const HIGHEST_KEY: &str = "SELECT max(coalesce((SELECT max(key) FROM process_instance), 0),
    coalesce((SELECT max(key) FROM element_instance), 0), coalesce((SELECT max(id) FROM element_block), 0),
    coalesce((SELECT max(key) FROM variable_row), 0), coalesce((SELECT max(id) FROM variable_block), 0),
    coalesce((SELECT max(evaluation) FROM decision_instance), 0))";

/// Removes up to two expired rows for each new one.
const PRUNE: &str = "DELETE FROM change_log WHERE minute < ? AND last IN (SELECT last FROM change_log ORDER BY last LIMIT 2)";

/// A row of `change_log`.
pub(crate) struct Segment {
    last: u64,
    after: u64,
    low: Key,
    high: Key,
    minute: u64,
    entries: Vec<u8>,
}

impl Segment {
    fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        let (last, after, low, high, minute, entries) = row.try_into()?;
        Ok(Self { last, after, low, high, minute, entries })
    }

    /// The last row with an entry for a batch that is about to be written. `None` while the database is rebuilt.
    pub(crate) fn with_batch(
        connection: &Connection,
        batch: &Batch,
        position: u64,
    ) -> rusqlite::Result<Option<(Self, u64)>> {
        let mut place =
            connection.prepare_cached("SELECT position FROM place WHERE NOT is_seeding")?;
        let after = place.query_row([], |row| row.get(0)).optional()?;
        let Some(after) = after.filter(|after| *after < position) else { return Ok(None) };
        let mut select = connection.prepare_cached("SELECT * FROM change_log WHERE last = ?")?;
        let before = select.query_row([after], Self::read).optional()?;
        let mut segment = match before {
            Some(it) if it.entries.len() < CHANGE_LOG_ROW_BYTES && !batch.is_purge => it,
            _ => {
                let highest = || connection.query_row(HIGHEST_KEY, [], |row| row.get(0));
                let low = before.as_ref().map_or_else(highest, |it| Ok(it.high))?;
                let minute = batch.times.map(|(_, last)| (last / MINUTE_MS).max(0).cast_unsigned());
                let minute = minute.or(before.map(|it| it.minute)).unwrap_or_default();
                Self { last: after, after, low, high: low, minute, entries: Vec::new() }
            }
        };
        segment.append(batch, position);
        Ok(Some((segment, after)))
    }

    /// Stores it after its batch, which may be a purge. `previous` is the position before that batch.
    pub(crate) fn store(&self, connection: &Connection, previous: u64) -> rusqlite::Result<()> {
        let Self { last, after, low, high, minute, entries } = self;
        if *after == previous {
            let oldest = minute.saturating_sub(CHANGE_LOG_KEPT_MINUTES);
            connection.prepare_cached(PRUNE)?.execute([oldest])?;
        } else {
            connection
                .prepare_cached("DELETE FROM change_log WHERE last = ?")?
                .execute([previous])?;
        }
        let sql = "INSERT OR REPLACE INTO change_log VALUES (?, ?, ?, ?, ?, ?)";
        connection.prepare_cached(sql)?.execute((last, after, low, high, minute, entries)).map(drop)
    }

    fn append(&mut self, batch: &Batch, position: u64) {
        let (low, high) = (self.high, own_keys(batch).fold(self.high, Key::max));
        let is_listed = |key: &Key| *key <= low || *key > high;
        let instances = batch.process_instances.range(0..).filter(|(_, row)| row.ended.is_some());
        let operations = batch.batch_operations.iter().filter(|(_, row)| row.ended.is_some());
        let lists: [BTreeSet<u64>; LISTS] = [
            batch.counters.minutes().map(|it| it.max(0).cast_unsigned()).collect(),
            own_keys(batch).chain(other_keys(batch)).filter(is_listed).collect(),
            instances.map(|(key, _)| *key).chain(operations.map(|(key, _)| *key)).collect(),
            batch.deleted.clone(),
            batch.deleted_evaluations.iter().copied().collect(),
        ];
        let filled = || lists.iter().enumerate().filter(|(_, list)| !list.is_empty());
        let mask: u64 = filled().map(|(number, _)| 1 << number).sum();
        let mask = mask | if batch.is_purge { IS_PURGE } else { 0 };
        for number in [position - self.last, high - low, mask] {
            varint::write(number, &mut self.entries);
        }
        for (number, list) in filled() {
            varint::write(list.len() as u64, &mut self.entries);
            let mut before = self.base(number, low);
            for item in list {
                let delta = item.wrapping_sub(before).cast_signed();
                varint::write(varint::zigzag(delta), &mut self.entries);
                before = *item;
            }
        }
        (self.last, self.high) = (position, high);
    }

    /// The number that the first item of a list is relative to.
    fn base(&self, list: usize, low: Key) -> u64 {
        if list == List::Minutes as usize { self.minute } else { low }
    }

    /// Adds its entries that overlap a range of positions. `None` if it is malformed.
    fn add_to(&self, changes: &mut Changes, range: Gap, newest: u64) -> Option<()> {
        let (mut bytes, mut position, mut high) = (&self.entries[..], self.after, self.low);
        while !bytes.is_empty() {
            let (after, low) = (position, high);
            position = position.checked_add(varint::read(&mut bytes)?)?;
            high = high.checked_add(varint::read(&mut bytes)?)?;
            let mask = varint::read(&mut bytes)?;
            let is_wanted = position > range.after && after < range.last;
            if is_wanted {
                let (first, last) = changes.new.unwrap_or((low + 1, high));
                changes.new = Some((first.min(low + 1), last.max(high)));
                changes.purged_after =
                    changes.purged_after.max((mask & IS_PURGE != 0).then_some(after));
            }
            for number in (0..LISTS).filter(|number| mask & (1 << number) != 0) {
                let mut item = self.base(number, low);
                for _ in 0..varint::read(&mut bytes)? {
                    item = item.wrapping_add_signed(varint::unzigzag(varint::read(&mut bytes)?));
                    let is_new = number == List::Changed as usize
                        && changes.new.is_some_and(|(first, last)| (first..=last).contains(&item));
                    // The receiver cannot have seen it running.
                    let is_unseen = number == List::Ended as usize
                        && after >= newest
                        && low < item
                        && item <= high;
                    if is_wanted && !is_new && !is_unseen {
                        changes.lists[number].insert(item);
                    }
                }
            }
        }
        Some(())
    }
}

/// The keys that this partition has issued, of the tables that have most rows.
fn own_keys(batch: &Batch) -> impl Iterator<Item = Key> {
    let instances = batch.process_instances.range(0..).map(|(key, _)| *key);
    instances
        .chain(batch.element_instances.range(0..).map(|(key, _)| *key))
        .chain(batch.jobs.range(0..).map(|(key, _)| *key))
        // Document references are stored by instance.
        .chain(batch.variables.identities().flat_map(|it| [it.key, it.instance]))
        .chain(batch.decision_instances.values().filter_map(|row| row.evaluation))
}

/// The keys of all other rows, as [`super::sections`] looks them up.
fn other_keys(batch: &Batch) -> impl Iterator<Item = Key> {
    let agents = batch.agents.iter().flat_map(|event| match &event.payload {
        Payload::AgentInstance(_, it) => [event.key, it.agent_instance_key],
        Payload::AgentHistory(_, it) => [event.key, it.history_item_key],
        _ => [event.key; 2],
    });
    let tables = (batch.process_definitions.keys())
        .chain(batch.decision_requirements.keys())
        .chain(batch.decision_definitions.keys())
        .chain(batch.resources.keys())
        .chain(batch.incidents.keys())
        .chain(batch.user_tasks.keys())
        .chain(batch.message_subscriptions.keys())
        .chain(batch.batch_operations.keys())
        .chain(batch.audit_log.keys())
        .chain(batch.imported_keys.keys())
        .chain(batch.late_business_ids.keys());
    tables
        .copied()
        .chain(batch.batch_items.values().filter_map(|row| row.item))
        .chain(batch.warnings.iter().map(|(key, _)| *key))
        .chain(batch.closed_starts.iter().map(|start| start.definition))
        .chain(batch.steps.commands.keys().map(|(instance, _)| *instance))
        .chain(agents)
}

/// All that the change log has after a position.
#[derive(Debug, Default)]
pub(super) struct Changes {
    /// The first and the last key of the new rows.
    pub(super) new: Option<(Key, Key)>,
    lists: [BTreeSet<u64>; LISTS],
    /// The position before the transaction with the last purge.
    pub(super) purged_after: Option<u64>,
    /// The position up to which the log has no hole, from that position or from the purge on.
    pub(super) covered_to: u64,
}

impl Changes {
    /// The changes for a receiver that has no row from after the position `newest`.
    pub(super) fn since(
        connection: &Connection,
        since: u64,
        newest: u64,
    ) -> rusqlite::Result<Self> {
        Self::read(connection, Gap { after: since, last: i64::MAX.cast_unsigned() }, newest)
    }

    /// The changes of the transactions that overlap a gap.
    pub(super) fn during(connection: &Connection, gap: Gap) -> rusqlite::Result<Self> {
        Self::read(connection, gap, 0)
    }

    fn read(connection: &Connection, range: Gap, newest: u64) -> rusqlite::Result<Self> {
        let mut select = connection
            .prepare("SELECT * FROM change_log WHERE last > ? AND after < ? ORDER BY last")?;
        let (mut changes, mut spans, since) = (Self::default(), Vec::new(), range.after);
        for segment in select.query_map([since, range.last], Segment::read)? {
            let segment = segment?;
            // A malformed row is a hole.
            spans.extend(
                segment.add_to(&mut changes, range, newest).map(|()| (segment.after, segment.last)),
            );
        }
        spans.sort_unstable();
        let start = changes.purged_after.map_or(since, |after| after.max(since));
        let extend = |end: u64, (after, last)| if after <= end { end.max(last) } else { end };
        Ok(Self { covered_to: spans.into_iter().fold(start, extend), ..changes })
    }

    pub(super) fn list(&self, list: List) -> &BTreeSet<u64> {
        &self.lists[list as usize]
    }
}
