//! Why a connector has no result.

use std::time::Duration;

use serde_json::json;
use skep_feel::Value;

use crate::api::ApiError;
use crate::feel::{context, from_json};

/// The variable `error`. Its message may contain secrets until it is masked.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) code: Option<String>,
    pub(crate) message: String,
    /// Already masked.
    pub(crate) variables: Option<Value>,
    /// No retry can help, so the job gets an incident at once.
    pub(crate) is_permanent: bool,
    /// The least backoff, whatever the model sets.
    pub(crate) retry_after: Duration,
    /// The endpoint has done nothing, and asks to try later. The job waits, and keeps its retries.
    pub(crate) is_throttled: bool,
    /// The request may have arrived, though its response has not.
    pub(crate) is_interrupted: bool,
}

impl Failure {
    /// A failure that uses up one retry.
    pub(crate) fn retryable(code: &str, message: impl Into<String>) -> Self {
        Self {
            code: Some(code.to_owned()),
            message: message.into(),
            variables: None,
            is_permanent: false,
            retry_after: Duration::ZERO,
            is_throttled: false,
            is_interrupted: false,
        }
    }

    /// A failure with a code that raises an incident at once.
    pub(crate) fn permanent(code: &str, message: impl Into<String>) -> Self {
        Self { is_permanent: true, ..Self::retryable(code, message) }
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
        Self {
            code: None,
            message,
            variables: None,
            is_permanent: true,
            retry_after: Duration::ZERO,
            is_throttled: false,
            is_interrupted: false,
        }
    }
}

impl From<&str> for Failure {
    fn from(message: &str) -> Self {
        message.to_owned().into()
    }
}

/// It has no code, so that an error expression cannot mistake the cluster's 404 for that of the endpoint.
impl From<ApiError> for Failure {
    fn from(error: ApiError) -> Self {
        Self { is_permanent: !error.is_transient(), ..error.to_string().into() }
    }
}
