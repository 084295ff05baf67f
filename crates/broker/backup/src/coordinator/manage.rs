//! Serves management requests about backups.

use serde_json::json;
use skep_broker_api::{BackupCall, ManageResult};

use crate::coordinator::handle::Backups;

impl Backups {
    /// Handles a management request.
    ///
    /// # Errors
    /// When the backup operation fails.
    pub async fn manage(&self, call: BackupCall) -> ManageResult {
        Ok(match call {
            BackupCall::Take { id } => json!(self.take(id).await?),
            BackupCall::TakeNext => json!(self.take_next(0).await?),
            BackupCall::Ranges => json!(self.ranges().await?),
            BackupCall::List => json!(self.list().await?),
            BackupCall::Get { id } => json!(self.get(id).await?),
            BackupCall::Delete { id } => json!(self.delete(id).await?),
            BackupCall::TakeHalf { id, half } => {
                json!(self.call(async move |it| it.take_half(id, half).await).await?)
            }
            BackupCall::SinceReset => json!(self.call(async |it| it.since_reset()).await?),
            BackupCall::Reset => json!(self.call(async |it| it.reset()).await?),
        })
    }
}
