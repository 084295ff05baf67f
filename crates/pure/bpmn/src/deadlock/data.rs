//! Data-flow analysis of a model: the terms that conditions test, and the elements that write them.
//!
//! A term has one representative value for each class of values that the conditions can tell apart. The search assumes one
//! when a gateway first needs it, and keeps it until the model overwrites it. What workers write is not in the model.

mod assignments;

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_feel::{Formula, Number, Term, Value};

use super::graph::Graph;
use crate::model::{ElementIndex, FlowIndex};

pub(super) use assignments::Moment;
use assignments::{Assignment, Scopes};

/// A position in [`Data::subjects`].
pub(super) type SubjectId = usize;

/// The position in [`Subject::values`] of each subject whose value is known.
pub(super) type Known = BTreeMap<SubjectId, usize>;

/// The new value of a subject; `None` is any value.
pub(super) type Write = (SubjectId, Option<usize>);

/// A variable of a scope, or a part of it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Path {
    scope: ElementIndex,
    keys: Vec<Arc<str>>,
}

impl Path {
    fn overlaps(&self, other: &Path) -> bool {
        self.scope == other.scope && self.keys.iter().zip(&other.keys).all(|(a, b)| a == b)
    }
}

/// A term that conditions test.
pub(super) struct Subject {
    term: Term,
    reads: Vec<Path>,
    /// What it reads, and what the model computes that from.
    sources: BTreeSet<Path>,
    gateways: BTreeSet<ElementIndex>,
    pub(super) values: Vec<Value>,
    /// Subjects that depend on it in a way that the search does not follow, such as `count(list)` and `list[1]`.
    pub(super) related: Vec<SubjectId>,
    /// The model computes it from a constant, so not every value is possible.
    pub(super) is_constrained: bool,
    /// Only one gateway reads it, and the model gives it no value. It may differ in each round of a loop.
    pub(super) is_private: bool,
}

/// A [`Formula`] over subjects.
enum Condition {
    Not(Box<Condition>),
    /// A disjunction if `true` decides it, else a conjunction.
    Junction(bool, Vec<Condition>),
    Compare(SubjectId, &'static [Ordering], Value),
}

/// The value of a condition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Truth {
    Is(bool),
    /// No boolean: the engine raises an incident.
    Null,
    DependsOn(SubjectId),
}

/// The conditions and assignments of a process.
#[derive(Default)]
pub(super) struct Data {
    pub(super) subjects: Vec<Subject>,
    ids: BTreeMap<(String, Vec<Path>), SubjectId>,
    conditions: BTreeMap<FlowIndex, Condition>,
    tested: BTreeSet<(FlowIndex, SubjectId)>,
    reads: BTreeMap<ElementIndex, BTreeSet<SubjectId>>,
    writes: BTreeMap<(ElementIndex, Moment), Vec<Write>>,
}

impl Data {
    /// `None` if the budget is spent.
    pub(super) fn new(graph: &Graph<'_>) -> Option<Data> {
        let mut data = Data::default();
        let scopes = Scopes::new(graph);
        for (index, flow) in (0..).map(FlowIndex).zip(&graph.process.flows) {
            if let Some(expression) = &flow.condition {
                let condition = data.condition(&scopes, (flow.source, index), expression.formula());
                data.conditions.insert(index, condition);
            }
        }
        let assignments = assignments::of(&scopes)?;
        for id in 0..data.subjects.len() {
            data.follow(graph, id, &assignments)?;
        }
        for id in 0..data.subjects.len() {
            data.relate(graph, id)?;
            data.assign(id, &assignments);
        }
        Some(data)
    }

    fn condition(
        &mut self,
        scopes: &Scopes<'_>,
        at @ (gateway, flow): (ElementIndex, FlowIndex),
        formula: Formula,
    ) -> Condition {
        let mut all = |formulas: Vec<Formula>| -> Vec<Condition> {
            formulas.into_iter().map(|it| self.condition(scopes, at, it)).collect()
        };
        match formula {
            Formula::And(formulas) => Condition::Junction(false, all(formulas)),
            Formula::Or(formulas) => Condition::Junction(true, all(formulas)),
            Formula::Not(it) => Condition::Not(Box::new(self.condition(scopes, at, *it))),
            Formula::Compare(term, orderings, value) => {
                let reads: Vec<Path> =
                    term.paths.iter().map(|keys| scopes.resolve(gateway, keys.clone())).collect();
                let next = self.subjects.len();
                let id = *self.ids.entry((term.text.clone(), reads.clone())).or_insert(next);
                if id == next {
                    self.subjects.push(Subject {
                        term,
                        sources: reads.iter().cloned().collect(),
                        reads,
                        gateways: BTreeSet::new(),
                        values: Vec::new(),
                        related: Vec::new(),
                        is_constrained: false,
                        is_private: true,
                    });
                }
                self.subjects[id].gateways.insert(gateway);
                self.subjects[id].values.push(value.clone());
                self.reads.entry(gateway).or_default().insert(id);
                self.tested.insert((flow, id));
                Condition::Compare(id, orderings, value)
            }
        }
    }

    /// Finds the sources and the values of a subject.
    fn follow(
        &mut self,
        graph: &Graph<'_>,
        id: SubjectId,
        assignments: &[Assignment],
    ) -> Option<()> {
        let subject = &mut self.subjects[id];
        let mut open: Vec<_> = subject.reads.iter().map(|it| (it.clone(), true)).collect();
        while let Some((path, is_direct)) = open.pop() {
            graph.budget.spend(1 + 2 * assignments.len());
            if graph.budget.is_spent() {
                return None;
            }
            for assignment in assignments.iter().filter(|it| it.target.overlaps(&path)) {
                match subject.value_after(assignment).filter(|_| is_direct) {
                    Some(value) => {
                        subject.values.push(value);
                        subject.is_private = false;
                    }
                    None => subject.is_constrained |= assignment.has_constant,
                }
                for source in &assignment.sources {
                    if subject.sources.insert(source.clone()) {
                        open.push((source.clone(), false));
                    }
                }
            }
        }
        let is_size =
            ["count(", "stringlength("].iter().any(|it| subject.term.text.starts_with(it));
        subject.values = representatives(&subject.values, is_size && !is_sign(&subject.term));
        Some(())
    }

    fn relate(&mut self, graph: &Graph<'_>, id: SubjectId) -> Option<()> {
        let subject = &self.subjects[id];
        let mut related = Vec::new();
        for (other_id, other) in self.subjects.iter().enumerate() {
            graph.budget.spend(subject.sources.len() * other.sources.len());
            if graph.budget.is_spent() {
                return None;
            }
            let overlap =
                subject.sources.iter().any(|a| other.sources.iter().any(|b| a.overlaps(b)));
            if overlap && other_id != id && !are_memberships(&subject.term, &other.term) {
                related.push(other_id);
            }
        }
        let is_alone = |it: &SubjectId| self.subjects[*it].gateways == subject.gateways;
        let is_unshared = subject.gateways.len() == 1 && related.iter().all(is_alone);
        self.subjects[id].is_private &= is_unshared;
        self.subjects[id].related = related;
        Some(())
    }

    fn assign(&mut self, id: SubjectId, assignments: &[Assignment]) {
        let subject = &self.subjects[id];
        let concerns =
            |it: &&Assignment| subject.reads.iter().any(|path| path.overlaps(&it.target));
        for assignment in assignments.iter().filter(|_| !subject.is_private).filter(concerns) {
            let value = subject.value_after(assignment);
            let position =
                value.and_then(|value| subject.values.iter().position(|it| *it == value));
            let key = (assignment.element, assignment.moment);
            self.writes.entry(key).or_default().push((id, position));
        }
    }

    /// The subjects in the conditions of a gateway.
    pub(super) fn reads(&self, gateway: ElementIndex) -> impl Iterator<Item = SubjectId> {
        self.reads.get(&gateway).into_iter().flatten().copied()
    }

    pub(super) fn is_read_at(&self, id: SubjectId, gateway: ElementIndex) -> bool {
        self.subjects[id].gateways.contains(&gateway)
    }

    pub(super) fn is_tested_by(&self, id: SubjectId, flow: FlowIndex) -> bool {
        self.tested.contains(&(flow, id))
    }

    pub(super) fn writes(&self, element: ElementIndex, moment: Moment) -> Vec<Write> {
        self.writes.get(&(element, moment)).cloned().unwrap_or_default()
    }

    pub(super) fn truth(&self, graph: &Graph<'_>, flow: FlowIndex, known: &Known) -> Truth {
        self.evaluate(graph, &self.conditions[&flow], known)
    }

    /// FEEL's three-valued logic.
    fn evaluate(&self, graph: &Graph<'_>, condition: &Condition, known: &Known) -> Truth {
        graph.budget.spend(1);
        match condition {
            Condition::Not(inner) => match self.evaluate(graph, inner, known) {
                Truth::Is(it) => Truth::Is(!it),
                other => other,
            },
            Condition::Junction(decisive, parts) => {
                let mut truth = Truth::Is(!decisive);
                for part in parts {
                    match self.evaluate(graph, part, known) {
                        Truth::Is(it) if it != *decisive => {}
                        Truth::Null => truth = Truth::Null,
                        other => return other,
                    }
                }
                truth
            }
            Condition::Compare(id, orderings, literal) => match known.get(id) {
                Some(position) => {
                    compare(&self.subjects[*id].values[*position], orderings, literal)
                }
                None => Truth::DependsOn(*id),
            },
        }
    }
}

impl Subject {
    /// Its value after an assignment to what it reads, if that is a literal.
    fn value_after(&self, assignment: &Assignment) -> Option<Value> {
        let path = self.reads.first().filter(|_| self.term.is_path)?;
        let mut value = assignment.literal.clone()?;
        for key in path.keys.get(assignment.target.keys.len()..)? {
            value = value.as_context().and_then(|it| it.get(key)).unwrap_or(Value::Null);
        }
        matches!(value, Value::Null | Value::Boolean(_) | Value::Number(_) | Value::String(_))
            .then_some(value)
    }
}

fn compare(value: &Value, orderings: &[Ordering], literal: &Value) -> Truth {
    let is_equality = matches!(orderings, [Ordering::Equal] | [Ordering::Less, Ordering::Greater]);
    let ordering = match (value, literal) {
        (Value::Number(a), Value::Number(b)) => a.cmp(b),
        (Value::String(a), Value::String(b)) => a.cmp(b),
        (Value::Boolean(a), Value::Boolean(b)) => a.cmp(b),
        (Value::Null, Value::Null) if is_equality => Ordering::Equal,
        // Null in place of `true` may be a bare variable, which is no boolean.
        (Value::Null, Value::Boolean(true)) => return Truth::Null,
        (Value::Null, _) | (_, Value::Null) if is_equality => Ordering::Less,
        _ => return Truth::Null,
    };
    Truth::Is(orderings.contains(&ordering))
}

/// The literals, and a value in each gap between them. Null and fractions occur only where the model names some.
pub(crate) fn representatives(literals: &[Value], is_size: bool) -> Vec<Value> {
    let named: BTreeSet<Number> = literals.iter().filter_map(Value::as_number).collect();
    let mut numbers = named.clone();
    let is_integral = named.iter().all(|it| it.is_integer());
    for (low, high) in named.iter().zip(named.iter().skip(1)) {
        numbers.extend(match is_integral {
            true => low.checked_add(Number::ONE),
            false => low.checked_add(*high).and_then(|sum| sum.checked_div(2.into())),
        });
    }
    numbers.extend(named.first().and_then(|it| it.checked_sub(Number::ONE)));
    numbers.extend(named.last().and_then(|it| it.checked_add(Number::ONE)));
    numbers.retain(|it| !(is_size && it.is_negative()));
    let mut strings: BTreeSet<&str> = literals.iter().filter_map(Value::as_str).collect();
    if !strings.is_empty() || literals.iter().all(Value::is_null) {
        strings.insert("\u{10FFFF}");
    }
    let mut values: Vec<Value> = numbers.into_iter().map(Value::from).collect();
    values.extend(strings.into_iter().map(Value::from));
    if literals.iter().any(|it| it.as_bool().is_some()) {
        values.extend([Value::Boolean(true), Value::Boolean(false)]);
    }
    if literals.iter().any(Value::is_null) {
        values.push(Value::Null);
    }
    values
}

fn is_sign(term: &Term) -> bool {
    term.text.contains("<=>")
}

/// Whether two terms look for different strings in the same collection, which are independent questions.
fn are_memberships(one: &Term, other: &Term) -> bool {
    let is_membership =
        ["listcontains(", "contains(", "some", "\""].iter().any(|it| one.text.starts_with(it));
    is_membership
        && !one.is_path
        && one.text.split('"').step_by(2).eq(other.text.split('"').step_by(2))
}
