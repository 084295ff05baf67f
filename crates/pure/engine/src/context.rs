//! What a command works with: state to read, a writer of events, the queue of steps.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use skep_protocol::{
    Caller, Command, FeatureLevel, Key, NO_KEY, PartitionId, Payload, ProcessInstanceBatchIntent,
    ProcessInstanceBatchRecord, Record, RecordType, Rejection, RejectionType, TimerIntent, key,
};

use crate::apply;
use crate::budget::Budget;
use crate::buffers::StringPool;
use crate::command::{batch, batch_operation};
use crate::definitions::{Definition, Definitions};
use crate::distribute::{self, DistributionWaiter, Receivers};
use crate::engine::Settings;
use crate::limits::{RunawayLimits, SLICE_BYTES_MAX, SLICE_STEPS_MAX};
use crate::outcome::{Effect, Outcome, RequestId, Response};
use crate::problem::Problem;
use crate::state::{State, TenantName};
use crate::step::{Path, Queued, Step};
use crate::trigger::Change;

/// Requests that wait for more than their own command. Lost with the leader; clients time out then.
#[derive(Default)]
pub(crate) struct Waiting {
    /// Process instance to who awaits its result, and which variables.
    pub(crate) results: BTreeMap<Key, AwaitedResult>,
    /// By the numbers that callers gave their requests: the instance that each awaits.
    pub(crate) awaited: BTreeMap<u64, Key>,
    /// Message to who awaits its correlation.
    pub(crate) correlations: BTreeMap<Key, RequestId>,
    /// Those of these messages that no subscription will take, so only a claim on their business id can succeed.
    pub(crate) claimed: BTreeSet<Key>,
    /// User task to who awaits that its listeners allow a change.
    pub(crate) user_tasks: BTreeMap<Key, RequestId>,
    /// Who awaits that other partitions have something.
    pub(crate) distributions: Vec<DistributionWaiter>,
}

/// Who awaits the result of a process instance.
pub(crate) struct AwaitedResult {
    pub(crate) request: RequestId,
    /// Variables that the result has; none means all.
    pub(crate) fetch_variables: Vec<String>,
    /// The caller's number of the request, 0 when it has none.
    pub(crate) awaited_as: u64,
}

impl Waiting {
    /// Somebody awaits the result of an instance, in place of who did before.
    pub(crate) fn await_result(&mut self, instance_key: Key, awaited: AwaitedResult) {
        self.take_result(instance_key);
        if awaited.awaited_as != 0 {
            self.awaited.insert(awaited.awaited_as, instance_key);
        }
        self.results.insert(instance_key, awaited);
    }

    /// The instance has ended: who awaits its result, if anybody does.
    pub(crate) fn take_result(&mut self, instance_key: Key) -> Option<AwaitedResult> {
        let awaited = self.results.remove(&instance_key)?;
        self.awaited.remove(&awaited.awaited_as);
        Some(awaited)
    }

    /// Forgets a request whose command was undone: the keys it waits for will be given out again.
    pub(crate) fn forget(&mut self, request: Option<RequestId>) {
        let is_other = |other: &RequestId| Some(*other) != request;
        let undone = self.results.extract_if(.., |_, awaited| !is_other(&awaited.request));
        for (_, awaited) in undone {
            self.awaited.remove(&awaited.awaited_as);
        }
        self.correlations.retain(|_, other| is_other(other));
        self.claimed.retain(|key| self.correlations.contains_key(key));
        self.user_tasks.retain(|_, other| is_other(other));
        self.distributions.retain(|waiter| is_other(&waiter.request));
    }
}

/// State as those who decide see it: to read. Only an event changes it, through its applier.
pub(crate) struct ReadOnly<'a>(&'a mut State);

impl std::ops::Deref for ReadOnly<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        self.0
    }
}

/// Records that most commands stay below; growing step by step would copy them again and again.
const RECORDS_USUAL: usize = 40;

/// The payload that the log has of a command. The events of an import repeat its hierarchy, and both would not fit an entry.
fn logged(command: &Command) -> Payload {
    let mut payload = command.payload.clone();
    if let Payload::ProcessInstanceImport(_, value) = &mut payload {
        value.hierarchy = bytes::Bytes::new();
    }
    payload
}

/// Processing of one command.
pub(crate) struct Context<'a> {
    pub(crate) state: ReadOnly<'a>,
    pub(crate) definitions: &'a mut Definitions,
    pub(crate) waiting: &'a mut Waiting,
    pub(crate) receivers: &'a mut Receivers,
    pub(crate) settings: Settings,
    pub(crate) now_ms: i64,
    pub(crate) request: Option<RequestId>,
    pub(crate) operation_reference: u64,
    caller: Caller,
    pub(crate) steps: VecDeque<Queued>,
    /// Steps that a runaway limit stopped, by root process instance.
    pub(crate) parked: BTreeMap<Key, Vec<Queued>>,
    pub(crate) limits: RunawayLimits,
    pub(crate) feature_level: FeatureLevel,
    /// See [`crate::Engine::set_business_id_uniqueness`].
    pub(crate) business_id_uniqueness: Option<bool>,
    /// Running callers and scopes around them: tokens, flow scope, call activity. The steps of a slice share most of
    /// them. An entry may be stale for the rest of this command, which delays a stop by one slice.
    pub(crate) callers: BTreeMap<Key, (u32, Key, Key)>,
    /// (scope, element id) to the instance that an activation has last passed through.
    pub(crate) entered_scopes: BTreeMap<(Key, Arc<str>), Key>,
    /// Commands for this partition itself that follow from this one.
    pub(crate) local_commands: VecDeque<Command>,
    /// The last distribution that this command has started.
    pub(crate) distribution: Option<Key>,
    /// The path of the step that runs.
    pub(crate) path: Path,
    pub(crate) outcome: &'a mut Outcome,
    pub(crate) source_position: u64,
    /// Counter part of the last key that was given out; state has it when an event carries the key.
    key_counter: u64,
    /// See [`crate::Engine::set_key_floor`].
    key_floor: u64,
    pub(crate) budget: Budget,
    intent: &'static str,
    /// Evaluations so far: each has a random seed of its own.
    pub(crate) evaluations: Cell<u64>,
    /// Multi-instance bodies whose output collection has yet to be written.
    pub(crate) stale_outputs: BTreeSet<Key>,
    /// The multi-instance item after the one that was read last: body, loop counter, and offset in its chunk.
    pub(crate) next_item: Cell<(Key, u32, usize)>,
    /// Variables of the update that is being written, for conditional events.
    pub(crate) changed_variables: Vec<Change>,
}

impl<'a> Context<'a> {
    #[expect(clippy::too_many_arguments, reason = "the parts of the engine, borrowed one by one")]
    pub(crate) fn new(
        state: &'a mut State,
        definitions: &'a mut Definitions,
        waiting: &'a mut Waiting,
        receivers: &'a mut Receivers,
        settings: Settings,
        limits: RunawayLimits,
        feature_level: FeatureLevel,
        business_id_uniqueness: Option<bool>,
        key_floor: u64,
        now_ms: i64,
        request: Option<RequestId>,
        command: &Command,
        outcome: &'a mut Outcome,
    ) -> Self {
        Self {
            key_counter: state.meta.key_counter,
            key_floor,
            budget: Budget::new(&state.rows_read),
            state: ReadOnly(state),
            definitions,
            waiting,
            receivers,
            settings,
            now_ms,
            request,
            operation_reference: command.operation_reference,
            caller: command.caller.with_rights(None),
            steps: std::mem::take(&mut outcome.steps),
            parked: BTreeMap::new(),
            callers: BTreeMap::new(),
            entered_scopes: BTreeMap::new(),
            limits,
            feature_level,
            business_id_uniqueness,
            local_commands: VecDeque::new(),
            distribution: None,
            path: Path::default(),
            outcome,
            source_position: 0,
            intent: "",
            evaluations: Cell::new(0),
            stale_outputs: BTreeSet::new(),
            next_item: Cell::default(),
            changed_variables: Vec::new(),
        }
    }

    /// Writes the command itself; what follows names it as its source.
    pub(crate) fn begin(&mut self, command: &Command) {
        self.source_position = 0;
        self.intent = command.payload.intent_name();
        self.outcome.records.reserve(RECORDS_USUAL);
        let mut payload = logged(command);
        if let Payload::ProcessMessageSubscription(_, value) = &mut payload {
            value.variables = self.budget.optional_copy(&value.variables);
        }
        self.push(command.key, RecordType::Command, None, payload);
        self.source_position = self.state.meta.last_position;
    }

    /// Processes a command that is a part of this one: why it was refused, if it was.
    pub(crate) fn process_inside(&mut self, command: &Command) -> Option<String> {
        let (source_position, intent) = (self.source_position, self.intent);
        let before = self.outcome.records.len();
        let mut command = command.clone();
        crate::target::inherit_tenant(&self.state, &mut command);
        crate::command::process(self, &command);
        (self.source_position, self.intent) = (source_position, intent);
        let records = self.outcome.records.get(before..).unwrap_or_default();
        let rejection = records.iter().find_map(|record| record.rejection.as_ref());
        rejection.map(|rejection| rejection.reason.clone())
    }

    /// Takes the command's own record back: it turned out that nothing happened.
    pub(crate) fn forget_command(&mut self) {
        if self.outcome.records.len() == 1 {
            self.outcome.records.clear();
            self.source_position = 0;
            apply::take_back_command(self.state.0);
        }
    }

    /// Undoes a command that has deployed and distributed nothing, with its own record. `effects` is their number before it.
    pub(crate) fn take_back(&mut self, effects: usize) {
        // A rollback drops the read caches, which one record does not need.
        self.forget_command();
        if !self.outcome.records.is_empty() {
            self.state.0.rollback();
            self.outcome.records.clear();
        }
        self.outcome.effects.truncate(effects);
        self.steps.clear();
        self.local_commands.clear();
        self.next_item.take();
        (self.source_position, self.key_counter) = (0, self.state.meta.key_counter);
    }

    /// A new key of this partition. It must become the key of the next event.
    pub(crate) fn next_key(&mut self) -> Key {
        self.key_counter = self.key_counter.max(self.key_floor) + 1;
        key::compose(self.settings.partition_id, self.key_counter)
    }

    /// A key above all that were given out, and above none that will be.
    pub(crate) fn upcoming_key(&self) -> Key {
        key::compose(self.settings.partition_id, self.key_counter + 1)
    }

    /// The command is done: what it wrote and what state knows are the same.
    pub(crate) fn end(&mut self) {
        self.steps.clear();
        self.steps.shrink_to(SLICE_STEPS_MAX);
        self.outcome.steps = std::mem::take(&mut self.steps);
        let (last, meta) = (self.outcome.records.last(), &self.state.meta);
        assert!(
            last.is_none_or(|record| record.position == meta.last_position),
            "state is at position {}, the records end elsewhere",
            meta.last_position
        );
        assert!(
            self.key_counter == meta.key_counter,
            "the last new key is {}, but that of the last event is {}",
            self.key_counter,
            meta.key_counter
        );
    }

    /// Writes an event and applies it.
    pub(crate) fn event(&mut self, key: Key, payload: Payload) {
        assert!(self.source_position != 0, "an event without the command that caused it");
        self.push(key, RecordType::Event, None, payload);
    }

    /// [`Context::event`] for the most frequent ones. A record has hundreds of bytes; this builds it where it stays.
    #[inline(always)]
    pub(crate) fn event_with(
        &mut self,
        key: Key,
        payload: impl FnOnce(&mut StringPool) -> Payload,
    ) {
        self.add_event(key, payload);
        self.apply_last();
    }

    /// The same for an event that the state may lack until [`Context::flush_events`].
    #[inline(always)]
    pub(crate) fn batched_event(
        &mut self,
        key: Key,
        batcher: &mut apply::Batcher,
        payload: impl FnOnce(&mut StringPool) -> Payload,
    ) {
        self.add_event(key, payload);
        self.apply_last_with(|state, partition_id, record| {
            batcher.apply(state, partition_id, record)
        });
    }

    pub(crate) fn flush_events(&mut self, batcher: &mut apply::Batcher) {
        batcher.flush(self.state.0);
    }

    #[inline(always)]
    fn add_event(&mut self, key: Key, payload: impl FnOnce(&mut StringPool) -> Payload) {
        assert!(self.source_position != 0, "an event without the command that caused it");
        let (position, source_position) = (self.state.meta.last_position + 1, self.source_position);
        let (timestamp_ms, operation_reference) = (self.now_ms, self.operation_reference);
        let (caller, strings) = (&self.caller, &mut self.outcome.strings);
        // Unlike `push`, this makes room before it makes the value.
        self.outcome.records.extend(std::iter::once_with(|| Record {
            position,
            source_position,
            key,
            timestamp_ms,
            record_type: RecordType::Event,
            operation_reference,
            caller: caller.clone(),
            rejection: None,
            payload: payload(strings),
        }));
    }

    fn push(
        &mut self,
        key: Key,
        record_type: RecordType,
        rejection: Option<Rejection>,
        payload: Payload,
    ) {
        self.outcome.records.push(Record {
            position: self.state.meta.last_position + 1,
            source_position: self.source_position,
            key,
            timestamp_ms: self.now_ms,
            record_type,
            operation_reference: self.operation_reference,
            caller: self.caller.clone(),
            rejection,
            payload,
        });
        self.apply_last();
    }

    /// Checks, charges and applies the record that was just added. Whoever catches a panic discards the records.
    fn apply_last(&mut self) {
        self.apply_last_with(apply::apply);
    }

    #[inline(always)]
    fn apply_last_with(&mut self, applier: impl FnOnce(&mut State, PartitionId, &Record)) {
        let Some(record) = self.outcome.records.last() else { return };
        // A forgotten check fails this command, instead of stopping every replica of an earlier release.
        let feature = record.payload.feature();
        if let Some(reason) = feature.and_then(|it| it.unavailable_at(self.feature_level)) {
            panic!("{reason}");
        }
        self.budget.charge_record(record.payload.bytes_estimate());
        applier(self.state.0, self.settings.partition_id, record);
    }

    /// Refuses the command: a record, and the answer.
    pub(crate) fn reject(
        &mut self,
        command: &Command,
        kind: RejectionType,
        reason: impl Into<String>,
    ) {
        let rejection = Rejection::new(kind, reason);
        self.push(command.key, RecordType::Rejection, Some(rejection.clone()), logged(command));
        self.respond_rejected(rejection);
    }

    /// Answers the request with a refusal.
    pub(crate) fn respond_rejected(&mut self, rejection: Rejection) {
        let intent = self.intent;
        self.respond(Response::Rejected { intent, rejection });
    }

    /// Answers the request, once.
    pub(crate) fn respond(&mut self, response: Response) {
        if let Some(request) = self.request.take() {
            self.outcome.effects.push(Effect::Respond { request, response });
        }
    }

    /// Answers the request with the event that fulfilled it.
    #[inline]
    pub(crate) fn respond_accepted(&mut self, key: Key, payload: Payload) {
        if self.request.is_some() {
            let position = self.state.meta.last_position;
            self.respond(Response::Accepted { key, position, payload: Box::new(payload) });
        }
    }

    /// Adds an effect.
    pub(crate) fn effect(&mut self, effect: Effect) {
        self.outcome.effects.push(effect);
    }

    /// Hands a command to a partition: to this one at once, to another after the commit.
    pub(crate) fn send(&mut self, partition: PartitionId, mut command: Command) {
        assert!(partition != 0, "a command for no partition");
        if partition == self.settings.partition_id {
            self.local_commands.push_back(command);
        } else {
            self.state.stamp(&mut command);
            self.effect(Effect::Send { partition, command: Box::new(command) });
        }
    }

    /// How many partitions there are.
    pub(crate) fn partition_count(&self) -> u32 {
        self.state.partition_count(self.settings.partitions)
    }

    /// Queues a step, which continues the path of the one that runs.
    pub(crate) fn step(&mut self, step: Step) {
        let mut path = self.path;
        path.is_modification &=
            matches!(step, Step::Terminate { .. } | Step::TerminateChildren { .. });
        self.steps.push_back(Queued { step, path });
    }

    /// Whether further steps are left to a later command.
    pub(crate) fn is_slice_spent(&self) -> bool {
        self.budget.is_slice_spent(&self.state.rows_read)
    }

    /// Leaves a step to a later command.
    pub(crate) fn defer(&mut self, step: Step, lane: &TenantName) {
        self.enqueue(vec![Queued { step, path: Path::default() }], lane, NO_KEY);
    }

    /// The definition with this key.
    pub(crate) fn definition(&mut self, key: Key) -> Option<Arc<Definition>> {
        self.definitions.get(&self.state, key)
    }

    /// Puts the steps that are left into records that later commands take up again, one each: a step that
    /// waits for its turn is written once, however many are before it.
    /// Steps of different root processes go to different lanes.
    pub(crate) fn spill(&mut self) {
        let mut lanes: BTreeMap<TenantName, Vec<Queued>> = BTreeMap::new();
        let mut lane = self.unnamed_lane();
        for queued in std::mem::take(&mut self.steps) {
            if let Step::SpreadSignal { name, .. } | Step::ReleaseHeld { lane: name, .. } =
                &queued.step
            {
                lane.clone_from(name);
            } else if let Some(own) = self.state.lane_of(queued.step.key()) {
                lane = own;
            }
            lanes.entry(lane.clone()).or_default().push(queued);
        }
        for (lane, steps) in lanes {
            self.enqueue(steps, &lane, NO_KEY);
        }
    }

    /// Writes the steps that wait behind the incident of an element. They are due when that incident is gone.
    pub(crate) fn spill_parked(&mut self) {
        for (element, steps) in std::mem::take(&mut self.parked) {
            let lane = self.state.lane_of(element).unwrap_or_else(|| self.unnamed_lane());
            self.enqueue(steps, &lane, element);
        }
    }

    /// The lane for steps whose element instance has ended: in the tenant of the latest record.
    fn unnamed_lane(&self) -> TenantName {
        let tenant_id = self.outcome.records.iter().rev().find_map(|it| it.payload.tenant_id());
        TenantName::new(tenant_id.unwrap_or_default(), "")
    }

    fn enqueue(&mut self, steps: Vec<Queued>, lane: &TenantName, parked_by: Key) {
        let mut rest = steps.into_iter().peekable();
        while let Some(first) = rest.peek() {
            let process_instance_key = self
                .state
                .element_instances
                .read(&first.step.key(), |instance| instance.record.process_instance_key)
                .unwrap_or_default();
            // What a slice leaves of its batch is written again, so a batch has to be far smaller than an entry.
            let mut bytes = 0;
            let batch = std::iter::from_fn(|| {
                let next = rest.next_if(|_| bytes < SLICE_BYTES_MAX)?;
                bytes += next.step.variables_bytes();
                Some(next)
            });
            let steps = Queued::encode_all(batch.take(SLICE_STEPS_MAX), lane.name(), parked_by);
            let key = self.next_key();
            let record = ProcessInstanceBatchRecord {
                process_instance_key,
                steps,
                is_held: false,
                tenant_id: lane.tenant_id().to_owned(),
            };
            self.event(
                key,
                Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Enqueued, record),
            );
        }
    }

    /// Removes work that came due and cannot be done: it would come due again and again.
    pub(crate) fn drop_failed_work(&mut self, command: &Command, problem: Problem) {
        match &command.payload {
            Payload::ProcessInstanceBatch(..) => {
                batch::park_failed_step(self, command.key, problem)
            }
            Payload::BatchOperationExecution(..) => {
                batch_operation::turn_failed(self, command.key, &problem.message);
            }
            Payload::Timer(TimerIntent::Trigger, value) => {
                if let Some(record) =
                    self.state.timers.get(&(value.element_instance_key, command.key))
                {
                    let payload = Payload::Timer(TimerIntent::Canceled, record.clone());
                    self.event(command.key, payload);
                    if record.element_instance_key == NO_KEY {
                        self.stop_start_timer(&record, problem);
                    }
                }
            }
            _ if distribute::is_received(self, command) => distribute::skip_failed(self, command),
            _ => {}
        }
    }
}
