//! Interventions: suspensions, migrations and injected failures, none of which may change the outcome.

use std::collections::BTreeSet;

use skep_check::Life;
use skep_protocol::*;

use super::run::Run;
use super::stimulus::Stimulus;
use super::{Work, gates};
use crate::path::document;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Intervention {
    /// Every instance is suspended and resumed before each step.
    SuspendBetweenSteps,
    /// Every instance is suspended when the stimulus comes, and resumed after it.
    SuspendDuringSteps,
    /// Every instance is migrated to the copy of its definition before each step.
    Migrate,
    /// Every job fails without retries before each step, and its incident is resolved.
    FailJobs,
    /// Every incident of an element is resolved before each step, with nothing repaired.
    Retry,
    /// The expression with this number fails in each step that evaluates it, and its incident is resolved.
    FailExpression(usize),
}

/// Reasons for which the migration to an identical copy may be rejected.
const MIGRATION_BLOCKERS: &[&str] = &["is terminating or interrupted"];

impl Run<'_> {
    pub(super) fn before_step(&mut self, intervention: Intervention, work: &mut Work) {
        match intervention {
            Intervention::SuspendBetweenSteps => {
                self.send_to_all(ProcessInstanceIntent::Suspend);
                self.send_to_all(ProcessInstanceIntent::Resume);
            }
            Intervention::SuspendDuringSteps => {
                self.send_to_all(ProcessInstanceIntent::Suspend);
            }
            Intervention::Migrate => {
                for key in self.instances() {
                    work.migrations += u64::from(self.migrate(key));
                }
            }
            Intervention::FailJobs => work.failed_jobs += self.fail_jobs(),
            Intervention::Retry => {
                // Variables that were set since may have repaired it; only an uncaught error stays what it is.
                let is_lasting = |it: &IncidentRecord| {
                    it.job_key == NO_KEY && it.error_type() == ErrorType::UnhandledErrorEvent
                };
                work.retries += self.resolve(is_lasting);
            }
            Intervention::FailExpression(number) => self.set_gates(&number.to_string()),
        }
    }

    /// Applies the stimulus, and undoes what would keep it from its effects. Returns whether a path was overtaken.
    pub(super) fn during_step(
        &mut self,
        intervention: Intervention,
        stimulus: Stimulus,
        work: &mut Work,
    ) -> bool {
        let begin = self.log().len();
        let stimulus = match intervention {
            Intervention::FailExpression(number) => with_gate(stimulus, number),
            _ => stimulus,
        };
        let is_accepted = self.apply(stimulus.clone());
        match intervention {
            Intervention::SuspendDuringSteps => {
                let is_held = |payload: &Payload| matches!(payload, Payload::ProcessInstanceBatch(_, it) if it.is_held);
                let (held, is_overtaken) = self.delays(begin, is_held);
                work.held += held;
                self.send_to_all(ProcessInstanceIntent::Resume);
                if !is_accepted {
                    self.apply(stimulus);
                }
                is_overtaken
            }
            Intervention::FailExpression(_) => {
                let is_failure = |payload: &Payload| matches!(payload, Payload::Incident(IncidentIntent::Created, it) if gates::caused(&it.error_message));
                let (failures, is_overtaken) = self.delays(begin, is_failure);
                work.failed_expressions += failures;
                self.set_gates("null");
                let log = self.log()[begin..].iter();
                let failed: Vec<Key> =
                    log.filter(|it| is_failure(&it.payload)).map(|it| it.key).collect();
                for key in failed {
                    if self.history().incidents.contains_key(&key) {
                        self.must(key, Payload::Incident(IncidentIntent::Resolve, <_>::default()));
                    }
                }
                is_overtaken
            }
            _ => false,
        }
    }

    /// How many paths were delayed since a position, and whether anything else moved after the first of them.
    fn delays(&self, begin: usize, is_delay: impl Fn(&Payload) -> bool) -> (u64, bool) {
        let events = self.log()[begin..].iter().filter(|it| it.record_type == RecordType::Event);
        let later: Vec<&Payload> =
            events.map(|it| &it.payload).skip_while(|payload| !is_delay(payload)).collect();
        let delays = later.iter().filter(|payload| is_delay(payload)).count();
        let moves = |payload: &&Payload| {
            matches!(payload, Payload::ProcessInstance(..) | Payload::Variable(..))
        };
        (delays as u64, delays > 1 || later.iter().any(moves))
    }

    fn instances(&self) -> Vec<Key> {
        let elements = self.history().elements.iter();
        let instances = elements.filter(|(key, it)| it.record.process_instance_key == **key);
        instances.map(|(key, _)| *key).collect()
    }

    fn send_to_all(&mut self, intent: ProcessInstanceIntent) {
        for key in self.instances() {
            let history = self.history();
            let is_suspended = history.suspended.contains(&key);
            if history.elements.contains_key(&key)
                && is_suspended == (intent == ProcessInstanceIntent::Resume)
            {
                self.must(key, Payload::ProcessInstance(intent, ProcessInstanceRecord::default()));
            }
        }
    }

    fn migrate(&mut self, key: Key) -> bool {
        let history = self.history();
        let Some(instance) = history.elements.get(&key) else { return false };
        let (id, source) =
            (&instance.record.bpmn_process_id, instance.record.process_definition_key);
        let mut definitions = history.definitions.iter();
        let (copy, _) = definitions.find(|(key, other)| *other == id && **key != source).unwrap();
        let processes = self.files.0.iter().flat_map(|file| skep_bpmn::parse(file).unwrap());
        let process = processes.into_iter().find(|process| *process.id == **id).unwrap();
        let to_itself = |id: &str| MappingInstruction {
            source_element_id: id.to_owned(),
            target_element_id: id.to_owned(),
        };
        let record = ProcessInstanceMigrationRecord {
            process_instance_key: key,
            target_process_definition_key: *copy,
            mapping_instructions: process.elements[1..]
                .iter()
                .map(|it| to_itself(&it.id))
                .collect(),
            ..ProcessInstanceMigrationRecord::default()
        };
        let migrate = ProcessInstanceMigrationIntent::Migrate;
        let Err(reason) = self.send(key, Payload::ProcessInstanceMigration(migrate, record)) else {
            return true;
        };
        assert!(MIGRATION_BLOCKERS.iter().any(|it| reason.contains(it)), "{reason}");
        false
    }

    fn fail_jobs(&mut self) -> u64 {
        let history = self.history();
        let is_stopped = |key: &Key| history.incidents.values().any(|it| it.job_key == *key);
        let jobs: Vec<Key> = history.jobs.keys().copied().filter(|key| !is_stopped(key)).collect();
        for key in &jobs {
            self.must(*key, Payload::Job(JobIntent::Fail, JobRecord::default()));
            let retries = JobRecord { retries: 1, changes_retries: true, ..JobRecord::default() };
            self.must(*key, Payload::Job(JobIntent::UpdateRetries, retries));
        }
        self.resolve(|incident| jobs.contains(&incident.job_key))
    }

    fn resolve(&mut self, wanted: impl Fn(&IncidentRecord) -> bool) -> u64 {
        let incidents = self.history().incidents.iter();
        let keys: Vec<Key> = incidents.filter(|(_, it)| wanted(it)).map(|(key, _)| *key).collect();
        for key in &keys {
            self.must(*key, Payload::Incident(IncidentIntent::Resolve, IncidentRecord::default()));
        }
        keys.len() as u64
    }

    /// Sets the variable of the gates in every instance, and wherever a called instance has left a copy of it.
    fn set_gates(&mut self, value: &str) {
        let variables = self.history().variables.keys();
        let copies = variables.filter(|(_, name)| name == gates::VARIABLE).map(|(scope, _)| *scope);
        for scope_key in copies.chain(self.instances()).collect::<BTreeSet<Key>>() {
            let is_ending = self.history().elements[&scope_key].life == Life::Terminating;
            let record = VariableDocumentRecord {
                scope_key,
                update_semantics: UpdateSemantics::Local as i32,
                variables: document(&format!(r#"{{"{}":{value}}}"#, gates::VARIABLE)),
                ..VariableDocumentRecord::default()
            };
            let update = Payload::VariableDocument(VariableDocumentIntent::Update, record);
            let result = self.send(NO_KEY, update);
            assert!(result.is_ok() || is_ending, "{result:?}");
        }
    }
}

/// A new instance gets the variable of the gates with its creation.
fn with_gate(mut stimulus: Stimulus, number: usize) -> Stimulus {
    if let Stimulus::Command(_, payload) = &mut stimulus
        && let Payload::ProcessInstanceCreation(_, record) = &mut **payload
    {
        let json = skep_feel::Value::from_msgpack(&record.variables).unwrap().to_json();
        record.variables = document(&format!(r#"{{"{}":{number},{}"#, gates::VARIABLE, &json[1..]));
    }
    stimulus
}
