//! CLUSTER_VARIABLE events.

use skep_protocol::{ClusterVariableIntent as Intent, ClusterVariableRecord};

use crate::state::State;

pub(super) fn apply(state: &mut State, intent: Intent, value: &ClusterVariableRecord) {
    match intent {
        Intent::Created | Intent::Updated => state.put_cluster_variable(value),
        Intent::Deleted => state.remove_cluster_variable(value),
        Intent::Create | Intent::Update | Intent::Delete => {}
    }
}
