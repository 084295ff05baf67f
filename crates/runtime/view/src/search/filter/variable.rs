//! Translates conditions on variables into SQL.

use std::collections::BTreeSet;

use prost::Message;
use rusqlite::Connection;
use skep_search::{Cell, Condition, FieldKind, Test};

use super::Query;
use crate::entity::column::Column;
use crate::entity::{Entity, VARIABLES};
use crate::error::ViewError;
use crate::limits::VARIABLES_FEW;
use crate::term::{is_scan_faster, term, variables_with};

/// The names of a deleted definition go before its instances, and a migrated instance has names under its other definitions.
const DEFINITIONS_WITH: &str = "WITH named (definition) AS (
        SELECT definition FROM variable_name WHERE name IN (SELECT value FROM json_each(?))
        UNION SELECT key FROM deleted_definition WHERE has_instances OR key IN migrated_definition)
    SELECT definition FROM named UNION SELECT definition FROM migrated_definition
    WHERE EXISTS (SELECT 1 FROM named WHERE definition IN migrated_definition)";

/// The process definitions whose instances may have a variable with one of some names; `None` while that is unknown.
pub(crate) fn definitions_with<'a>(
    connection: &Connection,
    names: impl Iterator<Item = &'a str>,
) -> rusqlite::Result<Option<BTreeSet<i64>>> {
    // That backfill finds the migrations.
    if connection.prepare_cached("SELECT 1 FROM place WHERE counted_from > 0")?.exists([])? {
        return Ok(None);
    }
    let names = names.collect::<serde_json::Value>().to_string();
    let mut select = connection.prepare_cached(DEFINITIONS_WITH)?;
    select.query_map([names], |row| row.get(0))?.collect::<Result<_, _>>().map(Some)
}

/// Whether the index of values serves a condition on a variable, and has at most `max` candidates for it.
pub(crate) fn has_few_matches(
    connection: &Connection,
    name: &str,
    condition: &Condition,
    max: usize,
) -> Result<bool, ViewError> {
    let mut query = Query::new(connection, None);
    if condition.value_test() != Test::In || query.is_path(condition)? {
        return Ok(false);
    }
    let Some(found) = query.with_terms(name, condition)? else { return Ok(false) };
    Ok(!query.has_more_than(&found, max)?)
}

/// For a search of variables with one name and some values: that name, and the condition on the values.
pub(crate) fn name_and_value<'c>(
    entity: &Entity,
    conditions: &'c [Condition],
) -> Option<(&'c str, &'c Condition)> {
    let (name, value) =
        equality(entity, conditions, "name").zip(equality(entity, conditions, "value"))?;
    let [name] = name.operands.as_slice() else { return None };
    let Cell::Text(name) = name.cell() else { return None };
    (entity.name == VARIABLES.name).then_some((name, value))
}

/// The first condition that lists values for a field.
pub(crate) fn equality<'c>(
    entity: &Entity,
    conditions: &'c [Condition],
    field: &str,
) -> Option<&'c Condition> {
    let is_named = |it: &Condition| entity.column(it.field).is_some_and(|it| it.name == field);
    conditions.iter().find(|it| it.test() == Test::In && is_named(it))
}

impl Query<'_> {
    /// A condition on a variable of the process instance or scope that a column names.
    pub(super) fn variable(
        &mut self,
        column: &Column,
        condition: &Condition,
        is_indexed: bool,
    ) -> Result<String, ViewError> {
        let (owner, is_local) = (column.sql, column.name == "localVariables");
        let test = condition.value_test();
        let is_path = self.is_path(condition)?;
        let is_json = condition.test() == Test::Json && (is_path || test.positive() != Test::In);
        let names: Vec<String> = condition
            .variable_names()
            .take(1 + usize::from(is_path))
            .map(|it| self.parameter(it.to_owned().into()))
            .collect();
        let value = if is_json {
            format!(
                "is_match(v.name, v.value, {})",
                self.parameter(condition.encode_to_vec().into())
            )
        } else {
            self.test("v.value", FieldKind::Text, test.positive(), condition)
        };
        let mut matches = format!("v.name IN ({}) AND {value}", names.join(", "));
        if column.name == "processInstanceVariables"
            && let Some(visible) = self.visible_to_task()
        {
            matches = format!("{matches} AND {visible}");
        }
        if is_indexed
            && !is_json
            && test == Test::In
            && let Some(found) = self.with_terms(&condition.variable, condition)?
        {
            let of = if is_local { "v.scope" } else { "v.instance" };
            // Most databases have no variables of schema 1, and then do not read the terms twice.
            return Ok(format!(
                "{owner} IN (SELECT {of} FROM new_variable v WHERE v.key IN ({found}) AND {matches} \
                 UNION ALL SELECT {of} FROM (SELECT 1 FROM old_variable LIMIT 1) CROSS JOIN old_variable v \
                 WHERE v.key IN ({found}) AND {matches})"
            ));
        }
        let (span, owns, owned) = if is_local {
            let instance = format!("(SELECT instance FROM all_element WHERE key = {owner})");
            ("span.is_inner = 0", "v.scope", format!("{instance} AND v.scope = {owner}"))
        } else {
            ("1", "v.instance", owner.to_owned())
        };
        // A negated condition also matches rows that lack the variable.
        let not = if test.is_negated() { "NOT " } else { "" };
        // No join: in a statement with hundreds of subqueries, SQLite would materialize the view for it.
        Ok(format!(
            "{not}EXISTS (SELECT 1 FROM variable_span span WHERE span.owner = {owner} AND {span} AND EXISTS ( \
             SELECT 1 FROM new_variable v WHERE v.key BETWEEN span.first AND span.first + span.more \
             AND {owns} = {owner} AND {matches}) \
             UNION ALL SELECT 1 FROM old_variable v WHERE v.instance = {owned} AND {matches})"
        ))
    }

    /// Among several conditions on variables, one that few variables match. Collecting the matches of the others too could
    /// take time in proportion to the history.
    pub(super) fn rare_variable<'c>(
        &self,
        conditions: &'c [Condition],
    ) -> Result<Option<&'c Condition>, ViewError> {
        let equal =
            || conditions.iter().filter(|it| !it.variable.is_empty() && it.test() == Test::In);
        if equal().count() < 2 {
            return Ok(None);
        }
        for condition in equal() {
            let mut query = Self::new(self.connection, None);
            let Some(found) = query.with_terms(&condition.variable, condition)? else { continue };
            if !query.has_more_than(&found, VARIABLES_FEW)? {
                return Ok(Some(condition));
            }
        }
        Ok(None)
    }

    /// For a search of variables with one name and some values: an indexed condition that holds for all of them.
    pub(super) fn by_name_and_value(
        &mut self,
        entity: &Entity,
        conditions: &[Condition],
    ) -> Result<Option<String>, ViewError> {
        let Some((name, value)) = name_and_value(entity, conditions) else { return Ok(None) };
        Ok(self.with_terms(name, value)?.map(|found| format!("v.key IN ({found})")))
    }

    /// A query for the variables that may have a name and one of the operands; `None` if one is too long to be indexed.
    fn with_terms(
        &mut self,
        name: &str,
        condition: &Condition,
    ) -> Result<Option<String>, ViewError> {
        let sums = condition.operands.iter().map(|operand| match operand.cell() {
            Cell::Text(value) => term(name, value),
            _ => None,
        });
        let Some(sums) = sums.collect::<Option<Vec<u32>>>() else { return Ok(None) };
        let reads_all_pages = is_scan_faster(self.connection, sums.len())?;
        let sums = self.parameter(serde_json::Value::from(sums).to_string().into());
        Ok(Some(variables_with(&sums, reads_all_pages)))
    }

    /// Whether a variable has the part of a name before its first dot. If not, the name is no path, and has an index.
    fn is_path(&self, condition: &Condition) -> Result<bool, ViewError> {
        let Some(root) = condition.variable_names().nth(1) else { return Ok(false) };
        let known = "SELECT 1 FROM variable_name WHERE name = ?";
        Ok(self.connection.prepare_cached(known)?.exists([root])?)
    }
}
