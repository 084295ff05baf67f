//! Predicate pushdown: the conditions and sort orders that the zone maps of a source can evaluate.

use skep_search::{Condition, FieldKind, Kind, Search, Test, Value};

use crate::entity::column::Column;
use crate::search::filter::names_missing_key;
use crate::zone::source::{INSTANCES, Source};

/// The part of a summary that bears on a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::search) enum Knowledge {
    /// The definition and the state decide it.
    Constant,
    /// The definition and the element id decide it.
    ByElement,
    /// The bound with this index may decide it.
    Bounded(usize),
    /// The counter of a hash may rule it out. The field has this index among the hashed ones.
    Hashed(usize),
    /// It lists elements that a process instance has visited.
    Visited,
    /// It is `hasIncident`, which only open rows can have.
    Incident,
    None,
}

impl Knowledge {
    pub(in crate::search) fn of(source: &Source, condition: &Condition) -> Self {
        let Some(column) = source.entity.column(condition.field) else { return Self::None };
        let is_list = condition.test() == Test::In && !names_missing_key(column, condition);
        let is_truth = |it: &Value| matches!(it.kind, Some(Kind::Number(0 | 1)));
        match Self::of_field(source, column) {
            Self::Bounded(index) if compares_like_sqlite(column, condition) => Self::Bounded(index),
            known @ (Self::Constant | Self::ByElement) => known,
            _ if !is_list => Self::None,
            _ if source.number == INSTANCES.number && column.name == "elementId" => Self::Visited,
            _ if column.name == "hasIncident" && condition.operands.iter().all(is_truth) => {
                Self::Incident
            }
            _ => source.hash_index(column).map_or(Self::None, Self::Hashed),
        }
    }

    /// What limits the values of a field.
    pub(super) fn of_field(source: &Source, column: &Column) -> Self {
        if source.constant.contains(&column.name) {
            Self::Constant
        } else if source.by_element.contains(&column.name) {
            Self::ByElement
        } else {
            source.bound(column).map_or(Self::None, Self::Bounded)
        }
    }

    /// Whether summaries limit the values of a field.
    pub(in crate::search) fn orders(source: &Source, field: i32) -> bool {
        source.entity.column(field).is_some_and(|it| Self::of_field(source, it) != Self::None)
    }
}

/// If a filter of process instances says nothing about their elements but that one with some id is active: the condition on
/// the state. The counters of that id then decide both conditions.
pub(in crate::search) fn active_element<'a>(
    source: &Source,
    search: &'a Search,
) -> Option<&'a Condition> {
    let is_state = |it: &&Condition| {
        source.entity.column(it.field).is_some_and(|it| it.name == "elementInstanceState")
            && it.test() == Test::In
            && it.operands == [Value::from("ACTIVE")]
    };
    let has_id = search.conditions.iter().any(|it| Knowledge::of(source, it) == Knowledge::Visited);
    search.conditions.iter().find(is_state).filter(|_| has_id && related(source, search) == 2)
}

/// The number of conditions on other tables. Those on one table have to match the same row.
pub(super) fn related(source: &Source, search: &Search) -> usize {
    search
        .fields()
        .filter(|it| source.entity.column(*it).is_some_and(|it| it.related.is_some()))
        .count()
}

/// Whether [`Condition::holds`] for a sort value says what the SQL of the condition does.
fn compares_like_sqlite(column: &Column, condition: &Condition) -> bool {
    let has_type = |operand: &Value| match (&operand.kind, column.kind) {
        (Some(Kind::Text(name)), FieldKind::Choice(names)) => {
            names.contains(&name.as_str()) && condition.test().positive() == Test::In
        }
        (Some(Kind::Text(_)), FieldKind::Text) => true,
        (Some(Kind::Number(_)), FieldKind::Key | FieldKind::Time | FieldKind::Integer) => true,
        _ => false,
    };
    !names_missing_key(column, condition) && condition.operands.iter().all(has_type)
}
