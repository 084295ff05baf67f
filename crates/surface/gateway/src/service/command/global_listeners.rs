//! Commands on global task listeners.

use skep_broker_api::read::GlobalListener;
use skep_protocol::{GlobalListenerIntent, GlobalListenerRecord, Payload};

use super::FIRST_PARTITION;
use crate::error::GatewayError;
use crate::service::Scope;

impl Scope {
    /// Creates, updates or deletes a listener, and returns it as stored.
    pub(crate) async fn change_global_listener(
        &self,
        intent: GlobalListenerIntent,
        record: GlobalListenerRecord,
    ) -> Result<GlobalListener, GatewayError> {
        let payload = Payload::GlobalListener(intent, record);
        match self.execute(FIRST_PARTITION, 0, payload).await?.payload {
            Payload::GlobalListener(_, record) => Ok(GlobalListener { record }),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }
}
