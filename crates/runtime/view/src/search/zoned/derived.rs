//! Evaluates the parts of a search that follow from a definition, a state and an element id, with the SQL that rows get.

use std::collections::BTreeMap;
use std::rc::Rc;

use rusqlite::{CachedStatement, Connection};
use skep_search::Condition;

use super::knowledge::Knowledge;
use crate::error::ViewError;
use crate::search::Context;
use crate::search::filter::Query;
use crate::zone;
use crate::zone::source::Source;
use crate::zone::summary::Scalar;

/// The results for one definition, state and element.
pub(super) struct Values {
    /// The caller may read all such rows, and some.
    pub(super) is_readable: [bool; 2],
    /// For each condition, whether it holds. Only those that these columns decide have a meaning.
    pub(super) holds: Vec<bool>,
    /// Likewise for each field of the sort order.
    pub(super) sorted: Vec<Scalar>,
}

/// A definition, a state and the number of an element.
type Input = (i64, i64, Option<u32>);

/// The statement, and its results so far.
pub(super) struct Derived<'a> {
    connection: &'a Connection,
    statement: CachedStatement<'a>,
    /// The numbers of conditions, of sort fields, and of the first parameter of an [`Input`].
    sizes: [usize; 3],
    cache: BTreeMap<Input, Rc<Values>>,
}

impl<'a> Derived<'a> {
    pub(super) fn new<'c>(
        Context { connection, caller, entity, search }: Context<'a>,
        source: &Source,
        conditions: impl Iterator<Item = &'c Condition>,
    ) -> Result<Self, ViewError> {
        let is_derived = |it| matches!(it, Knowledge::Constant | Knowledge::ByElement);
        let mut query = Query::new(connection, caller);
        let mut terms = Vec::from(query.readable_definition(entity, search, source.definition));
        for condition in conditions {
            let column = entity.column(condition.field).filter(|_| condition.is_known());
            let column = column.ok_or(ViewError::Unknown)?;
            let is_decided = is_derived(Knowledge::of(source, condition));
            terms.push(if is_decided {
                query.term(column, condition, false)?
            } else {
                "0".to_owned()
            });
        }
        let sizes = [terms.len() - 2, search.order.len(), query.parameters.len() + 1];
        for order in &search.order {
            let column = entity.column(order.field).ok_or(ViewError::Unknown)?;
            let is_decided = is_derived(Knowledge::of_field(source, column));
            terms.push(if is_decided { column.sort_sql() } else { "NULL".to_owned() });
        }
        let [definition, state, id] = [0, 1, 2].map(|it| sizes[2] + it);
        let joins = entity.from.find("LEFT JOIN").map_or("", |start| &entity.from[start..]);
        // The casts give the values the affinity of the columns.
        let mut statement = connection.prepare_cached(&format!(
            "SELECT {} FROM (SELECT CAST(?{definition} AS INTEGER) AS definition, CAST(?{definition} AS INTEGER) AS decision, \
             CAST(?{state} AS INTEGER) AS state, CAST(?{id} AS TEXT) AS element_id, NULL AS instance) {} {joins}",
            terms.join(", "),
            source.alias
        ))?;
        for (value, number) in query.parameters.iter().zip(1..) {
            statement.raw_bind_parameter(number, value)?;
        }
        Ok(Self { connection, statement, sizes, cache: BTreeMap::new() })
    }

    pub(super) fn get(&mut self, input: Input) -> rusqlite::Result<Rc<Values>> {
        if let Some(values) = self.cache.get(&input) {
            return Ok(values.clone());
        }
        let ((definition, state, element), [conditions, sorted, first]) = (input, self.sizes);
        let id = element.map(|it| zone::element_id(self.connection, it)).transpose()?;
        self.statement.raw_bind_parameter(first, definition)?;
        self.statement.raw_bind_parameter(first + 1, state)?;
        self.statement.raw_bind_parameter(first + 2, id)?;
        let mut rows = self.statement.raw_query();
        let row = rows.next()?.ok_or(rusqlite::Error::QueryReturnedNoRows)?;
        let is_true = |index| row.get::<_, Option<bool>>(index).map(|it| it == Some(true));
        let value = |index| row.get_ref(2 + conditions + index).map(Scalar::of);
        let values = Rc::new(Values {
            is_readable: [is_true(0)?, is_true(1)?],
            holds: (2..2 + conditions).map(is_true).collect::<Result<_, _>>()?,
            sorted: (0..sorted).map(value).collect::<Result<_, _>>()?,
        });
        self.cache.insert(input, values.clone());
        Ok(values)
    }
}
