//! Sends a dead-letter request to the leaders of all partitions, and merges their responses.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_broker_api::{ManageResult, Refusal};
use skep_feed::{DeadLetterAction, DeadLetterRequest};
use skep_protocol::PartitionId;

use crate::node::NodeState;
use crate::node::exporting::{RESPONSE_TIMEOUT, unknown_exporter};
use crate::rpc::{NodeRequest, call_all};

/// The response of one partition's leader.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Served {
    partition_id: PartitionId,
    count: u64,
    items: Vec<Value>,
}

impl NodeState {
    /// Serves a request on the partitions that this node leads.
    pub(crate) fn dead_letters_here(&self, request: &DeadLetterRequest) -> Vec<Served> {
        let readers = self.replicas.lock().as_ref().map(|it| it.parts.config.readers.clone());
        let served = readers.into_iter().flatten().find_map(|reader| reader.dead_letters(request));
        served.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
    }

    /// Serves a request on all of the cluster's partitions.
    pub(crate) async fn dead_letters(
        &self,
        request: &DeadLetterRequest,
        partition_count: u32,
    ) -> ManageResult {
        if let Some(partition) = request.partition.filter(|it| !(1..=partition_count).contains(it))
        {
            return Err(Refusal::not_found(format!(
                "there is no partition {partition}; the cluster has 1 to {partition_count}"
            )));
        }
        let mut served = self.dead_letters_here(request);
        let forwarded = NodeRequest::DeadLetters(request.clone());
        let others =
            call_all::<Vec<Served>>(self.cluster.as_deref(), &forwarded, RESPONSE_TIMEOUT).await;
        served.extend(others.into_iter().flat_map(|(_, served)| served));
        if served.is_empty() {
            let exporters = self.exporters().await;
            if !exporters.contains_key(&request.exporter) {
                return Err(unknown_exporter(&request.exporter, &exporters));
            }
        }
        merge(request, served, partition_count)
    }
}

/// Merges the responses, and lists the partitions without one, so that they do not seem to have no dead letters.
fn merge(request: &DeadLetterRequest, served: Vec<Served>, partition_count: u32) -> ManageResult {
    let served: BTreeMap<_, _> = served.into_iter().map(|it| (it.partition_id, it)).collect();
    if served.is_empty() {
        return Err(Refusal::unavailable(
            "no partition leader responded: an election is in progress, or the leaders run a \
             release without dead letters; check `skep status`, and try again",
        ));
    }
    let wanted = request.partition.map_or(1..=partition_count, |it| it..=it);
    let unavailable: Vec<_> = wanted.filter(|partition| !served.contains_key(partition)).collect();
    let count: u64 = served.values().map(|it| it.count).sum();
    if let Some(position) = request.position.filter(|_| count == 0) {
        return Err(Refusal::not_found(format!(
            "exporter {} has no dead letter at position {position} of that partition",
            request.exporter
        )));
    }
    let mut response = json!({
        "exporterId": request.exporter,
        "count": count,
        "unavailablePartitions": unavailable,
    });
    if let DeadLetterAction::List { limit, .. } = request.action {
        response["items"] = served.into_values().flat_map(|it| it.items).take(limit).collect();
    }
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_broker_api::RefusalKind;

    #[test]
    fn a_partition_without_a_response_is_named() {
        let action = DeadLetterAction::List { after: 0, limit: 3 };
        let request =
            DeadLetterRequest { exporter: "a".to_owned(), partition: None, position: None, action };
        let of = |id| Served { partition_id: id, count: 2, items: vec![json!(id); 2] };
        let expected = json!({"exporterId": "a", "count": 4, "unavailablePartitions": [2], "items": [1, 1, 3]});
        assert_eq!(merge(&request, vec![of(3), of(1)], 3), Ok(expected));
        assert_eq!(merge(&request, Vec::new(), 3).unwrap_err().kind, RefusalKind::Unavailable);
    }
}
