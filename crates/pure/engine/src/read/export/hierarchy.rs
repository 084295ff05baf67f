//! One call hierarchy: its process instances, their compensations and their held steps.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;
use skep_bpmn::Process as Model;
use skep_protocol::hierarchy::{self, Compensation, Hierarchy, Process, StepKind, Timer};
use skep_protocol::limits::HIERARCHY_BYTES_MAX;
use skep_protocol::{CompensationSubscriptionRecord, Key, NO_KEY, ProcessInstanceRecord};

use super::Exported;
use crate::limits::SUSPENDED_ELEMENTS_MAX;
use crate::read::lookup::Lookup;
use crate::state::step::Step;
use crate::state::{Rows, State, TenantName};

/// The error continues "It cannot be exported, because".
pub(super) type Exportable<T> = Result<T, String>;

pub(super) const IN_MOTION: &str = "it is between two wait states. Export it again; if it is suspended or has an \
    incident, resume it or resolve the incident first";

/// The element instances that queued steps are about.
pub(super) fn busy_elements(lookup: &mut Lookup<'_>) -> BTreeSet<Key> {
    let mut busy = BTreeSet::new();
    lookup.state.batches.whole().for_each(|_, batch| {
        busy.extend(batch.steps.iter().cloned().filter_map(Step::decode).map(|step| step.key()))
    });
    busy
}

pub(super) fn export(
    lookup: &mut Lookup<'_>,
    root: Key,
    busy: &BTreeSet<Key>,
    has_source_keys: bool,
) -> Exported {
    let state = lookup.state;
    let keys = state.call_tree(root, SUSPENDED_ELEMENTS_MAX + 1).into_iter().collect();
    let reader = Reader { state, keys, has_source_keys };
    let has_agents = |key: &Key| {
        !state.agents_by_process_instance.is_unused()
            && state.agents_by_process_instance.under(*key).any(|_, ()| true)
    };
    let (hierarchy, reason) = match reader.hierarchy(lookup, busy) {
        Ok(hierarchy) if reader.keys.iter().any(has_agents) => {
            (Some(hierarchy), "its agent instances and their conversations are left out".to_owned())
        }
        Ok(hierarchy) => (Some(hierarchy), String::new()),
        Err(reason) => (None, reason),
    };
    Exported { process_instance_key: root, source_key: String::new(), hierarchy, reason }
}

/// Reads the element instances of one hierarchy.
pub(super) struct Reader<'a> {
    pub(super) state: &'a State,
    /// A parent is older than its children, so this is the order of the format.
    pub(super) keys: BTreeSet<Key>,
    has_source_keys: bool,
}

impl Reader<'_> {
    /// The exported key of an entity that is or belongs to an element instance.
    pub(super) fn name(&self, element: Key, key: Key) -> String {
        if !self.has_source_keys {
            return key.to_string();
        }
        let origin = self.state.import_origins.read(&(element, key), |it| it.source_key.clone());
        origin.unwrap_or_else(|| format!("new-{key}"))
    }

    fn hierarchy(&self, lookup: &mut Lookup<'_>, busy: &BTreeSet<Key>) -> Exportable<Hierarchy> {
        if self.keys.len() > SUSPENDED_ELEMENTS_MAX {
            return Err(format!(
                "it has more than {SUSPENDED_ELEMENTS_MAX} active elements. Let it run until some have ended"
            ));
        }
        if !self.keys.is_disjoint(busy) {
            return Err(IN_MOTION.to_owned());
        }
        let (mut exported, mut held, mut bytes) = (Hierarchy::default(), Vec::new(), 0);
        for &key in &self.keys {
            let Some(row) = self.state.element_instances.get(&key) else { continue };
            let definition = lookup.definition(row.record.process_definition_key);
            let definition = definition.ok_or("its process definition cannot be read")?;
            let model = &definition.process;
            let mut element = self.element(key, &row, model)?;
            exported.steps.extend(self.kept_starts(key, &row, model)?);
            if row.record.flow_scope_key == NO_KEY {
                element.process = Some(self.process(key, &row.record, model));
                for (batch, record) in self.state.batches_held.under(key).entries() {
                    for step in record.steps {
                        let step = Step::decode(step).ok_or("one of its steps cannot be read")?;
                        let step = self.step(step, model)?;
                        bytes += step.as_ref().map_or(0, Message::encoded_len);
                        held.extend(step.map(|step| (batch, step)));
                    }
                }
            }
            let length = element.encoded_len();
            // A row of a search is about this large.
            lookup.spend(10 + length / 256);
            bytes += length;
            if bytes > HIERARCHY_BYTES_MAX {
                return Err(format!(
                    "it has more than {HIERARCHY_BYTES_MAX} bytes. Move large variables to documents"
                ));
            }
            exported.elements.push(element);
        }
        held.sort_by_key(|(batch, _)| *batch);
        exported.steps.extend(held.into_iter().map(|(_, step)| step));
        Ok(exported)
    }

    fn process(&self, key: Key, record: &ProcessInstanceRecord, model: &Model) -> Process {
        let state = self.state;
        let mut terminate_after = Vec::new();
        state.ends_behind.under(key).for_each(|(_, id), ()| {
            // A migration may have removed the element.
            terminate_after.extend(model.find(id).map(|_| id.clone()));
        });
        let lock = state.message_locks_held.get(&key);
        Process {
            id: record.bpmn_process_id.clone(),
            version: record.version,
            business_id: record.business_id.clone(),
            tags: record.tags.clone(),
            correlation_key: lock.map(|it| it.correlation_key).unwrap_or_default(),
            is_suspended: state.is_suspended(key) && !self.awaits_resumption(key),
            terminate_after,
            compensations: if model.has_compensation {
                self.compensations(key)
            } else {
                Vec::new()
            },
        }
    }

    /// Whether an instance is suspended only because its import has not been resumed.
    fn awaits_resumption(&self, key: Key) -> bool {
        let Some(&root) = self.keys.first() else { return false };
        let source = self
            .state
            .import_origins
            .read(&(root, root), |it| TenantName::new(&it.tenant_id, &it.source));
        let waiting = source.and_then(|source| self.state.imports_waiting.get(&(source, root)));
        self.has_source_keys && waiting.is_some_and(|it| it.resumed_keys.contains(&key))
    }

    /// Those that a throw event can still reach, which those in a terminated scope are not.
    fn compensations(&self, instance: Key) -> Vec<Compensation> {
        let rows = self.state.compensation_subscriptions.under(instance).entries();
        let is_open = |row: &CompensationSubscriptionRecord| row.throw_event_instance_key == NO_KEY;
        let mut inside: BTreeMap<Key, Vec<Key>> = BTreeMap::new();
        for (_, row) in rows.iter().filter(|(_, row)| is_open(row)) {
            let activities = inside.entry(row.compensable_activity_scope_key).or_default();
            activities.push(row.compensable_activity_instance_key);
        }
        let mut scopes: Vec<Key> =
            inside.keys().copied().filter(|key| self.keys.contains(key)).collect();
        let mut reachable = BTreeSet::new();
        while let Some(scope) = scopes.pop() {
            let activities = inside.remove(&scope).unwrap_or_default();
            reachable.extend(activities.iter().copied());
            scopes.extend(activities);
        }
        let name =
            |key: Key| if self.keys.contains(&key) { self.name(key, key) } else { key.to_string() };
        let mut compensations = Vec::new();
        for (_, row) in rows {
            let activity = row.compensable_activity_instance_key;
            let mut entry = Compensation { key: activity.to_string(), ..Compensation::default() };
            if is_open(&row) && reachable.contains(&activity) {
                entry.parent_key = name(row.compensable_activity_scope_key);
            } else if self.keys.contains(&row.throw_event_instance_key) {
                entry.throw_event_key = name(row.throw_event_instance_key);
                entry.handler_key = name(row.compensation_handler_instance_key);
            } else {
                continue;
            }
            (entry.element_id, entry.variables) = (row.compensable_activity_id, row.variables);
            compensations.push(entry);
        }
        compensations
    }

    /// `None` for a step whose element has ended, and for one that an import derives from the state.
    pub(super) fn step(&self, step: Step, model: &Model) -> Exportable<Option<hierarchy::Step>> {
        let key = step.key();
        if !self.keys.contains(&key) {
            return Ok(None);
        }
        let mut exported =
            hierarchy::Step { element_key: self.name(key, key), ..hierarchy::Step::default() };
        let kind = match step {
            Step::Activate { again: false, .. } => StepKind::Activate,
            Step::Activate { again: true, .. } => StepKind::Reactivate,
            Step::Listened { next, .. } => {
                exported.listener_index = next;
                StepKind::RunListener
            }
            Step::Complete { variables, .. } => {
                exported.variables = variables;
                StepKind::Complete
            }
            Step::ResumeCompletion { .. } => StepKind::ResumeCompletion,
            Step::Trigger { element_id, variables, .. } => {
                (exported.element_id, exported.variables) = (element_id, variables);
                StepKind::Trigger
            }
            Step::FireCondition { element_id, .. } => {
                exported.element_id = element_id;
                StepKind::FireCondition
            }
            Step::ThrowError { variables, .. } => {
                exported.variables = variables;
                StepKind::ThrowError
            }
            Step::RepeatTimer { element_id, due_date_ms, repetitions, counted_from_ms, .. } => {
                let (due_ms, repetitions) = (Some(due_date_ms), Some(repetitions));
                exported.element_id = element_id;
                exported.timer =
                    Some(Timer { due_ms, repetitions, counted_from_ms, ..Timer::default() });
                StepKind::RepeatTimer
            }
            Step::Subscribe { .. } => StepKind::Subscribe,
            Step::CheckJoins { .. } | Step::NextInstance { .. } => return Ok(None),
            Step::Enter { element_id, .. }
                if model.find(&element_id).is_some_and(|(_, it)| it.kind.joins()) =>
            {
                return Ok(None);
            }
            Step::Enter { .. }
            | Step::Terminate { .. }
            | Step::TerminateChildren { .. }
            | Step::FinishTermination { .. }
            | Step::CheckConditions { .. }
            | Step::SpreadSignal { .. }
            | Step::DrainBacklog { .. }
            | Step::ReleaseHeld { .. } => return Err(IN_MOTION.to_owned()),
        };
        exported.kind = kind as i32;
        Ok(Some(exported))
    }
}
