//! Work that has not run yet: behind incidents, and held until the instances are resumed.

use bytes::Bytes;
use skep_protocol::hierarchy::{self, Incident, StepKind};
use skep_protocol::{ImportedKind, ListenerEvent, NO_KEY};

use super::plan::Node;
use super::{Checked, Installer, sort_by_source_key};
use crate::model::problem::Problem;
use crate::model::types::event_of;
use crate::state::step::Step;

impl Installer<'_, '_> {
    pub(super) fn install_incidents(&mut self) -> Checked {
        let plan = self.plan;
        let mut incidents = Vec::new();
        for node in &plan.nodes {
            let of_job = node.given.job.as_ref().and_then(|job| job.incident.as_ref());
            incidents.extend(node.given.incident.as_ref().map(|it| (node, it, false)));
            incidents.extend(of_job.map(|it| (node, it, true)));
        }
        sort_by_source_key(&mut incidents, |(_, incident, _)| incident.key.as_str());
        incidents
            .into_iter()
            .try_for_each(|(node, given, is_of_job)| self.install_incident(node, given, is_of_job))
    }

    fn install_incident(&mut self, node: &Node<'_>, given: &Incident, is_of_job: bool) -> Checked {
        let current = self.current(node)?;
        let mut problem = Problem::new(given.error_type(), given.message.as_str());
        let key = if is_of_job {
            if given.retry.is_some() || !given.variable_scope_key.is_empty() {
                return Err(node.invalid("has a job incident with a retry or a variable scope"));
            }
            if node.given.job.as_ref().is_some_and(|job| job.error_code.is_some()) {
                problem = problem.retry_with(self.throw_error(node, Bytes::new()));
            }
            self.context.stop_job_at(current.instance.job_key, problem);
            self.context.state.incidents_by_job.get(&current.instance.job_key)
        } else {
            if !given.variable_scope_key.is_empty() {
                let scope = self.plan.find(&given.variable_scope_key);
                let scope =
                    scope.ok_or_else(|| node.invalid("has an incident in an unknown scope"))?;
                problem = problem.at_scope(self.key(scope));
            }
            problem.retry = given.retry.as_ref().and_then(|it| self.step(node, it)).map(Box::new);
            self.context.raise(current.key, &current.instance, problem);
            self.context.state.incidents_by_element.get(&current.key)
        };
        self.can_proceed = true;
        let key = key.expect("the incident was just created");
        self.map_key(node, (ImportedKind::Incident, key), &given.key, given.created_ms)
    }

    /// Holds the given steps in their order, and then those that the state implies.
    pub(super) fn install_steps(&mut self) {
        let plan = self.plan;
        for given in &plan.hierarchy.steps {
            let Some(node) = plan.find(&given.element_key) else { continue };
            if let Some(step) = self.step(node, given) {
                self.context.hold(step);
            } else if let Some((start, _)) = node.definition.process.find(&given.element_id) {
                let key = self.key(node);
                self.context.keep_start(key, &node.definition, start, given.variables.clone());
            }
        }
        for step in std::mem::take(&mut self.implied_steps) {
            self.context.hold(step);
        }
    }

    /// `None` for START_AT, which the element keeps until it is activated.
    fn step(&self, node: &Node<'_>, given: &hierarchy::Step) -> Option<Step> {
        let (key, variables) = (self.key(node), given.variables.clone());
        let element_id = given.element_id.clone();
        Some(match given.kind() {
            StepKind::Activate => Step::Activate { key, again: false },
            StepKind::Reactivate => Step::Activate { key, again: true },
            StepKind::RunListener => {
                let event = node.listening().map_or(ListenerEvent::Unspecified, event_of);
                Step::Listened { key, event: event as i32, next: given.listener_index }
            }
            StepKind::Complete => Step::Complete { key, variables },
            StepKind::ResumeCompletion => Step::ResumeCompletion { key },
            StepKind::Trigger => Step::Trigger { key, element_id, variables },
            StepKind::FireCondition => Step::FireCondition { key, element_id },
            StepKind::ThrowError => self.throw_error(node, variables),
            StepKind::RepeatTimer => {
                let timer = given.timer.unwrap_or_default();
                Step::RepeatTimer {
                    key,
                    element_id,
                    due_date_ms: timer.due_ms.unwrap_or_default(),
                    repetitions: timer.repetitions.unwrap_or_default(),
                    counted_from_ms: timer.counted_from_ms,
                }
            }
            StepKind::Subscribe => Step::Subscribe { key },
            StepKind::StartAt => return None,
        })
    }

    fn throw_error(&self, node: &Node<'_>, variables: Bytes) -> Step {
        let (key, job) = (self.key(node), node.given.job.as_ref());
        let job_key = self.context.state.element_instances.read(&key, |it| it.job_key);
        Step::ThrowError {
            key,
            job_key: job_key.unwrap_or(NO_KEY),
            code: job.and_then(|it| it.error_code.clone()).unwrap_or_default(),
            message: job.map(|it| it.error_message.clone()).unwrap_or_default(),
            variables,
        }
    }
}
