//! VARIABLE.

use skep_protocol::codec::{Sibling, Unread};
use skep_protocol::{Key, VariableIntent, VariableRecord};

use crate::batch::Batch;
use crate::batch::variables::{Identity, Variables};

pub(super) fn fold(batch: &mut Batch, key: Key, intent: VariableIntent, value: &VariableRecord) {
    let variable = Sibling { key, intent, name: value.name.as_bytes(), value: &value.value };
    batch.bytes += add(&mut batch.variables, value, variable);
}

/// Folds the variables that follow `first` in the same scope, without decoding a record for each.
pub(crate) fn fold_siblings(batch: &mut Batch, first: &VariableRecord, unread: &mut Unread) {
    let names = batch.counters.variable_names(first.process_definition_key);
    unread.siblings(|variable| {
        if variable.intent == VariableIntent::Created {
            names.add(variable.name);
        }
        batch.bytes += add(&mut batch.variables, first, variable);
    });
}

fn add(variables: &mut Variables, owner: &VariableRecord, variable: Sibling<'_>) -> usize {
    let identity = Identity {
        key: variable.key,
        instance: owner.process_instance_key,
        scope: owner.scope_key,
        is_update: variable.intent == VariableIntent::Updated,
    };
    variables.add_encoded(identity, owner.root_process_instance_key, variable.name, variable.value)
}
