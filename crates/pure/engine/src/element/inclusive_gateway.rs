//! Inclusive gateway: takes each flow whose condition is true, and waits before it until no other token of its scope
//! can come.

use std::collections::BTreeSet;

use skep_bpmn::Process;
use skep_bpmn::model::{ElementIndex, ElementKind, EventDefinition, ExclusiveGateway, FlowIndex};
use skep_protocol::{Key, ProcessInstanceIntent};

use super::Current;
use crate::context::Context;
use crate::problem::Outcome;
use crate::step::Step;

impl Context<'_> {
    pub(super) fn activate_inclusive_gateway(
        &mut self,
        current: &Current,
        gateway: &ExclusiveGateway,
    ) -> Outcome {
        let flows = self.choose_flows(current, gateway)?;
        self.write(current, ProcessInstanceIntent::ElementActivated);
        self.write(current, ProcessInstanceIntent::ElementCompleting);
        self.write(current, ProcessInstanceIntent::ElementCompleted);
        if flows.is_empty() {
            self.path_ended(current.flow_scope_key());
        }
        for flow in flows {
            self.take_flow(current, flow, None);
        }
        Ok(())
    }

    /// Every flow whose condition is true; the default one when there is none.
    fn choose_flows(
        &self,
        current: &Current,
        gateway: &ExclusiveGateway,
    ) -> Outcome<Vec<FlowIndex>> {
        let process = &current.definition.process;
        let mut chosen = Vec::new();
        let mut conditions = Vec::new();
        for index in &current.element().outgoing {
            let Some(flow) = process.flow(*index) else { continue };
            match &flow.condition {
                Some(condition) if self.evaluate_boolean(condition, current.key)? => {
                    chosen.push(*index);
                }
                Some(condition) => conditions.push(condition),
                None if gateway.default_flow != Some(*index) => chosen.push(*index),
                None => {}
            }
        }
        match gateway.default_flow {
            Some(flow) if chosen.is_empty() => Ok(vec![flow]),
            None if chosen.is_empty() && !conditions.is_empty() => {
                Err(self.no_condition_is_true(current.key, &conditions))
            }
            _ => Ok(chosen),
        }
    }

    /// Something moved in a scope: those that wait before an inclusive gateway may have to wait no more.
    pub(crate) fn look_at_joins(&mut self, process: &Process, scope_key: Key) {
        let step = Step::CheckJoins { scope_key };
        if process.has_inclusive_joins && self.steps.back().is_none_or(|queued| queued.step != step)
        {
            self.step(step);
        }
    }

    /// Lets those go on for whom nobody else can come.
    pub(super) fn check_joins(&mut self, scope_key: Key) {
        let Ok(scope) = self.current(scope_key) else { return };
        let waiting = self.waiting_tokens(scope_key);
        let gateways: BTreeSet<&String> = waiting.iter().map(|(gateway, _)| gateway).collect();
        for gateway in gateways {
            let Some((index, element)) = scope.definition.process.find(gateway) else { continue };
            if !matches!(element.kind, ElementKind::InclusiveGateway(_)) {
                continue;
            }
            // What went on before it may have changed the scope.
            let Ok(scope) = self.current(scope_key) else { return };
            if !scope.instance.runs() {
                return;
            }
            if let Some(tokens) = self.tokens_of_inclusive_join(&scope, index) {
                self.enter_with(&scope, index, tokens, None);
            }
        }
    }

    /// How many tokens an inclusive gateway takes now; none while another one can still come to a flow that has none.
    pub(super) fn tokens_of_inclusive_join(
        &self,
        scope: &Current,
        gateway: ElementIndex,
    ) -> Option<u32> {
        let process = &scope.definition.process;
        let element = process.element(gateway);
        let waiting = self.waiting_tokens(scope.key);
        let here = |flow: &FlowIndex| {
            let id = process.flow(*flow).map(|flow| &flow.id);
            waiting
                .iter()
                .any(|(at, flow)| **at == *element.id && id.is_some_and(|id| **id == **flow))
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
        let at_joins: u32 = self.count_waiting(scope.key);
        if scope.instance.flows_active > at_joins {
            // One is between two elements; there is another look when it has come to the next.
            return None;
        }
        let elsewhere = || {
            let found = waiting.iter().filter_map(|(at, _)| process.find(at));
            found.filter(|(at, _)| *at != gateway)
        };
        if elsewhere().any(|(_, other)| self.has_all_tokens(&scope.definition, other, scope.key)) {
            // So is one before a gateway that waits for nothing.
            return None;
        }
        // BPMN 2.0: a token that can also reach a flow that has a token belongs to a later activation.
        let before =
            &leading_to(process, gateway, &missing) - &leading_to(process, gateway, &there);
        // A token at a parallel gateway goes on only with others, which are looked at themselves. One at another inclusive
        // gateway may go on by itself.
        let may_come = elsewhere().any(|(at, other)| {
            matches!(other.kind, ElementKind::InclusiveGateway(_)) && before.contains(&at)
        });
        (!may_come && !self.any_child_is_at(scope, &before)).then_some(tokens)
    }

    /// (gateway, flow) of all tokens that wait at joins of a scope.
    fn waiting_tokens(&self, scope_key: Key) -> Vec<(String, String)> {
        let mut waiting = Vec::new();
        self.state.each_waiting(scope_key, |gateway, flow, _| {
            waiting.push((gateway.to_owned(), flow.to_owned()));
        });
        waiting
    }

    fn count_waiting(&self, scope_key: Key) -> u32 {
        let mut all = 0;
        self.state.each_waiting(scope_key, |_, _, count| all += count);
        all
    }

    fn any_child_is_at(&self, scope: &Current, places: &BTreeSet<ElementIndex>) -> bool {
        let process = &scope.definition.process;
        self.state
            .has_child(scope.key, |id| process.find(id).is_some_and(|(at, _)| places.contains(&at)))
    }
}

/// All elements from which a token can come to one of these flows without passing the gateway.
pub(crate) fn leading_to(
    process: &Process,
    gateway: ElementIndex,
    flows: &[FlowIndex],
) -> BTreeSet<ElementIndex> {
    let mut before = BTreeSet::new();
    let source = |flow: &FlowIndex| process.flow(*flow).map(|flow| flow.source);
    let mut open: Vec<ElementIndex> = flows.iter().filter_map(source).collect();
    while let Some(index) = open.pop() {
        if index == gateway || !before.insert(index) {
            continue;
        }
        let element = process.element(index);
        open.extend(element.incoming.iter().filter_map(source));
        if let ElementKind::BoundaryEvent(boundary) = &element.kind {
            open.push(boundary.attached_to);
        }
        if let ElementKind::IntermediateCatchEvent(EventDefinition::Link { name }) = &element.kind {
            let around = element.scope.unwrap_or(ElementIndex::PROCESS);
            let throws = |index: &&ElementIndex| {
                matches!(
                    &process.element(**index).kind,
                    ElementKind::IntermediateThrowEvent(EventDefinition::Link { name: other })
                        if other == name
                )
            };
            open.extend(process.element(around).children.iter().filter(throws));
        }
    }
    before
}
