//! Zones and scans return what one statement over the indexes does.

use std::collections::BTreeMap;

use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use skep_protocol::access::{Ids, Rights};
use skep_search::{Alternative, Condition, FieldKind, Order, Search, Test, Value};

use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::delta::tests::events::Events;
use crate::entity::{self, Entity};
use crate::partition::Partition;
use crate::request::{
    Restricted, SearchQuery, StatisticQuery, ViewQuery, ViewRequest, ViewResponse,
};
use crate::retention::deletion;
use crate::schema::row::Id;
use crate::search::tests::{all, condition};
use crate::search::{self, Progress};
use crate::statistic::ELEMENTS;
use crate::zone::source::SOURCES;
use crate::zone::tests::write;

/// The same history without and with zones. With an odd seed some instances are hidden, and wait for the sweep.
fn partitions(seed: u64) -> [Partition; 2] {
    let mut events = Events::new(seed);
    events.add(400);
    [Database::in_memory().unwrap(), Database::packing()].map(|database| {
        write(&database, &events, 0, &mut SmallRng::seed_from_u64(seed), |_| {});
        database.transact(|it| deletion::evict(it, 3 * (seed as usize % 2))).unwrap();
        while !database.has_zones() && database.transact(|it| deletion::sweep(it, 99)).unwrap() > 0
        {
        }
        let partition = Partition::new(1, database).unwrap();
        partition.write(&Batch::default(), Watermark::default()).unwrap();
        partition
    })
}

/// A condition on another table: an element, or a variable.
fn related(random: &mut SmallRng, database: &Database, entity: &Entity) -> Option<Condition> {
    let mut fields = entity.fields();
    fields.retain(|it| {
        matches!(it.kind, FieldKind::Variables)
            || ["elementId", "elementInstanceState"].contains(&it.name)
    });
    let field = fields.choose(random)?;
    let sql = match field.name {
        "elementId" => "SELECT element_id, '' FROM all_element WHERE element_id IS NOT NULL",
        "elementInstanceState" => "VALUES ('ACTIVE', ''), ('TERMINATED', '')",
        _ => "SELECT value, name FROM all_variable UNION ALL VALUES ('1', 'unknown')",
    };
    let rows =
        database.transact(|it| it.prepare(sql)?.query_map([], |row| row.try_into())?.collect());
    let rows: Vec<(String, String)> = rows.unwrap();
    let (value, variable) = rows.choose(random)?.clone();
    let test = *[Test::In, Test::In, Test::NotIn, Test::Exists].choose(random)?;
    let operands = Vec::from_iter((test != Test::Exists).then(|| Value::from(value.as_str())));
    Some(Condition {
        field: field.number,
        test: test.into(),
        operands,
        variable,
        ..Condition::default()
    })
}

fn random_search(random: &mut SmallRng, database: &Database, entity: &Entity) -> Search {
    let rows = database.read(|it| Ok(all(it, entity))).unwrap();
    let conditions = |random: &mut SmallRng| -> Vec<Condition> {
        let one = |random: &mut SmallRng| match random.random_range(0..5) {
            0 => related(random, database, entity),
            _ => condition(random, entity, &rows),
        };
        (0..random.random_range(0..4)).filter_map(|_| one(random)).collect()
    };
    let mut search = Search { conditions: conditions(random), limit: 6, ..Search::default() };
    if entity.name == ELEMENTS.over.name && random.random_bool(0.3) {
        search.conditions.extend((0..2).filter_map(|_| related(random, database, entity)));
    }
    search.count_max = *[0, 3, 1_000].choose(random).unwrap();
    for _ in 0..*[0, 0, 0, 2].choose(random).unwrap() {
        search.any.push(Alternative { conditions: conditions(random) });
    }
    let sorts: Vec<_> =
        entity.fields().into_iter().filter(|it| it.sorts).map(|it| it.number).collect();
    let count = random.random_range(0..3);
    let fields: Vec<i32> = sorts.sample(random, count).copied().collect();
    for field in fields.into_iter().chain(0..entity.keys() as i32) {
        if search.order.iter().all(|it| it.field != field) {
            search.order.push(Order { field, descending: random.random_bool(0.5) });
        }
    }
    search
}

/// The response that both give.
#[track_caller]
fn ask(both: &[Partition; 2], query: ViewQuery, rights: Option<&Rights>) -> ViewResponse {
    let question = Some(match rights.cloned() {
        Some(rights) => ViewQuery::Restricted(Box::new(Restricted {
            rights,
            question: Some(query),
            ..Restricted::default()
        })),
        None => query,
    });
    let request = ViewRequest { position: 0, question };
    let [expected, found] = both.each_ref().map(|it| it.execute(&request, None).unwrap());
    assert_eq!(found, expected, "{request:?}");
    found
}

#[test]
fn random_searches_keys_and_statistics_are_the_same_with_zones() {
    let mut found = 0;
    for seed in 0..8 {
        let (both, mut random) = (partitions(seed), SmallRng::seed_from_u64(seed));
        let first = "SELECT min(id) FROM process_definition";
        let id: String =
            both[0].database.transact(|it| it.query_row(first, [], |row| row.get(0))).unwrap();
        let permissions = [entity::access::READ_INSTANCE, entity::access::READ_TASK];
        let permissions = BTreeMap::from(permissions.map(|it| (it, Ids::from_iter([id.as_str()]))));
        let rights = Rights { tenants: Ids::All, permissions, ..Rights::default() };
        let entities =
            SOURCES.map(|it| it.entity).into_iter().chain([ELEMENTS.over, &entity::VARIABLES]);
        for entity in entities.cycle().take(400) {
            let search = random_search(&mut random, &both[0].database, entity);
            let rights = random.random_bool(0.2).then_some(&rights);
            if entity.name == ELEMENTS.over.name {
                let (statistic, search) =
                    (ELEMENTS.name.to_owned(), Search { order: Vec::new(), ..search.clone() });
                let query =
                    StatisticQuery { statistic, search, step_ms: 0, counts_instances: true };
                found += ask(&both, ViewQuery::Count(query), rights).groups.len();
            }
            let mut query = SearchQuery { entity: entity.name.to_owned(), search, values: 0 };
            if entity.keys() == 1 {
                ask(&both, ViewQuery::Keys(query.clone()), rights);
            }
            for _ in 0..3 {
                let page = ask(&both, ViewQuery::Search(query.clone()), rights);
                let Some(last) = page.rows.last() else { break };
                found += page.rows.len();
                query.search.after.clone_from(&last.place);
            }
        }
    }
    assert!(found > 12_000, "{found}");
}

#[test]
fn a_scan_finds_a_row_that_changes_between_its_slices() {
    let (database, mut batch) = (Database::packing(), Batch::default());
    for key in 1..=400 {
        let row = batch.jobs.row(key);
        (row.definition, row.state, row.retries) =
            (Some(1), Some(0), Some(i32::from(key % 100 == 0)));
    }
    database.write(&batch, Watermark::default()).unwrap();
    let field = entity::JOBS.fields().into_iter().find(|it| it.name == "retries").unwrap().number;
    let conditions = vec![Condition { field, operands: vec![1.into()], ..Condition::default() }];
    let search = Search {
        conditions,
        order: vec![Order::default()],
        limit: 9,
        count_max: 99,
        ..Search::default()
    };
    let query = SearchQuery { entity: entity::JOBS.name.to_owned(), search, values: 0 };
    let (mut progress, mut steps) = (Progress::default(), 0);
    let response = loop {
        if let Some(response) =
            database.read(|it| search::step(it, &query, None, &mut progress)).unwrap()
        {
            break response;
        }
        steps += 1;
        let ends = format!("UPDATE job SET state = 1, ended = 5 WHERE key % 7 = {steps}");
        database.transact(|it| it.execute_batch(&ends)).unwrap();
    };
    let keys: Vec<_> = response.rows.iter().map(|it| it.place[0].clone()).collect();
    assert_eq!((keys, response.total), ([100, 200, 300, 400].map(Value::from).to_vec(), 4));
    assert!(steps > 7, "{steps}");
}

#[test]
fn hash_buckets_count_an_enumeration_exactly_and_other_values_never() {
    let (database, mut batch) = (Database::packing(), Batch::default());
    // More job types than buckets, so some collide.
    for key in 1..=200 {
        let job = batch.jobs.row(key);
        (job.definition, job.state, job.kind) = (Some(1), Some(0), Some(i32::from(key > 150)));
        job.job_type = Some(Id::new(&format!("type-{}", key % 50)));
        let element = batch.element_instances.row(1_000 + key);
        (element.definition, element.state) = (Some(1), Some(0));
        element.kind = Some(if key % 4 == 0 { 9 } else { 4 });
    }
    database.write(&batch, Watermark::default()).unwrap();
    let total = |entity: &Entity, name: &str, values: &[&str]| {
        let field = entity.fields().into_iter().find(|it| it.name == name).unwrap().number;
        let operands = values.iter().map(|it| Value::from(*it)).collect();
        let conditions = vec![Condition { field, operands, ..Condition::default() }];
        let (order, count_max) = (vec![Order::default()], 999);
        let search = Search { conditions, order, count_max, ..Search::default() };
        let query = SearchQuery { entity: entity.name.to_owned(), search, values: 0 };
        let mut progress = Progress::default();
        let step = || database.read(|it| search::step(it, &query, None, &mut progress)).unwrap();
        std::iter::repeat_with(step).enumerate().find_map(|(n, it)| Some((it?.total, n))).unwrap()
    };
    let elements = |types| total(&entity::ELEMENT_INSTANCES, "type", types);
    assert_eq!(elements(&["SERVICE_TASK"]), (50, 0), "it needs no scan");
    assert_eq!(elements(&["SERVICE_TASK", "SERVICE_TASK", "USER_TASK"]), (50, 0));
    assert_eq!(elements(&["SERVICE_TASK", "START_EVENT"]), (200, 0));
    for number in 0..50 {
        assert_eq!(total(&entity::JOBS, "type", &[&format!("type-{number}")]).0, 4);
    }
    assert_eq!(total(&entity::JOBS, "kind", &["BPMN_ELEMENT"]).0, 150);
}
