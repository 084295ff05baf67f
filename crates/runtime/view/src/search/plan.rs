//! Chooses between SQLite's indexes, the zone maps and a scan.

use skep_search::{Condition, FieldKind, Search, Value};

use super::Context;
use super::filter::variable::{definitions_with, equality, has_few_matches, name_and_value};
use super::filter::{has_few_elements, has_few_rows, selectivity, selectivity_of};
use super::zoned::Zones;
use super::zoned::knowledge::{Knowledge, active_element};
use crate::entity::VARIABLES;
use crate::entity::column::{Column, Selectivity};
use crate::error::ViewError;
use crate::limits::{
    ELEMENT_ROWS_FEW, ELEMENTS_FEW, INSTANCES_LISTED_MAX, VARIABLES_COLLECTED_MAX,
    ZONE_CONDITIONS_MAX, ZONE_ROOTS_MAX,
};
use crate::zone::backfill;
use crate::zone::source::Source;

/// How a search runs.
pub(super) enum Plan<'a> {
    Indexed,
    /// Like `Indexed`, with an equivalent search that has an index.
    Narrowed(Search),
    Zoned(Box<Zones<'a>>),
    /// A scan of all variables.
    Variables,
}

/// `is_slow` says that the plan of the first step has reached its time limit.
pub(super) fn choose(context: Context<'_>, is_slow: bool) -> Result<Plan<'_>, ViewError> {
    let Context { connection, caller, entity, search } = context;
    let is_unfiltered = search.conditions.is_empty() && search.any.is_empty() && caller.is_none();
    let is_by_key = search.order.first().is_some_and(|it| it.field == 0)
        && entity.column(0).is_some_and(|it| it.is_ordered);
    if selectivity(entity, search) == Selectivity::Lookup || is_unfiltered && is_by_key {
        return Ok(Plan::Indexed);
    }
    if entity.name == VARIABLES.name {
        return of_variables(context);
    }
    let Some(source) = Source::of(entity) else { return Ok(Plan::Indexed) };
    if search.fields().count() > ZONE_CONDITIONS_MAX
        || !backfill::is_complete(connection, source)?
        || has_better_index(context, source)?
    {
        return Ok(Plan::Indexed);
    }
    let zones = Zones::new(context, source, if is_slow { usize::MAX } else { ZONE_ROOTS_MAX })?;
    Ok(zones.map_or(Plan::Indexed, |it| Plan::Zoned(Box::new(it))))
}

/// Whether an index has fewer candidates than the zones would leave.
fn has_better_index(context: Context<'_>, source: &Source) -> Result<bool, ViewError> {
    let Context { connection, entity, search, .. } = context;
    let best = selectivity(entity, search);
    let (mut has_common_value, mut has_other_subset) = (false, false);
    for condition in &search.conditions {
        let column = entity.column(condition.field).ok_or(ViewError::Unknown)?;
        let is_subset = selectivity_of(column, condition) == Selectivity::Subset;
        if !matches!(column.kind, FieldKind::Variables) {
            has_other_subset |= is_subset;
            if is_subset && Knowledge::of(source, condition) == Knowledge::Incident
                || best == Selectivity::Element
                    && is_rare_element(context, source, column, condition)?
            {
                return Ok(true);
            }
        } else if has_few_matches(
            connection,
            &condition.variable,
            condition,
            VARIABLES_COLLECTED_MAX,
        )? {
            return Ok(true);
        } else {
            has_common_value |= is_subset;
        }
    }
    let mut conditions =
        search.conditions.iter().chain(search.any.iter().flat_map(|it| &it.conditions));
    let active = active_element(source, search);
    let is_unknown =
        |it: &Condition| Knowledge::of(source, it) == Knowledge::None && active != Some(it);
    Ok(match best {
        Selectivity::Subset if has_common_value && !has_other_subset => false,
        // The index has the open rows, or the few of an incident or a batch operation.
        Selectivity::Subset => {
            let is_hashed =
                |it: &Condition| matches!(Knowledge::of(source, it), Knowledge::Hashed(_));
            let is_unbounded = search.order.iter().any(|it| !Knowledge::orders(source, it.field));
            is_unbounded || conditions.any(|it| is_unknown(it) || is_hashed(it))
        }
        // The zones do not know the other conditions on the same element instance.
        Selectivity::Element => conditions.any(|it| {
            is_unknown(it) && entity.column(it.field).is_some_and(|it| it.related.is_some())
        }),
        Selectivity::Lookup | Selectivity::Any => false,
    })
}

/// Whether a condition names elements that have few rows.
fn is_rare_element(
    Context { connection, .. }: Context<'_>,
    source: &Source,
    column: &Column,
    condition: &Condition,
) -> rusqlite::Result<bool> {
    if column.related.is_some() {
        return has_few_elements(connection, column, condition, ELEMENTS_FEW);
    }
    let rows = format!("SELECT 1 FROM {} {} WHERE $", source.rows, source.alias);
    has_few_rows(connection, &rows, column, condition, ELEMENT_ROWS_FEW)
}

/// Variables have no zones. A name narrows them to the instances of the definitions that have it.
fn of_variables(context: Context<'_>) -> Result<Plan<'_>, ViewError> {
    let Context { connection, entity, search, .. } = context;
    if let Some((name, value)) = name_and_value(entity, &search.conditions)
        && has_few_matches(connection, name, value, VARIABLES_COLLECTED_MAX)?
    {
        return Ok(Plan::Indexed);
    }
    let Some(names) = equality(entity, &search.conditions, "name") else {
        return Ok(Plan::Variables);
    };
    let names = names.operands.iter().flat_map(|it| it.cell().each_text());
    let Some(definitions) = definitions_with(connection, names)? else {
        return Ok(Plan::Variables);
    };
    let mut select = connection.prepare_cached(
        "SELECT key FROM process_instance WHERE definition IN (SELECT value FROM json_each(?)) LIMIT +?",
    )?;
    let definitions = serde_json::Value::from_iter(definitions).to_string();
    let keys =
        select.query_map((definitions, INSTANCES_LISTED_MAX + 1), |row| row.get::<_, i64>(0))?;
    let operands = keys.map(|key| key.map(Value::from)).collect::<Result<Vec<_>, _>>()?;
    let field = entity.fields().into_iter().find(|it| it.name == "processInstanceKey");
    let Some(field) = field.filter(|_| operands.len() <= INSTANCES_LISTED_MAX) else {
        return Ok(Plan::Variables);
    };
    let mut search = search.clone();
    search.conditions.push(Condition { field: field.number, operands, ..Condition::default() });
    Ok(Plan::Narrowed(search))
}
