//! Tells from the summary of a node how many of its rows match a search, and where they may sort.

use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;

use rusqlite::types::ValueRef;
use skep_search::{Cell, Condition, FieldKind, Kind, Test, Value};

use super::derived::{Derived, Values};
use super::knowledge::{Knowledge, active_element, related};
use crate::entity::column::Column;
use crate::error::ViewError;
use crate::search::Context;
use crate::search::filter::parameter;
use crate::search::filter::variable::definitions_with;
use crate::search::page::{Rank, Term};
use crate::zone::source::Source;
use crate::zone::summary::{Bound, Label, Scalar, Visit};
use crate::zone::{self, Node, Tree};

/// The rows of a node that match.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Matches {
    None,
    /// So many, which are neither none nor all.
    Exactly(i64),
    Unknown,
    All,
}

impl Matches {
    fn if_all(holds: bool) -> Self {
        if holds { Self::All } else { Self::None }
    }

    fn of_count(count: i64, node: &Node) -> Self {
        if [0, node.summary.count].contains(&count) {
            Self::if_all(count > 0)
        } else {
            Self::Exactly(count)
        }
    }

    /// Their number, if it is known.
    pub(super) fn count(self, node: &Node) -> Option<u64> {
        match self {
            Self::None => Some(0),
            Self::Exactly(count) => Some(count.cast_unsigned()),
            Self::All => Some(node.summary.count.cast_unsigned()),
            Self::Unknown => None,
        }
    }

    fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::None, _) | (_, Self::None) => Self::None,
            (Self::All, only) | (only, Self::All) => only,
            _ => Self::Unknown,
        }
    }

    fn or(self, other: Self) -> Self {
        match (self, other) {
            (Self::All, _) | (_, Self::All) => Self::All,
            (Self::None, only) | (only, Self::None) => only,
            _ => Self::Unknown,
        }
    }
}

/// A condition, prepared for summaries.
struct Check<'a> {
    condition: &'a Condition,
    knowledge: Knowledge,
    /// A row that matches has one of these labels.
    labels: Option<Vec<Label>>,
    /// The labels count the rows that match.
    is_counted: bool,
    /// The labels of another check include it.
    is_implied: bool,
    /// For a variable: the definitions that may have it.
    definitions: Option<BTreeSet<i64>>,
}

impl<'a> Check<'a> {
    fn new(
        context: Context<'a>,
        source: &Source,
        condition: &'a Condition,
    ) -> Result<Self, ViewError> {
        let Context { connection, entity, search, .. } = context;
        let column = entity.column(condition.field).ok_or(ViewError::Unknown)?;
        let knowledge = Knowledge::of(source, condition);
        let (mut labels, mut definitions) = (hashes(source, column, condition), None);
        let active = active_element(source, search);
        if knowledge == Knowledge::Visited {
            let visit = if active.is_some() { Visit::Open } else { Visit::Any };
            let ids = condition.operands.iter().flat_map(|it| it.cell().each_text());
            let numbers = ids.map(|id| zone::element_number(connection, id));
            let numbers = numbers.collect::<Result<Vec<_>, _>>()?.into_iter().flatten();
            labels = Some(numbers.map(|it| Label::of_element(it, visit)).collect());
        } else if matches!(column.kind, FieldKind::Variables) {
            definitions = definitions_with(connection, condition.variable_names())?;
        }
        let is_counted = if knowledge == Knowledge::Visited {
            condition.operands.len() == 1 && (active.is_some() || related(source, search) == 1)
        } else {
            let is_name = |it: &Value| matches!(it.kind, Some(Kind::Text(_)));
            source.has_perfect_hash(column) && condition.operands.iter().all(is_name)
        };
        let is_implied = active == Some(condition);
        Ok(Self { condition, knowledge, labels, is_counted, is_implied, definitions })
    }
}

/// The distinct hash buckets of the values that a condition lists, if its field is hashed.
fn hashes(source: &Source, column: &Column, condition: &Condition) -> Option<Vec<Label>> {
    let is_list =
        condition.test() == Test::In && Knowledge::of(source, condition) != Knowledge::None;
    let index = source.hash_index(column).filter(|_| is_list)?;
    let label = |operand| Label::of_hash(index, ValueRef::from(&parameter(column.kind, operand)));
    Some(Vec::from_iter(condition.operands.iter().filter_map(label).collect::<BTreeSet<_>>()))
}

/// What a bound says about a condition.
fn within(bound: &Bound, condition: &Condition) -> Matches {
    let test = condition.test();
    let of_values = bound.range.as_ref().map(|(min, max)| {
        let (min, max) = (min.cell(), max.cell());
        let is_listed = || condition.operands.iter().any(|it| (min..=max).contains(&it.cell()));
        let is_uniform = min == max
            || match test.positive() {
                Test::In => !is_listed(),
                Test::Exists => true,
                _ => test.is_ordering() && condition.holds(min) == condition.holds(max),
            };
        if is_uniform { Matches::if_all(condition.holds(min)) } else { Matches::Unknown }
    });
    let of_null = bound.has_null.then(|| Matches::if_all(condition.holds(Cell::Missing)));
    let parts = of_values.into_iter().chain(of_null);
    parts
        .reduce(|one, other| if one == other { one } else { Matches::Unknown })
        .unwrap_or(Matches::Unknown)
}

/// The filter and the sort order of one search.
pub(super) struct Judge<'a> {
    context: Context<'a>,
    source: &'static Source,
    /// The conditions, and then those of the alternatives.
    checks: Vec<Check<'a>>,
    derived: Derived<'a>,
}

impl<'a> Judge<'a> {
    pub(super) fn new(context: Context<'a>, source: &'static Source) -> Result<Self, ViewError> {
        let search = context.search;
        let conditions =
            search.conditions.iter().chain(search.any.iter().flat_map(|it| &it.conditions));
        let derived = Derived::new(context, source, conditions.clone())?;
        let checks =
            conditions.map(|it| Check::new(context, source, it)).collect::<Result<_, _>>()?;
        Ok(Self { context, source, checks, derived })
    }

    /// The tree whose bounds are tightest for the filter, or else for the sort order.
    pub(super) fn tree(&self, is_sorted: bool) -> Tree {
        let Context { entity, search, .. } = self.context;
        let is_end = |field| entity.column(field).is_some_and(|it| it.sql == self.source.ended);
        let mut ranges = search
            .conditions
            .iter()
            .filter(|it| it.test().is_ordering() || it.test() == Test::In && is_end(it.field));
        let is_by_end = if ranges.clone().next().is_some() {
            ranges.any(|it| is_end(it.field))
        } else {
            is_sorted && search.order.first().is_some_and(|it| is_end(it.field))
        };
        if is_by_end { Tree::End } else { Tree::Key }
    }

    pub(super) fn matches(&mut self, node: &Node) -> Result<Matches, ViewError> {
        let Some((definition, state)) = node.id.group.values else { return Ok(Matches::Unknown) };
        let readable = match self.derived.get((definition, state, None))?.is_readable {
            [true, _] => Matches::All,
            [false, true] => Matches::Unknown,
            [false, false] => return Ok(Matches::None),
        };
        let without = self.filter(node, false)?;
        if node.id.group.is_open && self.checks.iter().any(|it| it.knowledge == Knowledge::Incident)
        {
            let is_same =
                self.filter(node, true)? == without && !matches!(without, Matches::Exactly(_));
            let sql = "SELECT 1 FROM trouble WHERE place BETWEEN ? AND ?";
            if !is_same
                && self.context.connection.prepare_cached(sql)?.exists(node.summary.keys())?
            {
                return Ok(Matches::Unknown);
            }
        }
        Ok(without.and(readable))
    }

    /// The matches of the filter if all rows have an incident, or if none has.
    fn filter(&mut self, node: &Node, has_incident: bool) -> Result<Matches, ViewError> {
        let search = self.context.search;
        let mut end = search.conditions.len();
        let all = self.all_of(0..end, node, has_incident)?;
        let mut any = Matches::if_all(search.any.is_empty());
        for alternative in search.any.iter().filter(|_| all != Matches::None) {
            let start = end;
            end += alternative.conditions.len();
            any = any.or(self.all_of(start..end, node, has_incident)?);
        }
        Ok(all.and(any))
    }

    fn all_of(
        &mut self,
        checks: Range<usize>,
        node: &Node,
        has_incident: bool,
    ) -> Result<Matches, ViewError> {
        let mut all = Matches::All;
        for index in checks {
            all = all.and(self.check(index, node, has_incident)?);
            if all == Matches::None {
                break;
            }
        }
        Ok(all)
    }

    fn check(
        &mut self,
        index: usize,
        node: &Node,
        has_incident: bool,
    ) -> Result<Matches, ViewError> {
        let (check, (definition, state)) =
            (&self.checks[index], node.id.group.values.unwrap_or_default());
        if let Some(labels) = &check.labels {
            let count = labels.iter().map(|it| node.summary.counters.get(*it)).sum();
            if count == 0 || check.is_counted {
                return Ok(Matches::of_count(count, node));
            }
        }
        if check.definitions.as_ref().is_some_and(|it| !it.contains(&definition)) {
            return Ok(Matches::if_all(check.condition.value_test().is_negated()));
        }
        Ok(match check.knowledge {
            _ if check.is_implied => Matches::All,
            Knowledge::Constant => {
                Matches::if_all(self.derived.get((definition, state, None))?.holds[index])
            }
            Knowledge::ByElement => {
                let elements = self.elements(node)?;
                let matching = elements.iter().filter(|(values, _)| values.holds[index]);
                Matches::of_count(matching.map(|(_, count)| count).sum(), node)
            }
            Knowledge::Bounded(bound) => within(&node.summary.bounds[bound], check.condition),
            Knowledge::Incident => Matches::if_all(
                check.condition.operands.contains(&Value::from(i64::from(has_incident))),
            ),
            Knowledge::Hashed(_) | Knowledge::Visited | Knowledge::None => Matches::Unknown,
        })
    }

    /// The values and the number of the rows of each element in a node, also of those that have none.
    fn elements(&mut self, node: &Node) -> rusqlite::Result<Vec<(Rc<Values>, i64)>> {
        let (definition, state) = node.id.group.values.unwrap_or_default();
        let counters = node.summary.counters.iter();
        let mut counts: Vec<_> =
            counters.filter_map(|(it, count)| Some((Some(it.element()?.0), count))).collect();
        let rest = node.summary.count - counts.iter().map(|(_, count)| count).sum::<i64>();
        counts.extend((rest > 0).then_some((None, rest)));
        let values =
            |(element, count)| Ok((self.derived.get((definition, state, element))?, count));
        counts.into_iter().map(values).collect()
    }

    /// No match in a node has a lower rank than the first, or a higher one than the second.
    pub(super) fn ranks(&mut self, node: &Node) -> Result<[Rank; 2], ViewError> {
        let (mut best, mut worst) = (Rank::new(), Rank::new());
        for (index, order) in self.context.search.order.iter().enumerate() {
            let Some((min, max)) = self.limits(index, node)? else {
                worst.push(Term::Last);
                break;
            };
            let (first, last) = if order.descending { (max, min) } else { (min, max) };
            best.push(Term::of(*order, first));
            worst.push(Term::of(*order, last));
        }
        Ok([best, worst])
    }

    /// The least and the greatest value that a match in a node may have in a field of the sort order.
    fn limits(&mut self, index: usize, node: &Node) -> Result<Option<(Scalar, Scalar)>, ViewError> {
        let Context { entity, search, .. } = self.context;
        let field = search.order[index].field;
        let column = entity.column(field).ok_or(ViewError::Unknown)?;
        let mut derived = Bound::default();
        let bound = match (Knowledge::of_field(self.source, column), node.id.group.values) {
            (Knowledge::Bounded(bound), _) => &node.summary.bounds[bound],
            (Knowledge::Constant, Some((definition, state))) => {
                derived.include_scalar(&self.derived.get((definition, state, None))?.sorted[index]);
                &derived
            }
            (Knowledge::ByElement, Some(_)) => {
                self.elements(node)?
                    .iter()
                    .for_each(|(it, _)| derived.include_scalar(&it.sorted[index]));
                &derived
            }
            _ => return Ok(None),
        };
        let own = || {
            let checks = self.checks[..search.conditions.len()].iter();
            checks.filter(|it| {
                it.condition.field == field && matches!(it.knowledge, Knowledge::Bounded(_))
            })
        };
        let has_null = bound.has_null && own().all(|it| it.condition.holds(Cell::Missing));
        let is_null = own().any(|it| it.condition.test() == Test::Missing);
        Ok(Some(match bound.range.clone().filter(|_| !is_null) {
            Some((min, max)) => (if has_null { Scalar::Null } else { min }, max),
            None => (Scalar::Null, Scalar::Null),
        }))
    }
}
