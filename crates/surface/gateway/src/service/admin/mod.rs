//! Cluster administration for the REST API: backups, exporting, health and restores.

mod health;
pub(crate) mod restore;

use serde::de::DeserializeOwned;
use skep_broker_api::{
    BackupCall, BackupHalf, BackupId, ExportingState, ManageRequest, RebalanceCall, Refusal,
    RefusalKind,
};

pub(crate) use self::health::{Health, RecentReports, is_upgraded};
use super::Scope;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::BROKER_REPORT_TIMEOUT;

fn refused(refusal: Refusal) -> GatewayError {
    let kind = match refusal.kind {
        RefusalKind::Invalid => ErrorKind::InvalidArgument,
        RefusalKind::NotFound => ErrorKind::NotFound,
        RefusalKind::Conflict => ErrorKind::InvalidState,
        RefusalKind::Unavailable => ErrorKind::Unavailable,
        // Here it means that no backup store is configured, which the contract reports with 403.
        RefusalKind::Forbidden | RefusalKind::Unsupported => ErrorKind::Forbidden,
    };
    GatewayError::new(kind, refusal.reason)
}

/// A backup id of a request.
pub(crate) fn backup_id(id: i64) -> Result<BackupId> {
    u64::try_from(id).ok().filter(|id| *id > 0).ok_or_else(|| {
        GatewayError::invalid(format!("Expected a backup id of 1 or more, but found {id}"))
    })
}

impl Scope {
    async fn manage<T: DeserializeOwned>(&self, request: ManageRequest) -> Result<T> {
        let response = self.gateway().node().manage(request).await.map_err(|refusal| {
            // The response of another node may have been lost.
            let is_unknown =
                refusal.kind == RefusalKind::Unavailable && self.is_management_change();
            let error = refused(refusal);
            GatewayError { may_have_been_applied: is_unknown, ..error }
        })?;
        serde_json::from_value(response).map_err(|error| {
            let reason = format!("incompatible response from a node of another version: {error}");
            GatewayError::internal(reason)
        })
    }

    /// Sends a request to a broker with a backup store.
    pub(crate) async fn backups<T: DeserializeOwned>(&self, call: BackupCall) -> Result<T> {
        self.manage(ManageRequest::Backups(call)).await
    }

    /// Starts a backup, unless no broker has a history to put into it.
    pub(crate) async fn take_history_backup(&self, id: BackupId) -> Result<BackupId> {
        let reports = self.gateway().node().broker_reports(BROKER_REPORT_TIMEOUT).await;
        let has_no_view = |it: &Option<skep_broker_api::BrokerReport>| {
            it.as_ref().is_some_and(|it| it.is_view_off)
        };
        if !reports.is_empty() && reports.values().all(has_no_view) {
            let reason =
                "The brokers run with --view off, so there is no history; take a runtime backup";
            return Err(GatewayError::forbidden(reason));
        }
        self.backups(BackupCall::TakeHalf { id: Some(id), half: BackupHalf::History }).await
    }

    /// Sends a request to the coordinator.
    pub(crate) async fn rebalance<T: DeserializeOwned>(&self, call: RebalanceCall) -> Result<T> {
        self.manage(ManageRequest::CoordinatedRebalance(call)).await
    }

    /// Sets the desired exporting state, or only reads it.
    pub(crate) async fn desired_exporting(
        &self,
        state: Option<ExportingState>,
    ) -> Result<ExportingState> {
        #[derive(serde::Deserialize)]
        struct Desired {
            state: ExportingState,
        }
        Ok(self.manage::<Desired>(ManageRequest::Exporting { state }).await?.state)
    }

    /// The exporting state in effect on the brokers; `None` if they differ, if a paused exporter is still sending, or if a
    /// silent broker may lead a partition.
    pub(crate) async fn exporting(&self) -> Result<Option<ExportingState>> {
        let node = self.gateway().node();
        let reports = node.broker_reports(BROKER_REPORT_TIMEOUT).await;
        let mut states: Vec<_> = reports.values().flatten().map(|it| it.exporting).collect();
        // Earlier releases do not report it.
        if states.is_empty() || states.contains(&None) {
            states.push(Some(self.desired_exporting(None).await?));
        }
        let is_stopping = |it: &skep_broker_api::BrokerReport| {
            it.is_exporting && it.exporting == Some(ExportingState::Paused)
        };
        if reports.values().flatten().any(is_stopping) {
            return Ok(None);
        }
        let topology = node.topology();
        let is_connected = |id: &u32| topology.brokers.iter().any(|it| it.node_id == *id);
        let mut silent = reports.iter().filter(|(_, report)| report.is_none());
        if silent.any(|(id, _)| is_connected(id) || !topology.is_led()) {
            return Ok(None);
        }
        let mut states = states.into_iter().flatten();
        Ok(states.next().filter(|first| states.all(|it| it == *first)))
    }
}
