//! The progress of multi-instance bodies.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use skep_bpmn::model::MultiInstance as Marker;
use skep_feel::msgpack::{self, Head};
use skep_feel::{List, Value};
use skep_protocol::hierarchy::{MultiInstance, StepKind};
use skep_protocol::{MultiInstanceIntent, MultiInstanceRecord, Payload};

use super::plan::Node;
use super::{Checked, Installer};
use crate::limits::TOKENS_MAX;
use crate::model::expression;
use crate::state::step::Step;
use crate::value::document::{self, DEPTH_MAX};

/// The length of a well-formed list.
fn length(list: &[u8]) -> Option<u32> {
    let Ok((Head::Array(count), mut at)) = msgpack::head(list, 0) else { return None };
    for _ in 0..count {
        at = msgpack::skip_within(list, at, DEPTH_MAX).ok()?;
    }
    u32::try_from(count).ok().filter(|_| at == list.len())
}

impl Installer<'_, '_> {
    /// Writes the input collection of an activated body, and how far it is. Its iterations follow.
    pub(super) fn install_progress(&mut self, node: &Node<'_>) -> Checked {
        let (plan, key) = (self.plan, self.key(node));
        let Some(marker) = node.element().multi_instance.as_deref() else { return Ok(()) };
        let given = node.given.multi_instance.clone().unwrap_or_default();
        let counters: BTreeSet<u32> =
            node.children.iter().map(|at| plan.node(*at).loop_counter).collect();
        if counters.len() < node.children.len() {
            return Err(node.invalid("has two instances with the same loop counter"));
        }
        let highest = counters.last().copied().unwrap_or_default();
        let started = given.started.or((marker.sequential && highest > 0).then_some(highest));
        let items = match &given.items {
            Some(items) => items.clone(),
            None => self.derive_items(node, marker, given.count, started)?,
        };
        let count = length(&items).ok_or_else(|| node.invalid("has items that are no list"))?;
        let (started, active) = (started.unwrap_or(count), node.children.len() as u32);
        let ended = started.saturating_sub(active);
        let completed = given.completed.unwrap_or(ended);
        if given.count.is_some_and(|it| it != count)
            || started > count
            || highest > started
            || completed > ended
        {
            return Err(node.invalid(format!(
                "has multi-instance numbers that contradict each other: {count} items, {started} started, \
                 {completed} completed, {active} active, and the highest loop counter {highest}"
            )));
        }
        if started < count && (!marker.sequential || active == 0) {
            self.implied_steps.push(Step::NextInstance { key, loop_counter: started + 1 });
        } else if active == 0 && !node.has_step(StepKind::Complete) {
            return Err(node.invalid(
                "has no active instance, and no item is left. The source may have changed while it was read",
            ));
        }
        let output = self.outputs(node, marker, &given, (count, completed))?;
        let record = MultiInstanceRecord {
            element_instance_key: key,
            process_instance_key: self.key(plan.node(node.instance)),
            tenant_id: node.definition.tenant_id.clone(),
            ..MultiInstanceRecord::default()
        };
        let evaluated =
            MultiInstanceRecord { input_collection: items, instances: count, ..record.clone() };
        let intent = MultiInstanceIntent::InputCollectionEvaluated;
        self.context.event(key, Payload::MultiInstance(intent, evaluated));
        let progress = MultiInstanceRecord { output, ended, completed, ..record };
        self.context.event(key, Payload::MultiInstance(MultiInstanceIntent::Imported, progress));
        Ok(())
    }

    /// Evaluates the input collection again. If that has changed and no item is left, those of the active instances suffice.
    fn derive_items(
        &mut self,
        node: &Node<'_>,
        marker: &Marker,
        count: Option<u32>,
        started: Option<u32>,
    ) -> Checked<Bytes> {
        self.note_derived("input collection", &node.element().id);
        let evaluated = self.context.feel().list(&marker.input_collection, self.key(node));
        let is_all_started = |count: &u32| started.is_none_or(|it| it == *count);
        // Items that have not started look like those that were added to the variable later.
        if let (Ok(list), None, Some(started)) = (&evaluated, count, started)
            && !marker.sequential
            && list.len() != started as usize
        {
            return Err(node.invalid(format!(
                "has started {started} parallel instances, but its input collection has {} items now. It was \
                 stopped while it started them, or the collection has changed. Let it run on in the source and \
                 read it while it is not suspended, or state its count",
                list.len()
            )));
        }
        if let (Ok(list), None, true) = (&evaluated, count, marker.sequential) {
            self.check_active_item(node, marker, list)?;
        }
        let count = match (evaluated, count) {
            (Ok(list), count) if count.is_none_or(|it| it as usize == list.len()) => {
                return Ok(expression::encode(&Value::List(list)));
            }
            (_, Some(count)) if is_all_started(&count) && count <= TOKENS_MAX => count,
            (Err(problem), _) => return Err(node.underivable("its items", &problem)),
            (Ok(_), _) => {
                let reason = "lacks its items, and its input collection has another length now";
                return Err(node.invalid(reason));
            }
        };
        let mut active = BTreeMap::new();
        for child in node.children.iter().map(|at| self.plan.node(*at)) {
            let mut entries = document::entries(&child.given.variables).into_iter().flatten();
            let item =
                entries.find(|(name, _)| marker.input_element.as_deref() == Some(name.as_str()));
            active.extend(item.map(|(_, item)| (child.loop_counter, item)));
        }
        let mut list = Vec::new();
        msgpack::write_array(count as usize, &mut list);
        for loop_counter in 1..=count {
            match active.get(&loop_counter) {
                Some(item) => list.extend_from_slice(item),
                None => msgpack::write_null(&mut list),
            }
        }
        Ok(list.into())
    }

    /// A collection that lacks the active item at its loop counter is not the one that the body has started with.
    fn check_active_item(&self, node: &Node<'_>, marker: &Marker, list: &List) -> Checked {
        let Some(name) = marker.input_element.as_deref() else { return Ok(()) };
        let mut targets = node.element().inputs.iter().filter_map(|input| input.target.first());
        if targets.any(|target| **target == *name) {
            return Ok(());
        }
        for child in node.children.iter().map(|at| self.plan.node(*at)) {
            let mut entries = document::entries(&child.given.variables).into_iter().flatten();
            let Some((_, item)) = entries.find(|(other, _)| other.as_str() == name) else {
                continue;
            };
            let listed = list.get(child.loop_counter.saturating_sub(1) as usize);
            // A value has several encodings.
            let is_same = listed.map(|it| expression::encode(&it)).is_some_and(|listed| {
                listed == item
                    || Value::from_msgpack(&listed).ok() == Value::from_msgpack(&item).ok()
            });
            if !is_same {
                return Err(node.invalid(format!(
                    "has an active instance whose '{name}' is not item {} of its input collection, so one of them \
                     has changed and the remaining items are unknown. Restore the variable or let the activity \
                     end in the source, or state its items",
                    child.loop_counter
                )));
            }
        }
        Ok(())
    }

    /// The output collection so far; empty if there is none.
    fn outputs(
        &mut self,
        node: &Node<'_>,
        marker: &Marker,
        given: &MultiInstance,
        (count, completed): (u32, u32),
    ) -> Checked<Bytes> {
        let outputs = match (&marker.output, &given.outputs) {
            (None, Some(_)) => {
                return Err(node.invalid("has outputs, but the model has no output collection"));
            }
            (Some(_), Some(outputs)) => outputs.clone(),
            (Some(output), None) if completed > 0 => {
                self.note_derived("output collection", &node.element().id);
                let variable = self.context.state.variable(self.key(node), &output.collection);
                variable.map(|it| it.value).ok_or_else(|| {
                    node.invalid(format!(
                        "has completed instances, but neither outputs nor the local variable '{}'",
                        output.collection
                    ))
                })?
            }
            (_, None) => return Ok(Bytes::new()),
        };
        if length(&outputs).is_none_or(|length| length > count) {
            return Err(node.invalid(format!("has outputs that are no list of at most {count}")));
        }
        Ok(outputs)
    }

    /// Adds the loop counter, the input element and the output element of an iteration that lacks them.
    pub(super) fn add_iteration_variables(&mut self, node: &Node<'_>) {
        let (Some(marker), Some(body)) = (node.element().multi_instance.as_deref(), node.parent)
        else {
            return;
        };
        let (key, body_key) = (self.key(node), self.key(self.plan.node(body)));
        let mut missing = self.context.instance_variables(body_key, marker, node.loop_counter);
        missing.retain(|(name, _)| self.context.state.variable(key, name).is_none());
        for (name, _) in &missing {
            self.note_derived(&format!("variable '{name}'"), &node.element().id);
        }
        self.context.set_local_all(key, missing);
    }
}
