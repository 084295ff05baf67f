//! The entry points for replicated retention. The broker proposes the rules.

use skep_protocol::PartitionId;

use super::View;
use crate::retention::expiry::ExpiryStatus;
use crate::retention::periods::RetentionPeriods;

impl View {
    /// The periods of this broker's settings, as precise as a rule has them.
    #[must_use]
    pub fn retention_settings(&self) -> RetentionPeriods {
        let config = self.config();
        let (history, audit_log) = (config.history.clone(), config.audit_retention);
        (&RetentionPeriods { history, audit_log }.rule(0)).into()
    }

    /// The status of a partition's expiry; `None` unless its view serves searches, and follows replicated rules.
    #[must_use]
    pub fn expiry(&self, number: PartitionId) -> Option<ExpiryStatus> {
        self.partition(number).ok().filter(|_| self.has(number))?.expiry.lock().clone()
    }
}
