//! Reads of a variable that the model sets only in a scope that has ended, or in a result that a mapping drops.
//!
//! Clients and workers can set any variable, and the model does not show that. So a name counts as external, and gets no
//! warning, if it is also read before its local definitions.

use std::collections::{BTreeMap, BTreeSet};

use skep_feel::Expression;
use skep_xml::{Violation, shorten};

use super::uses::{self, Uses};
use super::{Budget, Called};
use crate::Process;
use crate::model::{Element, ElementIndex, ElementKind, EventDefinition, Mapping, Value};

/// Why a value is not visible after its element.
#[derive(Clone, Copy)]
enum Loss {
    Local,
    Dropped,
}

/// What a process does with one name.
#[derive(Default)]
struct Usage {
    losses: Vec<(ElementIndex, Loss)>,
    /// The elements that read it outside every scope that declares it.
    reads: Vec<ElementIndex>,
    /// It is set in the process scope, or comes from outside.
    is_global: bool,
}

struct Flow<'a> {
    process: &'a Process,
    locals: BTreeSet<(ElementIndex, &'a str)>,
    usages: BTreeMap<&'a str, Usage>,
}

pub(super) fn warnings<'a>(
    process: &'a Process,
    called: Called<'a>,
    budget: &mut Budget,
) -> Vec<Violation> {
    let elements = || (0..).map(ElementIndex).zip(&process.elements);
    let locals = elements().flat_map(|(index, it)| locals(it).map(move |name| (index, name)));
    let mut flow = Flow { process, locals: locals.collect(), usages: BTreeMap::new() };
    for (index, element) in elements() {
        let child = match &element.kind {
            ElementKind::CallActivity(call) => {
                call.process_id.as_static().and_then(|id| called(id))
            }
            _ => None,
        };
        if !budget.spend(child.map_or(0, |it| it.elements.len())) {
            return Vec::new();
        }
        flow.add_writes(index, element, child);
        flow.add_reads(index, element);
    }
    let is_suspect = |it: &Usage| !(it.is_global || it.losses.is_empty() || it.reads.is_empty());
    let suspects = flow.usages.iter().filter(|(_, usage)| is_suspect(usage));
    suspects.filter_map(|(name, usage)| warning(process, name, usage, budget)).collect()
}

fn warning(process: &Process, name: &str, usage: &Usage, budget: &mut Budget) -> Option<Violation> {
    let mut causes = BTreeMap::new();
    for (index, loss) in &usage.losses {
        budget.spend(process.elements.len() + process.flows.len()).then_some(())?;
        for later in successors(process, *index) {
            causes.entry(later).or_insert((*index, *loss));
        }
    }
    let found: Vec<_> = usage.reads.iter().map(|it| causes.get(it)).collect::<Option<_>>()?;
    let (reader, (source, loss)) = (process.element(*usage.reads.first()?), found.first()?);
    let (name, source) = (shorten(name), &process.element(*source).id);
    let cause = match loss {
        Loss::Local => format!("sets it only as a local variable of `{source}`, which has ended"),
        Loss::Dropped => {
            format!("has it only in the result of `{source}`, which does not pass it on")
        }
    };
    let reason = format!(
        "`{name}` is null here unless a client or worker sets it: the model {cause}; if that value is meant, add an output mapping for it there"
    );
    Some(reader.warning("", reason))
}

fn targets(mappings: &[Mapping]) -> impl Iterator<Item = &str> {
    mappings.iter().filter_map(|it| it.target.first()).map(|name| &**name)
}

/// The variables of an element's own scope.
fn locals(element: &Element) -> impl Iterator<Item = &str> {
    let of_iterations = element.multi_instance.iter().flat_map(|it| {
        let collected = it.output.iter().filter(|it| it.element.is_path());
        let collected = collected.flat_map(|it| it.element.variables()).map(|name| &**name);
        collected.chain(it.input_element.as_deref()).chain(targets(&element.outputs))
    });
    targets(&element.inputs).chain(of_iterations)
}

/// The variables that an expression certainly reads. A name in a filter may be an entry of the items.
fn names(expression: &Expression) -> impl Iterator<Item = &str> {
    let text = expression.text();
    let is_filter = |at: &usize| {
        let before = text.get(..*at).and_then(|it| it.chars().next_back());
        before.is_some_and(|it| it.is_alphanumeric() || "_)]`".contains(it))
    };
    let filter = text.match_indices('[').map(|(at, _)| at).find(is_filter);
    let start = filter.and_then(|at| text.get(..at));
    let names = expression.variables().iter().map(|name| &**name);
    names.filter(move |name| start.is_none_or(|it| it.contains(name)))
}

fn source(mapping: &Mapping) -> Option<&Expression> {
    match &mapping.source {
        Value::Expression(it) => Some(it),
        Value::Static(_) => None,
    }
}

/// The variables of an element's result that the model names, before its output mappings.
fn results(element: &Element) -> Vec<&str> {
    let mut names: Vec<&str> = uses::result_variable(element).into_iter().collect();
    let errors = element.error_variables.iter().flat_map(|it| [&it.code, &it.message]);
    names.extend(errors.flatten().map(|name| &**name));
    for (key, text) in uses::job(element).into_iter().flat_map(|it| &it.headers) {
        match &**key {
            "resultVariable" => names.push(text),
            // The keys of its context.
            "resultExpression" => names.extend(text.split(':').rev().skip(1).filter_map(|it| {
                it.trim_end_matches([' ', '"'])
                    .rsplit(|it: char| !it.is_alphanumeric() && it != '_')
                    .next()
            })),
            _ => {}
        }
    }
    names
}

impl<'a> Flow<'a> {
    fn usage(&mut self, name: &'a str) -> &mut Usage {
        self.usages.entry(name).or_default()
    }

    /// Whether this element or a scope around it declares the name.
    fn is_declared(&self, start: Option<ElementIndex>, name: &str) -> bool {
        let mut scopes = std::iter::successors(start, |it| self.process.element(*it).scope);
        scopes.any(|it| self.locals.contains(&(it, name)))
    }

    fn add_writes(
        &mut self,
        index: ElementIndex,
        element: &'a Element,
        child: Option<&'a Process>,
    ) {
        locals(element).for_each(|name| self.usage(name).losses.push((index, Loss::Local)));
        let mut result = results(element);
        let of_child = child.into_iter().flat_map(|it| &it.elements);
        result.extend(of_child.filter(|it| it.multi_instance.is_none()).flat_map(uses::outputs));
        let is_withheld = matches!(&element.kind, ElementKind::CallActivity(it) if !it.propagate_all_child_variables);
        let is_dropped = is_withheld || !element.outputs.is_empty();
        if uses::receives_variables(element) {
            // A mapping that only renames a value shows that the result has it.
            let renamed = element.outputs.iter().filter_map(source).filter(|it| it.is_path());
            result.extend(renamed.flat_map(names));
        }
        for name in result {
            if is_dropped {
                self.usage(name).losses.push((index, Loss::Dropped));
            } else {
                self.usage(name).is_global |= !self.is_declared(Some(index), name);
            }
        }
        let mapped = targets(&element.outputs).filter(|_| element.multi_instance.is_none());
        for name in mapped.chain(uses::output_collections(element)) {
            self.usage(name).is_global |= !self.is_declared(element.scope, name);
        }
    }

    fn add_reads(&mut self, index: ElementIndex, element: &'a Element) {
        let many = element.multi_instance.as_deref();
        let mut own: BTreeSet<&str> =
            many.and_then(|it| it.input_element.as_deref()).into_iter().collect();
        let mut before: Vec<&str> =
            many.into_iter().flat_map(|it| names(&it.input_collection)).collect();
        for input in &element.inputs {
            before.extend(source(input).into_iter().flat_map(names).filter(|it| !own.contains(it)));
            own.extend(input.target.first().map(|name| &**name));
        }
        for name in before {
            if !self.is_declared(element.scope, name) {
                // An input that copies a variable to a local one of that name expects it outside.
                self.usage(name).is_global |= self.locals.contains(&(index, name));
                self.usage(name).reads.push(index);
            }
        }
        let mut expressions: Vec<_> = Uses::of(self.process, element).into_expressions().collect();
        expressions.extend(uses::conditions(self.process, element));
        let result = results(element);
        if !uses::receives_variables(element) {
            expressions.extend(element.outputs.iter().filter_map(source));
        }
        let start = match &element.kind {
            ElementKind::BoundaryEvent(it) => it.attached_to,
            _ => index,
        };
        for name in expressions.into_iter().flat_map(names).filter(|it| !result.contains(it)) {
            if !self.is_declared(Some(start), name) {
                self.usage(name).reads.push(index);
            }
        }
    }
}

/// The elements that can become active after this one has ended.
fn successors(process: &Process, start: ElementIndex) -> BTreeSet<ElementIndex> {
    let (mut entered, mut left) = (BTreeSet::new(), BTreeSet::from([start]));
    let mut open = vec![start];
    while let Some(index) = open.pop() {
        let element = process.element(index);
        let flows = element.outgoing.iter().filter_map(|it| process.flow(*it)).map(|it| it.target);
        let handlers = element.boundary_events.iter().copied().chain(element.compensation_handler);
        let mut next: Vec<ElementIndex> = flows.chain(handlers).collect();
        if let Some(scope) = element.scope.filter(|it| left.insert(*it)) {
            // Its scope may end, or start an event sub-process.
            let around = process.element(scope).kind.scope();
            next.extend(around.into_iter().flat_map(|it| &it.event_sub_processes));
            open.push(scope);
        }
        if let ElementKind::IntermediateThrowEvent(EventDefinition::Link { .. }) = element.kind {
            next.extend(uses::link_target(process, element));
        }
        while let Some(index) = next.pop() {
            if entered.insert(index) {
                next.extend(&process.element(index).children);
                open.extend(left.insert(index).then_some(index));
            }
        }
    }
    entered
}
