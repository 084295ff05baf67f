//! MULTI_INSTANCE.

use bytes::Bytes;
use skep_feel::msgpack;
use skep_protocol::{Key, MultiInstanceIntent, MultiInstanceRecord};

use crate::limits::MULTI_INSTANCE_CHUNK;
use crate::state::{MultiInstance, Outputs, Rows, State};

pub(crate) fn apply(state: &mut State, intent: MultiInstanceIntent, value: &MultiInstanceRecord) {
    let body = value.element_instance_key;
    match intent {
        MultiInstanceIntent::InputCollectionEvaluated => {
            let row = MultiInstance { instances: value.instances, completed: 0 };
            state.multi_instances.insert_new(body, row);
            for (chunk, items) in (0..).zip(chunks(&value.input_collection)) {
                state.multi_instance_items.insert_new((body, chunk), items);
            }
            // Each instance takes one of these.
            state
                .element_instances
                .update(&body, |instance| instance.flows_active += value.instances);
        }
        MultiInstanceIntent::OutputCollected => {
            let id = (body, chunk_of(value.loop_counter));
            let mut row = state.multi_instance_outputs.get(&id).unwrap_or_default();
            row.put(value.loop_counter, value.output.clone());
            state.multi_instance_outputs.insert(id, row);
        }
        MultiInstanceIntent::ConditionFulfilled => super::process_instance::interrupt(state, body),
        MultiInstanceIntent::Imported => {
            state.multi_instances.update(&body, |row| row.completed = value.completed);
            state.element_instances.update(&body, |instance| {
                let left = instance.flows_active.checked_sub(value.ended);
                instance.flows_active = left.expect("no more instances have ended than there are");
            });
            import_outputs(state, body, &value.output);
        }
    }
}

/// Stores an output collection. Null is what an instance without an output has.
fn import_outputs(state: &mut State, body: Key, list: &Bytes) {
    for (chunk, values) in (0..).zip(chunks(list)) {
        let (mut row, mut at) = (Outputs::default(), 0);
        let mut loop_counter = chunk * MULTI_INSTANCE_CHUNK;
        while at < values.len() {
            let end = msgpack::skip(&values, at).expect("a chunk has whole values");
            loop_counter += 1;
            if !matches!(msgpack::head(&values, at), Ok((msgpack::Head::Null, _))) {
                row.put(loop_counter, values.slice(at..end));
            }
            at = end;
        }
        if row != Outputs::default() {
            state.multi_instance_outputs.insert((body, chunk), row);
        }
    }
}

/// The chunk that an instance belongs to.
pub(crate) fn chunk_of(loop_counter: u32) -> u32 {
    loop_counter.saturating_sub(1) / MULTI_INSTANCE_CHUNK
}

/// The items of a list, some in a row each.
fn chunks(list: &Bytes) -> Vec<Bytes> {
    let mut chunks = Vec::new();
    let Ok((msgpack::Head::Array(count), mut at)) = msgpack::head(list, 0) else { return chunks };
    let mut start = at;
    for item in 1..=count {
        at = msgpack::skip(list, at).expect("a list that was evaluated is whole");
        if item == count || item.is_multiple_of(MULTI_INSTANCE_CHUNK as usize) {
            chunks.push(list.slice(start..at));
            start = at;
        }
    }
    chunks
}

/// The body of a multi-instance activity has ended.
pub(super) fn remove(state: &mut State, body: Key) {
    if !state.multi_instances.remove_if_there(&body) {
        return;
    }
    for id in state.multi_instance_items.under(body).keys() {
        state.multi_instance_items.remove(&id);
        state.multi_instance_outputs.remove_if_there(&id);
    }
}
