//! The type of most tables: a thin wrapper around one [`TypedTable`] of encoded keys and boxed values.
//!
//! A table's code is compiled once, not for each of a hundred tables. In return a lookup encodes its key, a scan decodes
//! the keys that it visits, and a row is an allocation.

use std::any::Any;
use std::marker::PhantomData;
use std::ops::{ControlFlow, Deref, DerefMut};
use std::sync::Arc;

use super::rows::{RowType, StoredValue};
use super::{TableValue, TypedTable, UsedTables};
use crate::state::backing::Backing;
use crate::state::budget::RowMeter;
use crate::state::key::{KeyBytes, TableKey};

/// The value of any table.
pub(crate) trait AnyValue: Any + Send + Sync {
    fn duplicate(&self) -> Boxed;

    fn encoded(&self) -> Vec<u8>;

    fn length(&self) -> usize;
}

type Boxed = Box<dyn AnyValue>;

/// Keeps [`Boxed`] itself from being an [`AnyValue`].
struct Value<V>(V);

impl<V: TableValue> AnyValue for Value<V> {
    fn duplicate(&self) -> Boxed {
        boxed(self.0.clone())
    }

    fn encoded(&self) -> Vec<u8> {
        self.0.encode_to_vec()
    }

    fn length(&self) -> usize {
        self.0.encoded_len()
    }
}

/// A value with its type erased.
pub(crate) struct ErasedValue(Boxed);

impl Clone for ErasedValue {
    fn clone(&self) -> Self {
        Self(self.0.duplicate())
    }
}

impl StoredValue for ErasedValue {
    fn to_bytes(&self) -> Vec<u8> {
        self.0.encoded()
    }
}

fn boxed<V: TableValue>(value: V) -> Boxed {
    Box::new(Value(value))
}

#[cold]
fn wrong_type() -> ! {
    unreachable!("the values of a table have one type")
}

impl ErasedValue {
    fn typed<V: TableValue>(&self) -> &V {
        let Some(Value(value)) = (&*self.0 as &dyn Any).downcast_ref() else { wrong_type() };
        value
    }

    fn typed_mut<V: TableValue>(&mut self) -> &mut V {
        let Some(Value(value)) = (&mut *self.0 as &mut dyn Any).downcast_mut() else {
            wrong_type()
        };
        value
    }

    fn into_typed<V: TableValue>(self) -> V {
        let Ok(value) = (self.0 as Box<dyn Any>).downcast::<Value<V>>() else { wrong_type() };
        value.0
    }
}

type Inner = TypedTable<KeyBytes, ErasedValue>;

/// A typed ordered table. Its methods are those of [`TypedTable`].
pub(crate) struct Table<K, V>(Inner, PhantomData<(K, V)>);

/// For the methods that take no key: commits, checkpoints and failures.
impl<K, V> Deref for Table<K, V> {
    type Target = Inner;

    fn deref(&self) -> &Inner {
        &self.0
    }
}

impl<K, V> DerefMut for Table<K, V> {
    fn deref_mut(&mut self) -> &mut Inner {
        &mut self.0
    }
}

impl<K: TableKey, V: TableValue> Table<K, V> {
    pub(crate) fn new(
        id: u8,
        backing: &Arc<dyn Backing>,
        last_key: Option<Vec<u8>>,
        used: &UsedTables,
        meter: &RowMeter,
    ) -> Self {
        let row_type = RowType {
            decode: |bytes| Ok(ErasedValue(boxed(V::decode(bytes)?))),
            is_key: is_key::<K>,
            describe: describe::<K>,
            key_bytes: size_of::<K>(),
            value_bytes: size_of::<V>(),
            heap_bytes,
        };
        Self(Inner::of_type(row_type, id, backing, last_key, used, meter), PhantomData)
    }

    pub(crate) fn get(&self, key: &K) -> Option<V> {
        Some(self.0.get(&self.lookup_key(key)?)?.into_typed())
    }

    pub(crate) fn read<R>(&self, key: &K, look: impl FnOnce(&V) -> R) -> Option<R> {
        self.0.read(&self.lookup_key(key)?, |value| look(value.typed()))
    }

    pub(crate) fn contains(&self, key: &K) -> bool {
        self.lookup_key(key).is_some_and(|key| self.0.contains(&key))
    }

    /// `None` if the table is unused, as most are. That lookup is charged like any other.
    fn lookup_key(&self, key: &K) -> Option<KeyBytes> {
        if self.0.is_unused() {
            self.0.meter.charge();
            return None;
        }
        Some(key.encoded())
    }

    pub(crate) fn expect(&self, key: &K) -> V {
        self.0.expect(&key.encoded()).into_typed()
    }

    pub(crate) fn insert_new(&mut self, key: K, value: V) {
        self.0.insert_new(key.encoded(), ErasedValue(boxed(value)));
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        self.0.insert(key.encoded(), ErasedValue(boxed(value)));
    }

    pub(crate) fn update(&mut self, key: &K, change: impl FnOnce(&mut V)) {
        self.0.update(&key.encoded(), |value| change(value.typed_mut()));
    }

    pub(crate) fn remove(&mut self, key: &K) {
        self.0.remove(&key.encoded());
    }

    pub(crate) fn take<R>(&mut self, key: &K, look: impl FnOnce(&V) -> R) -> R {
        self.0.take(&key.encoded(), |value| look(value.typed()))
    }

    pub(crate) fn remove_if_there(&mut self, key: &K) -> bool {
        !self.0.is_unused() && self.0.remove_if_there(&key.encoded())
    }

    pub(crate) fn remove_range(&mut self, from: &K, to: &K) {
        if !self.0.is_unused() {
            self.0.remove_range(&from.encoded(), &to.encoded());
        }
    }

    pub(crate) fn first(&self) -> Option<(K, V)> {
        let (key, value) = self.0.first()?;
        Some((super::own_key(&key), value.into_typed()))
    }

    pub(crate) fn scan(
        &self,
        from: &K,
        to: Option<&K>,
        visit: &mut dyn FnMut(&K, &V) -> ControlFlow<()>,
    ) {
        if !self.0.is_unused() {
            self.0.scan(&from.encoded(), to.map(K::encoded).as_ref(), &mut |key, value| {
                visit(&super::own_key(key), value.typed())
            });
        }
    }
}

fn is_key<K: TableKey>(mut bytes: &[u8]) -> bool {
    K::decode(&mut bytes).is_some()
}

fn describe<K: TableKey>(key: &KeyBytes) -> String {
    format!("{:?}", super::own_key::<K>(key))
}

fn heap_bytes(value: &ErasedValue) -> usize {
    value.0.length()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::NoBacking;
    use crate::state::table::Rows;

    type Key = (String, i64);

    fn rows(table: &impl Rows<Key, u32>, from: &Key, to: &Key) -> Vec<(Key, u32)> {
        let mut rows = Vec::new();
        table.scan(from, Some(to), &mut |key, value| {
            rows.push((key.clone(), *value));
            ControlFlow::Continue(())
        });
        rows
    }

    /// One operation, and all that can be observed after it.
    macro_rules! step {
        ($table:ident, $operation:ident, $key:ident, $other:ident, $number:ident) => {{
            match $operation {
                0..4 => $table.insert($key.clone(), $number),
                4 if $table.contains($key) => $table.update($key, |it| *it += 1),
                5..8 => drop($table.remove_if_there($key)),
                8 => $table.remove_range($key, $other),
                9 => $table.rollback(),
                10 => {
                    $table.commit();
                    $table.unfreeze();
                    drop($table.freeze());
                }
                _ => $table.commit(),
            }
            let reads = ($table.get($other), $table.first(), rows(&$table, $key, $other));
            (reads, $table.recent_bytes(), $table.meter.total())
        }};
    }

    #[test]
    fn it_agrees_with_a_typed_table_in_rows_weights_and_charges() {
        let texts = ["", "\0", "a", "a\0", "ä", &"longer than the inline bytes".repeat(2)];
        let (backing, used): (Arc<dyn Backing>, _) = (Arc::new(NoBacking), UsedTables::default());
        let mut erased = Table::<Key, u32>::new(1, &backing, None, &used, &RowMeter::default());
        let mut typed = TypedTable::<Key, u32>::new(1, &backing, None, &used, &RowMeter::default());
        let mut chance = skep_random::Chance::new(1);
        for number in 0..3_000 {
            let [key, other] = &[(); 2].map(|()| {
                (texts[chance.below(texts.len())].to_owned(), chance.below(9) as i64 - 4)
            });
            let operation = chance.below(13);
            assert_eq!(
                step!(erased, operation, key, other, number),
                step!(typed, operation, key, other, number),
                "step {number}"
            );
        }
    }
}
