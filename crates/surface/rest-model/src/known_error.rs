//! Errors that clients handle, but that have no code of their own.

use std::fmt;

/// An error that only a phrase in its message identifies. The server writes the phrase with [`fmt::Display`], and a
/// client finds it with [`Self::is_in`]. Released servers and clients use these phrases, so none may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KnownError {
    /// The brokers have no view, so a retry of this 503 cannot succeed.
    ViewOff,
    /// The node has not started yet, and has not routed the request.
    Starting,
    /// The port has no such route: it is the wrong port, or that of an earlier release.
    NoSuchPath,
    /// The search over gRPC lacks the entity. The names of those that it has follow the phrase.
    UnknownEntity,
    /// The document API of an earlier release rejects the parameter `tenantId`.
    NoDocumentTenants,
    /// The result of an instance has not arrived in time. The instance's key follows the phrase.
    ResultTimeout,
    /// The node runs without `--chaos`.
    FaultsDisabled,
    /// The backup store fails, so this 503 may need an operator.
    BackupStore,
}

impl KnownError {
    #[must_use]
    pub const fn phrase(self) -> &'static str {
        match self {
            Self::ViewOff => "--view off",
            Self::Starting => "This node is starting",
            Self::NoSuchPath => "No endpoint has this path",
            Self::UnknownEntity => "Expected the entity '",
            Self::NoDocumentTenants => "unknown field `tenantId`",
            Self::ResultTimeout => "process instance '",
            Self::FaultsDisabled => "Fault injection is disabled",
            Self::BackupStore => "backup store cannot be used",
        }
    }

    /// Whether a message reports this error. A message may quote the request, so check the status too.
    #[must_use]
    pub fn is_in(self, message: &str) -> bool {
        message.contains(self.phrase())
    }
}

impl fmt::Display for KnownError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.phrase())
    }
}

#[cfg(test)]
mod tests {
    use super::KnownError::*;

    #[test]
    fn each_message_of_a_released_server_is_exactly_one_error() {
        let released = [
            (ViewOff, "this cluster keeps no view; start its brokers without --view off"),
            (ViewOff, "the view is disabled in this cluster; start its brokers without --view off"),
            (Starting, "This node is starting; retry when /startup returns 200"),
            (NoSuchPath, "No endpoint has this path; the REST API is under /v2"),
            (UnknownEntity, "Expected the entity 'incidents', 'element-instances'"),
            (NoDocumentTenants, "unknown field `tenantId`, expected `contentHash`"),
            (ResultTimeout, "Expected process instance '1' to complete within 5 ms, but"),
            (FaultsDisabled, "Fault injection is disabled on this node; start it with --chaos"),
            (BackupStore, "the backup store cannot be used: Permission denied (os error 13)"),
        ];
        for (expected, message) in released {
            for (error, _) in released {
                assert_eq!(error.is_in(message), error == expected, "{error:?}: {message}");
            }
        }
    }
}
