//! One writer owns a lineage (ADR 79).
//!
//! The store has a fencing token, which is also in the configuration of the cluster that wrote it. Each process that leads
//! partition 1 replaces it once. So of two copies of a cluster, the one that starts second finds a token that it does not
//! know. The copy of a running cluster may know the token, but then the store has later checkpoints than its log.

use std::io::{self, Read};

use skep_broker_api::{ARCHIVE, BackupError, BackupStore};
use skep_engine::checkpoint_order::is_after;
use skep_protocol::FeatureLevel;
use tokio::time::Instant;

use crate::archive::{Archive, is_broken};
use crate::format::read_manifest;
use crate::limits;
use crate::owner::{ClusterSource, Owner, WriterState};

const FOLDER: &str = "writer";
const NAME: &str = "token";

/// Who writes a lineage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// The store has no token, so the cluster may claim it.
    Unclaimed,
    /// This cluster, with this token.
    Own(u64),
    /// Another copy of it. The text has cause and remedy.
    Foreign(String),
    /// The token is known, but the store has a later checkpoint: the same, unless this leader was deposed.
    Overtaken(String),
    /// The store, or the feature level, has no tokens.
    Unsupported,
}

impl ClusterSource {
    /// Who writes this cluster's lineage in a store. `checkpoint` reads the last one of the log, on the leader of partition 1.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn ownership(
        &self,
        store: &dyn BackupStore,
        checkpoint: &dyn Fn() -> Option<u64>,
    ) -> io::Result<Ownership> {
        let facts =
            self.facts().filter(|it| it.level >= FeatureLevel::V5 && store.archive().is_some());
        let Some(owner) = facts.map(|it| it.owner) else { return Ok(Ownership::Unsupported) };
        let archive = Archive::of(store, &owner)?;
        let cached =
            self.writer().cached.filter(|(_, at)| at.elapsed() < limits::WRITER_TOKEN_CACHED);
        let Some(token) = cached.map_or_else(|| read_token(&archive), |it| Ok(Some(it.0)))? else {
            // The operator has chosen this copy.
            *self.writer() = WriterState { is_compared: true, cached: None };
            return Ok(Ownership::Unclaimed);
        };
        let reason = || {
            format!(
                "another copy of this cluster writes to the backup store, or this one runs on an older copy of its data, \
                 so it writes and deletes no backup. Give a copy a store of its own. To make this one the writer, stop the \
                 other, and delete {ARCHIVE}/{} in the store",
                archive.key(FOLDER, NAME)
            )
        };
        // The configuration is read after the store, because it gets a token first.
        if !self.facts().is_some_and(|it| it.writer_tokens.contains(&token)) {
            self.writer().cached = None;
            return Ok(Ownership::Foreign(reason()));
        }
        if cached.is_none() && store.url().is_some() {
            self.writer().cached = Some((token, Instant::now()));
        }
        if !self.writer().is_compared && checkpoint().is_some() {
            let stored = last_checkpoints(store, &archive, &owner)?;
            // The log is read after the store, so a leader cannot be behind by a race.
            match checkpoint().map(|last| stored.iter().any(|it| is_after(*it, last))) {
                Some(true) => return Ok(Ownership::Overtaken(reason())),
                Some(false) => self.writer().is_compared = true,
                None => {}
            }
        }
        Ok(Ownership::Own(token))
    }

    /// Replaces the token by one that the cluster configuration has.
    ///
    /// # Errors
    /// When the store cannot be written.
    pub fn write_token(&self, store: &dyn BackupStore, token: u64) -> io::Result<()> {
        let owner = self.facts().ok_or(io::ErrorKind::Interrupted)?.owner;
        let written =
            Archive::of(store, &owner)?.put(FOLDER, NAME, format!("{token}\n").as_bytes());
        self.writer().cached = None;
        written
    }
}

fn read_token(archive: &Archive<'_>) -> io::Result<Option<u64>> {
    let file = match archive.open(FOLDER, NAME) {
        Err(error) if is_broken(&error) => return Ok(None),
        opened => opened?,
    };
    let token = io::read_to_string(file.take(limits::ARCHIVE_METADATA_BYTES_MAX))?.trim().parse();
    token.map(Some).map_err(|_| {
        let key = archive.key(FOLDER, NAME);
        io::Error::other(format!(
            "{ARCHIVE}/{key} is damaged; stop any copy of this cluster, and delete that file"
        ))
    })
}

/// The checkpoints of this incarnation's restore points, and of its newest backup.
fn last_checkpoints(
    store: &dyn BackupStore,
    archive: &Archive<'_>,
    owner: &Owner,
) -> io::Result<Vec<u64>> {
    let points =
        archive.points()?.into_iter().filter(|it| it.started_ms == owner.lineage.started_ms);
    let mut checkpoints: Vec<u64> = points.map(|it| it.checkpoint).collect();
    for id in store.list()?.into_iter().rev().take(limits::WRITER_BACKUPS_COMPARED) {
        match read_manifest(store, id) {
            // The checkpoint of an offline backup is in no log.
            Ok(manifest)
                if manifest.owner() == *owner
                    && manifest.lineage.is_some()
                    && !manifest.is_offline =>
            {
                checkpoints.extend(manifest.partitions.iter().map(|it| it.checkpoint_id));
                break;
            }
            Err(error @ BackupError::Store { .. }) => return Err(io::Error::other(error)),
            // It is another cluster's, or not complete.
            _ => {}
        }
    }
    Ok(checkpoints)
}
