//! Opens a replica and starts its tasks.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{BasicNode, Raft};
use parking_lot::Mutex;
use skep_env::{Random, Tasks, task, watch};
use skep_storage::StreamHandle;
use tokio::sync::{Notify, mpsc};

use crate::events::{EventQueue, ReplicationEvent};
use crate::limits;
use crate::peers::Peers;
use crate::replica::admission::Admission;
use crate::replica::applied::Applied;
use crate::replica::bootstrap::FirstMembers;
use crate::replica::committer::Committer;
use crate::replica::core::Core;
use crate::replica::election_hold::ElectionHold;
use crate::replica::forced::ForcedMembership;
use crate::replica::heartbeats::Acknowledged;
use crate::replica::inbox::RaftInbox;
use crate::replica::log_storage::LogStorage;
use crate::replica::network::Network;
use crate::replica::proposals::Refusals;
use crate::replica::quiescence::Quiescence;
use crate::replica::read_index::ReadIndex;
use crate::replica::snapshot_receive::SnapshotReceive;
use crate::replica::standalone::StandaloneLog;
use crate::replica::state_machine::{SnapshotStore, StateMachine};
use crate::replica::status::ReplicaStatus;
use crate::replica::ticks::LeaderContact;
use crate::replica::timing::RaftTimeouts;
use crate::replica::types::TypeConfig;
use crate::replica::{RaftReplication, campaign, consistency_check, observe, runtime, timing};

/// The configuration and dependencies of a replica.
pub struct RaftSettings {
    /// This node.
    pub node_id: u64,
    /// The group's name in log messages.
    pub name: String,
    /// The log.
    pub stream: StreamHandle,
    /// The [`crate::replication::Replication::checkpoint_meta`] of the checkpoint in the state
    /// store.
    pub checkpoint_meta: Option<Vec<u8>>,
    /// The state store, for replicas that are too far behind.
    pub snapshots: Arc<dyn SnapshotStore>,
    /// Signalled when an event is queued.
    pub wake: Arc<Notify>,
    /// The initial members, including this node, with their election priorities (higher wins). They
    /// form the group if none has data; afterwards the log defines the membership.
    pub members: BTreeMap<u64, u32>,
    /// The group is known to exist, so an empty node must not initialise another one.
    pub joins: bool,
    /// The data folder is an older copy, so the replica recovers like one that has lost its disk, but keeps its log.
    pub is_rolled_back: bool,
    /// The node is in no cluster, so the group cannot get another member or leader while this replica runs.
    pub is_standalone: bool,
    /// The outcome of a forced reconfiguration that this replica has survived.
    pub forced: Option<ForcedMembership>,
    /// The transport to the other members.
    pub peers: Arc<dyn Peers>,
    /// Heartbeat, election and request timeouts.
    pub timeouts: RaftTimeouts,
    /// Runs blocking work, such as reading a snapshot.
    pub tasks: Arc<dyn Tasks>,
    /// Random numbers, for all replicas on this thread.
    pub random: Arc<dyn Random>,
}

/// A replica could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The log or the checkpoint cannot be read.
    #[error("the replicated log cannot be opened: {0}")]
    Log(#[from] std::io::Error),
    /// openraft refused.
    #[error("the replica cannot start: {0}")]
    Raft(String),
}

fn refused(error: impl std::fmt::Display) -> OpenError {
    OpenError::Raft(error.to_string())
}

/// Whether the stored membership names no other node. openraft must have served a request, so that its metrics are set.
fn has_no_other_member(raft: &Raft<TypeConfig, StateMachine>, node_id: u64) -> bool {
    let metrics = raft.metrics();
    let status = ReplicaStatus::of(&metrics.borrow_watched(), |_| None, Duration::ZERO);
    status.is_alone(node_id)
}

/// Capacity of the queue of connection events. Further events are dropped, and the election
/// timeouts apply instead.
const LINK_EVENTS_MAX: usize = 64;

impl RaftReplication {
    /// Opens the replica. A sole voter campaigns at once; an empty node bootstraps in the
    /// background. Must be called inside the `current_thread` runtime of its partition.
    ///
    /// # Errors
    /// When log or checkpoint cannot be read.
    pub fn open(settings: RaftSettings) -> BoxFuture<'static, Result<Self, OpenError>> {
        // Boxed, so that openraft is compiled here and not in each caller.
        Box::pin(Self::load_and_start(settings))
    }

    async fn load_and_start(settings: RaftSettings) -> Result<Self, OpenError> {
        let RaftSettings { node_id, name, stream, checkpoint_meta, snapshots, timeouts, .. } =
            settings;
        runtime::set_random(settings.random.clone());
        let events = Arc::new(EventQueue::new(settings.wake));
        let last = stream.last_index();
        let hold = ElectionHold::new(timeouts.vote());
        let log = LogStorage::open(node_id, stream.clone(), events.clone(), hold.clone())?;
        let (reader, hard, refusals) = (log.reader(), log.hard(), Arc::new(Refusals::default()));
        let applied = Applied::load(checkpoint_meta.as_deref())?;
        let alone = settings.members.keys().all(|member| *member == node_id) && !settings.joins;
        let purged = hard.read().purged;
        consistency_check::LogAndState { applied: applied.last, purged, last, is_alone: alone }
            .check()?;
        if let Some(forced) = &settings.forced {
            forced.adopt_term(&hard).await?;
        }
        let checkpoint = Mutex::new(applied.last.map(|last| last.index()));
        let is_only_node = settings.peers.possible().iter().all(|node| *node == node_id);
        let applied = Arc::new(Mutex::new(applied));
        let committer = Arc::new(Committer {
            node_id,
            events: events.clone(),
            hard: hard.clone(),
            refusals: refusals.clone(),
            applied: applied.clone(),
        });
        let standalone = (settings.is_standalone && alone && settings.forced.is_none())
            .then(|| StandaloneLog::new(stream, log.appender(), committer.clone()));
        let machine = StateMachine { committer, snapshots: snapshots.clone() };
        let quiescence = Arc::new(Quiescence::new(timeouts));
        let network_reader = reader.clone();
        let network = Network {
            peers: settings.peers.clone(),
            tasks: settings.tasks,
            random: settings.random.clone(),
            timeouts,
            hold: hold.clone(),
            quiescence: quiescence.clone(),
            first_index: Arc::new(move || network_reader.first_index()),
        };
        let config = timing::config(name, timeouts, !alone).map_err(refused)?;
        let raft = Raft::new(node_id, config, network, log, machine).await.map_err(refused)?;
        if settings.is_rolled_back {
            raft.runtime_config().elect(false);
        }
        if let Some(forced) = &settings.forced {
            raft.runtime_config().elect(false);
            forced.append(&raft).await?;
        }
        let has_data = raft.is_initialized().await.map_err(refused)?;
        let is_rolled_back = settings.is_rolled_back;
        let is_started = has_data && !is_rolled_back || alone && is_only_node;
        let core = Arc::new(Core {
            node_id,
            standalone: standalone.filter(|_| has_no_other_member(&raft, node_id)),
            events,
            applied,
            hard: hard.clone(),
            timeouts,
            hold,
            contact: Arc::new(LeaderContact::new(timeouts)),
            acknowledged: Acknowledged::new(hard.clone()),
            quiescence,
            observer_due: Mutex::default(),
            random: settings.random,
            read_index: ReadIndex::default(),
            refusals,
            admission: Arc::new(Admission::new(
                hard,
                is_started,
                is_rolled_back,
                timeouts.link_silence,
            )),
            peers: settings.peers,
            priorities: Mutex::new(settings.members.clone()),
            status: watch::Sender::new(ReplicaStatus::default()),
            transferring: false.into(),
            proposed: Mutex::default(),
            checkpoint,
            campaigns: 0.into(),
            raft,
        });
        core.status.send_replace(core.look());
        let first = FirstMembers { members: settings.members, joins: settings.joins };
        let mut replica = Self::with_tasks(core, reader, snapshots);
        if !has_data && alone && is_only_node {
            let members = BTreeMap::from([(node_id, BasicNode::default())]);
            replica.core.raft.initialize(members).await.map_err(refused)?;
        } else {
            replica.join_group(first, has_data).await?;
        }
        Ok(replica)
    }

    /// Spawns the adapter's background tasks.
    fn with_tasks(
        core: Arc<Core>,
        reader: crate::replica::log_storage::LogReader,
        snapshots: Arc<dyn SnapshotStore>,
    ) -> Self {
        let (incoming, requests) = mpsc::channel(limits::RAFT_INBOX_REQUESTS);
        let (links, link_events) = mpsc::channel(LINK_EVENTS_MAX);
        let inbox = RaftInbox {
            raft: core.raft.clone(),
            admission: core.admission.clone(),
            snapshots: SnapshotReceive::new(snapshots),
            log: reader.clone(),
            acknowledged: core.acknowledged.clone(),
            hard: core.hard.clone(),
            quiescence: core.quiescence.clone(),
            hold: core.hold.clone(),
            contact: core.contact.clone(),
            applied: core.applied.clone(),
        };
        let tasks = vec![
            task::spawn(inbox.run(requests)).abort_handle(),
            task::spawn(campaign::watch_links(core.clone(), link_events)).abort_handle(),
            task::spawn(observe::observe(core.clone())).abort_handle(),
            task::spawn(observe::watch_refusals(core.clone())).abort_handle(),
        ];
        Self { core, reader, incoming, links, tasks }
    }

    /// Bootstraps if necessary, and enables elections once the replica may vote.
    async fn join_group(&mut self, first: FirstMembers, has_data: bool) -> Result<(), OpenError> {
        let core = &self.core;
        // A crash may have come after the append that completed the recovery, but before the flag
        // was cleared.
        let last = core.raft.with_raft_state(|state| state.log_ids.last().copied());
        let complete = core.admission.stored(last.await.map_err(refused)?);
        if let Some(complete) = complete.filter(|_| core.admission.is_started()) {
            core.admission.finish_recovery(complete).await;
        }
        // A recovering replica may have only an early membership, in which it is the sole voter.
        let knows_all = has_data && core.admission.may_vote();
        if knows_all && core.look().is_alone(core.node_id) && core.look().voters.len() == 1 {
            // Nobody else can be the leader of a replica without others: do not wait for a timeout.
            return core.raft.trigger().elect(false).await.map_err(refused);
        }
        core.raft.runtime_config().elect(knows_all);
        let core = core.clone();
        let join = async move {
            let started = if !has_data {
                core.bootstrap(&first).await
            } else if core.admission.is_started() {
                Ok(())
            } else {
                core.recover_keeping_log(&first).await
            };
            if let Err(reason) = started {
                let reason = format!("this replica cannot bootstrap its Raft group: {reason}");
                core.events.push(ReplicationEvent::Failed { reason });
                return;
            }
            core.admission.caught_up().await;
            core.raft.runtime_config().elect(true);
            core.campaign_first().await;
        };
        self.tasks.push(task::spawn(join).abort_handle());
        Ok(())
    }
}
