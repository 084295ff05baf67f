//! Cuts a reader off from the log on purpose.

use std::sync::Arc;

use skep_env::fault::{FaultKind, FaultPoints};
use skep_feed::Reader;

use crate::chaos::outage_of;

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
