//! Reads of a partition's state for the broker, and its raw rows for comparing replicas.

use std::ops::ControlFlow;

use skep_protocol::access::ADMIN_USERNAME;
use skep_protocol::{Command, EntityType, ErrorType, IdentityRecord, ReaderRecord};

use super::{Engine, PendingDistributions, pending_distributions};
use crate::command;
use crate::read::{Reading, StateResult};
use crate::state::{BackingError, JobQueue, RowVisitor, StateDigest, WrittenVisitor, subject};

/// Begins the names of READER rows that hold a reader's data instead of its position. It sorts after every reader's name.
pub const READER_VALUE_PREFIX: &str = "~";

impl Engine {
    /// Unacknowledged distributions, ascending by partition; normally empty.
    #[must_use]
    pub fn pending_distributions(&self) -> Vec<PendingDistributions> {
        pending_distributions::pending(
            &self.partition.state,
            &self.partition.receivers,
            self.partition_count(),
        )
    }

    /// The limited job types that have jobs with a permit and without a worker; `None` if there is no limit.
    #[must_use]
    pub fn admitted_job_types(&self) -> Option<Vec<String>> {
        let limits = Some(self.partition.state.all_job_limits()).filter(|it| !it.is_empty())?;
        let admitted = limits.into_iter().map(|it| it.record).filter(|it| {
            let queue = JobQueue { tenant_id: &it.tenant_id, job_type: &it.job_type };
            !self.partition.state.is_job_queue_closed(queue)
                && !self.partition.state.first_jobs(queue, 1).is_empty()
        });
        Some(admitted.map(|it| it.job_type).collect())
    }

    /// Whether a job of the default tenant can be activated.
    #[must_use]
    pub fn has_activatable_job(&self, job_type: &str) -> bool {
        !self.partition.state.first_jobs(JobQueue { tenant_id: "", job_type }, 1).is_empty()
    }

    /// How many partitions there are, as this one knows.
    #[must_use]
    pub fn partition_count(&self) -> u32 {
        self.partition.state.partition_count(self.partition.settings.partitions)
    }

    /// The position of the last record that was written or replayed.
    #[must_use]
    pub fn last_position(&self) -> u64 {
        self.partition.state.meta.last_position
    }

    /// The subject of an unprocessed command. It equals [`crate::subject`] of the command's records.
    #[must_use]
    pub fn subject_of(&self, command: &Command) -> Option<String> {
        subject::subject_of(&self.partition.state, command)
    }

    /// The checkpoint command to process, in its own outcome, before a command from another partition. It creates the
    /// checkpoint that the sender had at send time. Without it the command is rejected.
    #[must_use]
    pub fn checkpoint_before(&self, command: &Command) -> Option<Command> {
        command::checkpoint::before(self.partition.state.meta.checkpoint_id, command)
    }

    /// The last CHECKPOINT of this partition, for backups: its id, and the position of its CREATED
    /// event.
    #[must_use]
    pub fn last_checkpoint(&self) -> Option<(u64, u64)> {
        let meta = &self.partition.state.meta;
        (meta.checkpoint_id > 0).then_some((meta.checkpoint_id, meta.checkpoint_position))
    }

    /// Whether the state has identity data that only a node with authentication writes: configured rows, or the
    /// administrator that a broker creates.
    #[must_use]
    pub fn has_run_protected(&self) -> bool {
        let administrator = IdentityRecord::entity(EntityType::User, ADMIN_USERNAME).row_key();
        self.partition.state.identities_initialized.first().is_some()
            || self.partition.state.identities.read(&administrator, |it| it.is_local) == Some(true)
    }

    /// How far readers of the log have come that run on leaders.
    #[must_use]
    pub fn readers(&self) -> Vec<ReaderRecord> {
        self.reader_rows(String::new(), Some(READER_VALUE_PREFIX.to_owned()))
    }

    /// The data that those readers have stored.
    #[must_use]
    pub fn reader_values(&self) -> Vec<ReaderRecord> {
        self.reader_rows(READER_VALUE_PREFIX.to_owned(), None)
    }

    fn reader_rows(&self, from: String, to: Option<String>) -> Vec<ReaderRecord> {
        let mut readers = Vec::new();
        self.partition.state.readers.scan(&from, to.as_ref(), &mut |_, reader| {
            readers.push(reader.clone());
            ControlFlow::Continue(())
        });
        readers
    }

    /// Counts so many more of the incidents that there were at the start; true when all are counted.
    pub fn count_incidents(&mut self, rows_max: usize) -> bool {
        self.partition.state.count_incidents(rows_max)
    }

    /// How many incidents there are of each error type; `None` until [`Engine::count_incidents`] has
    /// counted all.
    #[must_use]
    pub fn incidents(&self) -> Option<Vec<(ErrorType, u64)>> {
        let counts = &self.partition.state.incident_counts;
        counts.is_complete().then(|| counts.by_type())
    }

    /// Every live row of state as bytes (table, key, value), sorted by table and key: equal states
    /// are equal rows. Takes no memory for them.
    pub fn visit_rows(&self, visit: &mut RowVisitor<'_>) {
        self.partition.state.visit_rows(visit);
    }

    /// The digest by which replicas are compared; reads every row.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn digest(&self) -> Result<StateDigest, BackingError> {
        let digest = self.partition.state.digest();
        self.partition.state.take_failure().map_or(Ok(digest), Err)
    }

    /// From now on the engine remembers which rows are written, for [`Engine::take_written`]. For tests that
    /// compare states after every command; without it nothing is remembered.
    pub fn watch_rows(&mut self) {
        self.partition.state.watch();
    }

    /// Visits every row that was written, or whose change was undone, since the last call, as it is
    /// now: all others are as they were.
    pub fn take_written(&mut self, visit: &mut WrittenVisitor<'_>) {
        self.partition.state.take_written(visit);
    }

    /// [`Engine::visit_rows`], gathered.
    #[must_use]
    pub fn dump(&self) -> Vec<(u8, Vec<u8>, Vec<u8>)> {
        let mut rows = Vec::new();
        self.visit_rows(&mut |table, key, value| rows.push((table, key.to_vec(), value.to_vec())));
        rows
    }

    /// Goes on with a reading for about as long as `rows_max` rows take; gives the answer when it is
    /// complete. The state may change between two calls: what is there all the time is found once.
    ///
    /// # Errors
    /// When the backing cannot be read: the partition must stop.
    pub fn read(
        &mut self,
        reading: &mut Reading,
        rows_max: usize,
    ) -> Result<Option<StateResult>, BackingError> {
        let result = reading.advance(&mut self.partition, rows_max);
        self.partition.state.take_failure().map_or(Ok(result), Err)
    }
}
