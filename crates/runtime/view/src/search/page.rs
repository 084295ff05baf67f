//! Keeps the best rows of a search while ranges of keys are read in any order.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt::Write;

use rusqlite::{Row, params_from_iter};
use skep_search::{Kind, Order, Search};

use super::Context;
use super::filter::Query;
use super::result::Writer;
use crate::entity::Values;
use crate::error::ViewError;
use crate::limits::RESPONSE_BYTES_MAX;
use crate::request::{Found, ViewResponse};
use crate::zone::summary::Scalar;

/// A sort key, the first row lowest. A prefix is a lower limit for all that begin with it.
pub(super) type Rank = Vec<Term>;

/// One field of a sort key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Term {
    Ascending(Scalar),
    Descending(Reverse<Scalar>),
    /// After every value.
    Last,
}

impl Term {
    pub(super) fn of(order: Order, value: Scalar) -> Self {
        if order.descending { Self::Descending(Reverse(value)) } else { Self::Ascending(value) }
    }
}

/// The first rows after the cursor, among those that were offered.
pub(super) struct Page {
    order: Vec<Order>,
    /// Empty without a cursor.
    after: Rank,
    limit: usize,
    /// `None` if only keys are wanted.
    values: Option<Values>,
    /// By rank and identity. A row is read when its slice ends.
    rows: BTreeMap<(Rank, i64), Option<Found>>,
    /// The size limit has lowered `limit`.
    is_cut: bool,
}

impl Page {
    pub(super) fn new(search: &Search, values: Option<Values>) -> Self {
        let after = search.order.iter().zip(&search.after).map(|(order, value)| {
            let value = match &value.kind {
                Some(Kind::Number(number)) => Scalar::Number(*number),
                Some(Kind::Text(text)) => Scalar::Text(text.as_str().into()),
                None => Scalar::Null,
            };
            Term::of(*order, value)
        });
        let (order, after, limit) = (search.order.clone(), after.collect(), search.limit as usize);
        Self { order, after, limit, values, rows: BTreeMap::new(), is_cut: false }
    }

    /// Whether a row of this rank, or a later one, could still enter.
    pub(super) fn has_room_for(&self, rank: &Rank) -> bool {
        self.rows.len() < self.limit
            || self.rows.last_key_value().is_some_and(|(last, _)| *rank <= last.0)
    }

    /// Whether a rank follows the cursor.
    pub(super) fn follows_cursor(&self, rank: &Rank) -> bool {
        *rank > self.after
    }

    /// Offers a row that has the sort key, and then the identity.
    pub(super) fn offer(&mut self, row: &Row<'_>) -> rusqlite::Result<()> {
        let terms = self.order.iter().enumerate();
        let rank =
            terms.map(|(index, order)| Ok(Term::of(*order, Scalar::of(row.get_ref(index)?))));
        let rank: Rank = rank.collect::<rusqlite::Result<_>>()?;
        if self.follows_cursor(&rank) && self.has_room_for(&rank) {
            self.rows.insert((rank, row.get(self.order.len())?), None);
            if self.rows.len() > self.limit {
                self.rows.pop_last();
            }
        }
        Ok(())
    }

    /// Reads the rows that have entered, in the transaction that has offered them.
    pub(super) fn load(&mut self, context: Context<'_>, identity: &str) -> Result<(), ViewError> {
        let Context { connection, caller, entity, search } = context;
        let Some(values) = self.values.filter(|_| self.rows.values().any(Option::is_none)) else {
            return Ok(());
        };
        let mut query = Query::new(connection, caller);
        query.select(entity, search, Some(values))?;
        let sought = query.parameter(0.into());
        let _ = write!(query.sql, " FROM {} WHERE {identity} = {sought}", entity.from);
        let (mut select, writer) =
            (connection.prepare_cached(&query.sql)?, Writer { entity, values });
        let (mut bytes, mut count) = (0, 0);
        for ((_, identity), row) in &mut self.rows {
            if bytes > RESPONSE_BYTES_MAX {
                (self.limit, self.is_cut) = (count, true);
                break;
            }
            if row.is_none() {
                query.parameters.pop();
                query.parameters.push((*identity).into());
                let mut rows = select.query(params_from_iter(&query.parameters))?;
                let stored = rows.next()?.ok_or(rusqlite::Error::QueryReturnedNoRows)?;
                *row = Some(writer.found(stored, search.order.len())?);
            }
            (bytes, count) = (bytes + row.as_ref().map_or(0, |it| it.json.len()), count + 1);
        }
        while self.rows.len() > self.limit {
            self.rows.pop_last();
        }
        Ok(())
    }

    /// The response, after the last [`Self::load`].
    pub(super) fn response(self, total: u64) -> ViewResponse {
        let key = |(rank, _): &(Rank, i64)| match rank.first() {
            Some(Term::Ascending(Scalar::Number(key))) => Some(key.cast_unsigned()),
            _ => None,
        };
        let keys = self.rows.keys().filter(|_| self.values.is_none()).filter_map(key).collect();
        let rows = self.rows.into_values().flatten().collect();
        ViewResponse { rows, keys, total, is_cut: self.is_cut, ..ViewResponse::default() }
    }
}
