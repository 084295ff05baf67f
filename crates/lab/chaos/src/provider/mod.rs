//! Providers, which execute activities.

pub(crate) mod http;
pub(crate) mod process;

use serde_json::Value;

use crate::options::RunOptions;
use crate::program::Programs;
use crate::template::Scope;

/// Why a provider returned no result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Failure {
    /// The activity failed.
    Failed(String),
    /// The Chaos Toolkit ends the experiment with an exception here.
    Crash(String),
}

/// A result, and an optional warning for the log.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Output {
    pub(crate) output: Value,
    pub(crate) warning: Option<&'static str>,
}

/// Shared by all providers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Context<'a> {
    pub(crate) scope: &'a Scope,
    pub(crate) options: &'a RunOptions,
    pub(crate) programs: &'a dyn Programs,
}

/// Executes an activity.
pub(crate) async fn run(activity: &Value, context: Context<'_>) -> Result<Output, Failure> {
    let Some(provider) = activity.get("provider") else {
        return Err(Failure::Crash("the activity has no provider".to_owned()));
    };
    let has_tolerance = activity.get("tolerance").is_some();
    match provider["type"].as_str() {
        Some("process") => process::run(provider, has_tolerance, context).await,
        Some("http") => http::run(provider, has_tolerance, context).await,
        Some("python") => Err(Failure::Crash("python providers are not supported".to_owned())),
        // An unknown provider does nothing and returns null.
        _ => Ok(Output { output: Value::Null, warning: None }),
    }
}
