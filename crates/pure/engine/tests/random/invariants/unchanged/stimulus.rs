//! Stimuli: commands of workers and clients, and clock advances. Candidates are drawn by their order, never by their keys.

use bytes::Bytes;
use skep_protocol::*;
use skep_random::{ERRORS, KEYS, SIGNAL};

use super::run::Run;
use crate::path::document;

#[derive(Clone)]
pub(super) enum Stimulus {
    Command(Key, Box<Payload>),
    /// The clock goes to the next due date.
    Time,
}

fn command(key: Key, payload: Payload) -> Stimulus {
    Stimulus::Command(key, Box::new(payload))
}

impl Run<'_> {
    pub(super) fn apply(&mut self, stimulus: Stimulus) -> bool {
        match stimulus {
            Stimulus::Command(key, payload) => self.send(key, *payload).is_ok(),
            Stimulus::Time => {
                let due_ms = self.network.next_due_ms().unwrap_or_default();
                self.network.now_ms = due_ms.max(self.network.now_ms);
                self.settle();
                true
            }
        }
    }

    pub(super) fn stimulus(&mut self) -> Stimulus {
        let variables = self.variables();
        let history = &self.network.nodes[0].history;
        let stopped: Vec<Key> = history.incidents.values().map(|it| it.job_key).collect();
        let jobs = history.jobs.iter().filter(|(key, _)| !stopped.contains(key));
        let jobs: Vec<(Key, JobKind)> = jobs.map(|(key, job)| (*key, job.kind)).collect();
        let drawn = match self.chance.below(12) {
            _ if history.elements.is_empty() => None,
            0 => Some(Stimulus::Time),
            1 => self.chance.pick_any(history.elements.keys()).map(|scope_key| {
                let variables = variables.clone();
                let record =
                    VariableDocumentRecord { scope_key: *scope_key, variables, ..<_>::default() };
                command(NO_KEY, Payload::VariableDocument(VariableDocumentIntent::Update, record))
            }),
            2 => {
                let (signal_name, variables) = (SIGNAL.to_owned(), variables.clone());
                let record = SignalRecord { signal_name, variables, ..SignalRecord::default() };
                Some(command(NO_KEY, Payload::Signal(SignalIntent::Broadcast, record)))
            }
            3 | 4 => self.message(&variables).or_else(|| self.job(&jobs, &variables)),
            5 => self.user_task(&variables).or_else(|| self.job(&jobs, &variables)),
            _ => (self.job(&jobs, &variables))
                .or_else(|| self.user_task(&variables))
                .or_else(|| self.message(&variables))
                .or_else(|| self.chance.percent(70).then_some(Stimulus::Time)),
        };
        drawn.unwrap_or_else(|| {
            let bpmn_process_id = "main".to_owned();
            let record = ProcessInstanceCreationRecord {
                bpmn_process_id,
                version: -1,
                variables,
                ..<_>::default()
            };
            let create = ProcessInstanceCreationIntent::Create;
            command(NO_KEY, Payload::ProcessInstanceCreation(create, record))
        })
    }

    fn variables(&mut self) -> Bytes {
        let (x, decision) = (1 + self.chance.below(3), 1 + self.chance.below(3));
        let key = self.chance.pick(KEYS);
        document(&format!(r#"{{"x":{x},"decision":{decision},"key":"{key}"}}"#))
    }

    fn job(&mut self, jobs: &[(Key, JobKind)], variables: &Bytes) -> Option<Stimulus> {
        let (key, kind) = *self.chance.pick_any(jobs.iter())?;
        let mut job = JobRecord::default();
        if kind != JobKind::TaskListener {
            job.variables = variables.clone();
        }
        if kind == JobKind::AdHocSubProcess {
            let ids = self.files.0.iter().flat_map(|file| file.split("<serviceTask id=\"").skip(1));
            let ids = ids.filter_map(|rest| Some(rest.split_once('"')?.0));
            let ids: Vec<&str> = ids.filter(|id| id.starts_with("chosen")).collect();
            let element_id = self.chance.pick(&ids).to_owned();
            let mut result = JobResultRecord::default();
            match self.chance.percent(40) {
                true => result.completion_condition_fulfilled = true,
                false => {
                    result.activate_elements =
                        vec![ActivateElement { element_id, ..<_>::default() }]
                }
            }
            job.result = Some(Box::new(result));
        }
        if kind == JobKind::BpmnElement && self.chance.percent(12) {
            job.error_code = self.chance.pick(ERRORS).to_owned();
            return Some(command(key, Payload::Job(JobIntent::ThrowError, job)));
        }
        Some(command(key, Payload::Job(JobIntent::Complete, job)))
    }

    fn user_task(&mut self, variables: &Bytes) -> Option<Stimulus> {
        let key = *self.chance.pick_any(self.network.nodes[0].history.user_tasks.keys())?;
        let record = UserTaskRecord { variables: variables.clone(), ..UserTaskRecord::default() };
        Some(command(key, Payload::UserTask(UserTaskIntent::Complete, Box::new(record))))
    }

    fn message(&mut self, variables: &Bytes) -> Option<Stimulus> {
        let awaited = self.chance.pick_any(self.network.nodes[0].history.subscriptions.values())?;
        let record = MessageRecord {
            name: awaited.name.clone(),
            correlation_key: awaited.correlation_key.clone(),
            variables: variables.clone(),
            ..MessageRecord::default()
        };
        Some(command(NO_KEY, Payload::Message(MessageIntent::Publish, record)))
    }
}
