//! Errors of management requests.

use serde::{Deserialize, Serialize};

use crate::rpc_error::RpcError;

/// The kind of a [`Refusal`], by what the caller should do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefusalKind {
    /// The request is invalid: correct it.
    Invalid,
    /// Its target does not exist.
    NotFound,
    /// Another operation is in progress: retry when it has finished.
    Conflict,
    /// No node can serve it at the moment: retry later.
    Unavailable,
    /// The settings do not allow it: change them.
    Forbidden,
    /// Skep does not do this, on purpose.
    Unsupported,
}

/// A refused management request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{reason}")]
#[serde(deny_unknown_fields)]
pub struct Refusal {
    /// Its kind.
    pub kind: RefusalKind,
    /// Cause and remedy.
    pub reason: String,
}

impl From<RpcError> for Refusal {
    fn from(error: RpcError) -> Self {
        Self::unavailable(error.to_string())
    }
}

impl Refusal {
    fn new(kind: RefusalKind, reason: impl Into<String>) -> Self {
        Self { kind, reason: reason.into() }
    }

    /// See [`RefusalKind::Invalid`].
    pub fn invalid(reason: impl Into<String>) -> Self {
        Self::new(RefusalKind::Invalid, reason)
    }

    /// See [`RefusalKind::NotFound`].
    pub fn not_found(reason: impl Into<String>) -> Self {
        Self::new(RefusalKind::NotFound, reason)
    }

    /// See [`RefusalKind::Conflict`].
    pub fn conflict(reason: impl Into<String>) -> Self {
        Self::new(RefusalKind::Conflict, reason)
    }

    /// See [`RefusalKind::Unavailable`].
    pub fn unavailable(reason: impl Into<String>) -> Self {
        Self::new(RefusalKind::Unavailable, reason)
    }

    /// See [`RefusalKind::Forbidden`].
    pub fn forbidden(reason: impl Into<String>) -> Self {
        Self::new(RefusalKind::Forbidden, reason)
    }

    /// See [`RefusalKind::Unsupported`].
    pub fn unsupported(reason: impl Into<String>) -> Self {
        Self::new(RefusalKind::Unsupported, reason)
    }
}
