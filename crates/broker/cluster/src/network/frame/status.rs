//! The status frame: a node's roles in its partitions.

use bytes::BufMut;
use skep_broker_api::{
    DistributionStatus, PartitionHealth, PartitionRole, PartitionStatus, Protection,
};
use skep_protocol::{FeatureLevel, PartitionId};

use crate::network::frame::wire::{FrameError, Reader, put_len, put_text};

/// The roles of a node at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeStatus {
    /// The random id of the sender's process.
    pub(crate) incarnation: u64,
    /// Increases with every status of that process, because frames may be reordered.
    pub(crate) sequence: u64,
    /// Its replicas, by partition.
    pub(crate) replicas: Vec<ReplicaState>,
    /// The feature level of the cluster, if the node knows it.
    pub(crate) level: Option<FeatureLevel>,
    /// The access control that the cluster has run with.
    pub(crate) protection: Protection,
}

/// One replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaState {
    /// The term that it leads; meaningless for followers.
    pub term: u64,
    /// Its role, health and committed position.
    pub status: PartitionStatus,
    /// The distributions that other partitions have not acknowledged; empty on followers.
    pub distributions: Vec<DistributionStatus>,
}

/// The minimum encoded size of a replica.
const REPLICA_BYTES_MIN: usize = 4 + 1 + 8 + 1 + 4 + 8 + 4;

/// The minimum encoded size of a pending distribution.
const DISTRIBUTION_BYTES_MIN: usize = 4 + 8 + 8 + 8 + 4 + 4 + 4 + 1;

impl NodeStatus {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u64_le(self.incarnation);
        out.put_u64_le(self.sequence);
        put_len(out, self.replicas.len());
        for replica in &self.replicas {
            out.put_u32_le(replica.status.id);
            out.put_u8(match replica.status.role {
                PartitionRole::Leader => 0,
                PartitionRole::Follower => 1,
                PartitionRole::Inactive => 2,
            });
            out.put_u64_le(replica.term);
            let (health, reason) = match &replica.status.health {
                PartitionHealth::Healthy => (0, ""),
                PartitionHealth::Unhealthy { reason } => (1, reason.as_str()),
                PartitionHealth::Dead { reason } => (2, reason.as_str()),
            };
            out.put_u8(health);
            put_text(out, reason);
            out.put_u64_le(replica.status.last_position);
            put_len(out, replica.distributions.len());
            for distribution in &replica.distributions {
                encode_distribution(distribution, out);
            }
        }
        if !self.protection.is_open() {
            out.put_slice(&[self.level.map_or(0, FeatureLevel::number), self.protection as u8]);
        } else if let Some(level) = self.level {
            out.put_u8(level.number());
        }
    }

    pub(super) fn decode(reader: &mut Reader) -> Result<Self, FrameError> {
        let incarnation = reader.u64()?;
        let sequence = reader.u64()?;
        let count = reader.count(REPLICA_BYTES_MIN)?;
        let mut replicas = Vec::with_capacity(count);
        for _ in 0..count {
            replicas.push(replica(reader)?);
        }
        let level = if reader.is_at_end() { None } else { FeatureLevel::from_number(reader.u8()?) };
        let protection =
            Protection::from_number(if reader.is_at_end() { 0 } else { reader.u8()? });
        Ok(Self { incarnation, sequence, replicas, level, protection })
    }
}

fn replica(reader: &mut Reader) -> Result<ReplicaState, FrameError> {
    let id: PartitionId = reader.u32()?;
    let role = match reader.u8()? {
        0 => PartitionRole::Leader,
        1 => PartitionRole::Follower,
        2 => PartitionRole::Inactive,
        other => return Err(FrameError::Unknown(format!("role {other}"))),
    };
    let term = reader.u64()?;
    let health = reader.u8()?;
    let reason = reader.text()?;
    let health = match health {
        0 => PartitionHealth::Healthy,
        1 => PartitionHealth::Unhealthy { reason },
        2 => PartitionHealth::Dead { reason },
        other => return Err(FrameError::Unknown(format!("health {other}"))),
    };
    let last_position = reader.u64()?;
    let count = reader.count(DISTRIBUTION_BYTES_MIN)?;
    let mut distributions = Vec::with_capacity(count);
    for _ in 0..count {
        distributions.push(distribution(id, reader)?);
    }
    let status = PartitionStatus { id, role, health, last_position };
    Ok(ReplicaState { term, status, distributions })
}

fn encode_distribution(distribution: &DistributionStatus, out: &mut Vec<u8>) {
    out.put_u32_le(distribution.receiver);
    out.put_u64_le(distribution.count);
    out.put_u64_le(distribution.oldest_key);
    out.put_u64_le(distribution.oldest_since_ms.cast_unsigned());
    out.put_u32_le(distribution.attempts);
    put_text(out, &distribution.value_type);
    put_text(out, &distribution.intent);
    out.put_u8(u8::from(distribution.away));
}

fn distribution(
    partition: PartitionId,
    reader: &mut Reader,
) -> Result<DistributionStatus, FrameError> {
    Ok(DistributionStatus {
        partition,
        receiver: reader.u32()?,
        count: reader.u64()?,
        oldest_key: reader.u64()?,
        oldest_since_ms: reader.u64()?.cast_signed(),
        attempts: reader.u32()?,
        value_type: reader.text()?,
        intent: reader.text()?,
        away: reader.bool()?,
    })
}
