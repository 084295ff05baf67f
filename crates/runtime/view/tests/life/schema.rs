//! A database of each released schema is opened, and goes on.
//!
//! `UPDATE_SCHEMA=1 cargo test -p skep-view --test life schema` writes that of the newest one anew. Once it is released it
//! stays as it is, and the next one gets a file of its own.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use skep_protocol::access::{Ids, Rights};
use skep_view::{DatabaseLocation, Restricted, StatisticQuery, database_name, statistic};

use super::*;

/// The newest schema.
const NEWEST: u32 = 7;

/// Packed, as text.
fn packed(schema: u32) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/life/schema-{schema}.txt"))
}

/// What the database knows: one instance that has ended, and one that goes on.
pub(super) fn commit(log: &Log) -> u64 {
    log.commit(1, [begun(100, 0), begun(200, 0)].concat());
    log.commit(2, completed(100))
}

/// A variable gets another value.
fn changed(key: Key, instance: Key) -> Vec<(Key, Payload)> {
    let value = VariableRecord {
        name: "total".to_owned(),
        value: vec![31].into(),
        process_instance_key: instance,
        scope_key: instance,
        ..VariableRecord::default()
    };
    vec![(key, Payload::Variable(VariableIntent::Updated, value))]
}

/// Runs a line of the shell with these files as its input and output.
fn shell(line: &str, from: &Path, to: &Path) {
    let mut program = Command::new("sh");
    program.args(["-c", line]).stdin(std::fs::File::open(from).unwrap());
    program.stdout(Stdio::from(std::fs::File::create(to).unwrap()));
    assert!(program.status().unwrap().success(), "{line}");
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_1_is_opened_and_goes_on() {
    is_opened_and_goes_on(1).await;
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_2_is_opened_and_goes_on() {
    is_opened_and_goes_on(2).await;
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_3_is_opened_and_goes_on() {
    is_opened_and_goes_on(3).await;
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_4_is_opened_and_goes_on() {
    is_opened_and_goes_on(4).await;
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_5_is_opened_and_goes_on() {
    is_opened_and_goes_on(5).await;
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_6_is_opened_and_goes_on() {
    is_opened_and_goes_on(6).await;
}

#[tokio::test(start_paused = true)]
async fn a_database_of_schema_7_is_opened_and_goes_on() {
    is_opened_and_goes_on(7).await;
}

#[tokio::test(start_paused = true)]
async fn the_history_of_a_large_database_is_rolled_up_while_it_is_served() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    commit(&log);
    let large = "INSERT INTO decision_requirements (key, resource) VALUES (9, zeroblob(17000000));
        WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < 12000)
        INSERT INTO process_instance (key, definition, state, started, ended) SELECT 1000 + n, 0, 1, n, n + 5 FROM n";
    rusqlite::Connection::open(unpack(2, folder.path())).unwrap().execute_batch(large).unwrap();
    let (view, _) = on_disk_with(folder.path(), false, 50 * MB);
    let work = Work::begin(view, &log).await;
    let position =
        log.commit(3, [analytics::deployed(), begun(20_000, 0), completed(200)].concat());
    let problem = analytics::ask(&work, position).await.problem.unwrap();
    assert!(problem.reason.contains("still counting"), "{problem:?}");
    let expected = [12_003, 12_002, 3, 12_000 * 5 + 1 + 2];
    assert_eq!(analytics::totals(&work, position).await, expected);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn an_earlier_database_gets_checksums_as_soon_as_there_is_room() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    commit(&log);
    let database = unpack(2, folder.path());
    let (view, free) = on_disk_with(folder.path(), false, 50 * MB);
    let work = Work::begin(view, &log).await;
    assert!(!has_checksums(&database));
    free.store(1_000 * MB, Ordering::Relaxed);
    let position = log.commit(3, begun(300, 0));
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
    work.end().await;
    assert!(has_checksums(&database));
}

#[tokio::test(start_paused = true)]
async fn a_large_database_gets_its_indexes_while_it_is_served_and_there_is_room() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    commit(&log);
    let database = unpack(2, folder.path());
    let large = "INSERT INTO decision_requirements (key, resource) VALUES (9, zeroblob(17000000))";
    rusqlite::Connection::open(&database).unwrap().execute_batch(large).unwrap();
    let (view, free) = on_disk_with(folder.path(), false, 50 * MB);
    let work = Work::begin(view, &log).await;
    let position = log.commit(3, begun(300, 0));
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
    assert!(!has_last_index(&database));
    // Room for the indexes, but not for the copy that adds checksums.
    free.store(112_000_000, Ordering::Relaxed);
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
    work.end().await;
    assert!(has_last_index(&database));
}

/// Indexes are added in order.
fn has_last_index(database: &Path) -> bool {
    let flags = rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY;
    let database = rusqlite::Connection::open_with_flags(database, flags).unwrap();
    let mut index = database
        .prepare("SELECT 1 FROM sqlite_schema WHERE name = 'element_instance_element_id'")
        .unwrap();
    index.exists([]).unwrap()
}

/// Its pages have reserved bytes.
pub(super) fn has_checksums(database: &Path) -> bool {
    std::fs::read(database).unwrap()[20] != 0
}

/// Puts the database of a schema into a folder.
pub(super) fn unpack(schema: u32, folder: &Path) -> PathBuf {
    let database = folder.join(database_name(1));
    shell("base64 -d | gunzip", &packed(schema), &database);
    database
}

/// Old and new rows belong to the default tenant, and so does the usage.
async fn assert_default_tenant(work: &Work) {
    for entity in ["process-instances", "element-instances", "variables"] {
        let rows = work.ask(entity, 0).await.rows;
        assert!(!rows.is_empty(), "{entity}");
        assert!(rows.iter().all(|row| row.json.contains(r#""tenantId":"<default>""#)), "{entity}");
    }
    for (tenant, started) in [("<default>", vec![3]), ("red", vec![])] {
        let rights = Rights { tenants: Ids::from_iter([tenant]), ..Rights::unrestricted() };
        let usage = StatisticQuery {
            statistic: statistic::USAGE.name.to_owned(),
            ..StatisticQuery::default()
        };
        let restricted =
            Restricted { rights, question: Some(ViewQuery::Count(usage)), ..Restricted::default() };
        let asked = ViewRequest {
            position: 0,
            question: Some(ViewQuery::Restricted(Box::new(restricted))),
        };
        let groups = work.view.ask(1, asked, 0, PATIENCE).await.groups;
        assert_eq!(groups.iter().map(|it| it.number(1)).collect::<Vec<_>>(), started);
    }
}

async fn is_opened_and_goes_on(schema: u32) {
    let log = Log::new();
    let mut position = commit(&log);
    if schema >= 6 {
        // Its element and its job are packed.
        position = log.commit(2, task_completed(100));
    }
    let folder = tempfile::tempdir().unwrap();
    let database = folder.path().join(database_name(1));
    if schema == NEWEST && std::env::var_os("UPDATE_SCHEMA").is_some() {
        let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
        assert_eq!(work.keys("process-instances", position).await, [100, 200]);
        work.end().await;
        shell("gzip -9n | base64", &database, &packed(schema));
    }
    unpack(schema, folder.path());

    // The log of what it knows is gone.
    log.forget();
    let work = Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    let position = log.commit(3, [begun(300, 0), completed(200), changed(202, 200)].concat());
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
    assert_only(&work, &[100, 200, 300]).await;
    let values = work.ask("variables", 0).await.rows;
    let values = values.iter().map(|row| row.json.contains(r#""value":"31""#));
    assert_eq!(values.collect::<Vec<_>>(), [false, true, false]);
    let rows = work.ask("process-instances", 0).await.rows;
    let completed = rows.iter().filter(|row| row.json.contains(r#""state":"COMPLETED""#));
    assert_eq!(completed.count(), 2);
    assert_default_tenant(&work).await;
    // 100 ran from 1 to 2, and 200 from 1 to 3. Each instance has an incident.
    let position = log.commit(4, analytics::deployed());
    assert_eq!(analytics::totals(&work, position).await, [3, 2, 3, 1 + 2]);
    work.end().await;
    assert!(has_last_index(&database));
    assert!(has_checksums(&database));
}
