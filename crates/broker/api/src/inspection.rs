//! A replica's state as rows, or as row counts and a digest.

use std::collections::BTreeMap;

use skep_protocol::{EntryId, fnv};

/// The state of a replica, byte for byte.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inspection {
    /// The last entry in it.
    pub entry: Option<EntryId>,
    /// The last position in it.
    pub position: u64,
    /// Rows: table, key, value.
    pub rows: Vec<(u8, Vec<u8>, Vec<u8>)>,
}

impl Inspection {
    /// Its row counts and digest.
    #[must_use]
    pub fn summary(&self) -> StateSummary {
        let mut summary = StateSummary::of(self.entry, self.position);
        for (table, key, value) in &self.rows {
            summary.add(*table, key, value);
        }
        summary
    }

    /// A digest that is equal for replicas of a partition at the same position.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.summary().digest
    }
}

/// Row counts and a digest of a replica's state: enough to compare replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateSummary {
    /// The last entry in it.
    pub entry: Option<EntryId>,
    /// The last position in it.
    pub position: u64,
    /// How many rows it has.
    pub rows: usize,
    /// An FNV-1a hash of all rows and their lengths. It is equal for replicas of a partition at the same position.
    pub digest: u64,
    /// The row count of each non-empty table, by name.
    pub tables: BTreeMap<&'static str, usize>,
}

impl StateSummary {
    /// The summary of an empty state.
    #[must_use]
    pub fn of(entry: Option<EntryId>, position: u64) -> Self {
        Self { entry, position, rows: 0, digest: fnv::EMPTY, tables: BTreeMap::new() }
    }

    /// Adds a row. Rows must come in table and key order.
    pub fn add(&mut self, table: u8, key: &[u8], value: &[u8]) {
        self.digest = fnv::add(self.digest, &[table]);
        for part in [key, value] {
            self.digest = fnv::add(self.digest, &(part.len() as u64).to_le_bytes());
            self.digest = fnv::add(self.digest, part);
        }
        self.rows += 1;
        *self.tables.entry(skep_engine::state::table_name(table)).or_insert(0) += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inspection(rows: Vec<(u8, Vec<u8>, Vec<u8>)>) -> Inspection {
        Inspection { entry: None, position: 1, rows }
    }

    #[test]
    fn a_digest_sees_every_byte_and_where_it_stands() {
        let one = inspection(vec![(28, vec![1, 2], vec![3])]);
        assert_eq!(one.digest(), inspection(one.rows.clone()).digest());
        for other in [
            vec![(28, vec![1], vec![2, 3])],
            vec![(29, vec![1, 2], vec![3])],
            vec![(28, vec![1, 2], vec![4])],
            vec![],
        ] {
            assert_ne!(one.digest(), inspection(other).digest());
        }
    }

    #[test]
    fn rows_are_counted_by_the_names_of_their_tables() {
        let row = |table| (table, Vec::new(), Vec::new());
        let tables = inspection(vec![row(0), row(28), row(28), row(10)]).summary().tables;
        assert_eq!(tables, BTreeMap::from([("incidents", 2), ("meta", 1), ("processes", 1)]));
    }
}
