//! What the names in an expression mean: frames of values, each with what is around it.

use std::sync::Arc;

use skep_feel::{Value, Variables};

/// Names with values, and what is around them. Of equal names the last one counts.
pub(crate) struct Frame<'a> {
    outer: &'a dyn Variables,
    pub(crate) entries: Vec<(Arc<str>, Value)>,
}

impl<'a> Frame<'a> {
    pub(crate) fn new(outer: &'a dyn Variables) -> Frame<'a> {
        Frame { outer, entries: Vec::new() }
    }

    pub(crate) fn with(outer: &'a dyn Variables, entries: Vec<(Arc<str>, Value)>) -> Frame<'a> {
        Frame { outer, entries }
    }

    /// Gives the name a value.
    pub(crate) fn set(&mut self, name: &Arc<str>, value: Value) {
        match self.entries.iter_mut().find(|(existing, _)| existing == name) {
            Some(entry) => entry.1 = value,
            None => self.entries.push((name.clone(), value)),
        }
    }
}

impl Variables for Frame<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        let found = self.entries.iter().rev().find(|(existing, _)| &**existing == name);
        found.map(|(_, value)| value.clone()).or_else(|| self.outer.get(name))
    }
}

/// Variables that a closure looks up.
struct Lookup<F>(F);

impl<F: Fn(&str) -> Option<Value>> Variables for Lookup<F> {
    fn get(&self, name: &str) -> Option<Value> {
        (self.0)(name)
    }
}

/// The input value `?` of unary tests.
pub(crate) fn with_input(outer: &dyn Variables, value: &Value) -> impl Variables {
    Lookup(move |name: &str| if name == "?" { Some(value.clone()) } else { outer.get(name) })
}

/// The element of a list that a boxed filter looks at: `item`, and the names of its entries.
pub(crate) fn with_item(outer: &dyn Variables, value: &Value) -> impl Variables {
    Lookup(move |name: &str| {
        let entry = value.as_context().and_then(|context| context.get(name));
        entry.or_else(|| if name == "item" { Some(value.clone()) } else { outer.get(name) })
    })
}

/// The element of a boxed iteration as `variable`, and the results so far as `partial`.
pub(crate) fn with_iterator(
    outer: &dyn Variables,
    variable: &str,
    value: &Value,
    partial: &[Value],
) -> impl Variables {
    Lookup(move |name: &str| match name {
        _ if name == variable => Some(value.clone()),
        "partial" => Some(Value::from(partial.to_vec())),
        _ => outer.get(name),
    })
}
