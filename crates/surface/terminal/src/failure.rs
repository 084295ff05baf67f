//! The error of a command: its cause, its remedy and its exit code.

use std::fmt::Display;
use std::path::Path;

use skep_client::ErrorKind;
use skep_rest_model::KnownError;

/// The outcome of a command that failed.
#[derive(Debug)]
pub enum Failure {
    /// The call or its input is wrong; nothing was sent. Exit code 2.
    Usage(String),
    /// A gRPC request was rejected or failed. Exit codes 1 and 3 to 7 by kind.
    Cluster(Box<skep_client::Error>),
    /// The response reports invalid input. Exit code 3.
    Answer(String),
    /// The cluster cannot be reached, or not any more. Exit code 7.
    Unreachable(String),
    /// A check found differences. Exit code 8.
    Different(String),
    /// A local fault that is not the user's. Exit code 1.
    Local(String),
    /// The server cannot start here. Exit code 1.
    Start(String),
    /// A running server had to stop. Exit code 1.
    Stopped(String),
    /// The command has printed its errors itself; this is only the exit code.
    Said(u8),
    /// An error with its own remedy, and one of the documented exit codes.
    Guided {
        /// The exit code.
        code: u8,
        /// What is wrong.
        message: String,
        /// What to do next.
        advice: String,
    },
}

impl Failure {
    /// A file that cannot be read or written.
    pub fn file(doing: &str, path: &Path, error: impl Display) -> Self {
        Self::Usage(format!("cannot {doing} {}: {error}", path.display()))
    }

    /// A failure with advice of its own.
    pub fn guided(code: u8, message: String, advice: &str) -> Self {
        Self::Guided { code, message, advice: advice.to_owned() }
    }

    /// Whether the message contains this text; for errors of other programs.
    pub fn is_about(&self, words: &str) -> bool {
        self.message().contains(words)
    }

    /// The machine-readable kind of the failure.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Cluster(error) => error.kind().as_str(),
            Self::Start(_) | Self::Stopped(_) => ErrorKind::Unavailable.as_str(),
            Self::Said(_) => "said",
            _ => match self.exit_code() {
                2 => "usage",
                3 => ErrorKind::Invalid.as_str(),
                4 => ErrorKind::NotFound.as_str(),
                5 => ErrorKind::Conflict.as_str(),
                6 => ErrorKind::Exhausted.as_str(),
                7 => ErrorKind::Unavailable.as_str(),
                8 => "different",
                _ => ErrorKind::Internal.as_str(),
            },
        }
    }

    /// What is wrong, in one line.
    pub fn text(&self) -> String {
        self.message().trim().replace('\n', " ")
    }

    /// The unmodified message.
    pub fn message(&self) -> &str {
        match self {
            Self::Usage(message)
            | Self::Answer(message)
            | Self::Different(message)
            | Self::Unreachable(message)
            | Self::Local(message)
            | Self::Start(message)
            | Self::Stopped(message)
            | Self::Guided { message, .. } => message,
            Self::Cluster(error) => error.message(),
            Self::Said(_) => "",
        }
    }

    /// What to do next.
    pub fn advice(&self) -> &str {
        match self {
            Self::Usage(_) => "Nothing was sent. See the command's --help for its usage.",
            Self::Answer(_) => "Check the variables against what the model expects.",
            Self::Different(_) => "Each difference is listed with its location in the tables.",
            Self::Unreachable(_) => "Check that the cluster is up and that the address is correct.",
            Self::Cluster(error) if KnownError::UnknownEntity.is_in(error.message()) => {
                "The server is of an older release, which cannot list this. Upgrade it."
            }
            Self::Cluster(error) => {
                error.access_problem().and_then(crate::access::advice).unwrap_or(error.advice())
            }
            Self::Guided { advice, .. } => advice,
            Self::Said(_) => "",
            Self::Stopped(_) => "The node has stopped, and its data is kept.",
            Self::Start(_) => "No server was started, and no data was changed.",
            Self::Local(_) => "This is a local error, not an error of the cluster.",
        }
    }

    /// The documented exit code.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Local(_) | Self::Start(_) | Self::Stopped(_) => 1,
            Self::Usage(_) => 2,
            Self::Answer(_) => 3,
            Self::Unreachable(_) => 7,
            Self::Different(_) => 8,
            Self::Guided { code, .. } | Self::Said(code) => *code,
            Self::Cluster(error) => match error.kind() {
                ErrorKind::Invalid => 3,
                ErrorKind::NotFound => 4,
                ErrorKind::Conflict => 5,
                ErrorKind::Exhausted => 6,
                ErrorKind::Unavailable => 7,
                _ => 1,
            },
        }
    }
}

impl From<skep_client::Error> for Failure {
    fn from(error: skep_client::Error) -> Self {
        Self::Cluster(Box::new(error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_failures_have_the_documented_codes() {
        assert_eq!(Failure::Local(String::new()).exit_code(), 1);
        assert_eq!(Failure::Usage(String::new()).exit_code(), 2);
    }

    #[tokio::test]
    async fn a_cluster_that_is_down_is_code_7_and_says_so() {
        let address = skep_ports::address().expect("a free port").to_string();
        let options = skep_client::Options::default();
        let error = skep_client::Client::connect(&address, options).await.expect_err("closed");
        let failure = Failure::from(error);
        assert_eq!((failure.exit_code(), failure.kind()), (7, "unavailable"));
        assert!(failure.message().contains(&address));
        assert!(failure.advice().contains("Start the cluster"));
    }
}
