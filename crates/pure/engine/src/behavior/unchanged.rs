//! Skips the entries of a document that a merge would not write. Many workers return all the variables that they got, and
//! so does a called process.

use std::collections::BTreeSet;

use bytes::Bytes;
use skep_protocol::Key;

use super::variables;
use crate::limits::VARIABLES_SCANNED_MIN;
use crate::model::problem::Outcome;
use crate::state::State;
use crate::value::document;

/// As [`variables::entries`], for a merge that starts at this scope. It may omit entries whose value is the visible one.
pub(crate) fn entries_to_merge(
    state: &State,
    scope_key: Key,
    document: &Bytes,
) -> Outcome<Vec<(String, Bytes)>> {
    without_unchanged(state, scope_key, document).map_or_else(|| variables::entries(document), Ok)
}

/// `None` for a small or corrupt document, and for scopes without a cursor.
fn without_unchanged(
    state: &State,
    scope_key: Key,
    document: &Bytes,
) -> Option<Vec<(String, Bytes)>> {
    if document::count(document) < VARIABLES_SCANNED_MIN {
        return None;
    }
    let scopes = state.scopes(scope_key).into_iter();
    let mut cursors: Vec<_> =
        scopes.map(|scope| state.variables.cursor(scope)).collect::<Option<_>>()?;
    // A name may occur twice: after a change, its present value is a change too.
    let mut changed: BTreeSet<Key> = BTreeSet::new();
    // The merge looks up a wanted entry again, so the search ends when most are wanted.
    let mut credit = VARIABLES_SCANNED_MIN;
    document::entries_where(document, |name, value| {
        if credit == 0 {
            return true;
        }
        let visible = cursors.iter_mut().find_map(|cursor| cursor.find(name));
        if visible.is_some_and(|it| *it.value == *value && !changed.contains(&it.key)) {
            credit += 1;
            return false;
        }
        changed.extend(visible.map(|it| it.key));
        credit -= 1;
        true
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use super::*;
    use crate::state::{Backing, Name, NoBacking, Variable};

    /// The entries that change a variable.
    fn writes(
        mut scope: BTreeMap<String, Bytes>,
        entries: Vec<(String, Bytes)>,
    ) -> Vec<(String, Bytes)> {
        let is_change = |(name, value): &(String, Bytes)| {
            scope.insert(name.clone(), value.clone()).as_ref() != Some(value)
        };
        entries.into_iter().filter(is_change).collect()
    }

    #[test]
    fn the_remaining_entries_write_what_all_of_them_would() {
        let backing: Arc<dyn Backing> = Arc::new(NoBacking);
        let mut state = State::new(&backing).unwrap();
        let entry = |name: usize, value: u8| (format!("v{name}"), Bytes::from(vec![value]));
        let scope: BTreeMap<String, Bytes> = (0..12).map(|name| entry(name, 0)).collect();
        for (key, (name, value)) in (100..).zip(&scope) {
            let variable = Variable { key, value: value.clone() };
            state.variables.insert_in_scope((7, Name::new(name)), variable);
        }
        let same = document::build(&Vec::from_iter(scope.clone()));
        assert_eq!(without_unchanged(&state, 7, &same), Some(Vec::new()));
        let mut chance = skep_random::Chance::new(1);
        for percent in 0..100 {
            let all = Vec::from_iter(
                (0..30).map(|_| entry(chance.below(14), u8::from(chance.percent(percent)))),
            );
            let rest = without_unchanged(&state, 7, &document::build(&all)).unwrap();
            assert_eq!(writes(scope.clone(), rest), writes(scope.clone(), all));
        }
    }
}
