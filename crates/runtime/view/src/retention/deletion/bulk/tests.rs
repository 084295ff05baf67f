use std::collections::BTreeMap;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use rusqlite::types::Value;
use skep_protocol::ElementType;

use super::*;
use crate::batch::variables::Identity;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::entity::{ElementInstance, Incident, Job, ProcessInstance};
use crate::retention::deletion;
use crate::schema::row::Id;

/// A history of instances whose rows interleave, with the keys of its roots. The first instance is large.
fn history(seed: u64) -> (Database, Vec<Key>) {
    let mut random = SmallRng::seed_from_u64(seed);
    let (database, mut batch) = (Database::in_memory().unwrap(), Batch::default());
    let (mut instances, mut roots, mut scopes) = (Vec::new(), Vec::new(), BTreeMap::new());
    for key in 1..2_500_u64 {
        let recent = instances.len().saturating_sub(random.random_range(1..5));
        let owner = instances.get(if random.random_bool(0.15) { 0 } else { recent }).copied();
        let (definition, state) =
            (Some(random.random_range(1..3)), Some(random.random_range(1..3)));
        let (started, ended) = (Some(key.cast_signed() * 100), Some(key.cast_signed() * 150));
        match (owner, random.random_range(0..12)) {
            (Some(instance), 0..=2) => {
                let kind =
                    [ElementType::Task, ElementType::MultiInstanceBody][random.random_range(0..2)];
                let row = ElementInstance {
                    instance: owner,
                    definition,
                    element_id: Some(Id::new(["a", "b"][random.random_range(0..2)])),
                    kind: Some(kind as i32),
                    scope: owner,
                    state,
                    started,
                    ended,
                };
                *batch.element_instances.row(key) = row;
                scopes.insert(instance, key);
            }
            (Some(instance), 3..=7) => {
                let inner = scopes.get(&instance).filter(|_| random.random_bool(0.3));
                let scope = inner.copied().unwrap_or(instance);
                let identity = Identity { key, instance, scope, is_update: false };
                batch.variables.add(identity, "amount", |text| text.push('1'));
            }
            (Some(_), 8) => *batch.jobs.row(key) = Job { instance: owner, ..Job::default() },
            (Some(instance), 9) => {
                let element = scopes.get(&instance).copied();
                let row = Incident { instance: owner, definition, element, ..Incident::default() };
                batch.incidents.insert(key, Incident { created: started, ..row });
            }
            _ => {
                let parent = owner.filter(|_| seed.is_multiple_of(2) && random.random_bool(0.3));
                let row =
                    ProcessInstance { definition, parent, state, started, ..Default::default() };
                *batch.process_instances.row(key) = ProcessInstance { ended, ..row };
                instances.push(key);
                roots.extend(parent.is_none().then_some(key));
            }
        }
        if key % 400 == 0 {
            database.write(&std::mem::take(&mut batch), Watermark::default()).unwrap();
        }
    }
    database.write(&batch, Watermark::default()).unwrap();
    (database, roots)
}

/// All rows of all tables.
fn dump(database: &Database) -> BTreeMap<String, Vec<Vec<Value>>> {
    let tables = database.transact(|it| {
        let mut names = it.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")?;
        let names = names.query_map([], |row| row.get::<_, String>(0))?;
        let table = |name: rusqlite::Result<String>| {
            let name = name?;
            let mut all = it.prepare(&format!("SELECT * FROM {name}"))?;
            let columns = 0..all.column_count();
            let rows = all.query_map([], |row| columns.clone().map(|it| row.get(it)).collect())?;
            Ok((name, rows.collect::<rusqlite::Result<_>>()?))
        };
        names.map(table).collect()
    });
    tables.unwrap()
}

#[test]
fn the_result_equals_that_of_the_triggers() {
    for (seed, share, rows_max) in
        [(0, 0.9, 100_000), (1, 0.5, 100_000), (2, 1.0, 90), (3, 0.9, 70)]
    {
        let ((by_range, mut roots), (by_row, _)) = (history(seed), history(seed));
        let mut random = SmallRng::seed_from_u64(seed);
        roots.retain(|key| *key == 1 || random.random_bool(share));
        assert!(
            by_range.transact(|it| applies(it, roots.len())).unwrap(),
            "is there a new trigger?"
        );
        by_range.transact(|it| doom(it, roots.clone())).unwrap();
        loop {
            match by_range.transact(|it| deletion::sweep(it, rows_max)).unwrap() {
                0 => break,
                removed => assert!(removed <= 6 * rows_max, "{removed} rows in one step"),
            }
        }
        by_row
            .transact(|it| {
                roots.iter().try_for_each(|key| deletion::doom(it, *key))?;
                deletion::sweep_range(it, (0, 10_000), 100_000)
            })
            .unwrap();
        for ((table, rows), expected) in dump(&by_range).iter().zip(dump(&by_row).values()) {
            assert!(rows == expected, "seed {seed}: {table} differs");
        }
    }
}

#[test]
fn a_trigger_of_a_later_release_still_runs() {
    let (database, roots) = history(1);
    let later = "CREATE TABLE seen (key); CREATE TRIGGER later AFTER DELETE ON job BEGIN INSERT INTO seen VALUES (old.key); END";
    database.transact(|it| it.execute_batch(later)).unwrap();
    let jobs = dump(&database)["job"].len();
    database.transact(|it| doom(it, roots)).unwrap();
    while database.transact(|it| deletion::sweep(it, 1_000)).unwrap() > 0 {}
    assert_eq!(dump(&database)["seen"].len(), jobs);
}

#[test]
fn the_rows_of_agents_go_with_their_instances() {
    let (database, mut roots) = history(1);
    let tables = ["agent_instance", "agent_element", "agent_history"];
    for table in tables {
        let fill = format!("INSERT INTO {table} (instance) SELECT key FROM process_instance");
        database.transact(|it| it.execute_batch(&fill)).unwrap();
    }
    roots.pop();
    assert!(database.transact(|it| applies(it, roots.len())).unwrap());
    database.transact(|it| doom(it, roots)).unwrap();
    while database.transact(|it| deletion::sweep(it, 1_000)).unwrap() > 0 {}
    let left = dump(&database);
    assert_eq!(tables.map(|table| left[table].len()), [1; 3]);
}

#[test]
fn every_kind_of_deletion_keeps_the_tenants_for_the_erasure_of_documents() {
    type Deletion = fn(&Transaction<'_>, Vec<Key>) -> rusqlite::Result<()>;
    let deletions: [Deletion; 3] = [
        doom,
        |it, roots| roots.into_iter().try_for_each(|root| deletion::doom(it, root)),
        |it, _| crate::retention::purge::clear(it),
    ];
    for delete in deletions {
        let (database, roots) = history(0);
        let checked = database.transact(|it| {
            erasure::start(it)?;
            erasure::set_erases_documents(it, true)?;
            it.execute("INSERT INTO definition_tenant VALUES (2, 'red')", [])?;
            let mut all = it.prepare(
                "SELECT key, iif(definition = 2, 'red', '<default>') FROM process_instance",
            )?;
            let all = all.query_map([], |row| row.try_into())?;
            let all = all.collect::<rusqlite::Result<BTreeMap<Key, String>>>()?;
            assert!(all.values().any(|it| it == "red") && applies(it, roots.len())?);
            delete(it, roots.clone())?;
            while deletion::sweep(it, 1_000)? > 0 {}
            for (key, tenant) in &all {
                assert_eq!(erasure::deleted_tenant(it, *key, 1_000)?.as_ref(), Some(tenant));
            }
            let keys: Vec<Key> = all.into_keys().collect();
            assert!(erasure::references(it, &keys)?.is_empty());
            erasure::forget(it, &keys, 1_000)
        });
        checked.unwrap();
        assert!(dump(&database)["deleted_instance"].is_empty());
    }
}
