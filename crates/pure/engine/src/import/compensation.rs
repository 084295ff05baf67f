//! Completed activities that can be compensated, and those whose handlers are running.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::model::{ElementKind, EventDefinition};
use skep_protocol::hierarchy::{Compensation, ElementState, StepKind};
use skep_protocol::{CompensationSubscriptionIntent, CompensationSubscriptionRecord, Key, Payload};

use super::place::{Place, Role, is_handler};
use super::plan::Node;
use super::{Checked, Installer};
use crate::limits::SCOPE_DEPTH_MAX;
use crate::state::Compensations;

/// An active or completed scope.
#[derive(Clone, Copy)]
struct Scope {
    key: Key,
    place: Place,
    depth: usize,
}

fn awaits_handlers(node: &Node<'_>) -> bool {
    let throws = matches!(
        node.element().kind,
        ElementKind::IntermediateThrowEvent(EventDefinition::Compensation { .. })
            | ElementKind::EndEvent(EventDefinition::Compensation { .. })
    );
    throws && node.is(ElementState::Activated)
}

impl Installer<'_, '_> {
    /// Installs those of a process instance, and checks a throw event against them: it comes after its process instance.
    pub(super) fn install_compensations(&mut self, node: &Node<'_>) -> Checked {
        if awaits_handlers(node) && !node.has_step(StepKind::Complete) {
            let instance = self.key(self.plan.node(node.instance));
            let thrown = Compensations::ThrownBy(self.key(node));
            if self.context.state.compensations(instance, thrown, 1).is_empty() {
                return Err(node.invalid("waits for compensation, but no handler runs for it"));
            }
        }
        let Some(process) = &node.given.process else { return Ok(()) };
        if process.compensations.is_empty() {
            return Ok(());
        }
        if !node.definition.process.has_compensation {
            return Err(node.invalid("has compensations, but its model has none"));
        }
        // A completed activity has no key here, so that of its subscription stands for it.
        let entries: Vec<(&Compensation, Key)> =
            process.compensations.iter().map(|it| (it, self.context.next_key())).collect();
        let (mut completed, mut handlers) = (BTreeMap::new(), BTreeSet::new());
        let mut records = Vec::with_capacity(entries.len());
        for (entry, key) in entries.into_iter().rev() {
            node.variables(&entry.variables)?;
            let mut record = CompensationSubscriptionRecord {
                process_instance_key: self.key(node),
                process_definition_key: node.definition.key,
                compensable_activity_id: entry.element_id.clone(),
                compensable_activity_instance_key: key,
                variables: entry.variables.clone(),
                tenant_id: node.definition.tenant_id.clone(),
                ..CompensationSubscriptionRecord::default()
            };
            if entry.handler_key.is_empty() && entry.throw_event_key.is_empty() {
                let scope = self.describe_open(node, entry, &completed, &mut record)?;
                let is_new = entry.key.is_empty()
                    || self.plan.find(&entry.key).is_none()
                        && completed.insert(entry.key.as_str(), scope).is_none();
                if !is_new {
                    return Err(node.invalid(format!("has the key '{}' twice", entry.key)));
                }
            } else if handlers.insert(&entry.handler_key) {
                self.describe_running(node, entry, &mut record)?;
            } else {
                let reason =
                    format!("has two compensations by the handler '{}'", entry.handler_key);
                return Err(node.invalid(reason));
            }
            records.push((key, record));
        }
        for (key, record) in records.into_iter().rev() {
            let intent = CompensationSubscriptionIntent::Created;
            self.context.event(key, Payload::CompensationSubscription(intent, record));
        }
        Ok(())
    }

    /// Completes the record of an activity that has not been compensated. Returns it as the scope of earlier entries.
    fn describe_open(
        &self,
        instance: &Node<'_>,
        entry: &Compensation,
        completed: &BTreeMap<&str, Scope>,
        record: &mut CompensationSubscriptionRecord,
    ) -> Checked<Scope> {
        let (process, id) = (&instance.definition.process, &entry.element_id);
        let wrong =
            |reason: &str| instance.invalid(format!("can compensate '{id}', which {reason}"));
        let active = self.plan.find(&entry.parent_key).filter(|it| it.instance == instance.at);
        let active = active.map(|it| Scope { key: self.key(it), place: it.place, depth: it.depth });
        let Some(parent) = active.or_else(|| completed.get(entry.parent_key.as_str()).copied())
        else {
            return Err(wrong(
                "has a parent that is neither an element of this process instance nor a later compensation",
            ));
        };
        let place = parent.place.child(process, id).map_err(|reason| wrong(&reason))?;
        let element = process.element(place.index);
        let is_whole = matches!(place.role, Role::Plain | Role::Body);
        let handler = element.compensation_handler.filter(|_| is_whole);
        if handler.is_none() && element.kind.scope().is_none() {
            return Err(wrong("has no compensation handler, and is no scope"));
        }
        if parent.depth + 1 >= SCOPE_DEPTH_MAX {
            return Err(wrong("is nested too deeply"));
        }
        record.compensable_activity_scope_key = parent.key;
        record.compensation_handler_id =
            handler.map(|it| process.element(it).id.to_string()).unwrap_or_default();
        Ok(Scope { key: record.compensable_activity_instance_key, place, depth: parent.depth + 1 })
    }

    /// Completes the record of an activity whose handler is active. A handler follows its throw event, so that they cannot
    /// wait for each other.
    fn describe_running(
        &self,
        instance: &Node<'_>,
        entry: &Compensation,
        record: &mut CompensationSubscriptionRecord,
    ) -> Checked {
        let (plan, process) = (self.plan, &instance.definition.process);
        let find = |key: &str| plan.find(key).filter(|it| it.instance == instance.at);
        let thrown = find(&entry.throw_event_key).filter(|it| awaits_handlers(it));
        let handler = find(&entry.handler_key).filter(|it| {
            matches!(it.place.role, Role::Plain | Role::Body) && is_handler(process, it.place.index)
        });
        let both = thrown.zip(handler).filter(|(thrown, handler)| thrown.at < handler.at);
        let (Some((thrown, handler)), Some(_)) = (both, process.find(&entry.element_id)) else {
            return Err(instance.invalid(format!(
                "compensates '{}', which needs an activated throw event, and after it an instance of a handler",
                entry.element_id
            )));
        };
        record.compensable_activity_scope_key =
            self.key(plan.node(handler.parent.unwrap_or(instance.at)));
        record.compensation_handler_id = handler.element().id.to_string();
        record.compensation_handler_instance_key = self.key(handler);
        record.throw_event_id = thrown.element().id.to_string();
        record.throw_event_instance_key = self.key(thrown);
        Ok(())
    }
}
