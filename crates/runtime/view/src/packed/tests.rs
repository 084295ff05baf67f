//! A database that packs its rows behaves like one that does not.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rusqlite::types::Value as Sql;
use skep_protocol::access::{Ids, Rights};
use skep_protocol::{ElementType, Key};
use skep_search::{Condition, FieldKind, Order, Search, Test, Value};

use crate::batch::variables::Identity;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::entity::{self, ElementInstance, Entity, Job, ProcessInstance, UserTask};
use crate::limits::PACKED_VARIABLE_BYTES_MAX;
use crate::partition::Partition;
use crate::request::{
    Restricted, SearchQuery, StatisticQuery, ViewQuery, ViewRequest, ViewResponse,
};
use crate::retention::deletion;
use crate::schema::row::{Id, Row};
use crate::statistic;

/// Random instances that interleave.
struct History {
    random: SmallRng,
    key: Key,
    instances: Vec<Key>,
    /// The instances that still get rows, each with its last element.
    running: Vec<(Key, Key)>,
    /// Rows of those instances that a later batch may change.
    variables: Vec<Identity>,
    rows: Vec<(Key, Key, bool)>,
}

impl History {
    fn new(seed: u64) -> Self {
        let (random, key) = (SmallRng::seed_from_u64(seed), 1 << 51);
        let (instances, running, variables, rows) = Default::default();
        Self { random, key, instances, running, variables, rows }
    }

    fn batch(&mut self, events: usize) -> Batch {
        let mut batch = Batch::default();
        for key in [1, 2] {
            batch.process_definitions.entry(key).or_default().id = Some(format!("p{key}"));
        }
        for _ in 0..events {
            self.key += self.random.random_range(1..3);
            match self.random.random_range(0..20) {
                _ if self.running.is_empty() => self.start(&mut batch),
                0 => self.start(&mut batch),
                1 | 2 => self.change(&mut batch),
                _ => self.add_row(&mut batch),
            }
        }
        batch
    }

    fn now(&self) -> Option<i64> {
        Some((self.key % (1 << 51)).cast_signed() * 700)
    }

    fn start(&mut self, batch: &mut Batch) {
        let (definition, started) = (Some(1 + self.key % 2), self.now());
        let row = ProcessInstance { definition, state: Some(1), started, ..Default::default() };
        *batch.process_instances.row(self.key) = ProcessInstance { ended: started, ..row };
        self.instances.push(self.key);
        self.running.push((self.key, self.key));
        if self.running.len() > 4 {
            let (ended, _) = self.running.remove(self.random.random_range(0..3));
            self.variables.retain(|it| it.instance != ended);
            self.rows.retain(|(instance, ..)| *instance != ended);
        }
    }

    fn add_row(&mut self, batch: &mut Batch) {
        let (key, started, index) =
            (self.key, self.now(), self.random.random_range(0..self.running.len()));
        let (owner, element) = self.running[index];
        let (instance, definition) = (Some(owner), Some(1 + owner % 2));
        let ended = started.filter(|_| self.random.random_bool(0.9)).map(|it| it + 9);
        let scope = if self.random.random_bool(0.3) { element } else { owner };
        let is_rare = self.random.random_bool(0.01);
        let id = Some(Id::new(if is_rare { "rare" } else { ["a", "b", "c"][key as usize % 3] }));
        match self.random.random_range(0..12) {
            0..=3 => {
                let kind =
                    if key % 13 == 0 { ElementType::MultiInstanceBody } else { ElementType::Task };
                *batch.element_instances.row(key) = ElementInstance {
                    instance,
                    definition,
                    element_id: id,
                    kind: Some(kind as i32),
                    scope: Some(scope),
                    state: Some(ended.is_some().into()),
                    started,
                    ended,
                };
                self.running[index].1 = key;
                self.rows.push((owner, key, false));
            }
            4 | 5 => {
                *batch.jobs.row(key) = Job {
                    instance,
                    definition,
                    element_id: id,
                    element: Some(element),
                    job_type: Some(Id::new("pay")),
                    state: Some(ended.is_some().into()),
                    retries: Some(3),
                    deadline: is_rare.then_some(i64::MAX),
                    headers: (key % 5 == 0).then(|| format!(r#"{{"long":"{}"}}"#, "x".repeat(150))),
                    failed: started.filter(|_| key % 11 == 0),
                    created: started,
                    ended,
                    ..Job::default()
                };
                self.rows.push((owner, key, true));
            }
            6 => {
                let task =
                    UserTask { instance, definition, element: Some(element), ..Default::default() };
                batch.user_tasks.insert(key, UserTask { state: Some(1), ..task });
                let incident = batch.incidents.entry(key).or_default();
                (incident.instance, incident.definition) = (instance, definition);
                incident.job = self.rows.iter().rfind(|it| it.0 == owner && it.2).map(|it| it.1);
                incident.element = is_rare.then_some(element);
            }
            _ => {
                let identity = Identity { key, instance: owner, scope, is_update: false };
                self.set(batch, identity);
                self.variables.push(Identity { is_update: true, ..identity });
            }
        }
    }

    fn set(&mut self, batch: &mut Batch, identity: Identity) {
        let value = match self.random.random_range(0..30) {
            0 => format!("\"{}\"", "y".repeat(PACKED_VARIABLE_BYTES_MAX)),
            _ => (self.key % 1_000).to_string(),
        };
        let name = ["amount", "total", "größe"][identity.key as usize % 3];
        batch.counters.variable_names(1 + identity.instance % 2).add(name.as_bytes());
        batch.variables.add(identity, name, |json| json.push_str(&value));
    }

    /// Changes a variable, or a row that may have ended.
    fn change(&mut self, batch: &mut Batch) {
        if let Some(identity) = self.variables.choose(&mut self.random).copied() {
            self.set(batch, identity);
        }
        match self.rows.choose(&mut self.random).copied() {
            Some((_, key, true)) => batch.jobs.row(key).retries = Some(0),
            Some((_, key, false)) => {
                let row = batch.element_instances.row(key);
                (row.state, row.ended) = (Some(2), self.now());
            }
            None => {}
        }
    }

    /// Takes some of the instances that get no more rows.
    fn take_ended(&mut self, share: f64) -> Vec<Key> {
        let has_ended = |key: Key| self.running.iter().all(|(running, _)| *running != key);
        let random = &mut self.random;
        self.instances.extract_if(.., |key| has_ended(*key) && random.random_bool(share)).collect()
    }
}

fn select(database: &Database, sql: &str) -> Vec<Vec<Sql>> {
    let rows = database.transact(|it| {
        let mut select = it.prepare(sql)?;
        let columns = 0..select.column_count();
        select.query_map([], |row| columns.clone().map(|it| row.get(it)).collect())?.collect()
    });
    rows.unwrap()
}

const CONTENTS: [&str; 7] = [
    "SELECT * FROM all_element ORDER BY key",
    "SELECT * FROM all_job ORDER BY key DESC",
    "SELECT * FROM all_variable ORDER BY key",
    "SELECT * FROM variable_span",
    "SELECT * FROM state_count WHERE count != 0",
    "SELECT * FROM body_count WHERE count != 0",
    "SELECT * FROM rollup",
];

const PACKED: [&str; 5] =
    ["variable_block", "element_block", "job_block", "block_by_element", "packed_by_instance"];

/// As after a salvage: the counts are rebuilt in the background.
const RECOUNT: &str = "DELETE FROM state_count; DELETE FROM rollup;
    UPDATE place SET counted_from = (1 << 51) + 1000000, rolled_up_from = (1 << 51) + 1000000";

#[test]
fn writes_and_deletions_leave_the_same_rows() {
    for seed in 0..12 {
        let (mut history, both) =
            (History::new(seed), [Database::in_memory().unwrap(), Database::packing()]);
        for step in 0..12 {
            let events = *[1, 30, 300, 2_000].choose(&mut history.random).unwrap();
            let mut batch = history.batch(events);
            batch.deleted.extend(history.take_ended(0.02));
            let expired = history.take_ended([0.0, 0.1, 0.9][step % 3]);
            let rows_max = *[3, 70, 100_000].choose(&mut history.random).unwrap();
            for database in &both {
                database.write(&batch, Watermark::default()).unwrap();
                if seed % 3 == 0 && step == 4 {
                    database.transact(|it| it.execute_batch(RECOUNT)).unwrap();
                }
                database.transact(|it| crate::aggregate::rollups::backfill(it, 200)).unwrap();
                database.transact(|it| deletion::bulk::doom(it, expired.clone())).unwrap();
                while database.transact(|it| deletion::sweep(it, rows_max)).unwrap() > 0 {}
                while step == 8 && database.transact(crate::aggregate::states::count_older).unwrap()
                {
                }
            }
            for sql in CONTENTS {
                assert!(
                    select(&both[0], sql) == select(&both[1], sql),
                    "seed {seed}, {step}: {sql}"
                );
            }
        }
        let [_, packing] = both;
        crate::zone::tests::assert_consistent(&packing, seed);
        let rows = |table| select(&packing, &format!("SELECT 1 FROM {table}")).len();
        packing.write(&history.batch(300), Watermark::default()).unwrap();
        assert!(PACKED.into_iter().all(|table| rows(table) > 0), "seed {seed}");
        packing.transact(|it| deletion::bulk::doom(it, history.instances)).unwrap();
        while packing.transact(|it| deletion::sweep(it, 500)).unwrap() > 0 {}
        assert_eq!(PACKED.map(rows), [0; 5], "seed {seed}");
        assert_eq!(["variable_row", "variable_span"].map(rows), [0; 2], "seed {seed}");
    }
}

#[test]
fn a_block_keeps_no_name_of_a_deleted_instance() {
    let (database, mut batch) = (Database::packing(), Batch::default());
    for (instance, name) in [(10, "ada-lovelace"), (20, "other")] {
        batch.process_instances.row(instance).ended = Some(1);
        let identity = Identity { key: instance + 1, instance, scope: instance, is_update: false };
        batch.variables.add(identity, name, |json| json.push('1'));
    }
    let blocks = |name: &str| {
        let sql = format!("SELECT 1 FROM variable_block WHERE instr(data, CAST('{name}' AS BLOB))");
        select(&database, &sql).len()
    };
    database.write(&batch, Watermark::default()).unwrap();
    assert_eq!(["ada-lovelace", "other"].map(blocks), [1, 1]);
    database
        .write(&Batch { deleted: [10].into(), ..Batch::default() }, Watermark::default())
        .unwrap();
    assert_eq!(["ada-lovelace", "other"].map(blocks), [0, 1]);
}

#[test]
fn every_plan_of_a_virtual_table_returns_what_a_table_does() {
    let (mut history, database) = (History::new(1), Database::packing());
    (0..4).for_each(|_| database.write(&history.batch(200), Watermark::default()).unwrap());
    let random = &mut history.random;
    for table in ["packed_element", "packed_job"] {
        let copy =
            format!("CREATE TEMP TABLE copy_of_{table} AS SELECT rowid AS key, * FROM {table}");
        database.transact(|it| it.execute_batch(&copy)).unwrap();
        for _ in 0..1_000 {
            let mut terms = vec!["1".to_owned()];
            for _ in 0..random.random_range(0..3) {
                let key = (1 << 51) + random.random_range(-9..1_300_i64);
                let instance = history.instances.choose(random).unwrap();
                let all = [
                    format!("key {} {key}", ["=", "<", "<=", ">", ">="].choose(random).unwrap()),
                    format!("key BETWEEN {key} AND {key} + {}", random.random_range(-1..200)),
                    format!("key IN ({key}, {key} + 1, {key} - 70, NULL)"),
                    format!("key = '{key}' OR key < {key}.5"),
                    format!("key >= '{key}'"),
                    format!("instance = {instance}"),
                    format!("instance IN ('{instance}', {})", history.instances[0]),
                    format!("element_id = '{}'", ["a", "rare", "none"].choose(random).unwrap()),
                    "element_id IN ('rare', 'b', 7)".to_owned(),
                    ["ended IS NULL", "key > NULL", "key < 'text'"]
                        .choose(random)
                        .unwrap()
                        .to_string(),
                ];
                terms.push(format!("({})", all.choose(random).unwrap()));
            }
            let order = [
                "",
                "",
                "instance,",
                "instance DESC,",
                "element_id,",
                "element_id DESC,",
                "state,",
            ];
            let order =
                [*order.choose(random).unwrap(), ["key", "key DESC"].choose(random).unwrap()]
                    .join(" ");
            let query = format!("WHERE {} ORDER BY {order}", terms.join(" AND "));
            let [found, expected] =
                [format!("(SELECT rowid AS key, * FROM {table})"), format!("copy_of_{table}")]
                    .map(|it| select(&database, &format!("SELECT * FROM {it} {query}")));
            assert!(found == expected, "{query}");
        }
    }
}

#[test]
fn blocks_find_their_columns_where_they_were() {
    assert!(
        ElementInstance::COLUMNS
            .join(" ")
            .starts_with("instance definition element_id kind scope state started ended")
    );
    assert!(Job::COLUMNS.join(" ").starts_with(
        "instance definition element_id element job_type worker kind listener_event state retries priority deadline headers \
         error_code error_message is_denied denied_reason created updated ended failed"
    ));
}

#[test]
fn an_undecodable_block_is_damage() {
    let database = Database::packing();
    database.write(&History::new(1).batch(100), Watermark::default()).unwrap();
    database.transact(|it| it.execute_batch("UPDATE job_block SET data = x'ff'")).unwrap();
    let count =
        database.read(|it| Ok(it.query_row("SELECT count(*) FROM all_job", [], |_| Ok(()))?));
    assert!(count.unwrap_err().is_damage());
}

/// Makes a database plan its queries as if there were no packed rows.
const WITHOUT_VIRTUAL_TABLES: &str = "
    DROP VIEW all_element; CREATE TEMP VIEW all_element AS SELECT * FROM element_instance;
    DROP VIEW all_job; CREATE TEMP VIEW all_job AS SELECT * FROM job;
    DROP VIEW all_variable; CREATE TEMP VIEW all_variable AS SELECT * FROM variable;
    DROP VIEW new_variable; CREATE TEMP VIEW new_variable AS
        SELECT key, key - distance AS instance, coalesce(scope, key - distance) AS scope, name, value FROM variable_row";

/// Conditions on each field of an entity that a few rows match, and that many do.
fn conditions(database: &Database, entity: &Entity) -> Vec<Vec<Condition>> {
    let middle =
        |sql: &str| match select(database, &format!("{sql} LIMIT 1 OFFSET 40")).concat().pop() {
            Some(Sql::Integer(number)) => Some(Value::from(number)),
            Some(Sql::Text(text)) => Some(text.as_str().into()),
            _ => None,
        };
    let mut all = vec![Vec::new()];
    for field in entity.fields().iter().filter(|it| it.filters) {
        let Some(column) = entity.column(field.number) else { continue };
        let (operands, variable) = match (column.name, column.kind) {
            (_, FieldKind::Variables) => (vec!["7".into()], "amount"),
            (_, FieldKind::Choice(names)) => {
                (names.iter().take(2).map(|it| (*it).into()).collect(), "")
            }
            (_, FieldKind::Boolean) => (vec![1.into()], ""),
            ("elementId", _) => (vec!["rare".into(), "a".into()], ""),
            ("keywords" | "fullText", _) => (vec!["77".into()], ""),
            _ if column.is_relation => (Vec::from_iter(middle("SELECT key FROM user_task")), ""),
            _ if column.related.is_some() => continue,
            _ => {
                (Vec::from_iter(middle(&format!("SELECT {} FROM {}", column.sql, entity.from))), "")
            }
        };
        let tests: &[Test] =
            if variable.is_empty() { &[Test::In] } else { &[Test::In, Test::NotIn] };
        for (operand, test) in
            operands.iter().flat_map(|it| tests.iter().map(move |test| (it, test)))
        {
            let (field, operands, variable) =
                (field.number, vec![operand.clone()], variable.to_owned());
            all.push(vec![Condition {
                field,
                operands,
                variable,
                test: (*test).into(),
                ..Default::default()
            }]);
        }
    }
    // SQLite plans a statement with hundreds of subqueries differently.
    if let Some(probe) = all.iter().rfind(|it| it.iter().any(|it| it.test() == Test::NotIn)) {
        let (test, operands) = (Test::Above.into(), vec!["990".into()]);
        all.push(vec![Condition { test, operands, ..probe[0].clone() }; 100]);
    }
    all
}

/// Searches and statistics that read elements, jobs or variables.
fn queries(database: &Database) -> Vec<ViewQuery> {
    let entities = [
        &entity::ELEMENT_INSTANCES,
        &entity::JOBS,
        &entity::VARIABLES,
        &entity::TASK_VARIABLES,
        &entity::PROCESS_INSTANCES,
        &entity::USER_TASKS,
        &entity::INCIDENTS,
    ];
    let mut queries = Vec::new();
    for entity in entities {
        let [ascending, descending] =
            [false, true].map(|descending| Order { field: 0, descending });
        let sorted = entity.fields().into_iter().filter(|it| it.sorts && it.number != 0);
        let by_field = sorted.map(|it| vec![Order { field: it.number, ..descending }, ascending]);
        let orders: Vec<_> =
            [vec![ascending], vec![descending]].into_iter().chain(by_field).collect();
        for conditions in conditions(database, entity) {
            let search = Search { conditions, limit: 20, ..Search::default() };
            // A filter is sorted by the key, by its own field and by the first other one.
            let is_tried = |(index, order): &(usize, &Vec<Order>)| {
                *index < 3 || search.conditions.iter().all(|it| it.field == order[0].field)
            };
            for (index, order) in orders.iter().enumerate().filter(is_tried) {
                let (order, count_max) = (order.clone(), if index == 1 { 0 } else { 50 });
                let search = Search { order, count_max, ..search.clone() };
                let entity = entity.name.to_owned();
                queries.push(ViewQuery::Search(SearchQuery { entity, search, values: 0 }));
            }
            if entity.name == statistic::ELEMENTS.over.name {
                let statistic = statistic::ELEMENTS.name.to_owned();
                queries.push(ViewQuery::Count(StatisticQuery {
                    statistic,
                    search,
                    ..StatisticQuery::default()
                }));
            }
        }
    }
    queries
}

fn execute(partition: &Partition, question: &ViewQuery) -> (ViewResponse, u64) {
    let (steps, question) = (Arc::new(AtomicU64::new(0)), Some(question.clone()));
    let response = partition.execute(&ViewRequest { position: 0, question }, Some(steps.clone()));
    (response.unwrap(), steps.load(Ordering::Relaxed))
}

#[test]
fn searches_keep_their_results_and_their_indexes() {
    let (mut history, plain, packing) =
        (History::new(7), Database::in_memory().unwrap(), Database::in_memory().unwrap());
    // Without zones, so that both use their indexes.
    packing.start_packing().unwrap();
    plain.transact(|it| it.execute_batch(WITHOUT_VIRTUAL_TABLES)).unwrap();
    let both = [plain, packing].map(|it| Partition::new(1, it).unwrap());
    for _ in 0..10 {
        let batch = history.batch(1_000);
        both.iter().for_each(|it| it.write(&batch, Watermark::default()).unwrap());
    }
    let permissions = [entity::access::READ_INSTANCE, entity::access::READ_TASK];
    let permissions = BTreeMap::from(permissions.map(|it| (it, Ids::from_iter(["p1"]))));
    let rights = Rights { tenants: Ids::All, permissions, ..Rights::default() };
    let (mut slower, mut found) = (Vec::new(), 0);
    for query in queries(&both[0].database) {
        let restricted = Restricted {
            rights: rights.clone(),
            question: Some(query.clone()),
            ..Default::default()
        };
        for query in [query, ViewQuery::Restricted(Box::new(restricted))] {
            let [(expected, base), (response, steps)] = [0, 1].map(|it| execute(&both[it], &query));
            assert!(response == expected, "{query:?}");
            found += usize::from(!response.rows.is_empty());
            // A second source of rows takes a few times the steps. A lost index scans thousands of rows.
            if steps > 5 * base + 1_500 {
                slower.push(format!("{steps} steps instead of {base}: {query:?}"));
            }
        }
    }
    assert!(found > 300, "{found}");
    assert!(slower.is_empty(), "{}", slower.join("\n"));
}
