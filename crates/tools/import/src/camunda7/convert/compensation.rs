//! Activities that can be compensated, and handlers that are running.
//!
//! A subscription names a handler, or a completed scope. The subscriptions and variables inside such a scope are on an
//! execution outside the tree. While the scope is compensated, it is in the tree again, with the handlers as its children.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};

use skep_bpmn::model::{Element, ElementIndex, ElementKind};
use skep_rest_model::hierarchy::HierarchyCompensation;

use super::variables::{ByExecution, document};
use super::{BODY, Converter, unmatched};
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::{Subscription, creation_rank};
use crate::models::throws_compensation;

/// An element, and whether its multi-instance body is meant.
type Place = (ElementIndex, bool);

/// A completed activity or scope.
struct Completed<'a> {
    row: &'a Subscription,
    place: Place,
    /// What it has completed in.
    container: Place,
    /// Its handler is that of a multi-instance activity, which Camunda 7 runs for each instance.
    is_one_of_many: bool,
}

/// A completed scope with a handler of its own has two subscriptions. Skep has one, which runs both kinds of handlers.
fn merge_own_handlers(all: &mut Vec<Completed<'_>>, is_scope: impl Fn(&Completed<'_>) -> bool) {
    let mut scopes = BTreeMap::<_, usize>::new();
    for it in all.iter().filter(|it| is_scope(it)) {
        *scopes.entry((it.place, &it.row.execution_id)).or_default() += 1;
    }
    all.retain(|it| match scopes.get_mut(&(it.place, &it.row.execution_id)) {
        Some(count @ 1..) if !is_scope(it) && !it.is_one_of_many => {
            *count -= 1;
            false
        }
        _ => true,
    });
}

/// The tree does not say which instance each handler belongs to.
pub(super) fn of_multi_instance() -> Fault {
    let reason =
        "a multi-instance activity is being compensated. Let the compensation end in the source";
    Fault::Blocked(reason.to_owned())
}

impl<'a> Converter<'a> {
    /// The activity whose handler this is.
    pub(super) fn compensated_by(&self, handler: ElementIndex) -> Option<&'a Element> {
        let model = self.model;
        let elements = if model.has_compensation { &model.elements[..] } else { &[] };
        elements.iter().find(|it| it.compensation_handler == Some(handler))
    }

    /// The activity that a node compensates. The instances of a multi-instance handler are parts of their body.
    fn compensates(&self, at: usize) -> Option<&'a Element> {
        let node = &self.nodes[at];
        let is_part = node.parent.is_some_and(|parent| self.nodes[parent].index == node.index);
        self.compensated_by(node.index).filter(|_| !is_part)
    }

    /// Marks the completed scopes that are in the tree only for their handlers.
    pub(super) fn dissolve_compensated_scopes(&mut self) {
        for at in (1..self.nodes.len()).rev() {
            let children = &self.nodes[at].children;
            let is_compensated = !children.is_empty()
                && children
                    .iter()
                    .all(|it| self.nodes[*it].is_dissolved || self.compensates(*it).is_some());
            self.nodes[at].is_dissolved = is_compensated;
        }
    }

    /// Moves each handler into the nearest active scope, with the variables of the completed scopes around it.
    pub(super) fn running_compensations(&mut self) -> Read<Vec<HierarchyCompensation>> {
        let mut running = Vec::new();
        for at in 1..self.nodes.len() {
            let Some(activity) = self.compensates(at) else { continue };
            let mut scope = self.nodes[at].parent.unwrap_or(0);
            while self.nodes[scope].is_dissolved {
                if self.nodes[scope].is_body {
                    return Err(of_multi_instance());
                }
                for (name, value) in self.nodes[scope].variables.clone() {
                    self.nodes[at].variables.entry(name).or_insert(value);
                }
                scope = self.nodes[scope].parent.unwrap_or(0);
            }
            if self.nodes[at].parent.replace(scope) != Some(scope) {
                self.nodes[scope].children.push(at);
            }
            let thrower = self.thrower(scope, activity)?;
            self.nodes[thrower].waits = true;
            running.push(HierarchyCompensation {
                element_id: activity.id.to_string(),
                throw_event_key: self.nodes[thrower].out.key.clone(),
                handler_key: self.nodes[at].out.key.clone(),
                ..HierarchyCompensation::default()
            });
        }
        running.sort_by(|one, other| one.handler_key.cmp(&other.handler_key));
        Ok(running)
    }

    /// The throw event that waits for a handler: it is in the handler's scope, or in an event sub-process of that.
    fn thrower(&self, scope: usize, activity: &Element) -> Read<usize> {
        let mut candidates = Vec::new();
        for at in &self.nodes[scope].children {
            match self.nodes[*at].element.kind {
                ElementKind::EventSubProcess(_) => {
                    candidates.extend_from_slice(&self.nodes[*at].children)
                }
                _ => candidates.push(*at),
            }
        }
        candidates.retain(|at| {
            throws_compensation(self.nodes[*at].element) && self.nodes[*at].continuation.is_none()
        });
        match candidates[..] {
            [thrower] => Ok(thrower),
            _ => Err(Fault::Blocked(format!(
                "the source does not tell which throw event is compensating '{}'. Let the compensation end there",
                activity.id
            ))),
        }
    }

    fn completed(&self, row: &'a Subscription) -> Read<Completed<'a>> {
        let inner = row.activity_id.strip_suffix(BODY);
        let (named, element) = self.find(inner.unwrap_or(&row.activity_id))?;
        let compensated = self.compensated_by(named);
        let (index, element) = match compensated {
            Some(activity) => self.find(&activity.id)?,
            None => (named, element),
        };
        let is_body = inner.is_some() && compensated.is_none();
        let is_iteration = element.multi_instance.is_some() && !is_body;
        let scope = element.scope.unwrap_or(ElementIndex::PROCESS);
        Ok(Completed {
            row,
            place: (index, is_body),
            container: if is_iteration { (index, true) } else { (scope, false) },
            is_one_of_many: is_iteration && compensated.is_some(),
        })
    }

    /// The completed activities, each before the completed scope around it.
    pub(super) fn open_compensations(
        &mut self,
        detached: &mut ByExecution<'a>,
    ) -> Read<Vec<HierarchyCompensation>> {
        let snapshot = self.snapshot;
        let rows = snapshot.subscriptions.iter().filter(|it| it.event_type == "compensate");
        let mut all = rows.map(|row| self.completed(row)).collect::<Read<Vec<_>>>()?;
        all.sort_by_key(|it| (it.row.created_date, creation_rank(&it.row.id)));
        merge_own_handlers(&mut all, |it| {
            self.model.element(it.place.0).id.as_ref() == it.row.activity_id
        });
        // The API does not link a scope's subscription to its execution. Those of one element pair up by age.
        let mut scopes: BTreeMap<Place, VecDeque<usize>> = BTreeMap::new();
        for (at, it) in all.iter().enumerate() {
            scopes.entry(it.place).or_default().push_back(at);
        }
        let mut entries = vec![HierarchyCompensation::default(); all.len()];
        let mut owners: BTreeMap<&str, usize> = BTreeMap::new();
        for (at, it) in all.iter().enumerate() {
            let id = &self.model.element(it.place.0).id;
            let execution = it.row.execution_id.as_deref().unwrap_or_default();
            let mut active =
                self.nodes_of(it.row.execution_id.as_ref()).iter().map(|at| &self.nodes[*at]);
            let active = active
                .find(|node| (node.index, node.is_body) == it.container && !node.is_dissolved);
            let parent_key = match (active, owners.get(execution).copied()) {
                (Some(node), _) => node.out.key.clone(),
                (None, Some(owner)) => all[owner].row.id.clone(),
                (None, None) => {
                    let open = scopes.entry(it.container).or_default();
                    let owner = open.pop_front().ok_or_else(|| unmatched("a compensation", id))?;
                    if !open.is_empty() {
                        self.notes.derive("compensated scopes", id);
                    }
                    owners.insert(execution, owner);
                    entries[owner].variables =
                        document(&detached.remove(execution).unwrap_or_default())?;
                    all[owner].row.id.clone()
                }
            };
            let entry = &mut entries[at];
            (entry.element_id, entry.key) = (id.to_string(), it.row.id.clone());
            entry.parent_key = parent_key;
        }
        let mut kept = Vec::new();
        for (it, entry) in all.iter().zip(entries) {
            if it.is_one_of_many {
                let id = &entry.element_id;
                self.warn(format!(
                    "the handler of '{id}' will run once, not for each of its instances"
                ));
            } else {
                // Children have higher indexes than their parents.
                kept.push(((it.row.created_date, Reverse(it.place.0), it.place.1), entry));
            }
        }
        kept.sort_by_key(|it| it.0);
        Ok(kept.into_iter().map(|it| it.1).collect())
    }
}
