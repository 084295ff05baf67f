//! Translates a filter into a `WHERE` clause. User input is always a bound parameter.
//!
//! The most selective conditions may use indexes. A unary plus keeps SQLite from using one for the others.

mod access;
pub(super) mod variable;

use std::collections::BTreeMap;

use prost::Message;
use rusqlite::types::Value as Parameter;
use rusqlite::{Connection, params_from_iter};
use skep_search::{Condition, FieldKind, Kind, Search, Test, Value};

use super::caller::Caller;
use crate::entity::Entity;
use crate::entity::column::{Column, Related, Selectivity, Shown};
use crate::error::ViewError;
use crate::limits::{ELEMENTS_COLLECTED_MAX, VALUES_BOUND_MAX};

/// A query under construction.
pub(crate) struct Query<'a> {
    connection: &'a Connection,
    /// `None` if the query is unrestricted.
    caller: Option<&'a Caller<'a>>,
    /// The query collects its matches, and does not read rows in the order of a page.
    pub(crate) finds_all: bool,
    /// The query runs once for each range of keys, so it tests each row and collects nothing beforehand.
    pub(crate) probes: bool,
    pub(crate) sql: String,
    pub(crate) parameters: Vec<Parameter>,
}

/// For each related table, the tests that one of its rows must pass.
type RelatedTests = BTreeMap<&'static Related, Vec<String>>;

impl<'a> Query<'a> {
    pub(crate) fn new(connection: &'a Connection, caller: Option<&'a Caller<'a>>) -> Self {
        let (sql, parameters) = Default::default();
        Self { connection, caller, finds_all: true, probes: false, sql, parameters }
    }

    /// Adds a parameter, and returns its placeholder.
    pub(crate) fn parameter(&mut self, value: Parameter) -> String {
        self.parameters.push(value);
        format!("?{}", self.parameters.len())
    }

    /// Appends the filter of a search, restricted to the rows that the caller may read.
    pub(crate) fn conditions(&mut self, entity: &Entity, search: &Search) -> Result<(), ViewError> {
        let mut best = if self.probes { Selectivity::Lookup } else { selectivity(entity, search) };
        let indexed =
            open_index(entity, &search.conditions).filter(|_| best != Selectivity::Lookup);
        let indexed = indexed.map(|(sql, condition)| {
            best = Selectivity::Lookup;
            sql.replace('$', &self.list(FieldKind::Text, &condition.operands))
        });
        let (mut terms, related) =
            self.all_of(entity, &search.conditions, best, &RelatedTests::new())?;
        terms.extend(indexed);
        let mut alternatives = Vec::new();
        for alternative in &search.any {
            let best = best.min(best_of(entity, &alternative.conditions));
            let (terms, _) = self.all_of(entity, &alternative.conditions, best, &related)?;
            alternatives.push(joined(&terms, "AND"));
        }
        if !alternatives.is_empty() {
            terms.push(joined(&alternatives, "OR"));
        }
        terms.extend(self.readable(entity, search)?);
        if let Some(owner) = entity.owner
            && has_hidden_rows(self.connection)?
        {
            terms.push(format!("NOT EXISTS (SELECT 1 FROM doomed WHERE instance = {owner})"));
        }
        self.sql.push_str(&joined(&terms, "AND"));
        Ok(())
    }

    /// A conjunction of conditions. Those on another table must match the same row of it as the `outer` ones.
    fn all_of(
        &mut self,
        entity: &Entity,
        conditions: &[Condition],
        best: Selectivity,
        outer: &RelatedTests,
    ) -> Result<(Vec<String>, RelatedTests), ViewError> {
        let mut terms = Vec::new();
        let mut related = RelatedTests::new();
        let mut collected = Vec::new();
        let rare = if best == Selectivity::Lookup { None } else { self.rare_variable(conditions)? };
        for condition in conditions {
            let column = entity.column(condition.field).filter(|_| condition.is_known());
            let column = column.ok_or(ViewError::Unknown)?;
            let is_indexed = match selectivity_of(column, condition) {
                Selectivity::Lookup => true,
                _ if rare.is_some() => rare == Some(condition),
                Selectivity::Subset | Selectivity::Any => best != Selectivity::Lookup,
                Selectivity::Element => best == Selectivity::Element,
            };
            match column.related {
                Some(table) if condition.test() == Test::Missing => {
                    let exists = format!("+{} IS NOT NULL", column.sql);
                    let is_collected = is_indexed && table.estimate.is_none();
                    let sql = if is_collected { table.collect } else { table.probe };
                    terms.push(format!("NOT {}", sql.replace('$', &exists)));
                }
                Some(table) => {
                    let test = self.test(column.sql, column.kind, condition.test(), condition);
                    let inherited = || outer.get(table).cloned().unwrap_or_default();
                    related.entry(table).or_insert_with(inherited).push(test);
                    if is_indexed && self.is_worth_collecting(table, column, condition)? {
                        collected.push(table);
                    }
                }
                None => terms.push(self.term(column, condition, is_indexed)?),
            }
            terms.extend(implied(column, condition).filter(|_| is_indexed).map(str::to_owned));
        }
        for (table, tests) in &related {
            terms.push(if collected.contains(table) {
                table.collect.replace('$', &joined(tests, "AND"))
            } else {
                let tests: Vec<String> = tests.iter().map(|test| unindexed(test)).collect();
                table.probe.replace('$', &joined(&tests, "AND"))
            });
        }
        if best != Selectivity::Lookup {
            terms.extend(self.by_name_and_value(entity, conditions)?);
        }
        Ok((terms, related))
    }

    /// Whether few enough rows of another table match a condition to collect them first.
    fn is_worth_collecting(
        &self,
        table: &Related,
        column: &Column,
        condition: &Condition,
    ) -> Result<bool, ViewError> {
        let has_few =
            || has_few_elements(self.connection, column, condition, ELEMENTS_COLLECTED_MAX);
        Ok(table.estimate.is_none() || has_few()?)
    }

    /// Whether a query with these parameters has more than `count` rows.
    fn has_more_than(self, rows: &str, count: usize) -> rusqlite::Result<bool> {
        let sql = format!("{rows} LIMIT 1 OFFSET {count}");
        self.connection.prepare_cached(&sql)?.exists(params_from_iter(self.parameters))
    }

    /// A condition on a field of the entity itself.
    pub(super) fn term(
        &mut self,
        column: &Column,
        condition: &Condition,
        is_indexed: bool,
    ) -> Result<String, ViewError> {
        let (kind, test) = (column.kind, condition.test());
        if matches!(kind, FieldKind::Variables) {
            return self.variable(column, condition, is_indexed);
        }
        let sql = if column.is_relation {
            self.relation(column, condition)?
        } else if let Some(via) = column.via.filter(|_| column.is_list && test == Test::In) {
            via.replace('$', &self.list(kind, &condition.operands))
        } else if column.is_list {
            let not = if test.is_negated() { "NOT " } else { "" };
            let test = self.test("item.value", kind, test.positive(), condition);
            format!("{not}EXISTS (SELECT 1 FROM json_each({}) item WHERE {test})", column.sql)
        } else if names_missing_key(column, condition) {
            self.test(&format!("coalesce({}, -1)", column.sql), kind, test, condition)
        } else if let Some(via) = column.via.filter(|_| test == Test::In) {
            let via = via.replace('$', &self.list(kind, &condition.operands));
            format!("{} AND {via}", unindexed(&self.test(column.sql, kind, test, condition)))
        } else {
            self.test(column.sql, kind, test, condition)
        };
        Ok(if is_indexed { sql } else { unindexed(&sql) })
    }

    /// A condition on a field whose SQL is a predicate on one operand.
    fn relation(&mut self, column: &Column, condition: &Condition) -> Result<String, ViewError> {
        let mut matches_any = || match condition.operands.as_slice() {
            [only] => column.sql.replace('$', &self.parameter(parameter(column.kind, only))),
            operands => format!(
                "EXISTS (SELECT 1 FROM ({}) operand WHERE {})",
                self.list(column.kind, operands),
                column.sql.replace('$', "operand.value")
            ),
        };
        match condition.test() {
            Test::In => Ok(matches_any()),
            // The predicate may be NULL.
            Test::NotIn => Ok(format!("({}) IS NOT 1", matches_any())),
            // Every row has something to match: a task its key, and a definition its file.
            Test::Exists => Ok("1".to_owned()),
            Test::Missing => Ok("0".to_owned()),
            _ => Err(ViewError::Unknown),
        }
    }

    /// A test of one value against the operands of a condition.
    fn test(&mut self, sql: &str, kind: FieldKind, test: Test, condition: &Condition) -> String {
        let operands = condition.operands.as_slice();
        let mut compared = |operator: &str| {
            let operand = operands.first().map_or(Parameter::Null, |it| parameter(kind, it));
            format!("{sql} {operator} {}", self.parameter(operand))
        };
        match (test, operands) {
            // Without a comparison, SQLite can use an index for it.
            (Test::In, [Value { kind: Some(Kind::Number(truth)) }])
                if matches!(kind, FieldKind::Boolean) =>
            {
                format!("{}({sql})", if *truth == 0 { "NOT " } else { "" })
            }
            (Test::In, _) => format!("{sql} IN ({})", self.values(kind, operands)),
            (Test::NotIn, _) => {
                format!("({sql} IS NULL OR {sql} NOT IN ({}))", self.values(kind, operands))
            }
            (Test::Exists, _) => format!("{sql} IS NOT NULL"),
            (Test::Missing, _) => format!("{sql} IS NULL"),
            (Test::Above, _) => compared(">"),
            (Test::AtLeast, _) => compared(">="),
            (Test::Below, _) => compared("<"),
            (Test::AtMost, _) => compared("<="),
            (Test::Like | Test::Phrase | Test::NoPhrase | Test::LikeWord | Test::Json, _) => {
                format!("meets({sql}, {})", self.parameter(condition.encode_to_vec().into()))
            }
        }
    }

    /// The contents of the parentheses of `IN`.
    fn values(&mut self, kind: FieldKind, values: &[Value]) -> String {
        if values.len() > VALUES_BOUND_MAX {
            return self.list(kind, values);
        }
        let names = values.iter().map(|value| self.parameter(parameter(kind, value)));
        names.collect::<Vec<_>>().join(", ")
    }

    /// A query with a row for each value, in the column `value`.
    fn list(&mut self, kind: FieldKind, values: &[Value]) -> String {
        if let [only] = values {
            return format!("SELECT {} AS value", self.parameter(parameter(kind, only)));
        }
        let json = values.iter().filter_map(|value| match parameter(kind, value) {
            Parameter::Integer(number) => Some(serde_json::Value::from(number)),
            Parameter::Text(text) => Some(text.into()),
            Parameter::Null | Parameter::Real(_) | Parameter::Blob(_) => None,
        });
        let json = json.collect::<serde_json::Value>().to_string();
        format!("SELECT value FROM json_each({})", self.parameter(json.into()))
    }
}

/// Whether a condition names elements in another table, of which that has at most `max` instances.
pub(super) fn has_few_elements(
    connection: &Connection,
    column: &Column,
    condition: &Condition,
    max: usize,
) -> rusqlite::Result<bool> {
    let rows = column.related.and_then(|it| it.estimate);
    rows.map_or(Ok(false), |rows| has_few_rows(connection, rows, column, condition, max))
}

/// Whether a condition names elements, and a query has at most `max` rows with it in the place of `$`.
pub(super) fn has_few_rows(
    connection: &Connection,
    rows: &str,
    column: &Column,
    condition: &Condition,
    max: usize,
) -> rusqlite::Result<bool> {
    if selectivity_of(column, condition) != Selectivity::Element {
        return Ok(false);
    }
    let mut query = Query::new(connection, None);
    let rows = rows.replace('$', &query.test(column.sql, column.kind, Test::In, condition));
    Ok(!query.has_more_than(&rows, max)?)
}

/// Whether deleted instances have rows that the sweep has not removed yet. Searches leave them out.
pub(super) fn has_hidden_rows(connection: &Connection) -> rusqlite::Result<bool> {
    connection.prepare_cached("SELECT 1 FROM doomed")?.exists([])
}

/// The selectivity of a whole filter.
pub(crate) fn selectivity(entity: &Entity, search: &Search) -> Selectivity {
    let alternatives = search.any.iter().map(|it| best_of(entity, &it.conditions));
    best_of(entity, &search.conditions).min(alternatives.max().unwrap_or(Selectivity::Any))
}

fn best_of(entity: &Entity, conditions: &[Condition]) -> Selectivity {
    let each =
        conditions.iter().filter_map(|it| Some(selectivity_of(entity.column(it.field)?, it)));
    each.min().unwrap_or(Selectivity::Any)
}

/// The selectivity of one condition.
pub(super) fn selectivity_of(column: &Column, condition: &Condition) -> Selectivity {
    match (condition.test(), column.kind) {
        (Test::Missing, _) if column.is_end => Selectivity::Subset,
        (Test::In, _) if implied(column, condition).is_some() => Selectivity::Subset,
        (Test::In, FieldKind::Variables) => Selectivity::Subset,
        (Test::In, FieldKind::Boolean) if condition.operands != [Value::from(1)] => {
            Selectivity::Any
        }
        (Test::In, _) if names_missing_key(column, condition) => Selectivity::Any,
        (Test::In, _) | (Test::Phrase, FieldKind::Prose) => column.selectivity,
        _ => Selectivity::Any,
    }
}

/// If a filter matches only open rows: the first of its conditions that has a [`Column::open_index`], with that index.
fn open_index<'a>(
    entity: &Entity,
    conditions: &'a [Condition],
) -> Option<(&'static str, &'a Condition)> {
    let mut named = conditions.iter().filter_map(|it| Some((entity.column(it.field)?, it)));
    named.clone().find_map(|(column, it)| implied(column, it))?;
    named.find_map(|(column, it)| Some((column.open_index.filter(|_| it.test() == Test::In)?, it)))
}

/// Whether a condition compares a key with -1, which responses show for a missing one.
pub(super) fn names_missing_key(column: &Column, condition: &Condition) -> bool {
    let may_be_missing = column.shown == Shown::Always && column.sql.starts_with("nullif(");
    let is_it = |operand: &Value| match &operand.kind {
        Some(Kind::Number(key)) => *key == -1,
        Some(Kind::Text(_)) => condition.test() == Test::Like,
        None => false,
    };
    may_be_missing && matches!(column.kind, FieldKind::Key) && condition.operands.iter().any(is_it)
}

/// An indexed condition that holds whenever this one does.
fn implied(column: &Column, condition: &Condition) -> Option<&'static str> {
    let (choices, sql) = column.implies?;
    let is_one = |operand: &Value| match &operand.kind {
        Some(Kind::Text(name)) => choices.contains(&name.as_str()),
        Some(Kind::Number(truth)) => *truth == 1 && choices.contains(&"true"),
        None => false,
    };
    (condition.test() == Test::In && condition.operands.iter().all(is_one)).then_some(sql)
}

fn unindexed(term: &str) -> String {
    format!("+({term})")
}

/// Terms as a balanced tree: SQLite limits the depth of an expression to 1 000.
fn joined(terms: &[String], operator: &str) -> String {
    match terms {
        [] => "1".to_owned(),
        [only] => format!("({only})"),
        _ => {
            let (left, right) = terms.split_at(terms.len() / 2);
            format!("({} {operator} {})", joined(left, operator), joined(right, operator))
        }
    }
}

/// A value of a request in its stored form.
pub(super) fn parameter(kind: FieldKind, value: &Value) -> Parameter {
    match (kind, &value.kind) {
        (FieldKind::Choice(names), Some(Kind::Text(name))) => {
            let number = names.iter().position(|known| known == name);
            number
                .and_then(|number| i64::try_from(number).ok())
                .map_or(Parameter::Null, Parameter::from)
        }
        (_, Some(kind)) => plain(kind),
        (_, None) => Parameter::Null,
    }
}

pub(crate) fn plain(kind: &Kind) -> Parameter {
    match kind {
        Kind::Number(number) => (*number).into(),
        Kind::Text(text) => text.clone().into(),
    }
}
