//! Tokens between activities: at joins, and in asynchronous continuations, which run when the import is resumed.

use std::collections::BTreeMap;

use skep_bpmn::model::{Element, ElementKind, SequenceFlow};
use skep_rest_model::hierarchy::{ElementState, HierarchyStep, HierarchyToken, StepType};

use super::{BODY, Converter};
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::{Date, Job};
use crate::models::is_join;

impl Converter<'_> {
    /// Replaces a node with a token in its scope. Without a flow, the engine derives one.
    fn dissolve_into_token(&mut self, at: usize, gateway: &Element, flow_id: &str) {
        let node = &mut self.nodes[at];
        (node.is_dissolved, node.waits) = (true, true);
        let (scope, variables) = (node.parent.unwrap_or(0), std::mem::take(&mut node.variables));
        let token =
            HierarchyToken { gateway_id: gateway.id.to_string(), flow_id: flow_id.to_owned() };
        self.nodes[scope].out.tokens.push(token);
        for name in variables.keys() {
            self.warn(format!("the variable '{name}' of a token at '{}' is left out", gateway.id));
            self.notes.derived.insert(format!("end of the variable '{name}'"));
        }
    }

    pub(super) fn add_tokens(&mut self) {
        let (model, mut joins) = (self.model, BTreeMap::<_, Vec<usize>>::new());
        for (at, node) in self.nodes.iter().enumerate() {
            if node.element.kind.joins() && node.continuation.is_none() {
                joins.entry((node.parent.unwrap_or(0), node.index)).or_default().push(at);
            }
        }
        for ((scope, index), tokens) in joins {
            let gateway = model.element(index);
            let mut flows = self.arrivals(scope, gateway);
            if flows.len() == tokens.len() {
                self.notes.derive("incoming flows", &gateway.id);
            } else {
                flows.clear();
            }
            for at in tokens {
                self.dissolve_into_token(at, gateway, &flows.pop().unwrap_or_default());
            }
        }
    }

    /// The incoming flows whose sources have completed since the join last fired. The tree does not name them.
    fn arrivals(&self, scope: usize, gateway: &Element) -> Vec<String> {
        let scope = Some(self.nodes[scope].id);
        let last_end = |element: &Element| -> Option<Date> {
            let suffix = if element.multi_instance.is_some() { BODY } else { "" };
            let id = format!("{}{suffix}", element.id);
            let completed = self.snapshot.history.iter().filter(|it| {
                it.activity_id == id
                    && it.parent_activity_instance_id.as_deref() == scope
                    && it.canceled != Some(true)
            });
            completed.filter_map(|it| it.end_time).max()
        };
        let fired = last_end(gateway);
        let flows = gateway.incoming.iter().filter_map(|index| self.model.flow(*index));
        let taken = flows.filter(|flow| last_end(self.model.element(flow.source)) > fired);
        taken.map(|flow| flow.id.to_string()).collect()
    }

    pub(super) fn add_continuations(&mut self) -> Read<()> {
        for at in 0..self.nodes.len() {
            let (Some(job), element) = (self.nodes[at].continuation, self.nodes[at].element) else {
                continue;
            };
            if self.job_definition(job)?.job_configuration.as_deref() == Some("async-after") {
                self.leave(at, element, job)?;
            } else {
                self.enter(at, element, None, job);
            }
        }
        Ok(())
    }

    /// The token is about to enter an element. A job without retries becomes an incident there.
    fn enter(&mut self, at: usize, element: &Element, flow: Option<&SequenceFlow>, job: &Job) {
        if is_join(element) {
            self.warn_of_failure(job, element);
            return self.dissolve_into_token(at, element, flow.map_or("", |it| &*it.id));
        }
        if job.retries <= 0 {
            let mut incident = self.incident(&job.id, "UNKNOWN", job.exception_message.as_deref());
            incident.retry =
                Some(HierarchyStep { r#type: StepType::Activate, ..Default::default() });
            self.nodes[at].out.incident = Some(incident);
        } else {
            self.add_step(StepType::Activate, element, job);
        }
        let out = &mut self.nodes[at].out;
        (out.element_id, out.state) = (element.id.to_string(), ElementState::Activating);
    }

    /// The element has completed, so its output mappings and listeners must not run again.
    fn leave(&mut self, at: usize, element: &Element, job: &Job) -> Read<()> {
        let model = self.model;
        let outgoing = if self.is_iteration(at) { &[][..] } else { &element.outgoing[..] };
        let has_effects = !element.outputs.is_empty() || !element.listeners.is_empty();
        match (outgoing, outgoing.first().and_then(|index| model.flow(*index))) {
            ([_], Some(flow)) => self.enter(at, model.element(flow.target), Some(flow), job),
            _ if matches!(element.kind, ElementKind::ExclusiveGateway(_)) && !has_effects => {
                self.notes.derive("outgoing flow", &element.id);
                self.enter(at, element, None, job);
            }
            ([], _) if !has_effects && !self.nodes[at].is_body => {
                self.add_step(StepType::Complete, element, job);
            }
            _ => {
                return Err(Fault::Blocked(format!(
                    "it waits in an asynchronous continuation after '{}', which has no equivalent here. Execute the \
                     job '{}' in the source",
                    element.id, job.id
                )));
            }
        }
        Ok(())
    }

    fn add_step(&mut self, r#type: StepType, element: &Element, job: &Job) {
        self.warn_of_failure(job, element);
        let step = HierarchyStep { r#type, element_key: job.id.clone(), ..Default::default() };
        self.output.hierarchy.steps.push(step);
    }

    fn warn_of_failure(&mut self, job: &Job, element: &Element) {
        if job.exception_message.is_some() || job.retries <= 0 {
            let id = &element.id;
            self.warn(format!(
                "the continuation at '{id}' has failed in the source, and runs again"
            ));
        }
    }
}
