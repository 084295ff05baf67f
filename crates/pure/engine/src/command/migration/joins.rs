//! Migrates tokens that wait at joining gateways: each moves to an incoming flow of the target gateway.

use std::collections::BTreeMap;

use skep_bpmn::Process;
use skep_bpmn::model::SequenceFlow;
use skep_protocol::{Payload, ProcessInstanceIntent, ProcessInstanceRecord};

use super::plan::Planner;
use crate::context::Context;
use crate::execution::flow::token;
use crate::model::current::Current;

/// Tokens on one sequence flow.
pub(super) struct MovedToken {
    from: ProcessInstanceRecord,
    to: ProcessInstanceRecord,
    count: u32,
}

fn flow_of<'a>(process: &'a Process, id: &str) -> Option<&'a SequenceFlow> {
    process.flows.iter().find(|flow| *flow.id == *id)
}

impl Planner<'_, '_> {
    /// Plans the target flows of the tokens that wait in a scope.
    pub(super) fn place_tokens(&mut self, current: &Current, next: &Current) -> Vec<MovedToken> {
        if current.instance.flows_active == 0 || current.is_body() {
            return Vec::new();
        }
        let mut waiting = Vec::new();
        self.context.state.each_waiting(current.key, |gateway, flow, count| {
            waiting.push((gateway.to_owned(), flow.to_owned(), count));
        });
        if waiting.iter().map(|(_, _, count)| count).sum::<u32>() != current.instance.flows_active {
            let id = &current.element().id;
            self.block(format!(
                "a token is in transit between two elements of '{id}': retry shortly"
            ));
        }
        let process = &current.definition.process;
        let mut taken = BTreeMap::new();
        let mut moved = Vec::new();
        for (gateway, flow, count) in waiting {
            let Some(to) = self.flow_in_place_of(process, &gateway, &flow) else { continue };
            if let Some(other) = taken.insert(to.id.clone(), flow.clone()) {
                let id = &to.id;
                self.block(format!(
                    "'{other}' and '{flow}' have tokens and are both mapped to '{id}': map them to different sequence flows"
                ));
            }
            let Some(from) = flow_of(process, &flow) else { continue };
            moved.push(MovedToken {
                from: token(process, from, &current.instance.record, current.key),
                to: token(&next.definition.process, &to, &next.instance.record, current.key),
                count,
            });
        }
        moved
    }

    /// The corresponding incoming flow of the target gateway. A flow with the same id needs no mapping.
    fn flow_in_place_of(
        &mut self,
        process: &Process,
        gateway_id: &str,
        flow_id: &str,
    ) -> Option<SequenceFlow> {
        let (_, gateway) = process.find(gateway_id)?;
        let index = self.mapped(process, gateway, "has waiting tokens and is")?;
        let target = self.target;
        let new_gateway = target.process.element(index);
        if new_gateway.incoming.len() < gateway.incoming.len() {
            self.block(format!(
                "'{}' joins fewer sequence flows than '{gateway_id}': map it to a gateway that joins as many or more",
                new_gateway.id
            ));
            return None;
        }
        let to = self.mapping.get(flow_id).copied().unwrap_or(flow_id);
        let flow = flow_of(&target.process, to).filter(|flow| flow.target == index);
        if flow.is_none() {
            self.block(format!(
                "a token waits on the sequence flow '{flow_id}', but '{to}' does not lead to '{}': map '{flow_id}' to one that does",
                new_gateway.id
            ));
        }
        flow.cloned()
    }
}

/// Migrates the tokens of a scope. An inclusive join may become enabled as a result.
pub(super) fn move_tokens(context: &mut Context<'_>, scope: &Current, tokens: Vec<MovedToken>) {
    let has_tokens = !tokens.is_empty();
    for MovedToken { from, to, count } in tokens {
        for _ in 0..count {
            let (deleted, taken) = (
                Payload::ProcessInstance(ProcessInstanceIntent::SequenceFlowDeleted, from.clone()),
                Payload::ProcessInstance(ProcessInstanceIntent::SequenceFlowTaken, to.clone()),
            );
            context.new_event(deleted);
            context.new_event(taken);
        }
    }
    if has_tokens {
        context.queue_join_check(&scope.definition.process, scope.key);
    }
}
