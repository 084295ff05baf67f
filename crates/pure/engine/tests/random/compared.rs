//! The state of an engine and of its replica, compared after every command: rows that neither of them wrote are
//! as they were when they were compared last.

use std::collections::BTreeMap;

use skep_check::reader::{Dump, Rows};
use skep_engine::Engine;

/// The rows that both have.
pub(crate) struct Compared {
    pub(crate) rows: Rows<'static>,
}

type Written = BTreeMap<(u8, Vec<u8>), Option<Vec<u8>>>;

impl Compared {
    /// Of two engines on which nothing happened yet.
    pub(crate) fn new(engine: &mut Engine, replica: &mut Engine) -> Self {
        engine.watch_rows();
        replica.watch_rows();
        let mut compared = Self { rows: Rows::default() };
        compared.written(engine, replica, "nothing");
        compared
    }

    /// Compares what either has written.
    pub(crate) fn written(&mut self, engine: &mut Engine, replica: &mut Engine, what: &str) {
        let (processed, mut replayed) = (take_written(engine), take_written(replica));
        for ((table, key), value) in processed {
            let known = self.rows.get(table, &key);
            let other = replayed.remove(&(table, key.clone()));
            let other = other.as_ref().map_or(known, Option::as_deref);
            expect_row(table, &key, value.as_deref(), other, what);
            if known != value.as_deref() {
                self.rows.set(table, key, value);
            }
        }
        for ((table, key), value) in replayed {
            expect_row(table, &key, self.rows.get(table, &key), value.as_deref(), what);
        }
    }

    /// Compares every row of both.
    pub(crate) fn all(&self, engine: &Engine, replica: &Engine, what: &str) {
        let dump = replica.dump();
        expect_equal(&engine.dump(), &dump, what);
        assert!(self.rows.are(&dump), "{what}: a row changed that nobody wrote");
    }
}

fn take_written(engine: &mut Engine) -> Written {
    let mut written = Written::new();
    engine.take_written(&mut |table, key, value| {
        written.insert((table, key), value);
    });
    written
}

fn expect_row(table: u8, key: &[u8], one: Option<&[u8]>, other: Option<&[u8]>, what: &str) {
    assert!(
        one == other,
        "{what} gives another state: {one:?} against {other:?} for {key:?} of table {table}"
    );
}

fn expect_equal(one: &Dump, other: &Dump, what: &str) {
    if one == other {
        return;
    }
    let missing = one.iter().find(|row| !other.contains(row));
    let surplus = other.iter().find(|row| !one.contains(row));
    panic!("{what} gives another state: {missing:?} against {surplus:?}");
}
