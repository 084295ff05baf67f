//! The intermediate result of mappings: whole values, and single entries of contexts whose other entries stay unchanged.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use skep_feel::{Context, Value};

use super::expression;
use crate::value::document;

/// A whole value, as FEEL sees it and as it is stored.
#[derive(Clone)]
pub(crate) struct Whole {
    value: Value,
    bytes: Bytes,
}

impl Whole {
    /// A variable that is taken over; `None` when its bytes are damaged.
    pub(crate) fn stored(bytes: Bytes) -> Option<Self> {
        let value = Value::from_msgpack_shared(bytes.clone()).ok()?;
        Some(Self { value, bytes })
    }
}

impl From<Value> for Whole {
    fn from(value: Value) -> Self {
        let bytes = expression::encode(&value);
        Self { value, bytes }
    }
}

/// The mapping result for one variable or entry. Recursion is bounded by the segments of a target, which the model
/// limits.
#[derive(Default)]
pub(crate) struct Mapped<'a> {
    /// The last mapping of all of it; `None`: only entries are mapped.
    whole: Option<Whole>,
    /// Mapped after that.
    entries: BTreeMap<&'a str, Mapped<'a>>,
    /// Its place among the entries around it: they stand in the order of their first mappings.
    place: usize,
}

impl<'a> Mapped<'a> {
    /// Notes what a mapping gave.
    pub(crate) fn put(&mut self, target: &'a [Arc<str>], result: Whole) {
        let Some((name, rest)) = target.split_first() else {
            self.whole = Some(result);
            self.entries.clear();
            return;
        };
        let place = self.entries.len();
        let entry = self.entries.entry(name);
        entry.or_insert_with(|| Self { place, ..Self::default() }).put(rest, result);
    }

    /// The entries that were mapped, in their order.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (&'a str, &Mapped<'a>)> {
        let mut entries: Vec<_> = self.entries.iter().map(|(name, entry)| (*name, entry)).collect();
        entries.sort_unstable_by_key(|(_, entry)| entry.place);
        entries.into_iter()
    }

    pub(crate) fn entry(&self, name: &str) -> Option<&Self> {
        self.entries.get(name)
    }

    /// Whether it replaces what was there before.
    pub(crate) fn is_whole(&self) -> bool {
        self.whole.is_some()
    }

    /// An entry with this name next to a target, or next to a context around it.
    pub(crate) fn beside(&self, target: &[Arc<str>], name: &str) -> Option<Value> {
        let (first, rest) = target.split_first()?;
        let inner = self.entry(first)?;
        inner.beside(rest, name).or_else(|| Some(inner.entry(name)?.over(None)))
    }

    /// The value that expressions read: `value` overlaid with the mapped entries.
    pub(crate) fn over(&self, value: Option<Value>) -> Value {
        let value = self.whole.as_ref().map(|whole| whole.value.clone()).or(value);
        if self.entries.is_empty() {
            return value.unwrap_or(Value::Null);
        }
        let context = match value {
            Some(Value::Context(context)) => context,
            _ => Context::empty(),
        };
        let mut entries = context.entries().to_vec();
        for (name, mapped) in self.entries() {
            entries.push((Arc::from(name), mapped.over(context.get(name))));
        }
        Value::Context(Context::from(entries))
    }

    /// The value to store: the mapped entries merged into `value`, whose other entries are preserved. A value that is
    /// not a context is replaced by one.
    pub(crate) fn put_into(&self, value: Option<Bytes>) -> Bytes {
        let value = self.whole.as_ref().map(|whole| whole.bytes.clone()).or(value);
        if self.entries.is_empty() {
            return value.unwrap_or_default();
        }
        let mut entries = value.and_then(|value| document::entries(&value)).unwrap_or_default();
        for (name, mapped) in self.entries() {
            match entries.iter_mut().find(|(other, _)| other == name) {
                Some((_, old)) => *old = mapped.put_into(Some(old.clone())),
                None => entries.push((name.to_owned(), mapped.put_into(None))),
            }
        }
        document::build(&entries)
    }
}
