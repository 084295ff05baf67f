//! Declares the statistics: queries that aggregate rows into groups. Each partition computes its part, and the gateway merges
//! the parts.

mod incident;
mod job;
mod process;
mod process_instance;
mod usage;

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;
use skep_protocol::DEFAULT_TENANT;
use skep_search::{Cell, Kind, Row, Value};

use self::Merge::*;
use crate::entity::cause::{cause_hash, common_message};
use crate::entity::column::{bound, integer, key, relation, tenant, text};
use crate::entity::sql::{same_tenant, tenant_of};
use crate::entity::{Access, Entity, MESSAGE_SUBSCRIPTIONS, PROCESS_INSTANCES};

pub use incident::{INCIDENTS_BY_CAUSE, INCIDENTS_BY_DEFINITION, INCIDENTS_BY_ERROR};
pub use job::{JOB_ERRORS, JOB_SERIES, JOB_TYPES, JOB_WORKERS, JOBS_TOGETHER, OPEN_JOBS};
pub use process::{
    INSTANCES_BY_PROCESS, INSTANCES_BY_VERSION, OF_DEFINITION, SUBSCRIPTIONS, VARIABLE_NAMES,
};
pub use process_instance::{CALLERS, ELEMENTS, FLOWS};
pub use usage::{RATES, USAGE};

/// Every statistic.
pub const ALL: &[&Statistic] = &[
    &ELEMENTS,
    &FLOWS,
    &CALLERS,
    &VARIABLE_NAMES,
    &INSTANCES_BY_PROCESS,
    &INSTANCES_BY_VERSION,
    &INCIDENTS_BY_ERROR,
    &INCIDENTS_BY_DEFINITION,
    &INCIDENTS_BY_CAUSE,
    &JOB_TYPES,
    &JOB_WORKERS,
    &JOB_ERRORS,
    &JOB_SERIES,
    &JOBS_TOGETHER,
    &OPEN_JOBS,
    &USAGE,
    &RATES,
    &SUBSCRIPTIONS,
];

/// A statistic: its query, and how the results of partitions are merged.
#[derive(Debug)]
pub struct Statistic {
    /// The name in requests.
    pub name: &'static str,
    /// The entity that it aggregates. Filters use its fields.
    pub over: &'static Entity,
    /// The query of a partition. `$found` stands for the `FROM` and `WHERE` clauses, and `?1` for the width of a time bucket
    /// in milliseconds. `$found` has only rows that the caller may read. Rows from elsewhere need `$readable(KEY)`, the
    /// condition that the caller has the permission of `over` on the definition with that key.
    pub(crate) sql: &'static str,
    /// An equivalent query on precomputed counts. `?1` is the key of a process definition, or 0 for all.
    pub(crate) counted: Option<&'static str>,
    /// How each column is merged.
    pub(crate) columns: &'static [Merge],
}

/// How a column is merged when two partitions have the same group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Merge {
    /// It is part of the group's key.
    Name,
    /// Like `Name`, for the tenant. Earlier releases lack the column, and have only the default tenant.
    Tenant,
    /// The values are equal, or one is NULL.
    Same,
    /// The sum.
    Sum,
    /// The later time.
    Latest,
    /// The earlier time.
    Earliest,
    /// An error message: the text that both have in common.
    CommonText,
    /// The union of two JSON arrays of names.
    Members,
}

impl Statistic {
    /// The statistic with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        ALL.iter().copied().find(|statistic| statistic.name == name)
    }

    /// Whether it sums the counts that are stored by the minute.
    pub(crate) fn is_by_minute(&self) -> bool {
        [job::COUNTS.from, usage::USED.from].contains(&self.over.from)
    }

    /// Merges the groups of all partitions, and sorts them.
    pub fn merge(&self, parts: impl IntoIterator<Item = Group>) -> Vec<Group> {
        let mut groups: BTreeMap<Vec<u8>, Group> = BTreeMap::new();
        for mut part in parts {
            if self.columns.get(part.values.len()) == Some(&Tenant) {
                part.values.push(DEFAULT_TENANT.into());
            }
            let columns = self.columns.iter().zip(&part.values);
            let names = columns.filter(|(merge, _)| matches!(merge, Name | Tenant));
            let name =
                names.flat_map(|(_, value)| value.encode_length_delimited_to_vec()).collect();
            match groups.get_mut(&name) {
                Some(group) => self.add(group, part),
                None => drop(groups.insert(name, part)),
            }
        }
        let mut groups: Vec<Group> = groups.into_values().collect();
        groups.sort_by(|one, other| one.cells().cmp(other.cells()));
        groups
    }

    fn add(&self, group: &mut Group, part: Group) {
        for ((merge, value), more) in self.columns.iter().zip(&mut group.values).zip(part.values) {
            match merge {
                Name | Tenant => {}
                Same if value.kind.is_some() => {}
                Same => *value = more,
                Sum => *value = Value::from(number(value) + number(&more)),
                Latest if value.cell() >= more.cell() => {}
                Earliest if value.cell() <= more.cell() => {}
                Latest | Earliest => *value = more,
                CommonText => {
                    *value = Value::from(common_message(string(value), string(&more)).as_str());
                }
                Members => {
                    let both: BTreeSet<String> =
                        members(value).into_iter().chain(members(&more)).collect();
                    *value = Value::from(serde_json::Value::from_iter(both).to_string().as_str());
                }
            }
        }
    }
}

fn number(value: &Value) -> i64 {
    match value.kind {
        Some(Kind::Number(number)) => number,
        Some(Kind::Text(_)) | None => 0,
    }
}

fn string(value: &Value) -> &str {
    match &value.kind {
        Some(Kind::Text(text)) => text,
        Some(Kind::Number(_)) | None => "",
    }
}

/// Parses a JSON array of names.
fn members(value: &Value) -> Vec<String> {
    serde_json::from_str(string(value)).unwrap_or_default()
}

skep_protocol::messages! {
    /// A group of a statistic.
    pub struct Group {
        /// The value of each column.
        pub values: Vec<Value> = 1,
    }
}

impl Row for Group {
    fn cell(&self, field: i32) -> Cell<'_> {
        let value = usize::try_from(field).ok().and_then(|field| self.values.get(field));
        value.map_or(Cell::Missing, Value::cell)
    }
}

impl Group {
    fn cells(&self) -> impl Iterator<Item = Cell<'_>> {
        self.values.iter().map(Value::cell)
    }

    /// The number in a column.
    #[must_use]
    pub fn number(&self, column: usize) -> i64 {
        self.values.get(column).map_or(0, number)
    }

    /// The text in a column; empty when it has none.
    #[must_use]
    pub fn text(&self, column: usize) -> &str {
        self.values.get(column).map_or("", string)
    }

    /// The time in a column, if there is one.
    #[must_use]
    pub fn time(&self, column: usize) -> Option<i64> {
        self.values.get(column).filter(|value| value.kind.is_some()).map(number)
    }

    /// The number of names in a column.
    #[must_use]
    pub fn members(&self, column: usize) -> i64 {
        let names = self.values.get(column).map(members).unwrap_or_default();
        i64::try_from(names.len()).unwrap_or(i64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(worker: &str, workers: &str, count: i64, last: Option<i64>) -> Group {
        let last = Value { kind: last.map(Kind::Number) };
        Group { values: vec![worker.into(), workers.into(), count.into(), last] }
    }

    #[test]
    fn parts_of_the_same_group_are_added() {
        const PAIRS: Statistic = Statistic { columns: &[Name, Members, Sum, Latest], ..JOB_TYPES };
        let parts = [
            group("a", r#"["x","y"]"#, 2, Some(7)),
            group("b", "[]", 1, None),
            group("a", r#"["y","z"]"#, 3, Some(5)),
        ];
        let merged = PAIRS.merge(parts);
        assert_eq!(merged, [group("a", r#"["x","y","z"]"#, 5, Some(7)), group("b", "[]", 1, None)]);
        assert_eq!(
            (merged[0].members(1), merged[0].time(3), merged[1].time(3)),
            (3, Some(7), None)
        );
    }

    #[test]
    fn groups_of_an_earlier_release_belong_to_the_default_tenant() {
        let usage = |instances: i64, tenant: Option<&str>| {
            let values = [Value::from(0), instances.into(), Value::from(0), "[]".into()];
            Group { values: values.into_iter().chain(tenant.map(Value::from)).collect() }
        };
        let parts = [usage(1, None), usage(2, Some(DEFAULT_TENANT)), usage(4, Some("red"))];
        assert_eq!(USAGE.merge(parts), [usage(3, Some(DEFAULT_TENANT)), usage(4, Some("red"))]);
    }

    #[test]
    fn every_query_is_restricted() {
        for statistic in ALL {
            assert!(statistic.sql.contains("$found"), "{}", statistic.name);
            assert!(
                statistic.counted.is_none_or(|it| it.contains("$readable(")),
                "{}",
                statistic.name
            );
        }
    }

    #[test]
    fn names_are_unique() {
        let names: BTreeSet<_> = ALL.iter().map(|statistic| statistic.name).collect();
        assert_eq!(names.len(), ALL.len());
    }
}
