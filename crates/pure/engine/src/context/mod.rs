//! The context of one command: read-only state, the record writer, the queue of steps and the effects.

mod outcome;
pub(crate) mod partition;
pub(crate) mod receivers;
mod slices;
pub(crate) mod waiting;
mod warnings;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use skep_bpmn::model::ElementIndex;
use skep_protocol::{
    Caller, Command, FeatureLevel, Key, NO_KEY, PartitionId, Payload, Record, RecordType,
    Rejection, key,
};

use self::receivers::Receivers;
use crate::apply;
use crate::limits::{RunawayLimits, SLICE_STEPS_MAX};
use crate::model::current::{AD_HOC_PATH, Current};
use crate::model::definitions::{Definition, Definitions};
use crate::model::feel::Feel;
use crate::model::problem::Problem;
use crate::model::warnings::PendingWarnings;
use crate::state::State;
use crate::state::budget::Budget;
use crate::state::step::{Path, Queued, Step};
use crate::value::buffers::StringPool;

pub use self::outcome::{ActivatedJob, Effect, Outcome, RequestId, Response};
pub use self::partition::Settings;
pub(crate) use self::partition::{DEPLOYMENT_PARTITION, Input, Partition};
pub(crate) use self::waiting::{AwaitedResult, DistributionWaiter, Waiting};

/// Read-only access to the state. Only an event changes it, through its applier.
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

/// The context of one command.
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
    source_position: u64,
    /// Counter part of the last key that was given out; state has it when an event carries the key.
    key_counter: u64,
    /// See [`crate::Engine::set_key_floor`].
    key_floor: u64,
    pub(crate) budget: Budget,
    intent: &'static str,
    /// Evaluations so far: each has a random seed of its own.
    evaluations: Cell<u64>,
    warnings: PendingWarnings,
    /// Multi-instance bodies whose output collection has yet to be written.
    pub(crate) stale_outputs: BTreeSet<Key>,
    /// The multi-instance item after the one that was read last: body, loop counter, and offset in its chunk.
    pub(crate) next_item: Cell<(Key, u32, usize)>,
    /// Variables of the update that is being written, for conditional events.
    pub(crate) changed_variables: Vec<Change>,
}

impl<'a> Context<'a> {
    pub(crate) fn new(
        partition: &'a mut Partition,
        input: Input<'_>,
        outcome: &'a mut Outcome,
    ) -> Self {
        let Input { command, request, now_ms } = input;
        Self {
            key_counter: partition.state.meta.key_counter,
            key_floor: partition.key_floor,
            budget: Budget::new(&partition.state.rows_read),
            state: ReadOnly(&mut partition.state),
            definitions: &mut partition.definitions,
            waiting: &mut partition.waiting,
            receivers: &mut partition.receivers,
            settings: partition.settings,
            now_ms,
            request,
            operation_reference: command.operation_reference,
            caller: command.caller.with_rights(None),
            steps: std::mem::take(&mut outcome.steps),
            parked: BTreeMap::new(),
            callers: BTreeMap::new(),
            entered_scopes: BTreeMap::new(),
            limits: partition.limits,
            feature_level: partition.feature_level,
            business_id_uniqueness: partition.business_id_uniqueness,
            local_commands: VecDeque::new(),
            distribution: None,
            path: Path::default(),
            outcome,
            source_position: 0,
            intent: "",
            evaluations: Cell::new(0),
            warnings: PendingWarnings::default(),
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

    /// Processes a command as a part of this one. Returns the reason if it was rejected.
    pub(crate) fn nested(&mut self, process: impl FnOnce(&mut Self)) -> Option<String> {
        let (source_position, intent) = (self.source_position, self.intent);
        let before = self.outcome.records.len();
        process(self);
        self.write_warnings();
        (self.source_position, self.intent) = (source_position, intent);
        let records = self.outcome.records.get(before..).unwrap_or_default();
        let rejection = records.iter().find_map(|record| record.rejection.as_ref());
        rejection.map(|rejection| rejection.reason.clone())
    }

    /// Takes the command's own record back: it turned out that nothing happened.
    pub(crate) fn forget_command(&mut self) {
        if self.outcome.records.len() == 1 {
            self.outcome.records.clear();
            self.discard_warnings();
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
        self.discard_warnings();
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

    /// Rejects the command: a record, and the response.
    pub(crate) fn reject(&mut self, command: &Command, rejection: Rejection) {
        self.discard_warnings();
        self.push(command.key, RecordType::Rejection, Some(rejection.clone()), logged(command));
        self.respond_rejected(rejection);
    }

    /// Responds with a rejection.
    pub(crate) fn respond_rejected(&mut self, rejection: Rejection) {
        let intent = self.intent;
        self.respond(Response::Rejected { intent, rejection });
    }

    /// Responds to the request, at most once.
    pub(crate) fn respond(&mut self, response: Response) {
        if let Some(request) = self.request.take() {
            self.outcome.effects.push(Effect::Respond { request, response });
        }
    }

    /// Responds with the event that fulfilled the command.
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

    /// The definition with this key.
    pub(crate) fn definition(&mut self, key: Key) -> Option<Arc<Definition>> {
        self.definitions.get(&self.state, key)
    }

    /// The FEEL evaluator over this command's state, time and budget.
    #[inline]
    pub(crate) fn feel(&self) -> Feel<'_> {
        Feel {
            state: &self.state,
            partition_id: self.settings.partition_id,
            feature_level: self.feature_level,
            now_ms: self.now_ms,
            evaluations: &self.evaluations,
            work: &self.budget.work,
            warnings: &self.warnings,
        }
    }

    /// Whether a definition may get new instances: it exists and is not being deleted. The parsed one says what it is:
    /// the stored one has its whole file.
    pub(crate) fn is_alive(&mut self, key: Key) -> bool {
        self.definition(key).is_some_and(|definition| {
            self.state.process_versions.get(&(definition.id(), definition.version)) == Some(key)
        })
    }

    /// The definition with this key, unless it was deleted or belongs to another tenant.
    pub(crate) fn deployed_definition(
        &mut self,
        tenant_id: &str,
        key: Key,
    ) -> Option<Arc<Definition>> {
        self.definition(key).filter(|it| it.tenant_id == tenant_id && self.is_alive(key))
    }

    /// Looks up an element instance and its model.
    pub(crate) fn current(&mut self, key: Key) -> Result<Current, Problem> {
        let instance = self
            .state
            .element_instances
            .get(&key)
            .ok_or_else(|| Problem::internal(format!("there is no element instance {key}")))?;
        let definition_key = instance.record.process_definition_key;
        let definition = self.definition(definition_key).ok_or_else(|| {
            Problem::internal(format!("there is no process definition {definition_key}"))
        })?;
        let id = &instance.record.element_id;
        let id = id.strip_suffix(AD_HOC_PATH).unwrap_or(id);
        let index = match definition.find(id) {
            Some((index, _)) => index,
            None if instance.record.flow_scope_key == NO_KEY => ElementIndex::PROCESS,
            None => {
                return Err(Problem::internal(format!("the model has no element '{id}'")));
            }
        };
        Ok(Current { key, instance, definition, index })
    }

    /// The other partitions.
    pub(crate) fn others(&self) -> Vec<PartitionId> {
        let own = self.settings.partition_id;
        (1..=self.partition_count()).filter(|partition| *partition != own).collect()
    }

    /// Writes an event under a new key, and returns that.
    pub(crate) fn new_event(&mut self, payload: Payload) -> Key {
        let key = self.next_key();
        self.event(key, payload);
        key
    }

    /// Writes the event that fulfils the command, and responds with it.
    pub(crate) fn accept(&mut self, key: Key, payload: Payload) {
        self.event(key, payload.clone());
        self.respond_accepted(key, payload);
    }

    /// Responds to the request of an earlier command with the last event.
    pub(crate) fn accept_request(&mut self, request: RequestId, key: Key, payload: Payload) {
        let response = Response::Accepted {
            key,
            position: self.state.meta.last_position,
            payload: Box::new(payload),
        };
        self.effect(Effect::Respond { request, response });
    }

    /// Rejects the request of an earlier command.
    pub(crate) fn reject_request(
        &mut self,
        request: RequestId,
        intent: &'static str,
        rejection: Rejection,
    ) {
        self.effect(Effect::Respond {
            request,
            response: Response::Rejected { intent, rejection },
        });
    }
}

/// A variable that was written by the current update.
pub(crate) struct Change {
    pub(crate) scope_key: Key,
    pub(crate) name: String,
    pub(crate) created: bool,
}
