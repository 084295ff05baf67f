//! The cluster's feature level, as this node knows it (`docs/adr/0032-feature-levels.md`).
//!
//! The level only rises. The coordinator raises it, and every broker stores the highest level that it has received from
//! another broker. A node with a new data folder has no level yet, and assumes the latest until it receives one.

mod status;

use std::io;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use skep_broker_api::BrokerError;
use skep_env::Disk;
use skep_protocol::FeatureLevel;
use skep_storage::{DataDir, FolderLevel};

pub use status::{ConnectedNode, upgrade_status};

/// The feature levels that a node announces in its handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeatureLevels {
    /// The highest level that its release supports.
    pub supported: FeatureLevel,
    /// The highest level that its settings let the cluster rise to.
    pub allowed: FeatureLevel,
    /// The level of its cluster, if it knows one.
    pub(crate) current: Option<FeatureLevel>,
}

impl FeatureLevels {
    /// The levels of a release that predates feature levels.
    pub(crate) const LEGACY: Self = Self {
        supported: FeatureLevel::V1,
        allowed: FeatureLevel::V1,
        current: Some(FeatureLevel::V1),
    };
}

/// This node's copy of the level.
pub struct Features {
    /// The level's number; 0 while it is unknown.
    current: AtomicU8,
    allowed: FeatureLevel,
    /// `None` on a gateway. Weak, because the folder is locked for as long as it is referenced.
    folder: Option<(Arc<dyn Disk>, Weak<DataDir>)>,
    changing: Mutex<()>,
}

impl Features {
    /// The level of a standalone gateway, which learns it at every start.
    pub fn of_gateway() -> Arc<Self> {
        let (current, changing) = Default::default();
        Arc::new(Self { current, allowed: FeatureLevel::LATEST, folder: None, changing })
    }

    /// Reads the level of a broker's data folder.
    ///
    /// # Errors
    /// When this release does not support it, or the disk fails.
    pub fn open(
        disk: &Arc<dyn Disk>,
        dir: &Arc<DataDir>,
        allowed: FeatureLevel,
    ) -> Result<Arc<Self>, BrokerError> {
        let (path, latest) = (dir.path().display(), FeatureLevel::LATEST);
        let number = match dir.level() {
            FolderLevel::Pending => 0,
            FolderLevel::Level(number) if number <= latest.number() => number,
            FolderLevel::Level(number) => {
                return Err(BrokerError::internal(format!(
                    "the data folder {path} is at feature level {number}, this release supports levels up to \
                     {latest}; start the release that wrote it, or a newer one. Nothing was changed"
                )));
            }
        };
        let features = Self {
            current: AtomicU8::new(number),
            allowed,
            folder: Some((disk.clone(), Arc::downgrade(dir))),
            changing: Mutex::default(),
        };
        let failed = |error: io::Error| {
            BrokerError::internal(format!(
                "cannot use the data folder {path}: {error}; check the disk"
            ))
        };
        // A restored folder has partitions, and their data may be of any level.
        if number == 0 && allowed < latest && !dir.has_partitions(&**disk).map_err(failed)? {
            features.decide(allowed).map_err(failed)?;
        }
        features.warn_if_above_allowed();
        Ok(Arc::new(features))
    }

    /// The level of the cluster, if this node knows it.
    pub fn current(&self) -> Option<FeatureLevel> {
        FeatureLevel::from_number(self.current.load(Ordering::Acquire))
    }

    /// The level that this node works at.
    pub fn effective(&self) -> FeatureLevel {
        self.current().unwrap_or(FeatureLevel::LATEST)
    }

    /// What this node announces in its handshake.
    pub fn levels(&self) -> FeatureLevels {
        FeatureLevels {
            supported: FeatureLevel::LATEST,
            allowed: self.allowed,
            current: self.current(),
        }
    }

    /// Raises the level by this node's decision. It takes effect only once it is durable.
    pub fn decide(&self, level: FeatureLevel) -> io::Result<()> {
        let _changing = self.changing.lock();
        if self.current() < Some(level) {
            self.write(level)?;
            self.publish(level);
        }
        Ok(())
    }

    /// Adopts the level of another broker, and returns whether it is new. It takes effect even if the disk is full,
    /// because the others use it already; [`Features::store`] retries the write.
    pub(crate) fn learn(&self, level: FeatureLevel) -> bool {
        let is_new = || self.current() < Some(level) && level <= FeatureLevel::LATEST;
        if !is_new() {
            return false;
        }
        let _changing = self.changing.lock();
        if !is_new() {
            return false;
        }
        if let Err(error) = self.write(level) {
            tracing::warn!(%error, %level, "cannot store the feature level; retrying");
        }
        self.publish(level);
        true
    }

    /// Resets the level on a gateway that moves to another incarnation, whose level may be lower.
    pub(crate) fn forget(&self) {
        self.current.store(0, Ordering::Release);
    }

    /// Makes the known level durable, if it is not yet.
    pub fn store(&self) -> io::Result<()> {
        let _changing = self.changing.lock();
        self.current().map_or(Ok(()), |level| self.write(level))
    }

    fn write(&self, level: FeatureLevel) -> io::Result<()> {
        let Some((disk, dir)) = &self.folder else { return Ok(()) };
        let dir = dir.upgrade().ok_or_else(|| io::Error::other("the node has stopped"))?;
        dir.set_level(&**disk, level.number())
    }

    fn publish(&self, level: FeatureLevel) {
        let before = self.current.swap(level.number(), Ordering::AcqRel);
        assert!(before < level.number(), "the feature level goes from {before} to {level}");
        if before != 0 {
            tracing::info!(%level, "raised the feature level; a rollback is no longer possible");
        }
        self.warn_if_above_allowed();
    }

    fn warn_if_above_allowed(&self) {
        if let Some(level) = self.current().filter(|it| *it > self.allowed) {
            tracing::warn!(%level, "--max-feature-level has no effect: the cluster is above it already");
        }
    }
}
