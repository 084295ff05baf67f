//! A reference model of a partition, built from its records independently of the engine.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::*;

/// Lifecycle of an element instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Life {
    /// It is starting.
    Activating,
    /// It is running or waiting.
    Activated,
    /// It is completing.
    Completing,
    /// It is being terminated.
    Terminating,
}

/// An element instance.
#[derive(Clone, Debug)]
pub struct Element {
    /// Its lifecycle state.
    pub life: Life,
    /// The record that activated it.
    pub record: ProcessInstanceRecord,
    /// Element instances in it.
    pub children: BTreeSet<Key>,
    /// Tokens on flows directly inside.
    pub tokens: u32,
}

/// State of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobLife {
    /// It can be activated.
    Activatable,
    /// A worker has it.
    Activated,
    /// Without retries, in its back-off, or held by an incident.
    Failed,
    /// A worker threw an error that was not caught.
    ErrorThrown,
}

/// A job that has not ended.
#[derive(Clone, Debug)]
pub struct Job {
    /// Its state.
    pub life: JobLife,
    /// Its kind.
    pub kind: JobKind,
    /// Its element instance.
    pub element: Key,
}

/// A message subscription.
#[derive(Clone, Debug)]
pub struct Subscription {
    /// Name of the message.
    pub name: String,
    /// The correlation key.
    pub correlation_key: String,
    /// The process.
    pub bpmn_process_id: String,
    /// The first message ends it.
    pub interrupting: bool,
    /// Its closing has been requested.
    pub closing: bool,
}

impl Subscription {
    fn new(value: &ProcessMessageSubscriptionRecord) -> Self {
        Self {
            name: value.message_name.clone(),
            correlation_key: value.correlation_key.clone(),
            bpmn_process_id: value.bpmn_process_id.clone(),
            interrupting: value.interrupting,
            closing: false,
        }
    }
}

/// All live entities of a partition.
#[derive(Default)]
pub struct History {
    /// The partition.
    pub partition: PartitionId,
    /// Position of the last record.
    pub last_position: u64,
    /// Element instances.
    pub elements: BTreeMap<Key, Element>,
    /// Jobs that have not ended.
    pub jobs: BTreeMap<Key, Job>,
    /// Suspended process instances, whose jobs cannot be activated.
    pub suspended: BTreeSet<Key>,
    /// User task to element instance.
    pub user_tasks: BTreeMap<Key, Key>,
    /// Timer to element instance, 0 for start events.
    pub timers: BTreeMap<Key, Key>,
    /// Incidents that are not resolved.
    pub incidents: BTreeMap<Key, IncidentRecord>,
    /// Variables by scope and name.
    pub variables: BTreeMap<(Key, String), Key>,
    /// Subscriptions by element instance and name.
    pub subscriptions: BTreeMap<(Key, String), Subscription>,
    /// Signal and conditional subscriptions, each with the element instance that waits.
    pub event_subscriptions: BTreeMap<Key, Key>,
    /// Slices that continue later.
    pub batches: BTreeSet<Key>,
    /// The same for suspended instances, each with its instance.
    held: BTreeSet<(Key, Key)>,
    /// Instances whose held slices are released one by one.
    backlogged: BTreeSet<Key>,
    /// Triggers that wait, by scope.
    pub triggers: BTreeSet<(Key, Key)>,
    /// Process definitions and decision requirements graphs that were not deleted: id by key.
    pub definitions: BTreeMap<Key, String>,
    /// Decisions that were not deleted: id and version by key.
    pub decisions: BTreeMap<Key, (String, u32)>,
    /// The id of the last backup checkpoint.
    pub checkpoint_id: u64,
    /// The highest key of a created entity.
    newest: Key,
    /// Job by element instance.
    jobs_by_element: BTreeMap<Key, Key>,
}

impl History {
    /// The history of an empty partition.
    pub fn new(partition: PartitionId) -> Self {
        Self { partition, ..Self::default() }
    }

    /// Applies a record; panics if it is not a valid successor.
    pub fn note(&mut self, record: &Record) {
        assert_eq!(record.position, self.last_position + 1, "positions are dense");
        self.last_position = record.position;
        if record.record_type != RecordType::Event {
            assert!(
                (record.record_type == RecordType::Rejection) == record.rejection.is_some(),
                "rejections say why"
            );
            return;
        }
        let key = record.key;
        match &record.payload {
            Payload::ProcessInstance(intent, value) => self.note_element(key, *intent, value),
            Payload::Checkpoint(CheckpointIntent::Created, value) => {
                assert!(value.checkpoint_id > self.checkpoint_id, "checkpoints ascend");
                assert_eq!(value.checkpoint_position, record.position);
                self.checkpoint_id = value.checkpoint_id;
            }
            Payload::Purge(PurgeIntent::Purged, _) => self.purge(),
            Payload::Job(intent, value) => self.note_job(key, *intent, value),
            Payload::JobBatch(JobBatchIntent::Activated, value) => {
                for key in &value.job_keys {
                    let job = self.jobs.get_mut(key).expect("only living jobs are activated");
                    assert_eq!(job.life, JobLife::Activatable, "job {key} cannot be activated");
                    job.life = JobLife::Activated;
                }
            }
            Payload::Timer(intent, value) => match intent {
                TimerIntent::Created => {
                    self.created_here(key);
                    self.timers.insert(key, value.element_instance_key);
                    self.expect_alive(value.element_instance_key, "timer");
                }
                TimerIntent::Migrated | TimerIntent::Updated => {
                    assert!(self.timers.contains_key(&key), "timer {key} is not there");
                }
                _ => {
                    let timer = self.timers.remove(&key);
                    assert!(timer.is_some(), "timer {key} ends twice");
                }
            },
            Payload::Incident(intent, value) => self.note_incident(key, *intent, value),
            Payload::Variable(intent, value) => self.note_variable(key, *intent, value),
            Payload::ProcessMessageSubscription(intent, value) => {
                self.note_subscription(*intent, value);
            }
            Payload::ProcessInstanceBatch(intent, value) => self.note_batch(key, *intent, value),
            Payload::ProcessEvent(intent, value) => match intent {
                ProcessEventIntent::Triggering => {
                    self.expect_alive(value.scope_key, "trigger");
                    if value.interrupts_scope {
                        self.interrupt(value.scope_key);
                    }
                    assert!(self.triggers.insert((value.scope_key, key)), "a trigger is new");
                }
                ProcessEventIntent::Triggered => {
                    self.triggers.remove(&(value.scope_key, key));
                }
            },
            Payload::Process(intent, value) => match intent {
                ProcessIntent::Created => {
                    self.definitions.insert(key, value.bpmn_process_id.clone());
                }
                _ => {
                    self.definitions.remove(&key);
                }
            },
            Payload::DecisionRequirements(intent, value) => match intent {
                DecisionRequirementsIntent::Created => {
                    self.definitions.insert(key, value.decision_requirements_id.clone());
                }
                DecisionRequirementsIntent::Deleted => {
                    let graph = self.definitions.remove(&key);
                    assert!(graph.is_some(), "graph {key} is deleted twice");
                }
            },
            Payload::Decision(intent, value) => self.note_decision(key, *intent, value),
            Payload::DecisionEvaluation(_, value) => self.note_evaluation(key, value),
            Payload::MultiInstance(intent, value) => match intent {
                MultiInstanceIntent::InputCollectionEvaluated => {
                    let body = self.elements.get_mut(&key).expect("a body is around instances");
                    body.tokens += value.instances;
                }
                MultiInstanceIntent::Imported => {
                    let body = self.elements.get_mut(&key).expect("a body is around instances");
                    body.tokens -= value.ended;
                }
                MultiInstanceIntent::OutputCollected => self.expect_alive(key, "output"),
                MultiInstanceIntent::ConditionFulfilled => self.interrupt(key),
            },
            Payload::AdHocSubProcessInstruction(_, value) if value.cancel_remaining_instances => {
                self.interrupt(key);
            }
            Payload::UserTask(UserTaskIntent::Creating, value) => {
                self.created_here(key);
                self.expect_alive(value.element_instance_key, "user task");
                self.user_tasks.insert(key, value.element_instance_key);
            }
            Payload::UserTask(intent, _) => {
                let ends = matches!(intent, UserTaskIntent::Completed | UserTaskIntent::Canceled);
                let is_there = self.user_tasks.contains_key(&key);
                assert!(is_there, "user task {key} is not there");
                if ends {
                    self.user_tasks.remove(&key);
                }
            }
            Payload::Message(MessageIntent::Published, _)
            | Payload::MessageSubscription(MessageSubscriptionIntent::Created, _) => {
                self.created_here(key);
            }
            Payload::Error(_, value) => panic!("the engine failed: {}", value.exception_message),
            other => self.note_event_subscription(key, other),
        }
    }

    /// Removes all entities; positions and keys continue.
    fn purge(&mut self) {
        let Self { partition, last_position, checkpoint_id, newest, .. } = *self;
        *self = Self { partition, last_position, checkpoint_id, newest, ..Self::default() };
    }

    fn note_event_subscription(&mut self, key: Key, payload: &Payload) {
        let subscriptions = &mut self.event_subscriptions;
        match payload {
            Payload::SignalSubscription(SignalSubscriptionIntent::Created, value) => {
                subscriptions.insert(value.subscription_key, value.catch_event_instance_key);
            }
            Payload::SignalSubscription(SignalSubscriptionIntent::Deleted, value) => {
                subscriptions.remove(&value.subscription_key);
            }
            Payload::ConditionalSubscription(ConditionalSubscriptionIntent::Created, value) => {
                subscriptions.insert(key, value.element_instance_key);
            }
            Payload::ConditionalSubscription(ConditionalSubscriptionIntent::Deleted, _) => {
                subscriptions.remove(&key);
            }
            _ => {}
        }
    }

    fn note_decision(&mut self, key: Key, intent: DecisionIntent, value: &DecisionRecord) {
        let graph = value.decision_requirements_key;
        assert!(self.definitions.contains_key(&graph), "decision {key} has no graph");
        match intent {
            DecisionIntent::Created => {
                let other = self.decisions.insert(key, (value.decision_id.clone(), value.version));
                assert_eq!(other, None, "decision {key} is created twice");
            }
            DecisionIntent::Deleted => {
                assert!(self.decisions.remove(&key).is_some(), "decision {key} is deleted twice");
            }
        }
    }

    /// An evaluated decision must exist, and its element must be activating.
    fn note_evaluation(&mut self, key: Key, value: &DecisionEvaluationRecord) {
        self.created_here(key);
        let place = (value.decision_id.clone(), value.decision_version);
        assert_eq!(self.decisions.get(&value.decision_key), Some(&place), "decision");
        let failed = !value.failed_decision_id.is_empty();
        assert_eq!(failed, !value.evaluation_failure_message.is_empty(), "failures say why");
        let last = value.evaluated_decisions.last().expect("a trace");
        let expected = if failed { &value.failed_decision_id } else { &value.decision_id };
        assert_eq!(&last.decision_id, expected, "the last of the trace");
        if let Some(caller) = &value.caller {
            let element = self.elements.get(&caller.element_instance_key).expect("a caller");
            assert_eq!(element.life, Life::Activating, "the caller of an evaluation");
        }
    }

    /// Drops all tokens of a scope.
    fn interrupt(&mut self, scope: Key) {
        if let Some(scope) = self.elements.get_mut(&scope) {
            scope.tokens = 0;
        }
    }

    /// Keys must ascend, which makes them unique, and belong to this partition.
    fn created_here(&mut self, key: Key) {
        assert_eq!(
            key::partition_of(key),
            self.partition,
            "key {key} belongs to another partition"
        );
        assert!(key > self.newest, "key {key} is used twice: there was {} already", self.newest);
        self.newest = key;
    }

    fn expect_alive(&self, element: Key, what: &str) {
        assert!(
            element == NO_KEY || self.elements.contains_key(&element),
            "a {what} is made for element instance {element}, which is not there"
        );
    }

    fn note_element(
        &mut self,
        key: Key,
        intent: ProcessInstanceIntent,
        value: &ProcessInstanceRecord,
    ) {
        use ProcessInstanceIntent::*;
        let scope = value.flow_scope_key;
        match intent {
            SequenceFlowTaken => {
                let scope = self.elements.get_mut(&scope).expect("flows are taken in a scope");
                assert_eq!(scope.life, Life::Activated, "{} is taken", value.element_id);
                scope.tokens += 1;
            }
            SequenceFlowDeleted => {
                let scope = self.elements.get_mut(&scope).expect("flows are taken in a scope");
                scope.tokens = scope.tokens.checked_sub(1).expect("the token is there");
            }
            ElementActivating => {
                self.created_here(key);
                if scope != NO_KEY {
                    let scope = self.elements.get_mut(&scope).expect("elements have a scope");
                    assert_eq!(scope.life, Life::Activated, "{} activates in it", value.element_id);
                    scope.children.insert(key);
                    scope.tokens =
                        scope.tokens.checked_sub(value.tokens_taken).unwrap_or_else(|| {
                            panic!("{} takes a token that is not there", value.element_id)
                        });
                }
                let element = Element {
                    life: Life::Activating,
                    record: value.clone(),
                    children: BTreeSet::new(),
                    tokens: 0,
                };
                self.elements.insert(key, element);
            }
            ElementActivated => self.move_on(key, value, &[Life::Activating], Life::Activated),
            ElementCompleting => self.move_on(key, value, &[Life::Activated], Life::Completing),
            ElementTerminating => self.move_on(
                key,
                value,
                &[Life::Activating, Life::Activated, Life::Completing],
                Life::Terminating,
            ),
            ElementCompleted => {
                self.end(key, value, Life::Completing);
                if value.event_type == EventType::Terminate as i32
                    && let Some(scope) = self.elements.get_mut(&scope)
                {
                    scope.tokens = 0;
                }
            }
            ElementTerminated => self.end(key, value, Life::Terminating),
            ElementMigrated => {
                let element = self.elements.get_mut(&key).expect("what is migrated is there");
                let around = element.record.flow_scope_key;
                assert_eq!(around, value.flow_scope_key, "an element keeps its scope");
                element.record = value.clone();
            }
            Suspended => assert!(self.suspended.insert(key), "{key} is suspended once"),
            Resumed => {
                assert!(self.suspended.remove(&key), "{key} is suspended");
                let held = self.take_held(key);
                self.batches.extend(held);
            }
            _ => panic!("{} is no event", intent.name()),
        }
    }

    fn move_on(&mut self, key: Key, value: &ProcessInstanceRecord, from: &[Life], to: Life) {
        let element = self.elements.get_mut(&key);
        let element = element.unwrap_or_else(|| panic!("{} {key} is not there", value.element_id));
        let life = element.life;
        assert!(from.contains(&life), "{} {key} goes from {life:?} to {to:?}", value.element_id);
        assert_eq!(element.record.element_id, value.element_id, "an element keeps its id");
        if to == Life::Completing {
            assert!(
                element.children.is_empty(),
                "{} {key} completes around others",
                value.element_id
            );
            assert_eq!(element.tokens, 0, "{} {key} completes around tokens", value.element_id);
        }
        element.life = to;
    }

    fn note_batch(
        &mut self,
        key: Key,
        intent: ProcessInstanceBatchIntent,
        value: &ProcessInstanceBatchRecord,
    ) {
        match intent {
            ProcessInstanceBatchIntent::Enqueued => {
                self.created_here(key);
                if value.is_held {
                    self.held.insert((value.process_instance_key, key));
                } else {
                    self.batches.insert(key);
                }
            }
            ProcessInstanceBatchIntent::Backlogged => _ = self.backlogged.insert(key),
            ProcessInstanceBatchIntent::Drained => _ = self.backlogged.remove(&key),
            ProcessInstanceBatchIntent::Released => {
                assert!(self.held.remove(&(value.process_instance_key, key)), "{key} is not held");
            }
            _ => assert!(self.batches.remove(&key), "batch {key} continues twice"),
        }
    }

    /// Removes and returns a process instance's held slices.
    fn take_held(&mut self, instance: Key) -> Vec<Key> {
        if self.backlogged.contains(&instance) {
            return Vec::new();
        }
        let held: Vec<_> = self.held.range((instance, 0)..=(instance, Key::MAX)).copied().collect();
        for one in &held {
            self.held.remove(one);
        }
        held.into_iter().map(|(_, batch)| batch).collect()
    }

    fn end(&mut self, key: Key, value: &ProcessInstanceRecord, from: Life) {
        self.suspended.remove(&key);
        self.take_held(key);
        let element = self.elements.remove(&key);
        let element = element.unwrap_or_else(|| panic!("{} {key} ends twice", value.element_id));
        assert_eq!(element.life, from, "{} {key} ends", value.element_id);
        assert!(element.children.is_empty(), "{} {key} ends before its children", value.element_id);
        if let Some(scope) = self.elements.get_mut(&value.flow_scope_key) {
            assert!(scope.children.remove(&key), "{} {key} was in its scope", value.element_id);
        }
        // The appliers remove these with the element, without records of their own.
        while let Some((id, _)) = self.variables.range((key, String::new())..).next()
            && id.0 == key
        {
            let id = id.clone();
            self.variables.remove(&id);
        }
        while let Some(id) = self.triggers.range((key, 0)..=(key, Key::MAX)).next().copied() {
            self.triggers.remove(&id);
        }
    }

    fn note_job(&mut self, key: Key, intent: JobIntent, value: &JobRecord) {
        if intent == JobIntent::Created {
            self.created_here(key);
            self.expect_alive(value.element_instance_key, "job");
            let element = value.element_instance_key;
            let other = self.jobs_by_element.insert(element, key);
            assert!(other.is_none(), "element instance {element} has two jobs");
            self.jobs.insert(key, Job { life: JobLife::Activatable, kind: value.kind(), element });
            return;
        }
        let life = self.jobs.get(&key).unwrap_or_else(|| panic!("job {key} is not there")).life;
        let held = self.incidents.values().any(|incident| incident.job_key == key);
        let allowed: &[JobLife] = match intent {
            JobIntent::TimedOut | JobIntent::Yielded | JobIntent::TimeoutUpdated => {
                &[JobLife::Activated]
            }
            JobIntent::RecurredAfterBackoff => &[JobLife::Failed],
            JobIntent::Completed | JobIntent::Failed | JobIntent::ErrorThrown => {
                &[JobLife::Activatable, JobLife::Activated, JobLife::Failed]
            }
            _ => &[JobLife::Activatable, JobLife::Activated, JobLife::Failed, JobLife::ErrorThrown],
        };
        assert!(allowed.contains(&life), "job {key} is {life:?} at {}", intent.name());
        if matches!(intent, JobIntent::Completed | JobIntent::Canceled) {
            if let Some(job) = self.jobs.remove(&key) {
                self.jobs_by_element.remove(&job.element);
            }
            return;
        }
        let job = self.jobs.get_mut(&key).expect("it was there");
        job.life = match intent {
            JobIntent::TimedOut | JobIntent::Yielded => JobLife::Activatable,
            JobIntent::RecurredAfterBackoff if held => panic!("job {key} has an incident"),
            JobIntent::RecurredAfterBackoff => JobLife::Activatable,
            JobIntent::Failed if value.retries > 0 && value.recurring_time_ms == 0 => {
                JobLife::Activatable
            }
            JobIntent::Failed => JobLife::Failed,
            JobIntent::ErrorThrown => JobLife::ErrorThrown,
            _ => life,
        };
    }

    fn note_incident(&mut self, key: Key, intent: IncidentIntent, value: &IncidentRecord) {
        if intent == IncidentIntent::Created {
            self.created_here(key);
            self.expect_alive(value.element_instance_key, "incident");
            // Start events have no instance, so their definition identifies them.
            let of = |value: &IncidentRecord| match value.element_instance_key {
                NO_KEY => (value.process_definition_key, value.element_id.clone()),
                element => (element, value.job_key.to_string()),
            };
            let twice = self.incidents.values().any(|other| of(other) == of(value));
            assert!(!twice, "{} has two incidents", value.element_id);
            self.incidents.insert(key, value.clone());
            if let Some(job) = self.jobs.get_mut(&value.job_key)
                && job.life == JobLife::Activatable
            {
                job.life = JobLife::Failed;
            }
            return;
        }
        if intent == IncidentIntent::Migrated {
            let before = self.incidents.insert(key, value.clone());
            assert!(before.is_some(), "incident {key} is migrated and not there");
            return;
        }
        let incident = self.incidents.remove(&key);
        let incident = incident.unwrap_or_else(|| panic!("incident {key} is resolved twice"));
        if let Some(job) = self.jobs.get_mut(&incident.job_key)
            && job.life == JobLife::Failed
        {
            job.life = JobLife::Activatable;
        }
    }

    fn note_variable(&mut self, key: Key, intent: VariableIntent, value: &VariableRecord) {
        self.expect_alive(value.scope_key, "variable");
        let id = (value.scope_key, value.name.clone());
        if intent == VariableIntent::Created {
            self.created_here(key);
            assert!(self.variables.insert(id, key).is_none(), "{} is there twice", value.name);
        } else {
            assert_eq!(self.variables.get(&id), Some(&key), "{} changes its key", value.name);
        }
    }

    fn note_subscription(
        &mut self,
        intent: ProcessMessageSubscriptionIntent,
        value: &ProcessMessageSubscriptionRecord,
    ) {
        use ProcessMessageSubscriptionIntent::*;
        let id = (value.element_instance_key, value.message_name.clone());
        match intent {
            Creating => {
                self.expect_alive(value.element_instance_key, "subscription");
                let other = self.subscriptions.insert(id, Subscription::new(value));
                // A closing subscription may be replaced: a migration can subscribe to the same name again.
                assert!(other.is_none_or(|other| other.closing), "a second one");
            }
            Created => assert!(self.subscriptions.contains_key(&id), "a subscription opens once"),
            Correlated => {
                let subscription = self.subscriptions.get(&id).expect("it waits for the message");
                assert!(!subscription.closing, "a closing subscription takes no message");
                self.expect_alive(value.element_instance_key, "correlation");
                if value.interrupting {
                    self.subscriptions.remove(&id);
                }
            }
            Deleting => {
                // It may exist only on the message's partition.
                let subscription =
                    self.subscriptions.entry(id).or_insert_with(|| Subscription::new(value));
                assert!(!subscription.closing, "a subscription is closed once");
                subscription.closing = true;
            }
            Deleted => {
                assert!(self.subscriptions.remove(&id).is_some(), "a subscription closes once");
            }
            Migrated => {
                let subscription = self.subscriptions.get_mut(&id).expect("it is migrated");
                *subscription =
                    Subscription { closing: subscription.closing, ..Subscription::new(value) };
            }
            _ => {}
        }
    }
}
