//! Business rule tasks. Camunda 7 shapes a result as the task asks, and Skep as the decision table does.

use super::{Element, string};
use crate::dmn::Shape;
use crate::xml::Zeebe;

impl Element<'_, '_> {
    /// Returns whether the task calls a decision.
    pub(super) fn decision(&mut self) -> bool {
        let Some(id) = self.take("decisionRef") else { return false };
        let (result, mapper) =
            (self.take("resultVariable"), self.take("mapDecisionResult").unwrap_or("resultList"));
        let called =
            Zeebe::new("calledDecision").with("decisionId", self.value("the decision", id));
        let called = self.binding(
            "decisionRef",
            called.with("resultVariable", result.unwrap_or("decisionResult")),
        );
        self.add(called);
        let Some(result) = result else {
            self.todo(
                "the decision has no result variable; read `decisionResult` in an output mapping",
            );
            return true;
        };
        let shape = self.catalog.decisions.get(id).and_then(Option::as_ref);
        let shaped = shape.and_then(|shape| shaped(result, mapper, shape));
        if shaped.is_none() {
            let cause = if shape.is_some() {
                "does not fit its outputs"
            } else {
                "needs its one DMN file in the folder"
            };
            self.todo(format!("the mapper `{mapper}` of the decision `{id}` {cause}; shape `{result}` in an output mapping"));
        }
        self.mappings.result = Some((result.to_owned(), shaped.filter(|it| it != result)));
        true
    }
}

/// The FEEL that gives the result of one of Camunda 7's mappers. Without a matching rule, `result` is null.
fn shaped(result: &str, mapper: &str, shape: &Shape) -> Option<String> {
    let rows = format!("get or else({result}, [])");
    let one = match shape.is_list {
        // Camunda 7 fails if several rules match.
        true => format!("assert({result}[1], count({rows}) <= 1)"),
        false => result.to_owned(),
    };
    let all =
        if shape.is_list { rows } else { format!("if {result} = null then [] else [{result}]") };
    match (mapper, shape.outputs.as_slice()) {
        ("singleEntry", [_]) | ("singleResult", [_, _, ..]) => Some(one),
        ("collectEntries", [_]) | ("resultList", [_, _, ..]) => Some(all),
        ("singleResult", [name]) if !name.is_empty() => {
            Some(format!("if {one} = null then null else {{{}: {one}}}", string(name)))
        }
        ("resultList", [name]) if !name.is_empty() => {
            Some(format!("for row in ({all}) return {{{}: row}}", string(name)))
        }
        _ => None,
    }
}
