//! Errors of requests between nodes.

/// Whoever asked may ask again, or somebody else; what may be done already has to be looked at first.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// It was not sent.
    #[error("node {0} is not connected")]
    NotConnected(u32),
    /// It was not sent, because too much waits for that node.
    #[error("the send queue to node {0} is full; try again later")]
    Busy(u32),
    /// The connection broke before the answer came.
    #[error("the connection to node {0} was lost; the request may have taken effect")]
    Lost(u32),
    /// The answer did not come in time.
    #[error("the request to node {0} timed out; it may have taken effect")]
    TimedOut(u32),
    /// The node that was asked says why not. Only this text travels.
    #[error("{0}")]
    Refused(String),
}

impl RpcError {
    /// The error that a node returns for a request that it does not serve.
    pub fn refused(reason: impl Into<String>) -> Self {
        Self::Refused(reason.into())
    }
}
