//! A random log whose events change every table.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use skep_bpmn::job_types::USER_TASK;
use skep_protocol::{
    AgentHistoryIntent, AgentHistoryRecord, AgentInstanceIntent, AgentInstanceRecord, ElementType,
    ExpressionWarningRecord, Key, Payload, RetentionRecord,
};

use crate::batch::counters::UsageKind;
use crate::batch::steps::{Command, Step};
use crate::batch::variables::Identity;
use crate::batch::{AgentEvent, Batch, ClosedStart, Element, EndedTask, RetentionEvent};
use crate::entity::state::StepKind;
use crate::entity::{
    BatchItem, DecisionInstance, ElementInstance, Incident, Job, MessageSubscription,
    ProcessInstance, UserTask,
};
use crate::schema::row::Id;

/// Its position is its index plus one.
pub(crate) type Event = Box<dyn Fn(&mut Batch)>;

/// Events are a minute apart, so that the counts of two gaps do not overlap.
pub(crate) fn time(position: usize) -> i64 {
    1_800_000_000_000 + 60_000 * position as i64
}

/// A running instance with an open element, and what that has.
#[derive(Clone, Copy)]
struct Running {
    instance: Key,
    element: Key,
    definition: Key,
}

pub(crate) struct Events {
    pub(crate) all: Vec<Event>,
    random: SmallRng,
    key: Key,
    definition: Key,
    running: Vec<Running>,
    ended: Vec<Key>,
    evaluations: Vec<Key>,
    operation: Option<Key>,
}

impl Events {
    pub(crate) fn new(seed: u64) -> Self {
        let (all, running, ended, evaluations) = Default::default();
        let random = SmallRng::seed_from_u64(seed);
        let mut events = Self {
            all,
            random,
            key: 2 << 51,
            definition: 1 << 51,
            running,
            ended,
            evaluations,
            operation: None,
        };
        events.deploy();
        events
    }

    fn push(&mut self, event: impl Fn(&mut Batch, Option<i64>) + 'static) {
        let now = time(self.all.len() + 1);
        self.all.push(Box::new(move |batch| {
            batch.note_time(now);
            batch.steps.is_recording = true;
            event(batch, Some(now));
        }));
    }

    fn keys(&mut self) -> Key {
        self.key += 10;
        self.key
    }

    pub(crate) fn add(&mut self, count: usize) {
        for _ in 0..count {
            match self.random.random_range(0..20) {
                0 => self.deploy(),
                1 => self.delete(),
                2 => self.operate(),
                3..=6 => self.start(),
                _ if self.running.is_empty() => self.start(),
                choice => {
                    let index = self.random.random_range(0..self.running.len());
                    match choice {
                        7..=10 => self.end(index),
                        11 => self.call(self.running[index]),
                        12..=14 => self.update(self.running[index]),
                        _ => self.complete_task(self.running[index]),
                    }
                }
            }
        }
    }

    /// Ends all instances and the batch operation, and returns the position.
    pub(crate) fn settle(&mut self) -> usize {
        while !self.running.is_empty() {
            self.end(0);
        }
        if self.operation.is_some() {
            self.operate();
        }
        self.all.len()
    }

    pub(crate) fn purge(&mut self) {
        (self.running, self.operation) = Default::default();
        self.push(|batch, now| {
            let retention = std::mem::take(&mut batch.retention);
            *batch = Batch { is_purge: true, times: now.zip(now), retention, ..Batch::default() }
        });
        self.deploy();
    }

    /// Definitions have the keys of another partition.
    pub(crate) fn deploy(&mut self) {
        self.definition += 10;
        let (key, subscription) = (self.definition, self.keys());
        self.push(move |batch, now| {
            let row = batch.process_definitions.entry(key).or_default();
            (row.id, row.resource, row.state) = (Some("order".into()), Some(vec![0, 255]), Some(0));
            batch.retention.push(RetentionEvent::Updated(RetentionRecord {
                sequence: key,
                rules: Vec::new(),
            }));
            batch.set_tenant(key, if key % 20 == 0 { "red" } else { "" });
            batch
                .elements
                .insert((key, "task".into()), Element { name: "Task".into(), properties: None });
            batch.decision_requirements.entry(key + 1).or_default().resource = Some(vec![1]);
            batch.decision_definitions.entry(key + 2).or_default().requirements = Some(key + 1);
            batch.resources.entry(key + 3).or_default().is_deleted = Some(false);
            for row in batch
                .message_subscriptions
                .values_mut()
                .filter(|it| it.definition == Some(key - 10) && it.kind == Some(0))
            {
                (row.state, row.updated) = (Some(2), now);
            }
            batch.closed_starts.push(ClosedStart {
                definition: key - 10,
                element_id: "start".into(),
                at: now.unwrap(),
            });
            let (definition, element_id) = (Some(key), Some("start".into()));
            let start = MessageSubscription {
                instance: Some(0),
                definition,
                element_id,
                kind: Some(0),
                state: Some(0),
                updated: now,
                ..Default::default()
            };
            batch.message_subscriptions.insert(subscription, start);
        });
    }

    fn start(&mut self) {
        let (key, of) = (self.keys(), self.definition);
        let (instance, definition, element) = (Some(key), Some(of), Some(key + 2));
        self.running.push(Running { instance: key, element: key + 2, definition: of });
        self.push(move |batch, now| {
            *batch.process_instances.row(key) = ProcessInstance {
                definition,
                parent: Some(0),
                root: instance,
                state: Some(0),
                started: now,
                ..Default::default()
            };
            let task =
                if key % 30 == 0 { ElementType::MultiInstanceBody } else { ElementType::Task };
            for (offset, kind, id, ended) in
                [(1, ElementType::StartEvent, "start", now), (2, task, "task", None)]
            {
                let (element_id, kind, state) =
                    (Some(Id::new(id)), Some(kind as i32), Some(ended.is_some().into()));
                *batch.element_instances.row(key + offset) = ElementInstance {
                    instance,
                    definition,
                    element_id,
                    kind,
                    scope: instance,
                    state,
                    started: now,
                    ended,
                };
            }
            for (offset, scope) in [(3, key), (4, key + 2)] {
                batch.variables.add_json(
                    Identity { key: key + offset, instance: key, scope, is_update: false },
                    "total",
                    "0",
                );
                batch.counters.variable_names(of).add(b"total");
            }
            let headers = Some(r#"{"io.camunda.zeebe:assignee":"ann"}"#.to_owned());
            let job_type = if key % 20 == 0 { USER_TASK } else { "pay" };
            batch.job_tasks.extend((job_type == USER_TASK).then_some(key + 5));
            let (job_type, element_id) = (Some(Id::new(job_type)), Some(Id::new("task")));
            *batch.jobs.row(key + 5) = Job {
                instance,
                definition,
                element,
                element_id,
                job_type,
                headers,
                created: now,
                ..Job::default()
            };
            batch.incidents.insert(
                key + 6,
                Incident { instance, definition, element, created: now, ..Default::default() },
            );
            batch.imported_keys.entry(key + 2).or_default().instance = instance;
            let warnings = ExpressionWarningRecord {
                process_instance_key: key,
                warnings: vec![Default::default()],
                ..Default::default()
            };
            batch.warnings.push((key + 2, warnings));
            batch.counters.add_usage(of, UsageKind::Instance, now.unwrap(), "", 1);
            batch.counters.job(of, "pay", now.unwrap(), "").created.add(1, now.unwrap());
            let agent = AgentHistoryRecord {
                history_item_key: key + 7,
                process_instance_key: key,
                ..Default::default()
            };
            let payload = Payload::AgentHistory(AgentHistoryIntent::Created, agent.into());
            batch.agents.push(AgentEvent { key: key + 7, at: now.unwrap(), payload });
        });
    }

    fn update(&mut self, Running { instance, element, definition }: Running) {
        let (key, position) = (self.keys(), self.all.len() as u64 + 1);
        let value = match self.random.random_range(0..3) {
            0 => format!(r#"{{"camunda.document.type":"camunda","documentId":"{key}"}}"#),
            1 => format!("\"{}\"", "x".repeat(600)),
            _ => key.to_string(),
        };
        self.evaluations.push(key);
        self.push(move |batch, now| {
            batch.variables.add_json(
                Identity { key: instance + 3, instance, scope: instance, is_update: true },
                "total",
                &value,
            );
            batch.jobs.row(instance + 5).updated = now;
            batch.late_business_ids.entry(instance).or_default().first = Some(key);
            for number in 1..=3 {
                let row = DecisionInstance {
                    evaluation: Some(key),
                    instance: Some(instance),
                    evaluated: now,
                    ..Default::default()
                };
                batch.decision_instances.insert(format!("{key}-{number}"), row);
            }
            let row = batch.message_subscriptions.entry(instance + 8).or_default();
            (row.instance, row.kind, row.updated) = (Some(instance), Some(1), now);
            batch.message_correlations.entry(position).or_default().instance = Some(instance);
            let agent = AgentInstanceRecord {
                agent_instance_key: instance + 9,
                process_instance_key: instance,
                element_instance_key: element,
                ..Default::default()
            };
            let payload = Payload::AgentInstance(AgentInstanceIntent::Created, agent.into());
            batch.agents.push(AgentEvent { key: instance + 9, at: now.unwrap(), payload });
        });
        let position = position + 1;
        self.push(move |batch, now| {
            let row = Step {
                position,
                kind: StepKind::Command,
                value: Some(key.to_string()),
                ..Step::default()
            };
            batch.audit_log.entry(key + 1).or_default().time = now;
            batch.steps.commands.insert(
                (instance, position),
                Command { row, time: now.unwrap(), definition, ..Command::default() },
            );
        });
    }

    /// Calls an instance that ends at once.
    fn call(&mut self, Running { instance, definition, .. }: Running) {
        let (key, parent, definition) = (self.keys(), Some(instance), Some(definition));
        self.push(move |batch, now| {
            *batch.process_instances.row(key) = ProcessInstance {
                definition,
                parent,
                root: parent,
                started: now,
                ended: now,
                ..Default::default()
            };
            let (instance, kind) = (Some(key), Some(ElementType::StartEvent as i32));
            *batch.element_instances.row(key + 1) = ElementInstance {
                instance,
                kind,
                scope: instance,
                ended: now,
                ..Default::default()
            };
        });
    }

    fn complete_task(&mut self, Running { instance, element, definition }: Running) {
        let key = self.keys();
        self.push(move |batch, now| {
            let row = UserTask {
                instance: Some(instance),
                definition: Some(definition),
                element: Some(element),
                ended: now,
                ..Default::default()
            };
            batch.user_tasks.insert(key, row);
            let (variables_before, submitted) =
                (batch.variables.len(), r#"{"ok":true}"#.to_owned());
            batch.ended_tasks.push(EndedTask {
                key,
                instance,
                element,
                variables_before,
                submitted,
            });
            batch.counters.add_usage(definition, UsageKind::Assignee, now.unwrap(), "ann", 1);
        });
    }

    fn end(&mut self, index: usize) {
        let Running { instance, element, .. } = self.running.remove(index);
        self.ended.push(instance);
        self.push(move |batch, now| {
            let row = batch.process_instances.row(instance);
            (row.state, row.ended) = (Some(1), now);
            let row = batch.element_instances.row(element);
            (row.state, row.ended) = (Some(1), now);
            batch.jobs.row(instance + 5).ended = now;
            batch.job_tasks.insert(instance + 5);
            batch.incidents.entry(instance + 6).or_default().ended = now;
            batch.resolved.insert(instance + 6);
            let payload = Payload::AgentHistory(AgentHistoryIntent::Committed, Default::default());
            batch.agents.push(AgentEvent { key: instance + 7, at: now.unwrap(), payload });
        });
    }

    pub(crate) fn delete(&mut self) {
        let mut take = |keys: &mut Vec<Key>| {
            (!keys.is_empty()).then(|| keys.remove(self.random.random_range(0..keys.len())))
        };
        let (instance, evaluation) = (take(&mut self.ended), take(&mut self.evaluations));
        self.push(move |batch, _| {
            batch.deleted.extend(instance);
            batch.deleted_evaluations.extend(evaluation);
        });
    }

    /// Batch operations have the keys of a third partition.
    fn operate(&mut self) {
        let (ending, item) = (self.operation.take(), self.keys());
        let key = ending.unwrap_or(item + (1 << 51));
        self.operation = ending.is_none().then_some(key);
        self.push(move |batch, now| {
            let row = batch.batch_operations.entry(key).or_default();
            (row.state, row.ended) =
                (Some(ending.is_some().into()), now.filter(|_| ending.is_some()));
            let row = BatchItem {
                operation: Some(key),
                item: Some(key - (1 << 51)),
                processed: now,
                error_message: None,
            };
            batch.batch_items.insert(key.to_string(), row);
        });
    }
}
