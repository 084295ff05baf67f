//! A search in the state of all partitions: what exists, and nothing that has ended.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::marker::PhantomData;

use futures::future::join_all;
use prost::Message;
use serde_json::Value as Json;
use skep_broker::read::{
    Alternative, Cell, Condition, Finding, Kind as Held, Order, Page, Question, Row, Search, Test,
    Value, compare,
};
use skep_protocol::{PartitionId, key::partition_of};

use super::page::Begin;
use super::view::incomplete;
use super::{Field, Query, page};
use crate::error::{ErrorKind, GatewayError};
use crate::gateway::Gateway;
use crate::limits::{REQUEST_TIMEOUT_DEFAULT, SEARCH_BYTES_MAX};
use crate::rest::Json as Writer;

/// What partitions can be searched for.
pub(crate) trait Entity: Row + Message + Default + Debug + Clone + 'static {
    /// What people call one of them.
    const ONE: &'static str;
    /// Why there may be none with a key.
    const GONE: &'static str;
    /// What requests can name; the first one is the key.
    const FIELDS: &'static [Field];
    /// How many of the first fields together are different for each row.
    const KEYS: usize = 1;
    /// Fields with keys that were made by the partition which has the row.
    const OF_ITS_PARTITION: &'static [i32];
    /// States of those that are no more: partitions do not have them.
    const ENDED: &'static [&'static str];

    /// What all of them have in a field that no partition is asked about.
    fn same(field: i32) -> Cell<'static>;

    /// How partitions are asked for them.
    fn question(search: Search) -> Question;

    /// Their answer.
    fn page(finding: Finding) -> Option<Page<Self>>;

    /// One of them, as the contract has it.
    fn json(&self) -> Writer;

    /// The same with what the contract has no place for; only gRPC has it.
    fn json_of_skep(&self) -> Writer {
        self.json()
    }
}

/// A search that is understood.
pub(crate) struct Wanted<E> {
    query: Query,
    ask: Ask,
    /// The only partition that has such rows.
    partition: Option<PartitionId>,
    entity: PhantomData<E>,
}

/// How a partition is asked.
type Ask = Box<dyn Fn(Search) -> Question + Send + Sync>;

/// A page of what was found.
pub(crate) struct Found<E> {
    pub(crate) items: Vec<E>,
    /// How many there are on all pages.
    total: u64,
    order: Vec<Order>,
    /// Partitions that did not answer, and why.
    pub(crate) missing: Vec<(PartitionId, GatewayError)>,
}

/// The first rows of a partition.
struct Rows<E> {
    rows: Vec<E>,
    /// How many it has.
    total: u64,
    /// More were wanted, but there was no room for them.
    is_cut: bool,
}

impl<E: Entity> Wanted<E> {
    /// Reads the body of a search request.
    pub(crate) fn read(body: &Json) -> Result<Self, GatewayError> {
        let query = Query::read(body, E::FIELDS, E::KEYS)?;
        let state = E::FIELDS.iter().find(|field| field.name == "state").map(|field| field.number);
        let alternatives = query.any.iter().flat_map(|group| &group.conditions);
        let conditions = query.conditions.iter().chain(alternatives);
        for condition in conditions.filter(|it| Some(it.field) == state) {
            let asks_for = |ended: &&&str| condition.holds(Cell::Text(ended));
            if condition.test() != Test::Exists
                && let Some(ended) = E::ENDED.iter().find(asks_for)
            {
                return Err(GatewayError::new(
                    ErrorKind::Unimplemented,
                    format!(
                        "The filter 'state' asks for what is {ended}, but this version of Skep finds only what \
                         has not ended"
                    ),
                ));
            }
        }
        Ok(Self { query, ask: Box::new(E::question), partition: None, entity: PhantomData })
    }

    /// The conditions that all rows fulfil.
    pub(super) fn conditions(&self) -> &[Condition] {
        &self.query.conditions
    }

    /// The same in one partition, which is asked in another way.
    pub(super) fn asking(
        self,
        partition: PartitionId,
        ask: impl Fn(Search) -> Question + Send + Sync + 'static,
    ) -> Self {
        Self { partition: Some(partition), ask: Box::new(ask), ..self }
    }

    /// The page of rows that were gathered somewhere else.
    pub(super) fn pick(&self, mut rows: Vec<E>) -> Found<E> {
        let (search, limit) = self.search();
        rows.retain(|row| !self.is_void() && search.matches(row));
        let total = rows.len() as u64;
        rows.retain(|row| search.is_behind(row));
        rows.sort_by(|one, other| compare(&search.order, one, other));
        rows.truncate(limit);
        let order = self.query.order.clone();
        let mut found = Found { items: rows, total, order, missing: Vec::new() };
        found.turn(&self.query.page.begin);
        found
    }

    /// Whether nothing that exists can be meant.
    fn is_void(&self) -> bool {
        let any = &self.query.any;
        asked::<E>(&self.query.conditions).is_none()
            || (!any.is_empty() && any.iter().all(|it| asked::<E>(&it.conditions).is_none()))
    }

    /// The partitions that can have such rows.
    fn partitions(&self, all: u32) -> Vec<PartitionId> {
        if let Some(partition) = self.partition {
            return vec![partition];
        }
        let mut partitions: BTreeSet<PartitionId> = (1..=all).collect();
        for condition in self.query.conditions.iter().filter(|it| it.test() == Test::In) {
            if E::OF_ITS_PARTITION.contains(&condition.field) {
                let made_by = |operand: &Value| match operand.kind {
                    Some(Held::Number(key)) => partition_of(key.cast_unsigned()),
                    _ => 0,
                };
                let made: BTreeSet<_> = condition.operands.iter().map(made_by).collect();
                partitions.retain(|partition| made.contains(partition));
            }
        }
        partitions.into_iter().collect()
    }

    /// What is asked of each partition, and how many rows are wanted of it.
    fn search(&self) -> (Search, usize) {
        let (mut search, limit) = self.query.search();
        search.conditions = asked::<E>(&search.conditions).unwrap_or_default();
        let any = search.any.iter().filter_map(|group| asked::<E>(&group.conditions));
        search.any = any.map(|conditions| Alternative { conditions }).collect();
        (search, limit)
    }
}

/// The conditions that partitions are asked about; `None` when the others rule out whatever exists.
fn asked<E: Entity>(conditions: &[Condition]) -> Option<Vec<Condition>> {
    let (same, asked): (Vec<_>, Vec<_>) = conditions.iter().partition(|it| it.field < 0);
    let is_possible = same.into_iter().all(|condition| condition.holds(E::same(condition.field)));
    is_possible.then(|| asked.into_iter().cloned().collect())
}

impl Gateway {
    /// Searches all partitions that can have such rows.
    pub(crate) async fn search<E: Entity>(
        &self,
        wanted: &Wanted<E>,
    ) -> Result<Found<E>, GatewayError> {
        let partitions = wanted.partitions(self.partitions()?);
        let (search, limit) = wanted.search();
        let mut found = Found {
            items: Vec::new(),
            total: 0,
            order: wanted.query.order.clone(),
            missing: Vec::new(),
        };
        if wanted.is_void() {
            return Ok(found);
        }
        let room = SEARCH_BYTES_MAX / partitions.len().max(1);
        let pages = partitions
            .iter()
            .map(|it| self.rows::<E>(*it, &wanted.ask, search.clone(), limit, room));
        let mut ends = Vec::new();
        for (partition, page) in partitions.iter().zip(join_all(pages).await) {
            match page {
                Ok(page) => {
                    ends.extend(page.rows.last().filter(|_| page.is_cut).cloned());
                    found.items.extend(page.rows);
                    found.total += page.total;
                }
                Err(error) => found.missing.push((*partition, error)),
            }
        }
        found.items.sort_by(|one, other| compare(&search.order, one, other));
        found.items.truncate(limit);
        // Behind the last row of a partition that has more, some may be missing.
        let is_complete = |row: &E| ends.iter().all(|end| compare(&search.order, row, end).is_le());
        found.items.truncate(found.items.partition_point(is_complete));
        let begin = &wanted.query.page.begin;
        if matches!(begin, Begin::At(from) if *from >= found.items.len() && !ends.is_empty()) {
            return Err(GatewayError::invalid(format!(
                "Expected page.from within the first {} of these long rows; go on with page.after, the endCursor \
                 of the page before",
                found.items.len()
            )));
        }
        found.turn(begin);
        Ok(found)
    }

    /// The first rows of a partition: asked for again until there are enough or they have so many bytes,
    /// because one answer has a bounded size.
    async fn rows<E: Entity>(
        &self,
        partition: PartitionId,
        ask: &Ask,
        mut search: Search,
        limit: usize,
        bytes_max: usize,
    ) -> Result<Rows<E>, GatewayError> {
        let mut rows: Vec<E> = Vec::new();
        let (mut total, mut bytes) = (0, 0);
        loop {
            search.limit = u32::try_from(limit - rows.len()).unwrap_or(u32::MAX);
            let question = ask(search.clone());
            let finding = self.backend().read(partition, question, REQUEST_TIMEOUT_DEFAULT).await?;
            let Some(page) = E::page(finding) else {
                return Err(GatewayError::unexpected_answer("a search"));
            };
            if search.count_max > 0 {
                total = page.total;
                search.count_max = 0;
            }
            bytes += page.rows.iter().map(Message::encoded_len).sum::<usize>();
            rows.extend(page.rows);
            let wants_more = page.more && rows.len() < limit;
            match rows.last() {
                Some(last) if wants_more && bytes < bytes_max => {
                    search.after =
                        search.order.iter().map(|order| last.cell(order.field).into()).collect();
                }
                _ => return Ok(Rows { rows, total, is_cut: wants_more }),
            }
        }
    }
}

/// There is nothing with such a key.
pub(super) fn none(one: &str, key: skep_protocol::Key, gone: &str) -> GatewayError {
    let reason = format!("Expected {one} with key '{key}', but there is none; {gone}");
    GatewayError::new(ErrorKind::NotFound, reason)
}

impl<E: Entity> Found<E> {
    /// Of the rows from the first one on, or of those before a cursor from the nearest one on, keeps those of
    /// the page, in its order.
    fn turn(&mut self, begin: &Begin) {
        match begin {
            Begin::At(from) => drop(self.items.drain(..(*from).min(self.items.len()))),
            Begin::After(_) => {}
            Begin::Before(_) => self.items.reverse(),
        }
    }

    /// An error when a partition is missing: an answer is complete.
    pub(crate) fn complete(self) -> Result<Self, GatewayError> {
        match incomplete(&self.missing) {
            Some(error) => Err(error),
            None => Ok(self),
        }
    }

    /// The answer of the contract; `write` makes an item.
    pub(crate) fn json(&self, write: fn(&E) -> Writer) -> Writer {
        let page = page::told(self.total, &self.order, self.items.first(), self.items.last());
        let mut json = Writer::object();
        json.list("items", self.items.iter().map(|item| write(item).end()));
        json.raw("page", &page.end());
        json
    }
}
