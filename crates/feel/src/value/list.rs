//! Lists: shared, and read from MessagePack when their elements are asked for.

use std::fmt;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;

use super::elements::Elements;
use super::extent::Extent;
use super::lazy::{self, Scans};
use super::{Value, msgpack};
use crate::msgpack::write_integer;

/// A shared list. Cloning copies a pointer.
#[derive(Clone)]
pub struct List(Arc<Inner>);

enum Inner {
    Values { values: Vec<Value>, extent: Extent },
    Packed { bytes: Bytes, count: usize, depth: u16, values: OnceLock<Vec<Value>>, scans: Scans },
}

impl List {
    /// The list of MessagePack elements in `bytes`, nesting at most `depth` levels.
    pub(super) fn packed(bytes: Bytes, count: usize, depth: u16) -> List {
        let (values, scans) = (OnceLock::new(), Scans::default());
        List(Arc::new(Inner::Packed { bytes, count, depth, values, scans }))
    }

    /// The whole numbers from one to another, up or down.
    pub(crate) fn integers(from: i64, to: i64) -> List {
        let count = usize::try_from(from.abs_diff(to)).unwrap_or(usize::MAX).saturating_add(1);
        let mut bytes = Vec::with_capacity(count.saturating_mul(5));
        let mut write = |number| write_integer(number, &mut bytes);
        if from <= to {
            (from..=to).for_each(&mut write);
        } else {
            (to..=from).rev().for_each(&mut write);
        }
        List::packed(bytes.into(), count, 1)
    }

    /// How many elements the list has.
    pub fn len(&self) -> usize {
        match &*self.0 {
            Inner::Values { values, .. } => values.len(),
            Inner::Packed { count, .. } => *count,
        }
    }

    /// Whether the list has no element.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The element at this index, from 0.
    pub fn get(&self, index: usize) -> Option<Value> {
        match &*self.0 {
            Inner::Values { values, .. } => values.get(index).cloned(),
            Inner::Packed { bytes, count, depth, values, scans } => {
                if index >= *count {
                    return None;
                }
                if values.get().is_none() && scans.admit(bytes.len()) {
                    let value = msgpack::element(bytes, index, *depth);
                    if lazy::may_copy(&value) {
                        return Some(value);
                    }
                }
                self.as_slice().get(index).cloned()
            }
        }
    }

    /// All elements; reads them if that has not been done.
    pub fn as_slice(&self) -> &[Value] {
        match &*self.0 {
            Inner::Values { values, .. } => values,
            Inner::Packed { bytes, count, depth, values, .. } => {
                values.get_or_init(|| msgpack::elements(bytes, *count, *depth))
            }
        }
    }

    /// The elements one after the other. The first passes over MessagePack keep nothing, unless an element is large.
    pub fn iter(&self) -> ListIter<'_> {
        match &*self.0 {
            Inner::Packed { bytes, count, depth, values, scans }
                if values.get().is_none() && scans.admit(bytes.len()) =>
            {
                ListIter::Packed(Elements::new(bytes, *count, *depth).of(self))
            }
            _ => ListIter::Slice(self.as_slice().iter()),
        }
    }

    #[inline]
    pub(super) fn access_steps(&self) -> u64 {
        match &*self.0 {
            Inner::Packed { bytes, depth, .. } => lazy::access_steps(bytes.len(), *depth),
            Inner::Values { .. } => 0,
        }
    }

    /// The MessagePack bytes of the elements, if the list was read from there.
    pub(super) fn packed_bytes(&self) -> Option<&Bytes> {
        match &*self.0 {
            Inner::Packed { bytes, .. } => Some(bytes),
            Inner::Values { .. } => None,
        }
    }

    pub(super) fn extent(&self) -> Extent {
        match &*self.0 {
            Inner::Values { extent, .. } => *extent,
            Inner::Packed { bytes, count, depth, .. } => {
                Extent::of_packed(bytes.len(), *count, *depth)
            }
        }
    }

    /// Adds an element; in place if nobody else has the list.
    pub(crate) fn push(&mut self, value: Value) {
        if let Some(Inner::Values { values, extent }) = Arc::get_mut(&mut self.0) {
            extent.add(&value);
            values.push(value);
            return;
        }
        let mut values = Vec::with_capacity(self.len() + 1);
        values.extend(self.iter());
        values.push(value);
        *self = List::from(values);
    }
}

impl From<Vec<Value>> for List {
    fn from(values: Vec<Value>) -> List {
        let extent = Extent::of(&values);
        List(Arc::new(Inner::Values { values, extent }))
    }
}

impl FromIterator<Value> for List {
    fn from_iter<I: IntoIterator<Item = Value>>(values: I) -> List {
        List::from(values.into_iter().collect::<Vec<_>>())
    }
}

impl<'a> IntoIterator for &'a List {
    type Item = Value;
    type IntoIter = ListIter<'a>;

    fn into_iter(self) -> ListIter<'a> {
        self.iter()
    }
}

impl fmt::Debug for List {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.iter()).finish()
    }
}

/// Iterates over a list.
pub enum ListIter<'a> {
    /// Over elements in memory.
    #[doc(hidden)]
    Slice(std::slice::Iter<'a, Value>),
    /// Over elements still in MessagePack.
    #[doc(hidden)]
    Packed(Elements<'a>),
}

impl ListIter<'_> {
    /// Decides about the next element by its entry with this key: the element if it is kept, none
    /// inside if it is passed over. None, and nothing done, if it is no context with such an entry,
    /// or `keeps` cannot decide.
    #[inline]
    pub(crate) fn next_if(
        &mut self,
        key: &str,
        keeps: impl FnOnce(&Value) -> Option<bool>,
    ) -> Option<Option<Value>> {
        match self {
            ListIter::Slice(values) => {
                let element = values.as_slice().first()?;
                let kept = element.as_context()?.with_entry(key, |entry| keeps(entry?))?;
                values.next();
                Some(kept.then(|| element.clone()))
            }
            ListIter::Packed(values) => values.next_if(key, keeps),
        }
    }
}

impl Iterator for ListIter<'_> {
    type Item = Value;

    #[inline]
    fn next(&mut self) -> Option<Value> {
        match self {
            ListIter::Slice(values) => values.next().cloned(),
            ListIter::Packed(values) => values.next(),
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        match self {
            ListIter::Slice(values) => values.size_hint(),
            ListIter::Packed(values) => values.size_hint(),
        }
    }
}

impl ExactSizeIterator for ListIter<'_> {}
