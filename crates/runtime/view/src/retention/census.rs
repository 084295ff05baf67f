//! Mark and sweep for the names of variables, which instances share: a scan of all variables marks the names that are in
//! use in each definition, and the others are deleted. The names of a migrated instance move to its new definition. It runs
//! in steps between writes.

use std::collections::HashSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::Key;

use crate::batch::Batch;
use crate::packed::scan_variables;
use crate::term::erase::KeySet;

const NAMES: &str = "SELECT definition, name FROM variable_name WHERE (definition, name) > (?, ?) ORDER BY definition, name LIMIT +?";

/// One round.
pub(crate) struct Census {
    /// The hashes of the names in use, each with its definition. A name whose definition is unknown counts for all.
    names: HashSet<u64, BuildHasherDefault<DefaultHasher>>,
    /// The keys of the variables, if they are wanted.
    keys: Option<KeySet>,
    /// The last variable at its beginning. Later ones are marked when they are written.
    last: Key,
    phase: Phase,
}

enum Phase {
    /// The next variable to mark.
    Mark(Key),
    /// The last name that was checked.
    Sweep(i64, String),
}

/// What a step has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CensusStep {
    Read,
    Deleted,
    Finished,
}

fn hash(definition: Option<Key>, name: &str) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one((definition, name))
}

impl Census {
    pub(crate) fn begin(connection: &Connection, keys: Option<KeySet>) -> rusqlite::Result<Self> {
        let last = "SELECT max(coalesce((SELECT max(key) FROM variable_row), 0), coalesce((SELECT max(id) FROM variable_block), 0),
            coalesce((SELECT max(key) FROM old_variable), 0))";
        let last = connection.prepare_cached(last)?.query_row([], |row| row.get(0))?;
        Ok(Self { names: HashSet::default(), keys, last, phase: Phase::Mark(0) })
    }

    /// Marks the names of a batch that is written during the round.
    pub(crate) fn written(&mut self, batch: &Batch) {
        let names = batch.counters.all_variable_names();
        self.names.extend(names.map(|(definition, name)| hash(Some(definition), name)));
    }

    /// Reads about so many variables or names.
    pub(crate) fn step(
        &mut self,
        connection: &Connection,
        rows: usize,
    ) -> rusqlite::Result<CensusStep> {
        if let Phase::Mark(from) = self.phase {
            let next = self.mark(connection, from, rows)?.filter(|it| *it <= self.last);
            self.phase = next.map_or(Phase::Sweep(i64::MIN, String::new()), Phase::Mark);
        }
        let Phase::Sweep(definition, name) = &self.phase else { return Ok(CensusStep::Read) };
        let mut select = connection.prepare_cached(NAMES)?;
        let found = select.query_map((definition, name, rows), |row| row.try_into())?;
        let mut found = found.collect::<rusqlite::Result<Vec<(i64, String)>>>()?;
        let mut delete = connection
            .prepare_cached("DELETE FROM variable_name WHERE definition = ? AND name = ?")?;
        let mut step = CensusStep::Read;
        for (definition, name) in
            found.iter().filter(|it| !self.is_marked(it.0.cast_unsigned(), &it.1))
        {
            delete.execute((definition, name))?;
            step = CensusStep::Deleted;
        }
        let Some((definition, name)) = (found.len() == rows).then(|| found.pop()).flatten() else {
            return Ok(CensusStep::Finished);
        };
        self.phase = Phase::Sweep(definition, name);
        Ok(step)
    }

    /// Marks the names of `rows` variables, and returns the key of the next one.
    fn mark(
        &mut self,
        connection: &Connection,
        from: Key,
        rows: usize,
    ) -> rusqlite::Result<Option<Key>> {
        let mut select =
            connection.prepare_cached("SELECT definition FROM process_instance WHERE key = ?")?;
        let mut insert =
            connection.prepare_cached("INSERT OR IGNORE INTO variable_name VALUES (?, ?)")?;
        let (mut instance, mut definition): (Option<Key>, Option<Key>) = (None, None);
        scan_variables(connection, "name, instance", from, rows, |row| {
            let owner = row.get(2)?;
            if owner != instance {
                instance = owner;
                definition = select.query_row([owner], |row| row.get(0)).optional()?.flatten();
            }
            let name = row.get_ref(1)?.as_str_or_null()?.unwrap_or_default();
            if self.names.insert(hash(definition, name)) && definition.is_some() {
                insert.execute((definition, name))?;
            }
            self.keys.as_mut().map_or(Ok(()), |keys| row.get(0).map(|key| keys.insert(key)))
        })
    }

    fn is_marked(&self, definition: Key, name: &str) -> bool {
        [Some(definition), None].into_iter().any(|it| self.names.contains(&hash(it, name)))
    }

    /// The keys of the variables that it has seen.
    pub(crate) fn take_keys(&mut self) -> KeySet {
        self.keys.take().unwrap_or_default()
    }
}
