//! The pending variables of a batch: their rows, and their indexes by instance, scope and value.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use rusqlite::Transaction;
use rusqlite::types::ValueRef;
use skep_feel::msgpack::append_json_bytes;
use skep_protocol::{Key, NO_KEY};

use crate::limits::{PACKED_VARIABLE_BYTES_MAX, VALUE_REMEMBERED_BYTES_MIN};
use crate::packed::VARIABLES;
use crate::packed::index::Entries;
use crate::packed::store::{Appender, Extent, candidates, remove_keys};
use crate::radix;
use crate::schema::row;
use crate::term;

/// The variables of a batch, in the order of the log. They are most of its rows, so their texts share one allocation.
#[derive(Debug, Default)]
pub(crate) struct Variables {
    rows: Vec<Variable>,
    /// Each name, a zero byte and its value in UTF-8: the text of a term.
    texts: Vec<u8>,
    /// Large values of called instances, by root instance and length: the MessagePack, and its JSON in `texts`. Every call
    /// copies the variables of its caller.
    converted: BTreeMap<(Key, usize), (Vec<u8>, Range<usize>)>,
}

/// The variable that a value belongs to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Identity {
    pub(crate) key: Key,
    pub(crate) instance: Key,
    pub(crate) scope: Key,
    /// It replaces a value, which may already be stored.
    pub(crate) is_update: bool,
}

#[derive(Clone, Debug)]
struct Variable {
    identity: Identity,
    name: Range<usize>,
    /// Its value follows the name, up to here.
    end: usize,
}

impl Variable {
    fn value(&self) -> Range<usize> {
        self.name.end + 1..self.end
    }
}

impl Variables {
    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    #[cfg(test)]
    pub(crate) fn add(&mut self, identity: Identity, name: &str, write: impl FnOnce(&mut String)) {
        let mut json = String::new();
        write(&mut json);
        self.add_json(identity, name, &json);
    }

    pub(crate) fn add_json(&mut self, identity: Identity, name: &str, json: &str) {
        self.push(identity, name.as_bytes(), |texts| texts.extend_from_slice(json.as_bytes()));
    }

    /// Adds a value, whose JSON `write` appends. Returns its length.
    fn push(&mut self, identity: Identity, name: &[u8], write: impl FnOnce(&mut Vec<u8>)) -> usize {
        let start = self.texts.len();
        self.texts.extend_from_slice(name);
        let name = start..self.texts.len();
        self.texts.push(0);
        write(&mut self.texts);
        let row = Variable { identity, name, end: self.texts.len() };
        let length = row.value().len();
        self.rows.push(row);
        length
    }

    /// Adds a value in MessagePack, and returns the length of its JSON. `root` is [`NO_KEY`] unless its instance was called.
    pub(crate) fn add_encoded(
        &mut self,
        identity: Identity,
        root: Key,
        name: &[u8],
        value: &[u8],
    ) -> usize {
        let may_be_copy = root != NO_KEY && value.len() >= VALUE_REMEMBERED_BYTES_MIN;
        if may_be_copy
            && let Some((known, json)) = self.converted.get(&(root, value.len()))
            && known == value
        {
            let json = json.clone();
            return self.push(identity, name, |texts| texts.extend_from_within(json));
        }
        let length = self.push(identity, name, |texts| {
            if append_json_bytes(value, texts).is_err() {
                texts.extend_from_slice(b"null");
            }
        });
        if may_be_copy {
            let json = self.texts.len() - length..self.texts.len();
            self.converted.insert((root, value.len()), (value.to_vec(), json));
        }
        length
    }

    /// An empty list in the same buffers. New ones would be copied as they grow, and each of their pages would fault.
    pub(crate) fn recycled(mut self) -> Self {
        self.rows.shrink_to(4 * self.rows.len());
        self.texts.shrink_to(4 * self.texts.len());
        self.rows.clear();
        self.texts.clear();
        self.converted.clear();
        self
    }

    /// Each name and value, in the order of the log.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Identity, &str, &str)> {
        self.rows.iter().map(|row| self.read(row))
    }

    pub(crate) fn identities(&self) -> impl Iterator<Item = Identity> {
        self.rows.iter().map(|row| row.identity)
    }

    /// Whether a name or a value may contain this text.
    pub(crate) fn may_contain(&self, text: &str) -> bool {
        memchr::memmem::find(&self.texts, text.as_bytes()).is_some()
    }

    /// Like [`Self::iter`], for one instance among the first `count` variables.
    pub(crate) fn of_instance(
        &self,
        instance: Key,
        count: usize,
    ) -> impl Iterator<Item = (Identity, &str, &str)> {
        let rows = self.rows.iter().take(count);
        rows.filter(move |row| row.identity.instance == instance).map(|row| self.read(row))
    }

    fn read(&self, row: &Variable) -> (Identity, &str, &str) {
        let [name, value] = [row.name.clone(), row.value()]
            .map(|range| str::from_utf8(&self.texts[range]).expect("names and JSON are UTF-8"));
        (row.identity, name, value)
    }

    /// The last value of each variable, by key.
    fn latest(&self) -> Cow<'_, [Variable]> {
        if self.rows.is_sorted_by(|one, next| one.identity.key < next.identity.key) {
            return Cow::Borrowed(&self.rows);
        }
        let mut rows = self.rows.clone();
        rows.sort_by_key(|row| row.identity.key);
        rows.dedup_by(|later, first| {
            let is_same = later.identity.key == first.identity.key;
            if is_same {
                (first.name, first.end) = (later.name.clone(), later.end);
            }
            is_same
        });
        Cow::Owned(rows)
    }

    /// Writes the variables with their spans and terms. With `packs_rows`, small new ones go into blocks.
    pub(crate) fn write(
        &self,
        transaction: &Transaction<'_>,
        packs_rows: bool,
    ) -> rusqlite::Result<()> {
        if self.rows.is_empty() {
            return Ok(());
        }
        let (rows, extent) = (self.latest(), Extent::of(transaction, &VARIABLES)?);
        let keys = rows.iter().map(|row| row.identity.key);
        let (candidates, mut unpacked) = (candidates(transaction, &VARIABLES, keys)?, Vec::new());
        remove_keys(transaction, &VARIABLES, &candidates, |row| {
            unpacked.push(row.key().cast_unsigned());
            Ok(())
        })?;
        let (mut spans, mut plain, mut entries) =
            (Spans::default(), Vec::new(), Entries::default());
        let mut blocks = Appender::new(transaction, &VARIABLES, &mut entries);
        let mut terms = Vec::with_capacity(rows.len());
        for row in rows.iter() {
            let Identity { key, instance, scope, is_update } = row.identity;
            let has_span = is_update && is_plain(transaction, key)?;
            if !has_span && unpacked.binary_search(&key).is_err() {
                spans.add(key, instance, scope);
            }
            let joined = &self.texts[row.name.start..row.end];
            terms.extend(term::of_joined(joined).map(|sum| (sum, key)));
            if packs_rows && extent.precedes(key) && joined.len() <= PACKED_VARIABLE_BYTES_MAX {
                let [instance, scope] =
                    [instance, scope].map(|it| ValueRef::Integer(it.cast_signed()));
                let [name, value] = self.name_and_value(row);
                blocks.push(key.cast_signed(), &[instance, scope, name, value])?;
            } else {
                plain.push(row);
            }
        }
        blocks.finish()?;
        self.write_plain(transaction, &plain, extent.plain)?;
        spans.write(transaction)?;
        term::add(transaction, terms)
    }

    /// `last` is the highest key in the table.
    fn write_plain(
        &self,
        transaction: &Transaction<'_>,
        rows: &[&Variable],
        mut last: Key,
    ) -> rusqlite::Result<()> {
        row::write(transaction, REPLACE, 5, rows.iter(), |parameters, row| {
            let Identity { key, instance, scope, .. } = row.identity;
            // For NULL, SQLite takes the key after the last one, and appends the row without a b-tree search.
            parameters.bind(&Some(key).filter(|key| *key != last + 1))?;
            last = last.max(key);
            parameters.bind(&key.wrapping_sub(instance).cast_signed())?;
            parameters.bind(&Some(scope).filter(|scope| *scope != instance))?;
            let [name, value] = self.name_and_value(row);
            parameters.bind(&name)?;
            parameters.bind(&value)
        })
    }

    fn name_and_value(&self, row: &Variable) -> [ValueRef<'_>; 2] {
        [ValueRef::Text(&self.texts[row.name.clone()]), ValueRef::Text(&self.texts[row.value()])]
    }
}

const REPLACE: &str = "INSERT OR REPLACE INTO variable_row VALUES $rows";

/// Whether `variable_row` has this variable. A row of schema 1 is deleted, so that the new value is stored in the current
/// format.
fn is_plain(transaction: &Transaction<'_>, key: Key) -> rusqlite::Result<bool> {
    transaction.prepare_cached("DELETE FROM old_variable WHERE key = ?")?.execute([key])?;
    transaction.prepare_cached("SELECT 1 FROM variable_row WHERE key = ?")?.exists([key])
}

/// Collects ranges of consecutive variables with the same owner.
#[derive(Default)]
struct Spans {
    done: Vec<Span>,
    /// The open span of a scope, and that of the inner scopes of a process instance.
    last: [Option<Span>; 2],
}

/// A row of `variable_span`.
#[derive(Clone, Copy)]
struct Span {
    owner: Key,
    is_inner: bool,
    first: Key,
    last: Key,
}

impl Spans {
    /// Adds a variable. Keys must ascend.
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
        // Sorted rows share pages.
        radix::sort_by_key(&mut self.done, |span| span.owner);
        // `OR REPLACE` aborts for a NULL in the key, so SQLite would copy the changed pages to a statement journal.
        let sql = "INSERT OR FAIL INTO variable_span VALUES $rows ON CONFLICT DO UPDATE SET more = excluded.more";
        row::write(transaction, sql, 4, self.done.iter(), |parameters, span| {
            parameters.bind(&span.owner)?;
            parameters.bind(&span.is_inner)?;
            parameters.bind(&span.first)?;
            parameters.bind(&(span.last - span.first))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    fn identity(key: Key) -> Identity {
        Identity { key, instance: 1, scope: 1, is_update: false }
    }

    #[test]
    fn rows_get_their_keys_wherever_they_are_inserted() {
        let (database, mut variables) = (Database::in_memory().unwrap(), Variables::default());
        for keys in [vec![1, 2, 5, 6], vec![3, 4, 7], (9..90).chain([8, 6]).collect()] {
            for key in keys {
                variables.add(identity(key), "key", |json| json.push_str(&key.to_string()));
            }
            database.transact(|it| variables.write(it, false)).unwrap();
            variables = variables.recycled();
        }
        let sql = "SELECT count(*), sum(value = CAST(key AS TEXT) AND instance = 1) FROM variable";
        let found = database.transact(|it| it.query_row(sql, [], |row| row.try_into()));
        assert_eq!(found.ok(), Some((89, 89)));
    }

    #[test]
    fn only_an_equal_value_takes_the_json_of_an_earlier_one() {
        let (mut variables, length) = (Variables::default(), VALUE_REMEMBERED_BYTES_MIN);
        for letters in [["a", "a", "b", "a"], ["a", "b", "b", "c"]] {
            let texts = letters.map(|it| it.repeat(length));
            for text in &texts {
                let head = [[0xdb].as_slice(), &u32::try_from(length).unwrap().to_be_bytes()];
                let value = [head.concat(), text.clone().into_bytes()].concat();
                variables.add_encoded(identity(2), 7, b"copy", &value);
            }
            let values: Vec<&str> = variables.iter().map(|(.., value)| value).collect();
            assert_eq!(values, texts.map(|it| format!("\"{it}\"")));
            variables = variables.recycled();
        }
    }
}
