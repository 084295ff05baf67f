//! Fault injection that disconnects a reader from the log.

use std::sync::Arc;

use skep_env::fault::{FaultKind, FaultPoints};
use skep_feed::{Reader, RunsOn};

/// What may cut one reader off; nothing on nodes that were not started for chaos.
#[derive(Clone)]
pub(super) struct Outage(Option<(Arc<FaultPoints>, FaultKind)>);

impl Outage {
    pub(super) fn of(reader: &dyn Reader, faults: Option<&Arc<FaultPoints>>) -> Self {
        Self(faults.cloned().zip(outage_of(reader)))
    }

    pub(super) fn is_on(&self) -> bool {
        self.0.as_ref().is_some_and(|(faults, kind)| faults.cuts_off(*kind))
    }
}

/// What the view is called among the readers of the log.
const VIEW: &str = "view";

/// The fault that cuts a reader off from the log.
pub fn outage_of(reader: &dyn Reader) -> Option<FaultKind> {
    match reader.runs_on() {
        RunsOn::Leaders => reader.report().map(|_| FaultKind::ExporterOutage),
        RunsOn::Replicas => (reader.name() == VIEW).then_some(FaultKind::ViewOutage),
    }
}
