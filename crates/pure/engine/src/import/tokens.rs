//! Tokens that wait at joining gateways.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::model::{ElementIndex, ElementKind, FlowIndex};
use skep_protocol::{Payload, ProcessInstanceIntent};

use super::plan::Node;
use super::{Checked, Installer};
use crate::execution::flow::token;
use crate::limits::SUSPENDED_ELEMENTS_MAX;
use crate::model::navigation::leading_to;
use crate::state::step::Step;

/// The tokens at one gateway.
#[derive(Default)]
struct Join {
    by_flow: BTreeMap<FlowIndex, usize>,
    /// Those whose flow the source does not know.
    unplaced: usize,
}

fn joins(node: &Node<'_>) -> Checked<BTreeMap<ElementIndex, Join>> {
    let process = &node.definition.process;
    if node.given.tokens.len() > SUSPENDED_ELEMENTS_MAX {
        return Err(node.invalid(format!("has more than {SUSPENDED_ELEMENTS_MAX} tokens")));
    }
    let mut joins: BTreeMap<ElementIndex, Join> = BTreeMap::new();
    for token in &node.given.tokens {
        let (gateway_id, flow_id) = (&token.gateway_id, &token.flow_id);
        let gateway = process.find(gateway_id);
        let gateway =
            gateway.filter(|(_, it)| it.kind.joins() && it.scope == Some(node.place.index));
        let Some((index, gateway)) = gateway else {
            return Err(node.invalid(format!(
                "has a token at '{gateway_id}', which is no parallel or inclusive gateway directly inside it"
            )));
        };
        let join = joins.entry(index).or_default();
        if flow_id.is_empty() {
            join.unplaced += 1;
            continue;
        }
        let is_named = |it: &&FlowIndex| process.flow(**it).is_some_and(|it| *it.id == **flow_id);
        let Some(flow) = gateway.incoming.iter().find(is_named) else {
            let reason =
                format!("has a token on '{flow_id}', which does not lead to '{gateway_id}'");
            return Err(node.invalid(reason));
        };
        *join.by_flow.entry(*flow).or_default() += 1;
    }
    Ok(joins)
}

impl Installer<'_, '_> {
    pub(super) fn install_tokens(&mut self, node: &Node<'_>) -> Checked {
        if node.given.tokens.is_empty() {
            return Ok(());
        }
        let (plan, process) = (self.plan, &node.definition.process);
        let (scope, joins) = (self.current(node)?, joins(node)?);
        let children = node.children.iter().map(|at| plan.node(*at).place.index);
        let occupied: BTreeSet<ElementIndex> = children.chain(joins.keys().copied()).collect();
        let (steps_before, mut has_inclusive) = (self.implied_steps.len(), false);
        for (index, mut join) in joins {
            let gateway = process.element(index);
            if join.unplaced > 0 {
                place(node, index, &mut join, &occupied)?;
                self.note_derived("incoming flows", &gateway.id);
            }
            for (flow, count) in &join.by_flow {
                let Some(flow) = process.flow(*flow) else { continue };
                for _ in 0..*count {
                    let record = token(process, flow, &scope.instance.record, scope.key);
                    let key = self.context.next_key();
                    let intent = ProcessInstanceIntent::SequenceFlowTaken;
                    self.context.event(key, Payload::ProcessInstance(intent, record));
                }
            }
            if matches!(gateway.kind, ElementKind::InclusiveGateway(_)) {
                has_inclusive = true;
            } else if join.by_flow.len() == gateway.incoming.len() {
                let (scope_key, element_id) = (scope.key, gateway.id.to_string());
                let enter = Step::Enter { scope_key, element_id, triggered: None };
                let activations = join.by_flow.values().min().copied().unwrap_or_default();
                self.implied_steps.extend(std::iter::repeat_n(enter, activations));
            }
        }
        if has_inclusive {
            self.implied_steps.push(Step::CheckJoins { scope_key: scope.key });
        }
        if node.children.is_empty() && self.implied_steps.len() == steps_before {
            self.warnings.insert(format!(
                "the tokens in '{}' wait at a join that no other token can reach",
                node.element().id
            ));
        }
        Ok(())
    }
}

/// Puts tokens on the flows that have none, and that no other token of the scope can reach.
fn place(
    node: &Node<'_>,
    index: ElementIndex,
    join: &mut Join,
    occupied: &BTreeSet<ElementIndex>,
) -> Checked {
    let process = &node.definition.process;
    let gateway = process.element(index);
    let is_free = |flow: &FlowIndex| {
        !join.by_flow.contains_key(flow)
            && leading_to(process, index, &[*flow]).is_disjoint(occupied)
    };
    let free: Vec<FlowIndex> = gateway.incoming.iter().copied().filter(is_free).collect();
    // An inclusive gateway does not wait for the flows that are left, so the choice among them has no effect.
    let is_inclusive = matches!(gateway.kind, ElementKind::InclusiveGateway(_));
    if free.len() < join.unplaced || free.len() > join.unplaced && !is_inclusive {
        return Err(node.invalid(format!(
            "has {} tokens without a flow at '{}', and they can have come by {} flows. Name the flow of each",
            join.unplaced,
            gateway.id,
            free.len()
        )));
    }
    let placed = free.into_iter().take(join.unplaced);
    join.by_flow.extend(placed.map(|flow| (flow, 1)));
    Ok(())
}
