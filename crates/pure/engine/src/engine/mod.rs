//! The public interface: one command in, one outcome out.

mod checkpoints;
mod facts;
mod pending_distributions;
mod processing;
mod replay;
mod resend;
mod restore_point;
mod schedule;

use std::sync::Arc;

use skep_protocol::{Command, FeatureLevel, PartitionId};

use self::resend::Resending;
use crate::context::partition::Settings;
use crate::context::{Effect, Partition};
use crate::limits::RunawayLimits;
use crate::state::{Backing, BackingError, Checkpoint, Meta};

pub use facts::READER_VALUE_PREFIX;
pub use pending_distributions::PendingDistributions;
pub use replay::{ReplayError, Replayer};
pub use restore_point::RestorePoint;

/// One partition's engine.
pub struct Engine {
    partition: Partition,
    resending: Resending,
    scheduler: schedule::Scheduler,
    /// The result of [`Engine::next_due_ms`], until one of its inputs may have changed. A broker asks several times per round.
    next_due: Option<Option<i64>>,
    stored_position: u64,
    checkpoint: Option<Arc<Checkpoint>>,
}

impl Engine {
    /// An engine whose state is what `backing` holds.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn new(settings: Settings, backing: Arc<dyn Backing>) -> Result<Self, BackingError> {
        let partition = Partition::new(settings, &backing)?;
        Ok(Self {
            stored_position: partition.state.meta.last_position,
            partition,
            resending: Resending::default(),
            scheduler: schedule::Scheduler::default(),
            next_due: None,
            checkpoint: None,
        })
    }

    /// `false` lets active instances share a business id, and `true` also rejects late assignments, which nothing checks.
    /// By default only creation keeps ids unique. Only the leader applies it.
    pub fn set_business_id_uniqueness(&mut self, is_enabled: Option<bool>) {
        self.partition.business_id_uniqueness = is_enabled;
    }

    /// Replaces the default limits on runaway models.
    pub fn set_limits(&mut self, limits: RunawayLimits) {
        self.partition.limits = limits;
    }

    /// Sets the memory budget of parsed processes and decisions.
    pub fn set_model_cache_bytes(&mut self, bytes: usize) {
        self.partition.definitions.resize(bytes);
    }

    /// Sets the level that commands are processed at; the default is the latest. Like the time, it is an input of the
    /// leader's decisions: [`Engine::replay`] does not depend on it.
    pub fn set_feature_level(&mut self, level: FeatureLevel) {
        if level != self.partition.feature_level {
            self.next_due = None;
        }
        self.partition.feature_level = level;
    }

    /// Makes the counter of every new key exceed this one. It is an input of the leader's decisions too: a replay takes
    /// the counter from the keys in the records.
    pub fn set_key_floor(&mut self, counter: u64) {
        self.partition.key_floor = counter;
    }

    /// The counter of the last key that a record has.
    #[must_use]
    pub fn key_counter(&self) -> u64 {
        self.partition.state.meta.key_counter
    }

    /// The rows and tombstones that this engine has read.
    #[must_use]
    pub fn rows_read(&self) -> u64 {
        self.partition.state.rows_read.total()
    }

    /// Commands that have become due at `now_ms`: timers, deadlines, back-offs, expiries, queued
    /// slices. At most a few times [`crate::limits::DUE_COMMANDS_MAX`]; ask again after processing
    /// them. Sends to repeat and answers that waited long enough come as effects.
    pub fn due(&mut self, now_ms: i64, effects: &mut Vec<Effect>) -> Vec<Command> {
        self.next_due = None;
        self.partition.receivers.due(
            &self.partition.state,
            self.partition_count(),
            now_ms,
            effects,
        );
        self.resending.due(&self.partition.state, self.partition.settings, now_ms, effects);
        let waiting = &mut self.partition.waiting.distributions;
        for waiter in waiting.extract_if(.., |waiter| waiter.until_ms <= now_ms) {
            let (request, response) = (waiter.request, waiter.response);
            effects.push(Effect::Respond { request, response });
        }
        let mut commands = self.scheduler.due(&self.partition.state, now_ms);
        commands.extend(schedule::identity_backfill(
            &self.partition.state,
            self.partition.feature_level,
        ));
        commands
    }

    /// Why the state could not be read, if so, since the last command: what was asked of the engine meanwhile may lack
    /// something, and it must not go on. A command says so itself, in its outcome.
    #[must_use]
    pub fn take_failure(&self) -> Option<BackingError> {
        self.partition.state.take_failure()
    }

    /// When [`Engine::due`] has to be asked again at the latest, epoch milliseconds.
    pub fn next_due_ms(&mut self) -> Option<i64> {
        let due_ms = self.next_due.unwrap_or_else(|| self.find_next_due_ms());
        self.next_due = Some(due_ms);
        due_ms
    }

    fn find_next_due_ms(&self) -> Option<i64> {
        let backfill =
            schedule::identity_backfill(&self.partition.state, self.partition.feature_level);
        let scheduled =
            backfill.map(|_| i64::MIN).or_else(|| schedule::next_due_ms(&self.partition.state));
        let resend = self.resending.next_ms(&self.partition.state);
        let distribution = self.partition.receivers.next_ms(&self.partition.state);
        let waiting = self.partition.waiting.distributions.iter();
        let answers =
            waiting.map(|waiter| waiter.until_ms).min().filter(|until_ms| *until_ms != i64::MAX);
        [scheduled, resend, distribution, answers].into_iter().flatten().min()
    }

    /// The broker says whether the leader of a partition can be reached. What was not acknowledged is
    /// sent again at once when it can (again, or the partition has another leader); no answer waits
    /// for it while it cannot. Without being told, the engine finds out by itself, a little later.
    pub fn set_reachable(&mut self, partition: PartitionId, reachable: bool) {
        self.next_due = None;
        self.partition.receivers.set_reachable(&self.partition.state, partition, reachable);
        if reachable {
            self.resending.reachable(partition);
        }
    }
}

/// Position of a checkpoint from its meta bytes; `None` when they are damaged.
#[must_use]
pub fn position_of_meta(meta: &[u8]) -> Option<u64> {
    <Meta as prost::Message>::decode(meta).ok().map(|meta| meta.last_position)
}

fn panic_message(panic: &(dyn std::any::Any + Send)) -> String {
    panic
        .downcast_ref::<&str>()
        .map(|text| (*text).to_owned())
        .or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "unknown failure".to_owned())
}
