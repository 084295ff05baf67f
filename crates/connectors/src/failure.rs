//! Why a connector has no result.

use serde_json::{Value, json};

use crate::api::ApiError;

/// The variable `error`. Its texts may contain secrets until they are masked.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) code: Option<String>,
    pub(crate) message: String,
    pub(crate) variables: Option<Box<Value>>,
    /// No retry can help, so the job gets an incident at once.
    pub(crate) is_permanent: bool,
}

impl Failure {
    /// A failure that uses up one retry.
    pub(crate) fn retryable(code: &str, message: impl Into<String>) -> Self {
        Self {
            code: Some(code.to_owned()),
            message: message.into(),
            variables: None,
            is_permanent: false,
        }
    }

    pub(crate) fn json(&self) -> Value {
        // Models compare the type with the names of these classes.
        let class =
            if self.is_permanent { "ConnectorInputException" } else { "ConnectorException" };
        let kind = format!("io.camunda.connector.api.error.{class}");
        json!({"code": self.code, "message": self.message, "type": kind, "variables": self.variables})
    }
}

/// A mistake in the model or in the settings.
impl From<String> for Failure {
    fn from(message: String) -> Self {
        Self { code: None, message, variables: None, is_permanent: true }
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
