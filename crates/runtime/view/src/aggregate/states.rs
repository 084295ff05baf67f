//! The table `state_count`: process and element instances by definition and state. It is maintained incrementally, so that a
//! statistic does not scan the history.

use std::collections::BTreeMap;

use rusqlite::{Connection, OptionalExtension, Transaction};
use skep_protocol::Key;

use super::bodies;
use super::delta::{Fact, PROCESS_ID};
use crate::batch::Batch;
use crate::limits::ROWS_BACKFILLED;
use crate::schema::row::Id;

/// The key of a count: definition, element id (empty for process instances) and state.
type Name<'a> = (Key, &'a str, i64);

/// The definition, element id and state of a stored row.
type Stored = (Option<Key>, Option<Id>, Option<u8>);

/// The state of a row whose events had none.
const UNKNOWN: i64 = -1;

/// Applies a batch, before its rows are written. During seeding, a row that starts in it may already be stored.
pub(crate) fn write(
    transaction: &Transaction<'_>,
    batch: &Batch,
    is_seeding: bool,
) -> rusqlite::Result<()> {
    let from = counted_from(transaction)?;
    let instances = batch
        .process_instances
        .range(from..)
        .map(|(key, row)| (INSTANCE, *key, Fact::of_instance(row)));
    let elements = batch
        .element_instances
        .range(from..)
        .map(|(key, row)| (ELEMENT, *key, Fact::of_element(row)));
    let mut updates: Vec<(bool, Fact<'_>, Stored)> = Vec::new();
    let mut counts: BTreeMap<Name<'_>, i64> = BTreeMap::new();
    for (sql, key, change) in instances.chain(elements) {
        if (is_seeding || !batch.creates(key, change.started))
            && let Some(stored) = transaction
                .prepare_cached(sql)?
                .query_row([key], |row| row.try_into())
                .optional()?
        {
            updates.push((sql == INSTANCE, change, stored));
        } else {
            *counts.entry(name(change)).or_default() += 1;
        }
    }
    let mut migrated = batch.migrated_definitions.clone();
    for &(is_instance, change, (definition, ref element_id, state)) in &updates {
        let element_id = element_id.as_deref();
        let before = Fact { definition, element_id, state, ..Fact::default() };
        let after = change.over(before);
        *counts.entry(name(before)).or_default() -= 1;
        *counts.entry(name(after)).or_default() += 1;
        migrated.extend(definition.filter(|_| is_instance && definition != after.definition));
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

pub(crate) fn name(Fact { definition, element_id, state, .. }: Fact<'_>) -> Name<'_> {
    let state = state.map_or(UNKNOWN, i64::from);
    (definition.unwrap_or_default(), element_id.unwrap_or(PROCESS_ID), state)
}

fn counted_from(connection: &Connection) -> rusqlite::Result<Key> {
    connection.prepare_cached("SELECT counted_from FROM place")?.query_row([], |row| row.get(0))
}

/// Counts some rows that earlier releases wrote, the newest first; false if none are left.
pub(crate) fn count_older(transaction: &Transaction<'_>) -> rusqlite::Result<bool> {
    Ok(count_some_older(transaction, ROWS_BACKFILLED)?
        || bodies::backfill(transaction, ROWS_BACKFILLED)?)
}

fn count_some_older(transaction: &Transaction<'_>, rows: usize) -> rusqlite::Result<bool> {
    let end = counted_from(transaction)?;
    if end == 0 {
        return Ok(false);
    }
    let begin = bodies::backfill_start(transaction, end, rows)?;
    for sql in OLDER {
        transaction.prepare_cached(sql)?.execute((begin, end))?;
    }
    transaction.execute("UPDATE place SET counted_from = ?", [begin])?;
    Ok(true)
}

/// Count the rows in a half-open range of keys.
const OLDER: [&str; 3] = [
    "INSERT INTO state_count
       SELECT coalesce(definition, 0), coalesce(element_id, ''), coalesce(state, -1), count(*) FROM all_element
       WHERE key >= ? AND key < ? GROUP BY 1, 2, 3
     ON CONFLICT DO UPDATE SET count = count + excluded.count",
    "INSERT INTO state_count
       SELECT coalesce(definition, 0), '', coalesce(state, -1), count(*) FROM process_instance
       WHERE key >= ? AND key < ? GROUP BY 1, 2, 3
     ON CONFLICT DO UPDATE SET count = count + excluded.count",
    "INSERT OR IGNORE INTO migrated_definition
       WITH moved (before, after) AS (SELECT e.definition, p.definition FROM all_element e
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

/// Whether any instance was migrated since the last purge.
pub(crate) fn has_migrations(connection: &Connection) -> rusqlite::Result<bool> {
    connection.prepare_cached("SELECT 1 FROM migrated_definition")?.exists([])
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};
    use skep_protocol::{ElementType, NO_KEY};
    use skep_search::{Condition, Search, Test};

    use super::*;
    use crate::batch::Watermark;
    use crate::database::Database;
    use crate::request::StatisticQuery;
    use crate::retention::deletion;
    use crate::search::count;
    use crate::statistic::{ELEMENTS, Group, INSTANCES_BY_PROCESS, Statistic};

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
        let counted = StatisticQuery {
            statistic: statistic.name.to_owned(),
            search,
            ..StatisticQuery::default()
        };
        let response = database.read(|connection| count::run(connection, &counted, None)).unwrap();
        statistic.merge(response.groups)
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
                database.write(&std::mem::take(&mut batch), Watermark::default()).unwrap();
                if step == 20 && seed % 2 == 0 {
                    // As a database of schema 1 is opened.
                    let sql = "DELETE FROM state_count; DELETE FROM migrated_definition; UPDATE place SET counted_from =
                        (SELECT max(key) + 1 FROM (SELECT key FROM all_element UNION SELECT key FROM process_instance))";
                    database.transact(|it| it.execute_batch(sql)).unwrap();
                } else if step == 15 && seed % 3 == 0 {
                    // As after a rollback.
                    let sql = "DELETE FROM body_count;
                        UPDATE place SET bodies_from = (SELECT coalesce(max(key) + 1, 0) FROM element_instance)";
                    database.transact(|it| it.execute_batch(sql)).unwrap();
                } else if step > 30 {
                    while database.transact(|it| count_some_older(it, 3)).unwrap() {}
                    while database.transact(|it| bodies::backfill(it, 3)).unwrap() {}
                } else {
                    database.transact(|it| bodies::backfill(it, 1)).unwrap();
                }
                if random.random_bool(0.3) {
                    let key = 100 * random.random_range(1..=next);
                    database.transact(|it| deletion::doom(it, key)).unwrap();
                    while database.transact(|it| deletion::sweep(it, 2)).unwrap() > 0 {}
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
