//! Raising and ending incidents.

use skep_protocol::{IncidentIntent, IncidentRecord, JobRecord, Key, Payload, TimerRecord};

use crate::context::Context;
use crate::model::problem::{Outcome, Problem};
use crate::state::step::{Path, Queued, Step};
use crate::state::{ElementInstance, Lifecycle};

impl Context<'_> {
    /// Stops an element with an incident. One element has at most one: a further problem waits behind it.
    pub(crate) fn raise(&mut self, key: Key, instance: &ElementInstance, problem: Problem) {
        if let Some(open) = self.state.incidents_by_element.get(&key) {
            return self.defer_behind(open, instance, problem);
        }
        let element = &*instance.record;
        let record = IncidentRecord {
            bpmn_process_id: element.bpmn_process_id.clone(),
            process_definition_key: element.process_definition_key,
            element_id: element.element_id.clone(),
            tenant_id: element.tenant_id.clone(),
            ..self.incident_record(key, element.process_instance_key, problem)
        };
        self.new_event(Payload::Incident(IncidentIntent::Created, record));
    }

    /// Parks the failed step until the open incident of its element is resolved. It then runs again, and raises an
    /// incident of its own if it still fails.
    fn defer_behind(&mut self, incident_key: Key, instance: &ElementInstance, problem: Problem) {
        let Some(open) = self.state.incidents.get(&incident_key) else { return };
        let key = open.element_instance_key;
        let first = Step::decode(open.retry_step);
        let is_cycle = matches!(first, Some(Step::RepeatTimer { .. }));
        let step = match problem.retry {
            Some(step) => *step,
            None if is_cycle && instance.is(Lifecycle::Completing) => {
                Step::ResumeCompletion { key }
            }
            // Resolving the open incident repeats this transition anyway.
            None => return,
        };
        if first.as_ref() != Some(&step) {
            self.parked.entry(key).or_default().push(Queued { step, path: Path::default() });
        }
    }

    /// Stops a job with an incident.
    pub(crate) fn raise_for_job(&mut self, job_key: Key, job: &JobRecord, problem: Problem) {
        if self.state.incidents_by_job.contains(&job_key) {
            return;
        }
        let record = IncidentRecord {
            bpmn_process_id: job.bpmn_process_id.clone(),
            process_definition_key: job.process_definition_key,
            element_id: job.element_id.clone(),
            job_key,
            variable_scope_key: job.element_instance_key,
            tenant_id: job.tenant_id.clone(),
            ..self.incident_record(job.element_instance_key, job.process_instance_key, problem)
        };
        self.new_event(Payload::Incident(IncidentIntent::Created, record));
    }

    /// Stops a job with the incident of a problem that can be tried again.
    pub(crate) fn stop_job_at(&mut self, job_key: Key, problem: Problem) {
        if let Some(job) = self.state.jobs.get(&job_key) {
            self.raise_for_job(job_key, &job.record, problem);
        }
    }

    /// Shows that a timer start event does not go on: an incident without an instance.
    pub(super) fn raise_for_start_event(&mut self, timer: &TimerRecord, problem: Problem) -> Key {
        // Not by the definition: it may be what fails.
        let process = self.state.processes.get(&timer.process_definition_key);
        let record = IncidentRecord {
            error_type: problem.error_type as i32,
            error_message: problem.message,
            bpmn_process_id: process.map(|process| process.bpmn_process_id).unwrap_or_default(),
            process_definition_key: timer.process_definition_key,
            element_id: timer.target_element_id.clone(),
            tenant_id: timer.tenant_id.clone(),
            ..IncidentRecord::default()
        };
        self.new_event(Payload::Incident(IncidentIntent::Created, record))
    }

    /// Ends the incident of an element that goes away or goes on.
    pub(crate) fn resolve_incident_of(&mut self, element_instance_key: Key) {
        if let Some(key) = self.state.incidents_by_element.get(&element_instance_key) {
            self.resolve_incident(key);
        }
    }

    /// Ends the incident of a job that goes away or goes on.
    pub(super) fn resolve_incident_of_job(&mut self, job_key: Key) {
        if let Some(key) = self.state.incidents_by_job.get(&job_key) {
            self.resolve_incident(key);
        }
    }

    /// Ends an incident, if it is still there.
    pub(super) fn resolve_incident(&mut self, key: Key) {
        if let Some(record) = self.state.incidents.get(&key) {
            self.event(key, Payload::Incident(IncidentIntent::Resolved, record));
        }
    }

    /// Runs one transition of an element; what goes wrong becomes its incident.
    pub(crate) fn attempt(&mut self, key: Key, transition: impl FnOnce(&mut Self) -> Outcome) {
        if let Err(problem) = transition(self) {
            self.stop_at(key, problem);
        }
    }

    /// Raises the incident of an element that cannot go on.
    pub(crate) fn stop_at(&mut self, key: Key, problem: Problem) {
        if let Some(instance) = self.state.element_instances.get(&key) {
            self.raise(key, &instance, problem);
        }
    }

    /// The incident of an element instance or of its job, without the fields that their records have.
    fn incident_record(
        &mut self,
        element_instance_key: Key,
        process_instance_key: Key,
        problem: Problem,
    ) -> IncidentRecord {
        IncidentRecord {
            error_type: problem.error_type as i32,
            error_message: problem.message,
            process_instance_key,
            element_instance_key,
            variable_scope_key: problem.variable_scope_key.unwrap_or(element_instance_key),
            retry_step: problem.retry.map(|step| step.encode()).unwrap_or_default(),
            root_process_instance_key: self.state.root_process_instance_key(process_instance_key),
            path: self.path_to(element_instance_key),
            ..IncidentRecord::default()
        }
    }
}
