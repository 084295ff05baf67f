//! Sound blocks, then a few mutations: a gateway of another kind, or a flow to another target.

use std::fmt;

use skep_random::Chance;

use super::super::{ERROR, TIMER, boundary, event, script};
use crate::common::{flow, flow_if, job, message, process_and};

/// Variables that an instance is created with. Each other variable is set by the job before its gateway.
pub(super) const INPUTS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trigger {
    Message,
    Timer,
    Error,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Start,
    End,
    Terminate,
    Error,
    Task,
    Script {
        variable: usize,
        value: bool,
    },
    /// Its worker sets the variable.
    Job(Option<usize>),
    Exclusive,
    Inclusive,
    Parallel,
    SubProcess,
    Boundary {
        host: usize,
        trigger: Trigger,
        interrupts: bool,
    },
}

pub(super) struct Node {
    pub(super) kind: Kind,
    pub(super) scope: Option<usize>,
}

pub(super) struct Flow {
    pub(super) source: usize,
    pub(super) target: usize,
    /// It is taken if the variable has the value. Only exclusive and inclusive gateways evaluate it.
    pub(super) condition: Option<(usize, bool)>,
}

/// Elements are in topological order, except for the flows that close loops.
pub(super) struct Model {
    pub(super) nodes: Vec<Node>,
    pub(super) flows: Vec<Flow>,
    pub(super) variables: usize,
    chance: Chance,
}

#[derive(Clone, Copy)]
struct Place {
    scope: Option<usize>,
    depth: usize,
    is_in_loop: bool,
}

const GATEWAYS: [Kind; 4] = [Kind::Exclusive, Kind::Inclusive, Kind::Parallel, Kind::Parallel];

impl Model {
    pub(super) fn new(seed: u64) -> Self {
        let mut model = Self {
            nodes: Vec::new(),
            flows: Vec::new(),
            variables: INPUTS,
            chance: Chance::new(seed),
        };
        let place = Place { scope: None, depth: 0, is_in_loop: false };
        let start = model.add(Kind::Start, place, None);
        let last = model.block(start, place);
        model.chain(last, Place { depth: 1, ..place });
        for _ in 0..model.chance.below(3) {
            model.mutate();
        }
        model
    }

    fn add(&mut self, kind: Kind, place: Place, after: Option<usize>) -> usize {
        self.nodes.push(Node { kind, scope: place.scope });
        let target = self.nodes.len() - 1;
        self.flows.extend(after.map(|source| Flow { source, target, condition: None }));
        target
    }

    fn chain(&mut self, mut last: usize, place: Place) -> usize {
        for _ in 0..self.chance.below(3) {
            last = self.step(last, place);
        }
        last
    }

    fn step(&mut self, after: usize, place: Place) -> usize {
        let inside = Place { depth: place.depth + 1, ..place };
        let nests = place.depth < 3 && self.nodes.len() < 20;
        match self.chance.below(if nests { 12 } else { 6 }) {
            0 => self.add(Kind::Task, place, Some(after)),
            1 => {
                let (variable, value) = (self.chance.below(INPUTS), self.chance.percent(50));
                self.add(Kind::Script { variable, value }, place, Some(after))
            }
            2..5 => self.add(Kind::Job(None), place, Some(after)),
            5 => {
                let host = self.add(Kind::Job(None), place, Some(after));
                self.attach(host, Trigger::Message, place)
            }
            6..9 => self.block(after, place),
            9 => {
                let head = self.add(Kind::Task, place, Some(after));
                let last = self.chain(head, Place { is_in_loop: true, ..inside });
                let (split, variable) = self.decide(Kind::Exclusive, last, place);
                self.flows.push(Flow {
                    source: split,
                    target: head,
                    condition: Some((variable, true)),
                });
                self.add(Kind::Task, place, Some(split))
            }
            _ => {
                let host = self.add(Kind::SubProcess, place, Some(after));
                let inside = Place { scope: Some(host), ..inside };
                let start = self.add(Kind::Start, inside, None);
                let first = self.add(Kind::Job(None), inside, Some(start));
                self.block(first, inside);
                let throws =
                    self.nodes.iter().any(|it| it.kind == Kind::Error && it.scope == Some(host));
                match self.chance.percent(40) {
                    _ if throws => self.attach(host, Trigger::Error, place),
                    true => self.attach(host, Trigger::Timer, place),
                    false => host,
                }
            }
        }
    }

    /// A job, and a gateway for the variable that it sets.
    fn decide(&mut self, kind: Kind, after: usize, place: Place) -> (usize, usize) {
        self.variables += 1;
        let job = self.add(Kind::Job(Some(self.variables - 1)), place, Some(after));
        (self.add(kind, place, Some(job)), self.variables - 1)
    }

    /// A boundary event, whose path ends or merges after its activity.
    fn attach(&mut self, host: usize, trigger: Trigger, place: Place) -> usize {
        let interrupts = trigger != Trigger::Message || self.chance.percent(60);
        let event = self.add(Kind::Boundary { host, trigger, interrupts }, place, None);
        if self.chance.percent(if interrupts { 30 } else { 80 }) {
            self.end(event, place);
            return host;
        }
        let kind = self.chance.pick(&[Kind::Exclusive, Kind::Inclusive]);
        let merge = self.add(kind, place, Some(host));
        self.flows.push(Flow { source: event, target: merge, condition: None });
        merge
    }

    fn end(&mut self, after: usize, place: Place) {
        let error = if place.scope.is_some() { Kind::Error } else { Kind::End };
        let kind = self.chance.pick(&[Kind::End, Kind::Terminate, error]);
        self.add(kind, place, Some(after));
    }

    fn block(&mut self, after: usize, place: Place) -> usize {
        let kind = self.chance.pick(&GATEWAYS);
        let (split, own) = if place.is_in_loop {
            let (split, variable) = self.decide(kind, after, place);
            (split, Some(variable))
        } else {
            (self.add(kind, place, Some(after)), None)
        };
        let mut ends = Vec::new();
        for branch in 0..2 + self.chance.below(2) {
            let variable = own.unwrap_or_else(|| self.chance.below(INPUTS));
            let condition = (branch > 0).then_some((variable, self.chance.percent(50)));
            let first = self.chance.pick(&[Kind::Task, Kind::Job(None)]);
            let target = self.add(first, place, None);
            self.flows.push(Flow { source: split, target, condition });
            let last = self.chain(target, Place { depth: place.depth + 1, ..place });
            if branch > 0 && self.chance.percent(20) {
                self.end(last, place)
            } else {
                ends.push(last)
            }
        }
        let target = self.add(kind, place, None);
        self.flows.extend(ends.into_iter().map(|source| Flow { source, target, condition: None }));
        target
    }

    fn mutate(&mut self) {
        if self.chance.percent(50) {
            let gateways: Vec<usize> = (0..self.nodes.len())
                .filter(|it| GATEWAYS.contains(&self.nodes[*it].kind))
                .collect();
            let gateway = self.chance.pick(&gateways);
            // A loop that forks in each round has no end.
            if self.flows.iter().all(|it| it.source != gateway || it.target > gateway) {
                self.nodes[gateway].kind = self.chance.pick(&GATEWAYS);
            }
            return;
        }
        let flow = self.chance.below(self.flows.len());
        let source = self.flows[flow].source;
        let fits = |target: &usize| {
            let node = &self.nodes[*target];
            node.scope == self.nodes[source].scope
                && !matches!(node.kind, Kind::Boundary { .. })
                && !matches!(self.nodes[target - 1].kind, Kind::Job(Some(_)))
        };
        let targets: Vec<usize> = (source + 1..self.nodes.len()).filter(fits).collect();
        if let Some(target) = self.chance.pick_any(targets.into_iter()) {
            self.flows[flow].target = target;
        }
    }

    pub(super) fn condition(&self, flow: &Flow) -> Option<(usize, bool)> {
        flow.condition
            .filter(|_| matches!(self.nodes[flow.source].kind, Kind::Exclusive | Kind::Inclusive))
    }

    pub(super) fn xml(&self) -> String {
        let events = self
            .nodes
            .iter()
            .enumerate()
            .filter(|(_, it)| matches!(it.kind, Kind::Boundary { .. }));
        let messages: String =
            events.map(|(at, _)| message(&format!("m{at}"), &format!("m{at}"))).collect();
        process_and(&self.scope(None), &(messages + r#"<error id="failure" errorCode="E"/>"#))
    }

    fn scope(&self, scope: Option<usize>) -> String {
        let mut xml = String::new();
        for (at, node) in self.nodes.iter().enumerate().filter(|(_, it)| it.scope == scope) {
            let (id, mut default) = (format!("n{at}"), String::new());
            for (number, it) in self.flows.iter().enumerate().filter(|(_, it)| it.source == at) {
                let (name, target) = (format!("f{number}"), format!("n{}", it.target));
                xml += &match self.condition(it) {
                    Some((variable, true)) => {
                        flow_if(&name, &id, &target, &format!("=v{variable}"))
                    }
                    Some((variable, false)) => {
                        flow_if(&name, &id, &target, &format!("=not(v{variable})"))
                    }
                    None => {
                        default = format!(r#"default="{name}""#);
                        flow(&name, &id, &target)
                    }
                };
            }
            xml += &match node.kind {
                Kind::Start => event("startEvent", &id, ""),
                Kind::End => event("endEvent", &id, ""),
                Kind::Terminate => event("endEvent", &id, "<terminateEventDefinition/>"),
                Kind::Error => event("endEvent", &id, ERROR),
                Kind::Task => event("task", &id, ""),
                Kind::Script { variable, value } => {
                    script(&id, &format!("v{variable}"), &value.to_string())
                }
                Kind::Job(_) => job(&id),
                Kind::Exclusive => format!(r#"<exclusiveGateway id="{id}" {default}/>"#),
                Kind::Inclusive => format!(r#"<inclusiveGateway id="{id}" {default}/>"#),
                Kind::Parallel => event("parallelGateway", &id, ""),
                Kind::SubProcess => event("subProcess", &id, &self.scope(Some(at))),
                Kind::Boundary { host, trigger, interrupts } => {
                    let message = format!(r#"<messageEventDefinition messageRef="m{at}"/>"#);
                    let definition = match trigger {
                        Trigger::Message => message.as_str(),
                        Trigger::Timer => TIMER,
                        Trigger::Error => ERROR,
                    };
                    boundary(&id, &format!("n{host}"), interrupts, definition)
                }
            };
        }
        xml
    }
}

impl fmt::Display for Model {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, node) in self.nodes.iter().enumerate() {
            let scope = node.scope.map(|it| format!(" in n{it}")).unwrap_or_default();
            write!(formatter, "  n{at} {:?}{scope} ->", node.kind)?;
            for flow in self.flows.iter().filter(|it| it.source == at) {
                let condition = self.condition(flow).map(|(it, value)| format!("[v{it}={value}]"));
                write!(formatter, " n{}{}", flow.target, condition.unwrap_or_default())?;
            }
            writeln!(formatter)?;
        }
        Ok(())
    }
}
