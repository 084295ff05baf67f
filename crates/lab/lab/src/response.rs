//! Reads responses as the types of `skep_rest_model`.

use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_terminal::failure::Failure;

/// The typed form of a response. `--output json` prints the response itself, which may have more fields.
pub(crate) fn typed<T: DeserializeOwned>(json: &Value) -> Result<T, Failure> {
    skep_rest_model::read(json).map_err(unexpected)
}

/// The typed form of a response body.
pub(crate) fn parse<T: DeserializeOwned>(text: &str) -> Result<T, Failure> {
    typed(&serde_json::from_str(text).map_err(unexpected)?)
}

fn unexpected(error: impl std::fmt::Display) -> Failure {
    Failure::Answer(format!("unexpected response: {error}"))
}

/// Rewrites the message of an error response, and keeps its exit code and advice.
pub(crate) fn reworded(mut failure: Failure, reword: impl FnOnce(&str) -> String) -> Failure {
    if let Failure::Guided { message, .. } = &mut failure {
        *message = reword(message);
    }
    failure
}
