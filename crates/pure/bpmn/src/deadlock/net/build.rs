//! Translates each element into nodes, by the engine's semantics.

use std::collections::BTreeMap;

use skep_feel::Value;

use super::events::{Events, Throw};
use super::{Kind, Net, Node, NodeId, Reset, node_of};
use crate::deadlock::data::{Data, Moment, Write};
use crate::deadlock::graph::{Graph, is_join};
use crate::model::{self, Element, ElementIndex, ElementKind, EventDefinition, FlowIndex};

/// `None` if the budget is spent.
pub(super) fn net<'a>(graph: &'a Graph<'a>, data: Option<&'a Data>) -> Option<Net<'a>> {
    let net = Net {
        graph,
        data,
        nodes: Vec::new(),
        starts: Vec::new(),
        arrivals: BTreeMap::new(),
        exits: BTreeMap::new(),
        events: BTreeMap::new(),
        is_live: Vec::new(),
    };
    let mut builder = Builder { net, graph, events: Events::new(graph) };
    for (index, _) in graph.elements() {
        builder.net.add(Kind::Instant, index, Vec::new());
    }
    for (index, join) in graph.elements().filter(|(_, it)| is_join(it)) {
        for &flow in &join.incoming {
            let arrival = builder.net.add(Kind::Arrival(flow), index, vec![vec![node_of(index)]]);
            builder.net.arrivals.insert(flow, arrival);
        }
    }
    for (index, element) in graph.elements() {
        if graph.budget.is_spent() {
            return None;
        }
        let (kind, alternatives) = builder.translate(index, element);
        let node = &mut builder.net.nodes[node_of(index)];
        node.kind = if is_join(element) { Kind::Join } else { kind };
        node.alternatives = alternatives;
    }
    (!graph.budget.is_spent()).then_some(builder.net)
}

impl Net<'_> {
    pub(super) fn add(
        &mut self,
        kind: Kind,
        element: ElementIndex,
        alternatives: Vec<Vec<NodeId>>,
    ) -> NodeId {
        self.graph.budget.spend(8);
        self.nodes.push(Node {
            kind,
            element,
            scope: self.graph.scope_of(element),
            alternatives,
            reset: None,
            reads: Vec::new(),
            writes: Vec::new(),
            escalates: false,
            loop_head: None,
            rank: usize::MAX,
            is_relevant: false,
        });
        self.nodes.len() - 1
    }
}

/// The number of instances of a multi-instance activity, if its collection is a literal.
fn instances(element: &Element) -> Option<usize> {
    Some(element.multi_instance.as_ref()?.input_collection.as_literal()?.as_list()?.len())
}

struct Builder<'a> {
    net: Net<'a>,
    graph: &'a Graph<'a>,
    events: Events<'a>,
}

type Translation = (Kind, Vec<Vec<NodeId>>);

impl Builder<'_> {
    /// The first node of an element. A multi-instance activity is one instance.
    fn translate(&mut self, index: ElementIndex, element: &Element) -> Translation {
        match &element.kind {
            _ if instances(element) == Some(0) => (Kind::Instant, vec![self.leave(index)]),
            ElementKind::Process(scope) => {
                self.start(scope);
                (Kind::Instant, Vec::new())
            }
            ElementKind::SubProcess(scope) => self.enter(index, scope.none_start.as_slice()),
            ElementKind::EventSubProcess(it) => self.enter(index, &[it.start]),
            ElementKind::AdHocSubProcess(_) => self.enter(index, &self.graph.tools(index)),
            ElementKind::ExclusiveGateway(it) | ElementKind::InclusiveGateway(it) => {
                (Kind::Instant, vec![self.split(index, it.default_flow)])
            }
            ElementKind::EventBasedGateway { targets } => {
                let possible = self.events.contenders(targets).into_iter();
                (Kind::Wait, possible.map(|it| vec![node_of(it)]).collect())
            }
            ElementKind::IntermediateThrowEvent(event) | ElementKind::EndEvent(event) => {
                self.throw(index, event)
            }
            ElementKind::IntermediateCatchEvent(event) => {
                let is_triggered = matches!(event, EventDefinition::Link { .. })
                    || element.incoming.iter().any(|it| {
                        let source = self.graph.element(self.graph.flow(*it).source);
                        matches!(source.kind, ElementKind::EventBasedGateway { .. })
                    });
                (if is_triggered { Kind::Instant } else { Kind::Wait }, vec![self.leave(index)])
            }
            ElementKind::StartEvent(_)
            | ElementKind::BoundaryEvent(_)
            | ElementKind::ParallelGateway
            | ElementKind::ManualTask
            | ElementKind::UndefinedTask
            | ElementKind::ScriptTaskExpression(_)
            | ElementKind::BusinessRuleTaskDecision(_) => {
                let kind = if element.listeners.is_empty() { Kind::Instant } else { Kind::Wait };
                (kind, vec![self.leave(index)])
            }
            ElementKind::ServiceTask(_)
            | ElementKind::SendTask(_)
            | ElementKind::ScriptTaskJob(_)
            | ElementKind::BusinessRuleTaskJob(_)
            | ElementKind::UserTask(_)
            | ElementKind::UserTaskJob(_)
            | ElementKind::ReceiveTask(_)
            | ElementKind::CallActivity(_) => (Kind::Wait, self.task(index)),
        }
    }

    fn target(&self, flow: FlowIndex) -> NodeId {
        let arrival = self.net.arrivals.get(&flow).copied();
        arrival.unwrap_or_else(|| node_of(self.graph.flow(flow).target))
    }

    fn writes(&self, index: ElementIndex, moment: Moment) -> Vec<Write> {
        self.net.data.map(|it| it.writes(index, moment)).unwrap_or_default()
    }

    /// The tokens of a completed element.
    fn leave(&mut self, index: ElementIndex) -> Vec<NodeId> {
        let next = match self.graph.link_target(index) {
            Some(catch) => vec![node_of(catch)],
            None => self.graph.element(index).outgoing.iter().map(|it| self.target(*it)).collect(),
        };
        let writes = self.writes(index, Moment::Completion);
        if writes.is_empty() {
            return next;
        }
        let writer = self.net.add(Kind::Instant, index, vec![next]);
        self.net.nodes[writer].writes = writes;
        vec![writer]
    }

    /// Each start event starts an instance of its own. Compensation handlers are searched apart from it.
    fn start(&mut self, scope: &model::Scope) {
        let events = self.subscribe(ElementIndex::PROCESS);
        for &start in scope.none_start.iter().chain(&scope.event_starts) {
            self.graph.budget.spend(events.len());
            if self.graph.budget.is_spent() {
                return;
            }
            let tokens = [events.as_slice(), &[node_of(start)]].concat();
            let first = self.net.add(Kind::Instant, start, vec![tokens]);
            self.net.starts.push(first);
        }
        if self.events.compensates {
            self.net.starts.extend(self.graph.handlers.iter().map(|it| node_of(*it)));
        }
    }

    /// A sub-process, which begins at one of these elements.
    fn enter(&mut self, index: ElementIndex, starts: &[ElementIndex]) -> Translation {
        let next = self.leave(index);
        let exit = self.net.add(Kind::Exit, index, vec![next]);
        self.net.exits.insert(index, exit);
        let mut tokens = self.subscribe(index);
        if matches!(self.graph.element(index).kind, ElementKind::AdHocSubProcess(_)) {
            let tools = starts.iter().map(|it| vec![node_of(*it)]).chain([Vec::new()]);
            let choice = self.net.add(Kind::Wait, index, tools.collect());
            self.net.nodes[choice].scope = index;
            tokens.push(choice);
        } else {
            tokens.extend(starts.iter().map(|it| node_of(*it)));
        }
        tokens.push(exit);
        self.net.nodes[node_of(index)].writes = self.writes(index, Moment::Activation);
        (Kind::Enter, vec![tokens])
    }

    /// The event nodes of a scope.
    fn subscribe(&mut self, scope: ElementIndex) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        for (event, certainty) in self.events.of(scope) {
            let (next, reset) = self.trigger(event);
            let id = self.net.add(Kind::Event(certainty), event, vec![vec![next], Vec::new()]);
            let node = &mut self.net.nodes[id];
            (node.scope, node.reset) = (scope, reset);
            nodes.push(id);
        }
        self.net.events.insert(scope, nodes.clone());
        nodes
    }

    /// What follows a boundary event, or the start event of an event sub-process, and what it interrupts.
    fn trigger(&self, event: ElementIndex) -> (NodeId, Option<Reset>) {
        let (next, scope, is_terminated) = match &self.graph.element(event).kind {
            ElementKind::BoundaryEvent(it) => (event, it.attached_to, true),
            _ => {
                let sub_process = self.graph.scope_of(event);
                (sub_process, self.graph.scope_of(sub_process), false)
            }
        };
        (node_of(next), self.events.interrupts(event).then_some(Reset { scope, is_terminated }))
    }

    /// Each non-interrupting boundary event occurs once or not; then the task completes or is interrupted.
    fn task(&mut self, index: ElementIndex) -> Vec<Vec<NodeId>> {
        let events = self.events.of(index).into_iter().map(|(event, _)| event);
        let (interrupting, others): (Vec<_>, Vec<_>) =
            events.partition(|it| self.events.interrupts(*it));
        let mut alternatives = vec![self.leave(index)];
        alternatives.extend(interrupting.into_iter().map(|it| vec![node_of(it)]));
        for event in others.into_iter().rev() {
            let rest = self.net.add(Kind::Wait, index, alternatives);
            alternatives = vec![vec![rest], vec![node_of(event), rest]];
        }
        alternatives
    }

    /// The conditions of a gateway as a chain of tests. An inclusive gateway has a second chain, for when a flow is taken.
    fn split(&mut self, index: ElementIndex, default: Option<FlowIndex>) -> Vec<NodeId> {
        let outgoing = &self.graph.element(index).outgoing;
        let is_inclusive = self.net.is_inclusive(index);
        let incident = self.net.add(Kind::Incident, index, Vec::new());
        let mut none_taken = match default {
            Some(flow) => vec![self.target(flow)],
            None if outgoing.is_empty() => Vec::new(),
            None => vec![incident],
        };
        let mut some_taken = Vec::new();
        for &flow in outgoing.iter().rev().filter(|it| Some(**it) != default) {
            self.graph.budget.spend(some_taken.len());
            if self.graph.budget.is_spent() {
                break;
            }
            let taken = [&[self.target(flow)], some_taken.as_slice()].concat();
            let literal = self.graph.flow(flow).condition.as_ref().map(|it| it.as_literal());
            let mut before = |rest: Vec<NodeId>| match literal {
                None | Some(Some(Value::Boolean(true))) => taken.clone(),
                Some(Some(Value::Boolean(false))) => rest,
                Some(Some(_)) => vec![incident],
                Some(None) => {
                    vec![self.net.add(Kind::Test(flow), index, vec![taken.clone(), rest])]
                }
            };
            none_taken = before(none_taken);
            if is_inclusive {
                some_taken = before(some_taken);
            }
        }
        let reads: Vec<_> = self.net.data.into_iter().flat_map(|it| it.reads(index)).collect();
        if reads.is_empty() {
            return none_taken;
        }
        let reader = self.net.add(Kind::Instant, index, vec![none_taken]);
        self.net.nodes[reader].reads = reads;
        vec![reader]
    }

    fn throw(&mut self, index: ElementIndex, event: &EventDefinition) -> Translation {
        // What the model does not decide ends the run, so that it cannot become a warning.
        let unknown =
            (Vec::new(), Some(Reset { scope: ElementIndex::PROCESS, is_terminated: false }));
        let (next, reset) = match event {
            EventDefinition::Terminate => (
                Vec::new(),
                Some(Reset { scope: self.graph.scope_of(index), is_terminated: false }),
            ),
            EventDefinition::Error { .. } | EventDefinition::Escalation { .. } => {
                match self.events.throw(index, event) {
                    Throw::Caught(catch) if self.is_repeated(index, catch) => unknown,
                    Throw::Caught(catch) => match self.trigger(catch) {
                        (next, None) => {
                            self.net.nodes[node_of(index)].escalates = true;
                            ([vec![next], self.leave(index)].concat(), None)
                        }
                        (next, reset) => (vec![next], reset),
                    },
                    Throw::Ignored => (self.leave(index), None),
                    Throw::Unknown => unknown,
                }
            }
            EventDefinition::MessageJob(_) | EventDefinition::Compensation { .. } => {
                return (Kind::Wait, vec![self.leave(index)]);
            }
            _ => (self.leave(index), None),
        };
        self.net.nodes[node_of(index)].reset = reset;
        (Kind::Instant, vec![next])
    }

    /// Whether several instances are known to trigger a non-interrupting boundary event, where the net has one.
    fn is_repeated(&self, throw: ElementIndex, catch: ElementIndex) -> bool {
        let ElementKind::BoundaryEvent(boundary) = &self.graph.element(catch).kind else {
            return false;
        };
        let mut left =
            self.graph.ancestors(throw).filter(|it| self.graph.contains(boundary.attached_to, *it));
        !boundary.interrupting && left.any(|it| instances(self.graph.element(it)) > Some(1))
    }
}
