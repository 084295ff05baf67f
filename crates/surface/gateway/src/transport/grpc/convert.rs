//! Conversions between protobuf messages and records.

use skep_broker_api::{BrokerStatus, PartitionHealth, PartitionRole, PartitionStatus, Topology};
use skep_protocol::{DEFAULT_TENANT, Key, NO_KEY, ProcessInstanceCreationRecord};
use skep_transcode as transcode;

use crate::error::{GatewayError, Result};
use crate::proto;
use crate::proto::process_instance_creation_runtime_instruction::Instruction;
use crate::service::{Address, validate};
use crate::version::COMPATIBLE_VERSION;

/// A key as clients see it: -1 for none.
pub(super) fn key_out(key: Key) -> i64 {
    if key == NO_KEY { -1 } else { key.cast_signed() }
}

/// The tenant id in a response.
pub(super) fn tenant_out(tenant_id: String) -> String {
    if tenant_id.is_empty() { DEFAULT_TENANT.to_owned() } else { tenant_id }
}

pub(super) fn business_id_out(business_id: String) -> Option<String> {
    if business_id.is_empty() { None } else { Some(business_id) }
}

/// A version as the protocol's int32.
pub(super) fn version_out(version: u32) -> i32 {
    i32::try_from(version).unwrap_or(i32::MAX)
}

pub(super) fn creation(
    request: proto::CreateProcessInstanceRequest,
    fetch_variables: Vec<String>,
) -> Result<(u64, ProcessInstanceCreationRecord)> {
    validate::business_id(request.business_id.as_deref())?;
    let starts = request.start_instructions.into_iter();
    let ends = request.runtime_instructions.into_iter();
    let end = |it: proto::ProcessInstanceCreationRuntimeInstruction| match it.instruction {
        Some(Instruction::Terminate(end)) => Ok(end.after_element_id),
        None => Err(GatewayError::invalid(
            "Expected a runtime instruction that terminates after an element, but found another one",
        )),
    };
    let record = ProcessInstanceCreationRecord {
        variables: validate::document("variables", &request.variables)?,
        bpmn_process_id: request.bpmn_process_id,
        version: request.version,
        process_definition_key: validate::key(request.process_definition_key),
        fetch_variables,
        start_element_ids: starts.map(|start| start.element_id).collect(),
        terminate_after_element_ids: ends.map(end).collect::<Result<_, _>>()?,
        tags: request.tags,
        business_id: request.business_id.unwrap_or_default(),
        ..ProcessInstanceCreationRecord::default()
    };
    Ok((request.operation_reference.unwrap_or(0), record))
}

/// A stored document as JSON text. A corrupt one is an internal error.
pub(super) fn document_out(bytes: &[u8]) -> Result<String> {
    transcode::msgpack_to_json(bytes).map_err(GatewayError::internal)
}

pub(super) fn topology(topology: &Topology, address: &Address) -> proto::TopologyResponse {
    proto::TopologyResponse {
        brokers: topology.brokers.iter().map(|broker| broker_info(broker, address)).collect(),
        cluster_size: version_out(topology.cluster_size),
        partitions_count: version_out(topology.partition_count),
        replication_factor: version_out(topology.replication_factor),
        gateway_version: COMPATIBLE_VERSION.to_owned(),
        cluster_id: topology.cluster_id.clone(),
    }
}

fn broker_info(broker: &BrokerStatus, mine: &Address) -> proto::BrokerInfo {
    use proto::{PartitionBrokerHealth, PartitionBrokerRole};
    let partition = |partition: &PartitionStatus| proto::Partition {
        partition_id: version_out(partition.id),
        role: match partition.role {
            PartitionRole::Leader => PartitionBrokerRole::Leader,
            PartitionRole::Follower => PartitionBrokerRole::Follower,
            PartitionRole::Inactive => PartitionBrokerRole::Inactive,
        } as i32,
        health: match partition.health {
            PartitionHealth::Healthy => PartitionBrokerHealth::Healthy,
            PartitionHealth::Unhealthy { .. } => PartitionBrokerHealth::Unhealthy,
            PartitionHealth::Dead { .. } => PartitionBrokerHealth::Dead,
        } as i32,
    };
    let address = Address::of_broker(broker, mine);
    proto::BrokerInfo {
        node_id: version_out(broker.node_id),
        host: address.host,
        port: i32::from(address.port),
        partitions: broker.partitions.iter().map(partition).collect(),
        version: COMPATIBLE_VERSION.to_owned(),
        broker_id: broker.node_id.to_string(),
        ..proto::BrokerInfo::default()
    }
}
