//! A statement that reads the matches of a search in one range of keys after another.

use rusqlite::{CachedStatement, Row};
use skep_search::FieldKind;

use super::Context;
use super::filter::Query;
use crate::error::ViewError;
use crate::limits::{PROBE_COST_FACTOR, RANGE_COST_KEYS};
use crate::zone::Node;
use crate::zone::source::Source;

/// The statement, with its filter bound.
pub(super) struct RangeReader<'a> {
    statement: CachedStatement<'a>,
    /// The number of the parameter for the first key. The last key and the values of a leaf follow it.
    first: usize,
    /// What a row costs, relative to one whose own columns decide the filter.
    factor: u64,
}

/// The rows of a [`RangeReader`].
#[derive(Clone, Copy)]
pub(super) enum Rows {
    /// All in a range of this key.
    InRange(&'static str),
    /// Those of one leaf, which shares its keys with other leaves.
    InLeaf(&'static Source),
}

impl<'a> RangeReader<'a> {
    /// A reader of the sort key and the identity of each match.
    pub(super) fn of_ranks(
        context: Context<'a>,
        rows: Rows,
        identity: &str,
    ) -> Result<Self, ViewError> {
        let mut query = Query::new(context.connection, context.caller);
        query.select(context.entity, context.search, None)?;
        let comma = if context.search.order.is_empty() { "" } else { ", " };
        Self::new(context, rows, &format!("{}{comma}{identity} $found", query.sql))
    }

    /// `sql` has `$found` for the `FROM` and `WHERE` clauses.
    pub(super) fn new(context: Context<'a>, rows: Rows, sql: &str) -> Result<Self, ViewError> {
        let Context { connection, caller, entity, search } = context;
        let mut query = Query::new(connection, caller);
        query.probes = true;
        query.conditions(entity, search)?;
        let first = query.parameters.len() + 1;
        let (key, is_in_leaf) = match rows {
            Rows::InRange(key) => (key, "1".to_owned()),
            Rows::InLeaf(source) => (source.key, source.leaf_condition(first + 2)),
        };
        let (from, filter, last) = (entity.from, &query.sql, first + 1);
        let found = format!(
            "FROM {from} WHERE {key} BETWEEN ?{first} AND ?{last} AND {is_in_leaf} AND {filter}"
        );
        let mut statement = connection.prepare_cached(&sql.replace("$found", &found))?;
        for (value, number) in query.parameters.iter().zip(1..) {
            statement.raw_bind_parameter(number, value)?;
        }
        let has_probes = search.fields().filter_map(|it| entity.column(it)).any(|it| {
            it.related.is_some() || it.is_relation || matches!(it.kind, FieldKind::Variables)
        });
        let is_joined = has_probes || !sql.ends_with("$found");
        Ok(Self { statement, first, factor: if is_joined { PROBE_COST_FACTOR } else { 1 } })
    }

    /// The work of reading a range, in keys.
    pub(super) fn cost(&self, (first, last): (i64, i64)) -> u64 {
        RANGE_COST_KEYS + last.abs_diff(first) * self.factor
    }

    pub(super) fn read(
        &mut self,
        (first, last): (i64, i64),
        mut visit: impl FnMut(&Row<'_>) -> rusqlite::Result<()>,
    ) -> rusqlite::Result<()> {
        self.statement.raw_bind_parameter(self.first, first)?;
        self.statement.raw_bind_parameter(self.first + 1, last)?;
        let mut rows = self.statement.raw_query();
        while let Some(row) = rows.next()? {
            visit(row)?;
        }
        Ok(())
    }

    /// For a reader of [`Rows::InLeaf`].
    pub(super) fn read_leaf(
        &mut self,
        leaf: &Node,
        visit: impl FnMut(&Row<'_>) -> rusqlite::Result<()>,
    ) -> rusqlite::Result<()> {
        for (value, number) in leaf.id.leaf_parameters().into_iter().zip(self.first + 2..) {
            self.statement.raw_bind_parameter(number, value)?;
        }
        self.read(leaf.summary.keys(), visit)
    }
}
