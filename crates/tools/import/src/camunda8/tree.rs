//! The scope tree of a process instance, with its ended element instances.
//!
//! The API returns no parent keys. The model names the element of each parent, which suffices if that has one instance.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex, ElementKind, EventDefinition};
use skep_rest_model::Time;

use super::rows::{ElementInstance, Key, ProcessInstance};

/// Ends the element id of an inner instance of an ad-hoc sub-process.
const INNER: &str = "#innerInstance";

/// Which of the instances that an element can have it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// The element itself, also as an iteration.
    Element,
    Body,
    Inner,
}

type Place = (ElementIndex, Role);

const PROCESS: Place = (ElementIndex::PROCESS, Role::Element);

pub(super) struct Node {
    pub(super) key: Key,
    pub(super) row: ElementInstance,
    pub(super) index: ElementIndex,
    pub(super) role: Role,
    /// None for the process, and inside some scopes that have ended.
    pub(super) parent: Key,
    pub(super) ended_ms: Option<i64>,
}

pub(super) struct Tree {
    pub(super) instance: ProcessInstance,
    pub(super) process: Rc<Process>,
    /// With the process instance itself, which comes first.
    pub(super) nodes: BTreeMap<Key, Node>,
    /// Element instances that the model has no element for.
    pub(super) unknown: Vec<ElementInstance>,
    /// The ids of the sequence flows that were taken at least once, if they were needed.
    pub(super) flows: BTreeSet<String>,
    /// A part of its history is that of another model.
    pub(super) is_migrated: bool,
    /// When the last element instance ended.
    pub(super) last_end_ms: Option<i64>,
    handlers: BTreeSet<ElementIndex>,
    children: BTreeMap<Key, Vec<Key>>,
}

pub(super) fn epoch_ms(time: Option<&Time>) -> Option<i64> {
    skep_env::parse_rfc3339(&time?.0)
}

/// Whether anything is derived from the ended element instances of this model.
pub(super) fn needs_history(process: &Process) -> bool {
    process.has_compensation
        || process.elements.iter().any(|element| {
            let is_concurrent = match &element.kind {
                ElementKind::ExclusiveGateway(_) | ElementKind::EventBasedGateway { .. } => false,
                ElementKind::EventSubProcess(_) | ElementKind::AdHocSubProcess(_) => true,
                ElementKind::BoundaryEvent(it) if !it.interrupting => true,
                ElementKind::StartEvent(EventDefinition::Message(_)) => true,
                // A migration, which only the history shows, keeps the due date of the earlier model.
                kind if matches!(kind.event(), Some(EventDefinition::Timer(_))) => true,
                kind => kind.joins() || element.outgoing.len() > 1,
            };
            is_concurrent || element.multi_instance.is_some()
        })
}

impl Node {
    pub(super) fn is_active(&self) -> bool {
        self.row.state == "ACTIVE"
    }

    pub(super) fn is_completed(&self) -> bool {
        self.row.state == "COMPLETED"
    }

    fn place(&self) -> Place {
        (self.index, self.role)
    }
}

impl Tree {
    /// Its nodes have no parents until [`Tree::link`].
    pub(super) fn new(
        instance: ProcessInstance,
        process: Rc<Process>,
        rows: Vec<ElementInstance>,
    ) -> Self {
        let node = |row: ElementInstance, (index, role): Place| Node {
            key: row.element_instance_key,
            ended_ms: epoch_ms(row.end_date.as_ref()),
            row,
            index,
            role,
            parent: Key::NONE,
        };
        let own = ElementInstance {
            element_instance_key: instance.process_instance_key,
            element_id: instance.process_definition_id.clone(),
            state: "ACTIVE".to_owned(),
            start_date: instance.start_date.clone(),
            ..ElementInstance::default()
        };
        let mut nodes = BTreeMap::from([(instance.process_instance_key, node(own, PROCESS))]);
        let (mut unknown, mut is_migrated) = (Vec::new(), false);
        for row in rows {
            let role = match row.r#type.as_str() {
                "PROCESS" | "SEQUENCE_FLOW" => continue,
                "MULTI_INSTANCE_BODY" => Role::Body,
                "AD_HOC_SUB_PROCESS_INNER_INSTANCE" => Role::Inner,
                _ => Role::Element,
            };
            is_migrated |= row.process_definition_key != instance.process_definition_key;
            let id = row.element_id.strip_suffix(INNER).unwrap_or(&row.element_id);
            match process.find(id).map(|(index, _)| index) {
                Some(index) => {
                    nodes.insert(row.element_instance_key, node(row, (index, role)));
                }
                None => unknown.push(row),
            }
        }
        Self {
            is_migrated: is_migrated || !unknown.is_empty(),
            last_end_ms: nodes.values().filter_map(|it| it.ended_ms).max(),
            handlers: process.elements.iter().filter_map(|it| it.compensation_handler).collect(),
            instance,
            process,
            nodes,
            unknown,
            flows: BTreeSet::new(),
            children: BTreeMap::new(),
        }
    }

    pub(super) fn element(&self, node: &Node) -> &Element {
        self.process.element(node.index)
    }

    /// The element id that the import format has for it.
    pub(super) fn id(&self, node: &Node) -> String {
        format!("{}{}", self.element(node).id, if node.role == Role::Inner { INNER } else { "" })
    }

    pub(super) fn active(&self) -> impl Iterator<Item = &Node> {
        self.nodes.values().filter(|it| it.is_active())
    }

    pub(super) fn children(&self, scope: Key) -> impl Iterator<Item = &Node> {
        self.children.get(&scope).into_iter().flatten().filter_map(|key| self.nodes.get(key))
    }

    pub(super) fn is_iteration(&self, node: &Node) -> bool {
        node.role == Role::Element && self.element(node).multi_instance.is_some()
    }

    pub(super) fn is_scope(&self, node: &Node) -> bool {
        node.role != Role::Element || self.element(node).kind.scope().is_some()
    }

    /// Whether it is the run of a compensation handler.
    pub(super) fn is_handler(&self, node: &Node) -> bool {
        self.handlers.contains(&node.index) && node.role != Role::Inner && !self.is_iteration(node)
    }

    /// Whether an active element may have been activated under another model.
    pub(super) fn may_be_migrated(&self, node: &Node) -> bool {
        let started_ms = epoch_ms(node.row.start_date.as_ref());
        let has_ended_before = |it: &Node| {
            it.row.process_definition_key == self.instance.process_definition_key
                && it.ended_ms.is_some_and(|ended_ms| Some(ended_ms) <= started_ms)
        };
        self.is_migrated && !self.nodes.range(..node.key).any(|it| has_ended_before(it.1))
    }

    /// Whether an interrupting event sub-process is active in it.
    pub(super) fn is_taken_over(&self, scope: &Node) -> bool {
        self.children(scope.key).filter(|it| it.is_active()).any(|child| {
            matches!(&self.element(child).kind, ElementKind::EventSubProcess(it) if it.interrupting)
        })
    }

    /// The place of its parent.
    fn container(&self, node: &Node) -> Place {
        let element = self.element(node);
        if node.role == Role::Inner {
            return (node.index, Role::Element);
        }
        if self.is_iteration(node) {
            return (node.index, Role::Body);
        }
        let scope = element.scope.unwrap_or(ElementIndex::PROCESS);
        let is_in_ad_hoc =
            matches!(self.process.element(scope).kind, ElementKind::AdHocSubProcess(_))
                && !matches!(element.kind, ElementKind::EventSubProcess(_));
        (scope, if is_in_ad_hoc { Role::Inner } else { Role::Element })
    }

    fn scopes(&self) -> BTreeMap<Place, Vec<&Node>> {
        let mut scopes: BTreeMap<Place, Vec<&Node>> = BTreeMap::new();
        for node in self.nodes.values().filter(|it| self.is_scope(it)) {
            scopes.entry(node.place()).or_default().push(node);
        }
        scopes
    }

    /// The scopes whose children have to be searched for. A compensation handler may run outside its own scope.
    pub(super) fn ambiguous_scopes(&self) -> Vec<Key> {
        let compensates = self.active().any(|it| self.is_handler(it));
        let matters = |it: &&Node| {
            it.place() != PROCESS
                && (it.is_active() || self.process.has_compensation && it.is_completed())
        };
        let scopes = self.scopes().into_values().filter(|all| compensates || all.len() > 1);
        scopes.flatten().filter(matters).map(|it| it.key).collect()
    }

    /// Sets the parents. `found` has those of the children of the ambiguous scopes.
    pub(super) fn link(&mut self, found: &BTreeMap<Key, Key>) {
        let (own, scopes) = (self.instance.process_instance_key, self.scopes());
        let parent = |node: &Node| match (found.get(&node.key), scopes.get(&self.container(node))) {
            (Some(parent), _) => Some(*parent),
            _ if node.is_active() && self.is_handler(node) => Some(own),
            (None, Some(scopes)) if scopes.len() == 1 => scopes.first().map(|it| it.key),
            (None, _) => None,
        };
        let others = self.nodes.values().filter(|it| it.key != own);
        let links: Vec<(Key, Key)> = others.filter_map(|it| Some((it.key, parent(it)?))).collect();
        for (key, parent) in links {
            self.children.entry(parent).or_default().push(key);
            if let Some(node) = self.nodes.get_mut(&key) {
                node.parent = parent;
            }
        }
    }
}
