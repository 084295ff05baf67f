//! The partition's interface to the engine, which tests implement with a small fake.

use std::sync::Arc;

use skep_engine::read::{Reading, StateResult};
use skep_engine::{
    BackingError, Checkpoint, Effect, Engine, Outcome, PendingDistributions, ReplayError, Replayer,
    RequestId, RowVisitor,
};
use skep_protocol::{Command, ErrorType, FeatureLevel, PartitionId, ReaderRecord};

use crate::state::position::Processed;

/// Builds the engine from the last checkpoint.
pub type EngineFactory<E> = Box<dyn Fn() -> Result<E, BackingError> + Send>;

/// The state that changed since the last checkpoint, as of one position.
pub trait StateChanges: Send + Sync {
    /// The position of the last record in it.
    fn position(&self) -> Processed;
    /// The engine's metadata as of that position.
    fn meta(&self) -> &[u8];
    /// Visits each changed row: table, key, and the value unless it was deleted.
    fn visit(&self, visit: &mut dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>));
    /// The read error that made the last visit incomplete, if any.
    fn failure(&self) -> Option<BackingError> {
        None
    }
}

/// The methods of [`Engine`] that a partition calls. The defaults are for test engines.
pub trait StateMachine {
    /// Processes a command into records and effects, and applies its events.
    fn process(
        &mut self,
        command: Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
    );
    /// The backup checkpoint to create before this command, if its sender has a newer one.
    fn checkpoint_before(&self, _: &Command) -> Option<Command> {
        None
    }
    /// The id and position of the last backup checkpoint.
    fn last_checkpoint(&self) -> Option<(u64, u64)> {
        None
    }
    /// The replicated positions of the leader-only log readers.
    fn readers(&self) -> Vec<ReaderRecord> {
        Vec::new()
    }
    /// The data that those readers have stored.
    fn reader_values(&self) -> Vec<ReaderRecord> {
        Vec::new()
    }
    /// The subject of a command; see [`skep_engine::subject`].
    fn subject_of(&self, _: &Command) -> Option<String> {
        None
    }
    /// Whether the state shows that the cluster has run with authentication.
    fn has_run_protected(&self) -> bool {
        false
    }
    /// Sets the level that commands are processed at.
    fn set_feature_level(&mut self, _level: FeatureLevel) {}
    /// Sets the memory for parsed models.
    fn set_model_cache_bytes(&mut self, _bytes: usize) {}
    /// Makes new keys exceed this counter.
    fn set_key_floor(&mut self, _counter: u64) {}
    /// The counter of the last key.
    fn key_counter(&self) -> u64 {
        0
    }
    /// Records whether another partition has a reachable leader.
    fn set_reachable(&mut self, _partition: PartitionId, _reachable: bool) {}
    /// The distributions that other partitions have not acknowledged.
    fn pending_distributions(&self) -> Vec<PendingDistributions> {
        Vec::new()
    }
    /// Why the stored state could not be read, if so.
    fn take_failure(&self) -> Option<BackingError> {
        None
    }
    /// Runs one slice of a query, and returns the result when it is complete.
    fn read(
        &mut self,
        _: &mut Reading,
        _rows_max: usize,
    ) -> Result<Option<StateResult>, BackingError> {
        Err(BackingError("this engine does not support queries".to_owned()))
    }
    /// Counts a slice of the stored incidents; returns whether it is done.
    fn count_incidents(&mut self, _rows_max: usize) -> bool {
        true
    }
    /// Whether a job of the default tenant can be activated.
    fn has_activatable_job(&self, _job_type: &str) -> bool {
        false
    }
    /// The limited job types whose permits no worker has used yet; `None` if there is no limit.
    fn admitted_job_types(&self) -> Option<Vec<String>> {
        None
    }
    /// The incidents by error type, once they are counted.
    fn incidents(&self) -> Option<Vec<(ErrorType, u64)>> {
        None
    }
    /// Applies the committed records that `visit` passes on; fails if they are inconsistent with the state.
    fn replay(
        &mut self,
        visit: impl FnOnce(&mut Replayer<'_>) -> Result<(), ReplayError>,
    ) -> Result<(), ReplayError>;
    /// The commands that are due at this time.
    fn due(&mut self, now_ms: i64, effects: &mut Vec<Effect>) -> Vec<Command>;
    /// When the next command is due, in epoch milliseconds.
    fn next_due_ms(&mut self) -> Option<i64>;
    /// The position of the last applied record.
    fn last_position(&self) -> Processed;
    /// The position of the last checkpoint.
    fn stored_position(&self) -> u64;
    /// The size of the state that no checkpoint has.
    fn dirty_bytes(&self) -> usize;
    /// Freezes the changes since the last checkpoint, if there are any.
    fn begin_checkpoint(&mut self) -> Option<Arc<dyn StateChanges>>;
    /// Drops the frozen changes, which the store has now.
    fn end_checkpoint(&mut self) -> Result<(), BackingError>;
    /// Keeps the frozen changes for the next checkpoint.
    fn abandon_checkpoint(&mut self);
    /// Visits every row, in the order of tables and keys.
    fn visit_rows(&self, visit: &mut RowVisitor<'_>);
}

impl StateChanges for Checkpoint {
    fn position(&self) -> Processed {
        Processed::new(Self::position(self))
    }

    fn meta(&self) -> &[u8] {
        Self::meta(self)
    }

    fn visit(&self, visit: &mut dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>)) {
        Self::visit(self, visit);
    }

    fn failure(&self) -> Option<BackingError> {
        Self::failure(self)
    }
}

impl StateMachine for Engine {
    fn process(
        &mut self,
        command: Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
    ) {
        Self::process(self, command, request, now_ms, outcome);
    }

    fn checkpoint_before(&self, command: &Command) -> Option<Command> {
        Self::checkpoint_before(self, command)
    }

    fn last_checkpoint(&self) -> Option<(u64, u64)> {
        Self::last_checkpoint(self)
    }

    fn readers(&self) -> Vec<ReaderRecord> {
        Self::readers(self)
    }

    fn reader_values(&self) -> Vec<ReaderRecord> {
        Self::reader_values(self)
    }

    fn subject_of(&self, command: &Command) -> Option<String> {
        Self::subject_of(self, command)
    }

    fn has_run_protected(&self) -> bool {
        Self::has_run_protected(self)
    }

    fn set_feature_level(&mut self, level: FeatureLevel) {
        Self::set_feature_level(self, level);
    }

    fn set_model_cache_bytes(&mut self, bytes: usize) {
        Self::set_model_cache_bytes(self, bytes);
    }

    fn set_key_floor(&mut self, counter: u64) {
        Self::set_key_floor(self, counter);
    }

    fn key_counter(&self) -> u64 {
        Self::key_counter(self)
    }

    fn set_reachable(&mut self, partition: PartitionId, reachable: bool) {
        Self::set_reachable(self, partition, reachable);
    }

    fn pending_distributions(&self) -> Vec<PendingDistributions> {
        Self::pending_distributions(self)
    }

    fn has_activatable_job(&self, job_type: &str) -> bool {
        Self::has_activatable_job(self, job_type)
    }

    fn admitted_job_types(&self) -> Option<Vec<String>> {
        Self::admitted_job_types(self)
    }

    fn take_failure(&self) -> Option<BackingError> {
        Self::take_failure(self)
    }

    fn read(
        &mut self,
        reading: &mut Reading,
        rows_max: usize,
    ) -> Result<Option<StateResult>, BackingError> {
        Self::read(self, reading, rows_max)
    }

    fn count_incidents(&mut self, rows_max: usize) -> bool {
        Self::count_incidents(self, rows_max)
    }

    fn incidents(&self) -> Option<Vec<(ErrorType, u64)>> {
        Self::incidents(self)
    }

    fn replay(
        &mut self,
        visit: impl FnOnce(&mut Replayer<'_>) -> Result<(), ReplayError>,
    ) -> Result<(), ReplayError> {
        self.replay_with(visit)
    }

    fn due(&mut self, now_ms: i64, effects: &mut Vec<Effect>) -> Vec<Command> {
        Self::due(self, now_ms, effects)
    }

    fn next_due_ms(&mut self) -> Option<i64> {
        Self::next_due_ms(self)
    }

    fn last_position(&self) -> Processed {
        Processed::new(Self::last_position(self))
    }

    fn stored_position(&self) -> u64 {
        Self::stored_position(self)
    }

    fn dirty_bytes(&self) -> usize {
        Self::dirty_bytes(self)
    }

    fn begin_checkpoint(&mut self) -> Option<Arc<dyn StateChanges>> {
        Self::begin_checkpoint(self).map(|checkpoint| checkpoint as Arc<dyn StateChanges>)
    }

    fn end_checkpoint(&mut self) -> Result<(), BackingError> {
        Self::end_checkpoint(self)
    }

    fn abandon_checkpoint(&mut self) {
        Self::abandon_checkpoint(self);
    }

    fn visit_rows(&self, visit: &mut RowVisitor<'_>) {
        Self::visit_rows(self, visit);
    }
}
