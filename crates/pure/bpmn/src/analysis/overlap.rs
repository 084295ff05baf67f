//! Exclusive gateways at which two conditions can hold at once.
//!
//! The literals of two conditions suggest values for their variables. A warning needs a combination with which both
//! really evaluate to true.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_feel::{Context, Environment, Expression, Formula, Term, Value};
use skep_xml::{Violation, shorten};

use super::Budget;
use crate::Process;
use crate::deadlock::representatives;
use crate::limits::{OVERLAP_EVALUATION_STEPS_MAX, OVERLAP_INPUTS_MAX};
use crate::model::{Element, ElementKind, SequenceFlow};

type Variables = BTreeMap<String, Value>;

/// The values to try for each path, such as `order.total`.
type Candidates = BTreeMap<Vec<Arc<str>>, Vec<Value>>;

pub(super) fn warnings(process: &Process, budget: &mut Budget) -> Vec<Violation> {
    process.elements.iter().filter_map(|it| warning(process, it, budget)).collect()
}

/// The first overlap of a gateway.
fn warning(process: &Process, gateway: &Element, budget: &mut Budget) -> Option<Violation> {
    let ElementKind::ExclusiveGateway(choice) = &gateway.kind else { return None };
    let flows = gateway.outgoing.iter().filter(|it| Some(**it) != choice.default_flow);
    let flows: Vec<(&SequenceFlow, &Expression)> = flows
        .filter_map(|it| process.flow(*it))
        .filter_map(|flow| Some((flow, flow.condition.as_ref()?)))
        .collect();
    for (at, (first, one)) in flows.iter().enumerate() {
        for (second, other) in flows.iter().skip(at + 1) {
            budget.spend(1).then_some(())?;
            let example = (first.target != second.target).then(|| example([one, other], budget));
            let Some(variables) = example.flatten() else { continue };
            let entries = variables.into_iter().map(|(name, value)| (Arc::from(name), value));
            let reason = format!(
                "the conditions of `{}` and `{}` both hold for {}. Skep takes the first, and another engine may take \
                 the other; make them exclusive, or make one the default flow",
                first.id,
                second.id,
                shorten(&Value::Context(entries.collect()).to_json())
            );
            return Some(gateway.warning("bpmn:exclusiveGateway", reason));
        }
    }
    None
}

/// Variables for which both conditions hold.
fn example(conditions: [&Expression; 2], budget: &mut Budget) -> Option<Variables> {
    let size: usize = conditions.iter().map(|it| 1 + it.text().len() / 4).sum();
    budget.spend(size).then_some(())?;
    let mut candidates = Candidates::new();
    conditions.iter().for_each(|it| suggest(&it.formula(), &mut candidates));
    candidates.values_mut().for_each(|values| {
        let lists: Vec<Value> = values.extract_if(.., |it| matches!(it, Value::List(_))).collect();
        *values = representatives(values, false).into_iter().map(readable).chain(lists).collect();
    });
    let mut environment = Environment::at(0);
    environment.budget.steps_max = OVERLAP_EVALUATION_STEPS_MAX;
    let count = candidates.values().fold(1_usize, |count, it| count.saturating_mul(it.len()));
    for number in 0..count.min(OVERLAP_INPUTS_MAX) {
        let variables = combination(&candidates, number);
        let mut holds = |condition: &&Expression| {
            let result = condition.evaluate(&variables, &environment);
            budget.spend(if result.is_ok() { size } else { OVERLAP_EVALUATION_STEPS_MAX as usize });
            result.is_ok_and(|it| it.value.as_bool() == Some(true))
        };
        if conditions.iter().all(&mut holds) {
            return Some(variables);
        }
        (!budget.is_spent()).then_some(())?;
    }
    None
}

/// The representative of all other strings cannot be printed.
fn readable(value: Value) -> Value {
    if value.as_str() == Some("\u{10FFFF}") { Value::from("something else") } else { value }
}

fn suggest(formula: &Formula, candidates: &mut Candidates) {
    match formula {
        Formula::Not(inner) => suggest(inner, candidates),
        Formula::And(all) | Formula::Or(all) => all.iter().for_each(|it| suggest(it, candidates)),
        Formula::Compare(term, _, literal) => {
            let values =
                if term.is_path { vec![literal.clone()] } else { arguments(term, literal) };
            for path in &term.paths {
                candidates.entry(path.clone()).or_default().extend(values.iter().cloned());
            }
        }
    }
}

/// Values for the variables of a computed term, such as `count(items)` or `contains(text, "a")`.
fn arguments(term: &Term, literal: &Value) -> Vec<Value> {
    let list = |items: Vec<Value>| Value::List(items.into());
    let strings = term.text.split('"').skip(1).step_by(2).take(4).map(Value::from);
    let mut values: Vec<Value> = strings.flat_map(|it| [list(vec![it.clone()]), it]).collect();
    if term.text.starts_with("count(") {
        values.extend([0, 1, 2].map(|count| list(vec![Value::from(0_i64); count])));
    } else if term.text.starts_with("isdefined(") {
        values.push(Value::Null);
    } else if values.is_empty() || literal.as_bool().is_none() {
        values.push(literal.clone());
    }
    values
}

/// Reads the number in a mixed radix, with one digit for each path.
fn combination(candidates: &Candidates, mut number: usize) -> Variables {
    let mut variables = Variables::new();
    for (path, values) in candidates.iter().filter(|(_, values)| !values.is_empty()) {
        if let (Some((name, keys)), Some(value)) =
            (path.split_first(), values.get(number % values.len()))
        {
            let whole = with_entry(variables.get(&**name).cloned(), keys, value);
            variables.insert(name.to_string(), whole);
        }
        number /= values.len();
    }
    variables
}

/// The parser limits the length of a path, and so this recursion.
fn with_entry(whole: Option<Value>, keys: &[Arc<str>], value: &Value) -> Value {
    let Some((key, rest)) = keys.split_first() else { return value.clone() };
    let context = whole.as_ref().and_then(Value::as_context);
    let entry = with_entry(context.and_then(|it| it.get(key)), rest, value);
    Value::Context(context.unwrap_or(&Context::empty()).with(key, entry))
}
