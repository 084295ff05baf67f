//! The result of a command, on its way to the caller.

use skep_broker_api::BrokerError;
use skep_engine::Response;
use skep_protocol::Command;
use tokio::sync::oneshot;

use crate::jobs::activated::ActivatedJobs;

/// An answer on its way to its caller. Jobs guard themselves: when the caller is gone they go back.
pub enum CommandResult {
    /// The engine's response.
    Response(Response),
    /// The jobs of an activation.
    Jobs(ActivatedJobs),
    /// The command was not taken, because this replica does not lead (any more): it may go elsewhere.
    Returned(Box<Command>),
}

/// Where an answer goes.
pub(crate) type ResultSender = oneshot::Sender<Result<CommandResult, BrokerError>>;

/// What resolves with the answer of a partition.
pub(crate) type ResultReceiver = oneshot::Receiver<Result<CommandResult, BrokerError>>;
