//! The lifecycle that all elements share.

use bytes::Bytes;
use skep_bpmn::model::{Element, ElementIndex, ElementKind, EventDefinition, Listener, Listening};
use skep_protocol::{
    Key, NO_KEY, Payload, ProcessEventIntent, ProcessEventRecord, ProcessInstanceIntent,
};

use super::ad_hoc::is_event_in_ad_hoc;
use super::call_activity::drop_copied_collections;
use super::event_sub_process::is_interrupted_by_event;
use super::inclusive_join::tokens_of_inclusive_join;
use super::parallel_join::has_all_tokens;
use crate::behavior::{unchanged, variables};
use crate::context::Context;
use crate::limits::TERMINATE_CHILDREN_MAX;
use crate::model::current::Current;
use crate::model::problem::Outcome;
use crate::state::step::Step;
use crate::state::{ElementInstance, Lifecycle, Rows, State};

/// Variables of an error stay with the event that catches it, unless it maps them.
fn keeps_variables(current: &Current) -> bool {
    matches!(current.element().kind.event(), Some(EventDefinition::Error { .. }))
}

impl Context<'_> {
    /// A token reached an element. A parallel gateway waits for one token on each of its flows.
    pub(super) fn enter(&mut self, scope_key: Key, element_id: &str, triggered: Option<Bytes>) {
        let Ok(scope) = self.current(scope_key) else { return };
        if !scope.instance.runs() {
            return;
        }
        let definition = &*scope.definition;
        let Some((index, element)) = definition.find(element_id) else { return };
        let step = || Step::Enter {
            scope_key,
            element_id: element_id.to_owned(),
            triggered: triggered.clone(),
        };
        // An interrupting event sub-process may have removed the token while this step was queued.
        if scope.instance.flows_active == 0 || !self.admits(&scope, element, step) {
            return;
        }
        self.queue_join_check(&definition.process, scope_key);
        let tokens = if matches!(element.kind, ElementKind::InclusiveGateway(_)) {
            let Some(tokens) = tokens_of_inclusive_join(&self.state, &scope, index) else { return };
            tokens
        } else if element.kind.joins() {
            if !has_all_tokens(&self.state, definition, element, scope_key) {
                return;
            }
            u32::try_from(element.incoming.len()).unwrap_or(u32::MAX)
        } else {
            1
        };
        self.enter_with(&scope, index, tokens, triggered);
    }

    /// Makes an instance of an element that takes so many tokens of its scope.
    pub(super) fn enter_with(
        &mut self,
        scope: &Current,
        index: ElementIndex,
        tokens: u32,
        triggered: Option<Bytes>,
    ) {
        let definition = &*scope.definition;
        let problem = self.endless_loop();
        self.path.enter();
        let around = (scope.key, &*scope.instance.record);
        let key = self.write_activating(definition, index, around, tokens, 0);
        let listens = |listener: &Listener| listener.event == Listening::Start;
        if let Some(variables) = &triggered
            && definition.process.element(index).listeners.iter().any(listens)
        {
            self.keep_start(key, definition, index, variables.clone());
            self.attempt(key, |context| context.activate(key, false));
        } else if let Some(variables) = triggered {
            self.activated_and_completed(key, variables);
        } else if let Some(problem) = problem {
            self.stop_at(key, problem);
        } else {
            self.attempt(key, |context| context.activate(key, false));
        }
    }

    /// Goes through an activation: input mappings, then what the element does. `again`: the mappings were
    /// done in an earlier attempt.
    pub(crate) fn activate(&mut self, key: Key, again: bool) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        if !current.instance.is(Lifecycle::Activating) {
            return Ok(());
        }
        if current.is_body() {
            return self.begin_body(&current, 0);
        }
        let element = current.element();
        let hides_targets = again && !self.restore_item(&current);
        let mapped = self.map_inputs(element, key, hides_targets);
        let again = again || (mapped.is_ok() && !element.inputs.is_empty());
        let outcome = mapped.and_then(|()| self.begin_behind_listeners(&current, 0));
        if again {
            outcome.map_err(|problem| problem.retry_with(Step::Activate { key, again }))
        } else {
            outcome
        }
    }

    /// Runs the type-specific activation of an element, after its input mappings and start listeners.
    pub(super) fn begin_element(&mut self, current: &Current, element: &Element) -> Outcome {
        match &element.kind {
            ElementKind::StartEvent(_)
            | ElementKind::BoundaryEvent(_)
            | ElementKind::IntermediateCatchEvent(EventDefinition::Link { .. })
            | ElementKind::ManualTask
            | ElementKind::UndefinedTask
            | ElementKind::ParallelGateway => {
                self.activated_and_completed(current.key, Bytes::new());
                Ok(())
            }
            ElementKind::IntermediateThrowEvent(event) | ElementKind::EndEvent(event) => {
                self.activate_throwing(current, event)
            }
            ElementKind::ServiceTask(task)
            | ElementKind::SendTask(task)
            | ElementKind::ScriptTaskJob(task)
            | ElementKind::BusinessRuleTaskJob(task) => {
                self.activate_with_job(current, self.job_properties(task, current)?)
            }
            ElementKind::UserTaskJob(task) => {
                self.activate_with_job(current, self.user_task_properties(task, current)?)
            }
            ElementKind::UserTask(task) => self.activate_user_task(current, task),
            ElementKind::ScriptTaskExpression(script) => self.activate_script(current, script),
            ElementKind::BusinessRuleTaskDecision(decision) => {
                self.activate_decision(current, decision)
            }
            ElementKind::IntermediateCatchEvent(_) if self.state.has_started(current.key) => {
                let variables = self.take_start(current.key).unwrap_or_default();
                self.activated_and_completed(current.key, variables);
                Ok(())
            }
            ElementKind::IntermediateCatchEvent(_) | ElementKind::ReceiveTask(_) => {
                self.activate_waiting(current, &[current.index])
            }
            ElementKind::EventBasedGateway { targets } => self.activate_waiting(current, targets),
            ElementKind::CallActivity(call) => self.activate_call(current, call),
            ElementKind::ExclusiveGateway(gateway) | ElementKind::InclusiveGateway(gateway) => {
                self.activate_split(current, gateway)
            }
            ElementKind::AdHocSubProcess(ad_hoc) => self.activate_ad_hoc(current, ad_hoc),
            ElementKind::SubProcess(scope) | ElementKind::Process(scope) => {
                self.activate_scope(current, scope.none_start)
            }
            ElementKind::EventSubProcess(event) => self.activate_scope(current, Some(event.start)),
        }
    }

    /// An element that does not wait: ACTIVATED, then completed with these variables.
    pub(super) fn activated_and_completed(&mut self, key: Key, variables: Bytes) {
        let Ok(current) = self.current(key) else { return };
        self.write(&current, ProcessInstanceIntent::ElementActivated);
        self.attempt(key, |context| context.complete(key, variables));
    }

    /// Completes an element with the variables that its event, job or child brought.
    pub(super) fn complete(&mut self, key: Key, event_variables: Bytes) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        if !current.instance.is(Lifecycle::Activated) {
            return Ok(());
        }
        let instance = &current.instance;
        let goes_on = instance.children_active > 0 || instance.flows_active > 0;
        if goes_on || is_interrupted_by_event(&self.state, &current) {
            // Something began inside since its last path ended; it may be between two elements.
            return Ok(());
        }
        if pending_boundary_event(&self.state, &current).is_some() {
            // It was interrupted first; its termination is among the steps to come.
            return Ok(());
        }
        if self.continue_compensation(&current) {
            // One who was done at once answered before the others were asked.
            return Ok(());
        }
        if current.is_body() {
            return self.complete_body(&current);
        }
        if current.is_ad_hoc_path() {
            self.write(&current, ProcessInstanceIntent::ElementCompleting);
            return self.finish_ad_hoc_path(&current);
        }
        if waits(&current.element().kind) {
            // The incident of a boundary timer that failed to repeat is obsolete now.
            self.resolve_incident_of(key);
        }
        self.write(&current, ProcessInstanceIntent::ElementCompleting);
        let mut entries = if current.element().outputs.is_empty() && !keeps_variables(&current) {
            unchanged::entries_to_merge(&self.state, key, &event_variables)?
        } else {
            variables::entries(&event_variables)?
        };
        if matches!(current.element().kind, ElementKind::CallActivity(_)) {
            // A slice would keep all of the child's variables in memory, where no limit counts them.
            entries.iter_mut().for_each(|(_, value)| *value = Bytes::copy_from_slice(value));
        }
        self.set_error_variables(&current, &mut entries);
        if current.element().outputs.is_empty() {
            self.propagate(&current, entries);
        } else {
            self.set_local_all(key, entries);
        }
        self.finish_completion(&current)
    }

    /// Takes up a completion that an incident stopped: the variables are on the element already.
    pub(super) fn resume_completion(&mut self, key: Key) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        if !current.instance.is(Lifecycle::Completing) {
            Ok(())
        } else if current.is_ad_hoc_path() {
            self.finish_ad_hoc_path(&current)
        } else {
            self.finish_completion(&current)
        }
    }

    /// Without output mappings, an event's variables propagate starting at the element's own scope.
    fn propagate(&mut self, current: &Current, mut entries: Vec<(String, Bytes)>) {
        if entries.is_empty() {
            return;
        }
        let kind = &current.element().kind;
        if matches!(kind, ElementKind::CallActivity(call) if !call.propagate_all_child_variables) {
            return;
        }
        if matches!(kind, ElementKind::CallActivity(_)) {
            drop_copied_collections(current, &mut entries);
        }
        if keeps_variables(current) {
            self.set_local_all(current.key, entries);
        } else {
            self.merge(current.key, entries);
        }
    }

    fn finish_completion(&mut self, current: &Current) -> Outcome {
        let element = current.element();
        if !element.outputs.is_empty() {
            // One of many leaves its results to itself: what they become together, the activity says.
            let around =
                if current.is_iteration() { current.key } else { current.flow_scope_key() };
            self.map_outputs(&element.outputs, current.key, around, self.outputs_to_map(current))?;
        }
        self.end_behind_listeners(current, 0)
    }

    /// An element is done, and its listeners are.
    pub(super) fn end_element(&mut self, current: &Current) -> Outcome {
        let element = current.element();
        if current.index == ElementIndex::PROCESS {
            if !element.kind.scope().is_none_or(|scope| scope.event_sub_processes.is_empty()) {
                self.close_waits(current.key);
            }
            self.complete_process(current);
            return Ok(());
        }
        if is_event_in_ad_hoc(&self.state, current) {
            return self.finish_ad_hoc_path(current);
        }
        if self.subscribes_after(element) {
            self.subscribe_handlers(current.flow_scope_key())?;
        }
        let is_enough = current.is_iteration() && self.collect_output(current, element)?;
        if let ElementKind::AdHocSubProcess(ad_hoc) = &element.kind {
            self.propagate_collection(current, ad_hoc);
        }
        if waits(&element.kind) {
            self.close_waits(current.key);
        }
        self.note_compensable(current, element);
        self.write(current, ProcessInstanceIntent::ElementCompleted);
        if current.is_iteration() {
            self.iteration_ended(current, is_enough);
        } else if self.ends_behind(current) {
            return Ok(());
        } else if matches!(element.kind.event(), Some(EventDefinition::Terminate)) {
            self.terminate_rest(current.flow_scope_key());
        } else if let ElementKind::IntermediateThrowEvent(EventDefinition::Link { name }) =
            &element.kind
        {
            self.follow_link(current, name);
        } else {
            self.compensated(current);
            self.leave(current);
        }
        Ok(())
    }

    /// Goes on at the other end of a link.
    fn follow_link(&mut self, current: &Current, name: &str) {
        let process = &current.definition.process;
        let around = process.element(current.index).scope.unwrap_or(ElementIndex::PROCESS);
        let is_end = |index: &&ElementIndex| {
            let kind = &process.element(**index).kind;
            matches!(
                kind,
                ElementKind::IntermediateCatchEvent(EventDefinition::Link { name: other })
                    if **other == *name
            )
        };
        let target = process.element(around).children.iter().find(is_end).copied();
        if let (Some(target), Ok(scope)) = (target, self.current(current.flow_scope_key())) {
            self.enter_with(&scope, target, 0, None);
        }
    }

    /// Ends everything else in a scope, which completes then.
    pub(super) fn terminate_rest(&mut self, scope_key: Key) {
        self.step(Step::TerminateChildren { scope_key, after: NO_KEY });
        self.path_ended(scope_key);
    }

    /// Ends an element from outside: what it waits for, its job, its incident, its children.
    pub(super) fn terminate(&mut self, key: Key) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        if current.instance.is(Lifecycle::Terminating) {
            self.end_stuck_user_tasks(key);
            return Ok(());
        }
        self.write(&current, ProcessInstanceIntent::ElementTerminating);
        if current.index == ElementIndex::PROCESS && self.state.is_suspended(key) {
            // Cancel listeners must run before it ends, and a client can no longer resume it.
            self.write(&current, ProcessInstanceIntent::Resumed);
        }
        self.close_waits(key);
        if current.is_body() {
            self.publish_last_outputs(&current);
        }
        self.cancel_job(current.instance.job_key);
        // First, because a canceling listener may raise an incident of its own.
        self.resolve_incident_of(key);
        self.cancel_user_task(&current);
        self.terminate_handlers(&current);
        if current.instance.called_instance_key != NO_KEY {
            self.step(Step::Terminate { key: current.instance.called_instance_key });
        } else if current.instance.children_active > 0 {
            self.step(Step::TerminateChildren { scope_key: key, after: NO_KEY });
        } else {
            self.finish_termination(key)?;
        }
        Ok(())
    }

    /// Ends the children of a scope, some at a time.
    pub(super) fn terminate_children(&mut self, scope_key: Key, after: Key) {
        // An event sub-process may have taken the place of those that were to end.
        let runs = self.state.element_instances.read(&scope_key, ElementInstance::runs);
        if runs != Some(false) {
            return;
        }
        let from = (scope_key, after + 1);
        let children = self
            .state
            .element_children
            .between(from, (scope_key + 1, NO_KEY))
            .take(TERMINATE_CHILDREN_MAX)
            .map(|(_, child), ()| *child);
        if children.is_empty() && after == NO_KEY {
            return self.path_ended(scope_key);
        }
        let more =
            (children.len() == TERMINATE_CHILDREN_MAX).then(|| children.last().copied()).flatten();
        for key in children {
            self.step(Step::Terminate { key });
        }
        if let Some(after) = more {
            self.step(Step::TerminateChildren { scope_key, after });
        }
    }

    /// An element that is being terminated is gone when nothing inside it is left.
    pub(super) fn finish_termination(&mut self, key: Key) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        let instance = &current.instance;
        let busy = instance.children_active > 0
            || instance.called_instance_key != NO_KEY
            || instance.user_task_key != NO_KEY;
        if !current.instance.is(Lifecycle::Terminating) || busy {
            return Ok(());
        }
        if current.index == ElementIndex::PROCESS {
            self.finish_process_termination(&current);
            return Ok(());
        }
        if self.subscribes_after(current.element()) {
            self.step(Step::Subscribe { key: current.flow_scope_key() });
        }
        let trigger = pending_boundary_event(&self.state, &current);
        self.write(&current, ProcessInstanceIntent::ElementTerminated);
        self.compensated(&current);
        if self.ends_behind(&current) && self.state.scope_runs(current.flow_scope_key()) {
            return Ok(());
        }
        if let Some((trigger_key, trigger)) = trigger
            && self.state.scope_runs(current.flow_scope_key())
            && let Some((boundary, _)) = current.definition.process.find(&trigger.target_element_id)
        {
            let variables = trigger.variables.clone();
            self.event(trigger_key, Payload::ProcessEvent(ProcessEventIntent::Triggered, trigger));
            self.enter_triggered(
                &current.definition,
                boundary,
                current.flow_scope_key(),
                variables,
            );
            return Ok(());
        }
        self.path_ended(current.flow_scope_key());
        Ok(())
    }

    /// Completes an event-based gateway by the event that won.
    pub(super) fn complete_event_based_gateway(
        &mut self,
        current: &Current,
        target: ElementIndex,
        variables: Bytes,
    ) {
        self.write(current, ProcessInstanceIntent::ElementCompleting);
        self.close_waits(current.key);
        self.write(current, ProcessInstanceIntent::ElementCompleted);
        let process = &current.definition.process;
        let flow = current
            .element()
            .outgoing
            .iter()
            .copied()
            .find(|flow| process.flow(*flow).is_some_and(|flow| flow.target == target));
        if let Some(flow) = flow {
            self.take_flow(current, flow, Some(variables));
        }
    }
}

/// Whether an element may have open subscriptions or timers.
fn waits(kind: &ElementKind) -> bool {
    !matches!(
        kind,
        ElementKind::StartEvent(_)
            | ElementKind::IntermediateThrowEvent(_)
            | ElementKind::BoundaryEvent(_)
            | ElementKind::EndEvent(_)
            | ElementKind::ExclusiveGateway(_)
            | ElementKind::InclusiveGateway(_)
            | ElementKind::ParallelGateway
            | ElementKind::ManualTask
            | ElementKind::UndefinedTask
    )
}

/// The trigger of an interrupting boundary event, which waits until its activity has ended.
fn pending_boundary_event(state: &State, current: &Current) -> Option<(Key, ProcessEventRecord)> {
    if current.boundary_events().is_empty() {
        return None;
    }
    state.pending_trigger(current.key, |trigger| {
        let target = current.definition.process.find(&trigger.target_element_id);
        target.is_some_and(|(_, target)| matches!(target.kind, ElementKind::BoundaryEvent(_)))
    })
}
