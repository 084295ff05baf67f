//! JOB_LIMIT: decided by partition 1 and distributed to the others. `job_permit.rs` enforces the limits.

use std::collections::BTreeSet;

use skep_protocol::{
    Command, Feature, JobLimitIntent as Intent, JobLimitRecord, NO_KEY, PartitionId, Payload,
    Rejection, tenant_or_default,
};

use super::job_permit;
use super::rejection::{Verdict, invalid_argument, not_found};
use crate::behavior::distribute;
use crate::context::{Context, DEPLOYMENT_PARTITION};
use crate::limits::{JOB_LIMIT_NAME_CHARS_MAX, JOB_LIMITS_MAX, JOB_RATE_PERIOD_MS_MAX};
use crate::state::{State, TenantName};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &JobLimitRecord,
) -> Verdict {
    let is_received = distribute::is_received(context, command);
    let is_request = !is_received && context.settings.partition_id == DEPLOYMENT_PARTITION;
    match intent {
        Intent::Update | Intent::Delete | Intent::Pause | Intent::Resume if is_request => {
            change(context, decide(&context.state, intent, value)?);
        }
        Intent::Distribute if is_received => distribute::receive(context, command, |context| {
            context.event(value.revision, event_of(value.clone()));
            job_permit::after_change(context, &name_of(value));
        }),
        Intent::Synchronize if is_received => distribute::receive(context, command, |context| {
            replace_all(context, command, &value.limits);
        }),
        _ => {
            return Err(invalid_argument(format!(
                "Expected a change of a job limit on partition '{DEPLOYMENT_PARTITION}', but got {} on partition '{}'",
                intent.name(),
                context.settings.partition_id
            )));
        }
    }
    Ok(())
}

fn name_of(record: &JobLimitRecord) -> TenantName {
    TenantName::new(&record.tenant_id, &record.job_type)
}

fn event_of(record: JobLimitRecord) -> Payload {
    let intent = if record.is_restrictive() { Intent::Updated } else { Intent::Deleted };
    Payload::JobLimit(intent, record)
}

/// A record that restricts nothing.
fn deletion_of(record: &JobLimitRecord) -> JobLimitRecord {
    let (job_type, tenant_id) = (record.job_type.clone(), record.tenant_id.clone());
    JobLimitRecord { job_type, tenant_id, ..JobLimitRecord::default() }
}

/// The limit after a request. It has a revision if nothing changes.
fn decide(
    state: &State,
    intent: Intent,
    request: &JobLimitRecord,
) -> Result<JobLimitRecord, Rejection> {
    check(intent, request).map_err(invalid_argument)?;
    let stored = match (state.job_limit(&name_of(request)), intent) {
        (Some(limit), _) => limit.record,
        (None, Intent::Delete | Intent::Resume) => {
            return Err(not_found(format!(
                "Expected a limit or a pause of job type '{}' in tenant '{}', but there is none",
                request.job_type,
                tenant_or_default(&request.tenant_id)
            )));
        }
        (None, _) if state.all_job_limits().len() >= JOB_LIMITS_MAX => {
            return Err(invalid_argument(format!(
                "Expected at most {JOB_LIMITS_MAX} limited or paused job types, but the cluster has as many \
                 already: delete a limit"
            )));
        }
        (None, _) => deletion_of(request),
    };
    let mut record = match intent {
        Intent::Update => JobLimitRecord {
            max_active: request.max_active,
            rate_count: request.rate_count,
            rate_period_ms: request.rate_period_ms,
            header: request.header.clone(),
            ..stored.clone()
        },
        Intent::Delete => deletion_of(request),
        _ => JobLimitRecord { is_paused: intent == Intent::Pause, ..stored.clone() },
    };
    if record != stored {
        record.revision = NO_KEY;
    }
    Ok(record)
}

fn check(intent: Intent, request: &JobLimitRecord) -> Result<(), String> {
    let is_name = |text: &str| {
        !text.trim().is_empty() && text.chars().nth(JOB_LIMIT_NAME_CHARS_MAX).is_none()
    };
    if !is_name(&request.job_type) {
        return Err(format!("Expected a job type of 1 to {JOB_LIMIT_NAME_CHARS_MAX} characters"));
    }
    if request.job_type == "*" && matches!(intent, Intent::Update | Intent::Pause) {
        return Err("Expected one job type, but '*' is no wildcard here. Name each type".to_owned());
    }
    if intent != Intent::Update {
        return Ok(());
    }
    if request.max_active == 0 && request.rate_count == 0 {
        return Err(
            "Expected a maximum of active jobs, a rate or both. To stop all jobs of the type, pause it"
                .to_owned(),
        );
    }
    if request.rate_count > 0 && !(1..=JOB_RATE_PERIOD_MS_MAX).contains(&request.rate_period_ms) {
        return Err(format!(
            "Expected the period of the rate to be from 1 to {JOB_RATE_PERIOD_MS_MAX} milliseconds, but it is {}",
            request.rate_period_ms
        ));
    }
    if !request.header.is_empty() && !is_name(&request.header) {
        return Err(format!(
            "Expected the name of a header of 1 to {JOB_LIMIT_NAME_CHARS_MAX} characters"
        ));
    }
    Ok(())
}

fn change(context: &mut Context<'_>, record: JobLimitRecord) {
    if record.revision != NO_KEY {
        // Logged although nothing changes, so that only a leader with a majority can respond.
        let (revision, event) = (record.revision, event_of(record));
        context.event(revision, event.clone());
        return context.respond_accepted(revision, event);
    }
    let (name, revision) = (name_of(&record), context.next_key());
    let record = JobLimitRecord { revision, pending_partitions: Vec::new(), ..record };
    let event = begin_revision(context, record.clone());
    let command = Payload::JobLimit(Intent::Distribute, record);
    distribute::to_all(context, revision, &command, (revision, event));
    job_permit::after_change(context, &name);
}

/// Writes a revision on partition 1, which grants no permit until every partition has reported for it.
fn begin_revision(context: &mut Context<'_>, record: JobLimitRecord) -> Payload {
    let (revision, pending_partitions) =
        (record.revision, Vec::from_iter(1..=context.partition_count()));
    let event = event_of(JobLimitRecord { pending_partitions, ..record });
    context.event(revision, event.clone());
    event
}

/// Sends all limits to new partitions, which get them before any process.
pub(super) fn send_to_new(context: &mut Context<'_>, partitions: &[PartitionId]) {
    if !context.state.all_job_limits().is_empty() {
        send_all(context, partitions);
    }
}

/// Gives every limit a new revision on all partitions: a forced reconfiguration may have lost limits and permits.
pub(super) fn resynchronize(context: &mut Context<'_>) {
    if context.feature_level < Feature::JOB_LIMITS.level {
        return;
    }
    for limit in context.state.all_job_limits() {
        let revision = context.next_key();
        begin_revision(context, JobLimitRecord { revision, ..limit.record });
    }
    let others = context.others();
    send_all(context, &others);
}

fn send_all(context: &mut Context<'_>, partitions: &[PartitionId]) {
    if partitions.is_empty() {
        return;
    }
    let limits = context.state.all_job_limits().into_iter();
    let limits = limits.map(|it| JobLimitRecord { pending_partitions: Vec::new(), ..it.record });
    let record = JobLimitRecord { limits: limits.collect(), ..JobLimitRecord::default() };
    let key = context.next_key();
    distribute::start(context, key, &Payload::JobLimit(Intent::Synchronize, record), partitions);
}

fn replace_all(context: &mut Context<'_>, command: &Command, limits: &[JobLimitRecord]) {
    let names = BTreeSet::from_iter(limits.iter().map(name_of));
    for stored in context.state.all_job_limits() {
        if !names.contains(&name_of(&stored.record)) {
            let record = JobLimitRecord { revision: command.key, ..deletion_of(&stored.record) };
            context.event(command.key, event_of(record));
        }
    }
    for limit in limits {
        context.event(limit.revision, event_of(limit.clone()));
    }
}
