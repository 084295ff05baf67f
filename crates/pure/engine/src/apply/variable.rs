//! VARIABLE.

use skep_protocol::{
    Key, PartitionId, Payload, Record, RecordType, VariableIntent, VariableRecord,
};

use crate::state::{Name, ScopeBatch, State, Variable};

pub(crate) fn apply(state: &mut State, key: Key, value: &VariableRecord) {
    let variable = Variable { key, value: value.value.clone() };
    state.invalidate_decoded(value.scope_key, Some(&value.name));
    state.variables.insert_in_scope((value.scope_key, Name::new(&value.name)), variable);
}

/// Variables live and die with their scope.
pub(super) fn remove_scope(state: &mut State, scope_key: Key) {
    state.invalidate_decoded(scope_key, None);
    state.variables.remove_scope(scope_key);
}

/// Applies records like [`super::apply`], but inserts consecutive new variables of one scope together. The state may lack
/// them until [`Batcher::flush`].
#[derive(Default)]
pub(crate) struct Batcher(ScopeBatch<Variable>);

impl Batcher {
    pub(crate) fn with_capacity(variables: usize) -> Self {
        Self(ScopeBatch::with_capacity(variables))
    }

    #[inline]
    pub(crate) fn apply(&mut self, state: &mut State, partition_id: PartitionId, record: &Record) {
        if let Payload::Variable(VariableIntent::Created, value) = &record.payload
            && record.record_type == RecordType::Event
        {
            if self.0.scope() != Some(value.scope_key) {
                self.flush(state);
            }
            super::advance(state, partition_id, record);
            let variable = Variable { key: record.key, value: value.value.clone() };
            self.0.push(value.scope_key, &value.name, variable);
        } else {
            self.flush(state);
            super::apply(state, partition_id, record);
        }
    }

    #[inline]
    pub(crate) fn flush(&mut self, state: &mut State) {
        if let Some(scope_key) = self.0.scope() {
            state.invalidate_decoded(scope_key, None);
            state.variables.insert_batch(std::mem::take(&mut self.0));
        }
    }
}
