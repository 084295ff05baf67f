//! Multi-instance activities. The body is the scope of the inner instances: it evaluates the input collection once,
//! activates one instance per item, sequentially or in parallel, and collects their outputs. Boundary events belong to
//! the body; mappings and listeners belong to the instances.
//!
//! Instances that have not begun are tokens of the body, so that it completes when none is left.

use std::ops::Range;

use bytes::Bytes;
use skep_bpmn::model::{Element, Listening, Mapping, MultiInstance, Value as Source};
use skep_feel::{Expression, Value, Variables, msgpack};
use skep_protocol::{
    ErrorType, Key, MultiInstanceIntent, MultiInstanceRecord, Payload, ProcessInstanceIntent,
};

use crate::apply::chunk_of;
use crate::context::Context;
use crate::limits::{
    MULTI_INSTANCE_CHUNK, MULTI_INSTANCE_COALESCED_BYTES, MULTI_INSTANCE_LAGGING_BYTES,
    MULTI_INSTANCE_PUBLISHED_MAX,
};
use crate::model::current::Current;
use crate::model::expression::{self, ScopeVariables};
use crate::model::problem::{Outcome, Problem};
use crate::state::Rows;
use crate::state::step::Step;

/// The variable that holds an inner instance's 1-based index.
pub(crate) const LOOP_COUNTER: &str = "loopCounter";

fn marker(current: &Current) -> Outcome<&MultiInstance> {
    let marker = current.element().multi_instance.as_deref();
    marker.ok_or_else(|| Problem::internal("the activity no longer has a multi-instance marker"))
}

fn record(body: &Current) -> MultiInstanceRecord {
    MultiInstanceRecord {
        element_instance_key: body.key,
        process_instance_key: body.instance.record.process_instance_key,
        tenant_id: body.instance.record.tenant_id.clone(),
        ..MultiInstanceRecord::default()
    }
}

impl Context<'_> {
    /// Goes on with a body whose first listeners are done.
    pub(super) fn begin_body(&mut self, body: &Current, listener: u32) -> Outcome {
        if self.listen(body, Listening::BeforeAll, listener)? {
            return Ok(());
        }
        let expression = &marker(body)?.input_collection;
        let items = self.feel().list(expression, body.key)?;
        let instances = u32::try_from(items.len()).unwrap_or(u32::MAX);
        self.subscribe(body, &[])?;
        self.write(body, ProcessInstanceIntent::ElementActivated);
        let input_collection = expression::encode(&Value::List(items));
        let value = MultiInstanceRecord { input_collection, instances, ..record(body) };
        let payload = Payload::MultiInstance(MultiInstanceIntent::InputCollectionEvaluated, value);
        self.event(body.key, payload);
        self.publish_outputs(body.key, marker(body)?);
        self.step(if instances == 0 {
            Step::Complete { key: body.key, variables: Bytes::new() }
        } else {
            Step::NextInstance { key: body.key, loop_counter: 1 }
        });
        Ok(())
    }

    /// Activates an inner instance. The next ones follow immediately, unless the activity is sequential.
    pub(super) fn next_instance(&mut self, body_key: Key, loop_counter: u32) {
        let Ok(body) = self.current(body_key) else { return };
        let (Some(row), Ok(marker)) = (self.state.multi_instances.get(&body_key), marker(&body))
        else {
            return;
        };
        if !body.instance.runs() || loop_counter > row.instances {
            return;
        }
        if !self
            .admits(&body, body.element(), || Step::NextInstance { key: body_key, loop_counter })
        {
            return;
        }
        let around = (body_key, &*body.instance.record);
        let key = self.write_activating(&body.definition, body.index, around, 1, loop_counter);
        self.set_local_all(key, self.instance_variables(body_key, marker, loop_counter));
        let path = self.path;
        self.path.enter();
        self.attempt(key, |context| context.activate(key, false));
        self.path = path;
        if !marker.sequential && loop_counter < row.instances {
            self.step(Step::NextInstance { key: body_key, loop_counter: loop_counter + 1 });
        }
    }

    /// The local variables with which an instance begins.
    pub(crate) fn instance_variables(
        &self,
        body_key: Key,
        marker: &MultiInstance,
        loop_counter: u32,
    ) -> Vec<(String, Bytes)> {
        let mut counter = Vec::new();
        msgpack::write_unsigned(u64::from(loop_counter), &mut counter);
        let mut variables = Vec::new();
        if let Some(name) = &marker.input_element {
            let item = self.item_of(body_key, loop_counter).unwrap_or_default();
            variables.push((name.to_string(), item));
        }
        variables.push((LOOP_COUNTER.to_owned(), counter.into()));
        variables.extend(result_name(marker).map(|name| (name.to_owned(), null())));
        variables
    }

    /// Before input mappings that replaced the item or the loop counter are applied again, resets all their targets to
    /// what they read the first time. `false`: they replace neither.
    pub(super) fn restore_item(&mut self, current: &Current) -> bool {
        let Ok(marker) = marker(current) else { return false };
        let targets = || current.element().inputs.iter().filter_map(|input| input.target.first());
        let is_given =
            |name| marker.input_element.as_ref() == Some(name) || **name == *LOOP_COUNTER;
        if !targets().any(is_given) {
            return false;
        }
        let body_key = current.flow_scope_key();
        let given = self.instance_variables(body_key, marker, current.instance.record.loop_counter);
        let outside = ScopeVariables::new(&self.state, body_key);
        let first_read = |name: &str| match given.iter().find(|(other, _)| other == name) {
            Some((_, value)) => value.clone(),
            None => outside.stored(name).unwrap_or_else(null),
        };
        let restored = targets().map(|name| (name.to_string(), first_read(name))).collect();
        self.set_local_all(current.key, restored);
        true
    }

    /// Writes the outputs so far to the output collection, a local variable of the body. Nothing that others write there
    /// reaches the result.
    fn publish_outputs(&mut self, body_key: Key, marker: &MultiInstance) {
        let Some(output) = &marker.output else { return };
        let row = self.state.multi_instances.get(&body_key).unwrap_or_default();
        let published_bytes =
            || self.state.variable(body_key, &output.collection).map_or(0, |it| it.value.len());
        // Parallel instances cannot rely on each other's results, so a large list may lag behind them.
        let lags = || {
            let results = row.completed + 1;
            !marker.sequential
                && marker.completion_condition.is_none()
                && !(results.is_power_of_two() || results == row.instances)
                && published_bytes() >= MULTI_INSTANCE_LAGGING_BYTES
        };
        if self.stale_outputs.contains(&body_key)
            || !marker.is_output_read
                && (row.instances > MULTI_INSTANCE_PUBLISHED_MAX
                    || self.budget.omits_copies
                    || lags())
        {
            return;
        }
        if marker.is_output_read || published_bytes() < MULTI_INSTANCE_COALESCED_BYTES {
            let outputs = self.outputs_of(body_key, row.instances);
            self.set_local_all(body_key, vec![(output.collection.to_string(), outputs)]);
        } else {
            self.stale_outputs.insert(body_key);
        }
    }

    /// Writes the output collections that were put off: before the command or a body ends, and before a called process or
    /// decision sees them.
    pub(crate) fn flush_outputs(&mut self) {
        while let Some(key) = self.stale_outputs.pop_first() {
            if let (Ok(body), Some(row)) = (self.current(key), self.state.multi_instances.get(&key))
                && let Ok(MultiInstance { output: Some(output), .. }) = marker(&body)
            {
                let outputs = self.outputs_of(key, row.instances);
                self.set_local_all(key, vec![(output.collection.to_string(), outputs)]);
            }
        }
    }

    /// Brings a lagging output collection up to date before its body is terminated, so that the history has all results.
    pub(super) fn publish_last_outputs(&mut self, body: &Current) {
        if let Ok(MultiInstance { output: Some(output), .. }) = marker(body)
            && !self.budget.omits_copies
            && self.state.multi_instances.read(&body.key, |it| it.completed > 0) == Some(true)
            && self.state.variable(body.key, &output.collection).is_some()
        {
            self.stale_outputs.insert(body.key);
            self.flush_outputs();
        }
    }

    fn item_of(&self, body_key: Key, loop_counter: u32) -> Option<Bytes> {
        let chunk = self.state.multi_instance_items.get(&(body_key, chunk_of(loop_counter)))?;
        let (next_body, next_counter, offset) = self.next_item.get();
        let known = ((next_body, next_counter) == (body_key, loop_counter)).then_some(offset);
        let item = item_range(&chunk, (loop_counter - 1) % MULTI_INSTANCE_CHUNK, known)?;
        self.next_item.set((body_key, loop_counter.saturating_add(1), item.end));
        Some(chunk.slice(item))
    }

    /// Collects an instance's output element before it completes. Returns whether the completion condition holds.
    pub(super) fn collect_output(&mut self, current: &Current, element: &Element) -> Outcome<bool> {
        let Some(marker) = element.multi_instance.as_deref() else { return Ok(false) };
        let body_key = current.flow_scope_key();
        if let Some(output) = &marker.output {
            let value =
                self.feel().evaluate(&output.element, current.key, ErrorType::ExtractValueError)?;
            let value = MultiInstanceRecord {
                element_instance_key: body_key,
                process_instance_key: current.instance.record.process_instance_key,
                loop_counter: current.instance.record.loop_counter,
                output: expression::encode(&value),
                tenant_id: current.instance.record.tenant_id.clone(),
                ..MultiInstanceRecord::default()
            };
            let payload = Payload::MultiInstance(MultiInstanceIntent::OutputCollected, value);
            self.event(body_key, payload);
            self.publish_outputs(body_key, marker);
        }
        match &marker.completion_condition {
            Some(condition) => self.is_enough(current, marker, condition),
            None => Ok(false),
        }
    }

    /// Evaluates the completion condition, counting this instance as ended.
    fn is_enough(
        &self,
        current: &Current,
        marker: &MultiInstance,
        condition: &Expression,
    ) -> Outcome<bool> {
        let body_key = current.flow_scope_key();
        let row = self.state.multi_instances.get(&body_key).unwrap_or_default();
        let (children, waiting) = self
            .state
            .element_instances
            .read(&body_key, |body| (body.children_active, body.flows_active))
            .unwrap_or_default();
        let (active, completed) = (children.saturating_sub(1), row.completed + 1);
        let ended = row.instances.saturating_sub(waiting + active);
        // Parallel instances all exist from the start, although they are activated one by one.
        let active = if marker.sequential { active } else { active + waiting };
        let outputs = marker
            .output
            .as_ref()
            .filter(|output| condition.variables().contains(&output.collection));
        let counted = Counted {
            scope: ScopeVariables::new(&self.state, current.key),
            numbers: [
                ("numberOfInstances", row.instances),
                ("numberOfActiveInstances", active),
                ("numberOfCompletedInstances", completed),
                ("numberOfTerminatedInstances", ended.saturating_sub(completed)),
            ],
            outputs: outputs
                .map(|output| (&*output.collection, self.outputs_of(body_key, row.instances))),
        };
        self.feel().boolean_over(condition, &counted, current.key)
    }

    /// The output collection so far, if an output mapping of this instance reads it.
    pub(super) fn outputs_to_map(&self, current: &Current) -> Option<(String, Bytes)> {
        let name = &current.element().multi_instance.as_ref()?.output.as_ref()?.collection;
        let reads = |mapping: &Mapping| matches!(&mapping.source, Source::Expression(source) if source.variables().contains(name));
        if !current.element().outputs.iter().any(reads)
            || self.state.variable(current.key, name).is_some()
        {
            return None;
        }
        let body_key = current.flow_scope_key();
        let instances = self.state.multi_instances.get(&body_key)?.instances;
        Some((name.to_string(), self.outputs_of(body_key, instances)))
    }

    /// The output collection, in input order; null for instances without an output.
    fn outputs_of(&self, body_key: Key, instances: u32) -> Bytes {
        let mut list = Vec::new();
        msgpack::write_array(instances as usize, &mut list);
        let mut written = 0;
        self.state.multi_instance_outputs.under(body_key).for_each(|(_, chunk), row| {
            let before = chunk * MULTI_INSTANCE_CHUNK;
            (written..before).for_each(|_| msgpack::write_null(&mut list));
            let count = instances.saturating_sub(before).min(MULTI_INSTANCE_CHUNK);
            row.append_to(&mut list, before + 1, count);
            self.budget.check_value(list.len());
            written = before + count;
        });
        (written..instances).for_each(|_| msgpack::write_null(&mut list));
        list.into()
    }

    /// An inner instance has ended: its body continues, or terminates the remaining instances.
    pub(super) fn iteration_ended(&mut self, current: &Current, is_enough: bool) {
        let body_key = current.flow_scope_key();
        if is_enough && let Ok(body) = self.current(body_key) {
            let payload =
                Payload::MultiInstance(MultiInstanceIntent::ConditionFulfilled, record(&body));
            self.event(body_key, payload);
            self.terminate_rest(body_key);
        } else {
            self.path_ended(body_key);
        }
    }

    /// Activates the next sequential instance when none is active and some remain. Parallel instances need no such
    /// trigger.
    pub(super) fn next_in_sequence(&mut self, body_key: Key) {
        let Ok(body) = self.current(body_key) else { return };
        let Some(row) = self.state.multi_instances.get(&body_key) else { return };
        if marker(&body).is_ok_and(|marker| marker.sequential) {
            let loop_counter = row.instances.saturating_sub(body.instance.flows_active) + 1;
            self.step(Step::NextInstance { key: body_key, loop_counter });
        }
    }

    /// All instances have ended: their outputs propagate like any result.
    pub(super) fn complete_body(&mut self, body: &Current) -> Outcome {
        self.flush_outputs();
        // A boundary timer may have failed to repeat.
        self.resolve_incident_of(body.key);
        self.write(body, ProcessInstanceIntent::ElementCompleting);
        if let Some(output) = &marker(body)?.output {
            let instances = self.state.multi_instances.get(&body.key).unwrap_or_default().instances;
            let outputs = self.outputs_of(body.key, instances);
            self.merge(body.flow_scope_key(), vec![(output.collection.to_string(), outputs)]);
        }
        self.close_waits(body.key);
        self.note_compensable(body, body.element());
        self.write(body, ProcessInstanceIntent::ElementCompleted);
        self.compensated(body);
        self.leave(body);
        Ok(())
    }
}

/// Where the item with this index lies in its chunk, given the end of the item before it if that is known.
fn item_range(chunk: &[u8], index: u32, previous_end: Option<usize>) -> Option<Range<usize>> {
    // The item before the first one is in another chunk.
    let start = match previous_end.filter(|_| index > 0) {
        Some(start) => start,
        None => (0..index).try_fold(0, |at, _| msgpack::skip(chunk, at)).ok()?,
    };
    Some(start..msgpack::skip(chunk, start).ok()?)
}

/// The variable that the output element is, or is a path into: it is there from the start, so that results of the instances do not
/// overwrite each other outside.
fn result_name(marker: &MultiInstance) -> Option<&str> {
    let element = &marker.output.as_ref()?.element;
    let [name] = element.variables() else { return None };
    let is_taken = **name == *LOOP_COUNTER || marker.input_element.as_ref() == Some(name);
    (element.is_path() && !is_taken).then_some(&**name)
}

/// The name of the output collection, unless a variable of each instance hides it.
pub(super) fn visible_collection(marker: &MultiInstance) -> Option<&str> {
    let name = Some(&*marker.output.as_ref()?.collection);
    name.filter(|_| name != result_name(marker) && name != marker.input_element.as_deref())
}

fn null() -> Bytes {
    Bytes::from_static(b"\xc0")
}

/// An inner instance's variables, plus the instance counts of its body.
struct Counted<'a> {
    scope: ScopeVariables<'a>,
    numbers: [(&'static str, u32); 4],
    outputs: Option<(&'a str, Bytes)>,
}

impl Variables for Counted<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        if let Some((_, number)) = self.numbers.iter().find(|(other, _)| *other == name) {
            return Some(Value::from(i64::from(*number)));
        }
        match &self.outputs {
            Some((collection, outputs)) if *collection == name => {
                Value::from_msgpack_shared(outputs.clone()).ok()
            }
            _ => self.scope.get(name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_is_the_same_with_and_without_the_end_of_the_previous_one() {
        let (chunk, mut previous_end) = (b"\x01\x92\xa1a\xc0\xa2bc", 99);
        for (index, expected) in (0..).zip([0..1, 1..5, 5..8]) {
            assert_eq!(item_range(chunk, index, None), Some(expected.clone()));
            assert_eq!(item_range(chunk, index, Some(previous_end)), Some(expected.clone()));
            previous_end = expected.end;
        }
        assert_eq!(item_range(chunk, 3, Some(previous_end)), None);
        assert_eq!(null(), expression::encode(&Value::Null));
    }
}
