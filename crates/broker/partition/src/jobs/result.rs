//! The result of a command.

use skep_broker_api::BrokerError;
use skep_engine::Response;
use skep_protocol::Command;
use tokio::sync::oneshot;

use crate::jobs::activated::ActivatedJobs;

/// The result of a command. If the caller is gone, dropping it yields its jobs.
pub enum CommandResult {
    /// The engine's response.
    Response(Response),
    /// The jobs of an activation.
    Jobs(ActivatedJobs),
    /// The command was not processed, because this replica is not the leader or is stopping. It is safe to resend.
    Returned(Box<Command>),
}

pub(crate) type ResultSender = oneshot::Sender<Result<CommandResult, BrokerError>>;

pub(crate) type ResultReceiver = oneshot::Receiver<Result<CommandResult, BrokerError>>;
