//! Tokens that wait at joining gateways. They are no element instances, so their scope reports them.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::Key;

use super::lookup::Lookup;
use super::waits::{Wait, WaitKind};

/// Missing flows that the text of a wait names; [`Wait::missing_flow_ids`] has all.
const FLOWS_NAMED: usize = 5;

/// One wait for each gateway of a scope at which tokens wait.
///
/// Official clients reject kinds of waits that their contract lacks, so it is a condition: that of the gateway's activation.
pub(super) fn joins_of(lookup: &mut Lookup<'_>, scope_key: Key, definition_key: Key) -> Vec<Wait> {
    let mut arrived: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    lookup.state.each_waiting(scope_key, |gateway, flow, _| {
        arrived.entry(gateway.to_owned()).or_default().insert(flow.to_owned());
    });
    if arrived.is_empty() {
        return Vec::new();
    }
    let Some(definition) = lookup.definition(definition_key) else { return Vec::new() };
    let process = &definition.process;
    let wait = |(element_id, flows): (String, BTreeSet<String>)| {
        let (_, gateway) = process.find(&element_id)?;
        let incoming = gateway.incoming.iter().filter_map(|flow| process.flow(*flow));
        let missing_flow_ids: Vec<String> =
            incoming.map(|flow| flow.id.to_string()).filter(|id| !flows.contains(id)).collect();
        let name = condition(&missing_flow_ids);
        // With a token on every flow the gateway is about to be activated.
        (!missing_flow_ids.is_empty()).then(|| Wait {
            name,
            element_id,
            missing_flow_ids,
            ..Wait::of(WaitKind::Condition)
        })
    };
    arrived.into_iter().filter_map(wait).collect()
}

fn condition(missing: &[String]) -> String {
    let named: Vec<String> = missing.iter().take(FLOWS_NAMED).map(|id| format!("'{id}'")).collect();
    match (named.join(", "), missing.len()) {
        (named, 1) => format!("a token on sequence flow {named}"),
        (named, ..=FLOWS_NAMED) => format!("tokens on sequence flows {named}"),
        (named, all) => format!("tokens on sequence flows {named} and {} more", all - FLOWS_NAMED),
    }
}
