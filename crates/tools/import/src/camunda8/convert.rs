//! Turns the rows of a root instance into a hierarchy of the import format.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Display;

use serde_json::value::RawValue;
use skep_bpmn::model::{ElementKind, EventDefinition, Listening};
use skep_rest_model::hierarchy::{
    ElementState, Headers, HierarchyElement, HierarchyJob, HierarchyMultiInstance,
    HierarchyProcess, HierarchyTaskAttributes, HierarchyUserTask, RawObject,
};

use super::definitions::Definitions;
use super::rows::{Job, Key, ProcessInstance};
use super::snapshot::Snapshot;
use super::tree::{Node, Role, Tree};
use super::{Obstacle, Reading, compensation, facts, incidents, subscriptions, tokens};
use crate::cluster::stored_tenant;
use crate::models::throws_compensation;
use crate::source::{Instance, Notes};
use crate::tree::document;

pub(super) type Converted<T> = Result<T, Obstacle>;

const IN_TASK_LISTENER: &str = "has a user task in the middle of a change, whose data the API does not return. Let \
    its task listeners finish in the source";

const ASSIGNEE_HEADER: &str = "io.camunda.zeebe:assignee";

const HELD_JOB: &str = "a worker has activated one of its jobs and may have done the work; the job is offered again here";

const RUNTIME_INSTRUCTIONS: &str = "the API does not show runtime instructions; if it was created with one, it is \
    not terminated after that element here";

const HELD_EVENTS: &str = "it is suspended, and the API does not show events that are held until it resumes; a \
    message, signal or condition that has reached it since the suspension is left out";

/// Ends the cause of a wait state that is over, but that a suspended instance has not left.
const HOLDS_EVENT: &str = ". It is suspended, and may hold a result that the API does not return: resume it in the \
    source until it has moved on";

/// The conversion of one process instance.
pub(super) struct Converter<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) tree: &'a Tree,
    pub(super) definitions: &'a Definitions,
    /// All process instances of a hierarchy add to them.
    pub(super) notes: &'a mut Notes,
}

fn describe(node: &Node, what: impl Display) -> String {
    format!("'{}' ({}) {what}", node.row.element_id, node.key)
}

pub(super) fn unsettled(node: &Node, what: impl Display) -> Obstacle {
    Obstacle::Unsettled(describe(node, what))
}

pub(super) fn blocked(node: &Node, what: impl Display) -> Obstacle {
    Obstacle::Blocked(describe(node, what))
}

pub(super) fn hierarchy(snapshot: &Snapshot, definitions: &Definitions, root: Key) -> Reading {
    let Some(root) = snapshot.roots.of(root).first() else {
        return Err(Obstacle::Unsettled(
            "the source has listed it, but does not return it".to_owned(),
        ));
    };
    if !root.is_running() {
        return Ok(None);
    }
    let mut output = Instance { tenant_id: stored_tenant(&root.tenant_id), ..Instance::default() };
    let (mut notes, mut seen) = (Notes::default(), BTreeSet::new());
    let mut queue: VecDeque<&ProcessInstance> = VecDeque::from([root]);
    while let Some(instance) = queue.pop_front() {
        definitions.process(instance).map_err(Obstacle::Blocked)?;
        let key = instance.process_instance_key;
        let Some(tree) = snapshot.trees.get(&key).filter(|_| seen.insert(key)) else {
            return Err(Obstacle::Unsettled(format!(
                "the calls of instance {key} are inconsistent"
            )));
        };
        if let Some(row) = tree.unknown.iter().find(|it| it.state == "ACTIVE") {
            let reason = format!("the active element '{}' is not in its model", row.element_id);
            return Err(Obstacle::Unsettled(reason));
        }
        if let Some(bindings) = definitions.notes.get(&instance.process_definition_key) {
            notes.derived.extend(bindings.derived.iter().cloned());
            notes.warnings.extend(bindings.warnings.iter().cloned());
        }
        let mut converter = Converter { snapshot, tree, definitions, notes: &mut notes };
        for node in tree.active() {
            output.hierarchy.elements.push(converter.element(node)?);
            queue.extend(snapshot.running_calls(node.key));
        }
        output.facts.insert(key.to_string(), facts::of(snapshot, tree));
    }
    notes.add_to(&mut output);
    Ok(Some(output))
}

impl Converter<'_> {
    /// Its wait state is over, but it is still active.
    pub(super) fn stalled(&self, node: &Node, what: &str) -> Obstacle {
        let remedy = if self.tree.instance.state == "SUSPENDED" { HOLDS_EVENT } else { "" };
        unsettled(node, format!("{what}{remedy}"))
    }

    /// Names the events that a suspension may hold. A timer that has become due is imported as due, and fires.
    fn note_held_events(&mut self, node: &Node) {
        let (tree, snapshot) = (self.tree, self.snapshot);
        if tree.instance.state != "SUSPENDED" {
            return;
        }
        let events = subscriptions::events(tree, node);
        if events.iter().any(|it| {
            matches!(
                it.definition,
                EventDefinition::Message(_)
                    | EventDefinition::Signal(_)
                    | EventDefinition::Conditional(_)
            )
        }) {
            self.notes.warnings.insert(HELD_EVENTS.to_owned());
        }
        // The subscription of a non-interrupting event does not show whether its last message was delivered.
        for row in snapshot.messages.of(node.key) {
            if row.message_subscription_state == "CORRELATED" {
                self.notes.derive("delivery of the last message", &row.element_id);
            }
        }
    }

    fn element(&mut self, node: &Node) -> Converted<HierarchyElement> {
        let (tree, snapshot) = (self.tree, self.snapshot);
        let mut element = HierarchyElement {
            key: node.key.to_string(),
            start_date: node.row.start_date.clone(),
            variables: self.variables(node)?,
            user_task: self.user_task(node)?,
            ..HierarchyElement::default()
        };
        if node.key == tree.instance.process_instance_key {
            element.process = Some(self.process()?);
            if tree.instance.parent_element_instance_key != Key::NONE {
                element.parent_key = tree.instance.parent_element_instance_key.to_string();
            }
        } else if tree.nodes.get(&node.parent).is_some_and(Node::is_active) {
            (element.parent_key, element.element_id) = (node.parent.to_string(), tree.id(node));
        } else {
            return Err(unsettled(node, "is active, but its scope is not"));
        }
        if tree.element(node).agent.is_some() {
            let id = &node.row.element_id;
            self.notes
                .warnings
                .insert(format!("the agent instance and conversation of '{id}' are left out"));
        }
        if tree.is_iteration(node) {
            element.loop_counter = self.loop_counter(node)?;
        }
        if let Some((job, state)) = self.job(node)? {
            (element.job, element.state) = (Some(job), state);
        }
        let has_inside = tree.children(node.key).any(Node::is_active)
            || snapshot.running_calls(node.key).next().is_some();
        incidents::add(self, node, has_inside, &mut element)?;
        if element.state == ElementState::Activated {
            element.tokens = tokens::waiting(self, node)?;
            element.multi_instance = self.progress(node)?;
            element.subscriptions = subscriptions::of(self, node)?;
            self.check_wait(node, has_inside, &element)?;
            self.note_held_events(node);
        } else if has_inside {
            return Err(unsettled(node, "is between two states, but has active elements inside"));
        } else if element.state == ElementState::Activating && self.has_unread_trigger(node) {
            let what = "is being started by an event whose variables the API does not return. Let its listeners \
                        finish, or resolve its incident, in the source";
            return Err(blocked(node, what));
        }
        Ok(element)
    }

    fn process(&mut self) -> Converted<HierarchyProcess> {
        let (tree, snapshot) = (self.tree, self.snapshot);
        let instance = &tree.instance;
        let mut correlation_key = String::new();
        if let Some(start) = subscriptions::message_start(tree) {
            let mut rows = snapshot.correlations.of(instance.process_instance_key).iter();
            match rows.find(|it| it.element_id == start.row.element_id) {
                Some(row) => correlation_key.clone_from(&row.correlation_key),
                None => self.notes.derive("empty correlation key", &start.row.element_id),
            }
        } else if instance.parent_element_instance_key == Key::NONE {
            self.notes.warnings.insert(RUNTIME_INSTRUCTIONS.to_owned());
        }
        if tree.is_migrated && tree.process.has_compensation {
            self.notes.risks.insert(
                "it was migrated, so its history may not show what can be compensated".to_owned(),
            );
        }
        let mut tags = instance.tags.clone();
        tags.sort();
        Ok(HierarchyProcess {
            id: instance.process_definition_id.clone(),
            version: instance.process_definition_version,
            business_id: instance.business_id.clone(),
            tags,
            correlation_key,
            suspended: instance.state == "SUSPENDED",
            compensations: compensation::of(self)?,
            ..HierarchyProcess::default()
        })
    }

    /// The local variables, with each value as the source has written it.
    pub(super) fn variables(&self, node: &Node) -> Converted<Option<RawObject>> {
        let mut members: BTreeMap<&str, &str> = BTreeMap::new();
        for variable in self.snapshot.variables.of(node.key) {
            let name = variable.name.as_str();
            if variable.is_truncated || serde_json::from_str::<&RawValue>(&variable.value).is_err()
            {
                let what = format!(
                    "has the variable '{name}', which the source returns only truncated or as invalid JSON. Set it \
                     again in the source"
                );
                return Err(blocked(node, what));
            }
            if members.insert(name, &variable.value).is_some() {
                return Err(unsettled(node, format!("has the variable '{name}' twice")));
            }
        }
        document(&members).map_err(|error| blocked(node, format!("has invalid variables: {error}")))
    }

    fn loop_counter(&self, node: &Node) -> Converted<u32> {
        let variable =
            self.snapshot.variables.of(node.key).iter().find(|it| it.name == "loopCounter");
        let counter = variable.and_then(|it| it.value.parse::<u32>().ok()).filter(|it| *it > 0);
        counter.ok_or_else(|| unsettled(node, "is an iteration without a valid loopCounter"))
    }

    /// The input collection is left to the engine: the API does not return it.
    fn progress(&self, node: &Node) -> Converted<Option<HierarchyMultiInstance>> {
        let marker = self.tree.element(node).multi_instance.as_deref();
        let Some(marker) = marker.filter(|_| node.role == Role::Body) else { return Ok(None) };
        let (mut started, mut completed) = (0_u32, 0_u32);
        // Iterations start in order, so a counter that differs from the position shows a gap.
        for child in self.tree.children(node.key) {
            started += 1;
            completed += u32::from(child.is_completed());
            if child.is_active() && self.loop_counter(child)? != started {
                return Err(unsettled(
                    child,
                    "has a loopCounter that is not its position in its body",
                ));
            }
        }
        // A suspension can stop a parallel body while it creates iterations. The engine then checks its collection.
        let is_all_started = !marker.sequential && self.tree.instance.state != "SUSPENDED";
        Ok(Some(HierarchyMultiInstance {
            count: is_all_started.then_some(started),
            started: Some(started),
            completed: Some(completed),
            ..HierarchyMultiInstance::default()
        }))
    }

    /// Its open job, and the state that this puts it in.
    fn job(&mut self, node: &Node) -> Converted<Option<(HierarchyJob, ElementState)>> {
        let snapshot = self.snapshot;
        let mut open = snapshot.jobs.of(node.key).iter().filter(|it| it.is_open());
        let Some(row) = open.next() else { return Ok(None) };
        if open.next().is_some() {
            return Err(unsettled(node, "has several open jobs"));
        }
        let (state, event) = match (row.kind.as_str(), row.listener_event_type.as_str()) {
            ("BPMN_ELEMENT" | "AD_HOC_SUB_PROCESS", _) => (ElementState::Activated, None),
            (_, "CANCEL" | "CANCELING") => {
                return Err(blocked(
                    node,
                    "is being terminated. Let its listeners finish in the source",
                ));
            }
            ("TASK_LISTENER", _) => return Err(blocked(node, IN_TASK_LISTENER)),
            (_, "START") => (ElementState::Activating, Some(Listening::Start)),
            (_, "BEFORE_ALL") => (ElementState::Activating, Some(Listening::BeforeAll)),
            (_, "END") => (ElementState::Completing, Some(Listening::End)),
            (kind, _) => {
                return Err(blocked(node, format!("has a job of the unknown kind '{kind}'")));
            }
        };
        let incident = snapshot.incidents.of(node.key).iter().find(|it| it.job_key == row.job_key);
        if incident.is_none() && (row.retries <= 0 || row.state == "ERROR_THROWN") {
            return Err(unsettled(node, "has a job that cannot run, but no incident"));
        }
        let has_thrown = incident.is_some_and(|it| it.error_type == "UNHANDLED_ERROR_EVENT");
        if has_thrown {
            self.notes.derive("absence of variables in the thrown error", &node.row.element_id);
        } else if incident.is_none() && row.state == "FAILED" {
            self.notes.derive("end of the retry backoff", &node.row.element_id);
        } else if row.state == "CREATED" && row.deadline.is_some() {
            self.notes.warnings.insert(HELD_JOB.to_owned());
        }
        let job = HierarchyJob {
            key: row.job_key.to_string(),
            r#type: Some(row.r#type.clone()),
            retries: Some(row.retries),
            priority: row.priority,
            headers: self.headers(node, row),
            listener_index: event.and_then(|event| self.listener_index(node, row, event)),
            error_message: row.error_message.clone(),
            error_code: has_thrown.then(|| row.error_code.clone()),
            incident: incident.map(incidents::convert),
            ..HierarchyJob::default()
        };
        Ok(Some((job, state)))
    }

    /// The assignee of a job-based user task is a header, which does not follow its assignments in Tasklist.
    fn headers(&mut self, node: &Node, job: &Job) -> Option<Headers> {
        let mut headers = job.custom_headers.clone();
        if job.kind != "BPMN_ELEMENT"
            || !matches!(self.tree.element(node).kind, ElementKind::UserTaskJob(_))
        {
            return headers;
        }
        let id = &node.row.element_id;
        if let Some(assignee) = self.snapshot.assignees.get(&job.job_key) {
            let entries = &mut headers.get_or_insert_default().0;
            entries.retain(|(name, _)| name != ASSIGNEE_HEADER);
            entries.extend(assignee.clone().map(|it| (ASSIGNEE_HEADER.to_owned(), it)));
        } else {
            self.notes.derive("assignee", id);
            self.notes.warnings.insert(format!(
                "Tasklist's API does not return the job-based task '{id}', so it has the assignee that its model gave it"
            ));
        }
        headers
    }

    /// The number of listeners that have finished, if the model confirms it. Otherwise the engine goes by the job type.
    fn listener_index(&self, node: &Node, job: &Job, event: Listening) -> Option<u32> {
        let is_done = |it: &&Job| {
            it.state == "COMPLETED" && it.listener_event_type == job.listener_event_type
        };
        let done = self.snapshot.jobs.of(node.key).iter().filter(is_done).count();
        let mut listeners = self.tree.element(node).listeners.iter().filter(|it| it.event == event);
        let job_type = listeners.nth(done)?.job.job_type.as_static()?;
        u32::try_from(done).ok().filter(|_| **job_type == *job.r#type)
    }

    fn user_task(&self, node: &Node) -> Converted<Option<HierarchyUserTask>> {
        let mut rows = self.snapshot.tasks.of(node.key).iter();
        let Some(row) = rows.find(|it| !matches!(it.state.as_str(), "COMPLETED" | "CANCELED"))
        else {
            return Ok(None);
        };
        if row.state != "CREATED" {
            return Err(blocked(node, IN_TASK_LISTENER));
        }
        let (form_id, form_version) =
            self.definitions.forms.get(&row.form_key).cloned().unwrap_or_default();
        Ok(Some(HierarchyUserTask {
            key: row.user_task_key.to_string(),
            creation_date: row.creation_date.clone(),
            attributes: HierarchyTaskAttributes {
                assignee: row.assignee.clone(),
                candidate_groups: row.candidate_groups.clone(),
                candidate_users: row.candidate_users.clone(),
                due_date: row.due_date.clone(),
                follow_up_date: row.follow_up_date.clone(),
                priority: row.priority,
            },
            headers: row.custom_headers.clone(),
            form_id,
            form_version,
            external_form_reference: row.external_form_reference.clone(),
            change: None,
        }))
    }

    /// Whether an event has occurred that its activation has yet to take over.
    fn has_unread_trigger(&self, node: &Node) -> bool {
        let (process, element) = (&self.tree.process, self.tree.element(node));
        let mut flows = element.incoming.iter().filter_map(|it| process.flow(*it));
        match &element.kind {
            ElementKind::Process(scope) => !scope.event_starts.is_empty(),
            ElementKind::EventSubProcess(_) | ElementKind::BoundaryEvent(_) => true,
            _ => flows.any(|flow| {
                matches!(process.element(flow.source).kind, ElementKind::EventBasedGateway { .. })
            }),
        }
    }

    /// An activated element waits for something. The engine would derive a missing job or task, and so repeat its work.
    fn check_wait(
        &mut self,
        node: &Node,
        has_inside: bool,
        element: &HierarchyElement,
    ) -> Converted<()> {
        let tree = self.tree;
        let waits = match &tree.element(node).kind {
            ElementKind::AdHocSubProcess(ad_hoc) if node.role == Role::Element => {
                let has_ended = tree.children(node.key).any(Node::is_completed);
                if has_ended
                    && ad_hoc.completion_condition.is_some()
                    && !ad_hoc.cancel_remaining_instances
                {
                    let what = "may have fulfilled its completion condition, which the API does not return. Let it \
                                end in the source";
                    return Err(blocked(node, what));
                }
                if ad_hoc.job.is_some() && has_inside {
                    self.notes.derive("unfulfilled completion condition", &node.row.element_id);
                }
                has_inside || ad_hoc.job.is_none() || element.job.is_some()
            }
            _ if tree.is_scope(node) => has_inside || !element.tokens.is_empty(),
            ElementKind::CallActivity(_) => has_inside,
            ElementKind::UserTask(_) => element.user_task.is_some(),
            kind if kind.has_job() => element.job.is_some(),
            _ if throws_compensation(tree.element(node)) => {
                tree.active().any(|it| tree.is_handler(it))
            }
            ElementKind::IntermediateCatchEvent(_)
            | ElementKind::ReceiveTask(_)
            | ElementKind::EventBasedGateway { .. } => {
                !node.row.has_incident && !self.has_unread_trigger(node)
            }
            _ => false,
        };
        if waits {
            return Ok(());
        }
        Err(self.stalled(node, "is active, but the source returns nothing that it waits for"))
    }
}
