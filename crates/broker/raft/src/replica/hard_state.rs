//! Raft's hard state: the vote, the purged index and the recovery flags.

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_storage::StreamHandle;
use tokio::time::Instant;

use crate::replica::log_storage::durable;
use crate::replica::types::{LogId, Vote};
use crate::replica::write_fence::WriteFence;

/// What a replica stores besides its entries.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct HardState {
    /// The candidate that this node voted for, or the leader that it follows.
    pub(crate) vote: Option<Vote>,
    /// The last purged entry, whose term is stored nowhere else.
    pub(crate) purged: Option<LogId>,
    /// This node joined an existing group without data, so it may have forgotten votes and entries.
    /// It does not vote until it has caught up, except as `helps` allows.
    #[serde(default)]
    pub(crate) recovering: bool,
    /// During recovery, it may vote for a candidate whose last log id is at least this.
    #[serde(default)]
    pub(crate) helps: Option<LogId>,
    /// This node is a founding member. A missing vote then means that it has not voted yet, not
    /// that it lost its data.
    #[serde(default)]
    pub(crate) founder: bool,
    /// The last term in which this node stepped down as leader, and the last entry that it had applied by then. It has
    /// acknowledged no later entry of that term.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) stepped_down: Option<(u64, u64)>,
    /// The last term that this node has led.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) led_term: Option<u64>,
}

impl HardState {
    /// The hard state of a log that is purged up to this entry.
    pub(crate) fn behind(purged: LogId) -> Self {
        Self { purged: Some(purged), ..Self::default() }
    }

    /// Ends the recovery.
    pub(crate) fn caught_up(&mut self) {
        self.recovering = false;
        self.helps = None;
    }
}

/// The hard state of one replica. Clones share it.
#[derive(Clone)]
pub(crate) struct HardStateStore(Arc<Shared>);

struct Shared {
    stream: StreamHandle,
    fence: WriteFence,
    state: Mutex<HardState>,
    /// The last vote that openraft has accepted, durable or not.
    newest_vote: Mutex<Option<Vote>>,
    /// How many elections this process has won, and when it won the last one.
    elections_won: Mutex<Option<(u64, Instant)>>,
    /// Serialises updates, because each one writes the whole state.
    saving: tokio::sync::Mutex<()>,
}

impl HardStateStore {
    pub(crate) fn open(stream: StreamHandle) -> io::Result<Self> {
        let state: HardState = match stream.hard_state() {
            Some(bytes) => serde_json::from_slice(&bytes)?,
            None => HardState::default(),
        };
        let (saving, newest_vote) = (tokio::sync::Mutex::default(), Mutex::new(state.vote));
        let (state, elections_won) = (Mutex::new(state), Mutex::default());
        let fence = WriteFence::default();
        Ok(Self(Arc::new(Shared { stream, fence, state, newest_vote, elections_won, saving })))
    }

    /// The fence of this store's writes, which the replica's appends share.
    pub(crate) fn fence(&self) -> &WriteFence {
        &self.0.fence
    }

    pub(crate) fn read(&self) -> HardState {
        self.0.state.lock().clone()
    }

    /// The vote that is durable, or the one that is being flushed.
    pub(crate) fn newest_vote(&self) -> Option<Vote> {
        *self.0.newest_vote.lock()
    }

    /// Persists a vote after `before`, which waits for the earlier writes.
    pub(crate) async fn save_vote(
        &self,
        vote: Vote,
        is_own: bool,
        before: impl Future<Output = ()>,
    ) -> io::Result<()> {
        *self.0.newest_vote.lock() = Some(vote);
        let led_term = (is_own && vote.committed).then_some(vote.leader_id.term);
        if led_term.is_some() {
            let mut won = self.0.elections_won.lock();
            *won = Some((won.map_or(0, |(count, _)| count) + 1, Instant::now()));
        }
        before.await;
        self.save(|hard| (hard.vote, hard.led_term) = (Some(vote), led_term.or(hard.led_term)))
            .await
    }

    /// How many elections this process has won, and when it won the last one.
    pub(crate) fn elections_won(&self) -> Option<(u64, Instant)> {
        *self.0.elections_won.lock()
    }

    /// The current term, if this node is its leader or candidate.
    pub(crate) fn own_term(&self, node_id: u64) -> Option<u64> {
        let state = self.0.state.lock();
        let vote = state.vote.as_ref()?;
        (vote.leader_id.voted_for == node_id).then_some(vote.leader_id.term)
    }

    /// Makes a change durable, then visible.
    pub(crate) async fn save(&self, change: impl FnOnce(&mut HardState)) -> io::Result<()> {
        let _saving = self.0.saving.lock().await;
        let mut state = self.read();
        change(&mut state);
        let bytes = serde_json::to_vec(&state)?;
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("votes are forgotten") {
            *self.0.state.lock() = state;
            return Ok(());
        }
        durable(self.fence(), |done| self.0.stream.save_hard_state(&bytes, done)).await?;
        *self.0.state.lock() = state;
        Ok(())
    }
}
