//! The call hierarchy of a process instance, and the sequence flows that it has taken.

use skep_rest_model::instances::{CallHierarchyEntry, SequenceFlow};
use skep_view::Group;

use super::statistics::reports::{CALL_HIERARCHY, SEQUENCE_FLOWS};
use super::{DELETED_WITH_HISTORY, not_found};
use crate::error::Result;
use crate::json::{optional_key, tenant};
use crate::service::Scope;

impl Scope {
    /// An instance and its ancestors, root first.
    pub(crate) async fn call_hierarchy(&self, key: i64) -> Result<Vec<CallHierarchyEntry>> {
        let mut groups = self.aggregate_instance(&CALL_HIERARCHY, key).await?;
        if groups.is_empty() {
            return Err(not_found("a process instance", key, DELETED_WITH_HISTORY));
        }
        groups.sort_by_key(|group| group.number(0));
        let entries = groups.iter().map(|group| CallHierarchyEntry {
            process_instance_key: group.number(1).cast_unsigned().into(),
            process_definition_key: group.number(2).cast_unsigned().into(),
            process_definition_name: group.text(3).to_owned(),
        });
        Ok(entries.collect())
    }

    /// Each sequence flow that an instance has taken.
    pub(crate) async fn sequence_flows(&self, key: i64) -> Result<Vec<SequenceFlow>> {
        let groups = self.aggregate_instance(&SEQUENCE_FLOWS, key).await?;
        let flows = groups.iter().flat_map(|instance| {
            let taken = instance.text(1).split(' ').filter(|flow| !flow.is_empty());
            taken.map(|id| flow(instance, id))
        });
        Ok(flows.collect())
    }
}

fn flow(instance: &Group, id: &str) -> SequenceFlow {
    SequenceFlow {
        sequence_flow_id: format!("{}_{id}", instance.number(0)),
        process_instance_key: instance.number(0).cast_unsigned().into(),
        root_process_instance_key: optional_key(instance.number(2).cast_unsigned()),
        process_definition_key: instance.number(3).cast_unsigned().into(),
        process_definition_id: instance.text(4).to_owned(),
        element_id: id.to_owned(),
        tenant_id: tenant(instance.text(5)),
    }
}
