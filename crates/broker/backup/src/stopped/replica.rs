//! The replica that a partition is backed up from, and its part of the backup.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use skep_broker_api::{BackupError, BackupId, BackupStore, Part};
use skep_engine::{Engine, Settings};
use skep_feed::{Entry, Place};
use skep_partition::{PartFailure, Store, accepted_entries};
use skep_protocol::{
    Caller, CheckpointIntent, CheckpointRecord, EntryId, FeatureLevel, NO_KEY, PartitionId,
    Payload, Record, RecordType, codec,
};
use skep_raft::StoppedLog;
use skep_storage::snapshot;
use skep_view::{Snapshot, VIEW_FOLDER, database_name, stopped_snapshot};

use crate::format::log_file;
use crate::format::{MeasuredFile, PartFiles};
use crate::owner::ClusterFacts;
use crate::stopped::StoppedSettings;
use crate::stopped::folder::{Folder, Folders};

/// A replica whose log replays onto its state.
pub(super) struct Replica {
    pub(super) partition: PartitionId,
    pub(super) last_checkpoint: u64,
    node_id: u32,
    state: Store,
    log: StoppedLog,
    /// Where the copy of the log begins.
    start: Place,
    last_entry: EntryId,
    position: u64,
    /// The view's database, and whether it has no gaps.
    history: Option<(Snapshot, bool)>,
}

/// Calls `visit` for the entries after a position, as the state machine would accept them.
fn walk(
    log: &StoppedLog,
    mut place: Place,
    mut visit: impl FnMut(&Entry) -> io::Result<()>,
) -> io::Result<()> {
    loop {
        let entries = accepted_entries(place, log.read(place.next)?).map_err(io::Error::other)?;
        let Some(last) = entries.last() else { return Ok(()) };
        place = last.end();
        entries.iter().try_for_each(&mut visit)?;
    }
}

/// Where the backup's log starts. That is the start of the replica's log if it leads to the stored state, because
/// exporters and the history may need it; otherwise the stored state.
fn start_of(log: &StoppedLog, stored: Place) -> io::Result<Place> {
    let (next, mut first, mut from) = (log.first_index(), None, log.first_index());
    while first.is_none() && from < stored.next {
        let read = log.read(from)?;
        let Some((last, _)) = read.last() else { break };
        from = last.index + 1;
        first = read.iter().find_map(|(_, batch)| codec::positions(batch).ok().flatten());
    }
    let Some((first, _)) = first else { return Ok(stored) };
    let (start, mut leads_there) = (Place { next, position: first.saturating_sub(1) }, false);
    walk(log, start, |entry| {
        leads_there |= entry.end() == stored;
        Ok(())
    })?;
    Ok(if leads_there { start } else { stored })
}

impl Replica {
    /// The most up-to-date replica among at least half.
    pub(super) fn choose(
        folders: &Folders,
        partition: PartitionId,
        settings: &StoppedSettings,
    ) -> Result<Self, BackupError> {
        let (members, mut replicas) = (folders.members(partition), Vec::new());
        for (node, folder) in folders.by_node.iter().filter(|(node, _)| members.contains(node)) {
            let opened =
                Self::open(folder, partition, folders.cluster.message_partitions, settings);
            replicas.extend(opened.map_err(|error| {
                BackupError::target(format!(
                    "cannot read partition {partition} of broker {node}: {error}"
                ))
            })?);
        }
        let (found, needed) = (replicas.len(), folders.replicas_needed(partition));
        let best = replicas.into_iter().max_by_key(|it| (it.last_entry, it.has_whole_history()));
        best.filter(|_| found >= needed).ok_or_else(|| {
            BackupError::target(format!(
                "partition {partition} has its replicas on the brokers {members:?}, and only {needed} of them together \
                 are sure to have all of its data, but {found} were given; stop the cluster and repeat --data-dir for \
                 each broker. If a majority is lost, force a reconfiguration and back up the running cluster"
            ))
        })
    }

    /// `None` for a replica that is empty, or catches up after losing its data.
    fn open(
        folder: &Folder,
        partition: PartitionId,
        partitions: u32,
        settings: &StoppedSettings,
    ) -> io::Result<Option<Self>> {
        let state = folder.data.store(partition).map_err(io::Error::other)?;
        state.recover().map_err(io::Error::other)?;
        let stored = state.stored_meta().map_err(io::Error::other)?.map(|meta| meta.entry);
        let log = StoppedLog::open(folder.data.stream(partition))?;
        let Some(last_entry) = log.last()?.max(stored).filter(|_| !log.is_recovering()) else {
            return Ok(None);
        };
        let engine =
            Engine::new(Settings { partition_id: partition, partitions }, Arc::new(state.clone()));
        let mut engine = engine.map_err(io::Error::other)?;
        let stored =
            Place { next: stored.map_or(0, |it| it.index + 1), position: engine.last_position() };
        if log.first_index() > stored.next.max(1) {
            return Err(io::Error::other("its log begins after its state ends"));
        }
        let stored = Place { next: stored.next.max(log.first_index()), ..stored };
        walk(&log, stored, |entry| {
            let records = codec::decode_entries(entry.batch.clone()).map_err(io::Error::other)?;
            engine.replay(records).map_err(io::Error::other)
        })?;
        let (start, position) = (start_of(&log, stored)?, engine.last_position());
        let view = folder.data.folder.join(VIEW_FOLDER);
        let has_view =
            folder.data.disk.list(&view).is_ok_and(|it| it.contains(&database_name(partition)));
        let mut history = None;
        if has_view && !settings.without_history {
            let unusable = |reason: &dyn std::fmt::Display| {
                io::Error::other(format!(
                    "its history is unusable ({reason}); --without-history leaves it out"
                ))
            };
            let found = stopped_snapshot(&view.join(database_name(partition)));
            let (snapshot, at, is_complete) = found.map_err(|error| unusable(&error))?;
            if !(start.position..=position).contains(&at) {
                return Err(unusable(&"the log does not continue it"));
            }
            history = Some((snapshot, is_complete));
        }
        let last_checkpoint = engine.last_checkpoint().map_or(0, |(id, _)| id);
        let node_id = folder.node_id;
        Ok(Some(Self {
            partition,
            last_checkpoint,
            node_id,
            state,
            log,
            start,
            last_entry,
            position,
            history,
        }))
    }

    pub(super) fn has_whole_history(&self) -> bool {
        self.history.as_ref().is_some_and(|(_, is_complete)| *is_complete)
    }

    /// Writes the part's files. A checkpoint record is appended to the log, so that it ends like that of any other
    /// backup.
    pub(super) fn write(
        &self,
        store: &dyn BackupStore,
        cluster: &ClusterFacts,
        id: BackupId,
        checkpoint: u64,
        now_ms: i64,
    ) -> io::Result<Part> {
        let (partition, node_id) = (self.partition, self.node_id);
        let files = PartFiles { store, cluster, id, checkpoint, partition, node_id };
        let create = |suffix: &str| files.create(suffix).map_err(io::Error::other);
        let append =
            |file: &mut MeasuredFile, bytes: &[u8]| file.append(bytes).map_err(io::Error::other);
        let finish = |file: MeasuredFile| file.finish().map_err(io::Error::other);
        let (mut log, mut count) = (create(".log")?, 1);
        append(&mut log, &log_file::header())?;
        walk(&self.log, self.start, |Entry { term, index, batch, .. }| {
            count += 1;
            append(&mut log, &log_file::entry(EntryId { term: *term, index: *index }, batch))
        })?;
        let (cut, position) =
            (EntryId { index: self.last_entry.index + 1, ..self.last_entry }, self.position + 1);
        append(&mut log, &log_file::entry(cut, &checkpoint_batch(checkpoint, position, now_ms)))?;
        append(&mut log, &log_file::footer(count))?;
        let log = finish(log)?;
        let view = self.state.tables.view().map_err(io::Error::other)?;
        let snapshot = view.meta().map_err(io::Error::other)?.map(|meta| {
            let mut file = create(".snapshot")?;
            snapshot::export(&*view, &meta, &mut |bytes| append(&mut file, bytes))
                .map_err(io::Error::other)?;
            finish(file)
        });
        let history = self.history.as_ref().map(|(snapshot, _)| {
            let pieces = snapshot.pieces().map(|it| it.map_err(PartFailure::new));
            files.write_history(snapshot.bytes(), pieces).map_err(io::Error::other)
        });
        Ok(Part {
            partition_id: self.partition,
            node_id: self.node_id,
            checkpoint_id: checkpoint,
            checkpoint_position: position,
            entry_term: cut.term,
            entry_index: cut.index,
            snapshot: snapshot.transpose()?,
            log,
            history: history.transpose()?,
            created_at_ms: now_ms,
            increment: None,
        })
    }
}

/// A batch with one CHECKPOINT CREATED record.
fn checkpoint_batch(checkpoint_id: u64, position: u64, now_ms: i64) -> Bytes {
    let value = CheckpointRecord { checkpoint_id, checkpoint_position: position };
    let record = Record {
        position,
        source_position: 0,
        key: NO_KEY,
        timestamp_ms: now_ms,
        record_type: RecordType::Event,
        operation_reference: 0,
        caller: Caller::default(),
        rejection: None,
        payload: Payload::Checkpoint(CheckpointIntent::Created, value),
    };
    let mut batch = Vec::new();
    codec::encode_entry_at(FeatureLevel::LATEST, &[record], &mut batch);
    batch.into()
}
