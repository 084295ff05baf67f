//! VARIABLE.

use skep_protocol::{Key, VariableRecord};

use crate::state::{Name, State, Variable};

pub(crate) fn apply(state: &mut State, key: Key, value: &VariableRecord) {
    let variable = Variable { key, value: value.value.clone() };
    state.variables.insert((value.scope_key, Name::new(&value.name)), variable);
}

/// Variables live and die with their scope.
pub(super) fn remove_scope(state: &mut State, scope_key: Key) {
    state.variables.remove_range(&(scope_key, Name::default()), &(scope_key + 1, Name::default()));
}
