//! The receiving side of a delta transfer: requests chunks of rows, and writes them into the local database.

use metrics::counter;
use tokio::time::Instant;

use super::peer::{FetchError, Peer};
use super::union;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::delta::progress::Progress;
use crate::delta::sections::Layout;
use crate::delta::sink::{Chunk, Receiver};
use crate::error::ViewError;
use crate::files::has_room;
use crate::limits::ROWS_REMOVED_MIN;
use crate::partition::Partition;
use crate::request::{DeltaChunk, DeltaQuery, SourceState, ViewQuery};
use crate::retention::deletion;
use crate::view::View;

/// One attempt to bring a database up to the snapshot of another replica.
pub(crate) struct DeltaFetcher<'a> {
    pub(crate) view: &'a View,
    pub(crate) partition: &'a Partition,
    pub(crate) peer: Peer,
}

/// The position that a source has to reach for a database to catch up from it. `None` if the database is empty, so that a
/// copy is quicker, or of an earlier schema, or being seeded.
pub(crate) fn base_position(partition: &Partition) -> Result<Option<u64>, ViewError> {
    let (database, written) = (&partition.database, partition.database.written()?);
    if written.is_seeding {
        return Ok(database.transact(|it| Progress::load(it, false))?.map(|it| it.newest));
    }
    Ok(Some(written.position).filter(|position| *position > 0 && database.packs_rows()))
}

/// A full disk or damage ends the fetch. After any other error a whole copy may still succeed.
fn local(error: ViewError) -> FetchError {
    let is_final = error.is_no_space() || error.is_suspect() || matches!(error, ViewError::Closed);
    if is_final { FetchError::Local(error) } else { error.into() }
}

fn publish(partition: &Partition) -> Result<(), ViewError> {
    partition.reload_coverage()?;
    partition.publish(&Batch::default(), partition.database.written()?)
}

/// Adds the rows of a partition's database to a downloaded copy. That database may advance, also after an error.
pub(super) fn unite(view: &View, copy: &Database, partition: &Partition) -> Result<(), FetchError> {
    let seeding = Watermark { is_seeding: true, ..partition.database.written().map_err(local)? };
    // A search that is running must fail.
    partition.publish(&Batch::default(), seeding).map_err(local)?;
    let result = union::unite(copy, &partition.database, &|| has_room(view.free_bytes(), 0));
    if publish(partition).and(result).map_err(local)? { Ok(()) } else { Err(FetchError::NoRoom) }
}

impl DeltaFetcher<'_> {
    /// Copies the rows that changed after the database's position. With `merges`, it then fills the recorded gaps.
    pub(crate) async fn run(&self, merges: bool) -> Result<(), FetchError> {
        let database = &self.partition.database;
        // The sweep would remove the rows of an instance that comes back.
        while database.transact(|it| deletion::sweep(it, ROWS_REMOVED_MIN)).map_err(local)? > 0 {
            tokio::task::yield_now().await;
        }
        let fingerprint = database.transact(|it| Layout::of(it)).map_err(local)?.fingerprint;
        let mut source =
            self.request(DeltaQuery { fingerprint, ..DeltaQuery::default() }).await?.source;
        loop {
            let written = database.written().map_err(local)?;
            let is_behind = written.is_seeding || written.position < source.position;
            if !is_behind && !merges {
                return Ok(());
            }
            let begin = if is_behind { Receiver::catch_up } else { Receiver::merge };
            let receiver = database.transact(|it| begin(it, written, &source)).map_err(local)?;
            let replaced = self.transfer(receiver, written, &source).await;
            publish(self.partition).map_err(local)?;
            match replaced? {
                Some(next) => source = next,
                None if is_behind => {}
                None => return Ok(()),
            }
            // The rows of an earlier snapshot would undo what the database has.
            if source.position < base_position(self.partition).map_err(local)?.unwrap_or(u64::MAX) {
                return Err(FetchError::Unavailable);
            }
        }
    }

    /// Writes all chunks. Returns the new snapshot if the source has dropped its own.
    async fn transfer(
        &self,
        mut receiver: Receiver,
        written: Watermark,
        source: &SourceState,
    ) -> Result<Option<SourceState>, FetchError> {
        let (partition, node, mut bytes) = (self.partition, self.peer.node, 0);
        let received =
            counter!("skep_view_received_bytes_total", "partition" => partition.number.to_string());
        loop {
            let (requested, query) = (Instant::now(), receiver.query);
            let response = self.request(query).await?;
            if response.source != *source {
                return Ok(Some(response.source));
            }
            bytes += response.rows.len();
            received.increment(response.rows.len() as u64);
            let chunk = Chunk::of(response)
                .ok_or_else(|| FetchError::Failed("checksum mismatch in its rows".to_owned()))?;
            if !query.is_merge {
                // A search that is running must fail.
                partition
                    .publish(&Batch::default(), Watermark { is_seeding: true, ..written })
                    .map_err(local)?;
            }
            partition.database.write_delta(&mut receiver, &chunk).map_err(local)?;
            if chunk.is_last() {
                let (partition, after, position) = (partition.number, query.after, source.position);
                let method = if query.is_merge { "merge" } else { "catch-up" };
                tracing::info!(
                    partition,
                    node,
                    bytes,
                    after,
                    position,
                    method,
                    "missed history came from another replica"
                );
                skep_env::simulation::probe("history.fetched", partition, 0);
                return Ok(None);
            }
            skep_env::simulation::probe("history.delta", partition.number, 0);
            self.view.pacer().pace(requested, chunk.len()).await;
        }
    }

    async fn request(&self, query: DeltaQuery) -> Result<DeltaChunk, FetchError> {
        let mut response = self.peer.query(ViewQuery::Delta(query)).await?;
        response.delta.take().map(|it| *it).ok_or_else(|| FetchError::of(response))
    }
}
