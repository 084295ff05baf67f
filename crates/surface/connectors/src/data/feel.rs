//! FEEL over JSON, and ISO 8601 durations.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value};
use skep_env::{Clock, OsRandom, Random, SystemClock};
use skep_feel::{Context, Environment, Expression, Value as FeelValue, WarningKind};

use super::created::{self, Created};
use crate::limits::RESULT_BYTES_MAX;

/// The variables of an expression.
#[derive(Clone, Default)]
pub(crate) struct Scope {
    variables: BTreeMap<String, FeelValue>,
    /// By default, each evaluation gets a new one.
    environment: Option<Environment>,
}

/// The current time, and a new random seed.
pub(super) fn environment() -> Environment {
    Environment { random_seed: OsRandom.next_u64(), ..Environment::at(SystemClock.now_ms()) }
}

impl Scope {
    /// The entries of an object.
    pub(crate) fn of(object: &Value) -> Self {
        Self::of_context(&from_json(object))
    }

    /// The entries of a result, and the whole as `response`.
    pub(crate) fn of_result(result: FeelValue) -> Self {
        Self::of_context(&result).with("response", result)
    }

    pub(crate) fn of_context(context: &FeelValue) -> Self {
        let entries = context.as_context().into_iter().flat_map(Context::entries);
        let variables = entries.map(|(name, value)| (name.to_string(), value.clone())).collect();
        Self { variables, environment: None }
    }

    pub(crate) fn with(mut self, name: &str, value: FeelValue) -> Self {
        self.variables.insert(name.to_owned(), value);
        self
    }

    pub(super) fn at(self, environment: Environment) -> Self {
        Self { environment: Some(environment), ..self }
    }
}

pub(crate) fn context<const N: usize>(entries: [(&str, FeelValue); N]) -> FeelValue {
    FeelValue::Context(entries.into_iter().map(|(name, value)| (name.into(), value)).collect())
}

pub(crate) fn from_json(json: &Value) -> FeelValue {
    match json {
        Value::Null => FeelValue::Null,
        Value::Bool(value) => (*value).into(),
        Value::Number(number) => FeelValue::from_json(&number.to_string()).into(),
        Value::String(text) => text.as_str().into(),
        Value::Array(items) => items.iter().map(from_json).collect::<Vec<_>>().into(),
        Value::Object(entries) => FeelValue::Context(
            entries.iter().map(|(name, it)| (name.as_str().into(), from_json(it))).collect(),
        ),
    }
}

pub(crate) fn to_json(name: &str, msgpack: &[u8]) -> Result<Value, String> {
    serde_json::from_str(&to_text(name, msgpack)?).map_err(|it| format!("{name} failed: {it}"))
}

/// The JSON text, without a tree.
pub(crate) fn to_text(name: &str, msgpack: &[u8]) -> Result<String, String> {
    let mut json = String::new();
    skep_feel::msgpack::append_json(msgpack, &mut json)
        .map_err(|it| format!("{name} failed: {it}"))?;
    Ok(json)
}

/// A value as a variable stores it, and still as MessagePack.
fn storable(name: &str, value: &FeelValue) -> Result<FeelValue, String> {
    let bytes = value.to_msgpack();
    if bytes.len() > RESULT_BYTES_MAX {
        return Err(format!(
            "the value of {name} exceeds {RESULT_BYTES_MAX} bytes; select a part of the response with \
             resultExpression, or set storeResponse"
        ));
    }
    FeelValue::from_msgpack_shared(bytes.into()).map_err(|it| format!("{name} failed: {it}"))
}

/// An expression, with the name of its setting.
pub(crate) struct Feel {
    name: &'static str,
    expression: Expression,
}

impl Feel {
    /// `None` for an empty text. The leading `=` is optional.
    pub(crate) fn parse(name: &'static str, text: &str) -> Result<Option<Self>, String> {
        let text = text.trim();
        let text = text.strip_prefix('=').unwrap_or(text);
        if text.is_empty() {
            return Ok(None);
        }
        let expression = Expression::parse(text)
            .map_err(|error| format!("{name} is not valid FEEL: {error}"))?;
        let reads_root = || expression.variables().iter().any(|it| &**it == "camunda");
        for (path, what) in [
            ("camunda.vars", "cluster variables"),
            ("camunda.processInstance", "camunda.processInstance"),
        ] {
            if text.contains(path) && reads_root() {
                return Err(format!("{name} cannot read {what}: use an input or output mapping"));
            }
        }
        if !skep_bpmn::secrets::names_in(&expression).is_empty() {
            return Err(format!(
                "{name} cannot use camunda.secrets: only input mappings and the plain properties of a listener can"
            ));
        }
        Ok(Some(Self { name, expression }))
    }

    /// The value of a listener's property, with the placeholder `{{camunda.secrets.NAME}}` for each reference.
    pub(crate) fn evaluate_constant(
        name: &'static str,
        text: &str,
    ) -> Result<Option<Value>, String> {
        let parsed = Expression::parse(text.trim().trim_start_matches('='));
        let names = parsed.as_ref().map(skep_bpmn::secrets::names_in).unwrap_or_default();
        let (Ok(expression), false) = (parsed, names.is_empty()) else {
            return Self::parse(name, text)?.map(|it| it.evaluate(&Scope::default())).transpose();
        };
        let is_plain =
            |it: &str| it.bytes().all(|it| it.is_ascii_alphanumeric() || b"_-.".contains(&it));
        let paths = expression.paths_into(skep_bpmn::secrets::ROOT);
        if !paths.iter().all(|it| it.is_copied)
            || !names.iter().all(|it| is_plain(it) && !it.starts_with('-'))
        {
            return Err(format!(
                "{name} may only copy or concatenate secrets, and their names need ASCII letters, digits, _ and -"
            ));
        }
        let placeholder =
            |it: &Arc<str>| (Arc::clone(it), format!("{{{{camunda.secrets.{it}}}}}").into());
        let secrets = FeelValue::Context(names.iter().map(placeholder).collect());
        let scope =
            Scope::default().with(skep_bpmn::secrets::ROOT, context([("secrets", secrets)]));
        Self { name, expression }.evaluate(&scope).map(Some)
    }

    /// Whether it may call `createDocument`.
    pub(crate) fn creates_documents(&self) -> bool {
        self.expression.text().contains(created::FUNCTION)
    }

    /// Its first call that cannot have a result.
    pub(crate) fn lint(&self, is_function: &dyn Fn(&str) -> bool) -> Option<String> {
        let warning = self.expression.lint(is_function).into_iter().next()?;
        Some(format!("In {}, {}.", self.name, warning.message))
    }

    /// The result, as a variable would store it.
    pub(crate) fn evaluate(&self, scope: &Scope) -> Result<Value, String> {
        to_json(self.name, &self.value(scope)?.to_msgpack())
    }

    fn value(&self, scope: &Scope) -> Result<FeelValue, String> {
        let failed = |error: &dyn std::fmt::Display| format!("{} failed: {error}", self.name);
        let environment = scope.environment.clone().unwrap_or_else(environment);
        // It can take a second, which would delay the heartbeats of a network thread.
        let result =
            skep_env::blocking(|| self.expression.evaluate(&scope.variables, &environment))
                .map_err(|it| failed(&it))?;
        // A misspelled `bpmnError` would be null, which means that all is well.
        if let Some(warning) =
            result.warnings.iter().find(|it| it.kind == WarningKind::NoFunctionFound)
        {
            return Err(failed(&warning.message));
        }
        Ok(result.value)
    }

    /// The entries of the result; none if it is null.
    pub(crate) fn evaluate_context(&self, scope: &Scope) -> Result<Map<String, Value>, String> {
        match self.evaluate(scope)? {
            Value::Object(entries) => Ok(entries),
            Value::Null => Ok(Map::new()),
            _ => Err(self.no_context()),
        }
    }

    fn no_context(&self) -> String {
        format!("{} has to return a context, such as {{name: value}}, or null", self.name)
    }
}

/// `resultVariable` and `resultExpression`.
pub(crate) struct ResultMapping {
    pub(crate) variable: Option<String>,
    pub(crate) expression: Option<Feel>,
}

impl ResultMapping {
    pub(crate) fn creates_documents(&self) -> bool {
        self.expression.as_ref().is_some_and(Feel::creates_documents)
    }

    fn scope(&self, result: FeelValue, created: &Created) -> Scope {
        let scope = Scope::of_result(result);
        if self.creates_documents() { created.bind(scope) } else { scope }
    }

    /// The variables to set.
    pub(crate) fn apply(
        &self,
        result: &Value,
        created: &Created,
    ) -> Result<Map<String, Value>, String> {
        let mut variables =
            Map::from_iter(self.variable.clone().map(|name| (name, result.clone())));
        if let Some(expression) = &self.expression {
            variables.extend(expression.evaluate_context(&self.scope(from_json(result), created))?);
        }
        Ok(variables)
    }

    /// Like [`Self::apply`], but without a tree of JSON values.
    pub(crate) fn select(&self, result: &FeelValue, created: &Created) -> Result<Context, String> {
        let mut variables = Vec::new();
        if let Some(name) = &self.variable {
            variables.push((name.as_str().into(), storable("resultVariable", result)?));
        }
        if let Some(expression) = &self.expression {
            let value = expression.value(&self.scope(result.clone(), created))?;
            match &storable(expression.name, &value)? {
                FeelValue::Context(entries) => variables.extend_from_slice(entries.entries()),
                FeelValue::Null => {}
                _ => return Err(expression.no_context()),
            }
        }
        Ok(variables.into())
    }
}

/// An ISO 8601 duration, or milliseconds.
pub(crate) fn duration(name: &str, text: &str) -> Result<Duration, String> {
    let iso = || skep_bpmn::timer::parse_duration_due(text, 0, &jiff::tz::TimeZone::UTC).ok();
    let millis = text.trim().parse::<i64>().ok().or_else(iso).and_then(|it| u64::try_from(it).ok());
    millis
        .map(Duration::from_millis)
        .ok_or_else(|| format!("{name} has to be an ISO 8601 duration, such as PT30S"))
}
