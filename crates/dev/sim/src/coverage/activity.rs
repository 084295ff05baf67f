//! The operations and faults whose overlaps are counted.

use std::fmt;

use serde::{Serialize, Serializer};

use crate::fault::Fault;
use crate::probe::Probe;

macro_rules! activities {
    ($($variant:ident = $name:literal,)*) => {
        /// An operation of the cluster, or a class of faults.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Activity {
            $(#[doc = $name] $variant,)*
        }

        impl Activity {
            const ALL: &[Self] = &[$(Self::$variant,)*];

            fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

activities! {
    Checkpoint = "checkpoint",
    MembershipEntry = "membership entry",
    SnapshotInstall = "snapshot install",
    BackupCut = "backup cut",
    LeaderTransfer = "leader transfer",
    Kill = "kill",
    PowerLoss = "power loss",
    Pause = "pause",
    RollingRestart = "rolling restart",
    NetworkPartition = "network partition",
    LossyNetwork = "lossy network",
    SlowLink = "slow link",
    ConnectionReset = "connection reset",
    SlowDisk = "slow disk",
    FullDisk = "full disk",
    DiskError = "disk error",
    DataLoss = "data loss",
    ClockSkew = "clock skew",
    ExportOutage = "export outage",
}

impl Activity {
    /// The operation that a probe reports.
    pub(super) fn of_probe(probe: Probe) -> Option<Self> {
        match probe {
            Probe::CheckpointStored => Some(Self::Checkpoint),
            Probe::MembershipCommitted => Some(Self::MembershipEntry),
            Probe::SnapshotInstalled => Some(Self::SnapshotInstall),
            Probe::BackupCut => Some(Self::BackupCut),
            Probe::Handover => Some(Self::LeaderTransfer),
            _ => None,
        }
    }

    /// The class of a fault. Crashes count when the node dies, and operations at their probe.
    pub(super) fn of_fault(fault: &Fault) -> Option<Self> {
        Some(match fault {
            Fault::Pause { .. } => Self::Pause,
            Fault::RollingRestart => Self::RollingRestart,
            Fault::CutOneWay { .. }
            | Fault::Cut { .. }
            | Fault::Isolate { .. }
            | Fault::CutLeaders { .. } => Self::NetworkPartition,
            Fault::BadNetwork { .. } => Self::LossyNetwork,
            Fault::SlowLink { .. } => Self::SlowLink,
            Fault::Reset { .. } => Self::ConnectionReset,
            Fault::SlowDisk { .. } => Self::SlowDisk,
            Fault::FullDisk { .. } => Self::FullDisk,
            Fault::FailDisk { .. } | Fault::FailView { .. } => Self::DiskError,
            Fault::FlipBit { .. }
            | Fault::Wipe { .. }
            | Fault::Rollback { .. }
            | Fault::ForgetVolume { .. }
            | Fault::DamageView { .. } => Self::DataLoss,
            Fault::ClockJump { .. } | Fault::ClockDrift { .. } => Self::ClockSkew,
            Fault::ExportOutage => Self::ExportOutage,
            Fault::Kill { .. }
            | Fault::PowerLoss { .. }
            | Fault::Blackout
            | Fault::CrashAtStep { .. }
            | Fault::CrashAtProbe { .. }
            | Fault::Replace { .. }
            | Fault::RemoveBroker { .. }
            | Fault::AddPartitions { .. }
            | Fault::AddCopies { .. }
            | Fault::RemoveCopies { .. }
            | Fault::ForgetExporter { .. }
            | Fault::UnmountShare { .. }
            | Fault::ForgetVolumes { .. }
            | Fault::ConfuseVolumes { .. }
            | Fault::Clone { .. }
            | Fault::Backup
            | Fault::Rebalance => return None,
        })
    }
}

/// Two different activities, in the order of their declaration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pair(pub Activity, pub Activity);

impl Pair {
    /// Every pair.
    pub fn all() -> impl Iterator<Item = Self> {
        Self::among(Activity::ALL)
    }

    /// The pairs of these sorted activities.
    pub(super) fn among(activities: &[Activity]) -> impl Iterator<Item = Self> {
        activities
            .iter()
            .enumerate()
            .flat_map(|(at, one)| activities.iter().skip(at + 1).map(|other| Self(*one, *other)))
    }
}

impl fmt::Display for Pair {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} + {}", self.0.name(), self.1.name())
    }
}

impl Serialize for Pair {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
