//! Follows the paths that one process instance can still take, with the variables that it has now.
//!
//! An expression is judged only if its result is known: the model sets none of its variables on the way, and none is
//! absent that a worker, a user or a message may still set.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::Process;
use skep_bpmn::analysis::uses::{self, Expected, Uses, may_set_variables, outputs};
use skep_bpmn::model::{Binding, Element, ElementIndex, ElementKind, Mapping, Value as Attribute};
use skep_engine::limits::JOBS_RESPONSE_BYTES_MAX;
use skep_feel::{Expression, Value, WarningKind};
use skep_rest_model::hierarchy::ElementState;

use super::Check;
use super::evaluate::{Evaluated, evaluate};
use crate::limits::{CHECKED_CALL_DEPTH_MAX, SHOWN_VALUE_CHARS_MAX};
use crate::models::{Reference, Version, reference, throws_compensation};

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

fn targets(mappings: &[Mapping]) -> impl Iterator<Item = &str> {
    mappings.iter().filter_map(|it| it.target.first()).map(|name| &**name)
}

fn shown(expression: &Expression) -> String {
    expression.text().trim().chars().take(SHOWN_VALUE_CHARS_MAX).collect()
}

/// The variables that the activation of an element adds to its scope.
fn locals(element: &Element) -> impl Iterator<Item = &str> {
    let item = element.multi_instance.iter().filter_map(|it| it.input_element.as_deref());
    item.chain(targets(&element.inputs))
}

/// The elements that a throw event activates without a sequence flow: link catch events, or compensation handlers.
fn jump_targets(process: &Process, element: &Element) -> Vec<ElementIndex> {
    if throws_compensation(element) {
        return process.elements.iter().filter_map(|it| it.compensation_handler).collect();
    }
    uses::link_target(process, element).into_iter().collect()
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

    /// The tokens with which an active element continues.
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
                } else if token.is_leaving {
                    self.check_completion(element);
                } else {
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

    /// The tokens that follow one that leaves an element.
    fn successors(&mut self, element: &'a Element, token: Token, is_judged: bool) -> Vec<Token> {
        let is_exclusive = matches!(element.kind, ElementKind::ExclusiveGateway(_));
        let forks = !is_exclusive && element.outgoing.len() > 1
            || !element.boundary_events.is_empty()
            || throws_compensation(element);
        let next = Token { is_open: token.is_open || forks || may_set_variables(element), ..token };
        let mut targets = self.flow_targets(element, token, is_judged);
        targets.extend(jump_targets(self.process, element));
        targets.into_iter().map(|it| next.entering(it)).collect()
    }

    /// The targets of the outgoing flows that may be taken. Conditions count only if `is_judged`.
    fn flow_targets(
        &mut self,
        element: &'a Element,
        token: Token,
        is_judged: bool,
    ) -> Vec<ElementIndex> {
        let process = self.process;
        let (is_exclusive, default) = match &element.kind {
            ElementKind::ExclusiveGateway(it) => (true, it.default_flow),
            ElementKind::InclusiveGateway(it) => (false, it.default_flow),
            _ => (false, None),
        };
        let (mut targets, mut has_held) = (Vec::new(), false);
        let others = element.outgoing.iter().filter(|it| Some(**it) != default);
        for flow in others.filter_map(|it| process.flow(*it)) {
            let condition = flow.condition.as_ref().filter(|_| is_judged);
            let result =
                condition.and_then(|it| self.judge(element, token, it, Expected::Boolean, 0));
            // Any variable may still change on an open path.
            let holds = result.and_then(|it| it.as_bool()).filter(|_| !token.is_open);
            targets.extend((holds != Some(false)).then_some(flow.target));
            has_held |= holds == Some(true);
            if has_held && is_exclusive {
                break;
            }
        }
        match default.and_then(|it| process.flow(it)) {
            Some(flow) if !has_held => targets.push(flow.target),
            None if targets.is_empty() && !element.outgoing.is_empty() => {
                self.report(element, "has no condition that holds, and no default flow");
            }
            _ => {}
        }
        targets
    }

    fn check_activation(&mut self, element: &'a Element, token: Token) {
        let (process, all) = (self.process, usize::MAX);
        let warnings = self.version.warnings().iter().filter(|it| *it.element_id == *element.id);
        let described =
            warnings.map(|it| format!("'{}' in '{}': {}", element.id, process.id, it.reason));
        self.check.found.warnings.extend(described);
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
        if let Some(reference) = reference(element) {
            self.check_reference(element, token, reference);
        }
    }

    /// The variables at that time are unknown, so only the model is checked.
    fn check_completion(&mut self, element: &'a Element) {
        let outputs = element.outputs.iter().filter_map(|it| match &it.source {
            Attribute::Expression(it) => Some(it),
            Attribute::Static(_) => None,
        });
        let collected =
            element.multi_instance.iter().flat_map(|it| &it.output).map(|it| &it.element);
        for expression in outputs.chain(collected).chain(uses::conditions(self.process, element)) {
            self.check_functions(element, expression);
        }
    }

    /// Reports a call of a function that does not exist, which no variable can repair. Returns whether it has none.
    fn check_functions(&mut self, element: &Element, expression: &Expression) -> bool {
        let findings = expression.lint(&|_| false);
        let unknown = findings.iter().find(|it| it.kind == WarningKind::NoFunctionFound);
        if let Some(warning) = unknown {
            self.report(element, &format!("has the expression `{}`: {warning}", shown(expression)));
        }
        unknown.is_none()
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
        (kind, id, binding): Reference<'a>,
    ) {
        let tag_expression = binding.tag_expression();
        let mut text = |expression: &Expression| {
            let value = self.judge(element, token, expression, Expected::String, usize::MAX)?;
            value.as_str().map(str::to_owned)
        };
        let id = match id {
            Attribute::Static(id) => Some(id.to_string()),
            Attribute::Expression(expression) => text(expression),
        };
        let tag = match (binding, &tag_expression) {
            (_, Some(expression)) => text(expression),
            (Binding::VersionTag(tag), None) => Some(tag.to_string()),
            _ => None,
        };
        let Some(id) = id else { return };
        let (definitions, tenant_id) = (self.check.definitions, self.check.tenant_id);
        let is_bound = |it: &&Version| match binding {
            Binding::Deployment => self.version.is_deployed_with(it),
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
        self.check_functions(element, expression).then_some(())?;
        let is_set_later = |name: &str| {
            let mut locals =
                self.scopes(element, token).flat_map(locals).chain(locals(element).take(own));
            self.written.contains(name) || PROVIDED.contains(&name) || locals.any(|it| it == name)
        };
        let names = || expression.variables().iter().map(|name| &**name);
        if names().any(is_set_later) {
            return None;
        }
        let text = shown(expression);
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
        let Evaluated { result, has_gap } = evaluate(self.check, token.scope, expression, expected);
        let may_change = has_gap && token.is_open;
        match result {
            Ok(value) => return (!may_change).then_some(value),
            Err(problem) if !may_change => {
                self.report(element, &format!("has the expression `{text}`, which {problem}"));
            }
            Err(_) if matches!(expected, Expected::Any | Expected::Boolean) => {}
            Err(_) => {
                self.check.found.warnings.insert(format!(
                    "'{}' in '{}' needs `{text}`, which has no value yet; it raises an incident unless an earlier \
                     step sets one",
                    element.id, self.process.id
                ));
            }
        }
        None
    }

    fn report(&mut self, element: &Element, finding: &str) {
        let risk = format!("'{}' in '{}' {finding}", element.id, self.process.id);
        self.check.found.risks.insert(risk);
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
