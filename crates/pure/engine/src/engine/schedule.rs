//! Due work: timers, deadlines, back-offs, expiries and queued slices.

mod backlog;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use skep_protocol::{
    BatchOperationExecutionIntent, BatchOperationRecord, Command, Feature, FeatureLevel,
    IdentityIndexIntent, IdentityIndexRecord, JobIntent, JobPermitIntent, JobPermitRecord,
    JobRecord, Key, MessageBatchIntent, MessageBatchRecord, NO_KEY, PartitionId, Payload,
    ProcessInstanceBatchIntent, ProcessInstanceBatchRecord, ScaleIntent, ScaleRecord, TimerIntent,
    TimerRecord,
};

use self::backlog::Backlog;
use crate::context::receivers::count_pending;
use crate::limits::{BOOTSTRAP_PENDING_MAX, DUE_COMMANDS_MAX};
use crate::state::{Rows, State, Table, TableKey, TableValue, TenantName};

/// Selects due work so that every process gets a share. Holds no state of the partition.
#[derive(Default)]
pub(crate) struct Scheduler {
    timers: Backlog,
    deadlines: Backlog,
    back_offs: Backlog,
}

impl Scheduler {
    /// Commands for what is due; of a backlog, the oldest of each process.
    pub(crate) fn due(&mut self, state: &State, now_ms: i64) -> Vec<Command> {
        let mut commands = Vec::new();
        for key in state.due_batches() {
            let payload = Payload::ProcessInstanceBatch(
                ProcessInstanceBatchIntent::Continue,
                ProcessInstanceBatchRecord::default(),
            );
            commands.push(Command::new(key, payload));
        }
        let timers = self
            .timers
            .due(&state.timer_due_dates, now_ms, |key, element| state.lane_of_timer(*element, key));
        let of_job = |key, (): &()| {
            state.lane_of(state.jobs.read(&key, |job| job.record.process_instance_key)?)
        };
        for ((_, key), element_instance_key) in timers {
            let record = TimerRecord { element_instance_key, ..TimerRecord::default() };
            commands.push(Command::new(key, Payload::Timer(TimerIntent::Trigger, record)));
        }
        for ((deadline_ms, key), ()) in self.deadlines.due(&state.job_deadlines, now_ms, of_job) {
            let record = JobRecord { deadline_ms, ..JobRecord::default() };
            commands.push(Command::new(key, Payload::Job(JobIntent::TimeOut, record)));
        }
        for ((_, key), ()) in self.back_offs.due(&state.job_back_offs, now_ms, of_job) {
            commands.push(Command::new(
                key,
                Payload::Job(JobIntent::RecurAfterBackoff, JobRecord::default()),
            ));
        }
        commands.extend(job_permits(state, now_ms));
        for partition_id in bootstraps_to_go_on(state) {
            let record = ScaleRecord { partition_id, ..ScaleRecord::default() };
            commands.push(Command::new(NO_KEY, Payload::Scale(ScaleIntent::Bootstrap, record)));
        }
        for (_, key) in batch_operations(state, now_ms, DUE_COMMANDS_MAX) {
            let intent = BatchOperationExecutionIntent::Execute;
            let payload = Payload::BatchOperationExecution(intent, BatchOperationRecord::default());
            commands.push(Command::new(key, payload));
        }
        if state.message_deadlines.first().is_some_and(|((due_ms, _), ())| due_ms <= now_ms) {
            let payload = Payload::MessageBatch(MessageBatchIntent::Expire, MessageBatchRecord {});
            commands.push(Command::new(NO_KEY, payload));
        }
        commands
    }
}

/// The command that begins or continues a backfill of the identity index, if one is due.
pub(crate) fn identity_backfill(state: &State, level: FeatureLevel) -> Option<Command> {
    (level >= Feature::IDENTITY_INDEX.level && state.needs_identity_backfill()).then(|| {
        let record = IdentityIndexRecord::default();
        Command::new(NO_KEY, Payload::IdentityIndex(IdentityIndexIntent::Backfill, record))
    })
}

/// One command for each job limit that has pools to report or permits to grant, or is not enforced yet.
fn job_permits(state: &State, now_ms: i64) -> impl Iterator<Item = Command> {
    let mut due: BTreeMap<TenantName, Vec<String>> = BTreeMap::new();
    for (_, name, value) in first_keys(&state.job_limits_due, |(due_ms, ..)| *due_ms <= now_ms) {
        due.entry(name).or_default().push(value);
    }
    for (name, ..) in first_keys(&state.job_pools_unreported, |_| true) {
        due.entry(name).or_default();
    }
    due.into_iter().map(|(name, values)| {
        let (job_type, tenant_id) = (name.name().to_owned(), name.tenant_id().to_owned());
        let record = JobPermitRecord { job_type, tenant_id, values, ..JobPermitRecord::default() };
        Command::new(NO_KEY, Payload::JobPermit(JobPermitIntent::Settle, record))
    })
}

/// The due batch operations, without those that only wait for their distribution.
fn batch_operations(state: &State, until_ms: i64, limit: usize) -> Vec<(i64, Key)> {
    let mut due = Vec::new();
    let Some((first, ())) = state.batch_operations_due.first() else { return due };
    state.batch_operations_due.scan(&first, None, &mut |&(due_ms, key), ()| {
        if due_ms > until_ms || due.len() == limit {
            return ControlFlow::Break(());
        }
        let is_executed = state.batch_operations.read(&key, |it| it.executed == it.items);
        if is_executed != Some(true) || !state.distributions.contains(&key) {
            due.push((due_ms, key));
        }
        ControlFlow::Continue(())
    });
    due
}

/// New partitions that can take more of what is deployed.
fn bootstraps_to_go_on(state: &State) -> Vec<PartitionId> {
    let mut partitions = first_keys(&state.bootstraps, |_| true);
    partitions.retain(|partition| {
        let open = state.bootstraps.get(partition).is_some_and(|row| !row.complete);
        open && count_pending(state, *partition, BOOTSTRAP_PENDING_MAX) < BOOTSTRAP_PENDING_MAX
    });
    partitions
}

fn first_keys<K: TableKey, V: TableValue>(
    table: &Table<K, V>,
    is_due: impl Fn(&K) -> bool,
) -> Vec<K> {
    first_rows(table, is_due).into_iter().map(|(key, _)| key).collect()
}

fn first_rows<K: TableKey, V: TableValue>(
    table: &impl Rows<K, V>,
    is_due: impl Fn(&K) -> bool,
) -> Vec<(K, V)> {
    let mut rows = Vec::new();
    let Some((first, _)) = table.first() else { return rows };
    table.scan(&first, None, &mut |key, value| {
        if !is_due(key) || rows.len() >= DUE_COMMANDS_MAX {
            return ControlFlow::Break(());
        }
        rows.push((key.clone(), value.clone()));
        ControlFlow::Continue(())
    });
    rows
}

/// When the next thing is due; the past when something is due already.
pub(crate) fn next_due_ms(state: &State) -> Option<i64> {
    let bootstrap = bootstraps_to_go_on(state).first().map(|_| i64::MIN);
    let batch = state.has_due_batches().then_some(i64::MIN);
    let timer = state.timer_due_dates.first().map(|((due_ms, _), _)| due_ms);
    let deadline = state.job_deadlines.first().map(|((due_ms, _), ())| due_ms);
    let back_off = state.job_back_offs.first().map(|((due_ms, _), ())| due_ms);
    let message = state.message_deadlines.first().map(|((due_ms, _), ())| due_ms);
    let operation = batch_operations(state, i64::MAX, 1).first().map(|(due_ms, _)| *due_ms);
    let report = state.job_pools_unreported.first().map(|_| i64::MIN);
    let permits = report.or_else(|| state.job_limits_due.first().map(|((due_ms, ..), ())| due_ms));
    let all = [operation, bootstrap, batch, timer, deadline, back_off, message, permits];
    all.into_iter().flatten().min()
}
