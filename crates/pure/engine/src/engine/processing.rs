//! Processes one command: its steps, the retries with smaller slices, and the containment of a failure.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use skep_protocol::{
    Command, ErrorIntent, ErrorRecord, ErrorType, Key, NO_KEY, Payload, Rejection, RejectionType,
    TimerIntent,
};

use super::{Engine, panic_message};
use crate::behavior::distribute;
use crate::command::{self, audit, batch, batch_operation};
use crate::context::{Context, Effect, Input, Outcome, RequestId, Response};
use crate::limits::{REQUEST_ROWS_MAX, SLICE_STEPS_MAX};
use crate::model::problem::Problem;
use crate::state::budget::Exceeded;
use crate::state::step::{Path, Step};
use crate::state::target;

impl Engine {
    /// Processes one command as of `now_ms` and adds what it gives to `outcome`, whose records must
    /// be empty.
    ///
    /// Never fails for reasons that a user or a bug in an element's behavior can cause: what goes
    /// wrong becomes a rejection or an incident. `request` is answered by an effect of this or a
    /// later command.
    pub fn process(
        &mut self,
        mut command: Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
    ) {
        assert!(outcome.records.is_empty(), "the outcome has records of another command");
        if let Some(rejection) = self.above_level(&command, request.is_some()) {
            // Not logged: an earlier release could not read the rejection either. Other partitions send again.
            let response = Response::Rejected { intent: command.payload.intent_name(), rejection };
            outcome.effects.extend(request.map(|request| Effect::Respond { request, response }));
            return;
        }
        target::inherit_tenant(&self.partition.state, &mut command);
        let (input, effects_before) =
            (Input { command: &command, request, now_ms }, outcome.effects.len());
        self.next_due = None;
        let mut attempt = self.attempt(input, outcome, SLICE_STEPS_MAX, false);
        let mut steps_max = SLICE_STEPS_MAX;
        while let Err(failure) = &attempt
            && let Some(fewer) = failure.retry_steps(&command).filter(|it| *it < steps_max)
        {
            self.undo(request, outcome, effects_before);
            steps_max = fewer;
            attempt = self.attempt(input, outcome, steps_max, false);
        }
        if let Err(Failure { cause: Cause::Exceeded(Exceeded::Entry { .. }), .. }) = attempt {
            self.undo(request, outcome, effects_before);
            attempt = self.attempt(input, outcome, steps_max, true);
        }
        if let Err(Failure { cause, .. }) = attempt {
            self.undo(request, outcome, effects_before);
            let contained = catch_unwind(AssertUnwindSafe(|| {
                self.contain(input, outcome, &cause);
            }));
            if let Err(panic) = contained {
                // Not even its incident can be written: only its sender hears of it.
                self.undo(request, outcome, effects_before);
                let context = &mut Context::new(&mut self.partition, input, outcome);
                context.begin(&command);
                context.reject(
                    &command,
                    Rejection::new(
                        RejectionType::ProcessingError,
                        engine_failure(&panic_message(panic.as_ref())),
                    ),
                );
            }
        }
        outcome.failure = outcome.failure.take().or_else(|| self.partition.state.take_failure());
        self.partition.state.commit();
    }

    /// Due work and commands of other partitions follow from the state, so their fields are within the level.
    fn above_level(&self, command: &Command, is_request: bool) -> Option<Rejection> {
        if !is_request {
            return command.feature()?.rejection_at(self.partition.feature_level);
        }
        command.requested_features().find_map(|it| it.rejection_at(self.partition.feature_level))
    }

    fn attempt(
        &mut self,
        input: Input<'_>,
        outcome: &mut Outcome,
        steps_max: usize,
        omits_copies: bool,
    ) -> Result<(), Failure> {
        let mut steps = 0..steps_max;
        let result = catch_unwind(AssertUnwindSafe(|| {
            self.try_process(input, outcome, &mut steps, omits_copies);
        }));
        result.map_err(|panic| {
            self.partition.state.rows_read.allow(None);
            let cause = match panic.downcast_ref() {
                Some(exceeded) => Cause::Exceeded(*exceeded),
                None => Cause::Panic(panic_message(panic.as_ref())),
            };
            Failure { cause, steps: steps.start }
        })
    }

    /// Takes back everything that an attempt did. Keys will be given out again, so whatever is
    /// remembered by key and is not state goes too.
    fn undo(&mut self, request: Option<RequestId>, outcome: &mut Outcome, effects_before: usize) {
        self.partition.state.rollback();
        self.partition.definitions.clear();
        self.partition.waiting.forget(request);
        self.partition.receivers.forget_undone(&self.partition.state);
        outcome.records.clear();
        outcome.effects.truncate(effects_before);
    }

    /// Processes a command and its steps, each of which takes a number from `steps`.
    fn try_process(
        &mut self,
        input: Input<'_>,
        outcome: &mut Outcome,
        steps: &mut Range<usize>,
        omits_copies: bool,
    ) {
        let Input { command, request, .. } = input;
        let context = &mut Context::new(&mut self.partition, input, outcome);
        let audit = audit::draft(context, command);
        context.budget.has_hard_limits = true;
        context.budget.omits_copies = omits_copies;
        // Only a client can be told to ask for less.
        context.state.rows_read.allow(request.map(|_| REQUEST_ROWS_MAX));
        if command::purge::catch_up(context, command) {
            command::process(context, command);
        }
        context.state.rows_read.allow(None);
        if let Some(request) = request {
            distribute::hold_response(context, command, request);
        }
        loop {
            context.write_warnings();
            if steps.start == steps.end || context.is_slice_spent() {
                context.spill();
            }
            if let Some(queued) = context.steps.pop_front() {
                context.path = queued.path;
                steps.start += 1;
                run_step(context, queued.step);
            } else if let Some(command) = context.local_commands.pop_front() {
                context.path = Path::default();
                command::process(context, &command);
            } else if !context.stale_outputs.is_empty() {
                context.flush_outputs();
            } else {
                context.spill_parked();
                if let Some(audit) = audit {
                    audit.write(context, command);
                }
                return context.end();
            }
        }
    }

    /// A command that cannot be done: nothing of it happened, its sender hears so, and the instance
    /// it was about shows an incident unless the sender is a client who hears of it anyway.
    fn contain(&mut self, input: Input<'_>, outcome: &mut Outcome, cause: &Cause) {
        let Input { command, request, .. } = input;
        let context = &mut Context::new(&mut self.partition, input, outcome);
        context.begin(command);
        let instance_key = instance_of(context, command);
        let (rejection_type, error_type, reason) = match cause {
            Cause::Panic(message) => {
                let record = ErrorRecord {
                    exception_message: message.clone(),
                    error_event_position: context.state.meta.last_position,
                    process_instance_key: instance_key,
                };
                context.new_event(Payload::Error(ErrorIntent::Created, record));
                (RejectionType::ProcessingError, ErrorType::Unknown, engine_failure(message))
            }
            Cause::Exceeded(exceeded) => (
                RejectionType::ExceededBatchRecordSize,
                ErrorType::MessageSizeExceeded,
                exceeded.to_string(),
            ),
        };
        let by_client = request.is_some();
        context.reject(command, Rejection::new(rejection_type, reason.clone()));
        if let Some(audit) = audit::draft(context, command) {
            audit.write(context, command);
        }
        if instance_key != NO_KEY
            && !(by_client && rejection_type == RejectionType::ExceededBatchRecordSize)
        {
            let element = batch::first_element(context, command.key);
            let lead =
                element.map(|id| format!("Element '{id}' cannot continue. ")).unwrap_or_default();
            context.stop_at(instance_key, Problem::new(error_type, lead + &reason));
        }
        drop_failed_work(context, command, Problem::new(error_type, reason));
    }
}

/// A failed attempt to process a command.
struct Failure {
    cause: Cause,
    /// The steps that it began.
    steps: usize,
}

enum Cause {
    Exceeded(Exceeded),
    /// With its message.
    Panic(String),
}

impl Failure {
    /// With how many steps the command may succeed, so that the failure is left to one step and its instance.
    fn retry_steps(&self, command: &Command) -> Option<usize> {
        let completed = self.steps.checked_sub(1)?;
        match (&command.payload, &self.cause) {
            // A failed distribution would block later signals of its name.
            (Payload::Signal(..), _) if command.key != NO_KEY => Some(0),
            (Payload::ProcessInstanceBatch(..), _) => Some((completed / 2).max(1)),
            (_, Cause::Exceeded(_)) => Some(1),
            (_, Cause::Panic(_)) => None,
        }
    }
}

fn run_step(context: &mut Context<'_>, step: Step) {
    let key = step.key();
    let job_key = match &step {
        Step::ThrowError { job_key, .. } => *job_key,
        _ => NO_KEY,
    };
    if let Err(problem) = context.run(step) {
        if job_key == NO_KEY {
            context.stop_at(key, problem);
        } else {
            context.stop_job_at(job_key, problem);
        }
    }
}

/// The element instance that a command is about, for the incident of an internal error.
fn instance_of(context: &Context<'_>, command: &Command) -> Key {
    let key = match &command.payload {
        Payload::ProcessInstance(..) => command.key,
        Payload::Job(..) => context
            .state
            .jobs
            .get(&command.key)
            .map_or(NO_KEY, |job| job.record.element_instance_key),
        Payload::Timer(_, timer) => timer.element_instance_key,
        Payload::ProcessMessageSubscription(_, value) => value.element_instance_key,
        Payload::VariableDocument(_, value) => value.scope_key,
        Payload::Incident(..) => context
            .state
            .incidents
            .get(&command.key)
            .map_or(NO_KEY, |incident| incident.element_instance_key),
        Payload::ProcessInstanceBatch(..) => batch::incident_holder(context, command.key),
        _ => NO_KEY,
    };
    if context.state.element_instances.contains(&key) { key } else { NO_KEY }
}

/// Removes work that came due and cannot be done: it would come due again and again.
fn drop_failed_work(context: &mut Context<'_>, command: &Command, problem: Problem) {
    match &command.payload {
        Payload::ProcessInstanceBatch(..) => batch::park_failed_step(context, command.key, problem),
        Payload::BatchOperationExecution(..) => {
            batch_operation::slice_failed(context, command.key, &problem.message);
        }
        Payload::Timer(TimerIntent::Trigger, value) => {
            if let Some(record) =
                context.state.timers.get(&(value.element_instance_key, command.key))
            {
                let payload = Payload::Timer(TimerIntent::Canceled, record.clone());
                context.event(command.key, payload);
                if record.element_instance_key == NO_KEY {
                    context.stop_start_timer(&record, problem);
                }
            }
        }
        _ if distribute::is_received(context, command) => distribute::skip_failed(context, command),
        _ => {}
    }
}

fn engine_failure(message: &str) -> String {
    format!("Expected to process the command, but the engine failed: {message}")
}
