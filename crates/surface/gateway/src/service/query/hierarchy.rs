//! The call hierarchy of a process instance, and the sequence flows that it has taken.

use skep_view::Group;

use super::statistics::reports::{CALL_HIERARCHY, SEQUENCE_FLOWS};
use super::{DELETED_WITH_HISTORY, not_found};
use crate::error::GatewayError;
use crate::json::Json;
use crate::service::Scope;

impl Scope {
    /// The JSON of an instance and its ancestors, root first.
    pub(crate) async fn call_hierarchy(&self, key: i64) -> Result<Vec<String>, GatewayError> {
        let mut groups = self.aggregate_instance(&CALL_HIERARCHY, key).await?;
        if groups.is_empty() {
            return Err(not_found("a process instance", key, DELETED_WITH_HISTORY));
        }
        groups.sort_by_key(|group| group.number(0));
        Ok(groups.iter().map(|group| CALL_HIERARCHY.json(group).end()).collect())
    }

    /// The JSON of each sequence flow that an instance has taken.
    pub(crate) async fn sequence_flows(&self, key: i64) -> Result<Vec<String>, GatewayError> {
        let groups = self.aggregate_instance(&SEQUENCE_FLOWS, key).await?;
        let flows = groups.iter().flat_map(|instance| {
            let taken = instance.text(1).split(' ').filter(|flow| !flow.is_empty());
            taken.map(|id| flow(instance, id).end())
        });
        Ok(flows.collect())
    }
}

fn flow(instance: &Group, id: &str) -> Json {
    let mut json = Json::object();
    json.string("sequenceFlowId", &format!("{}_{id}", instance.number(0)));
    json.key("processInstanceKey", instance.number(0).cast_unsigned());
    json.key_or_null("rootProcessInstanceKey", instance.number(2).cast_unsigned());
    json.key("processDefinitionKey", instance.number(3).cast_unsigned());
    json.string("processDefinitionId", instance.text(4));
    json.string("elementId", id);
    json.tenant(instance.text(5));
    json
}
