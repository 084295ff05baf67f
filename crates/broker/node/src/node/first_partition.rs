//! Commands for partition 1, which decides for all partitions: scaling and purges.

use std::time::Duration;

use skep_cluster::HostError;
use skep_engine::Response;
use skep_protocol::{Command, NO_KEY, Payload};

use crate::node::RunningNode;

impl RunningNode {
    /// Submits a command to partition 1, and returns the resulting event.
    pub(super) async fn submit_to_first(
        &self,
        payload: Payload,
        timeout: Duration,
    ) -> Result<Payload, HostError> {
        let response = self.submit(1, Command::new(NO_KEY, payload), timeout).await;
        match response.map_err(|error| HostError(error.to_string()))? {
            Response::Accepted { payload, .. } => Ok(*payload),
            Response::Rejected { rejection, .. } => Err(HostError(rejection.reason)),
            Response::Jobs { .. } => Err(unexpected_response()),
        }
    }
}

pub(super) fn unexpected_response() -> HostError {
    HostError("unexpected response from partition 1".to_owned())
}
