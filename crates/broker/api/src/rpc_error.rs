//! Errors of requests between nodes.

/// Why a request to another node failed. If it may have taken effect, check that before a retry.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// It was not sent.
    #[error("node {0} is not connected")]
    NotConnected(u32),
    /// It was not sent, because the send queue is full.
    #[error("the send queue to node {0} is full; try again later")]
    Busy(u32),
    /// The connection broke before the response arrived.
    #[error("the connection to node {0} was lost; the request may have taken effect")]
    Lost(u32),
    /// The response did not arrive in time.
    #[error("the request to node {0} timed out; it may have taken effect")]
    TimedOut(u32),
    /// The peer refused it, for this reason. Only the text is sent over the link.
    #[error("{0}")]
    Refused(String),
}

impl RpcError {
    /// The error that a node returns for a request that it does not serve.
    pub fn refused(reason: impl Into<String>) -> Self {
        Self::Refused(reason.into())
    }
}
