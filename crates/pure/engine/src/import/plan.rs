//! The tree of a hierarchy, with each element instance resolved against its model.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::{self, ElementKind, Listening};
use skep_feel::msgpack::{self, Head};
use skep_protocol::hierarchy::{
    Element, ElementState, Hierarchy, Process, Step, StepKind, TaskTransition,
};
use skep_protocol::limits::{NAME_BYTES_MAX, SOURCE_KEY_BYTES_MAX};
use skep_protocol::{ErrorType, Rejection, RejectionType};

use super::place::{Event, Place, Role};
use super::{Checked, invalid, rules};
use crate::context::Context;
use crate::execution::multi_instance::LOOP_COUNTER;
use crate::limits::{SCOPE_DEPTH_MAX, SUSPENDED_ELEMENTS_MAX};
use crate::model::definitions::Definition;
use crate::model::problem::Problem;
use crate::state::TenantName;
use crate::value::document;

pub(super) struct Plan<'a> {
    /// In the order of the hierarchy, which is never empty.
    pub(super) nodes: Vec<Node<'a>>,
    pub(super) hierarchy: &'a Hierarchy,
    by_key: BTreeMap<&'a str, usize>,
}

/// An element instance. Other nodes are named by their positions.
pub(super) struct Node<'a> {
    pub(super) at: usize,
    pub(super) given: &'a Element,
    pub(super) definition: Arc<Definition>,
    pub(super) place: Place,
    /// Its flow scope, or the call activity of a called instance.
    pub(super) parent: Option<usize>,
    /// Its process instance.
    pub(super) instance: usize,
    pub(super) children: Vec<usize>,
    pub(super) steps: Vec<&'a Step>,
    /// From 1 for an iteration, otherwise 0.
    pub(super) loop_counter: u32,
    /// The scopes around it in its process instance.
    pub(super) depth: usize,
    pub(super) call_depth: u32,
    /// An interrupting event sub-process is active in it.
    pub(super) is_taken_over: bool,
}

fn invalid_element(given: &Element, reason: impl Display) -> Rejection {
    match &given.process {
        Some(process) => {
            invalid(format!("process instance '{}' of '{}' {reason}", given.key, process.id))
        }
        None => {
            invalid(format!("element instance '{}' of '{}' {reason}", given.key, given.element_id))
        }
    }
}

impl<'a> Plan<'a> {
    pub(super) fn new(
        context: &mut Context<'_>,
        tenant_id: &str,
        hierarchy: &'a Hierarchy,
    ) -> Checked<Self> {
        let count = hierarchy.elements.len();
        if !(1..=SUSPENDED_ELEMENTS_MAX).contains(&count) {
            return Err(invalid(format!(
                "it has {count} element instances, and 1 to {SUSPENDED_ELEMENTS_MAX} are possible. A larger \
                 hierarchy has to run on in the source until some have ended"
            )));
        }
        let mut plan =
            Self { nodes: Vec::with_capacity(count), hierarchy, by_key: BTreeMap::new() };
        for given in &hierarchy.elements {
            if given.key.is_empty() || given.key.len() > SOURCE_KEY_BYTES_MAX {
                return Err(invalid(format!(
                    "element {} has no key of 1 to {SOURCE_KEY_BYTES_MAX} bytes",
                    plan.nodes.len() + 1
                )));
            }
            let node = match &given.process {
                Some(process) => plan.process(context, tenant_id, given, process)?,
                None => plan.element(given)?,
            };
            plan.add(node)?;
        }
        for step in &hierarchy.steps {
            let at = plan.by_key.get(step.element_key.as_str()).copied();
            let Some(node) = at.and_then(|at| plan.nodes.get_mut(at)) else {
                let key = &step.element_key;
                return Err(invalid(format!("a step names the unknown element instance '{key}'")));
            };
            node.steps.push(step);
        }
        plan.nodes.iter().try_for_each(|node| rules::check(&plan, node))?;
        Ok(plan)
    }

    pub(super) fn node(&self, at: usize) -> &Node<'a> {
        self.nodes.get(at).expect("positions are those of nodes")
    }

    /// The node with a source key.
    pub(super) fn find(&self, key: &str) -> Option<&Node<'a>> {
        self.nodes.get(*self.by_key.get(key)?)
    }

    fn parent_of(&self, given: &Element) -> Checked<&Node<'a>> {
        self.find(&given.parent_key).ok_or_else(|| {
            let reason = match given.parent_key.as_str() {
                _ if self.nodes.is_empty() => {
                    "comes first, so it has to be the root process instance".to_owned()
                }
                "" => "has no parent key".to_owned(),
                key => format!("has the parent '{key}', which is not among the elements before it"),
            };
            invalid_element(given, reason)
        })
    }

    fn process(
        &self,
        context: &mut Context<'_>,
        tenant_id: &str,
        given: &'a Element,
        process: &Process,
    ) -> Checked<Node<'a>> {
        let is_root = self.nodes.is_empty() && given.parent_key.is_empty();
        let caller = if is_root { None } else { Some(self.parent_of(given)?) };
        if let Some(caller) = caller {
            let is_call = matches!(caller.element().kind, ElementKind::CallActivity(_));
            if !is_call || !caller.place.is_element() || !caller.children.is_empty() {
                let reason = "needs a call activity as its parent, which has called no other";
                return Err(invalid_element(given, reason));
            }
        }
        let call_depth = caller.map_or(0, |caller| caller.call_depth + 1);
        let depth_max = context.limits.call_depth;
        if call_depth > depth_max {
            let reason = format!("is called at a depth above {depth_max}; raise --max-call-depth");
            return Err(invalid_element(given, reason));
        }
        if !given.element_id.is_empty() && given.element_id != process.id {
            return Err(invalid_element(given, "has an element id that is not its process id"));
        }
        let at = self.nodes.len();
        Ok(Node {
            at,
            given,
            definition: definition(context, tenant_id, process)?,
            place: Place::PROCESS,
            parent: caller.map(|caller| caller.at),
            instance: at,
            children: Vec::new(),
            steps: Vec::new(),
            loop_counter: 0,
            depth: 0,
            call_depth,
            is_taken_over: false,
        })
    }

    fn element(&self, given: &'a Element) -> Checked<Node<'a>> {
        let parent = self.parent_of(given)?;
        let place = parent.place.child(&parent.definition.process, &given.element_id);
        let place = place.map_err(|reason| invalid_element(given, reason))?;
        if parent.depth + 1 >= SCOPE_DEPTH_MAX {
            let reason = format!("is nested in more than {SCOPE_DEPTH_MAX} scopes");
            return Err(invalid_element(given, reason));
        }
        let loop_counter = match (place.role, given.loop_counter) {
            (Role::Iteration, 0) => counter_variable(&given.variables).ok_or_else(|| {
                invalid_element(
                    given,
                    "is in a multi-instance body, and has no loop counter from 1",
                )
            })?,
            (Role::Iteration, counter) | (_, counter @ 0) => counter,
            _ => {
                let reason = "has a loop counter, but its parent is no multi-instance body";
                return Err(invalid_element(given, reason));
            }
        };
        Ok(Node {
            at: self.nodes.len(),
            given,
            definition: Arc::clone(&parent.definition),
            place,
            parent: Some(parent.at),
            instance: parent.instance,
            children: Vec::new(),
            steps: Vec::new(),
            loop_counter,
            depth: parent.depth + 1,
            call_depth: parent.call_depth,
            is_taken_over: false,
        })
    }

    fn add(&mut self, node: Node<'a>) -> Checked {
        if self.by_key.insert(node.given.key.as_str(), node.at).is_some() {
            return Err(node.invalid("has the key of an earlier element"));
        }
        if let Some(parent) = node.parent.and_then(|at| self.nodes.get_mut(at)) {
            parent.children.push(node.at);
            parent.is_taken_over |=
                matches!(&node.element().kind, ElementKind::EventSubProcess(it) if it.interrupting);
        }
        self.nodes.push(node);
        Ok(())
    }
}

fn definition(
    context: &mut Context<'_>,
    tenant_id: &str,
    process: &Process,
) -> Checked<Arc<Definition>> {
    let Process { id, version, .. } = process;
    if id.len() > NAME_BYTES_MAX {
        return Err(invalid(format!("a process id has more than {NAME_BYTES_MAX} bytes")));
    }
    let name = TenantName::new(tenant_id, id);
    let key = match *version {
        0 => context.state.latest_definition_key(&name),
        version => context.state.process_versions.get(&(name, version)),
    };
    key.and_then(|key| context.definition(key)).ok_or_else(|| {
        let version = if *version == 0 { String::new() } else { format!("version {version} of ") };
        let reason =
            format!("{version}the process '{id}' is not deployed. Import or deploy it first");
        Rejection::new(RejectionType::NotFound, reason)
    })
}

/// The value of the variable `loopCounter`.
fn counter_variable(variables: &Bytes) -> Option<u32> {
    let (_, value) = document::entries(variables)?.into_iter().find(|it| it.0 == LOOP_COUNTER)?;
    let counter = match msgpack::head(&value, 0).ok()?.0 {
        Head::Unsigned(number) => u32::try_from(number).ok(),
        Head::Signed(number) => u32::try_from(number).ok(),
        _ => None,
    };
    counter.filter(|counter| *counter > 0)
}

impl Node<'_> {
    pub(super) fn element(&self) -> &model::Element {
        self.definition.process.element(self.place.index)
    }

    pub(super) fn invalid(&self, reason: impl Display) -> Rejection {
        invalid_element(self.given, reason)
    }

    /// The rejection for a value that is not given, and that the model does not yield.
    pub(super) fn underivable(&self, what: &str, problem: &Problem) -> Rejection {
        let is_missing =
            matches!(problem.error_type, ErrorType::FormNotFound | ErrorType::ResourceNotFound);
        let reason =
            self.invalid(format!("lacks {what}, and deriving it failed: {}", problem.message));
        if is_missing { Rejection::new(RejectionType::NotFound, reason.reason) } else { reason }
    }

    /// The entries of one of its variable documents.
    pub(super) fn variables(&self, variables: &Bytes) -> Checked<Vec<(String, Bytes)>> {
        if let Some(reason) = document::refusal(variables) {
            return Err(self.invalid(format!("has invalid variables: {reason}")));
        }
        document::entries(variables).ok_or_else(|| self.invalid("has variables that are no object"))
    }

    pub(super) fn is(&self, state: ElementState) -> bool {
        self.given.state() == state
    }

    pub(super) fn has_step(&self, kind: StepKind) -> bool {
        self.steps.iter().any(|step| step.kind() == kind)
    }

    /// The change of its user task that waits for listeners.
    pub(super) fn transition(&self) -> Option<TaskTransition> {
        Some(self.given.user_task.as_ref()?.change.as_ref()?.transition())
    }

    /// The event whose listeners can run in its state.
    pub(super) fn listening(&self) -> Option<Listening> {
        match (self.transition(), self.given.state(), self.place.role) {
            (Some(TaskTransition::Creating), ..) => Some(Listening::Creating),
            (Some(TaskTransition::Assigning | TaskTransition::Claiming), ..) => {
                Some(Listening::Assigning)
            }
            (Some(TaskTransition::Updating), ..) => Some(Listening::Updating),
            (Some(TaskTransition::Completing), ..) => Some(Listening::Completing),
            (None, ElementState::Activated, _) | (None, _, Role::Path) => None,
            (None, ElementState::Activating, Role::Body) => Some(Listening::BeforeAll),
            (None, ElementState::Activating, _) => Some(Listening::Start),
            (None, ElementState::Completing, _) => Some(Listening::End),
        }
    }

    /// The events that it can have subscribed to. A user task does so before its creating listeners run.
    pub(super) fn events(&self) -> Vec<Event<'_>> {
        if self.is(ElementState::Activating) && self.given.user_task.is_none() {
            return Vec::new();
        }
        self.place.events(&self.definition.process)
    }

    /// Whether a step triggers this event.
    pub(super) fn is_triggered(&self, event: &Event<'_>) -> bool {
        self.steps.iter().any(|it| it.kind() == StepKind::Trigger && it.element_id == event.id)
    }
}
