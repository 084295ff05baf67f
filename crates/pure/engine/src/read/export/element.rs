//! One element instance, with everything that it waits for.

use std::collections::BTreeSet;

use bytes::Bytes;
use skep_bpmn::Process as Model;
use skep_bpmn::model::{ElementKind, EventDefinition};
use skep_feel::msgpack;
use skep_protocol::hierarchy::{
    self, Element, ElementState, Headers, Incident, Job, MultiInstance, StepKind, Subscription,
    TaskAttributes, TaskChange, TaskTransition, Timer, Token, UserTask,
};
use skep_protocol::{Key, NO_KEY, UserTaskRecord};

use super::hierarchy::{Exportable, IN_MOTION, Reader};
use crate::import::has_local_key;
use crate::import::place::{Event, Place, Role};
use crate::limits::MULTI_INSTANCE_CHUNK;
use crate::state::step::Step;
use crate::state::{ElementInstance, JobState, Lifecycle, Rows, SubscriptionState, UserTaskState};
use crate::value::document;

const TERMINATING: &str = "a part of it is being terminated. Complete the jobs of its listeners, and resume it if it is \
    suspended";

fn attributes(task: &UserTaskRecord) -> TaskAttributes {
    TaskAttributes {
        assignee: task.assignee.clone(),
        candidate_groups: task.candidate_groups.clone(),
        candidate_users: task.candidate_users.clone(),
        due_date: task.due_date.clone(),
        follow_up_date: task.follow_up_date.clone(),
        priority: Some(task.priority),
    }
}

impl Reader<'_> {
    pub(super) fn element(
        &self,
        key: Key,
        row: &ElementInstance,
        model: &Model,
    ) -> Exportable<Element> {
        let record = &row.record;
        let place = Place::of(model, record).ok_or("its model lacks one of its elements")?;
        let state = match row.lifecycle() {
            Lifecycle::Activating => ElementState::Activating,
            Lifecycle::Activated if !row.interrupted => ElementState::Activated,
            Lifecycle::Completing => ElementState::Completing,
            Lifecycle::Activated | Lifecycle::Terminating => return Err(TERMINATING.to_owned()),
        };
        let mut tokens = Vec::new();
        if row.flow_tokens() > 0 {
            self.state.each_waiting(key, |gateway, flow, count| {
                let token = Token { gateway_id: gateway.to_owned(), flow_id: flow.to_owned() };
                tokens.extend(std::iter::repeat_n(token, count as usize));
            });
        }
        if tokens.len() != row.flow_tokens() as usize {
            return Err(IN_MOTION.to_owned());
        }
        let is_process = record.flow_scope_key == NO_KEY;
        let parent =
            if is_process { record.parent_element_instance_key } else { record.flow_scope_key };
        let local = self.state.local_variables(key);
        let has_subscribed = state != ElementState::Activating || row.user_task_key != NO_KEY;
        let incident = self.state.incidents_by_element.get(&key);
        Ok(Element {
            key: self.name(key, key),
            parent_key: if parent == NO_KEY { String::new() } else { self.name(parent, parent) },
            element_id: if is_process { String::new() } else { record.element_id.clone() },
            process: None,
            state: state as i32,
            started_ms: row.started_ms,
            variables: if local.is_empty() { Bytes::new() } else { document::build(&local) },
            loop_counter: record.loop_counter,
            multi_instance: (place.role == Role::Body)
                .then(|| self.progress(key, row, place, model))
                .flatten(),
            tokens,
            is_fulfilled: row.is_done,
            subscriptions: self.subscriptions(key, has_subscribed.then_some(place), model),
            job: self.job(key, row.job_key, model)?,
            user_task: self.user_task(key, row.user_task_key)?,
            incident: incident.map(|it| self.incident(it, model)).transpose()?.flatten(),
        })
    }

    /// Where an activating element is to start.
    pub(super) fn kept_starts(
        &self,
        key: Key,
        row: &ElementInstance,
        model: &Model,
    ) -> Exportable<Vec<hierarchy::Step>> {
        let mut steps = Vec::new();
        for (_, trigger) in self.state.event_triggers.under(key).entries() {
            let target = model.find(&trigger.target_element_id).map(|(_, it)| &it.kind);
            if !row.is(Lifecycle::Activating)
                || trigger.interrupts_scope
                || !trigger.scope_variables.is_empty()
                || matches!(target, Some(ElementKind::BoundaryEvent(_)))
            {
                return Err(IN_MOTION.to_owned());
            }
            steps.push(hierarchy::Step {
                element_key: self.name(key, key),
                kind: StepKind::StartAt as i32,
                element_id: trigger.target_element_id,
                variables: trigger.variables,
                ..hierarchy::Step::default()
            });
        }
        Ok(steps)
    }

    fn progress(
        &self,
        key: Key,
        body: &ElementInstance,
        place: Place,
        model: &Model,
    ) -> Option<MultiInstance> {
        let row = self.state.multi_instances.get(&key)?;
        let mut items = Vec::new();
        msgpack::write_array(row.instances as usize, &mut items);
        let mut outputs = items.clone();
        self.state
            .multi_instance_items
            .under(key)
            .for_each(|_, chunk| items.extend_from_slice(chunk));
        let marker = model.element(place.index).multi_instance.as_deref();
        let outputs = marker.and_then(|it| it.output.as_ref()).map(|_| {
            for chunk in 0..row.instances.div_ceil(MULTI_INSTANCE_CHUNK) {
                let before = chunk * MULTI_INSTANCE_CHUNK;
                let count = (row.instances - before).min(MULTI_INSTANCE_CHUNK);
                let stored = self.state.multi_instance_outputs.get(&(key, chunk));
                stored.unwrap_or_default().append_to(&mut outputs, before + 1, count);
            }
            outputs.into()
        });
        Some(MultiInstance {
            count: Some(row.instances),
            items: Some(items.into()),
            started: Some(row.instances.saturating_sub(body.flows_active)),
            completed: Some(row.completed),
            outputs,
        })
    }

    /// The open ones, the oldest first. The other events of `place` follow as closed ones, so that no import derives them.
    fn subscriptions(&self, key: Key, place: Option<Place>, model: &Model) -> Vec<Subscription> {
        let state = self.state;
        let of = |element_id: &str| Subscription {
            element_id: element_id.to_owned(),
            ..Subscription::default()
        };
        let mut open: Vec<(Key, Subscription)> = Vec::new();
        for (timer_key, it) in state.timers.under(key).entries() {
            let timer = Some(Timer {
                due_ms: Some(it.due_date_ms),
                repetitions: Some(it.repetitions),
                counted_from_ms: it.counted_from_ms,
                firings: 0,
                original_due_ms: it.original_due_date_ms,
            });
            open.push((timer_key, Subscription { timer, ..of(&it.target_element_id) }));
        }
        state.process_message_subscriptions.under(key).for_each(|_, row| {
            if row.state != SubscriptionState::Closing as i32 {
                let it = &row.record;
                let name = Some(it.message_name.clone());
                let correlation_key = Some(it.correlation_key.clone());
                open.push((
                    it.subscription_key,
                    Subscription { name, correlation_key, ..of(&it.element_id) },
                ));
            }
        });
        for (signal_key, name) in state.signals_awaited.under(key).entries() {
            if let Some(it) = state.signal_subscriptions.get(&(name, signal_key)) {
                let name = Some(it.signal_name);
                open.push((signal_key, Subscription { name, ..of(&it.catch_event_id) }));
            }
        }
        let events = place.map(|it| it.events(model)).unwrap_or_default();
        let is_conditional =
            |it: &Event<'_>| matches!(it.definition, EventDefinition::Conditional(_));
        if events.iter().any(is_conditional) {
            let conditions = state.conditions_inside(key, &|_| true).into_iter();
            let own = conditions.filter(|(_, it)| it.element_instance_key == key);
            open.extend(own.map(|(condition_key, it)| (condition_key, of(&it.catch_event_id))));
        }
        open.sort_by_key(|(key, _)| *key);
        let listed: BTreeSet<&str> = open.iter().map(|(_, it)| it.element_id.as_str()).collect();
        let closed = events.iter().filter(|event| !listed.contains(event.id));
        let closed: Vec<_> =
            closed.map(|it| Subscription { is_closed: true, ..of(it.id) }).collect();
        let open = open.into_iter().map(|(key, it)| Subscription { key: key.to_string(), ..it });
        open.chain(closed).collect()
    }

    fn job(&self, element: Key, key: Key, model: &Model) -> Exportable<Option<Job>> {
        let Some(row) = self.state.jobs.get(&key) else { return Ok(None) };
        let (has_thrown, has_failed) = (row.is(JobState::ErrorThrown), row.is(JobState::Failed));
        let incident = self.state.incidents_by_job.get(&key);
        let mut job = row.record;
        job.headers.retain(|header| !has_local_key(header));
        Ok(Some(Job {
            key: self.name(element, key),
            incident: incident.map(|it| self.incident(it, model)).transpose()?.flatten(),
            ..Job::from_record(job, has_thrown, has_failed)
        }))
    }

    fn user_task(&self, element: Key, key: Key) -> Exportable<Option<UserTask>> {
        let Some(row) = self.state.user_tasks.get(&key) else { return Ok(None) };
        if row.document.is_some() {
            return Err(
                "variables wait for the updating listeners of one of its user tasks. Complete their jobs".to_owned()
            );
        }
        if row.next.as_ref().is_some_and(|next| next.precondition.is_some()) {
            return Err(
                "a completion with expectedVariables waits for the listeners of one of its user tasks. Complete their jobs"
                    .to_owned(),
            );
        }
        let transition = match row.state() {
            UserTaskState::Created => None,
            UserTaskState::Creating => Some(TaskTransition::Creating),
            UserTaskState::Assigning => Some(TaskTransition::Assigning),
            UserTaskState::Claiming => Some(TaskTransition::Claiming),
            UserTaskState::Updating => Some(TaskTransition::Updating),
            UserTaskState::Completing => Some(TaskTransition::Completing),
            UserTaskState::Canceling => return Err(TERMINATING.to_owned()),
        };
        let (task, next) = (&row.record, row.next.as_ref().unwrap_or(&row.record));
        let change = transition.map(|transition| TaskChange {
            transition: transition as i32,
            attributes: Some(attributes(next)),
            action: next.action.clone(),
            changed_attributes: next.changed_attributes.clone(),
            variables: match transition {
                TaskTransition::Completing => next.variables.clone(),
                _ => Bytes::new(),
            },
        });
        let form = self.state.forms.read(&task.form_key, |it| (it.form_id.clone(), it.version));
        let (form_id, form_version) = form.unwrap_or_default();
        Ok(Some(UserTask {
            key: self.name(element, key),
            created_ms: task.creation_timestamp_ms,
            attributes: attributes(task),
            headers: Some(Headers { headers: task.headers.clone() }),
            form_id,
            form_version,
            external_form_reference: task.external_form_reference.clone(),
            change,
        }))
    }

    fn incident(&self, key: Key, model: &Model) -> Exportable<Option<Incident>> {
        let Some(row) = self.state.incidents.get(&key) else { return Ok(None) };
        let (element, scope) = (row.element_instance_key, row.variable_scope_key);
        let mut incident = Incident {
            key: self.name(element, key),
            error_type: row.error_type,
            message: row.error_message,
            created_ms: row.created_ms,
            ..Incident::default()
        };
        // That of a job repeats what the job's state says.
        if row.job_key != NO_KEY {
            return Ok(Some(incident));
        }
        if scope != element && self.keys.contains(&scope) {
            incident.variable_scope_key = self.name(scope, scope);
        }
        if !row.retry_step.is_empty() {
            let step = Step::decode(row.retry_step).ok_or("one of its incidents cannot be read")?;
            let step = self.step(step, model)?;
            incident.retry = step.map(|it| hierarchy::Step { element_key: String::new(), ..it });
        }
        Ok(Some(incident))
    }
}
