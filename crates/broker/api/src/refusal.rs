//! Errors of management requests.

use serde::{Deserialize, Serialize};

use crate::rpc_error::RpcError;

/// What the asker should do about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefusalKind {
    /// Ask for something else.
    Invalid,
    /// There is no such thing.
    NotFound,
    /// Something else is under way: wait for its end, then ask again.
    Conflict,
    /// Nobody can do it at the moment: ask again later.
    Unavailable,
    /// The settings do not allow it: change them.
    Forbidden,
    /// Skep does not do this, on purpose.
    Unsupported,
}

/// A request that is not done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{reason}")]
#[serde(deny_unknown_fields)]
pub struct Refusal {
    /// What the asker should do.
    pub kind: RefusalKind,
    /// Why, for people.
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
