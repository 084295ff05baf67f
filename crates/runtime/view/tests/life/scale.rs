//! With zone maps, the work of a search follows its result and not the size of the history.

use skep_search::{Condition, Test, Value};
use skep_view::{Entity, StatisticQuery, statistic};

use super::schema::unpack;
use super::*;

const START_MS: i64 = 4_000_000_000_000;

/// Instances with an element and a job each, one a second, as release 0.1.4 has left them. Five are of the definition 8 and
/// five are canceled. Every hundredth ends after an hour.
fn history(count: i64) -> String {
    let every = count / 5;
    format!(
        "INSERT INTO process_definition (key, id) VALUES (7, 'busy'), (8, 'rare');
         CREATE TEMP TABLE n AS WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < {count})
             SELECT 4096 + 32 * n AS key, 7 + (n % {every} = 1) AS definition, 1 + (n % {every} = 2) AS state,
             {START_MS} + 1000 * n AS started, {START_MS} + 1000 * n + iif(n % 100, 9, 3600000) AS ended FROM n;
         INSERT INTO process_instance (key, definition, state, started, ended) SELECT * FROM n;
         INSERT INTO element_instance SELECT key + 1, key, definition, 'task', 9, key, state, started, ended FROM n;
         INSERT INTO job (key, instance, definition, job_type, state, created, ended)
             SELECT key + 2, key, definition, 'type' || definition, 1, started, ended FROM n"
    )
}

/// An entity or `statistic`, conditions, the field that is sorted by in descending order, and the total.
type Case = (&'static str, Vec<(&'static str, Test, Value)>, &'static str, u64);

fn cases() -> Vec<Case> {
    let is = |name, value: &str| vec![(name, Test::In, value.into())];
    let seconds = |name, from: i64, to: i64| {
        let time = |second| Value::from(START_MS + 1000 * second);
        vec![(name, Test::AtLeast, time(from)), (name, Test::Below, time(to))]
    };
    let busy = ("processDefinitionKey", Test::In, Value::from(7));
    vec![
        ("process-instances", Vec::new(), "endDate", 1_000),
        ("process-instances", is("state", "TERMINATED"), "startDate", 5),
        ("process-instances", seconds("endDate", 4_001, 4_301), "startDate", 300),
        ("process-instances", is("state", "COMPLETED"), "processDefinitionId", 1_000),
        ("element-instances", is("processDefinitionId", "rare"), "startDate", 5),
        ("element-instances", seconds("startDate", 2_000, 2_300), "endDate", 300),
        ("jobs", is("type", "type8"), "jobKey", 5),
        ("jobs", Vec::new(), "endTime", 1_000),
        (
            "statistic",
            [vec![busy], seconds("startDate", 3, 1_003)].concat(),
            "processInstanceKey",
            1_000,
        ),
    ]
}

fn query((entity, conditions, sorted, _): &Case) -> ViewQuery {
    let fields = Entity::named(entity).unwrap_or(statistic::ELEMENTS.over).fields();
    let number = |name: &str| fields.iter().find(|it| it.name == name).unwrap().number;
    let conditions = conditions.iter().map(|(name, test, operand)| {
        let (field, operands) = (number(name), vec![operand.clone()]);
        Condition { field, test: (*test).into(), operands, ..Condition::default() }
    });
    let search = Search { conditions: conditions.collect(), ..Search::default() };
    if *entity == "statistic" {
        let statistic = statistic::ELEMENTS.name.to_owned();
        return ViewQuery::Count(StatisticQuery {
            statistic,
            search,
            step_ms: 0,
            counts_instances: true,
        });
    }
    let mut order = vec![Order { field: number(sorted), descending: true }, Order::default()];
    order.dedup_by_key(|it| it.field);
    let search = Search { order, limit: 20, count_max: 1_000, ..search };
    ViewQuery::Search(SearchQuery { entity: (*entity).to_owned(), search, values: 0 })
}

/// The steps of each case after an upgrade.
async fn steps(count: i64) -> Vec<u64> {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    schema::commit(&log);
    // Without checksums, so that plain SQLite can add to it.
    let database = rusqlite::Connection::open(unpack(2, folder.path())).unwrap();
    database.execute_batch(&history(count)).unwrap();
    drop(database);
    let work = Work::begin(on_disk_with(folder.path(), false, 1_000 * MB).0, &log).await;
    // The clock is paused, and advances only when the view is idle.
    tokio::time::sleep(Duration::from_secs(60)).await;
    let mut steps = Vec::new();
    for case in cases() {
        let (before, question) = (work.view.query_steps(), Some(query(&case)));
        let response = work.view.ask(1, ViewRequest { position: 0, question }, 0, PATIENCE).await;
        steps.push(work.view.query_steps() - before);
        let completed = response.groups.first().map(|it| it.number(4).cast_unsigned());
        assert_eq!(
            (response.problem, completed.unwrap_or(response.total)),
            (None, case.3),
            "{case:?}"
        );
    }
    work.end().await;
    steps
}

#[tokio::test(start_paused = true)]
async fn six_times_the_history_takes_less_than_three_times_the_steps() {
    let (small, large) = (steps(6_000).await, steps(36_000).await);
    for (case, (small, large)) in cases().iter().zip(small.into_iter().zip(large)) {
        assert!(large < 3 * small, "{small} and {large} steps: {case:?}");
    }
}
