//! Searches in the views of all partitions: what exists and what has ended.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use serde_json::Value as Json;
use skep_protocol::{Key, PartitionId, key::partition_of};
use skep_search::{Condition, Kind as Held, Order, Search, Test, Value, compare};
use skep_view::entity::DECISION_INSTANCES;
use skep_view::{
    Answer, Asked, Entity, Filed, Found, Placed, ProblemKind, Question, Searched, Values,
};

use super::page::Begin;
use super::{ALTERNATIVES, Query, page};
use crate::check::shown;
use crate::error::{ErrorKind, GatewayError};
use crate::gateway::Gateway;
use crate::limits::{REQUEST_TIMEOUT_DEFAULT, SEARCH_BYTES_MAX};
use crate::rest::Json as Writer;

/// A search that is understood.
pub(crate) struct ViewSearch {
    entity: &'static Entity,
    query: Query,
    values: Values,
}

/// A page of what was found.
pub(crate) struct ViewPage {
    items: Vec<Found>,
    /// How many there are on all pages.
    total: u64,
    order: Vec<Order>,
    /// Partitions that did not answer, and why.
    pub(crate) missing: Vec<(PartitionId, GatewayError)>,
}

/// Something that was found, and how much of the partition's log the view had then.
pub(crate) struct Seen {
    pub(crate) json: String,
    pub(crate) partition: PartitionId,
    pub(crate) position: u64,
}

/// What one partition has.
struct Rows {
    rows: Vec<Found>,
    total: u64,
    /// More were wanted, but there was no room for them.
    is_cut: bool,
}

impl ViewSearch {
    /// Reads the body of a search request.
    pub(crate) fn read(
        entity: &'static Entity,
        body: &Json,
        values: Values,
    ) -> Result<Self, GatewayError> {
        let query = Query::read(body, &entity.fields(), entity.keys())?;
        Ok(Self { entity, query, values })
    }

    /// The same, of those that have this field or relation to a key.
    pub(crate) fn with_key(mut self, name: &str, key: i64) -> Self {
        self.query.conditions.extend(condition(self.entity, name, key));
        self
    }

    /// The same, of what the other one finds, too.
    pub(crate) fn and(mut self, other: Self) -> Self {
        self.query.conditions.extend(other.query.conditions);
        self
    }
}

/// The condition that a field or relation has to do with a key.
pub(super) fn condition(entity: &Entity, name: &str, key: i64) -> Option<Condition> {
    let field = entity.fields().iter().find(|field| field.name == name)?.number;
    let operands = vec![Value::from(key)];
    Some(Condition { field, test: Test::In as i32, operands, ..Condition::default() })
}

/// The partitions that can have rows which fulfil these conditions.
pub(super) fn partitions_of(
    entity: &Entity,
    conditions: &[Condition],
    all: u32,
) -> Vec<PartitionId> {
    if entity.is_everywhere {
        return vec![1];
    }
    let mut partitions: BTreeSet<PartitionId> = (1..=all).collect();
    let fields = entity.fields();
    // Any partition may have rows without such a key.
    let names_keys =
        |it: &&Condition| it.test() == Test::In && !it.operands.contains(&Value::from(-1));
    for condition in conditions.iter().filter(names_keys) {
        let field = fields.iter().find(|field| field.number == condition.field);
        if field.is_some_and(|field| entity.of_its_partition.contains(&field.name)) {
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

/// The error for an answer that some partitions have no part in.
pub(super) fn incomplete(missing: &[(PartitionId, GatewayError)]) -> Option<GatewayError> {
    let (_, first) = missing.first()?;
    let numbers: Vec<String> = missing.iter().map(|(id, _)| id.to_string()).collect();
    let reason = format!(
        "Expected an answer of every partition, but partition {} did not answer: {}",
        numbers.join(", "),
        first.message
    );
    Some(GatewayError::new(first.kind, reason))
}

impl Gateway {
    /// The keys of all that a search finds; an error when they are more than that.
    pub(crate) async fn keys_in_view(
        &self,
        wanted: &ViewSearch,
        most: usize,
    ) -> Result<Vec<Key>, GatewayError> {
        let Query { conditions, any, .. } = &wanted.query;
        let partitions = partitions_of(wanted.entity, conditions, self.partitions()?);
        let search = Search {
            conditions: conditions.clone(),
            any: any.clone(),
            limit: u32::try_from(most + 1).unwrap_or(u32::MAX),
            ..Search::default()
        };
        let searched =
            Searched { entity: wanted.entity.name.to_owned(), search, values: Values::Cut.into() };
        let ask = |partition: &_| self.ask_view(*partition, Question::Keys(searched.clone()));
        let (mut keys, mut missing) = (Vec::new(), Vec::new());
        for (partition, answer) in partitions.iter().zip(join_all(partitions.iter().map(ask)).await)
        {
            match answer {
                Ok(answer) => keys.extend(answer.keys),
                Err(error) => missing.push((*partition, error)),
            }
        }
        if let Some(error) = incomplete(&missing) {
            return Err(error);
        }
        if keys.len() > most {
            return Err(GatewayError::invalid(format!(
                "Expected a filter that finds at most {most} {}, but it finds more: narrow it, for example by \
                 startDate, and send several requests",
                wanted.entity.name
            )));
        }
        Ok(keys)
    }

    /// Searches the views of all partitions that can have such rows.
    pub(crate) async fn search_view(&self, wanted: &ViewSearch) -> Result<ViewPage, GatewayError> {
        let partitions = partitions_of(wanted.entity, &wanted.query.conditions, self.partitions()?);
        let (search, limit) = wanted.query.search();
        let order = wanted.query.order.clone();
        let mut page = ViewPage { items: Vec::new(), total: 0, order, missing: Vec::new() };
        let room = SEARCH_BYTES_MAX / partitions.len().max(1);
        let answers =
            partitions.iter().map(|it| self.view_rows(*it, wanted, search.clone(), limit, room));
        let mut ends = Vec::new();
        for (partition, rows) in partitions.iter().zip(join_all(answers).await) {
            match rows {
                Ok(rows) => {
                    ends.extend(rows.rows.last().filter(|_| rows.is_cut).cloned());
                    page.items.extend(rows.rows);
                    page.total += rows.total;
                }
                Err(error) => page.missing.push((*partition, error)),
            }
        }
        let compared = |one: &Found, other: &Found| {
            let [one, other] = [one, other].map(|found| Placed { order: &search.order, found });
            compare(&search.order, &one, &other)
        };
        page.items.sort_by(compared);
        page.items.truncate(limit);
        // Behind the last row of a partition that has more, some may be missing.
        let is_complete = |row: &Found| ends.iter().all(|end| compared(row, end).is_le());
        page.items.truncate(page.items.partition_point(is_complete));
        page.turn(&wanted.query.page.begin, !ends.is_empty())?;
        Ok(page)
    }

    /// All rows of all partitions that fulfil the conditions, as JSON: for entities of which there are few.
    pub(super) async fn all_in_view(
        &self,
        entity: &'static Entity,
        conditions: Vec<Condition>,
    ) -> Result<Vec<String>, GatewayError> {
        let partitions = partitions_of(entity, &conditions, self.partitions()?);
        let wanted = ViewSearch::read(entity, &Json::Null, Values::Cut)?;
        let search = Search { conditions, order: wanted.query.order.clone(), ..Search::default() };
        let ask = |it: &_| self.view_rows(*it, &wanted, search.clone(), usize::MAX, usize::MAX);
        let (mut all, mut missing) = (Vec::new(), Vec::new());
        for (partition, rows) in partitions.iter().zip(join_all(partitions.iter().map(ask)).await) {
            match rows {
                Ok(rows) => all.extend(rows.rows.into_iter().map(|row| row.json)),
                Err(error) => missing.push((*partition, error)),
            }
        }
        incomplete(&missing).map_or(Ok(all), Err)
    }

    /// The first rows of a partition: asked for again until there are enough or they have so many bytes, because
    /// one answer has a bounded size.
    async fn view_rows(
        &self,
        partition: PartitionId,
        wanted: &ViewSearch,
        mut search: Search,
        limit: usize,
        bytes_max: usize,
    ) -> Result<Rows, GatewayError> {
        let mut rows: Vec<Found> = Vec::new();
        let (mut total, mut bytes) = (0, 0);
        loop {
            search.limit = u32::try_from(limit - rows.len()).unwrap_or(u32::MAX);
            let searched = Searched {
                entity: wanted.entity.name.to_owned(),
                search: search.clone(),
                values: wanted.values.into(),
            };
            let answer = self.ask_view(partition, Question::Search(searched)).await?;
            if search.count_max > 0 {
                total = answer.total;
                search.count_max = 0;
            }
            bytes += answer.rows.iter().map(|row| row.json.len()).sum::<usize>();
            rows.extend(answer.rows);
            match rows.last() {
                Some(last) if answer.is_cut && bytes < bytes_max => {
                    search.after.clone_from(&last.place);
                }
                _ => return Ok(Rows { rows, total, is_cut: answer.is_cut }),
            }
        }
    }

    /// Asks the view of a partition; the answer has everything that this gateway acknowledged before.
    pub(crate) async fn ask_view(
        &self,
        partition: PartitionId,
        question: Question,
    ) -> Result<Answer, GatewayError> {
        let asked = Asked { position: self.acknowledged(partition), question: Some(question) };
        let timeout: Duration = REQUEST_TIMEOUT_DEFAULT;
        let answer = self.backend().search(partition, asked, timeout).await?;
        let Some(problem) = answer.problem else { return Ok(answer) };
        let kind = match problem.kind() {
            ProblemKind::Broken => ErrorKind::Internal,
            ProblemKind::Unavailable | ProblemKind::Off => ErrorKind::Unavailable,
            ProblemKind::Invalid => ErrorKind::InvalidArgument,
            ProblemKind::TooWide => ErrorKind::DeadlineExceeded,
        };
        Err(GatewayError::new(kind, problem.reason))
    }

    /// The one with this key, as JSON.
    pub(crate) async fn find_in_view(
        &self,
        entity: &'static Entity,
        wanted: i64,
    ) -> Result<String, GatewayError> {
        Ok(self.find_seen(entity, wanted).await?.json)
    }

    /// The one with this key, and what was seen with it.
    pub(crate) async fn find_seen(
        &self,
        entity: &'static Entity,
        wanted: i64,
    ) -> Result<Seen, GatewayError> {
        let (partition, _) = self.locate(wanted)?;
        self.find_on(partition, entity, Value::from(wanted), &wanted.to_string()).await
    }

    /// The decision instance with this key: that of an evaluation, and a number.
    pub(crate) async fn find_decision_instance(
        &self,
        wanted: &str,
    ) -> Result<String, GatewayError> {
        let parts = wanted.split_once('-');
        let evaluation = parts.filter(|(_, number)| number.parse::<u32>().is_ok());
        let evaluation = evaluation.and_then(|(evaluation, _)| evaluation.parse().ok());
        let evaluation = evaluation.ok_or_else(|| {
            GatewayError::invalid(format!(
                "Expected the key of a decision instance, as in 2251799813685249-1, but found '{}'",
                shown(wanted)
            ))
        })?;
        let (partition, _) = self.locate(evaluation)?;
        let found = self.find_on(partition, &DECISION_INSTANCES, Value::from(wanted), wanted).await;
        Ok(found?.json)
    }

    /// The one whose first field has this value.
    async fn find_on(
        &self,
        partition: PartitionId,
        entity: &'static Entity,
        wanted: Value,
        key: &str,
    ) -> Result<Seen, GatewayError> {
        let first = Order { field: 0, descending: false };
        let condition =
            Condition { test: Test::In as i32, operands: vec![wanted], ..Condition::default() };
        let search = Search {
            conditions: vec![condition],
            order: vec![first],
            limit: 1,
            ..Search::default()
        };
        let entity_name = entity.name.to_owned();
        let searched = Searched { entity: entity_name, search, values: Values::Alone.into() };
        let answer = self.ask_view(partition, Question::Search(searched)).await?;
        let position = answer.position;
        let found = answer.rows.into_iter().next();
        found.map(|found| Seen { json: found.json, partition, position }).ok_or_else(|| {
            let reason = format!(
                "Expected {} with key '{key}', but there is none; it may have been deleted with its history",
                entity.one
            );
            GatewayError::new(ErrorKind::NotFound, reason)
        })
    }

    /// The file of a definition.
    pub(crate) async fn definition_file(
        &self,
        entity: &'static Entity,
        wanted: i64,
    ) -> Result<Bytes, GatewayError> {
        let (partition, key) = self.locate(wanted)?;
        let filed = Filed { entity: entity.name.to_owned(), key };
        self.ask_view(partition, Question::File(filed)).await?.file.ok_or_else(|| {
            let reason = format!("Expected {} with key '{key}', but there is none", entity.one);
            GatewayError::new(ErrorKind::NotFound, reason)
        })
    }
}

impl ViewPage {
    /// The page that begins there, of rows that are all known.
    pub(super) fn of(
        items: Vec<Found>,
        total: u64,
        order: Vec<Order>,
        begin: &Begin,
    ) -> Result<Self, GatewayError> {
        let mut page = Self { items, total, order, missing: Vec::new() };
        page.turn(begin, false)?;
        Ok(page)
    }

    /// Of the rows from the first one on, or of those before a cursor from the nearest one on, keeps those of the
    /// page, in its order.
    fn turn(&mut self, begin: &Begin, is_cut: bool) -> Result<(), GatewayError> {
        match begin {
            Begin::At(from) if *from >= self.items.len() && is_cut => {
                return Err(GatewayError::invalid(format!(
                    "Expected page.from within the first {} of these long rows; go on with page.after, the \
                     endCursor of the page before",
                    self.items.len()
                )));
            }
            Begin::At(from) => drop(self.items.drain(..(*from).min(self.items.len()))),
            Begin::After(_) => {}
            Begin::Before(_) => self.items.reverse(),
        }
        Ok(())
    }

    /// An error when a partition is missing: an answer is complete.
    pub(crate) fn complete(self) -> Result<Self, GatewayError> {
        match incomplete(&self.missing) {
            Some(error) => Err(error),
            None => Ok(self),
        }
    }

    /// The answer of the contract.
    pub(crate) fn json(self) -> Writer {
        let placed = |found| Placed { order: &self.order, found };
        let (first, last) = (self.items.first().map(placed), self.items.last().map(placed));
        let page = page::told(self.total, &self.order, first.as_ref(), last.as_ref());
        let mut json = Writer::object();
        json.list("items", self.items.into_iter().map(|item| item.json));
        json.raw("page", &page.end());
        json
    }
}

const _: () = assert!(ALTERNATIVES == skep_view::entity::ALTERNATIVES);
