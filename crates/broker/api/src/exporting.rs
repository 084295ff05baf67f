//! The desired state of exporters: part of the cluster configuration, or a file on a standalone broker.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_protocol::PartitionId;

/// The desired state of one exporter, on all brokers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredExporterState {
    /// It exports nothing, and no log is retained for it.
    pub disabled: bool,
    /// It is paused, and the log is retained.
    pub paused: bool,
    /// It is paused until this time, in epoch milliseconds.
    pub paused_until_ms: Option<i64>,
    /// Records up to these positions are skipped.
    pub skip_to: BTreeMap<PartitionId, u64>,
    /// The number of resets, each of which exports the retained log again.
    pub resets: u64,
}

/// A change of an exporter's desired state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ExporterChange {
    /// Export, starting with the next record.
    Enable,
    /// Export nothing.
    Disable,
    /// Pause.
    Pause {
        /// The end of the pause, in epoch milliseconds; `None` pauses until it is resumed.
        until_ms: Option<i64>,
    },
    /// Resume after a pause.
    Resume,
    /// Skip the records up to these positions; without any, skip those that are failing now.
    Skip {
        /// The positions.
        to: BTreeMap<PartitionId, u64>,
    },
    /// Export the retained log again.
    Reset,
}

impl DesiredExporterState {
    /// The desired state after a change.
    #[must_use]
    pub fn after(&self, change: &ExporterChange) -> Self {
        let mut desired = self.clone();
        match change {
            ExporterChange::Enable => desired.disabled = false,
            ExporterChange::Disable => desired.disabled = true,
            ExporterChange::Pause { until_ms } => {
                (desired.paused, desired.paused_until_ms) = (until_ms.is_none(), *until_ms);
            }
            ExporterChange::Resume => (desired.paused, desired.paused_until_ms) = (false, None),
            ExporterChange::Skip { to } => {
                for (partition, position) in to {
                    let known = desired.skip_to.entry(*partition).or_default();
                    *known = (*known).max(*position);
                }
            }
            ExporterChange::Reset => desired.resets += 1,
        }
        desired
    }
}

/// The desired state of all exporters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Exporting {
    /// The state that applies to all of them.
    pub state: ExportingState,
    /// The state of single exporters, by name.
    pub exporters: BTreeMap<String, DesiredExporterState>,
}

/// The cluster-wide exporting state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ExportingState {
    /// They export.
    #[default]
    Exporting,
    /// They export, but positions are not acknowledged: the log keeps what they export.
    SoftPaused,
    /// They are paused.
    Paused,
}

impl ExportingState {
    /// Its name in responses.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Exporting => "EXPORTING",
            Self::SoftPaused => "SOFT_PAUSED",
            Self::Paused => "PAUSED",
        }
    }
}

/// An exporter's desired state, as the management API shows it.
pub fn exporter_state_json(desired: Option<&DesiredExporterState>) -> Value {
    let desired = desired.cloned().unwrap_or_default();
    json!({
        "status": if desired.disabled { "DISABLED" } else { "ENABLED" },
        "paused": desired.paused,
        "pausedUntil": desired.paused_until_ms,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wishes_add_up() {
        let desired = |changes: &[ExporterChange]| {
            changes
                .iter()
                .fold(DesiredExporterState::default(), |desired, change| desired.after(change))
        };
        let skip = |position| ExporterChange::Skip { to: [(1, position)].into() };
        assert_eq!(desired(&[skip(7), skip(5)]).skip_to, [(1, 7)].into());
        let pause = ExporterChange::Pause { until_ms: Some(9) };
        assert_eq!(desired(std::slice::from_ref(&pause)).paused_until_ms, Some(9));
        assert_eq!(desired(&[pause, ExporterChange::Resume]), DesiredExporterState::default());
        let disabled = desired(&[ExporterChange::Disable, ExporterChange::Reset]);
        assert!(disabled.disabled && disabled.resets == 1);
        assert!(!disabled.after(&ExporterChange::Enable).disabled);
    }
}
