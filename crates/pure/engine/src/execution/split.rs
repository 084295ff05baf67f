//! Conditional splits. An exclusive gateway takes the first flow in document order whose condition is true, and an
//! inclusive gateway all of them. Without one it takes the default flow, or raises an incident.

use skep_bpmn::model::{ElementKind, ExclusiveGateway, FlowIndex};
use skep_feel::Expression;
use skep_protocol::{ErrorType, Key, ProcessInstanceIntent};
use smallvec::SmallVec;

use crate::context::Context;
use crate::model::current::Current;
use crate::model::explain;
use crate::model::expression::ScopeVariables;
use crate::model::problem::{Outcome, Problem};
use crate::state::State;

impl Context<'_> {
    pub(super) fn activate_split(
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

    /// The flows to take; the default flow if no condition is true.
    fn choose_flows(
        &self,
        current: &Current,
        gateway: &ExclusiveGateway,
    ) -> Outcome<SmallVec<FlowIndex, 2>> {
        let process = &current.definition.process;
        let is_exclusive = matches!(current.element().kind, ElementKind::ExclusiveGateway(_));
        let mut chosen = SmallVec::<FlowIndex, 2>::new();
        let mut conditions = Vec::new();
        for index in &current.element().outgoing {
            let Some(flow) = process.flow(*index) else { continue };
            match &flow.condition {
                Some(condition) if self.feel().boolean(condition, current.key)? => {
                    chosen.push(*index);
                }
                Some(condition) => conditions.push(condition),
                None if gateway.default_flow != Some(*index) => chosen.push(*index),
                None => {}
            }
            if is_exclusive && !chosen.is_empty() {
                break;
            }
        }
        match gateway.default_flow {
            Some(flow) if chosen.is_empty() => Ok(SmallVec::from([flow])),
            None if chosen.is_empty() && !conditions.is_empty() => {
                Err(no_condition_is_true(&self.state, current.key, &conditions))
            }
            _ => Ok(chosen),
        }
    }
}

/// The problem of a gateway without a way out.
fn no_condition_is_true(state: &State, key: Key, conditions: &[&Expression]) -> Problem {
    let texts: Vec<&str> = conditions.iter().map(|condition| condition.text()).collect();
    let variables = ScopeVariables::new(state, key);
    let message = format!(
        "Expected at least one condition to evaluate to true, or to have a default flow. \
             Conditions: [{}]{}",
        texts.join(", "),
        explain::inputs(conditions.iter().copied(), &variables)
    );
    Problem::new(ErrorType::ConditionError, message)
}
