//! The state and the leader's memory of one partition, which a command borrows.

use std::sync::Arc;

use skep_protocol::{Command, FeatureLevel, PartitionId};

use super::outcome::RequestId;
use super::receivers::Receivers;
use super::waiting::Waiting;
use crate::limits::{MODEL_CACHE_BYTES, RunawayLimits};
use crate::model::definitions::Definitions;
use crate::state::{Backing, BackingError, State};

/// The partition that decides about deployments, identity data, job limits, scaling and purges, and that runs timer
/// start events.
pub(crate) const DEPLOYMENT_PARTITION: PartitionId = 1;

/// An engine's partition, and the cluster's initial partition count.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// This partition.
    pub partition_id: PartitionId,
    /// How many partitions the cluster began with, the same for ever: correlation keys are spread
    /// over them. More may be added by SCALE, which is state ([`crate::Engine::partition_count`]).
    pub partitions: u32,
}

/// Everything that outlives a command.
pub(crate) struct Partition {
    pub(crate) settings: Settings,
    /// Boxed: its tables take tens of kilobytes, which every future that holds an engine would copy on the stack.
    pub(crate) state: Box<State>,
    pub(crate) definitions: Definitions,
    pub(crate) waiting: Waiting,
    pub(crate) receivers: Receivers,
    pub(crate) limits: RunawayLimits,
    pub(crate) feature_level: FeatureLevel,
    pub(crate) business_id_uniqueness: Option<bool>,
    pub(crate) key_floor: u64,
}

impl Partition {
    pub(crate) fn new(
        settings: Settings,
        backing: &Arc<dyn Backing>,
    ) -> Result<Self, BackingError> {
        Ok(Self {
            settings,
            state: Box::new(State::new(backing)?),
            definitions: Definitions::new(MODEL_CACHE_BYTES),
            waiting: Waiting::default(),
            receivers: Receivers::default(),
            limits: RunawayLimits::default(),
            feature_level: FeatureLevel::LATEST,
            business_id_uniqueness: None,
            key_floor: 0,
        })
    }
}

/// A command, with the request that awaits its response and the time of its processing.
#[derive(Clone, Copy)]
pub(crate) struct Input<'a> {
    pub(crate) command: &'a Command,
    pub(crate) request: Option<RequestId>,
    pub(crate) now_ms: i64,
}
