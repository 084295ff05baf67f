//! The task headers that decide what becomes of a job: result mapping, error expression and backoff.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value, json};
use skep_env::{OsRandom, Random};
use skep_feel::{EvaluationError, Function, NativeFunction, Session, Value as FeelValue};

use super::backoff;
use crate::data::created::{self, Created};
use crate::data::feel::{self, Feel, ResultMapping, Scope, from_json};
use crate::data::loss::Losses;
use crate::data::media::plain;
use crate::failure::Failure;
use crate::limits::{ERROR_VARIABLE_BYTES_MAX, OVERLOAD_BACKOFF, WAIT_MAX, WAITS_MAX};
use crate::outbound::connector::step::Step;
use crate::secrets::Mask;

type Variables = Map<String, Value>;

#[derive(Debug, PartialEq)]
pub(super) enum Outcome {
    /// The variables as a JSON object.
    Complete(String),
    /// Completes the job of an ad-hoc sub-process.
    Step(Step),
    Throw {
        code: String,
        message: String,
        variables: Variables,
    },
    Fail {
        retries: i64,
        backoff: Duration,
        message: String,
        variables: Variables,
    },
    /// Nothing was sent. The job returns after a backoff, and keeps its retries.
    Defer(Duration, String),
}

impl Outcome {
    pub(super) fn incident(message: String) -> Self {
        Self::failed(message.into(), 0, Duration::ZERO)
    }

    /// The outcome of an ad-hoc sub-process's job. `decide` applies the task headers, which do not see intermediate steps.
    pub(super) fn of_step(step: Option<Step>, decide: impl FnOnce() -> Self) -> Self {
        let mut step = match step {
            Some(step) if !step.is_final => return Self::Step(step),
            Some(step) => step,
            // After `ignoreError()`. A completion without a result would leave the sub-process waiting.
            None => Step { cancels_running: true, is_final: true, ..Step::default() },
        };
        match decide() {
            Self::Complete(json) => match serde_json::from_str::<Map<_, _>>(&json) {
                Ok(mapped) => {
                    step.variables.extend(mapped);
                    Self::Step(step)
                }
                Err(error) => Self::incident(format!("the result cannot be read: {error}")),
            },
            other => other,
        }
    }

    /// An incident instead, if the process would continue with an altered part of the response.
    pub(super) fn unless_altered(self, losses: &Losses) -> Self {
        const PAYLOAD: &str = "the response";
        let checked = match &self {
            _ if losses.is_empty() => Ok(()),
            Self::Complete(json) => losses.check(PAYLOAD, json),
            Self::Step(Step { variables, .. }) | Self::Throw { variables, .. } => {
                losses.check(PAYLOAD, &json!(variables))
            }
            Self::Fail { .. } | Self::Defer(..) => Ok(()),
        };
        match checked {
            Ok(()) => self,
            Err(cause) => {
                Self::incident(format!("{cause}. Resolving this incident repeats the call"))
            }
        }
    }

    fn failed(mut failure: Failure, retries: i64, backoff: Duration) -> Self {
        if let Some(details) =
            failure.variables.as_mut().filter(|it| it.to_msgpack().len() > ERROR_VARIABLE_BYTES_MAX)
        {
            let omitted = format!("the response exceeds {ERROR_VARIABLE_BYTES_MAX} bytes");
            *details = from_json(&json!({"omitted": omitted}));
        }
        let error = feel::to_json("error", &failure.value().to_msgpack()).unwrap_or_default();
        let variables = Map::from_iter([("error".to_owned(), error)]);
        let code = failure.code.map(|code| format!(" (error code {code})")).unwrap_or_default();
        let retries = if failure.is_permanent { 0 } else { retries.max(0) };
        let backoff = backoff.max(failure.retry_after);
        Self::Fail { retries, backoff, message: failure.message + &code, variables }
    }

    /// The default outcome of a failure. `waits` counts how often the job has been throttled since its last retry.
    fn retried(mut failure: Failure, retries: i64, backoff: Duration, waits: &mut u32) -> Self {
        if !failure.is_throttled || *waits >= WAITS_MAX {
            *waits = 0;
            return Self::failed(failure, retries - 1, backoff);
        }
        // Jitter keeps the jobs that were throttled together from returning together.
        let wait = (OVERLOAD_BACKOFF * (1 << *waits)).min(WAIT_MAX);
        let wait = wait / 2 + wait * u32::from(OsRandom.next_u64().to_le_bytes()[0]) / 256;
        *waits += 1;
        failure.message.insert_str(0, "waiting without using a retry: ");
        Self::failed(failure, retries.max(1), backoff.max(wait))
    }

    /// An error expression may quote a successful response, which is not masked.
    fn masked(mut self, mask: &Mask) -> Self {
        if let Self::Throw { message, .. } | Self::Fail { message, .. } = &mut self {
            *message = mask.text(message);
        }
        if let Self::Fail { variables, .. } = &mut self {
            variables.values_mut().for_each(|it| *it = mask.value(it.take()));
        }
        self
    }

    /// The variables that it sets, as JSON.
    pub(super) fn variables(&self) -> String {
        match self {
            Self::Complete(json) => json.clone(),
            Self::Step(Step { variables, .. })
            | Self::Throw { variables, .. }
            | Self::Fail { variables, .. } => json!(variables).to_string(),
            Self::Defer(..) => String::new(),
        }
    }

    /// Its label in metrics, the last segment of its route, and the body.
    pub(super) fn into_command(self, retries: i64) -> (&'static str, &'static str, String) {
        let failure = |retries: i64, backoff: Duration, message: String, variables| {
            json!({"retries": retries, "retryBackOff": backoff.as_millis(), "errorMessage": message, "variables": Value::Object(variables)}).to_string()
        };
        match self {
            Self::Complete(variables) => {
                ("completed", "completion", format!(r#"{{"variables":{variables}}}"#))
            }
            Self::Step(step) => ("completed", "completion", step.into_body()),
            Self::Throw { code, message, variables } => (
                "bpmn_error",
                "error",
                json!({"errorCode": code, "errorMessage": message, "variables": variables})
                    .to_string(),
            ),
            Self::Fail { retries, backoff, message, variables } => {
                ("failed", "failure", failure(retries, backoff, message, variables))
            }
            Self::Defer(backoff, cause) => {
                let message = format!("deferred without using a retry: {cause}");
                ("deferred", "failure", failure(retries.max(1), backoff, message, Map::new()))
            }
        }
    }
}

/// The functions of an error expression: name, required parameters, and all parameters.
const FUNCTIONS: [(&str, usize, &[&str]); 3] = [
    ("bpmnError", 1, &["errorCode", "errorMessage", "variables"]),
    ("jobError", 1, &["errorMessage", "variables", "retries", "retryBackoff"]),
    ("ignoreError", 0, &["variables"]),
];

/// Returns its arguments as a context, with its name as `errorType`.
struct ErrorFunction {
    name: &'static str,
    required: usize,
    parameters: Vec<Arc<str>>,
}

impl NativeFunction for ErrorFunction {
    fn parameters(&self) -> &[Arc<str>] {
        &self.parameters
    }

    fn required_parameters(&self) -> usize {
        self.required
    }

    fn call(
        &self,
        arguments: &[FeelValue],
        _: &mut Session<'_>,
    ) -> Result<FeelValue, EvaluationError> {
        let entries = self.parameters.iter().cloned().zip(arguments.iter().cloned());
        Ok(FeelValue::Context(entries.chain([("errorType".into(), self.name.into())]).collect()))
    }
}

pub(crate) struct Expressions {
    result: ResultMapping,
    error: Option<Feel>,
    backoff: Duration,
    pub(super) created: Created,
}

impl Expressions {
    pub(crate) fn read(headers: &BTreeMap<String, String>) -> Result<Self, String> {
        let header = |name: &str| headers.get(name).map(|it| it.trim()).filter(|it| !it.is_empty());
        let expression = |name| Feel::parse(name, header(name).unwrap_or_default());
        Ok(Self {
            result: ResultMapping {
                variable: header("resultVariable").map(str::to_owned),
                expression: expression("resultExpression")?,
            },
            error: expression("errorExpression")?,
            backoff: feel::duration("retryBackoff", header("retryBackoff").unwrap_or("0"))?,
            created: Created::default(),
        })
    }

    pub(crate) fn lint(&self) -> Option<String> {
        let creates = |name: &str| name == created::FUNCTION;
        let is_function = |name: &str| {
            creates(name) || name == backoff::NAME || FUNCTIONS.iter().any(|it| it.0 == name)
        };
        let in_result = self.result.expression.as_ref().and_then(|it| it.lint(&creates));
        in_result.or_else(|| self.error.as_ref()?.lint(&is_function))
    }

    pub(super) fn create_documents(&self) -> bool {
        self.result.creates_documents() || self.error.as_ref().is_some_and(Feel::creates_documents)
    }

    /// A failure is masked before the expression sees it, which could otherwise re-encode a secret.
    pub(super) fn decide(
        &self,
        result: Result<FeelValue, Failure>,
        (retries, waits): (i64, &mut u32),
        mask: &Mask,
    ) -> Outcome {
        let select = |response: FeelValue| {
            let variables = self.result.select(&response, &self.created)?;
            let json =
                feel::to_text("the result", &FeelValue::Context(variables.clone()).to_msgpack())?;
            Ok((response, variables, Outcome::Complete(json)))
        };
        let (response, usual) = match result.and_then(select) {
            Ok((.., outcome)) if self.error.is_none() => return outcome,
            Ok((mut response, variables, outcome)) => {
                // Camunda's documentation reads both the result and the mapped variables from `response`.
                if let FeelValue::Context(entries) = &mut response {
                    *entries =
                        entries.entries().iter().chain(variables.entries()).cloned().collect();
                }
                (response, outcome)
            }
            Err(failure) => {
                let failure = Failure { message: mask.text(&failure.message), ..failure };
                (
                    feel::context([("error", failure.value())]),
                    Outcome::retried(failure, retries, self.backoff, waits),
                )
            }
        };
        let chosen = self.evaluate_error(&response, retries);
        chosen.unwrap_or_else(|it| Some(Outcome::incident(it))).map_or(usual, |it| it.masked(mask))
    }

    fn evaluate_error(
        &self,
        response: &FeelValue,
        retries: i64,
    ) -> Result<Option<Outcome>, String> {
        let Some(expression) = &self.error else { return Ok(None) };
        let mut scope =
            Scope::of_result(response.clone()).with("job", from_json(&json!({"retries": retries})));
        // A mapped variable of this name wins.
        if let Some(outer) = response.as_context()
            && let Some(FeelValue::Context(own)) = &outer.get("response")
        {
            let all = outer.entries().iter().chain(own.entries());
            scope = scope.with("response", FeelValue::Context(all.cloned().collect()));
        }
        for (name, required, parameters) in FUNCTIONS {
            let parameters = parameters.iter().map(|it| Arc::from(*it)).collect();
            scope = scope.with(
                name,
                FeelValue::Function(Function::native(ErrorFunction { name, required, parameters })),
            );
        }
        if expression.creates_documents() {
            scope = self.created.bind(scope);
        }
        let error = expression.evaluate_context(&scope.with(backoff::NAME, backoff::function()))?;
        if error.is_empty() { Ok(None) } else { outcome_of(&error).map(Some) }
    }
}

/// The outcome that an error expression has chosen.
fn outcome_of(error: &Variables) -> Result<Outcome, String> {
    let text = |names: &[&str]| {
        names.iter().find_map(|it| error.get(*it).filter(|it| !it.is_null())).map(plain)
    };
    let invalid = |expected: &str| format!("errorExpression has to return {expected}");
    let message = text(&["errorMessage", "message"]).unwrap_or_default();
    let mut variables = match error.get("variables") {
        None | Some(Value::Null) => Map::new(),
        Some(other) => {
            other.as_object().cloned().ok_or_else(|| invalid("its variables as a context"))?
        }
    };
    match (
        text(&["errorType"]).as_deref(),
        text(&["errorCode", "code"]).filter(|it| !it.trim().is_empty()),
    ) {
        (None | Some("bpmnError"), Some(code)) => Ok(Outcome::Throw { code, message, variables }),
        (Some("ignoreError"), _) => Ok(Outcome::Complete(Value::Object(variables).to_string())),
        (Some("jobError"), _) => {
            let retries = text(&["retries"])
                .map_or(Ok(0), |it| it.parse::<i32>())
                .map_err(|_| invalid("whole retries"))?;
            let backoff = feel::duration(
                "the backoff of jobError",
                text(&["retryBackoff"]).as_deref().unwrap_or("0"),
            )?;
            variables.entry("error").or_insert_with(|| json!(message));
            Ok(Outcome::Fail { retries: retries.max(0).into(), backoff, message, variables })
        }
        _ => Err(invalid("null, bpmnError() with a code, jobError() or ignoreError()")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_throttled_job_waits_longer_each_time_and_then_uses_a_retry() {
        let failure = Failure { is_throttled: true, ..Failure::retryable("429", "Slow down") };
        let mut waits = 0;
        let attempts = (0..=WAITS_MAX).map(|_| {
            match Outcome::retried(failure.clone(), 3, Duration::ZERO, &mut waits) {
                Outcome::Fail { retries, backoff, .. } => (retries, backoff),
                other => panic!("{other:?}"),
            }
        });
        let (retries, backoffs): (Vec<_>, Vec<_>) = attempts.unzip();
        assert_eq!((retries, waits), ([vec![3; WAITS_MAX as usize], vec![2]].concat(), 0));
        assert!(
            backoffs[0] >= OVERLOAD_BACKOFF / 2
                && backoffs[0] < backoffs[3]
                && backoffs[15] >= WAIT_MAX / 2
        );
    }

    #[test]
    fn the_error_expression_chooses_the_command() {
        let command = |expression: &str, succeeds: bool| {
            let headers = [
                ("errorExpression", expression),
                ("resultExpression", "={n: body.n}"),
                ("retryBackoff", "PT2S"),
            ];
            let expressions =
                Expressions::read(&headers.map(|(a, b)| (a.to_owned(), b.to_owned())).into())
                    .unwrap();
            let result = succeeds
                .then(|| from_json(&json!({"body": {"n": 1}})))
                .ok_or(Failure::retryable("404", "Not Found"));
            let (_, route, body) =
                expressions.decide(result, (3, &mut 0), &Mask::default()).into_command(3);
            format!("{route} {body}")
        };
        for (expression, succeeds, expected) in [
            ("", true, r#"completion {"variables":{"n":1}}"#),
            (
                "={}",
                false,
                r#"failure {"retries":2,"retryBackOff":2000,"errorMessage":"Not Found (error code 404)""#,
            ),
            ("=if error.code = \"404\" then bpmnError(\"E\", \"m\") else null", true, "completion"),
            (
                "=bpmnError(error.code, error.message)",
                false,
                r#"error {"errorCode":"404","errorMessage":"Not Found""#,
            ),
            (
                "=bpmnError(\"E\", \"\", {s: n + response.n + response.body.n})",
                true,
                r#""variables":{"s":3}"#,
            ),
            ("=bpmnError(errorCode: \"E\")", true, r#"error {"errorCode":"E""#),
            ("={errorType: \"bpmnError\", code: \"E\"}", true, r#"error {"errorCode":"E""#),
            (
                "=jobError(\"m\")",
                true,
                r#"failure {"retries":0,"retryBackOff":0,"errorMessage":"m""#,
            ),
            (
                "=jobError(\"m\", {}, job.retries - 2, @\"PT1M\")",
                false,
                r#"{"retries":1,"retryBackOff":60000"#,
            ),
            (
                "=jobError(\"m\", {}, 2, backoff(job.retries, @\"PT1S\", 2, @\"PT1M\", 0))",
                false,
                r#"{"retries":2,"retryBackOff":4000"#,
            ),
            ("=ignoreError()", false, r#"completion {"variables":{}}"#),
            ("=bpmError(\"E\")", true, "No function found"),
            ("={a: 1}", true, r#"failure {"retries":0"#),
            ("=1", true, "has to return a context"),
        ] {
            let found = command(expression, succeeds);
            assert!(found.contains(expected), "{expression}: {found}");
        }
    }
}
