//! The jobs in the pools of a limit: the pool that a header expression names, and which jobs have the permits (ADR 62).

use std::collections::BTreeMap;

use skep_feel::{Expression, Value};
use skep_protocol::access::{Ids, Rights};
use skep_protocol::{
    ErrorType, Feature, JobBatchRecord, JobLimitRecord, JobPermitIntent as Intent, JobPermitRecord,
    JobRecord, Key, NO_KEY, Payload,
};

use super::authorization::UPDATE;
use super::job_permit::about;
use super::job_selection::select;
use crate::context::Context;
use crate::limits::{JOB_PERMIT_SLICE, JOB_POOLS_MAX};
use crate::model::problem::Problem;
use crate::state::job_limits::{JobLimit, LimitedJob, PoolKey, header_value, pool_name};
use crate::state::{Eligibility, JobState, TenantName, job_position};

/// Whether the cluster evaluates header expressions.
pub(super) fn evaluates(context: &Context<'_>) -> bool {
    context.feature_level >= Feature::POOL_EXPRESSION.level
}

/// Evaluates the header expressions of one command, and parses each text once.
struct Evaluator<'a> {
    limit: &'a JobLimitRecord,
    parsed: BTreeMap<String, Result<Expression, String>>,
    event: JobPermitRecord,
}

impl<'a> Evaluator<'a> {
    fn new(context: &Context<'_>, limit: &'a JobLimitRecord) -> Self {
        Self { limit, parsed: BTreeMap::new(), event: about(context, limit) }
    }

    /// Notes the pool of a job, or returns why it has none.
    fn evaluate(&mut self, context: &Context<'_>, key: Key, job: &JobRecord) -> Result<(), String> {
        let Some(text) = header_value(job, &self.limit.header).strip_prefix('=') else {
            return Ok(());
        };
        let parse = || {
            Expression::parse(text.trim()).map_err(|error| format!("it is not valid FEEL: {error}"))
        };
        let expression = self
            .parsed
            .entry(text.to_owned())
            .or_insert_with(parse)
            .as_ref()
            .map_err(Clone::clone)?;
        let value = context.feel().evaluate(
            expression,
            job.element_instance_key,
            ErrorType::ExtractValueError,
        );
        let value = match value.map_err(|problem| problem.message)? {
            // Quoted, because a pool whose name begins so has unevaluated jobs.
            Value::String(text) if text.starts_with('=') => format!("\"{text}\""),
            Value::String(text) => text.to_string(),
            value @ (Value::Number(_) | Value::Boolean(_)) => value.to_json(),
            other => {
                return Err(format!(
                    "'{}' is {}",
                    expression.text(),
                    other.type_name().to_uppercase()
                ));
            }
        };
        self.event.job_keys.push(key);
        self.event.values.push(pool_name(&value));
        Ok(())
    }

    fn write(self, context: &mut Context<'_>) {
        if !self.event.job_keys.is_empty() {
            context.event(NO_KEY, Payload::JobPermit(Intent::Evaluated, self.event));
        }
    }
}

/// Moves a slice of the held jobs whose header is an expression to the pools of its values. A job without a value gets
/// an incident. Returns whether it has stopped at the end of the slice.
pub(super) fn evaluate_held(
    context: &mut Context<'_>,
    name: &TenantName,
    limit: &JobLimit,
    slice: usize,
) -> bool {
    if limit.record.header.is_empty() || !evaluates(context) {
        return false;
    }
    let (state, header) = (&context.state, &limit.record.header);
    let unevaluated = state.unevaluated_pools(name, header);
    let valued = (limit.pools as usize).saturating_sub(unevaluated.len());
    let room = slice.min((JOB_POOLS_MAX as usize).saturating_sub(valued));
    let mut keys = Vec::new();
    for pool in unevaluated {
        if keys.len() < room {
            keys.extend(state.first_held_jobs(&pool, room - keys.len(), |_| false));
        }
    }
    let (mut evaluator, mut has_more) =
        (Evaluator::new(context, &limit.record), room > 0 && keys.len() == room);
    for (at, key) in keys.into_iter().enumerate() {
        if at > 0 && context.is_slice_spent() {
            has_more = true;
            break;
        }
        let job = context.state.jobs.expect(&key);
        if let Err(cause) = evaluator.evaluate(context, key, &job.record) {
            let message = format!(
                "Expected the header '{header}' to give a string, a number or a boolean, because the limit of job type \
                 '{}' applies to each of its values, but {cause}. Set the variables that it reads or change the limit, \
                 then resolve this incident.",
                limit.record.job_type
            );
            context.raise_for_job(
                key,
                &job.record,
                Problem::new(ErrorType::ExtractValueError, message),
            );
        }
    }
    evaluator.write(context);
    has_more
}

/// Finds the pools of the active ones among the jobs that a revision reindexes, so that they count.
pub(super) fn evaluate_active(context: &mut Context<'_>, limit: &JobLimitRecord, keys: &[Key]) {
    if limit.header.is_empty() || !evaluates(context) {
        return;
    }
    let mut evaluator = Evaluator::new(context, limit);
    for key in
        keys.iter().filter(|key| context.state.evaluated_value(**key, &limit.header).is_none())
    {
        if let Some(job) = context.state.jobs.get(key).filter(|it| it.is(JobState::Activated)) {
            // A job is never taken from its worker. One without a value gets its incident if it comes back.
            let _ = evaluator.evaluate(context, *key, &job.record);
        }
    }
    evaluator.write(context);
}

/// Moves the permits that an activation would use to held jobs of their pools that come first. A permit is granted before
/// a worker asks, and more urgent jobs may have arrived since.
pub(super) fn transfer_permits(
    context: &mut Context<'_>,
    limits: &[JobLimit],
    request: &JobBatchRecord,
    rights: Option<&Rights>,
) {
    if limits.is_empty() || context.feature_level < Feature::PERMIT_TRANSFER.level {
        return;
    }
    let processes = rights.map_or(&Ids::All, |it| it.ids(UPDATE));
    let eligibility = Eligibility { processes, takes_leased: request.with_lease };
    let mut admitted: BTreeMap<PoolKey, Vec<Key>> = BTreeMap::new();
    for key in select(&context.state, request, rights).0.into_iter().take(JOB_PERMIT_SLICE) {
        if let Some(pool) = context.state.limited_jobs.read(&key, LimitedJob::pool) {
            admitted.entry(pool).or_default().push(key);
        }
    }
    for limit in limits.iter().map(|it| &it.record) {
        let (state, name) = (&context.state, TenantName::new(&limit.tenant_id, &limit.job_type));
        let position = |key: Key| state.jobs.read(&key, |it| job_position(&it.record, key));
        let mut job_keys = Vec::new();
        for (pool, keys) in admitted.iter().filter(|(pool, _)| pool.0 == name) {
            let held =
                state.first_held_jobs(pool, keys.len(), |group| !eligibility.allows_held(group));
            let held = held.into_iter().filter(|key| {
                state.jobs.read(key, |it| eligibility.allows(&it.record)) == Some(true)
            });
            let pairs = keys.iter().copied().rev().zip(held);
            job_keys.extend(
                pairs
                    .take_while(|(last, first)| position(*first) < position(*last))
                    .flat_map(<[Key; 2]>::from),
            );
        }
        if !job_keys.is_empty() {
            let event = JobPermitRecord { job_keys, ..about(context, limit) };
            context.event(NO_KEY, Payload::JobPermit(Intent::Transferred, event));
        }
    }
}
