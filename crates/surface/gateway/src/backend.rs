//! The gateway's side of a [`Backend`]: its errors as clients see them.

use skep_broker_api::BrokerError;
pub use skep_broker_api::{
    Backend, BoxFuture, ClockControl, Delivery, JobStream, JobSubscription, OpenStream,
};

use crate::error::{ErrorKind, GatewayError};

/// Why a command got no response from the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmitError {
    /// The error for the client.
    pub error: GatewayError,
    /// The command was certainly not accepted, so it can be sent to another partition.
    pub not_accepted: bool,
}

impl From<BrokerError> for GatewayError {
    fn from(error: BrokerError) -> Self {
        let kind = match &error {
            BrokerError::Exhausted { .. } => ErrorKind::ResourceExhausted,
            BrokerError::Unavailable { .. } => ErrorKind::Unavailable,
            BrokerError::Timeout { .. } => ErrorKind::DeadlineExceeded,
            BrokerError::Internal { .. } => ErrorKind::Internal,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<BrokerError> for SubmitError {
    fn from(error: BrokerError) -> Self {
        let (not_accepted, error) = (error.not_accepted(), GatewayError::from(error));
        Self { not_accepted, error: if not_accepted { error } else { error.possibly_applied() } }
    }
}

/// The error of a command, for a caller that does not try another partition.
pub(crate) fn command_error(error: BrokerError) -> GatewayError {
    SubmitError::from(error).error
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_of_the_broker_keep_their_meaning() {
        for (error, kind, not_accepted) in [
            (
                BrokerError::Exhausted { reason: "full".to_owned() },
                ErrorKind::ResourceExhausted,
                true,
            ),
            (
                BrokerError::Unavailable { reason: "starting".to_owned(), not_accepted: true },
                ErrorKind::Unavailable,
                true,
            ),
            (
                BrokerError::Unavailable { reason: "stopping".to_owned(), not_accepted: false },
                ErrorKind::Unavailable,
                false,
            ),
            (BrokerError::Timeout { timeout_ms: 5 }, ErrorKind::DeadlineExceeded, false),
            (BrokerError::Internal { reason: "dead".to_owned() }, ErrorKind::Internal, false),
        ] {
            let submitted = SubmitError::from(error);
            assert_eq!((submitted.error.kind, submitted.not_accepted), (kind, not_accepted));
            assert_eq!(submitted.error.may_have_been_applied, !not_accepted);
        }
    }
}
