//! Runs a model as the engine does: a command moves tokens breadth first until all of them wait.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::generate::{INPUTS, Kind, Model, Trigger};

const STATES_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct Outcome {
    /// The joins that keep a token in a state where nothing can happen, each with the commands that lead there.
    pub(super) stuck: BTreeMap<usize, String>,
    pub(super) fired: BTreeSet<usize>,
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Instance {
    /// Jobs and sub-processes, and whether their non-interrupting event has occurred.
    active: Vec<(usize, bool)>,
    /// The flows of the tokens at joins.
    waiting: Vec<usize>,
    variables: Vec<bool>,
}

enum Step {
    Enter(usize),
    CheckJoins(Option<usize>),
    Complete(usize),
}

struct Command<'a> {
    model: &'a Model,
    instance: Instance,
    steps: VecDeque<Step>,
    fired: &'a mut BTreeSet<usize>,
}

/// `None` if there are too many states, or two instances of a sub-process at once.
pub(super) fn explore(model: &Model) -> Option<Outcome> {
    let (mut outcome, mut seen, mut open) = (Outcome::default(), BTreeSet::new(), VecDeque::new());
    for inputs in 0..1 << INPUTS {
        let variables =
            (0..model.variables).map(|it| it < INPUTS && inputs >> it & 1 == 1).collect();
        let instance = Instance { variables, ..Instance::default() };
        let started = Command::run(model, instance, &mut outcome.fired, |it| it.activate(0))?;
        open.push_back((started, format!("inputs:{inputs}")));
    }
    while let Some((instance, run)) = open.pop_front() {
        if !seen.insert(instance.clone()) {
            continue;
        }
        if seen.len() > STATES_MAX {
            return None;
        }
        let before = open.len();
        for (at, &(node, has_occurred)) in instance.active.iter().enumerate() {
            let mut send = |name: String, change: &dyn Fn(&mut Command<'_>)| {
                let next = Command::run(model, instance.clone(), &mut outcome.fired, change)?;
                open.push_back((next, format!("{run} {name}")));
                Some(())
            };
            if let Kind::Job(variable) = model.nodes[node].kind {
                for value in [false, true].into_iter().take(1 + usize::from(variable.is_some())) {
                    let result = variable.map(|it| format!(":v{it}:{value}")).unwrap_or_default();
                    send(format!("job:n{node}{result}"), &|it| {
                        it.instance.active.remove(at);
                        if let Some(variable) = variable {
                            it.instance.variables[variable] = value;
                        }
                        it.leave(node);
                    })?;
                }
            }
            for (event, other) in model.nodes.iter().enumerate() {
                let Kind::Boundary { host, trigger, interrupts } = other.kind else { continue };
                if host != node || has_occurred {
                    continue;
                }
                // A worker throws the error, if no sub-process on the way catches it.
                let throws = |it: &(usize, bool)| {
                    matches!(model.nodes[it.0].kind, Kind::Job(_))
                        && catcher(model, it.0) == Some(event)
                };
                if trigger != Trigger::Error || instance.active.iter().any(throws) {
                    send(format!("{trigger:?}:{event}"), &|it| {
                        it.instance.active[at].1 = true;
                        if interrupts {
                            it.instance.active.remove(at);
                            it.clear(Some(node));
                        }
                        it.leave(event);
                    })?;
                }
            }
        }
        if open.len() == before {
            for flow in &instance.waiting {
                outcome.stuck.entry(model.flows[*flow].target).or_insert_with(|| run.clone());
            }
        }
    }
    Some(outcome)
}

fn catcher(model: &Model, node: usize) -> Option<usize> {
    let scope = model.nodes[node].scope?;
    let catches = Kind::Boundary { host: scope, trigger: Trigger::Error, interrupts: true };
    model.nodes.iter().position(|it| it.kind == catches).or_else(|| catcher(model, scope))
}

impl<'a> Command<'a> {
    fn run(
        model: &'a Model,
        instance: Instance,
        fired: &'a mut BTreeSet<usize>,
        change: impl FnOnce(&mut Self),
    ) -> Option<Instance> {
        let mut command = Self { model, instance, steps: VecDeque::new(), fired };
        change(&mut command);
        while let Some(step) = command.steps.pop_front() {
            match step {
                Step::Enter(node) => {
                    let is_second = |it: &(usize, bool)| {
                        it.0 == node && model.nodes[node].kind == Kind::SubProcess
                    };
                    if command.instance.active.iter().any(is_second) {
                        return None;
                    }
                    command.steps.push_back(Step::CheckJoins(model.nodes[node].scope));
                    command.enter(node);
                }
                Step::CheckJoins(scope) => {
                    let joins = command.joins(scope).into_iter();
                    joins
                        .filter(|it| model.nodes[*it].kind == Kind::Inclusive)
                        .for_each(|it| command.enter(it));
                }
                Step::Complete(node) => {
                    if let Some(at) = command.instance.active.iter().position(|it| it.0 == node) {
                        command.instance.active.remove(at);
                        command.leave(node);
                    }
                }
            }
        }
        command.instance.active.sort_unstable();
        command.instance.waiting.sort_unstable();
        Some(command.instance)
    }

    fn is_join(&self, node: usize) -> bool {
        matches!(self.model.nodes[node].kind, Kind::Parallel | Kind::Inclusive)
    }

    fn joins(&self, scope: Option<usize>) -> BTreeSet<usize> {
        let joins = self.instance.waiting.iter().map(|it| self.model.flows[*it].target);
        joins.filter(|it| self.model.nodes[*it].scope == scope).collect()
    }

    /// The incoming flows of a join that have a token, and the others.
    fn flows(&self, join: usize) -> (Vec<usize>, Vec<usize>) {
        let incoming =
            (0..self.model.flows.len()).filter(|it| self.model.flows[*it].target == join);
        incoming.partition(|it| self.instance.waiting.contains(it))
    }

    fn is_moving(&self, scope: Option<usize>) -> bool {
        self.steps.iter().any(|it| matches!(it, Step::Enter(node) if self.model.nodes[*node].scope == scope && !self.is_join(*node)))
    }

    /// Whether a token at a node can get to one of these flows without passing their join.
    fn reaches(&self, node: usize, join: usize, flows: &[usize]) -> bool {
        let (mut seen, mut open) = (BTreeSet::from([join]), vec![node]);
        while let Some(node) = open.pop() {
            if seen.insert(node) {
                open.extend(
                    self.model.flows.iter().filter(|it| it.source == node).map(|it| it.target),
                );
                let is_attached = |it: &usize| matches!(self.model.nodes[*it].kind, Kind::Boundary { host, .. } if host == node);
                open.extend((0..self.model.nodes.len()).filter(is_attached));
            }
        }
        flows
            .iter()
            .map(|it| self.model.flows[*it].source)
            .any(|it| it != join && seen.contains(&it))
    }

    fn enter(&mut self, node: usize) {
        if !self.is_join(node) {
            return self.activate(node);
        }
        let (marked, empty) = self.flows(node);
        let is_ready = || {
            let (nodes, scope) = (&self.model.nodes, self.model.nodes[node].scope);
            let joins = self.joins(scope);
            let inclusive = joins.iter().copied().filter(|it| nodes[*it].kind == Kind::Inclusive);
            let mut others = self.instance.active.iter().map(|it| it.0).chain(inclusive);
            nodes[node].kind == Kind::Inclusive
                && !self.is_moving(scope)
                && !joins.iter().any(|it| self.flows(*it).1.is_empty())
                && !others
                    .any(|it| self.reaches(it, node, &empty) && !self.reaches(it, node, &marked))
        };
        if !marked.is_empty() && (empty.is_empty() || is_ready()) {
            for flow in marked {
                let at = self.instance.waiting.iter().position(|it| *it == flow);
                self.instance.waiting.remove(at.expect("it has a token"));
            }
            self.fired.insert(node);
            self.activate(node);
        }
    }

    fn activate(&mut self, node: usize) {
        let scope = self.model.nodes[node].scope;
        match self.model.nodes[node].kind {
            Kind::Job(_) => return self.instance.active.push((node, false)),
            Kind::SubProcess => {
                self.instance.active.push((node, false));
                return self.activate(node + 1);
            }
            Kind::Error => {
                self.clear(scope);
                self.instance.active.retain(|it| Some(it.0) != scope);
                return self.leave(catcher(self.model, node).expect("its scope catches it"));
            }
            Kind::Terminate => self.clear(scope),
            Kind::Script { variable, value } => self.instance.variables[variable] = value,
            _ => {}
        }
        self.leave(node);
    }

    fn leave(&mut self, node: usize) {
        let model = self.model;
        let outgoing = (0..model.flows.len()).filter(|it| model.flows[*it].source == node);
        let (mut taken, plain): (Vec<usize>, Vec<usize>) =
            outgoing.partition(|it| model.condition(&model.flows[*it]).is_some());
        taken.retain(|it| {
            model.flows[*it]
                .condition
                .is_some_and(|(variable, value)| self.instance.variables[variable] == value)
        });
        if taken.is_empty() {
            taken = plain;
        } else if model.nodes[node].kind == Kind::Exclusive {
            taken.truncate(1);
        }
        for &flow in &taken {
            if self.is_join(model.flows[flow].target) {
                self.instance.waiting.push(flow);
            }
            self.steps.push_back(Step::Enter(model.flows[flow].target));
        }
        let scope = model.nodes[node].scope;
        if taken.is_empty() {
            self.steps.push_back(Step::CheckJoins(scope));
            let is_busy = self.instance.active.iter().any(|it| model.nodes[it.0].scope == scope);
            if !is_busy && !self.is_moving(scope) && self.joins(scope).is_empty() {
                self.steps.extend(scope.map(Step::Complete));
            }
        }
    }

    /// Removes everything in a scope.
    fn clear(&mut self, scope: Option<usize>) {
        let model = self.model;
        let is_inside = |node: usize| {
            std::iter::successors(Some(model.nodes[node].scope), |it| {
                Some(model.nodes[(*it)?].scope)
            })
            .any(|it| it == scope)
        };
        self.instance.active.retain(|it| !is_inside(it.0));
        self.instance.waiting.retain(|it| !is_inside(model.flows[*it].target));
        self.steps.retain(
            |it| !matches!(it, Step::Enter(node) | Step::Complete(node) if is_inside(*node)),
        );
    }
}
