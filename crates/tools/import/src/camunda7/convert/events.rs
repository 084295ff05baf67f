//! Timers, and message, signal and conditional subscriptions.

use skep_bpmn::model::{Element, ElementIndex, ElementKind, EventDefinition};
use skep_rest_model::hierarchy::HierarchySubscription;

use super::{Converter, unmatched};
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::{HistoricActivity, Job, JobDefinition};
use crate::camunda7::timers::{self, Schedule};

impl<'a> Converter<'a> {
    /// The events that an activity instance can wait for. Its own come with `true`.
    fn events(&self, at: usize) -> Vec<(ElementIndex, bool)> {
        let (node, mut events) = (&self.nodes[at], Vec::new());
        if node.continuation.is_some() || node.is_dissolved {
            return events;
        }
        if !self.is_iteration(at) {
            events.extend(node.element.boundary_events.iter().map(|index| (*index, false)));
        }
        match &node.element.kind {
            _ if node.is_body => {}
            ElementKind::IntermediateCatchEvent(_) | ElementKind::ReceiveTask(_) => {
                events.push((node.index, true));
            }
            ElementKind::EventBasedGateway { targets } => {
                events.extend(targets.iter().map(|index| (*index, true)));
            }
            kind => {
                for index in kind.scope().iter().flat_map(|it| &it.event_sub_processes) {
                    if let ElementKind::EventSubProcess(it) = &self.model.element(*index).kind {
                        events.push((it.start, false));
                    }
                }
            }
        }
        events
    }

    /// The node that waits for an event in this execution, and the event.
    fn subscriber(&mut self, execution: Option<&String>, id: &str) -> Read<(usize, &'a Element)> {
        let (index, event) = self.find(id)?;
        let found = self
            .nodes_of(execution)
            .iter()
            .find_map(|at| Some((*at, self.events(*at).into_iter().find(|it| it.0 == index)?.1)));
        let (at, is_own) = found.ok_or_else(|| unmatched("an event subscription", id))?;
        self.nodes[at].waits |= is_own;
        let has_interrupted = |child: &usize| matches!(&self.nodes[*child].element.kind, ElementKind::EventSubProcess(it) if it.interrupting);
        if matches!(event.kind, ElementKind::StartEvent(_))
            && self.nodes[at].children.iter().any(has_interrupted)
        {
            self.notes.risks.insert(format!(
                "the source waits for '{id}' although an event sub-process has interrupted its scope, as it does \
                 after a migration; here that event has no effect"
            ));
        }
        Ok((at, event))
    }

    pub(super) fn add_subscriptions(&mut self) -> Read<()> {
        let snapshot = self.snapshot;
        for row in snapshot.subscriptions.iter().filter(|it| it.event_type != "compensate") {
            let (at, _) = self.subscriber(row.execution_id.as_ref(), &row.activity_id)?;
            // Camunda 7 has no correlation keys. The engine evaluates that of the converted model.
            self.nodes[at].out.subscriptions.push(HierarchySubscription {
                element_id: row.activity_id.clone(),
                name: row.event_name.clone().filter(|_| row.event_type != "conditional"),
                ..HierarchySubscription::default()
            });
        }
        Ok(())
    }

    pub(super) fn add_timers(&mut self) -> Read<()> {
        let snapshot = self.snapshot;
        for job in &snapshot.jobs {
            let definition = self.job_definition(job)?;
            let id = definition.activity_id.as_deref().unwrap_or_default();
            if job.suspended && !snapshot.instance.suspended {
                self.warn(format!(
                    "the job of '{id}' is suspended in the source, and will run here"
                ));
            }
            match definition.job_type.as_str() {
                "async-continuation" => {}
                "timer-task-listener" => {
                    self.warn(format!("the timeout listener of '{id}' is left out"))
                }
                "timer-transition"
                | "timer-intermediate-transition"
                | "timer-start-event-subprocess" => {
                    self.add_timer(job, id, definition)?;
                }
                kind => {
                    return Err(Fault::Blocked(format!(
                        "it has a job of the type '{kind}'. Execute that in the source"
                    )));
                }
            }
        }
        for at in 0..self.nodes.len() {
            self.close_spent_timers(at);
        }
        Ok(())
    }

    fn add_timer(&mut self, job: &Job, id: &str, definition: &JobDefinition) -> Read<()> {
        let (at, event) = self.subscriber(job.execution_id.as_ref(), id)?;
        if job.exception_message.is_some() || job.retries <= 0 {
            self.warn(format!("the timer '{id}' has failed in the source, and fires again"));
        }
        let blocked = |what: String| {
            Fault::Blocked(format!(
                "the timer '{id}' {what}. Correct the model, or let it fire in the source"
            ))
        };
        let Some(EventDefinition::Timer(converted)) = event.kind.event() else {
            return Err(blocked("is no timer in the converted model".to_owned()));
        };
        let Schedule { mut timer, is_counted, risk } =
            timers::schedule(job, definition, converted).map_err(blocked)?;
        self.notes.risks.extend(risk);
        let own = &self.snapshot.instance.definition_id;
        let mut versions =
            self.snapshot.history.iter().filter_map(|it| it.process_definition_id.as_ref());
        let is_migrated = versions.any(|it| it != own);
        if is_counted {
            let slots = timers::passed_slots(job, definition, self.nodes[at].start_time)
                .filter(|_| !is_migrated);
            timer.firings = self.firings(at, event)?.max(slots.unwrap_or(0));
        }
        if definition.cycle().is_some() && is_migrated {
            self.notes.risks.insert(format!(
                "it was migrated, and the timer '{id}' may have kept the cycle of its earlier version; here it repeats as \
                 the converted model says"
            ));
        }
        let subscriptions = &mut self.nodes[at].out.subscriptions;
        if subscriptions.iter().any(|it| it.element_id == id) {
            return Err(Fault::Changed(format!("it has two jobs for the timer '{id}'")));
        }
        let (element_id, timer) = (id.to_owned(), Some(timer));
        subscriptions.push(HierarchySubscription { element_id, timer, ..Default::default() });
        Ok(())
    }

    /// The API does not return the repetitions that are left, so the firings are counted in the history.
    fn firings(&self, at: usize, event: &Element) -> Read<u32> {
        let node = &self.nodes[at];
        let around = event.scope.map(|scope| self.model.element(scope));
        let (trace, scope) = match (&event.kind, around, node.parent) {
            (ElementKind::BoundaryEvent(it), _, Some(parent)) if !it.interrupting => {
                (event, parent)
            }
            (ElementKind::StartEvent(_), Some(around), _) if matches!(&around.kind, ElementKind::EventSubProcess(it) if !it.interrupting) => {
                (around, at)
            }
            _ => return Ok(0),
        };
        let scope = &self.nodes[scope];
        let has_twin =
            scope.children.iter().any(|it| *it != at && self.nodes[*it].index == node.index);
        if has_twin || node.start_time.is_none() || self.snapshot.history.is_empty() {
            return Err(Fault::Blocked(format!(
                "the source's history does not tell how often the timer '{}' has fired. Let it run on until that \
                 cycle has ended",
                event.id
            )));
        }
        let is_firing = |it: &&HistoricActivity| {
            it.activity_id == *trace.id
                && it.parent_activity_instance_id.as_deref() == Some(scope.id)
                && Some(it.start_time) > node.start_time
        };
        Ok(u32::try_from(self.snapshot.history.iter().filter(is_firing).count())
            .unwrap_or(u32::MAX))
    }

    /// A timer of the source's model that has no job has fired for the last time. The engine would start it again.
    fn close_spent_timers(&mut self, at: usize) {
        for (index, _) in self.events(at) {
            let event = self.model.element(index);
            let subscriptions = &mut self.nodes[at].out.subscriptions;
            if matches!(event.kind.event(), Some(EventDefinition::Timer(_)))
                && self.definition.original.ids.contains(&*event.id)
                && subscriptions.iter().all(|it| it.element_id != *event.id)
            {
                let element_id = event.id.to_string();
                subscriptions.push(HierarchySubscription {
                    element_id,
                    closed: true,
                    ..HierarchySubscription::default()
                });
            }
        }
    }
}
