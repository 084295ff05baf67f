//! Resolves configuration, secrets and strategies before a run.

use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use serde_json::Value;

use super::{Run, new_journal};
use crate::clock::Moment;
use crate::configuration;
use crate::document::{self, Document};
use crate::log::Level;
use crate::observer::{Event, Observer};
use crate::options::RunOptions;
use crate::outcome::RunError;
use crate::program::Programs;
use crate::provider::{self, Context, Failure};
use crate::redact::Redactor;
use crate::signal::Signals;
use crate::template::Scope;

impl Run {
    pub(super) async fn configure(
        document: Document,
        options: RunOptions,
        programs: Arc<dyn Programs>,
        observer: Arc<dyn Observer>,
        signals: Signals,
    ) -> Result<Self, RunError> {
        let (mut scope, findings) = configuration::load(&document, &options.variables);
        if !findings.is_empty() {
            for finding in &findings {
                let message = &finding.to_string();
                observer.notify(&Event::Log { level: Level::Error, message });
            }
            return Err(RunError::Invalid(findings));
        }
        let redactor = Redactor::of(&scope.secrets);
        let log = |level: Level, message: &str| {
            observer.notify(&Event::Log { level, message: &redactor.text(message) });
        };
        let failures = dynamic(&mut scope, &options, programs.as_ref(), &log).await;
        for failure in &failures {
            log(Level::Debug, failure);
        }
        if !failures.is_empty() {
            // The Chaos Toolkit omits the space too.
            log(
                Level::Warning,
                "Some of the dynamic configuration failed to be loaded.Please review the log file \
                 for understanding what happened.",
            );
        }
        let mut experiment = document.value;
        if let Value::Object(map) = &mut experiment {
            if let Some(title) = map.get("title") {
                let title = scope.substitute(title);
                map.insert("title".to_owned(), title);
            }
            let dry = options.dry.map_or(Value::Null, |dry| Value::String(dry.to_string()));
            map.insert("dry".to_owned(), dry);
        }
        let hypothesis_strategy = strategy(options.hypothesis_strategy, &experiment, "hypothesis")?;
        let rollback_strategy = strategy(options.rollback_strategy, &experiment, "rollbacks")?;
        let journal = new_journal(redactor.value(&experiment), Moment::now());
        Ok(Self {
            experiment,
            scope,
            options,
            hypothesis_strategy,
            rollback_strategy,
            programs,
            observer,
            signals,
            redactor,
            journal: Mutex::new(journal),
            next_id: AtomicU64::new(1),
        })
    }
}

/// The strategy of the options, or else that of the experiment.
fn strategy<T: FromStr<Err = String> + Default>(
    option: Option<T>,
    experiment: &Value,
    part: &str,
) -> Result<T, RunError> {
    option.map_or_else(|| document::strategy(experiment, part), Ok).map_err(RunError::Crashed)
}

/// Runs the probes in the configuration. Entries whose probe fails are left out.
async fn dynamic(
    scope: &mut Scope,
    options: &RunOptions,
    programs: &dyn Programs,
    log: &(impl Fn(Level, &str) + Sync),
) -> Vec<String> {
    let mut failures = Vec::new();
    for (key, value) in std::mem::take(&mut scope.configuration) {
        if value["type"] != "probe" {
            scope.configuration.insert(key, value);
            continue;
        }
        let context = Context { scope, options, programs };
        let answer = provider::run(&value, context).await;
        let kind = value["provider"]["type"].as_str().unwrap_or("");
        if let Ok(answer) = &answer
            && let Some(warning) = answer.warning
        {
            log(Level::Warning, warning);
        }
        match answer.map(|answer| result_of(kind, answer.output)) {
            Ok(Ok(value)) => {
                scope.configuration.insert(key, value);
            }
            Ok(Err(message)) | Err(Failure::Failed(message) | Failure::Crash(message)) => {
                failures.push(format!("Failed to load configuration '{key}': {message}"));
            }
        }
    }
    failures
}

/// The part of a result that becomes a value of the configuration.
fn result_of(kind: &str, output: Value) -> Result<Value, String> {
    let text = |key: &str| output[key].as_str().unwrap_or("").to_owned();
    match kind {
        "process" if output["status"].as_i64() == Some(0) => {
            Ok(Value::String(text("stdout").trim().to_owned()))
        }
        "process" => Err(text("stderr")),
        "http" => Ok(output["body"].clone()),
        _ => Ok(output),
    }
}
