//! The handshake frames.

use std::time::Duration;

use bytes::BufMut;
use skep_broker_api::{NodeName, Protection, Zone};
use skep_protocol::FeatureLevel;

use crate::features::FeatureLevels;
use crate::incarnation::Claim;
use crate::network::frame::wire::{FrameError, Reader, put_text};
use crate::progress::Histories;

/// The current protocol version.
pub(crate) const PROTOCOL_VERSION: u16 = 4;

/// The first protocol version with leases on job streams.
pub(crate) const PROTOCOL_VERSION_OF_LEASES: u16 = 2;

/// The first protocol version in which commands and streams can be restricted by rights and tenants.
pub(crate) const PROTOCOL_VERSION_OF_RIGHTS: u16 = 3;

/// The first protocol version with feature levels in the hello.
const PROTOCOL_VERSION_OF_LEVELS: u16 = 4;

/// The oldest supported protocol version.
pub(crate) const PROTOCOL_VERSION_MIN: u16 = 1;

/// What a connection is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionPurpose {
    /// A lasting link.
    Link,
    /// Only a handshake, to learn whether the peer rejects this node and to make it dial back.
    Introduction,
}

/// The first frame of each side.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hello {
    pub(crate) protocol: u16,
    pub(crate) protocol_min: u16,
    /// The version of Skep, for display.
    pub version: String,
    pub(crate) cluster_id: String,
    /// The sender.
    pub name: NodeName,
    /// A random id of the node's process; not the cluster's incarnation, which is in `claim`.
    pub(crate) incarnation: u64,
    pub(crate) purpose: ConnectionPurpose,
    /// The address at which a broker is dialled; empty for gateways.
    pub address: String,
    /// Where clients reach this node.
    pub client_address: String,
    /// The zone of a broker. Earlier releases do not send it, and skip it.
    pub(crate) zone: Option<Zone>,
    /// Version of the cluster configuration that the node has; 0: none yet.
    pub config_version: u64,
    pub(crate) partition_count: u32,
    pub(crate) replication_factor: u32,
    /// A hash of the broker ids in that configuration.
    pub(crate) members: u64,
    /// The feature levels that it supports and uses.
    pub levels: FeatureLevels,
    /// The node that the dialling side wants to reach. Earlier releases do not send it.
    pub(crate) destination: Option<Destination>,
    /// Its cluster's incarnation. Earlier releases do not send it, and skip it.
    pub claim: Option<Box<Claim>>,
    /// The access control that its cluster has run with. Earlier releases do not send it, and skip it.
    pub(crate) protection: Protection,
    /// How far it has seen the brokers' data folders come. Earlier releases do not send it, and skip it.
    pub(crate) progress: Histories,
    /// A broker's heartbeat timeout of links, which gateways adopt. Earlier releases do not send it, and skip it.
    pub(crate) link_silence: Option<Duration>,
}

/// The address that a node has dialled, before name resolution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Destination {
    pub(crate) address: String,
    /// The broker that it expects there; none for a contact point.
    pub(crate) node: Option<u32>,
}

impl Destination {
    /// The tag of this optional field at the end of a hello.
    const TAG: u8 = b'D';

    fn encode(&self, out: &mut Vec<u8>) {
        out.put_u8(Self::TAG);
        put_text(out, &self.address);
        out.put_u64_le(self.node.map_or(u64::MAX, u64::from));
    }

    fn decode(reader: &mut Reader) -> Result<Option<Self>, FrameError> {
        if reader.0.first() != Some(&Self::TAG) {
            return Ok(None);
        }
        reader.u8()?;
        Ok(Some(Self { address: reader.text()?, node: u32::try_from(reader.u64()?).ok() }))
    }
}

impl Hello {
    /// Its claim, or the one that its release implies.
    pub fn claim(&self) -> Claim {
        self.claim.as_deref().cloned().unwrap_or_else(Claim::legacy)
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u16_le(self.protocol);
        out.put_u16_le(self.protocol_min);
        put_text(out, &self.version);
        put_text(out, &self.cluster_id);
        match self.name {
            NodeName::Broker(id) => {
                out.put_u8(0);
                out.put_u64_le(u64::from(id));
            }
            NodeName::Gateway(life) => {
                out.put_u8(1);
                out.put_u64_le(life);
            }
        }
        out.put_u64_le(self.incarnation);
        out.put_u8(u8::from(self.purpose == ConnectionPurpose::Introduction));
        put_text(out, &self.address);
        put_text(out, &self.client_address);
        out.put_u64_le(self.config_version);
        out.put_u32_le(self.partition_count);
        out.put_u32_le(self.replication_factor);
        out.put_u64_le(self.members);
        let FeatureLevels { supported, allowed, current } = self.levels;
        out.put_slice(&[
            supported.number(),
            allowed.number(),
            current.map_or(0, FeatureLevel::number),
        ]);
        if let Some(destination) = &self.destination {
            destination.encode(out);
        }
        if let Some(zone) = &self.zone {
            out.put_u8(ZONE_TAG);
            put_text(out, zone.as_str());
        }
        if let Some(claim) = &self.claim {
            out.put_u8(CLAIM_TAG);
            put_text(out, &serde_json::to_string(claim).unwrap_or_default());
        }
        if !self.protection.is_open() {
            out.put_slice(&[PROTECTION_TAG, self.protection as u8]);
        }
        if !self.progress.is_empty() {
            out.put_u8(PROGRESS_TAG);
            put_text(out, &serde_json::to_string(&self.progress).unwrap_or_default());
        }
        if let Some(silence) = self.link_silence {
            out.put_u8(SILENCE_TAG);
            out.put_u32_le(u32::try_from(silence.as_millis()).unwrap_or(u32::MAX));
        }
    }

    /// Ignores trailing fields, which later versions may add.
    pub(super) fn decode(reader: &mut Reader) -> Result<Self, FrameError> {
        let protocol = reader.u16()?;
        let protocol_min = reader.u16()?;
        let version = reader.text()?;
        let cluster_id = reader.text()?;
        let kind = reader.u8()?;
        let number = reader.u64()?;
        let name = match kind {
            0 => NodeName::Broker(
                u32::try_from(number)
                    .map_err(|_| FrameError::Malformed("a node id is too large"))?,
            ),
            1 => NodeName::Gateway(number),
            other => return Err(FrameError::Unknown(format!("node kind {other}"))),
        };
        let hello = Self {
            protocol,
            protocol_min,
            version,
            cluster_id,
            name,
            incarnation: reader.u64()?,
            purpose: if reader.bool()? {
                ConnectionPurpose::Introduction
            } else {
                ConnectionPurpose::Link
            },
            address: reader.text()?,
            client_address: reader.text()?,
            config_version: reader.u64()?,
            partition_count: reader.u32()?,
            replication_factor: reader.u32()?,
            members: reader.u64()?,
            levels: if protocol < PROTOCOL_VERSION_OF_LEVELS {
                FeatureLevels::LEGACY
            } else {
                levels(reader)?
            },
            destination: Destination::decode(reader)?,
            zone: zone(reader)?,
            claim: claim(reader)?,
            protection: protection(reader)?,
            progress: progress(reader)?,
            link_silence: link_silence(reader)?,
        };
        reader.rest();
        Ok(hello)
    }
}

fn levels(reader: &mut Reader) -> Result<FeatureLevels, FrameError> {
    let level = |number| {
        FeatureLevel::from_number(number).ok_or(FrameError::Malformed("a feature level is 0"))
    };
    Ok(FeatureLevels {
        supported: level(reader.u8()?)?,
        allowed: level(reader.u8()?)?,
        current: FeatureLevel::from_number(reader.u8()?),
    })
}

/// The tag of the optional zone.
const ZONE_TAG: u8 = b'Z';

fn zone(reader: &mut Reader) -> Result<Option<Zone>, FrameError> {
    if reader.0.first() != Some(&ZONE_TAG) {
        return Ok(None);
    }
    reader.u8()?;
    reader.text()?.parse().map(Some).map_err(|_| FrameError::Malformed("an invalid zone name"))
}

/// The tag of the optional claim, which is JSON.
const CLAIM_TAG: u8 = b'I';

fn claim(reader: &mut Reader) -> Result<Option<Box<Claim>>, FrameError> {
    if reader.0.first() != Some(&CLAIM_TAG) {
        return Ok(None);
    }
    reader.u8()?;
    serde_json::from_str(&reader.text()?)
        .map_err(|_| FrameError::Malformed("an invalid incarnation"))
}

/// The tag of the optional protection.
const PROTECTION_TAG: u8 = b'P';

fn protection(reader: &mut Reader) -> Result<Protection, FrameError> {
    if reader.0.first() != Some(&PROTECTION_TAG) {
        return Ok(Protection::Open);
    }
    reader.u8()?;
    reader.u8().map(Protection::from_number)
}

/// The tag of the optional histories of data folders, which are JSON.
const PROGRESS_TAG: u8 = b'H';

fn progress(reader: &mut Reader) -> Result<Histories, FrameError> {
    if reader.0.first() != Some(&PROGRESS_TAG) {
        return Ok(Histories::new());
    }
    reader.u8()?;
    serde_json::from_str(&reader.text()?)
        .map_err(|_| FrameError::Malformed("an invalid folder history"))
}

/// The tag of the optional heartbeat timeout, in milliseconds.
const SILENCE_TAG: u8 = b'T';

fn link_silence(reader: &mut Reader) -> Result<Option<Duration>, FrameError> {
    if reader.0.first() != Some(&SILENCE_TAG) {
        return Ok(None);
    }
    reader.u8()?;
    Ok(Some(Duration::from_millis(reader.u32()?.into())))
}

/// The rejection of a handshake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HandshakeRejection {
    /// A retry cannot succeed: an operator has to act.
    pub(crate) fatal: bool,
    /// The cause and the remedy.
    pub(crate) reason: String,
}

impl HandshakeRejection {
    pub(crate) fn fatal(reason: impl Into<String>) -> Self {
        Self { fatal: true, reason: reason.into() }
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u8(u8::from(self.fatal));
        put_text(out, &self.reason);
    }

    pub(super) fn decode(reader: &mut Reader) -> Result<Self, FrameError> {
        Ok(Self { fatal: reader.bool()?, reason: reader.text()? })
    }
}
