//! Fault injection that disconnects a reader from the log.

use std::sync::Arc;

use skep_env::fault::{FaultKind, FaultPoints};
use skep_feed::{Reader, RunsOn};

/// The fault that can disconnect one reader; `None` on nodes without fault injection.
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

/// The reader name of the view.
const VIEW: &str = "view";

/// The kind of fault that disconnects this reader from the log.
pub fn outage_of(reader: &dyn Reader) -> Option<FaultKind> {
    match reader.runs_on() {
        RunsOn::Leaders => reader.report().map(|_| FaultKind::ExporterOutage),
        RunsOn::Replicas => (reader.name() == VIEW).then_some(FaultKind::ViewOutage),
    }
}
