//! The engine's outside: one command in, one outcome out.

mod checkpoints;
mod facts;
mod replay;
mod restore_point;

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use skep_protocol::{
    Command, ErrorIntent, ErrorRecord, ErrorType, FeatureLevel, Key, NO_KEY, PartitionId, Payload,
    Rejection, RejectionType,
};

use crate::budget::Exceeded;
use crate::command;
use crate::context::{Context, Waiting};
use crate::definitions::Definitions;
use crate::distribute::Receivers;
use crate::limits::{MODEL_CACHE_BYTES, REQUEST_ROWS_MAX, RunawayLimits, SLICE_STEPS_MAX};
use crate::outcome::{Effect, Outcome, RequestId, Response};
use crate::problem::Problem;
use crate::resend::Resending;
use crate::schedule;
use crate::state::{Backing, BackingError, Checkpoint, Meta, State};
use crate::step::{Path, Step};

pub use facts::READER_VALUE_PREFIX;
pub use replay::{ReplayError, Replayer};
pub use restore_point::RestorePoint;

/// What an engine has to know about its place in the cluster.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// This partition.
    pub partition_id: PartitionId,
    /// How many partitions the cluster began with, the same for ever: correlation keys are spread
    /// over them. More may be added by SCALE, which is state ([`Engine::partition_count`]).
    pub partitions: u32,
}

/// One partition's engine.
pub struct Engine {
    settings: Settings,
    /// Boxed: its tables take tens of kilobytes, which every future that holds an engine would copy on the stack.
    state: Box<State>,
    definitions: Definitions,
    waiting: Waiting,
    receivers: Receivers,
    resending: Resending,
    limits: RunawayLimits,
    feature_level: FeatureLevel,
    business_id_uniqueness: Option<bool>,
    key_floor: u64,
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
        let state = Box::new(State::new(&backing)?);
        Ok(Self {
            settings,
            stored_position: state.meta.last_position,
            state,
            definitions: Definitions::new(MODEL_CACHE_BYTES),
            waiting: Waiting::default(),
            receivers: Receivers::default(),
            resending: Resending::default(),
            limits: RunawayLimits::default(),
            feature_level: FeatureLevel::LATEST,
            business_id_uniqueness: None,
            key_floor: 0,
            scheduler: schedule::Scheduler::default(),
            next_due: None,
            checkpoint: None,
        })
    }

    /// `false` lets active instances share a business id, and `true` also rejects late assignments, which nothing checks.
    /// By default only creation keeps ids unique. Only the leader applies it.
    pub fn set_business_id_uniqueness(&mut self, is_enabled: Option<bool>) {
        self.business_id_uniqueness = is_enabled;
    }

    /// Replaces the default limits on runaway models.
    pub fn set_limits(&mut self, limits: RunawayLimits) {
        self.limits = limits;
    }

    /// Sets the memory budget of parsed processes and decisions.
    pub fn set_model_cache_bytes(&mut self, bytes: usize) {
        self.definitions.resize(bytes);
    }

    /// Sets the level that commands are processed at; the default is the latest. Like the time, it is an input of the
    /// leader's decisions: [`Engine::replay`] does not depend on it.
    pub fn set_feature_level(&mut self, level: FeatureLevel) {
        if level != self.feature_level {
            self.next_due = None;
        }
        self.feature_level = level;
    }

    /// Makes the counter of every new key exceed this one. It is an input of the leader's decisions too: a replay takes
    /// the counter from the keys in the records.
    pub fn set_key_floor(&mut self, counter: u64) {
        self.key_floor = counter;
    }

    /// The counter of the last key that a record has.
    #[must_use]
    pub fn key_counter(&self) -> u64 {
        self.state.meta.key_counter
    }

    /// The rows and tombstones that this engine has read.
    #[must_use]
    pub fn rows_read(&self) -> u64 {
        self.state.rows_read.total()
    }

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
        crate::target::inherit_tenant(&self.state, &mut command);
        let effects_before = outcome.effects.len();
        let mut attempt = self.attempt(&command, request, now_ms, outcome, SLICE_STEPS_MAX, false);
        let mut steps_max = SLICE_STEPS_MAX;
        while let Err(failure) = &attempt
            && let Some(fewer) = failure.retry_steps(&command).filter(|it| *it < steps_max)
        {
            self.undo(request, outcome, effects_before);
            steps_max = fewer;
            attempt = self.attempt(&command, request, now_ms, outcome, steps_max, false);
        }
        if let Err(Failure { cause: Cause::Exceeded(Exceeded::Entry { .. }), .. }) = attempt {
            self.undo(request, outcome, effects_before);
            attempt = self.attempt(&command, request, now_ms, outcome, steps_max, true);
        }
        if let Err(Failure { cause, .. }) = attempt {
            self.undo(request, outcome, effects_before);
            let contained = catch_unwind(AssertUnwindSafe(|| {
                self.contain(&command, request, now_ms, outcome, &cause);
            }));
            if let Err(panic) = contained {
                // Not even its incident can be written: only its sender hears of it.
                self.undo(request, outcome, effects_before);
                self.refuse(&command, request, now_ms, outcome, &panic_message(panic.as_ref()));
            }
        }
        outcome.failure = outcome.failure.take().or_else(|| self.state.take_failure());
        self.state.commit();
    }

    /// Due work and commands of other partitions follow from the state, so their fields are within the level.
    fn above_level(&self, command: &Command, is_request: bool) -> Option<Rejection> {
        if !is_request {
            return command.feature()?.rejection_at(self.feature_level);
        }
        command.requested_features().find_map(|it| it.rejection_at(self.feature_level))
    }

    fn attempt(
        &mut self,
        command: &Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
        steps_max: usize,
        omits_copies: bool,
    ) -> Result<(), Failure> {
        let mut steps = 0..steps_max;
        let result = catch_unwind(AssertUnwindSafe(|| {
            self.try_process(command, request, now_ms, outcome, &mut steps, omits_copies);
        }));
        result.map_err(|panic| {
            self.state.rows_read.allow(None);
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
        self.state.rollback();
        self.definitions.clear();
        self.waiting.forget(request);
        self.receivers.forget_undone(&self.state);
        outcome.records.clear();
        outcome.effects.truncate(effects_before);
    }

    pub(crate) fn context<'a>(
        &'a mut self,
        request: Option<RequestId>,
        now_ms: i64,
        command: &Command,
        outcome: &'a mut Outcome,
    ) -> Context<'a> {
        self.next_due = None;
        Context::new(
            &mut self.state,
            &mut self.definitions,
            &mut self.waiting,
            &mut self.receivers,
            self.settings,
            self.limits,
            self.feature_level,
            self.business_id_uniqueness,
            self.key_floor,
            now_ms,
            request,
            command,
            outcome,
        )
    }

    /// Processes a command and its steps, each of which takes a number from `steps`.
    fn try_process(
        &mut self,
        command: &Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
        steps: &mut Range<usize>,
        omits_copies: bool,
    ) {
        let mut context = self.context(request, now_ms, command, outcome);
        let audit = crate::audit::draft(&context, command);
        context.budget.has_hard_limits = true;
        context.budget.omits_copies = omits_copies;
        // Only a client can be told to ask for less.
        context.state.rows_read.allow(request.map(|_| REQUEST_ROWS_MAX));
        if command::purge::catch_up(&mut context, command) {
            command::process(&mut context, command);
        }
        context.state.rows_read.allow(None);
        if let Some(request) = request {
            crate::distribute::hold_response(&mut context, command, request);
        }
        loop {
            if steps.start == steps.end || context.is_slice_spent() {
                context.spill();
            }
            if let Some(queued) = context.steps.pop_front() {
                context.path = queued.path;
                steps.start += 1;
                run_step(&mut context, queued.step);
            } else if let Some(command) = context.local_commands.pop_front() {
                context.path = Path::default();
                command::process(&mut context, &command);
            } else if !context.stale_outputs.is_empty() {
                context.flush_outputs();
            } else {
                context.spill_parked();
                if let Some(audit) = audit {
                    audit.write(&mut context, command);
                }
                return context.end();
            }
        }
    }

    /// A command that cannot be done: nothing of it happened, its sender hears so, and the instance
    /// it was about shows an incident unless the sender is a client who hears of it anyway.
    fn contain(
        &mut self,
        command: &Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
        cause: &Cause,
    ) {
        let mut context = self.context(request, now_ms, command, outcome);
        context.begin(command);
        let instance_key = instance_of(&context, command);
        let (rejection_type, error_type, reason) = match cause {
            Cause::Panic(message) => {
                let record = ErrorRecord {
                    exception_message: message.clone(),
                    error_event_position: context.state.meta.last_position,
                    process_instance_key: instance_key,
                };
                let key = context.next_key();
                context.event(key, Payload::Error(ErrorIntent::Created, record));
                let reason =
                    format!("Expected to process the command, but the engine failed: {message}");
                (RejectionType::ProcessingError, ErrorType::Unknown, reason)
            }
            Cause::Exceeded(exceeded) => (
                RejectionType::ExceededBatchRecordSize,
                ErrorType::MessageSizeExceeded,
                exceeded.to_string(),
            ),
        };
        let by_client = request.is_some();
        context.reject(command, rejection_type, reason.clone());
        if let Some(audit) = crate::audit::draft(&context, command) {
            audit.write(&mut context, command);
        }
        if instance_key != NO_KEY
            && !(by_client && rejection_type == RejectionType::ExceededBatchRecordSize)
        {
            let element = command::batch::first_element(&context, command.key);
            let lead =
                element.map(|id| format!("Element '{id}' cannot continue. ")).unwrap_or_default();
            context.stop_at(instance_key, Problem::new(error_type, lead + &reason));
        }
        context.drop_failed_work(command, Problem::new(error_type, reason));
    }

    /// Refuses a command, and does nothing else.
    fn refuse(
        &mut self,
        command: &Command,
        request: Option<RequestId>,
        now_ms: i64,
        outcome: &mut Outcome,
        message: &str,
    ) {
        let mut context = self.context(request, now_ms, command, outcome);
        context.begin(command);
        let reason = format!("Expected to process the command, but the engine failed: {message}");
        context.reject(command, RejectionType::ProcessingError, reason);
    }

    /// Commands that have become due at `now_ms`: timers, deadlines, back-offs, expiries, queued
    /// slices. At most a few times [`crate::limits::DUE_COMMANDS_MAX`]; ask again after processing
    /// them. Sends to repeat and answers that waited long enough come as effects.
    pub fn due(&mut self, now_ms: i64, effects: &mut Vec<Effect>) -> Vec<Command> {
        self.next_due = None;
        self.receivers.due(&self.state, self.partition_count(), now_ms, effects);
        self.resending.due(&self.state, self.settings, now_ms, effects);
        let waiting = &mut self.waiting.distributions;
        for waiter in waiting.extract_if(.., |waiter| waiter.until_ms <= now_ms) {
            let (request, response) = (waiter.request, waiter.response);
            effects.push(Effect::Respond { request, response });
        }
        let mut commands = self.scheduler.due(&self.state, now_ms);
        commands.extend(schedule::identity_backfill(&self.state, self.feature_level));
        commands
    }

    /// Why the state could not be read, if so, since the last command: what was asked of the engine meanwhile may lack
    /// something, and it must not go on. A command says so itself, in its outcome.
    #[must_use]
    pub fn take_failure(&self) -> Option<BackingError> {
        self.state.take_failure()
    }

    /// When [`Engine::due`] has to be asked again at the latest, epoch milliseconds.
    pub fn next_due_ms(&mut self) -> Option<i64> {
        let due_ms = self.next_due.unwrap_or_else(|| self.find_next_due_ms());
        self.next_due = Some(due_ms);
        due_ms
    }

    fn find_next_due_ms(&self) -> Option<i64> {
        let backfill = schedule::identity_backfill(&self.state, self.feature_level);
        let scheduled = backfill.map(|_| i64::MIN).or_else(|| schedule::next_due_ms(&self.state));
        let resend = self.resending.next_ms(&self.state);
        let distribution = self.receivers.next_ms(&self.state);
        let waiting = self.waiting.distributions.iter();
        let answers =
            waiting.map(|waiter| waiter.until_ms).min().filter(|until_ms| *until_ms != i64::MAX);
        [scheduled, resend, distribution, answers].into_iter().flatten().min()
    }

    /// The broker says whether the leader of a partition can be reached. What was not acknowledged is
    /// sent again at once when it can (again, or the partition has another leader); no answer waits
    /// for it while it cannot. Without being told, the engine finds out by itself, a little later.
    pub fn set_reachable(&mut self, partition: PartitionId, reachable: bool) {
        self.next_due = None;
        self.receivers.set_reachable(&self.state, partition, reachable);
        if reachable {
            self.resending.reachable(partition);
        }
    }

    /// What questions are answered from.
    pub(crate) fn parts_to_read(&mut self) -> (&State, &mut Definitions, &Waiting) {
        (&self.state, &mut self.definitions, &self.waiting)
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

/// Position of a checkpoint from its meta bytes; `None` when they are damaged.
#[must_use]
pub fn position_of_meta(meta: &[u8]) -> Option<u64> {
    <Meta as prost::Message>::decode(meta).ok().map(|meta| meta.last_position)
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
        Payload::ProcessInstanceBatch(..) => command::batch::incident_holder(context, command.key),
        _ => NO_KEY,
    };
    if context.state.element_instances.contains(&key) { key } else { NO_KEY }
}

fn panic_message(panic: &(dyn std::any::Any + Send)) -> String {
    panic
        .downcast_ref::<&str>()
        .map(|text| (*text).to_owned())
        .or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "unknown failure".to_owned())
}
