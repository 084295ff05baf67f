//! The error of a connector, with its code and its retry policy.

use std::time::Duration;

use serde_json::json;
use skep_feel::Value;
use skep_http::Response;

use crate::data::feel::{context, from_json};
use crate::limits::OVERLOAD_BACKOFF;

/// The error code of a call without a response, as Camunda's connector reports it.
pub(crate) const NO_RESPONSE: &str = "408";

/// The variable `error`. Its message may contain secrets until it is masked.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failure {
    pub(crate) code: Option<String>,
    pub(crate) message: String,
    /// Already masked.
    pub(crate) variables: Option<Value>,
    /// No retry can help, so the job gets an incident at once.
    pub(crate) is_permanent: bool,
    /// The least backoff, whatever the model sets.
    pub(crate) retry_after: Duration,
    /// The endpoint has rejected the request without any effect, and asks for a later retry. The job waits, and keeps its retries.
    pub(crate) is_throttled: bool,
    /// The request may have arrived, though its response has not.
    pub(crate) is_interrupted: bool,
}

impl Failure {
    /// A failure that uses up one retry.
    pub(crate) fn retryable(code: &str, message: impl Into<String>) -> Self {
        Self { code: Some(code.to_owned()), message: message.into(), ..Self::default() }
    }

    pub(crate) fn no_response(message: impl Into<String>) -> Self {
        Self::retryable(NO_RESPONSE, message)
    }

    /// A failure with a code that raises an incident at once.
    pub(crate) fn permanent(code: &str, message: impl Into<String>) -> Self {
        Self { is_permanent: true, ..Self::retryable(code, message) }
    }

    /// The retry policy of all HTTP calls: follows `Retry-After`, pauses after overload even without that header, and waits
    /// at a rate limit. 529 is Anthropic's "overloaded".
    pub(crate) fn paced_by(self, response: &Response) -> Self {
        let is_overloaded = response.status == 429 || response.status.is_server_error();
        let least = if is_overloaded { OVERLOAD_BACKOFF } else { Duration::ZERO };
        Self {
            retry_after: response.retry_after().unwrap_or(least),
            is_throttled: matches!(response.status.as_u16(), 429 | 529),
            ..self
        }
    }

    pub(crate) fn value(&self) -> Value {
        // Models compare the type with the names of these classes.
        let class =
            if self.is_permanent { "ConnectorInputException" } else { "ConnectorException" };
        let kind = format!("io.camunda.connector.api.error.{class}");
        let entries = [
            ("code", from_json(&json!(self.code))),
            ("message", self.message.as_str().into()),
            ("type", kind.as_str().into()),
            ("variables", self.variables.clone().into()),
        ];
        context(entries)
    }
}

/// A mistake in the model or in the settings.
impl From<String> for Failure {
    fn from(message: String) -> Self {
        Self { message, is_permanent: true, ..Self::default() }
    }
}

impl From<&str> for Failure {
    fn from(message: &str) -> Self {
        message.to_owned().into()
    }
}
