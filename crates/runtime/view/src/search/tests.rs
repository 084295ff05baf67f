//! Random searches return the same rows as a scan in Rust.

use std::collections::BTreeMap;

use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rusqlite::types::Value as Parameter;
use skep_search::{Alternative, Cell, Condition, FieldKind, Row, Test, Value, compare};

use super::*;
use crate::batch::{Batch, Element, Watermark};
use crate::database::Database;
use crate::entity::column::Column;
use crate::entity::{ALL, PROCESS_INSTANCES, USER_TASKS, Values};
use crate::request::Found;
use crate::schema::row::Id;

const TEXTS: [&str; 6] = ["", "order", "Order", "pay me", "ordér", "a_b%c"];

/// Moves some variables to the tables of schema 1.
const AS_SCHEMA_1: &str = "
    INSERT INTO old_variable SELECT * FROM variable WHERE key % 3 != 0;
    INSERT INTO old_term SELECT term(name, value), key FROM old_variable;
    DELETE FROM variable_row WHERE key % 3 != 0;";

/// A database with a few rows of everything, many of them alike.
fn database(random: &mut SmallRng) -> Database {
    let mut batch = Batch::default();
    let few = |random: &mut SmallRng| u64::from(random.random_range(1..6_u8));
    let text = |random: &mut SmallRng| (*TEXTS.choose(random).expect("some")).to_owned();
    for key in 1..6 {
        let row = batch.process_definitions.entry(key).or_default();
        row.id = Some(text(random));
        row.name = Some(text(random));
        row.version = Some(random.random_range(1..3));
        row.version_tag = Some(text(random));
        row.state = Some(random.random_range(0..3));
        let element = Element { name: text(random), properties: None };
        batch.elements.insert((key, "order".to_owned()), element);
        let row = batch.decision_definitions.entry(key).or_default();
        (row.id, row.name) = (Some(text(random)), Some(text(random)));
        row.version = Some(random.random_range(1..3));
        row.is_deleted = Some(random.random_bool(0.2));
    }
    for key in 10..40 {
        let row = batch.process_instances.row(key);
        row.definition = Some(few(random));
        row.parent = random.random_bool(0.5).then(|| random.random_range(0..20));
        row.business_id = Some(text(random));
        row.tags = random.random_bool(0.5).then(|| r#"["order","pay me"]"#.to_owned());
        row.state = Some(random.random_range(0..4));
        row.started = Some(random.random_range(0..5));
        // What is active or suspended has not ended.
        let has_ended = matches!(row.state, Some(1 | 2));
        row.ended = has_ended.then(|| random.random_range(5..9));
        let instance = random.random_range(10..40);
        let scope = if random.random_bool(0.5) { 2_000 + key } else { instance };
        let identity = crate::batch::variables::Identity {
            key: 1_000 + key,
            instance,
            scope,
            is_update: false,
        };
        let name = ["a", "b"].choose(random).expect("some");
        let value = ["1", "\"order\"", "null"].choose(random).expect("some");
        (1..6).for_each(|it| batch.counters.variable_names(it).add(name.as_bytes()));
        batch.variables.add(identity, name, |json| json.push_str(value));
        let row = batch.element_instances.row(2_000 + key);
        (row.instance, row.definition) = (Some(instance), Some(few(random)));
        row.element_id = Some(Id::new(&text(random)));
        row.kind = Some(random.random_range(1..25));
        row.state = Some(random.random_range(0..3));
        row.ended = (row.state != Some(0)).then_some(9);
        let row = batch.incidents.entry(3_000 + key).or_default();
        (row.instance, row.definition) = (Some(random.random_range(10..40)), Some(few(random)));
        row.element = Some(random.random_range(2_010..2_040));
        row.error_message = Some(text(random));
        row.error_type = Some(random.random_range(0..15));
        let row = batch.user_tasks.entry(4_000 + key).or_default();
        (row.instance, row.definition) = (Some(random.random_range(10..40)), Some(few(random)));
        row.element = Some(random.random_range(2_010..2_040));
        row.candidate_groups = Some(r#"["order","boss"]"#.to_owned());
        row.assignee = Some(text(random));
        row.due = Some(random.random_range(0..4));
        let row = batch.jobs.row(5_000 + key);
        (row.instance, row.definition) = (Some(random.random_range(10..40)), Some(few(random)));
        row.job_type = Some(Id::new(&text(random)));
        row.ended = random.random_bool(0.5).then_some(9);
        row.retries = Some(random.random_range(0..3));
        row.error_message = random.random_bool(0.5).then(|| text(random));
        let row = batch.decision_instances.entry(format!("{key}-1")).or_default();
        row.instance = Some(random.random_range(10..40));
        (row.evaluation, row.decision) = (Some(key), Some(few(random)));
        row.decision_name = Some(text(random));
        row.failure = random.random_bool(0.5).then(|| text(random));
        row.state = Some(random.random_range(0..2));
        let row = batch.message_subscriptions.entry(6_000 + key).or_default();
        (row.instance, row.definition) = (Some(random.random_range(10..40)), Some(few(random)));
        row.kind = Some(random.random_range(0..2));
        row.state = Some(random.random_range(0..4));
        (row.message_name, row.correlation_key) = (Some(text(random)), Some(text(random)));
    }
    let database = Database::in_memory().expect("a database");
    if random.random_bool(0.5) {
        database.start_packing().expect("a new version");
        database.start_zones().expect("a new version");
    }
    database.write(&batch, Watermark::default()).expect("written");
    if random.random_bool(0.5) {
        database.transact(|it| it.execute_batch(AS_SCHEMA_1)).expect("changed");
    }
    database
}

fn run(connection: &Connection, query: &SearchQuery) -> Result<ViewResponse, ViewError> {
    let mut progress = Progress::default();
    loop {
        if let Some(response) = step(connection, query, None, &mut progress)? {
            return Ok(response);
        }
    }
}

/// The values of a row's fields: several values where the database has a list.
pub(super) struct Whole(Vec<Vec<Value>>);

impl Row for Whole {
    fn cell(&self, field: i32) -> Cell<'_> {
        usize::try_from(field)
            .ok()
            .and_then(|field| self.0.get(field)?.first())
            .map_or(Cell::Missing, Value::cell)
    }
}

impl Whole {
    fn holds(&self, condition: &Condition) -> bool {
        let values = &self.0[usize::try_from(condition.field).expect("a field")];
        match condition.test() {
            Test::NotIn => !values.iter().any(|value| {
                Condition { test: Test::In.into(), ..condition.clone() }.holds(value.cell())
            }),
            Test::Missing => values.is_empty(),
            _ => values.iter().any(|value| condition.holds(value.cell())),
        }
    }

    fn fulfils(&self, search: &Search) -> bool {
        search.conditions.iter().all(|it| self.holds(it))
            && (search.any.is_empty()
                || search.any.iter().any(|it| it.conditions.iter().all(|it| self.holds(it))))
    }
}

/// All rows of an entity with all fields, without a condition.
pub(super) fn all(connection: &Connection, entity: &Entity) -> Vec<Whole> {
    // Fields of related tables are skipped.
    let sql_of = |column: &Column| {
        if column.related.is_some() || column.is_relation { "NULL" } else { column.sql }
    };
    let columns = entity.columns.iter().map(sql_of);
    let sql = format!("SELECT {} FROM {}", columns.collect::<Vec<_>>().join(", "), entity.from);
    let mut statement = connection.prepare(&sql).expect("SQL");
    let rows = statement.query_map([], |row| {
        let values = entity.columns.iter().enumerate();
        let values = values.map(|(index, column)| {
            let value = match (row.get::<_, Parameter>(index)?, column.kind) {
                (Parameter::Integer(number), FieldKind::Choice(names)) => {
                    names[usize::try_from(number).expect("a number")].into()
                }
                (Parameter::Integer(number), _) => number.into(),
                (Parameter::Text(text), _) if column.is_list => {
                    let texts: Vec<String> = serde_json::from_str(&text).expect("a list");
                    return Ok(texts.iter().map(|text| text.as_str().into()).collect());
                }
                (Parameter::Text(text), _) => text.as_str().into(),
                _ => return Ok(Vec::new()),
            };
            Ok(vec![value])
        });
        Ok(Whole(values.collect::<rusqlite::Result<_>>()?))
    });
    rows.expect("rows").map(|row| row.expect("a row")).collect()
}

/// A condition on a field, with values that some rows have.
pub(super) fn condition(
    random: &mut SmallRng,
    entity: &Entity,
    rows: &[Whole],
) -> Option<Condition> {
    let fields = entity.fields();
    let field = fields.choose(random)?;
    let is_compared = !matches!(field.kind, FieldKind::Variables | FieldKind::Or);
    let column = entity.column(field.number)?;
    if !is_compared || !field.filters || column.related.is_some() || column.is_relation {
        return None;
    }
    let value = |random: &mut SmallRng| {
        let row = rows.choose(random)?;
        row.0[usize::try_from(field.number).ok()?].first().cloned()
    };
    let is_number = matches!(field.kind, FieldKind::Time | FieldKind::Integer);
    let is_text = matches!(field.kind, FieldKind::Text | FieldKind::Prose);
    let test = *[
        Test::In,
        Test::NotIn,
        Test::Exists,
        Test::Missing,
        Test::Above,
        Test::AtLeast,
        Test::Below,
        Test::AtMost,
        Test::Like,
        Test::Phrase,
    ]
    .choose(random)?;
    let operands = match test {
        Test::Exists | Test::Missing => Vec::new(),
        // Short and long lists are bound differently.
        Test::In | Test::NotIn => {
            (0..random.random_range(1..8)).map(|_| value(random)).collect::<Option<_>>()?
        }
        Test::Like | Test::Phrase if is_text => vec!["?rd*".into()],
        _ if is_number => vec![value(random)?],
        _ => return None,
    };
    Some(Condition { field: field.number, test: test.into(), operands, ..Condition::default() })
}

#[test]
fn random_searches_give_what_a_look_at_each_row_gives() {
    for seed in 0..20 {
        let mut random = SmallRng::seed_from_u64(seed);
        let database = database(&mut random);
        for _ in 0..100 {
            let entity = *ALL.choose(&mut random).expect("some");
            let run = |searched: &SearchQuery| {
                database.read(|connection| run(connection, searched)).expect("an answer")
            };
            let rows = database.read(|connection| Ok(all(connection, entity))).expect("rows");
            let conditions = |random: &mut SmallRng, most: usize| {
                (0..random.random_range(0..=most))
                    .filter_map(|_| condition(random, entity, &rows))
                    .collect()
            };
            let sorts: Vec<_> = entity.fields().into_iter().filter(|it| it.sorts).collect();
            let sorted = sorts.choose(&mut random).expect("some").number;
            let descending = random.random_bool(0.5);
            let mut order =
                vec![Order { field: sorted, descending }, Order { field: 0, descending: false }];
            order.dedup_by_key(|order| order.field);
            let mut search = Search {
                conditions: conditions(&mut random, 2),
                order,
                after: Vec::new(),
                limit: 7,
                // Few matches use another plan than many.
                count_max: if random.random_bool(0.5) { 1_000 } else { 2 },
                any: Vec::new(),
            };
            if random.random_bool(0.3) {
                let group =
                    |random: &mut SmallRng| Alternative { conditions: conditions(random, 2) };
                search.any = vec![group(&mut random), group(&mut random)];
            }
            let mut expected: Vec<&Whole> =
                rows.iter().filter(|row| row.fulfils(&search)).collect();
            expected.sort_by(|one, other| compare(&search.order, *one, *other));
            let expected: Vec<Value> = expected.iter().map(|row| row.0[0][0].clone()).collect();
            let mut found = Vec::new();
            let entity = entity.name.to_owned();
            let mut searched = SearchQuery { entity, search, values: Values::Cut.into() };
            loop {
                let answer = run(&searched);
                let total = (expected.len() as u64).min(searched.search.count_max);
                assert_eq!(answer.total, total, "seed {seed}: {searched:?}");
                let Some(last) = answer.rows.last() else { break };
                searched.search.after.clone_from(&last.place);
                let key = |row: &Found| row.place.last().cloned().expect("a key");
                found.extend(answer.rows.iter().map(key));
            }
            assert_eq!(found, expected, "seed {seed}: {searched:?}");
        }
    }
}

#[test]
fn variables_lead_to_whose_they_are() {
    let fields = [
        (
            &PROCESS_INSTANCES,
            "variables",
            "SELECT v.*, p.key FROM process_instance p LEFT JOIN all_variable v ON v.instance = p.key",
        ),
        (
            &USER_TASKS,
            "processInstanceVariables",
            "SELECT v.*, u.key FROM user_task u LEFT JOIN all_variable v ON v.instance = u.instance",
        ),
        (
            &USER_TASKS,
            "localVariables",
            "SELECT v.*, u.key FROM user_task u LEFT JOIN all_variable v ON v.scope = u.element",
        ),
    ];
    let tests = [Test::In, Test::NotIn, Test::Exists, Test::Missing, Test::Above, Test::Like];
    for seed in 0..20 {
        let mut random = SmallRng::seed_from_u64(seed);
        let database = database(&mut random);
        for ((entity, name, sql), test) in fields.iter().flat_map(|it| tests.map(|test| (it, test)))
        {
            let operands = match test {
                Test::Exists | Test::Missing => Vec::new(),
                Test::Like => vec!["*rd*".into()],
                _ => vec!["\"order\"".into(), "2".into()],
            };
            let field = entity.fields().into_iter().find(|it| it.name == *name).expect("a field");
            let condition = Condition {
                field: field.number,
                test: test.into(),
                operands,
                variable: "a".to_owned(),
                ..Condition::default()
            };
            // The variables of each row that match the condition, ignoring its negation.
            let says = Condition { test: test.positive().into(), ..condition.clone() };
            let mut expected: BTreeMap<i64, bool> = BTreeMap::new();
            let read = database.read(|connection| {
                let mut rows = connection.prepare(sql)?;
                let mut rows = rows.query([])?;
                while let Some(row) = rows.next()? {
                    let (name, value): (Option<String>, Option<String>) =
                        (row.get(3)?, row.get(4)?);
                    let value = value.as_deref().filter(|_| name.as_deref() == Some("a"));
                    let is_one = value.is_some_and(|value| says.holds(Cell::Text(value)));
                    *expected.entry(row.get(5)?).or_default() |= is_one;
                }
                Ok(())
            });
            read.expect("rows");
            let is_denied = matches!(test, Test::NotIn | Test::Missing);
            let expected = expected.into_iter().filter(|(_, has)| *has != is_denied);
            let expected: Vec<Value> = expected.map(|(key, _)| key.into()).collect();
            let order = vec![Order { field: 0, descending: false }];
            let search =
                Search { conditions: vec![condition], order, limit: 100, ..Search::default() };
            let searched = SearchQuery { entity: entity.name.to_owned(), search, values: 0 };
            let answer = database.read(|connection| run(connection, &searched)).expect("an answer");
            let found: Vec<Value> = answer.rows.iter().map(|row| row.place[0].clone()).collect();
            assert_eq!(found, expected, "seed {seed}: {searched:?}");
        }
    }
}

#[test]
fn an_element_leads_to_its_instances_whether_it_is_rare_or_common() {
    let field =
        PROCESS_INSTANCES.fields().into_iter().find(|it| it.name == "elementId").expect("a field");
    for seed in 0..5 {
        let database = database(&mut SmallRng::seed_from_u64(seed));
        for id in TEXTS {
            let condition = Condition {
                field: field.number,
                operands: vec![id.into()],
                ..Condition::default()
            };
            let search =
                Search { conditions: vec![condition], count_max: 100, ..Search::default() };
            let query =
                SearchQuery { entity: PROCESS_INSTANCES.name.to_owned(), search, values: 0 };
            let expected = "SELECT count(DISTINCT instance) FROM all_element WHERE element_id = ?";
            let (found, expected) = database
                .read(|it| {
                    Ok((
                        run(it, &query)?.total,
                        it.query_row(expected, [id], |row| row.get::<_, u64>(0))?,
                    ))
                })
                .expect("counts");
            assert_eq!(found, expected, "seed {seed}: {id}");
        }
    }
}

#[test]
fn a_failed_query_does_not_show_its_sql() {
    let database = Database::in_memory().expect("a database");
    let problem = |sql: &str| {
        let error = database.read(|it| Ok(it.execute_batch(sql)?)).expect_err("a failure");
        ViewResponse::failed(&error).problem.expect("a problem")
    };
    let broken = problem("SELECT secret FROM place");
    assert_eq!(broken.kind(), crate::ProblemKind::Broken);
    assert!(!broken.reason.contains("secret"), "{}", broken.reason);
    for sql in [format!("SELECT 1{}", " OR id".repeat(1_001)), "SELECT ?40000".to_owned()] {
        assert_eq!(problem(&sql).kind(), crate::ProblemKind::Invalid);
    }
}
