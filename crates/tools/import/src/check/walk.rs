//! Follows the paths that one process instance can still take, with the variables that it has now.
//!
//! An expression is judged only if its result is known: the model sets none of its variables on the way, and none is
//! absent that a worker, a user or a message may still set.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::Process;
use skep_bpmn::model::{
    Binding, Element, ElementIndex, ElementKind, EventDefinition, Mapping, Value as Attribute,
};
use skep_engine::limits::JOBS_RESPONSE_BYTES_MAX;
use skep_feel::{Evaluation, Expression, Value, Variables, WarningKind};
use skep_rest_model::hierarchy::{DefinitionType, ElementState};

use super::Check;
use super::uses::{Expected, Uses, may_set_variables, outputs};
use crate::limits::{CHECKED_CALL_DEPTH_MAX, SHOWN_VALUE_CHARS_MAX};
use crate::models::Version;

/// The variables that the engine provides.
const PROVIDED: [&str; 10] = [
    "camunda",
    "loopCounter",
    "numberOfInstances",
    "numberOfActiveInstances",
    "numberOfCompletedInstances",
    "numberOfTerminatedInstances",
    "adHocSubProcessElements",
    "secrets",
    "toolCall",
    "toolCallResult",
];

/// A token before an element, or after it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Token {
    element: ElementIndex,
    is_leaving: bool,
    /// The active element whose variables it sees, by its position in the hierarchy.
    scope: Option<usize>,
    /// Something before it may have set any variable.
    is_open: bool,
}

impl Token {
    fn entering(self, element: ElementIndex) -> Self {
        Self { element, is_leaving: false, ..self }
    }

    fn open(self) -> Self {
        Self { is_open: true, ..self }
    }
}

pub(super) struct Walk<'a, 'b> {
    check: &'b mut Check<'a>,
    version: &'a Version,
    process: &'a Process,
    /// The variables that the model may set on the way.
    written: BTreeSet<&'a str>,
    /// The calls that lead to this process, if it has no instance yet.
    depth: usize,
}

/// The variables that an expression sees.
struct Visible<'a, 'b> {
    check: &'b Check<'a>,
    scope: Option<usize>,
    /// Only a read shows which names of a filter are variables.
    has_read_null: Cell<bool>,
}

impl Variables for Visible<'_, '_> {
    fn get(&self, name: &str) -> Option<Value> {
        let value = self.check.variable(self.scope, name);
        self.has_read_null
            .set(self.has_read_null.get() || value.as_ref().is_none_or(Value::is_null));
        value
    }
}

fn targets(mappings: &[Mapping]) -> impl Iterator<Item = &str> {
    mappings.iter().filter_map(|it| it.target.first()).map(|name| &**name)
}

/// The variables that the activation of an element adds to its scope.
fn locals(element: &Element) -> impl Iterator<Item = &str> {
    let item = element.multi_instance.iter().filter_map(|it| it.input_element.as_deref());
    item.chain(targets(&element.inputs))
}

impl<'a, 'b> Walk<'a, 'b> {
    /// Checks the process instance whose active elements are at these positions, itself first.
    pub(super) fn instance(check: &'b mut Check<'a>, version: &'a Version, active: &[usize]) {
        let Some(process) = version.process.as_deref() else { return };
        let mut walk = Self { check, version, process, written: BTreeSet::new(), depth: 0 };
        let scopes: BTreeSet<_> =
            active.iter().filter_map(|at| walk.check.nodes[*at].scope).collect();
        let waiting = active.iter().map(|at| walk.check.nodes[*at].element.tokens.len());
        let is_open = active.len() - scopes.len() + waiting.sum::<usize>() > 1;
        let tokens = active.iter().flat_map(|at| walk.continuations(*at, is_open)).collect();
        walk.run(tokens);
    }

    /// Where an active element goes on.
    fn continuations(&mut self, at: usize, is_open: bool) -> Vec<Token> {
        let (node, process) = (&self.check.nodes[at], self.process);
        let (given, scope) = (node.element, node.scope);
        let found = match scope {
            None => Some((ElementIndex::PROCESS, process.root())),
            Some(_) => process.find(&given.element_id),
        };
        let Some((index, element)) = found else { return Vec::new() };
        let inside = Token { element: index, is_leaving: true, scope: Some(at), is_open };
        let outside = Token { scope, ..inside };
        if given.state == ElementState::Activating {
            // Its incident already names the expression that fails. A continuation of Camunda 7 has not begun.
            let has_failed = given.incident.as_ref().is_some_and(|it| it.error_type != "UNKNOWN");
            let token = if scope.is_some() { outside } else { inside };
            return match has_failed {
                true => self.activated(element, token.open()),
                false => vec![token.entering(index)],
            };
        }
        if given.job.is_some() || element.kind.has_job() {
            self.check_size(element, Some(at));
        }
        let gateways = given.tokens.iter().filter_map(|it| process.find(&it.gateway_id));
        let mut tokens: Vec<Token> = gateways.map(|it| inside.entering(it.0).open()).collect();
        let is_iteration = scope.is_some_and(|it| {
            let parent = &self.check.nodes[it];
            parent.scope.is_some() && parent.element.element_id == given.element_id
        });
        let sequence = element.multi_instance.as_ref().filter(|it| it.sequential);
        if element.multi_instance.is_none() || is_iteration {
            tokens.extend(self.handlers(element, inside));
        } else if sequence.is_some() {
            tokens.extend(self.children(element, outside.open()));
        }
        if scope.is_some() && !is_iteration {
            // Its output mappings see its own variables, so they are not judged with those of its scope.
            tokens.extend(self.boundaries(element, outside));
            tokens.push(outside);
        }
        tokens
    }

    fn run(&mut self, tokens: Vec<Token>) {
        // The first pass takes every path, and finds the variables that the model sets.
        for is_judged in [false, true] {
            let (mut seen, mut open) = (BTreeSet::new(), tokens.clone());
            while let Some(token) = open.pop() {
                if !seen.insert(token) {
                    continue;
                }
                let element = self.process.element(token.element);
                if !is_judged {
                    self.written.extend(outputs(element));
                } else if !token.is_leaving {
                    self.check_activation(element, token);
                }
                open.extend(match token.is_leaving {
                    true => self.successors(element, token, is_judged),
                    false => self.activated(element, token),
                });
            }
        }
    }

    fn activated(&self, element: &'a Element, token: Token) -> Vec<Token> {
        let mut tokens = self.children(element, token);
        tokens.extend(self.boundaries(element, token));
        tokens.push(Token { is_leaving: true, ..token });
        tokens
    }

    /// What runs inside a scope. A start event's own expressions belong to its subscription.
    fn children(&self, element: &'a Element, token: Token) -> Vec<Token> {
        let Some(scope) = element.kind.scope() else { return Vec::new() };
        let mut tokens = self.handlers(element, token);
        let start = match &element.kind {
            ElementKind::EventSubProcess(it) => Some(it.start),
            _ => scope.none_start,
        };
        let has_others = !scope.event_sub_processes.is_empty() || element.multi_instance.is_some();
        let is_open = token.is_open || has_others || !element.listeners.is_empty();
        tokens.extend(start.map(|element| Token { element, is_leaving: true, is_open, ..token }));
        tokens
    }

    /// What can start in an active scope at any time.
    fn handlers(&self, element: &'a Element, token: Token) -> Vec<Token> {
        let starts: &[ElementIndex] = match &element.kind {
            ElementKind::AdHocSubProcess(_) => &element.children,
            kind => kind.scope().map_or(&[], |it| &it.event_sub_processes),
        };
        starts.iter().map(|it| token.entering(*it).open()).collect()
    }

    fn boundaries(&self, element: &'a Element, token: Token) -> Vec<Token> {
        let leaving = |it: &ElementIndex| Token { element: *it, is_leaving: true, ..token.open() };
        element.boundary_events.iter().map(leaving).collect()
    }

    fn successors(&mut self, element: &'a Element, token: Token, is_judged: bool) -> Vec<Token> {
        let process = self.process;
        let (is_exclusive, default) = match &element.kind {
            ElementKind::ExclusiveGateway(it) => (true, it.default_flow),
            ElementKind::InclusiveGateway(it) => (false, it.default_flow),
            _ => (false, None),
        };
        let forks =
            !is_exclusive && element.outgoing.len() > 1 || !element.boundary_events.is_empty();
        let next = Token { is_open: token.is_open || forks || may_set_variables(element), ..token };
        let (mut tokens, mut has_held) = (Vec::new(), false);
        let others = element.outgoing.iter().filter(|it| Some(**it) != default);
        for flow in others.filter_map(|it| process.flow(*it)) {
            let condition =
                flow.condition.as_ref().filter(|_| is_judged && !(has_held && is_exclusive));
            let result = condition.map(|it| self.judge(element, token, it, Expected::Boolean, 0));
            // Any variable may still change on an open path.
            let holds = result.flatten().and_then(|it| it.as_bool()).filter(|_| !token.is_open);
            if holds != Some(false) && !(has_held && is_exclusive) {
                tokens.push(next.entering(flow.target));
            }
            has_held |= holds == Some(true);
        }
        match default.and_then(|it| process.flow(it)) {
            Some(flow) if !has_held => tokens.push(next.entering(flow.target)),
            None if tokens.is_empty() && !element.outgoing.is_empty() => {
                self.report(element, "has no condition that holds, and no default flow");
            }
            _ => {}
        }
        let jumps = (0..).map(ElementIndex).zip(&process.elements);
        match (&element.kind, element.kind.event()) {
            (ElementKind::IntermediateThrowEvent(_), Some(EventDefinition::Link { name })) => {
                let is_target = |it: &Element| {
                    it.scope == element.scope
                        && matches!(&it.kind, ElementKind::IntermediateCatchEvent(EventDefinition::Link { name: other }) if other == name)
                };
                tokens.extend(jumps.filter(|it| is_target(it.1)).map(|it| next.entering(it.0)));
            }
            (
                ElementKind::IntermediateThrowEvent(_) | ElementKind::EndEvent(_),
                Some(EventDefinition::Compensation { .. }),
            ) => {
                let handlers = jumps.filter_map(|it| it.1.compensation_handler);
                tokens.extend(handlers.map(|it| next.entering(it).open()));
                tokens.iter_mut().for_each(|it| it.is_open = true);
            }
            _ => {}
        }
        tokens
    }

    fn check_activation(&mut self, element: &'a Element, token: Token) {
        let (process, all) = (self.process, usize::MAX);
        let has_item = element.multi_instance.as_ref().is_some_and(|it| it.input_element.is_some());
        if let Some(it) = &element.multi_instance {
            self.judge(element, token, &it.input_collection, Expected::List, 0);
        }
        for (at, mapping) in element.inputs.iter().enumerate() {
            if let Attribute::Expression(source) = &mapping.source {
                self.judge(element, token, source, Expected::Any, at + usize::from(has_item));
            }
        }
        let token = Token { is_open: token.is_open || !element.listeners.is_empty(), ..token };
        let uses = Uses::of(process, element);
        let scope = element.kind.scope().into_iter().flat_map(|it| &it.event_sub_processes);
        let starts = scope.filter_map(|it| match &process.element(*it).kind {
            ElementKind::EventSubProcess(it) => Some(&it.start),
            _ => None,
        });
        let events = element.boundary_events.iter().chain(starts);
        let subscribed = events.flat_map(|it| Uses::of(process, process.element(*it)).expressions);
        for (expression, expected) in uses.expressions.into_iter().chain(subscribed) {
            self.judge(element, token, expression, expected, all);
        }
        if element.kind.has_job() {
            self.check_size(element, token.scope);
        }
        if let Some(reference) = uses.reference {
            self.check_reference(element, token, reference);
        }
    }

    fn check_size(&mut self, element: &Element, scope: Option<usize>) {
        if self.check.visible_bytes(scope) > JOBS_RESPONSE_BYTES_MAX {
            let finding = "has a job with more than 4 MB of variables, which is too large to activate unless its worker \
                fetches only some";
            self.report(element, finding);
        }
    }

    fn check_reference(
        &mut self,
        element: &'a Element,
        token: Token,
        (kind, id, binding): (DefinitionType, &'a Attribute, &'a Binding),
    ) {
        let tag_expression = binding.tag_expression();
        let mut evaluate = |expression: &Expression| {
            let value = self.judge(element, token, expression, Expected::String, usize::MAX)?;
            value.as_str().map(str::to_owned)
        };
        let id = match id {
            Attribute::Static(id) => Some(id.to_string()),
            Attribute::Expression(expression) => evaluate(expression),
        };
        let tag = match (binding, &tag_expression) {
            (_, Some(expression)) => evaluate(expression),
            (Binding::VersionTag(tag), None) => Some(tag.to_string()),
            _ => None,
        };
        let Some(id) = id else { return };
        let (definitions, tenant_id) = (self.check.definitions, self.check.tenant_id);
        let is_bound = |it: &&Version| match binding {
            Binding::Deployment => {
                it.deployments.iter().any(|it| self.version.deployments.contains(it))
            }
            _ => tag.as_ref().is_none_or(|tag| it.tag == *tag),
        };
        let Some(version) = definitions.usable(tenant_id, kind, &id).into_iter().find(is_bound)
        else {
            let what = format!("{kind:?}").to_lowercase();
            let which = match (binding, tag) {
                (Binding::Deployment, _) => " from its own deployment".to_owned(),
                (_, tag) => {
                    tag.map(|tag| format!(" with the version tag '{tag}'")).unwrap_or_default()
                }
            };
            let cause = match definitions.is_complete(tenant_id) {
                true => "which is not deployed",
                false => "which the source lacks, and the caller may not look for in the cluster",
            };
            return self.report(element, &format!("needs the {what} '{id}'{which}, {cause}"));
        };
        let (ElementKind::CallActivity(call), Some(process)) = (&element.kind, &version.process)
        else {
            return;
        };
        let scope = token.scope.filter(|_| call.propagate_all_parent_variables);
        let start = Token { element: ElementIndex::PROCESS, is_leaving: false, scope, ..token };
        if self.depth < CHECKED_CALL_DEPTH_MAX && self.check.called.insert((id, start)) {
            let mut written = self.written.clone();
            written.extend(self.scopes(element, token).flat_map(locals).chain(locals(element)));
            let (check, depth) = (&mut *self.check, self.depth + 1);
            Walk { check, version, process, written, depth }.run(vec![start]);
        }
    }

    /// The scopes around an element that have no instance yet.
    fn scopes(
        &self,
        element: &'a Element,
        token: Token,
    ) -> impl Iterator<Item = &'a Element> + use<'a> {
        let process = self.process;
        let active = token.scope.filter(|_| self.depth == 0).map(|at| self.check.nodes[at].element);
        let around = move |it: &&'a Element| it.scope.map(|scope| process.element(scope));
        std::iter::successors(around(&element), around)
            .take_while(move |it| active.is_none_or(|active| *it.id != *active.element_id))
    }

    /// Reports an expression that will fail, and returns its value if that is known. It sees `own` of the element's locals.
    fn judge(
        &mut self,
        element: &'a Element,
        token: Token,
        expression: &Expression,
        expected: Expected,
        own: usize,
    ) -> Option<Value> {
        let is_set_later = |name: &str| {
            let mut locals =
                self.scopes(element, token).flat_map(locals).chain(locals(element).take(own));
            self.written.contains(name) || PROVIDED.contains(&name) || locals.any(|it| it == name)
        };
        let names = || expression.variables().iter().map(|name| &**name);
        if names().any(is_set_later) {
            return None;
        }
        let text: String = expression.text().trim().chars().take(SHOWN_VALUE_CHARS_MAX).collect();
        let is_passed_on = |name: &str| {
            expected == Expected::Any
                && text == name
                && self.check.variable(token.scope, name).is_some()
        };
        if let Some(name) = names().find(|it| self.check.altered.contains(*it) && !is_passed_on(it))
        {
            let finding = format!(
                "reads the variable '{name}' in `{text}`, which has lost its value or its type"
            );
            self.report(element, &finding);
            return None;
        }
        let visible =
            Visible { check: self.check, scope: token.scope, has_read_null: Cell::new(false) };
        let result = expression.evaluate(&visible, &self.check.environment);
        let mut has_gap = visible.has_read_null.get();
        let problem = match result {
            Err(error) => format!("fails: {error}"),
            Ok(Evaluation { value, warnings }) => {
                let kinds: BTreeSet<WarningKind> = warnings.iter().map(|it| it.kind).collect();
                has_gap |= kinds.contains(&WarningKind::NoContextEntryFound)
                    || value.is_null() && kinds.is_empty();
                let has_failed = value.is_null() && !kinds.is_empty();
                if expected.admits(&value)
                    && !(has_failed && (!has_gap || expected != Expected::Any))
                {
                    return Some(value).filter(|_| !(has_gap && token.is_open));
                }
                match expected {
                    Expected::Any => {
                        "cannot be evaluated with the types of its variables".to_owned()
                    }
                    _ => format!(
                        "gives a value of the type {}, not {}",
                        value.type_name(),
                        expected.name()
                    ),
                }
            }
        };
        if !(has_gap && token.is_open) {
            self.report(element, &format!("has the expression `{text}`, which {problem}"));
        } else if !matches!(expected, Expected::Any | Expected::Boolean) {
            let (id, process) = (&element.id, &self.process.id);
            self.check.found.warnings.insert(format!("'{id}' in '{process}' needs `{text}`, which has no value yet; it raises an incident unless an earlier step sets one"));
        }
        None
    }

    fn report(&mut self, element: &Element, finding: &str) {
        self.check
            .found
            .risks
            .insert(format!("'{}' in '{}' {finding}", element.id, self.process.id));
    }
}

/// The positions of the elements of each process instance.
pub(super) fn instances(check: &Check<'_>) -> BTreeMap<usize, Vec<usize>> {
    let mut instances = BTreeMap::<_, Vec<_>>::new();
    for (at, node) in check.nodes.iter().enumerate() {
        instances.entry(node.instance).or_default().push(at);
    }
    instances
}
