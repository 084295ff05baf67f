//! A typed ordered table: what changed since the last checkpoint in memory, the rest in the backing.
//!
//! Three layers, newest first: `recent` (changes since the last checkpoint began), `frozen` (changes
//! that a checkpoint is writing right now, shared with the thread that writes them) and the backing.
//! An entry that is born and dies between two checkpoints leaves nothing behind: `fresh` slots are
//! known not to exist below, so their removal needs no tombstone. That is what keeps short-lived
//! instances from ever touching the store.
//!
//! Each write asserts a precondition: the row is new, or it exists. A violation panics, and the engine rolls back the
//! command or stops the replay. Only [`TypedTable::remove_if_there`] tolerates a missing row.

mod by_key;
mod by_scope;
mod checkpoint;
mod clear;
mod erased;
mod layer;
mod query;
mod rows;
mod scan;
mod tombstones;
mod used;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use self::clear::Clearing;
use self::layer::Slot;
use self::rows::{RowType, StoredValue};
use self::tombstones::EmptyRanges;
use super::backing::{Backing, BackingError};
use super::budget::RowMeter;
use super::key::{KeyBytes, TableKey};
use super::{RowVisitor, WrittenVisitor};

pub(crate) use self::by_key::ByKey;
pub(crate) use self::by_scope::{ByScope, ScopeBatch};
pub(crate) use self::erased::Table;
pub(crate) use self::layer::{Layer, Tree};
pub(crate) use self::rows::{Rows, TableValue};
pub(crate) use self::used::UsedTables;

/// The largest key that a backing ever held.
struct LastKey<K> {
    bytes: Vec<u8>,
    /// Comparing with it needs no encoding. `None` if the bytes are no key, which a scan reports.
    key: Option<K>,
}

impl<K: TableKey> LastKey<K> {
    fn new(bytes: Vec<u8>) -> Self {
        Self { key: K::decode(&mut bytes.as_slice()), bytes }
    }
}

/// The largest stored key of each of these tables.
pub(super) fn last_keys(
    backing: &dyn Backing,
    ids: &[u8],
) -> Result<Vec<Option<Vec<u8>>>, BackingError> {
    ids.iter().map(|id| backing.last_key(*id)).collect()
}

/// An ordered table that is compiled for its types: for the few that every instance writes. The others are a [`Table`].
pub(crate) struct TypedTable<K, V, L = Tree<K, V>> {
    id: u8,
    /// Has `id` while there is anything to commit, and after a failure.
    used: UsedTables,
    meter: RowMeter,
    recent: L,
    frozen: Option<Arc<L>>,
    backing: Arc<dyn Backing>,
    /// Largest key that the backing ever held; keys above it need no look-up there.
    backing_last: Option<LastKey<K>>,
    undo: Vec<(K, Option<Slot<V>>)>,
    clearing: Clearing<K, V, L>,
    /// The keys written since the last poll, if the table is watched ([`TypedTable::watch`]).
    written: Option<BTreeSet<KeyBytes>>,
    /// No live key is smaller; `None` if there is no live key. Queues (due dates, deadlines) are read from the front
    /// again and again; without it each read would step over everything that was taken before. Reads remember it
    /// for the next ones: it is no state.
    head: RefCell<Option<K>>,
    empty_ranges: RefCell<EmptyRanges>,
    /// Estimated bytes in `recent`.
    recent_bytes: usize,
    /// The bytes of this table that the state's total includes.
    counted_bytes: usize,
    row_type: RowType<K, V>,
    /// Per-command cache of the latest reads from the backing. A command reads the same few rows repeatedly, and each
    /// read is a tree descent.
    looked_up: RefCell<Vec<(K, Option<V>)>>,
    /// The first error of the backing, until it is collected.
    failure: RefCell<Option<BackingError>>,
}

/// Cached rows per table: enough for an element, its scopes and their caller.
const LOOKED_UP_MAX: usize = 4;

/// Undo entries in which an update looks for its row: a command alternates between an element and its scope.
const UNDO_SEARCHED_MAX: usize = 4;

impl<K: TableKey, V: StoredValue, L: Layer<K, V>> TypedTable<K, V, L> {
    /// A table over what `backing` holds under `id`, up to `last_key`. It notes its use in `used`, and its reads in `meter`.
    pub(crate) fn new(
        id: u8,
        backing: &Arc<dyn Backing>,
        last_key: Option<Vec<u8>>,
        used: &UsedTables,
        meter: &RowMeter,
    ) -> Self
    where
        V: TableValue,
    {
        Self::of_type(RowType::typed(), id, backing, last_key, used, meter)
    }

    #[inline(never)]
    fn of_type(
        row_type: RowType<K, V>,
        id: u8,
        backing: &Arc<dyn Backing>,
        last_key: Option<Vec<u8>>,
        used: &UsedTables,
        meter: &RowMeter,
    ) -> Self {
        Self {
            id,
            used: used.clone(),
            meter: meter.clone(),
            recent: L::default(),
            frozen: None,
            backing: Arc::clone(backing),
            backing_last: last_key.map(LastKey::new),
            undo: Vec::new(),
            clearing: Clearing::default(),
            written: None,
            head: RefCell::new(Some(K::smallest())),
            empty_ranges: RefCell::new(EmptyRanges::new()),
            recent_bytes: 0,
            counted_bytes: 0,
            row_type,
            looked_up: RefCell::default(),
            failure: RefCell::new(None),
        }
    }

    /// Replaces the encoded length as the estimate of the bytes that a value has on the heap.
    pub(crate) fn weigh_with(&mut self, heap_bytes: fn(&V) -> usize) {
        self.row_type.heap_bytes = heap_bytes;
    }

    /// The value of a key.
    pub(crate) fn get(&self, key: &K) -> Option<V> {
        match self.slot(key) {
            Some(slot) => slot.value.clone(),
            None => self.stored(key),
        }
    }

    /// Looks at the value of a key where it is; only one that the backing holds is copied.
    pub(crate) fn read<R>(&self, key: &K, look: impl FnOnce(&V) -> R) -> Option<R> {
        match self.slot(key) {
            Some(slot) => slot.value.as_ref().map(look),
            None => self.stored(key).as_ref().map(look),
        }
    }

    /// Whether no layer has a row or a tombstone.
    pub(crate) fn is_unused(&self) -> bool {
        !self.recent.has_slots() && self.frozen.is_none() && self.backing_last.is_none()
    }

    /// Whether a key is there.
    pub(crate) fn contains(&self, key: &K) -> bool {
        self.read(key, |_| ()).is_some()
    }

    /// The in-memory slot of a key, which may be a tombstone.
    fn slot(&self, key: &K) -> Option<&Slot<V>> {
        self.meter.charge();
        self.recent.slot(key).or_else(|| self.frozen.as_ref()?.slot(key))
    }

    /// Whether the backing certainly has neither this key nor a larger one.
    pub(crate) fn is_above_backing(&self, key: &K) -> bool {
        self.backing_last
            .as_ref()
            .is_none_or(|last| last.key.as_ref().is_some_and(|last| key > last))
    }

    /// Whether only `recent` can have this key or a larger one.
    fn is_above_older_layers(&self, key: &K) -> bool {
        let frozen_last = || self.frozen.as_ref()?.last_key();
        self.is_above_backing(key) && frozen_last().is_none_or(|last| key > last)
    }

    /// The value that the backing holds.
    fn stored(&self, key: &K) -> Option<V> {
        if self.is_above_backing(key) {
            return None;
        }
        let known = |looked_up: &Vec<(K, Option<V>)>| {
            Some(looked_up.iter().find(|(other, _)| other == key)?.1.clone())
        };
        if let Some(known) = known(&self.looked_up.borrow()) {
            return known;
        }
        let value = match self.backing.get(self.id, &key.encoded()) {
            Ok(value) => value.and_then(|value| self.decode(&value)),
            Err(error) => {
                self.fail(error);
                return None;
            }
        };
        self.used.add(self.id);
        let mut looked_up = self.looked_up.borrow_mut();
        if looked_up.len() == LOOKED_UP_MAX {
            looked_up.remove(0);
        }
        looked_up.push((key.clone(), value.clone()));
        value
    }

    fn decode(&self, bytes: &[u8]) -> Option<V> {
        match (self.row_type.decode)(bytes) {
            Ok(value) => Some(value),
            Err(error) => {
                self.fail(BackingError(format!(
                    "table {} contains a value that cannot be decoded: {error}",
                    self.id
                )));
                None
            }
        }
    }

    fn fail(&self, error: BackingError) {
        self.used.add_failed(self.id);
        self.failure.borrow_mut().get_or_insert(error);
    }

    /// The first failure of the backing since the last call. A read that failed answered "not there".
    pub(crate) fn take_failure(&self) -> Option<BackingError> {
        self.failure.borrow_mut().take()
    }

    /// Writes a value whose key is new everywhere (a generated key): no look-up below, ever.
    pub(crate) fn insert_new(&mut self, key: K, value: V) {
        if self.put(key, Some(value), true)
            && let Some((key, _)) = self.undo.last()
        {
            self.doubt("already has a row for the new key", key);
        }
    }

    /// Writes a value.
    pub(crate) fn insert(&mut self, key: K, value: V) {
        let fresh = self.is_fresh(&key);
        self.put(key, Some(value), fresh);
    }

    /// Removes a row that is there. Whether the backing has it is not looked up.
    pub(crate) fn remove(&mut self, key: &K) {
        if !self.remove_if_there(key) {
            self.doubt("has no row to remove for", key);
        }
    }

    /// The value of a key that is there.
    pub(crate) fn expect(&self, key: &K) -> V {
        self.get(key).unwrap_or_else(|| self.contradicted("has no row for", key))
    }

    /// Looks at a row that is there.
    pub(crate) fn expect_with<R>(&self, key: &K, look: impl FnOnce(&V) -> R) -> R {
        self.read(key, look).unwrap_or_else(|| self.contradicted("has no row for", key))
    }

    /// Removes a row that is there, after a last look at it.
    pub(crate) fn take<R>(&mut self, key: &K, look: impl FnOnce(&V) -> R) -> R {
        let seen = if let Some((key, old)) = self.recent.take_slot(key) {
            // The removal can be undone before anything panics.
            self.note_removal(key, old);
            self.meter.charge();
            self.undo.last().and_then(|(_, old)| old.as_ref()?.value.as_ref()).map(look)
        } else {
            let seen = self.read(key, look);
            self.remove_if_there(key);
            seen
        };
        seen.unwrap_or_else(|| self.contradicted("has no row to take for", key))
    }

    /// Removes a row that may be gone already. `false`: memory knows that it was.
    pub(crate) fn remove_if_there(&mut self, key: &K) -> bool {
        let Some((key, old)) = self.recent.take_slot(key) else {
            if self.is_fresh(key) {
                return false;
            }
            let was_there = self.slot(key).is_none_or(|slot| slot.value.is_some());
            self.put(key.clone(), None, false);
            return was_there;
        };
        let was_there = old.value.is_some();
        self.note_removal(key, old);
        was_there
    }

    /// Removes the rows in `from..to`.
    pub(crate) fn remove_range(&mut self, from: &K, to: &K) {
        let mut keys = Vec::new();
        self.scan(from, Some(to), &mut |key, _| {
            keys.push(key.clone());
            ControlFlow::Continue(())
        });
        keys.iter().for_each(|key| self.remove(key));
    }

    /// Accounts for a slot that has left `recent`: its weight, its undo entry, and a tombstone unless it is fresh.
    #[inline]
    fn note_removal(&mut self, key: K, old: Slot<V>) {
        self.used.add(self.id);
        self.recent_bytes = self.recent_bytes.saturating_sub(old.weight as usize);
        if !old.fresh {
            let weight = self.row_type.weight(None);
            self.recent_bytes += weight as usize;
            self.recent.set_slot(key.clone(), Slot { value: None, fresh: false, weight });
        }
        self.undo.push((key, Some(old)));
    }

    /// Changes a row that is there.
    pub(crate) fn update(&mut self, key: &K, change: impl FnOnce(&mut V)) {
        if let Some(slot) = self.recent.slot_mut(key).filter(|slot| slot.value.is_some()) {
            self.used.add(self.id);
            // A rollback restores the earlier copy anyway, and a growing row would be copied with every change.
            if self.undo.iter().rev().take(UNDO_SEARCHED_MAX).all(|(other, _)| other != key) {
                self.undo.push((key.clone(), Some(slot.clone())));
            }
            slot.value.as_mut().map(change);
            let before =
                std::mem::replace(&mut slot.weight, self.row_type.weight(slot.value.as_ref()));
            self.recent_bytes =
                (self.recent_bytes + slot.weight as usize).saturating_sub(before as usize);
            return;
        }
        let Some(mut value) = self.get(key) else {
            return self.doubt("has no row to change for", key);
        };
        change(&mut value);
        self.insert(key.clone(), value);
    }

    /// Handles a violated precondition of a write.
    #[cold]
    fn doubt(&self, what: &str, key: &K) {
        if self.failure.borrow().is_some() {
            // An unreadable row looks missing. The read error is reported at the end of the command.
            return;
        }
        // The effects of an injected mutation are left for the checkers to detect.
        #[cfg(feature = "mutation")]
        if crate::mutation::is_any() {
            return;
        }
        self.contradicted(what, key)
    }

    #[cold]
    fn contradicted(&self, what: &str, key: &K) -> ! {
        if self.failure.borrow().is_some() {
            // No mistake of the engine: it ends without the noise of one.
            std::panic::resume_unwind(Box::new("the state could not be read".to_owned()));
        }
        panic!("the table {} {what} {}", super::table_name(self.id), (self.row_type.describe)(key))
    }

    /// Whether a key certainly does not exist below `recent`.
    fn is_fresh(&self, key: &K) -> bool {
        self.is_above_backing(key)
            && self.frozen.as_ref().is_none_or(|frozen| frozen.slot(key).is_none())
    }

    /// Gives whether `recent` knew the key before. Its slot then says whether it is fresh.
    fn put(&mut self, key: K, value: Option<V>, fresh: bool) -> bool {
        self.used.add(self.id);
        let weight = self.row_type.weight(value.as_ref());
        self.recent_bytes += weight as usize;
        if value.is_some() {
            self.reveal(&key);
        }
        let old = self.recent.set_slot(key.clone(), Slot { value, fresh, weight });
        if let Some(old) = &old {
            self.recent_bytes = self.recent_bytes.saturating_sub(old.weight as usize);
            if old.fresh != fresh
                && let Some(slot) = self.recent.slot_mut(&key)
            {
                slot.fresh = old.fresh;
            }
        }
        let was_known = old.is_some();
        self.undo.push((key, old));
        was_known
    }

    /// The smallest key with its value.
    pub(crate) fn first(&self) -> Option<(K, V)> {
        if self.is_unused() {
            return None;
        }
        let mut first = None;
        let head = self.head.borrow().clone()?;
        self.scan(&head, None, &mut |key, value| {
            first = Some((key.clone(), value.clone()));
            ControlFlow::Break(())
        });
        if self.failure.borrow().is_none() {
            self.head.replace(first.as_ref().map(|(key, _)| key.clone()));
        }
        first
    }

    /// Keeps reads from skipping a key that may be live now.
    fn reveal(&mut self, key: &K) {
        let empty_ranges = self.empty_ranges.get_mut();
        if !empty_ranges.is_empty() {
            empty_ranges.split(key.encoded());
        }
        let head = self.head.get_mut();
        if head.as_ref().is_none_or(|head| key < head) {
            *head = Some(key.clone());
        }
    }

    /// The same for any key.
    fn reveal_all(&mut self) {
        self.empty_ranges.get_mut().clear();
        *self.head.get_mut() = Some(K::smallest());
    }

    /// Takes the values that a rollback would restore, oldest first. A commit must follow.
    pub(super) fn take_replaced(&mut self) -> impl Iterator<Item = V> {
        self.undo.iter_mut().filter_map(|(_, old)| old.as_mut()?.value.take())
    }

    /// Forgets how to undo: the command is done.
    pub(crate) fn commit(&mut self) {
        self.recent.commit_bulk();
        if let Some(written) = &mut self.written {
            for (key, _) in &self.undo {
                written.insert(key.encoded());
            }
        }
        self.undo.clear();
        self.clearing.commit();
        self.looked_up.get_mut().clear();
    }

    /// Undoes everything since the last [`TypedTable::commit`].
    pub(crate) fn rollback(&mut self) {
        self.undo_writes();
        while self.undo_clear() {
            self.undo_writes();
        }
    }

    /// Takes the last undo entry of a row, after undoing the bulk changes that followed it.
    fn pop_undo(&mut self) -> Option<(K, Option<Slot<V>>)> {
        if self.recent.undo_bulk(self.undo.len(), &mut self.recent_bytes) {
            self.reveal_all();
        }
        self.undo.pop()
    }

    fn undo_writes(&mut self) {
        while let Some((key, old)) = self.pop_undo() {
            if let Some(written) = &mut self.written {
                written.insert(key.encoded());
            }
            self.reveal(&key);
            let current = match old {
                Some(slot) => {
                    self.recent_bytes += slot.weight as usize;
                    self.recent.set_slot(key, slot)
                }
                None => self.recent.take_slot(&key).map(|(_, slot)| slot),
            };
            if let Some(slot) = current {
                self.recent_bytes = self.recent_bytes.saturating_sub(slot.weight as usize);
            }
        }
    }

    /// Estimated bytes of changes since the last checkpoint.
    pub(crate) fn recent_bytes(&self) -> usize {
        self.recent_bytes + self.recent.overhead_bytes()
    }

    /// Updates this table's share in a total of [`TypedTable::recent_bytes`].
    pub(crate) fn recount(&mut self, total: &mut usize) {
        let bytes = self.recent_bytes();
        *total = *total + bytes - std::mem::replace(&mut self.counted_bytes, bytes);
    }

    /// Whether nothing can be undone.
    pub(crate) fn is_committed(&self) -> bool {
        self.undo.is_empty()
    }

    /// From now on the table remembers which rows are written, or whose change is undone.
    pub(crate) fn watch(&mut self) {
        self.written.get_or_insert_default();
    }

    /// Visits those rows as they are, once.
    pub(crate) fn take_written(&mut self, visit: &mut WrittenVisitor<'_>) {
        let Some(written) = self.written.as_mut().filter(|written| !written.is_empty()) else {
            return;
        };
        for bytes in std::mem::take(written) {
            let value = self.read(&own_key(&bytes), V::to_bytes);
            visit(self.id, bytes.into_vec(), value);
        }
    }

    /// Visits every live row as bytes, for comparing states.
    pub(crate) fn visit_rows(&self, visit: &mut RowVisitor<'_>) {
        self.scan(&K::smallest(), None, &mut |key, value| {
            visit(self.id, &key.encoded(), &value.to_bytes());
            ControlFlow::Continue(())
        });
    }
}

/// Decodes a key that this table has encoded or validated.
fn own_key<K: TableKey>(mut bytes: &[u8]) -> K {
    K::decode(&mut bytes).expect("an encoded key can be decoded")
}

#[cfg(test)]
mod tests;
