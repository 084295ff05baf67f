//! Parallel joins between the elements of an ad-hoc sub-process. Tokens meet only within one activation, so an element
//! is activated in a running one that lacks its token.

use std::collections::BTreeSet;

use skep_bpmn::Process;
use skep_bpmn::model::{ElementIndex, ElementKind, FlowIndex};
use skep_protocol::{ElementType, Key};

use crate::context::Context;
use crate::model::current::Current;
use crate::model::navigation::leading_to;
use crate::state::step::Step;

/// Some incoming flows of a join, and the elements from which a token can reach them.
struct Side {
    flows: Vec<FlowIndex>,
    before: BTreeSet<ElementIndex>,
}

/// Where the tokens of an activation are.
#[derive(Default)]
struct Tokens {
    /// Elements that are active, or that a token is about to enter.
    at: BTreeSet<ElementIndex>,
    /// Ids of the flows on which tokens wait at joins.
    waiting: BTreeSet<String>,
}

impl Side {
    fn new(process: &Process, gateway: ElementIndex, flows: Vec<FlowIndex>) -> Self {
        Self { before: leading_to(process, gateway, &flows), flows }
    }

    /// Whether a token is on one of the flows, or can come there.
    fn is_supplied(&self, process: &Process, tokens: &Tokens) -> bool {
        let mut flows = self.flows.iter().filter_map(|flow| process.flow(*flow));
        flows.any(|flow| tokens.waiting.contains(&*flow.id)) || !tokens.at.is_disjoint(&self.before)
    }
}

/// For each parallel join that an element cannot pass alone: the flows that it reaches, and the others.
fn shared_joins(
    process: &Process,
    ad_hoc: ElementIndex,
    element: ElementIndex,
) -> Vec<(Side, Side)> {
    let mut joins = Vec::new();
    for &index in &process.element(ad_hoc).children {
        let gateway = process.element(index);
        if !matches!(gateway.kind, ElementKind::ParallelGateway) || gateway.incoming.len() < 2 {
            continue;
        }
        let is_reached = |flow: &FlowIndex| leading_to(process, index, &[*flow]).contains(&element);
        let (own, others): (Vec<_>, Vec<_>) =
            gateway.incoming.iter().copied().partition(is_reached);
        if !own.is_empty() && !others.is_empty() {
            joins.push((Side::new(process, index, own), Side::new(process, index, others)));
        }
    }
    joins
}

impl Context<'_> {
    /// The oldest activation that needs a token of this element to pass a join. Those up to the key `replaced` are about
    /// to be terminated.
    pub(super) fn activation_that_needs(
        &self,
        ad_hoc: &Current,
        element: ElementIndex,
        replaced: Key,
    ) -> Option<Key> {
        let process = &ad_hoc.definition.process;
        let joins = shared_joins(process, ad_hoc.index, element);
        if joins.is_empty() {
            return None;
        }
        let runs = |key: &Key| {
            self.state.element_instances.read(key, |it| {
                it.runs() && it.record.element_type() == ElementType::AdHocSubProcessInnerInstance
            })
        };
        let activations = self.state.children_of(ad_hoc.key).into_iter();
        activations.filter(|key| *key > replaced && runs(key) == Some(true)).find(|key| {
            let tokens = self.tokens_in(process, *key);
            joins.iter().any(|(own, others)| {
                others.is_supplied(process, &tokens) && !own.is_supplied(process, &tokens)
            })
        })
    }

    fn tokens_in(&self, process: &Process, activation: Key) -> Tokens {
        let mut tokens = Tokens::default();
        let index = |id: &str| process.find(id).map(|(index, _)| index);
        for child in self.state.children_of(activation) {
            let at = self.state.element_instances.read(&child, |it| index(&it.record.element_id));
            tokens.at.extend(at.flatten());
        }
        self.state.each_waiting(activation, |gateway, flow, _| {
            tokens.at.extend(index(gateway));
            tokens.waiting.insert(flow.to_owned());
        });
        for queued in &self.steps {
            if let Step::Enter { scope_key, element_id, .. } = &queued.step
                && *scope_key == activation
            {
                tokens.at.extend(index(element_id));
            }
        }
        tokens
    }
}
