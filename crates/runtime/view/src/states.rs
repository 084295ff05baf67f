//! The table `state_count`: process and element instances by definition and state. It is maintained incrementally, so that a
//! statistic does not scan the history.

use std::collections::BTreeMap;

use rusqlite::{Connection, OptionalExtension, Transaction};
use skep_protocol::Key;

use crate::batch::Batch;
use crate::bodies;
use crate::limits::ROWS_COUNTED;

/// The key of a count: definition, element id (empty for process instances) and state.
type Name<'a> = (Key, &'a str, i64);

/// A row as the database has it.
struct Known {
    definition: Option<Key>,
    element_id: Option<String>,
    state: Option<u8>,
}

/// The state of a row whose events had none.
const UNKNOWN: i64 = -1;

/// Counts what a batch is about to change. While the view is made anew it may tell of rows that are there.
pub(crate) fn write(
    transaction: &Transaction<'_>,
    batch: &Batch,
    is_seeding: bool,
) -> rusqlite::Result<()> {
    let counted_from: Key = transaction
        .prepare_cached("SELECT counted_from FROM place")?
        .query_row([], |it| it.get(0))?;
    let find = |sql: &str, key: Key| {
        let mut known = transaction.prepare_cached(sql)?;
        let known = known.query_row([key], |row| {
            Ok(Known { definition: row.get(0)?, element_id: row.get(1)?, state: row.get(2)? })
        });
        known.optional()
    };
    let mut migrated = batch.migrated_definitions.clone();
    // Of those that were there before.
    let mut less = Vec::new();
    let mut counts: BTreeMap<Name<'_>, i64> = BTreeMap::new();
    for (key, row) in batch.process_instances.range(counted_from..) {
        let is_new = batch.creates(*key, row.started) && !is_seeding;
        let known = if is_new { None } else { find(INSTANCE, *key)? };
        let (definition, state) = match &known {
            Some(known) => (row.definition.or(known.definition), row.state.or(known.state)),
            None => (row.definition, row.state),
        };
        *counts.entry(name(definition, "", state)).or_default() += 1;
        if let Some(known) = known {
            migrated.extend(known.definition.filter(|_| known.definition != definition));
            less.push(known);
        }
    }
    let mut changed = Vec::new();
    for (key, row) in batch.element_instances.range(counted_from..) {
        let is_new = batch.creates(*key, row.started) && !is_seeding;
        match if is_new { None } else { find(ELEMENT, *key)? } {
            Some(known) => changed.push((row, known)),
            None => {
                let element_id = row.element_id.as_deref().unwrap_or_default();
                *counts.entry(name(row.definition, element_id, row.state)).or_default() += 1;
            }
        }
    }
    for (row, known) in &changed {
        let element_id = row.element_id.as_deref().or(known.element_id.as_deref());
        let definition = row.definition.or(known.definition);
        let state = row.state.or(known.state);
        *counts.entry(name(definition, element_id.unwrap_or_default(), state)).or_default() += 1;
    }
    for known in less.iter().chain(changed.iter().map(|(_, known)| known)) {
        let element_id = known.element_id.as_deref().unwrap_or_default();
        *counts.entry(name(known.definition, element_id, known.state)).or_default() -= 1;
    }
    let mut add = transaction.prepare_cached(
        "INSERT INTO state_count VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET count = count + excluded.count",
    )?;
    for ((definition, element_id, state), count) in counts.iter().filter(|(_, count)| **count != 0)
    {
        add.execute((definition, element_id, state, count))?;
    }
    let mut note =
        transaction.prepare_cached("INSERT OR IGNORE INTO migrated_definition VALUES (?)")?;
    for definition in migrated {
        note.execute([definition])?;
    }
    Ok(())
}

const INSTANCE: &str = "SELECT definition, '', state FROM process_instance WHERE key = ?";
const ELEMENT: &str = "SELECT definition, element_id, state FROM element_instance WHERE key = ?";

pub(crate) fn name(definition: Option<Key>, element_id: &str, state: Option<u8>) -> Name<'_> {
    (definition.unwrap_or_default(), element_id, state.map_or(UNKNOWN, i64::from))
}

/// Counts some rows that earlier releases wrote, the newest first; false if none are left.
pub(crate) fn count_older(transaction: &Transaction<'_>) -> rusqlite::Result<bool> {
    Ok(count_some_older(transaction, ROWS_COUNTED)? || bodies::backfill(transaction, ROWS_COUNTED)?)
}

fn count_some_older(transaction: &Transaction<'_>, rows: usize) -> rusqlite::Result<bool> {
    let end: Key = transaction
        .prepare_cached("SELECT counted_from FROM place")?
        .query_row([], |it| it.get(0))?;
    if end == 0 {
        return Ok(false);
    }
    let mut begin = transaction.prepare_cached(
        "SELECT key FROM element_instance WHERE key < ? ORDER BY key DESC LIMIT 1 OFFSET ?",
    )?;
    let begin: Option<Key> = begin.query_row((end, rows), |row| row.get(0)).optional()?;
    let begin = begin.unwrap_or_default();
    for sql in OLDER {
        transaction.prepare_cached(sql)?.execute((begin, end))?;
    }
    transaction.execute("UPDATE place SET counted_from = ?", [begin])?;
    Ok(true)
}

/// Count the rows in a half-open range of keys.
const OLDER: [&str; 3] = [
    "INSERT INTO state_count
       SELECT coalesce(definition, 0), coalesce(element_id, ''), coalesce(state, -1), count(*) FROM element_instance
       WHERE key >= ? AND key < ? GROUP BY 1, 2, 3
     ON CONFLICT DO UPDATE SET count = count + excluded.count",
    "INSERT INTO state_count
       SELECT coalesce(definition, 0), '', coalesce(state, -1), count(*) FROM process_instance
       WHERE key >= ? AND key < ? GROUP BY 1, 2, 3
     ON CONFLICT DO UPDATE SET count = count + excluded.count",
    "INSERT OR IGNORE INTO migrated_definition
       WITH moved (before, after) AS (SELECT e.definition, p.definition FROM element_instance e
         JOIN process_instance p ON p.key = e.instance AND p.definition != e.definition WHERE e.key >= ? AND e.key < ?)
       SELECT before FROM moved UNION SELECT after FROM moved",
];

/// Whether the backfill is done, and no instance of this definition was migrated.
pub(crate) fn are_counted(connection: &Connection, definition: Key) -> rusqlite::Result<bool> {
    let mut counted = connection.prepare_cached(
        "SELECT counted_from = 0 AND bodies_from = 0
         AND NOT EXISTS (SELECT 1 FROM migrated_definition WHERE definition = ?) FROM place",
    )?;
    counted.query_row([definition], |row| row.get(0))
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{Rng, SeedableRng};
    use skep_protocol::{ElementType, NO_KEY};
    use skep_search::{Condition, Search, Test};

    use super::*;
    use crate::count;
    use crate::database::{Database, Written};
    use crate::erase;
    use crate::question::{Group, StatisticQuery};
    use crate::row::Id;
    use crate::statistic::{ELEMENTS, INSTANCES_BY_PROCESS, Statistic};

    /// Applies a random event of an instance or its elements to a batch.
    fn happen(random: &mut SmallRng, batch: &mut Batch, next: &mut Key) {
        let instance = 100 * random.random_range(1..(*next).max(2));
        let definition = random.random_range(1..4);
        match if *next == 1 { 0 } else { random.random_range(0..6) } {
            0 | 1 => {
                let instance = 100 * *next;
                *next += 1;
                let row = batch.process_instances.row(instance);
                (row.definition, row.state, row.started) = (Some(definition), Some(0), Some(1));
                for key in instance + 1..instance + random.random_range(2..5) {
                    let row = batch.element_instances.row(key);
                    (row.instance, row.definition) = (Some(instance), Some(definition));
                    row.element_id = Some(Id::new(["a", "b"][key as usize % 2]));
                    (row.scope, row.state, row.started) = (Some(instance), Some(0), Some(1));
                    let kinds = [ElementType::Task, ElementType::MultiInstanceBody];
                    row.kind = Some(kinds[usize::from(random.random_bool(0.5))] as i32);
                    if key == instance + 2 {
                        row.scope = Some(instance + 1);
                    }
                }
            }
            2 => {
                let row = batch.process_instances.row(instance);
                (row.state, row.ended) = (Some(random.random_range(1..3)), Some(2));
            }
            3 => {
                let row = batch.element_instances.row(instance + 1);
                (row.state, row.ended) = (Some(random.random_range(1..3)), Some(2));
            }
            4 => {
                let row = batch.incidents.entry(instance + 50).or_default();
                (row.element, row.instance) = (Some(instance + 2), Some(instance));
                if random.random_bool(0.5) {
                    batch.resolved.insert(instance + 50);
                }
            }
            _ if random.random_bool(0.1) => {
                let row = batch.process_instances.row(instance);
                let before = row.definition.replace(definition);
                batch.migrated_definitions.extend(before.into_iter().chain([definition]));
            }
            _ => {}
        }
    }

    /// The groups of a statistic. A condition that always holds keeps it from using the stored counts.
    fn groups(
        database: &Database,
        statistic: &Statistic,
        key: Key,
        is_counted: bool,
    ) -> Vec<Group> {
        let over = statistic.over;
        let number = |name| over.fields().iter().find(|it| it.name == name).unwrap().number;
        let mut search = Search::default();
        if key != NO_KEY {
            search.conditions.push(Condition {
                field: number("processDefinitionKey"),
                test: Test::In.into(),
                operands: vec![key.cast_signed().into()],
                ..Condition::default()
            });
        }
        if !is_counted {
            let field = number("tenantId");
            search.conditions.push(Condition {
                field,
                test: Test::Exists.into(),
                ..Condition::default()
            });
        }
        let counted = StatisticQuery { statistic: statistic.name.to_owned(), search, step_ms: 0 };
        let answer = database.read(|connection| count::run(connection, &counted, None)).unwrap();
        statistic.merge(answer.groups)
    }

    #[test]
    fn counts_are_what_a_look_at_all_rows_gives() {
        for seed in 0..30 {
            let mut random = SmallRng::seed_from_u64(seed);
            let database = Database::in_memory().unwrap();
            let mut batch = Batch::default();
            for key in 1..4 {
                let row = batch.process_definitions.entry(key).or_default();
                (row.id, row.version, row.state) =
                    (Some(format!("p{}", key / 2)), Some(1), Some(0));
            }
            let mut next = 1;
            for step in 0..40 {
                for _ in 0..random.random_range(0..6) {
                    happen(&mut random, &mut batch, &mut next);
                }
                database.write(&std::mem::take(&mut batch), Written::default()).unwrap();
                if step == 20 && seed % 2 == 0 {
                    // As a database of schema 1 is opened.
                    let sql = "DELETE FROM state_count; DELETE FROM migrated_definition; UPDATE place SET counted_from =
                        (SELECT max(key) + 1 FROM (SELECT key FROM element_instance UNION SELECT key FROM process_instance))";
                    database.change(|it| it.execute_batch(sql)).unwrap();
                } else if step == 15 && seed % 3 == 0 {
                    // As after a rollback.
                    let sql = "DELETE FROM body_count;
                        UPDATE place SET bodies_from = (SELECT coalesce(max(key) + 1, 0) FROM element_instance)";
                    database.change(|it| it.execute_batch(sql)).unwrap();
                } else if step > 30 {
                    while database.change(|it| count_some_older(it, 3)).unwrap() {}
                    while database.change(|it| bodies::backfill(it, 3)).unwrap() {}
                } else {
                    database.change(|it| bodies::backfill(it, 1)).unwrap();
                }
                if random.random_bool(0.3) {
                    let key = 100 * random.random_range(1..=next);
                    database.change(|it| erase::doom(it, key)).unwrap();
                    while database.change(|it| erase::sweep(it, 2)).unwrap() > 0 {}
                }
                for key in 0..4 {
                    let counted = groups(&database, &ELEMENTS, key, true);
                    assert_eq!(
                        counted,
                        groups(&database, &ELEMENTS, key, false),
                        "seed {seed}, {step}"
                    );
                }
                let counted = groups(&database, &INSTANCES_BY_PROCESS, NO_KEY, true);
                let looked_at = groups(&database, &INSTANCES_BY_PROCESS, NO_KEY, false);
                assert_eq!(counted, looked_at, "seed {seed}, {step}");
            }
            assert!(database.read(|it| Ok(are_counted(it, 9)?)).unwrap());
        }
    }
}
