//! The variables that a model writes itself: by mappings, scripts, decisions and multi-instance activities.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_feel::{Expression, Value};

use super::Path;
use crate::deadlock::graph::Graph;
use crate::model::{self, Element, ElementIndex, ElementKind, Mapping};

/// When an element writes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::deadlock) enum Moment {
    Activation,
    Completion,
}

/// One write of a variable.
pub(super) struct Assignment {
    pub(super) element: ElementIndex,
    pub(super) moment: Moment,
    pub(super) target: Path,
    pub(super) literal: Option<Value>,
    /// What the value is computed from; nothing if it comes from outside.
    pub(super) sources: Vec<Path>,
    /// A literal is the value, or among its sources.
    pub(super) has_constant: bool,
}

/// The local variables of sub-processes.
pub(super) struct Scopes<'a> {
    graph: &'a Graph<'a>,
    locals: BTreeSet<(ElementIndex, Arc<str>)>,
}

impl<'a> Scopes<'a> {
    pub(super) fn new(graph: &'a Graph<'a>) -> Self {
        let mut locals = BTreeSet::new();
        for (index, element) in graph.elements().filter(|(_, it)| it.kind.scope().is_some()) {
            let inputs = changing(&element.inputs).filter_map(|it| it.target.first());
            let item = element.multi_instance.as_ref().and_then(|it| it.input_element.as_ref());
            locals.extend(inputs.chain(item).map(|name| (index, Arc::clone(name))));
        }
        Self { graph, locals }
    }

    /// The variable that a name means at an element.
    pub(super) fn resolve(&self, at: ElementIndex, keys: Vec<Arc<str>>) -> Path {
        let declares = |scope: &ElementIndex| {
            keys.first().is_some_and(|name| self.locals.contains(&(*scope, Arc::clone(name))))
        };
        let scope = self.graph.ancestors(at).find(declares).unwrap_or(ElementIndex::PROCESS);
        Path { scope, keys }
    }

    /// An assignment of what `value` gives at the element `reader`, to a variable that is visible at `owner`.
    fn assignment(
        &self,
        (element, moment): (ElementIndex, Moment),
        (owner, target): (ElementIndex, &[Arc<str>]),
        (reader, value): (ElementIndex, Option<&model::Value>),
    ) -> Assignment {
        let (literal, sources) = match value {
            None => (None, Vec::new()),
            Some(model::Value::Static(text)) => (Some(Value::from(&**text)), Vec::new()),
            Some(model::Value::Expression(it)) => {
                (it.as_literal().cloned(), self.reads(reader, it))
            }
        };
        let target = self.resolve(owner, target.to_vec());
        Assignment { element, moment, target, has_constant: literal.is_some(), literal, sources }
    }

    fn reads(&self, at: ElementIndex, expression: &Expression) -> Vec<Path> {
        let mut paths = Vec::new();
        for name in expression.variables() {
            self.graph.budget.spend(1 + expression.text().len() / 4);
            if self.graph.budget.is_spent() {
                break;
            }
            for path in expression.paths_into(name) {
                paths.push(self.resolve(at, [vec![Arc::clone(name)], path.keys].concat()));
            }
        }
        paths
    }
}

/// The mappings other than those of a variable to itself.
fn changing(mappings: &[Mapping]) -> impl Iterator<Item = &Mapping> {
    mappings.iter().filter(|mapping| match &mapping.source {
        model::Value::Expression(it) => it.text().trim() != mapping.target.join("."),
        model::Value::Static(_) => true,
    })
}

fn is_constant(value: &model::Value) -> bool {
    match value {
        model::Value::Expression(it) => it.as_literal().is_some(),
        model::Value::Static(_) => true,
    }
}

/// All assignments; `None` if the budget is spent.
pub(super) fn of(scopes: &Scopes<'_>) -> Option<Vec<Assignment>> {
    let mut all = Vec::new();
    for (index, element) in scopes.graph.elements() {
        if element.kind.scope().is_some() {
            on_activation(scopes, index, element, &mut all);
        }
        on_completion(scopes, index, element, &mut all);
        if scopes.graph.budget.is_spent() {
            return None;
        }
    }
    Some(all)
}

fn on_activation(
    scopes: &Scopes<'_>,
    index: ElementIndex,
    element: &Element,
    all: &mut Vec<Assignment>,
) {
    let (at, around) = ((index, Moment::Activation), scopes.graph.scope_of(index));
    let mut reader = around;
    if let Some(many) = &element.multi_instance
        && let Some(item) = &many.input_element
    {
        let collection = model::Value::Expression(many.input_collection.clone());
        let target = std::slice::from_ref(item);
        let whole = scopes.assignment(at, (index, target), (around, Some(&collection)));
        all.push(Assignment { literal: None, ..whole });
        reader = index;
    }
    for input in changing(&element.inputs) {
        all.push(scopes.assignment(at, (index, &input.target), (reader, Some(&input.source))));
    }
}

fn on_completion(
    scopes: &Scopes<'_>,
    index: ElementIndex,
    element: &Element,
    all: &mut Vec<Assignment>,
) {
    let (at, around) = ((index, Moment::Completion), scopes.graph.scope_of(index));
    if let Some(many) = &element.multi_instance {
        let collection = many.output.iter().map(|it| std::slice::from_ref(&it.collection));
        return all.extend(collection.map(|it| scopes.assignment(at, (around, it), (index, None))));
    }
    let (result, script) = match &element.kind {
        ElementKind::ScriptTaskExpression(it) => {
            (Some(&it.result_variable), Some(model::Value::Expression(it.expression.clone())))
        }
        ElementKind::BusinessRuleTaskDecision(it) => (Some(&it.result_variable), None),
        _ => (None, None),
    };
    let is_computed = script.is_some()
        || element.kind.scope().is_some()
        || matches!(
            element.kind,
            ElementKind::ManualTask
                | ElementKind::UndefinedTask
                | ElementKind::IntermediateThrowEvent(model::EventDefinition::None)
        )
        || matches!(element.kind, ElementKind::StartEvent(model::EventDefinition::None));
    let first = all.len();
    if let Some(result) = result.filter(|_| element.outputs.is_empty()) {
        let target = std::slice::from_ref(result);
        all.push(scopes.assignment(at, (around, target), (index, script.as_ref())));
    }
    for output in &element.outputs {
        // On a task, `x` to `x` publishes its result.
        let is_kept = result.is_none()
            && is_computed
            && changing(std::slice::from_ref(output)).next().is_none();
        let source = Some(&output.source).filter(|it| is_computed || is_constant(it));
        if !is_kept {
            all.push(scopes.assignment(at, (around, &output.target), (index, source)));
        }
    }
    // A script's expression and outputs may read its local variables.
    let Some(script) = &script else { return };
    let locals = || element.inputs.iter().map(|it| &it.source).chain([script]);
    for assignment in all.iter_mut().skip(first).filter(|it| it.literal.is_none()) {
        for local in locals() {
            scopes.graph.budget.spend(1);
            if scopes.graph.budget.is_spent() {
                return;
            }
            assignment.has_constant |= is_constant(local);
            if let model::Value::Expression(expression) = local {
                assignment.sources.extend(scopes.reads(index, expression));
            }
        }
    }
}
