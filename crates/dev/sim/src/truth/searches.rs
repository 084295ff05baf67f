//! Invariant: random searches through each broker return what a plain list of the records gives.

use std::time::Duration;

use skep_check::check::Violation;
use skep_node::RunningNode;
use skep_protocol::{Key, PartitionId};
use skep_random::Chance;
use skep_search::{Cell, Condition, Field, FieldKind, Order, Search, Test, Value, compare};
use skep_view::{Entity, SearchQuery, Values, ViewQuery, ViewRequest};

use super::list::{KINDS, List, Numbered, Row};
use crate::cluster::{NodeId, SimCluster};
use crate::seeds::Seeds;

/// Searches on each replica.
const SEARCHES: usize = 6;

/// Rows of a page: few, so that most searches have several.
const PAGE_ROWS: u32 = 20;

/// Longest wait for an answer, in simulated time.
const PATIENCE: Duration = Duration::from_secs(20);

/// Searches a partition through every broker.
pub(super) async fn check(
    cluster: &SimCluster,
    seeds: Seeds,
    (partition, position): (PartitionId, u64),
    list: &List,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for node in cluster.brokers() {
        let Some(broker) = cluster.broker(node) else { continue };
        let chance = seeds.number(node.0.into()).number(partition.into()).chance();
        let mut replica = Replica { node, broker, partition, position, list, chance };
        if let Err(what) = replica.search().await {
            violations.push(Violation { checker: "searches", what });
        }
    }
    violations
}

/// One view, and what is known of it.
struct Replica<'a> {
    node: NodeId,
    broker: RunningNode,
    partition: PartitionId,
    position: u64,
    list: &'a List,
    chance: Chance,
}

impl Replica<'_> {
    async fn search(&mut self) -> Result<(), String> {
        for _ in 0..SEARCHES {
            let kind = self.chance.pick(&KINDS);
            let Some(entity) = Entity::named(kind) else { return Err(format!("no {kind}")) };
            let fields = entity.fields();
            let search = self.invent(kind, &fields);
            let found = self.ask(kind, search.clone()).await?;
            self.compare(kind, &fields, &search, &found).map_err(|what| {
                let (node, partition) = (self.node, self.partition);
                format!("{what} at {node:?} on partition {partition}: {kind} {search:?}")
            })?;
        }
        Ok(())
    }

    /// A search for what some row has.
    fn invent(&mut self, kind: &'static str, fields: &[Field]) -> Search {
        let rows: Vec<&Row> =
            self.list.rows.get(kind).map_or_else(Vec::new, |it| it.values().collect());
        let known = |field: &&Field| rows.iter().any(|row| row.fields.contains_key(field.name));
        let known: Vec<&Field> = fields.iter().filter(known).collect();
        let mut conditions = Vec::new();
        for _ in 0..self.chance.below(3) {
            let Some(field) = known.get(self.chance.below(known.len().max(1))) else { break };
            let Some(row) = rows.get(self.chance.below(rows.len())) else { break };
            let operand = row.fields.get(field.name).cloned().unwrap_or_default();
            let is_number = matches!(field.kind, FieldKind::Time | FieldKind::Integer);
            let test = match self.chance.below(5) {
                _ if operand.kind.is_none() => Test::Missing,
                0 => Test::NotIn,
                1 if is_number => Test::AtMost,
                2 if is_number => Test::Above,
                3 => Test::Exists,
                _ => Test::In,
            };
            let operands = if matches!(test, Test::Missing | Test::Exists) {
                Vec::new()
            } else {
                vec![operand]
            };
            conditions.push(Condition {
                field: field.number,
                test: test.into(),
                operands,
                ..Condition::default()
            });
        }
        let sorts: Vec<&&Field> = known.iter().filter(|field| field.sorts).collect();
        let sorted =
            sorts.get(self.chance.below(sorts.len().max(1))).map_or(0, |field| field.number);
        let descending = self.chance.percent(50);
        let mut order = vec![Order { field: sorted, descending }, Order { field: 0, descending }];
        order.dedup_by_key(|order| order.field);
        Search { conditions, order, limit: PAGE_ROWS, ..Search::default() }
    }

    /// The keys of everything that a search finds, page by page.
    async fn ask(&self, kind: &str, mut search: Search) -> Result<Vec<Key>, String> {
        let mut keys = Vec::new();
        loop {
            let searched = SearchQuery {
                entity: kind.to_owned(),
                search: search.clone(),
                values: Values::Cut.into(),
            };
            let asked = ViewRequest {
                position: self.position,
                question: Some(ViewQuery::Search(searched)),
            };
            let answer = self.broker.search(self.partition, asked, PATIENCE).await;
            let told = |what: String| format!("no response at {:?}: {what}", self.node);
            let answer = answer.map_err(|error| told(error.to_string()))?;
            if let Some(problem) = answer.problem {
                return Err(told(problem.reason));
            }
            let Some(last) = answer.rows.last() else { return Ok(keys) };
            search.after.clone_from(&last.place);
            for row in &answer.rows {
                match row.place.last().map(Value::cell) {
                    Some(Cell::Number(key)) => keys.push(key.cast_unsigned()),
                    other => return Err(format!("a row without a key: {other:?}")),
                }
            }
        }
    }

    fn compare(
        &self,
        kind: &'static str,
        fields: &[Field],
        search: &Search,
        found: &[Key],
    ) -> Result<(), String> {
        let rows = self.list.rows.get(kind).into_iter().flatten();
        let mut expected: Vec<(Key, &Row)> = rows
            .filter(|(_, row)| search.matches(&Numbered(fields, row)))
            .map(|(key, row)| (*key, row))
            .collect();
        expected.sort_by(|(_, one), (_, other)| {
            compare(&search.order, &Numbered(fields, one), &Numbered(fields, other))
        });
        let expected: Vec<Key> = expected.into_iter().map(|(key, _)| key).collect();
        if found != expected {
            return Err(format!("{found:?} is found instead of {expected:?}"));
        }
        Ok(())
    }
}
