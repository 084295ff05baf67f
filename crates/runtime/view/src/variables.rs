//! Variables on their way into the database: their rows, and where they are found by instance, scope and value.

use std::ops::Range;

use rusqlite::Transaction;
use skep_protocol::Key;

use crate::row;
use crate::term::{self, term};

/// The variables of a batch, in the order of the log. They are most of its rows, so their texts share one allocation.
#[derive(Debug, Default)]
pub(crate) struct Variables {
    rows: Vec<Variable>,
    texts: String,
}

/// Which variable a value is of.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Identity {
    pub(crate) key: Key,
    pub(crate) instance: Key,
    pub(crate) scope: Key,
    /// It had another value before, which the database may have.
    pub(crate) is_update: bool,
}

#[derive(Clone, Debug)]
struct Variable {
    identity: Identity,
    name: Range<usize>,
    /// Its value follows the name, up to here.
    end: usize,
}

impl Variables {
    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    /// Adds a value, whose JSON `write` appends. Returns its length.
    pub(crate) fn add(
        &mut self,
        identity: Identity,
        name: &str,
        write: impl FnOnce(&mut String),
    ) -> usize {
        let start = self.texts.len();
        self.texts.push_str(name);
        let name = start..self.texts.len();
        write(&mut self.texts);
        let length = self.texts.len() - name.end;
        self.rows.push(Variable { identity, name, end: self.texts.len() });
        length
    }

    /// Each name and value, in the order of the log.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Identity, &str, &str)> {
        self.rows.iter().map(|row| {
            (row.identity, &self.texts[row.name.clone()], &self.texts[row.name.end..row.end])
        })
    }

    /// The last value of each variable, by key.
    fn latest(&self) -> Vec<Variable> {
        let mut rows = self.rows.clone();
        rows.sort_by_key(|row| row.identity.key);
        rows.dedup_by(|later, first| {
            let is_same = later.identity.key == first.identity.key;
            if is_same {
                (first.name, first.end) = (later.name.clone(), later.end);
            }
            is_same
        });
        rows
    }

    pub(crate) fn write(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let (rows, mut spans) = (self.latest(), Spans::default());
        let mut terms = Vec::with_capacity(rows.len());
        row::write(transaction, REPLACE, 5, rows.iter(), |parameters, row| {
            let Identity { key, instance, scope, is_update } = row.identity;
            let (name, value) = (&self.texts[row.name.clone()], &self.texts[row.name.end..row.end]);
            if !(is_update && is_known(transaction, key)?) {
                spans.add(key, instance, scope);
            }
            terms.extend(term(name, value).map(|sum| (sum, key)));
            parameters.bind(&key)?;
            parameters.bind(&key.wrapping_sub(instance).cast_signed())?;
            parameters.bind(&Some(scope).filter(|scope| *scope != instance))?;
            parameters.bind(&name)?;
            parameters.bind(&value)
        })?;
        spans.write(transaction)?;
        term::add(transaction, &terms)
    }
}

const REPLACE: &str = "INSERT OR REPLACE INTO variable_row VALUES $rows";

/// Whether the database has a row of this variable. One of schema 1 goes: the new value is written as all others are.
fn is_known(transaction: &Transaction<'_>, key: Key) -> rusqlite::Result<bool> {
    transaction.prepare_cached("DELETE FROM old_variable WHERE key = ?")?.execute([key])?;
    transaction.prepare_cached("SELECT 1 FROM variable_row WHERE key = ?")?.exists([key])
}

/// Variables that came one after the other.
#[derive(Default)]
struct Spans {
    done: Vec<Span>,
    /// The last ones of a scope, and of the inner scopes of a process instance.
    last: [Option<Span>; 2],
}

/// See the schema.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Span {
    owner: Key,
    is_inner: bool,
    first: Key,
    last: Key,
}

impl Spans {
    /// The variable with the next higher key.
    fn add(&mut self, key: Key, instance: Key, scope: Key) {
        self.extend(Span { owner: scope, is_inner: false, first: key, last: key });
        if scope != instance {
            self.extend(Span { owner: instance, is_inner: true, first: key, last: key });
        }
    }

    fn extend(&mut self, next: Span) {
        match &mut self.last[usize::from(next.is_inner)] {
            Some(last) if last.owner == next.owner => last.last = next.last,
            last => self.done.extend(last.replace(next)),
        }
    }

    fn write(mut self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        self.done.extend(self.last.into_iter().flatten());
        // Neighbours share pages.
        self.done.sort_unstable();
        let sql = "INSERT OR REPLACE INTO variable_span VALUES $rows";
        row::write(transaction, sql, 4, self.done.iter(), |parameters, span| {
            parameters.bind(&span.owner)?;
            parameters.bind(&span.is_inner)?;
            parameters.bind(&span.first)?;
            parameters.bind(&(span.last - span.first))
        })
    }
}
