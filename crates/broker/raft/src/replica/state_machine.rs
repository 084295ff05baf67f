//! openraft's state machine: it turns committed entries into events, which the partition applies.

use std::io;
use std::io::Read;
use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, RaftSnapshotBuilder, Snapshot};
use parking_lot::Mutex;
use skep_storage::journal::is_passing;
use skep_storage::snapshot::SnapshotReceiver;

use crate::events::ReplicationEvent;
use crate::limits;
use crate::replica::applied::{Applied, CheckpointMeta};
use crate::replica::committer::Committer;
use crate::replica::types;
use crate::replica::types::{LogId, SnapshotMeta, StoredMembership, TypeConfig};

/// Snapshots of a partition: its last checkpoint, for replicas that are too far behind.
pub trait SnapshotStore: Send + Sync {
    /// The last checkpoint, if there is one, unchanged by later ones.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn view(&self) -> io::Result<Option<CheckpointView>>;

    /// Begins to receive the state of another replica. Nothing changes before
    /// [`SnapshotStore::install`].
    ///
    /// # Errors
    /// When the disk fails.
    fn receive(&self) -> io::Result<Box<dyn SnapshotSink>>;

    /// Receives a whole snapshot from a reader.
    ///
    /// # Errors
    /// When the snapshot is unreadable or incomplete, or the disk fails.
    fn receive_from(&self, reader: &mut dyn Read) -> io::Result<()> {
        let (mut sink, mut piece) = (self.receive()?, vec![0; limits::SNAPSHOT_PIECE_BYTES]);
        while let length @ 1.. = reader.read(&mut piece)? {
            sink.push(&piece[..length])?;
        }
        sink.finish()
    }

    /// Replaces the state with the last received snapshot. After a crash, the store repeats an
    /// interrupted installation before it serves reads.
    ///
    /// # Errors
    /// When the bytes are no snapshot, or the store cannot be written.
    fn install(&self) -> io::Result<()>;

    /// Removes a received snapshot, complete or not, that will not be installed. Returns false if it has to stay for now.
    ///
    /// # Errors
    /// When the disk fails.
    fn discard_received(&self) -> io::Result<bool> {
        Ok(true)
    }
}

/// Receives the chunks of a snapshot, in order.
pub trait SnapshotSink: Send {
    /// Appends a chunk.
    ///
    /// # Errors
    /// When the disk fails.
    fn push(&mut self, piece: &[u8]) -> io::Result<()>;

    /// Verifies the complete snapshot and keeps it for [`SnapshotStore::install`].
    ///
    /// # Errors
    /// When the snapshot is incomplete or the disk fails. The received data is then discarded.
    fn finish(self: Box<Self>) -> io::Result<()>;
}

impl SnapshotSink for SnapshotReceiver {
    fn push(&mut self, piece: &[u8]) -> io::Result<()> {
        Self::push(self, piece).map_err(io::Error::other)
    }

    fn finish(self: Box<Self>) -> io::Result<()> {
        Self::finish(*self).map(|_| ()).map_err(io::Error::other)
    }
}

/// Begins to read a snapshot.
pub type OpenSnapshot = Box<dyn FnOnce() -> io::Result<Box<dyn Read + Send>> + Send>;

/// A consistent view of a checkpoint. It pins the checkpoint, so do not hold it for long.
pub struct CheckpointView {
    /// Its [`crate::replication::Replication::checkpoint_meta`].
    pub replication_meta: Vec<u8>,
    /// Its bytes in the snapshot format of `skep-storage`. Costs nothing until it is called: most
    /// snapshots only allow a purge and are never read.
    pub open: OpenSnapshot,
}

impl std::fmt::Debug for CheckpointView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CheckpointView").finish_non_exhaustive()
    }
}

/// openraft's snapshot data: a handle to the last local checkpoint, or to a received snapshot.
pub(crate) struct StateSnapshot {
    open: Mutex<Option<OpenSnapshot>>,
    _lease: Option<Arc<FileLease>>,
}

/// Shared by the received snapshots that openraft may still install. Their file must not change meanwhile.
pub(crate) struct FileLease;

impl StateSnapshot {
    pub(crate) fn new(open: OpenSnapshot) -> Self {
        Self { open: Mutex::new(Some(open)), _lease: None }
    }

    /// The snapshot that the store has received but not installed.
    pub(crate) fn received(lease: Arc<FileLease>) -> Self {
        Self { open: Mutex::new(None), _lease: Some(lease) }
    }

    /// Takes the reader. Fails the second time, and for a received snapshot.
    pub(crate) fn open(&self) -> io::Result<OpenSnapshot> {
        let open = self.open.lock().take();
        open.ok_or_else(|| io::Error::other("the snapshot was already consumed"))
    }
}

/// The last checkpoint as an openraft snapshot.
fn current_snapshot(store: &dyn SnapshotStore) -> io::Result<Option<StateSnapshotOf>> {
    let Some(view) = store.view()? else { return Ok(None) };
    let meta: CheckpointMeta = serde_json::from_slice(&view.replication_meta)?;
    let meta = SnapshotMeta { last_log_id: Some(meta.log_id), last_membership: meta.membership };
    Ok(Some(Snapshot { meta, snapshot: StateSnapshot::new(view.open) }))
}

type StateSnapshotOf = openraft::type_config::alias::SnapshotOf<TypeConfig, StateSnapshot>;

/// The state machine of one replica.
pub(crate) struct StateMachine {
    pub(crate) committer: Arc<Committer>,
    pub(crate) snapshots: Arc<dyn SnapshotStore>,
}

impl StateMachine {
    /// Installs the received snapshot, and retries while the disk is full. Events are paused
    /// meanwhile, so that the partition does not read a partial state.
    async fn install(&self) -> io::Result<()> {
        self.committer.events.hold(true);
        let result = loop {
            match self.snapshots.install() {
                Err(error) if is_passing(&error) => {
                    tracing::warn!(%error, "no disk space to install the leader's snapshot; retrying");
                    tokio::time::sleep(Duration::from_millis(limits::DISK_FULL_PROBE_MS)).await;
                }
                result => break result,
            }
        };
        self.committer.events.hold(false);
        result
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = StateSnapshot;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let applied = self.committer.applied.lock();
        Ok((applied.last, applied.membership_at(applied.last.as_ref())))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            if self.committer.commit(entry) {
                self.committer.events.wait_for_room().await;
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder { snapshots: self.snapshots.clone() }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: StateSnapshot,
    ) -> Result<(), io::Error> {
        let _guard = self.committer.events.fail_on_panic();
        let applied = self.committer.applied.lock().last;
        assert!(
            applied <= meta.last_log_id,
            "the snapshot {meta} is older than the applied {applied:?}"
        );
        if let Ok(open) = snapshot.open() {
            self.snapshots.receive_from(&mut open()?)?;
        }
        self.install().await?;
        drop(snapshot);
        let Some(log_id) = meta.last_log_id else { return Ok(()) };
        let stored = self.snapshots.view()?.map(|view| view.replication_meta);
        let applied = Applied::load(stored.as_deref())?;
        if applied.last != Some(log_id) {
            let reason = format!("the snapshot of {log_id} has the state of {:?}", applied.last);
            return Err(io::Error::other(reason));
        }
        *self.committer.applied.lock() = applied;
        self.committer
            .events
            .push(ReplicationEvent::StateReplaced { entry: types::entry_id(&log_id) });
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<StateSnapshotOf>, io::Error> {
        current_snapshot(&*self.snapshots)
    }
}

/// Returns the last checkpoint as the snapshot, so building one costs nothing.
pub(crate) struct Builder {
    snapshots: Arc<dyn SnapshotStore>,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = StateSnapshot;

    async fn build_snapshot(&mut self) -> Result<StateSnapshotOf, io::Error> {
        let snapshot = current_snapshot(&*self.snapshots)?;
        snapshot.ok_or_else(|| io::Error::other("there is no checkpoint yet"))
    }
}
