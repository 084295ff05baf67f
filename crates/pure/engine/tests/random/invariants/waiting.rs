//! Every active element instance waits for something that the API shows, or has an incident.

use std::collections::BTreeSet;

use skep_engine::Engine;
use skep_engine::read::{
    Order, Reading, Search, StateQuery, StateResult, WaitState, WaitStateField,
};
use skep_protocol::{ElementType, Key, Payload};

use crate::network::Node;

/// What the search of wait states returns, in the order of the element instances; none when it has several pages.
pub(crate) fn wait_states(engine: &mut Engine) -> Option<Vec<WaitState>> {
    let order = [WaitStateField::ElementInstanceKey, WaitStateField::Number];
    let order = order.map(|field| Order { field: field as i32, descending: false }).to_vec();
    let search = Search { order, limit: u32::MAX, ..Search::default() };
    let mut reading = Reading::new(StateQuery::WaitStates(search));
    loop {
        match engine.read(&mut reading, usize::MAX).unwrap() {
            Some(StateResult::WaitStates(page)) => return (!page.more).then_some(page.rows),
            other => assert!(other.is_none(), "the finding of another question"),
        }
    }
}

/// Checks a partition, unless it has slices of work left.
pub(crate) fn check(node: &mut Node) {
    let history = &node.history;
    if !history.batches.is_empty() {
        return;
    }
    let Some(waits) = wait_states(&mut node.engine) else { return };
    let moves_it_on = |wait: &&WaitState| {
        // A boundary event or event sub-process may never occur, so it does not explain why the element stands.
        !matches!(wait.element_type(), ElementType::BoundaryEvent | ElementType::StartEvent)
    };
    let mut explained: BTreeSet<Key> =
        waits.iter().filter(moves_it_on).map(|wait| wait.element_instance_key).collect();
    explained.extend(history.incidents.values().map(|incident| incident.element_instance_key));
    let elements = history.elements.values();
    explained.extend(elements.map(|element| element.record.parent_element_instance_key));
    for (key, element) in &history.elements {
        let record = &element.record;
        assert!(
            explained.contains(key)
                || !element.children.is_empty()
                || history.suspended.contains(&record.process_instance_key)
                // It waits for a client to activate elements in it.
                || record.element_type() == ElementType::AdHocSubProcess
                || awaits_compensation(node, *key),
            "{} {key} is {:?}, waits for nothing and has no incident",
            record.element_id,
            element.life
        );
    }
}

/// Whether a throw event has started a compensation handler that is still active.
fn awaits_compensation(node: &Node, throw_event_key: Key) -> bool {
    node.log.iter().any(|record| match &record.payload {
        Payload::CompensationSubscription(_, value) => {
            value.throw_event_instance_key == throw_event_key
                && node.history.elements.contains_key(&value.compensation_handler_instance_key)
        }
        _ => false,
    })
}
