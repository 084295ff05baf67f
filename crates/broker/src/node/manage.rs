//! Requests of operators about the cluster.

use crate::metadata::{ManageRequest, Managed};
use crate::node::RunningNode;

impl RunningNode {
    /// Asks whoever can do it, wherever it is: the coordinator of the cluster, or for backups a
    /// broker with a store.
    ///
    /// # Errors
    /// Why it is not done.
    pub async fn manage(&self, request: ManageRequest) -> Managed {
        match request {
            ManageRequest::Backups(call) => self.0.manage_backups(call).await,
            ManageRequest::Exporters => Ok(self.0.exporters().await.into_values().collect()),
            ManageRequest::Exporter { name, change } => self.0.steer(&name, change).await,
            ManageRequest::DeadLetters(request) => {
                self.0.dead_letters(&request, self.topology().partition_count).await
            }
            request => self.0.manage(request).await,
        }
    }
}
