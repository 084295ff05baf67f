//! Inclusive joins: the gateway waits until no other token of its scope can reach it.

use std::collections::BTreeSet;

use skep_bpmn::Process;
use skep_bpmn::model::{ElementIndex, ElementKind, FlowIndex};
use skep_protocol::Key;

use super::parallel_join::has_all_tokens;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::navigation::leading_to;
use crate::state::State;
use crate::state::step::Step;

impl Context<'_> {
    /// A token of a scope has moved, which may enable one of its inclusive joins.
    pub(crate) fn queue_join_check(&mut self, process: &Process, scope_key: Key) {
        let step = Step::CheckJoins { scope_key };
        if process.has_inclusive_joins && self.steps.back().is_none_or(|queued| queued.step != step)
        {
            self.step(step);
        }
    }

    /// Activates the inclusive gateways that no other token can reach.
    pub(super) fn check_joins(&mut self, scope_key: Key) {
        let Ok(scope) = self.current(scope_key) else { return };
        let waiting = waiting_tokens(&self.state, scope_key);
        let gateways: BTreeSet<&String> = waiting.iter().map(|(gateway, _)| gateway).collect();
        for gateway in gateways {
            let Some((index, element)) = scope.definition.process.find(gateway) else { continue };
            if !matches!(element.kind, ElementKind::InclusiveGateway(_)) {
                continue;
            }
            // An earlier join may have changed the scope.
            let Ok(scope) = self.current(scope_key) else { return };
            if !scope.instance.runs() {
                return;
            }
            if let Some(tokens) = tokens_of_inclusive_join(&self.state, &scope, index) {
                self.enter_with(&scope, index, tokens, None);
            }
        }
    }
}

fn count_waiting(state: &State, scope_key: Key) -> u32 {
    let mut all = 0;
    state.each_waiting(scope_key, |_, _, count| all += count);
    all
}

fn any_child_is_at(state: &State, scope: &Current, places: &BTreeSet<ElementIndex>) -> bool {
    let process = &scope.definition.process;
    state.has_child(scope.key, |id| process.find(id).is_some_and(|(at, _)| places.contains(&at)))
}

/// How many tokens an inclusive gateway takes now; none while another one can still come to a flow that has none.
pub(super) fn tokens_of_inclusive_join(
    state: &State,
    scope: &Current,
    gateway: ElementIndex,
) -> Option<u32> {
    let process = &scope.definition.process;
    let element = process.element(gateway);
    let waiting = waiting_tokens(state, scope.key);
    let here = |flow: &FlowIndex| {
        let id = process.flow(*flow).map(|flow| &flow.id);
        waiting.iter().any(|(at, flow)| **at == *element.id && id.is_some_and(|id| **id == **flow))
    };
    let (there, missing): (Vec<FlowIndex>, Vec<FlowIndex>) =
        element.incoming.iter().partition(|flow| here(flow));
    let tokens = u32::try_from(there.len()).unwrap_or(u32::MAX);
    if tokens == 0 {
        return None;
    }
    if missing.is_empty() {
        return Some(tokens);
    }
    let at_joins: u32 = count_waiting(state, scope.key);
    if scope.instance.flows_active > at_joins {
        // One is between two elements; there is another look when it has come to the next.
        return None;
    }
    let elsewhere = || {
        let found = waiting.iter().filter_map(|(at, _)| process.find(at));
        found.filter(|(at, _)| *at != gateway)
    };
    if elsewhere().any(|(_, other)| has_all_tokens(state, &scope.definition, other, scope.key)) {
        // So is one before a gateway that waits for nothing.
        return None;
    }
    // BPMN 2.0: a token that can also reach a flow that has a token belongs to a later activation.
    let before = &leading_to(process, gateway, &missing) - &leading_to(process, gateway, &there);
    // A token at a parallel gateway goes on only with others, which are looked at themselves. One at another inclusive
    // gateway may go on by itself.
    let may_come = elsewhere().any(|(at, other)| {
        matches!(other.kind, ElementKind::InclusiveGateway(_)) && before.contains(&at)
    });
    (!may_come && !any_child_is_at(state, scope, &before)).then_some(tokens)
}

/// (gateway, flow) of all tokens that wait at joins of a scope.
fn waiting_tokens(state: &State, scope_key: Key) -> Vec<(String, String)> {
    let mut waiting = Vec::new();
    state.each_waiting(scope_key, |gateway, flow, _| {
        waiting.push((gateway.to_owned(), flow.to_owned()));
    });
    waiting
}
