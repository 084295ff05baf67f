//! The receiver of a transfer: writes each chunk, its progress and at last its result in one transaction.

mod merge;
mod rows;

use rusqlite::{Connection, Transaction};

use self::merge::Merge;
use super::progress::Progress;
use super::sections::{Layout, Sink};
use super::{codec, undercount};
use crate::batch::{Batch, Watermark};
use crate::request::{Cursor, DeltaChunk, DeltaQuery, SourceState};
use crate::schema::coverage::{Coverage, Gap};
use crate::write::store::{self, Format};

/// Only databases of schema 6 take part.
const FORMAT: Format = Format { allows_rollback: false, packs_rows: true };

/// A transfer from one snapshot.
pub(crate) struct Receiver {
    layout: Layout,
    progress: Progress,
    /// The query for the next chunk.
    pub(crate) query: DeltaQuery,
    /// The receiver's position, which only the last chunk of a catch-up changes.
    written: Watermark,
    merge: Option<Merge>,
}

/// A decompressed chunk.
pub(crate) struct Chunk {
    source: SourceState,
    bytes: Vec<u8>,
    next: Option<Cursor>,
}

impl Chunk {
    /// `None` if it is malformed.
    pub(crate) fn of(DeltaChunk { source, rows, next }: DeltaChunk) -> Option<Self> {
        Some(Self { source, bytes: codec::decompress(&rows)?, next })
    }

    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(crate) fn is_last(&self) -> bool {
        self.next.is_none()
    }

    /// Whether it begins with a purge, which is the first section.
    pub(crate) fn is_purge(&self) -> bool {
        self.bytes.first() == Some(&0)
    }
}

impl Receiver {
    /// Begins or resumes a catch-up from the position `written` to that of the source.
    pub(crate) fn catch_up(
        connection: &Connection,
        written: Watermark,
        source: &SourceState,
    ) -> rusqlite::Result<Self> {
        let layout = Layout::of(connection)?;
        let start = Progress {
            fingerprint: layout.fingerprint,
            after: written.position,
            ..Progress::default()
        };
        let progress = Self::resumed(connection, start)?;
        let query = Self::query(&layout, progress, source);
        Ok(Self {
            layout,
            progress,
            query,
            written: Watermark { is_seeding: true, ..written },
            merge: None,
        })
    }

    /// Begins or resumes a merge from a source at the same position.
    pub(crate) fn merge(
        connection: &Connection,
        written: Watermark,
        source: &SourceState,
    ) -> rusqlite::Result<Self> {
        let (layout, own) = (Layout::of(connection)?, Coverage::load(connection)?);
        let gaps = own.gaps.iter().chain(&source.coverage.gaps);
        let bytes: Vec<u8> =
            gaps.flat_map(|it| [it.after, it.last]).flat_map(u64::to_le_bytes).collect();
        let fingerprint = crc32c::crc32c_append(layout.fingerprint, &bytes);
        let after = own.gaps.first().map_or(written.position, |gap| gap.after);
        let progress = Self::resumed(
            connection,
            Progress { is_merge: true, fingerprint, after, ..Progress::default() },
        )?;
        // A source that lacks nothing of this database can send all of its own instead, which needs no list of deletions.
        let accepts_holes =
            !source.coverage.includes(&Coverage { evicted_ms: Some(i64::MAX), ..own });
        let query = DeltaQuery {
            cursor: progress.done,
            accepts_holes,
            ..Self::query(&layout, progress, source)
        };
        Ok(Self {
            layout,
            progress,
            query,
            written,
            merge: Some(Merge::new(connection, &source.coverage)?),
        })
    }

    fn resumed(connection: &Connection, start: Progress) -> rusqlite::Result<Progress> {
        let stored = Progress::load(connection, start.is_merge)?;
        Ok(stored.filter(|it| it.fingerprint == start.fingerprint).unwrap_or(start))
    }

    fn query(layout: &Layout, progress: Progress, source: &SourceState) -> DeltaQuery {
        DeltaQuery {
            fingerprint: layout.fingerprint,
            snapshot: Some(source.position),
            is_merge: progress.is_merge,
            after: progress.after,
            done: progress.done,
            done_position: progress.position,
            newest: progress.newest.max(progress.after),
            ..DeltaQuery::default()
        }
    }

    /// Writes a chunk, and returns the number of rows that its deletions swept. After an error it must not be used again.
    pub(crate) fn write(
        &mut self,
        transaction: &Transaction<'_>,
        chunk: &Chunk,
    ) -> rusqlite::Result<usize> {
        let all = codec::decode(&chunk.bytes).ok_or(rusqlite::Error::InvalidQuery)?;
        let mut entry_after =
            transaction.query_row("SELECT entry_after FROM place", [], |row| row.get(0))?;
        // A row that starts in a batch may be stored already.
        let (storing, mut swept) = (Watermark { is_seeding: true, ..self.written }, 0);
        for rows in all.chunk_by(|one, next| one.section == next.section) {
            let section = self.layout.sections.get(rows[0].section);
            let section = section.filter(|section| {
                rows.iter().all(|row| row.values.len() == 1 + section.columns.len())
            });
            let section = section.ok_or(rusqlite::Error::InvalidQuery)?;
            let rows: Vec<_> = rows.iter().map(|row| &row.values[..]).collect();
            let runs = match &self.merge {
                Some(merge) => merge.wanted(transaction, section, rows)?,
                None => vec![rows],
            };
            for rows in runs {
                let batch = rows::write(transaction, section, &rows, self.merge.is_some())?;
                if !matches!(section.sink, Sink::Upsert(_) | Sink::Counter) {
                    swept += store::write(transaction, &batch, storing, FORMAT)?;
                }
            }
        }
        let source = &chunk.source;
        // The source may have evicted instances that ended after the receiver's last record, or in its gaps.
        let evicted = "UPDATE place SET evicted = max(coalesce(evicted, ?1), ?1) WHERE ?1 >= iif(?2, 0, coalesce(time, 0))";
        transaction.execute(evicted, (source.coverage.evicted_ms, self.merge.is_some()))?;
        match (chunk.next, &self.merge) {
            (Some(next), _) => {
                self.query.cursor = next;
                self.progress.advance(next, source.position);
                self.progress.store(transaction)?;
            }
            (None, Some(_)) => merge::finish(transaction, source)?,
            (None, None) => {
                let missed = Gap { after: self.progress.after, last: source.position };
                undercount::record(transaction, &[missed], &source.coverage.gaps)?;
                // Expiry on the source has advanced its `since`. So has a gap, which this database may not have.
                let sql = "UPDATE place SET time = ?1, steps_position = ?3,
                    since = coalesce(iif(?4, max(since, ?2), since), since, ?2)";
                let has_no_gap = source.coverage.gaps.is_empty();
                transaction
                    .execute(sql, (source.time_ms, source.since_ms, source.position, has_no_gap))?;
                // The rule may have come from a source that had expired more by its own settings.
                let sql = "UPDATE retention_audit SET until = ?1 WHERE until < ?1";
                transaction.execute(sql, [source.since_ms])?;
                let SourceState { next_entry, position, .. } = *source;
                (self.written, entry_after) =
                    (Watermark { next_entry, position, is_seeding: false }, source.entry_after);
            }
        }
        if chunk.is_last() {
            self.progress.remove(transaction)?;
        }
        store::write(
            transaction,
            &Batch { entry_after, ..Batch::default() },
            self.written,
            FORMAT,
        )?;
        Ok(swept)
    }
}
