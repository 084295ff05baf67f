//! The desired state of exporters: part of the cluster configuration, or a file on a standalone broker.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_protocol::PartitionId;

/// What one exporter shall do, on all brokers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredExporterState {
    /// It exports nothing, and no log is kept for it.
    pub disabled: bool,
    /// It stands still, and the log is kept.
    pub paused: bool,
    /// It stands still until this time, epoch milliseconds.
    pub paused_until_ms: Option<i64>,
    /// Records up to these positions are left out.
    pub skip_to: BTreeMap<PartitionId, u64>,
    /// How often it was told to export again what the log holds.
    pub resets: u64,
}

/// Something else that an exporter shall do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ExporterChange {
    /// Export, from what comes next.
    Enable,
    /// Export nothing.
    Disable,
    /// Stand still.
    Pause {
        /// Until then, epoch milliseconds; without it until it is resumed.
        until_ms: Option<i64>,
    },
    /// Go on after a pause.
    Resume,
    /// Leave out records up to these positions; without any, those that cannot be sent now.
    Skip {
        /// The positions.
        to: BTreeMap<PartitionId, u64>,
    },
    /// Export again what the log still holds.
    Reset,
}

impl DesiredExporterState {
    /// The wish after a change.
    #[must_use]
    pub fn after(&self, change: &ExporterChange) -> Self {
        let mut wish = self.clone();
        match change {
            ExporterChange::Enable => wish.disabled = false,
            ExporterChange::Disable => wish.disabled = true,
            ExporterChange::Pause { until_ms } => {
                (wish.paused, wish.paused_until_ms) = (until_ms.is_none(), *until_ms);
            }
            ExporterChange::Resume => (wish.paused, wish.paused_until_ms) = (false, None),
            ExporterChange::Skip { to } => {
                for (partition, position) in to {
                    let known = wish.skip_to.entry(*partition).or_default();
                    *known = (*known).max(*position);
                }
            }
            ExporterChange::Reset => wish.resets += 1,
        }
        wish
    }
}

/// What all exporters shall do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Exporting {
    /// What holds for all of them.
    pub state: ExportingState,
    /// What holds for one, by its name.
    pub exporters: BTreeMap<String, DesiredExporterState>,
}

/// What exporters do, cluster wide.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ExportingState {
    /// They export.
    #[default]
    Exporting,
    /// They export, but positions are not acknowledged: the log keeps what they export.
    SoftPaused,
    /// They stand still.
    Paused,
}

impl ExportingState {
    /// The name in answers.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Exporting => "EXPORTING",
            Self::SoftPaused => "SOFT_PAUSED",
            Self::Paused => "PAUSED",
        }
    }
}

/// What operators want of an exporter, for them.
pub fn exporter_state_json(wish: Option<&DesiredExporterState>) -> Value {
    let wish = wish.cloned().unwrap_or_default();
    json!({
        "status": if wish.disabled { "DISABLED" } else { "ENABLED" },
        "paused": wish.paused,
        "pausedUntil": wish.paused_until_ms,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wishes_add_up() {
        let wish = |changes: &[ExporterChange]| {
            changes.iter().fold(DesiredExporterState::default(), |wish, change| wish.after(change))
        };
        let skip = |position| ExporterChange::Skip { to: [(1, position)].into() };
        assert_eq!(wish(&[skip(7), skip(5)]).skip_to, [(1, 7)].into());
        let pause = ExporterChange::Pause { until_ms: Some(9) };
        assert_eq!(wish(std::slice::from_ref(&pause)).paused_until_ms, Some(9));
        assert_eq!(wish(&[pause, ExporterChange::Resume]), DesiredExporterState::default());
        let disabled = wish(&[ExporterChange::Disable, ExporterChange::Reset]);
        assert!(disabled.disabled && disabled.resets == 1);
        assert!(!disabled.after(&ExporterChange::Enable).disabled);
    }
}
