//! The receiving side of a snapshot transfer: fetches the database of another replica in chunks. It resumes after a broken
//! link, and restarts if the sender has dropped its snapshot.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_env::knob;
use skep_protocol::PartitionId;
use tokio::time::{Instant, sleep};

use super::audit;
use crate::database::{Database, Replacement};
use crate::error::ViewError;
use crate::files::snapshot::Checksums;
use crate::files::{FETCHED, StagedFile, has_room};
use crate::limits::{
    COPY_PATIENCE, COPY_PAUSE, COPY_RESPONSE_TIMEOUT, COPY_VERIFY_TIMEOUT, SPACE_LOW_BYTES,
};
use crate::partition::sources::Sources;
use crate::request::{Copied, Copying, ProblemKind, ViewQuery, ViewRequest, ViewResponse};
use crate::schema::coverage::Coverage;
use crate::view::View;
use crate::view::peers::PeerViews;

/// One attempt to fetch a database, with the requirements on the copy.
pub(crate) struct Fetcher<'a> {
    pub(crate) view: &'a View,
    pub(crate) peers: Arc<dyn PeerViews>,
    pub(crate) partition: PartitionId,
    /// Records which replicas can supply the history.
    pub(crate) sources: &'a Mutex<Sources>,
    /// The copy has to reach it: the log of this replica continues there.
    pub(crate) position: u64,
    /// The copy has to include it, or replacing the local database would lose history.
    pub(crate) coverage: Coverage,
    /// The copy has to include its rows.
    pub(crate) audited: Option<&'a Database>,
}

/// Why the fetch from one replica failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FetchError {
    #[error("{0}")]
    Failed(String),
    #[error("it lacks history that this replica has")]
    Lacking,
    #[error("it is not reachable, or not ready")]
    Unavailable,
}

impl From<ViewError> for FetchError {
    fn from(error: ViewError) -> Self {
        Self::Failed(format!("its snapshot cannot be used here: {error}"))
    }
}

impl Fetcher<'_> {
    /// Fetches from any replica; `None` if none has a suitable copy.
    pub(crate) async fn run(&self) -> Option<Replacement> {
        let (partition, begun) = (self.partition, Instant::now());
        loop {
            let mut all_refused = true;
            for node in self.peers.nodes(partition) {
                match self.fetch(node).await {
                    Ok(fetched) => return Some(fetched),
                    Err(FetchError::Unavailable) => all_refused = false,
                    Err(reason) => {
                        tracing::info!(partition, node, %reason, "cannot fetch history from this peer");
                    }
                }
            }
            if all_refused || begun.elapsed() >= knob!(COPY_PATIENCE) {
                return None;
            }
            sleep(knob!(COPY_PAUSE)).await;
        }
    }

    /// Fetches from one replica, after waiting for it to reach the position.
    pub(crate) async fn fetch_when_ready(&self, node: u32) -> Result<Replacement, FetchError> {
        if skep_env::simulation::fails("view.repair") {
            return Err(FetchError::Unavailable);
        }
        let begun = Instant::now();
        loop {
            let response = self.query(node, ViewQuery::Inventory(())).await?;
            let is_behind = response.position < self.position;
            if !is_behind || begun.elapsed() >= knob!(COPY_PATIENCE) {
                return self.fetch(node).await;
            }
            sleep(knob!(COPY_PAUSE)).await;
        }
    }

    async fn fetch(&self, node: u32) -> Result<Replacement, FetchError> {
        let response = self.query(node, ViewQuery::Inventory(())).await?;
        // An earlier release has no inventory.
        if let Some(inventory) = response.inventory {
            let includes = inventory.coverage.includes(&self.coverage);
            self.sources.lock().responded(node, includes && !inventory.is_rebuilding);
            if !includes {
                return Err(FetchError::Lacking);
            }
            self.check_room(inventory.bytes)?;
        } else if response.problem.is_some_and(|it| it.kind() == ProblemKind::Off) {
            self.sources.lock().responded(node, false);
        }
        let mut download = Download::new(self.view.path(self.partition));
        let (mut received, mut previous_pass) = (Instant::now(), None);
        loop {
            match self.next_piece(node, &download).await {
                // The sender is still verifying its snapshot.
                Ok(copied) if copied.copy == 0 && received.elapsed() < COPY_VERIFY_TIMEOUT => {}
                Ok(copied) => {
                    received = Instant::now();
                    self.check_room(copied.bytes.saturating_sub(copied.offset))?;
                    download.take(&copied)?;
                    if download.bytes >= copied.bytes {
                        // An earlier release may change its snapshot unnoticed, so two passes have to agree.
                        let pass = Some(download.checksums.digest);
                        if download.digest.is_some() || copied.offset == 0 || previous_pass == pass
                        {
                            return self.finish(node, download);
                        }
                        (previous_pass, download) = (pass, Download::new(download.database.take()));
                    }
                    continue;
                }
                Err(FetchError::Unavailable)
                    if download.copy != 0 && received.elapsed() < knob!(COPY_PATIENCE) => {}
                Err(error) => return Err(error),
            }
            sleep(knob!(COPY_PAUSE)).await;
        }
    }

    async fn query(&self, node: u32, query: ViewQuery) -> Result<ViewResponse, FetchError> {
        let request = ViewRequest { position: self.position, question: Some(query) };
        let response = self.peers.ask(node, self.partition, request, COPY_RESPONSE_TIMEOUT).await;
        let is_ready = |it: &ViewResponse| {
            it.problem.as_ref().is_none_or(|it| it.kind() != ProblemKind::Unavailable)
        };
        response.filter(is_ready).ok_or(FetchError::Unavailable)
    }

    async fn next_piece(&self, node: u32, download: &Download) -> Result<Copied, FetchError> {
        let copying =
            Copying { copy: download.copy, offset: download.bytes, digest: download.digest };
        let ViewResponse { copied, problem, .. } =
            self.query(node, ViewQuery::Copy(copying)).await?;
        let reason = problem.map_or_else(|| "its response is empty".to_owned(), |it| it.reason);
        copied.ok_or(FetchError::Failed(reason))
    }

    fn check_room(&self, bytes: u64) -> Result<(), FetchError> {
        let free = self.view.free_bytes();
        self.sources.lock().needs_space = !has_room(free, bytes);
        if has_room(free, bytes) {
            return Ok(());
        }
        let missing_mb = (bytes.saturating_add(SPACE_LOW_BYTES) - free).div_ceil(1_000_000);
        Err(FetchError::Failed(format!(
            "the local disk needs {missing_mb} MB more for its snapshot"
        )))
    }

    fn finish(&self, node: u32, download: Download) -> Result<Replacement, FetchError> {
        let Download { file, image, copy, digest, bytes, checksums, .. } = download;
        if checksums.copy_number() != copy || digest.is_some_and(|it| it != checksums.digest) {
            return Err(FetchError::Failed("checksum mismatch in its snapshot".to_owned()));
        }
        let database = match &file {
            Some(file) => Database::open_at(file.path(), self.view.feature_level())?,
            None => Database::from_image(image)?,
        };
        let written = database.written()?;
        if written.position < self.position || written.is_seeding {
            return Err(FetchError::Unavailable);
        }
        if !database.coverage()?.includes(&self.coverage)
            || !self.audited.map_or(Ok(true), |local| audit::includes(&database, local))?
        {
            return Err(FetchError::Lacking);
        }
        database.flush_wal()?;
        let partition = self.partition;
        tracing::info!(partition, node, bytes, "the history came from another replica");
        Ok(file.map_or_else(|| Replacement::Memory(Box::new(database)), Replacement::File))
    }
}

/// The chunks received so far: in a file beside the database, or in memory if that has no file.
#[derive(Default)]
struct Download {
    database: Option<PathBuf>,
    file: Option<StagedFile>,
    image: Vec<u8>,
    copy: u64,
    digest: Option<u64>,
    bytes: u64,
    checksums: Checksums,
}

impl Download {
    fn new(database: Option<PathBuf>) -> Self {
        Self { database, ..Self::default() }
    }

    /// Appends a chunk. The first chunk of another snapshot restarts the download.
    fn take(&mut self, copied: &Copied) -> Result<(), FetchError> {
        if (copied.copy, copied.digest) != (self.copy, self.digest) {
            *self = Self {
                copy: copied.copy,
                digest: copied.digest,
                ..Self::new(self.database.take())
            };
            self.file =
                self.database.as_ref().map(|it| StagedFile::create(it, FETCHED)).transpose()?;
        }
        if copied.offset != self.bytes || copied.piece.is_empty() {
            return Err(FetchError::Failed("it sent an unexpected snapshot chunk".to_owned()));
        }
        match self.file.as_ref().map(StagedFile::path) {
            Some(path) => {
                let file = OpenOptions::new().append(true).open(path);
                file.and_then(|mut it| it.write_all(&copied.piece))
                    .map_err(ViewError::disk(path))?;
            }
            None => self.image.extend_from_slice(&copied.piece),
        }
        self.checksums = self.checksums.append(&copied.piece);
        self.bytes += copied.piece.len() as u64;
        Ok(())
    }
}
