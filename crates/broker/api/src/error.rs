//! Errors between a caller and a partition, by what the caller should do.

use crate::settings::SettingsError;

/// Why a broker without a view rejects a query. Clients match a phrase of it, which a test of the gateway checks.
pub const VIEW_OFF_REASON: &str =
    "the view is disabled in this cluster; start its brokers without --view off";

/// Why a command got no response from the engine. Each kind says what the caller should do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BrokerError {
    /// Backpressure, or a full disk. The command was not accepted; retry it later.
    #[error("{reason}")]
    Exhausted {
        /// Cause and remedy.
        reason: String,
    },
    /// Unavailable: this node does not lead the partition, or it is starting or stopping.
    #[error("{reason}")]
    Unavailable {
        /// The cause.
        reason: String,
        /// The command was definitely not accepted, so it may be sent to another partition.
        not_accepted: bool,
    },
    /// The request timed out. The command may still take effect.
    #[error("the request timed out after {timeout_ms} ms; the command may still take effect")]
    Timeout {
        /// How long the caller waited.
        timeout_ms: u64,
    },
    /// Internal: the partition has failed; its health says why.
    #[error("{reason}")]
    Internal {
        /// The cause.
        reason: String,
    },
}

impl From<SettingsError> for BrokerError {
    fn from(error: SettingsError) -> Self {
        Self::internal(error.to_string())
    }
}

impl BrokerError {
    /// Whether the command was definitely not accepted, so that a retry cannot apply it twice.
    #[must_use]
    pub fn not_accepted(&self) -> bool {
        match self {
            Self::Exhausted { .. } => true,
            Self::Unavailable { not_accepted, .. } => *not_accepted,
            Self::Timeout { .. } | Self::Internal { .. } => false,
        }
    }

    /// Backpressure: the command was not accepted.
    pub fn exhausted(reason: impl Into<String>) -> Self {
        Self::Exhausted { reason: reason.into() }
    }

    /// No leader took the command, so it can be sent again.
    pub fn unavailable(reason: impl Into<String>) -> Self {
        Self::Unavailable { reason: reason.into(), not_accepted: true }
    }

    /// The response was lost; the command may have taken effect.
    pub fn interrupted(reason: impl Into<String>) -> Self {
        Self::Unavailable { reason: reason.into(), not_accepted: false }
    }

    /// A failure that a retry does not resolve.
    pub fn internal(reason: impl Into<String>) -> Self {
        Self::Internal { reason: reason.into() }
    }
}
