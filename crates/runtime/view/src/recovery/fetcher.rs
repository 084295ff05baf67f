//! Fetches history from other replicas: the missed rows where that is possible, and otherwise a whole database.

use std::sync::Arc;

use futures::future::join_all;
use metrics::counter;
use parking_lot::Mutex;
use skep_env::knob;
use skep_protocol::PartitionId;
use tokio::time::{Instant, sleep};

use super::delta_fetcher::{DeltaFetcher, base_position};
use super::download::Download;
use super::peer::{FetchError, Peer};
use super::repair::Method;
use super::{audit, delta_fetcher};
use crate::database::Replacement;
use crate::delta::progress::Progress;
use crate::error::ViewError;
use crate::files::has_room;
use crate::limits::{COPY_PATIENCE, COPY_PAUSE, COPY_VERIFY_TIMEOUT, SPACE_LOW_BYTES};
use crate::partition::Partition;
use crate::partition::sources::Sources;
use crate::request::{Copied, Copying, ProblemKind, ViewQuery, ViewResponse};
use crate::schema::coverage::Coverage;
use crate::view::View;
use crate::view::peers::PeerViews;

/// One attempt to fetch history, with the requirements on a whole copy.
pub(crate) struct Fetcher<'a> {
    pub(crate) view: &'a View,
    pub(crate) peers: Arc<dyn PeerViews>,
    pub(crate) partition: PartitionId,
    /// Records which replicas can supply the history.
    pub(crate) sources: &'a Mutex<Sources>,
    /// The history has to reach it: the log of this replica continues there.
    pub(crate) position: u64,
    /// The copy has to include it, or replacing the local database would lose history.
    pub(crate) coverage: Coverage,
    /// The copy has to include the rows of this partition's database; for [`Method::Union`] they are added to it.
    pub(crate) audited: Option<(&'a Partition, Method)>,
}

/// The result of a fetch.
pub(crate) enum Fetched {
    /// The local database has the rows, and a later position.
    Rows,
    Database(Replacement),
}

impl Fetcher<'_> {
    pub(crate) fn peer(&self, node: u32) -> Peer {
        Peer { peers: self.peers.clone(), node, partition: self.partition, position: self.position }
    }

    /// Fetches from any replica, into the database `local` if that can catch up. `None` if no replica can supply it.
    pub(crate) async fn run(
        &self,
        local: Option<&Partition>,
    ) -> Result<Option<Fetched>, ViewError> {
        let (mut since, mut last_state) = (Instant::now(), None);
        loop {
            let nodes = self.peers.nodes(self.partition);
            let inventory =
                async |node: &u32| self.peer(*node).inventory().await.map(|it| (*node, it));
            let mut responses: Vec<_> =
                join_all(nodes.iter().map(inventory)).await.into_iter().flatten().collect();
            responses.sort_by_key(|(_, it)| it.inventory.as_ref().map(|it| it.coverage.evicted_ms));
            let base = local.map(base_position).transpose()?.flatten();
            let (local, mut is_pending) = (local.filter(|_| base.is_some()), false);
            for (node, _) in responses.iter().filter(|(_, it)| sends_deltas(it)) {
                let Some(partition) = local else { break };
                let position = self.position.max(base_position(partition)?.unwrap_or_default());
                let fetcher = DeltaFetcher {
                    view: self.view,
                    partition,
                    peer: Peer { position, ..self.peer(*node) },
                };
                if self.outcome(*node, fetcher.run(false).await, &mut is_pending)?.is_some() {
                    return Ok(Some(Fetched::Rows));
                }
            }
            // The timeout begins again while rows arrive, or a source catches up.
            let progress =
                local.map(|it| it.database.transact(|it| Progress::load(it, false))).transpose()?;
            let state = Some((
                progress,
                responses.iter().map(|(_, it)| it.position.min(self.position)).max(),
            ));
            if std::mem::replace(&mut last_state, state) != state {
                since = Instant::now();
            }
            let is_late = since.elapsed() >= knob!(COPY_PATIENCE);
            if is_late || !is_pending {
                for (node, response) in &responses {
                    if let Some(copy) =
                        self.outcome(*node, self.copy(*node, response).await, &mut is_pending)?
                    {
                        return Ok(Some(Fetched::Database(copy)));
                    }
                }
            }
            let all_refused = !is_pending && responses.len() == nodes.len();
            // Seeding drops rows that a catch-up keeps, and an isolated replica has nothing new to serve.
            let is_isolated = local.is_some() && responses.is_empty();
            if all_refused || (is_late && !is_isolated) {
                return Ok(None);
            }
            sleep(knob!(COPY_PAUSE)).await;
        }
    }

    /// Logs a refusal, and notes a replica that may respond later.
    fn outcome<T>(
        &self,
        node: u32,
        result: Result<T, FetchError>,
        is_pending: &mut bool,
    ) -> Result<Option<T>, ViewError> {
        match result {
            Ok(fetched) => return Ok(Some(fetched)),
            Err(FetchError::Local(error)) => return Err(error),
            Err(FetchError::Unavailable) => *is_pending = true,
            Err(reason) => {
                tracing::info!(partition = self.partition, node, %reason, "cannot fetch history from this peer")
            }
        }
        Ok(None)
    }

    /// Copies the whole database of a replica that has sent this inventory.
    pub(crate) async fn copy(
        &self,
        node: u32,
        response: &ViewResponse,
    ) -> Result<Replacement, FetchError> {
        let mut download = Download::new(self.view.path(self.partition).as_deref());
        // An earlier release has no inventory.
        if let Some(inventory) = &response.inventory {
            let includes = inventory.coverage.includes(&self.coverage);
            let may_fill = includes || inventory.coverage.fills_gap_of(&self.coverage);
            self.sources.lock().responded(node, may_fill && !inventory.is_rebuilding);
            if !includes {
                return Err(FetchError::Lacking);
            }
            self.check_room(&download, inventory.bytes)?;
        } else if response.problem.as_ref().is_some_and(|it| it.kind() == ProblemKind::Off) {
            self.sources.lock().responded(node, false);
        }
        let (peer, mut received, mut previous_pass, mut bytes) =
            (self.peer(node), Instant::now(), None, 0);
        loop {
            let requested = Instant::now();
            match next_piece(&peer, download.next_request()).await {
                // The sender is still verifying its snapshot.
                Ok(copied) if copied.copy == 0 && received.elapsed() < COPY_VERIFY_TIMEOUT => {}
                Ok(copied) => {
                    (received, bytes) = (Instant::now(), bytes + copied.piece.len());
                    counter!("skep_view_received_bytes_total", "partition" => self.partition.to_string())
                        .increment(copied.piece.len() as u64);
                    self.check_room(&download, copied.bytes)?;
                    download.take(&copied)?;
                    if download.copying.offset >= copied.bytes {
                        // An earlier release may change its snapshot unnoticed, so two passes have to agree.
                        let pass = Some(download.checksums.digest);
                        if copied.digest.is_some() || copied.offset == 0 || previous_pass == pass {
                            return self.finish(node, download, bytes);
                        }
                        previous_pass = pass;
                        download.restart(Copying::default());
                    }
                    self.view.pacer().pace(requested, copied.piece.len()).await;
                    continue;
                }
                Err(FetchError::Unavailable)
                    if download.copying.copy != 0 && received.elapsed() < knob!(COPY_PATIENCE) => {}
                Err(error) => return Err(error),
            }
            sleep(knob!(COPY_PAUSE)).await;
        }
    }

    /// Fails unless the rest of a database of this size fits. The part that has arrived is removed then.
    fn check_room(&self, download: &Download, bytes: u64) -> Result<(), FetchError> {
        let free = self.view.free_bytes().saturating_add(download.stored_bytes());
        self.sources.lock().needs_space = !has_room(free, bytes);
        if has_room(free, bytes) {
            return Ok(());
        }
        self.view.discard_download(self.partition)?;
        let missing_mb = (bytes.saturating_add(SPACE_LOW_BYTES) - free).div_ceil(1_000_000);
        Err(FetchError::Failed(format!(
            "the local disk needs {missing_mb} MB more for its snapshot"
        )))
    }

    fn finish(
        &self,
        node: u32,
        download: Download,
        bytes: usize,
    ) -> Result<Replacement, FetchError> {
        let (database, file) = download.finish(self.view.feature_level())?;
        let written = database.written()?;
        if written.position < self.position || written.is_seeding {
            return Err(FetchError::Unavailable);
        }
        if !database.coverage()?.includes(&self.coverage) {
            return Err(FetchError::Lacking);
        }
        if let Some((local, method)) = self.audited {
            if !audit::includes_counts(&database, &local.database)? {
                return Err(FetchError::Lacking);
            }
            if method == Method::Union {
                delta_fetcher::unite(self.view, &database, local)?;
            } else if !audit::includes_instances(&database, &local.database)? {
                return Err(FetchError::Lacking);
            }
        }
        database.flush_wal()?;
        let partition = self.partition;
        tracing::info!(partition, node, bytes, "the history came from another replica");
        Ok(file.map_or_else(|| Replacement::Memory(Box::new(database)), Replacement::File))
    }
}

/// Whether the replica that has sent this inventory can be the source of a delta transfer now.
pub(super) fn sends_deltas(response: &ViewResponse) -> bool {
    response.inventory.as_ref().is_some_and(|it| it.durable.is_some() && !it.is_rebuilding)
}

async fn next_piece(peer: &Peer, copying: Copying) -> Result<Copied, FetchError> {
    let mut response = peer.query(ViewQuery::Copy(copying)).await?;
    response.copied.take().ok_or_else(|| FetchError::of(response))
}
