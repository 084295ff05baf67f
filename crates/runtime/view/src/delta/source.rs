//! The source of a transfer: reads chunks of rows from one snapshot. A query has all of the receiver's progress.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use rusqlite::Connection;

use super::change_log::{Changes, List};
use super::codec::Encoder;
use super::sections::{Keys, Layout, Section};
use crate::error::ViewError;
use crate::limits::{DELTA_CHUNK_BYTES, DELTA_CHUNK_SEEKS};
use crate::request::{Cursor, DeltaChunk, DeltaQuery, SourceState};
use crate::schema::coverage::Coverage;

/// The highest key that SQLite can store.
const KEY_MAX: u64 = i64::MAX.cast_unsigned();

/// A read transaction, with the changes that its receivers have asked for.
pub(crate) struct Source {
    connection: Connection,
    layout: Layout,
    pub(crate) state: SourceState,
    /// By the arguments of [`Changes::since`].
    changes: BTreeMap<(u64, u64), Changes>,
}

/// The rows that changed after a position.
#[derive(Clone, Copy)]
struct Selection<'a> {
    /// `None` selects all rows, and only the deletions of `changes`.
    since: Option<u64>,
    changes: &'a Changes,
}

impl Selection<'_> {
    /// The ascending ranges of keys that a section has, from a key on.
    fn ranges(&self, keys: Keys, from: u64) -> Box<dyn Iterator<Item = (u64, u64)> + '_> {
        let one = |range: Option<(u64, u64)>| Box::new(range.into_iter());
        let listed = |list| self.changes.list(list).range(from..).map(|key| (*key, *key));
        match (keys, self.since) {
            (Keys::Purge, _) => one(None),
            (Keys::Listed(List::Changed | List::Minutes) | Keys::Positions, None)
            | (Keys::All, _) => one(Some((0, KEY_MAX))),
            (Keys::Positions, Some(since)) => one(Some((since + 1, KEY_MAX))),
            (Keys::Listed(List::Changed), Some(_)) => {
                let (first, last) = self.changes.new.unwrap_or((1, 0));
                let older = listed(List::Changed).take_while(move |it| it.0 < first);
                let later =
                    listed(List::Changed).skip_while(move |it| it.0 < first || it.0 <= last);
                Box::new(older.chain([(first, last)]).chain(later))
            }
            (Keys::Listed(list), _) => Box::new(listed(list)),
        }
    }
}

impl Source {
    /// `connection` must not see later writes.
    pub(crate) fn new(connection: Connection) -> Result<Self, ViewError> {
        let sql = "SELECT next_entry, position, entry_after, time, since, is_seeding FROM place";
        let (next_entry, position, entry_after, time_ms, since_ms, is_seeding): (
            _,
            _,
            _,
            _,
            _,
            bool,
        ) = connection.query_row(sql, [], |row| row.try_into())?;
        if is_seeding {
            return Err(ViewError::Closed);
        }
        let coverage = Coverage::load(&connection)?;
        let state = SourceState { next_entry, position, entry_after, time_ms, since_ms, coverage };
        Ok(Self { layout: Layout::of(&connection)?, connection, state, changes: BTreeMap::new() })
    }

    /// The next chunk. It has no rows unless the query is for this snapshot.
    pub(crate) fn read(&mut self, query: &DeltaQuery) -> Result<DeltaChunk, ViewError> {
        if query.fingerprint != self.layout.fingerprint {
            return Err(ViewError::Unknown);
        }
        let source = self.state.clone();
        if query.snapshot != Some(source.position) {
            return Ok(DeltaChunk {
                source,
                next: Some(Cursor::default()),
                ..DeltaChunk::default()
            });
        }
        let resumed =
            if query.is_merge { query.after } else { query.done_position.max(query.after) };
        for since in [query.after, resumed] {
            let changes = match self.changes.entry((since, query.newest)) {
                Entry::Occupied(it) => it.into_mut(),
                Entry::Vacant(it) => {
                    it.insert(Changes::since(&self.connection, since, query.newest)?)
                }
            };
            let has_gap = !query.is_merge && source.coverage.gaps.iter().any(|it| it.last > since);
            if has_gap || (changes.covered_to < source.position && !query.accepts_holes) {
                return Err(ViewError::NoChanges { after: since });
            }
        }
        let mut encoder = Encoder::default();
        let next = self.fill(query, resumed, &mut encoder)?;
        let rows = encoder.finish().map_err(ViewError::disk("a chunk of rows"))?;
        Ok(DeltaChunk { source, rows, next })
    }

    /// Adds rows from the query's cursor on, and returns the first one that is left.
    fn fill(
        &self,
        query: &DeltaQuery,
        resumed: u64,
        encoder: &mut Encoder,
    ) -> rusqlite::Result<Option<Cursor>> {
        let (cursor, done, mut seeks) = (query.cursor, query.done, 0);
        for (section, number) in self.layout.sections.iter().zip(0..).skip(cursor.section as usize)
        {
            let from = if number == cursor.section { cursor.key } else { 0 };
            let split = match number.cmp(&done.section) {
                std::cmp::Ordering::Less => KEY_MAX + 1,
                std::cmp::Ordering::Equal => done.key,
                std::cmp::Ordering::Greater => 0,
            };
            for (since, from, end) in
                [(resumed, from, split), (query.after, from.max(split), KEY_MAX + 1)]
            {
                let changes = &self.changes[&(since, query.newest)];
                let is_purged = !query.is_merge && changes.purged_after.is_some();
                let selection =
                    Selection { since: (!query.is_merge && !is_purged).then_some(since), changes };
                let purge = (is_purged && section.keys == Keys::Purge).then_some((0, 0));
                let ranges = purge.into_iter().chain(selection.ranges(section.keys, from));
                for (first, last) in ranges.take_while(|(first, _)| *first < end) {
                    let (first, last) = (first.max(from), last.min(end.saturating_sub(1)));
                    if first > last || first >= end {
                        continue;
                    }
                    let is_continued = (number, first) == (cursor.section, cursor.key);
                    let start = Cursor {
                        section: number,
                        key: first,
                        skip: if is_continued { cursor.skip } else { 0 },
                    };
                    seeks += 1;
                    if seeks > DELTA_CHUNK_SEEKS {
                        return Ok(Some(start));
                    }
                    let range = [first, last, selection.since.unwrap_or_default()];
                    if let Some(next) = self.read_range(section, range, start, encoder)? {
                        return Ok(Some(next));
                    }
                }
            }
        }
        Ok(None)
    }

    /// Adds the rows of one range while the chunk has room, and returns the first one that is left.
    fn read_range(
        &self,
        section: &Section,
        range: [u64; 3],
        start: Cursor,
        encoder: &mut Encoder,
    ) -> rusqlite::Result<Option<Cursor>> {
        let mut select = self.connection.prepare_cached(&section.select)?;
        let parameters = rusqlite::params_from_iter(&range[..select.parameter_count()]);
        let (mut rows, mut at) = (select.query(parameters)?, Cursor { skip: 0, ..start });
        let bytes_max = skep_env::knob!(DELTA_CHUNK_BYTES);
        while let Some(row) = rows.next()? {
            let key = row.get(0)?;
            if key != at.key {
                at = Cursor { key, skip: 0, ..at };
            }
            if at >= start {
                if encoder.len() >= bytes_max {
                    return Ok(Some(at));
                }
                encoder.push(at.section as usize, row)?;
            }
            at.skip += 1;
        }
        Ok(None)
    }
}
