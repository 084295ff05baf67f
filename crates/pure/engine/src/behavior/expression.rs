//! Evaluating expressions over the variables of a scope.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::{Binding, Value as ModelValue};
use skep_feel::{
    Dialect, Environment, Evaluation, EvaluationError, Expression, List, Session, Value, Variables,
    Warning,
};
use skep_protocol::limits::NAME_BYTES_MAX;
use skep_protocol::{ErrorType, FeatureLevel, Key};

use super::secrets::evaluate_in_scope;
use super::{explain, variables};
use crate::context::Context;
use crate::problem::{Outcome, Problem};
use crate::state::{CLUSTER_VARIABLES_ROOT, State};

/// Variables of a scope as FEEL sees them: read on demand, innermost scope first.
pub(crate) struct ScopeVariables<'a> {
    state: &'a State,
    scopes: Vec<Key>,
    /// Names that the innermost scope does not show.
    hidden: BTreeSet<&'a str>,
    /// A variable that is not stored, and hides those of its name.
    overlay: Option<(String, Bytes)>,
    /// The tenant whose cluster variables are visible if there is no scope.
    tenant_id: Option<&'a str>,
}

impl<'a> ScopeVariables<'a> {
    pub(crate) fn new(state: &'a State, scope_key: Key) -> Self {
        let scopes = variables::scopes(state, scope_key);
        Self { state, scopes, hidden: BTreeSet::new(), overlay: None, tenant_id: None }
    }

    pub(crate) fn or_in_tenant(self, tenant_id: Option<&'a str>) -> Self {
        Self { tenant_id, ..self }
    }

    /// Without what the innermost scope has under these names.
    pub(crate) fn hiding(self, hidden: BTreeSet<&'a str>) -> Self {
        Self { hidden, ..self }
    }

    pub(crate) fn with(self, overlay: Option<(String, Bytes)>) -> Self {
        Self { overlay, ..self }
    }

    /// The bytes of a variable.
    pub(crate) fn stored(&self, name: &str) -> Option<Bytes> {
        self.overlaid(name).or_else(|| variables::find(self.state, self.scopes_of(name), name))
    }

    /// See [`State::masked_cluster_variables`].
    pub(crate) fn masked_cluster_variables(&self) -> Option<(Value, Arc<BTreeSet<String>>)> {
        self.state.masked_cluster_variables(|| self.tenant_id())
    }

    fn tenant_id(&self) -> Option<String> {
        match self.scopes.last() {
            Some(root) => self.state.element_instances.read(root, |it| it.record.tenant_id.clone()),
            None => self.tenant_id.map(str::to_owned),
        }
    }

    /// The value of a name that no variable has: `camunda` has the cluster variables and the process instance.
    fn reserved(&self, name: &str) -> Option<Value> {
        if name != CLUSTER_VARIABLES_ROOT {
            return None;
        }
        let root = self.state.cluster_value(name, || self.tenant_id());
        let Some(key) = self.scopes.last() else { return root };
        let business_id =
            self.state.element_instances.read(key, |it| it.record.business_id.clone());
        let instance = skep_feel::Context::empty()
            .with("key", i64::try_from(*key).ok().into())
            .with("businessId", business_id.filter(|id| !id.is_empty()).into());
        let root = root.and_then(|it| it.as_context().cloned());
        Some(
            root.unwrap_or_else(skep_feel::Context::empty)
                .with("processInstance", instance.into())
                .into(),
        )
    }

    fn overlaid(&self, name: &str) -> Option<Bytes> {
        self.overlay.as_ref().filter(|(other, _)| other == name).map(|(_, value)| value.clone())
    }

    fn scopes_of(&self, name: &str) -> &[Key] {
        self.scopes.get(usize::from(self.hidden.contains(name))..).unwrap_or_default()
    }
}

impl Variables for ScopeVariables<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        if let Some(bytes) = self.overlaid(name) {
            return Value::from_msgpack_shared(bytes).ok();
        }
        let stored =
            self.scopes_of(name).iter().find_map(|scope| self.state.decoded_variable(*scope, name));
        stored.unwrap_or_else(|| self.reserved(name))
    }
}

/// Where an expression is evaluated. A start event has no scope, but it has a tenant.
#[derive(Clone, Copy)]
pub(crate) struct Site<'a> {
    pub(crate) scope_key: Key,
    pub(crate) tenant_id: Option<&'a str>,
}

impl From<Key> for Site<'_> {
    fn from(scope_key: Key) -> Self {
        Self { scope_key, tenant_id: None }
    }
}

/// Time and seed of one evaluation, which is part of the work of a command.
pub(crate) struct Evaluating<'a> {
    environment: Environment,
    /// Steps of all evaluations of the command.
    work: &'a Cell<u64>,
}

impl<'a> Evaluating<'a> {
    /// An evaluation that is no part of a command.
    pub(crate) fn new(environment: Environment, work: &'a Cell<u64>) -> Self {
        Self { environment, work }
    }

    /// The same as if it were another time.
    fn at(mut self, now_ms: i64) -> Self {
        self.environment.now_ms = now_ms;
        self
    }

    /// Counts the work of an evaluation.
    pub(crate) fn spent(&self, steps: u64) {
        self.work.set(self.work.get().saturating_add(steps));
    }
}

impl Deref for Evaluating<'_> {
    type Target = Environment;

    fn deref(&self) -> &Environment {
        &self.environment
    }
}

/// Evaluates an expression; what makes it fail becomes a problem of the given kind.
pub(crate) fn evaluate(
    expression: &Expression,
    variables: &dyn Variables,
    environment: &Evaluating<'_>,
    error_type: ErrorType,
) -> Outcome<Evaluation> {
    let mut session = Session::new(environment);
    let value = expression.evaluate_in(variables, &mut session);
    environment.spent(session.steps_spent());
    let warnings = session.take_warnings();
    let error = match value {
        Ok(value) => return Ok(Evaluation { value, warnings }),
        Err(error) => error,
    };
    let text = expression.text();
    let lead = match error {
        EvaluationError::AssertionFailed(cause) => {
            let before = explain::warnings(expression, &warnings);
            let stop = if before.is_empty() { "" } else { "." };
            format!("Assertion failure on evaluate the expression '{text}': {cause}{stop}{before}")
        }
        error => format!("Failed to evaluate expression '{text}': {error}"),
    };
    let inputs = explain::inputs([expression], variables);
    Err(Problem::new(error_type, format!("{lead}{inputs}")))
}

/// Encodes a value as MessagePack.
pub(crate) fn encode(value: &Value) -> Bytes {
    let mut out = Vec::with_capacity(16);
    value.write_msgpack(&mut out);
    out.into()
}

/// What an expression gave, with all that the message of a possible incident needs.
struct Evaluated<'a> {
    expression: &'a Expression,
    value: Value,
    warnings: Vec<Warning>,
    scope_key: Key,
}

impl Context<'_> {
    /// Time and seed of an evaluation; no two evaluations of a cluster have the same seed.
    pub(crate) fn environment(&self) -> Evaluating<'_> {
        let evaluation = self.evaluations.get();
        self.evaluations.set(evaluation.wrapping_add(1));
        let partition = u64::from(self.settings.partition_id);
        // Positions stay below 2^40, partitions below 2^16; what is shifted out does not matter.
        let random_seed = self.state.meta.last_position ^ (evaluation << 40) ^ (partition << 48);
        let environment = Environment { random_seed, ..Environment::at(self.now_ms) };
        Evaluating { environment, work: &self.budget.work }
    }

    /// Evaluates an expression over the variables of a scope.
    pub(crate) fn evaluate(
        &self,
        expression: &Expression,
        scope_key: Key,
        error_type: ErrorType,
    ) -> Outcome<Value> {
        if let Some(value) = expression.as_literal() {
            return Ok(value.clone());
        }
        let variables = ScopeVariables::new(&self.state, scope_key);
        Ok(evaluate_in_scope(expression, &variables, &self.environment(), error_type)?.value)
    }

    fn evaluate_with_warnings<'a>(
        &self,
        expression: &'a Expression,
        scope_key: Key,
    ) -> Outcome<Evaluated<'a>> {
        self.evaluate_with_warnings_at(expression, scope_key.into(), self.now_ms)
    }

    fn evaluate_with_warnings_at<'a>(
        &self,
        expression: &'a Expression,
        Site { scope_key, tenant_id }: Site<'_>,
        now_ms: i64,
    ) -> Outcome<Evaluated<'a>> {
        let variables = ScopeVariables::new(&self.state, scope_key).or_in_tenant(tenant_id);
        let environment = self.environment().at(now_ms);
        let Evaluation { value, warnings } =
            evaluate_in_scope(expression, &variables, &environment, ErrorType::ExtractValueError)?;
        Ok(Evaluated { expression, value, warnings, scope_key })
    }

    /// The problem of a value that has the wrong type.
    fn wrong_type(&self, evaluated: &Evaluated<'_>, expected: &str) -> Problem {
        let lead = format!(
            "Expected result of the expression '{}' to be '{expected}', but was '{}'.",
            evaluated.expression.text(),
            evaluated.value.type_name().to_uppercase(),
        );
        self.problem_of(evaluated, &lead)
    }

    fn problem_of(&self, evaluated: &Evaluated<'_>, lead: &str) -> Problem {
        let warnings = explain::warnings(evaluated.expression, &evaluated.warnings);
        let variables = ScopeVariables::new(&self.state, evaluated.scope_key);
        let inputs = explain::inputs([evaluated.expression], &variables);
        Problem::new(ErrorType::ExtractValueError, format!("{lead}{warnings}{inputs}"))
            .at_scope(evaluated.scope_key)
    }

    /// An attribute that must give a string: the name or id of something.
    pub(crate) fn evaluate_string(&self, value: &ModelValue, scope_key: Key) -> Outcome<String> {
        match value {
            ModelValue::Static(text) => Ok(String::from(&**text)),
            ModelValue::Expression(expression) => {
                let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
                match &evaluated.value {
                    Value::String(text) => self.name(&evaluated, text),
                    _ => Err(self.wrong_type(&evaluated, "STRING")),
                }
            }
        }
    }

    /// A binding whose version tag is no expression. Below feature level 3 every tag is static text.
    pub(crate) fn evaluate_binding<'a>(
        &self,
        binding: &'a Binding,
        scope_key: Key,
    ) -> Outcome<Cow<'a, Binding>> {
        let expression =
            binding.tag_expression().filter(|_| self.feature_level >= FeatureLevel::V3);
        let Some(expression) = expression else { return Ok(Cow::Borrowed(binding)) };
        let evaluated = self.evaluate_with_warnings(&expression, scope_key)?;
        match &evaluated.value {
            // An empty tag would select the versions that have none.
            Value::String(tag) if !tag.trim().is_empty() => {
                Ok(Cow::Owned(Binding::VersionTag(self.name(&evaluated, tag)?.into())))
            }
            Value::String(_) => {
                let lead = format!(
                    "Expected result of the expression '{}' to be a version tag, but it is blank.",
                    evaluated.expression.text()
                );
                Err(self.problem_of(&evaluated, &lead))
            }
            _ => Err(self.wrong_type(&evaluated, "STRING")),
        }
    }

    /// An assignee or a business id; empty for none. Null means none, unless it comes with a warning, as that of a
    /// missing variable does.
    pub(crate) fn evaluate_optional_string(
        &self,
        value: Option<&ModelValue>,
        scope_key: Key,
    ) -> Outcome<String> {
        let expression = match value {
            None => return Ok(String::new()),
            Some(ModelValue::Static(text)) => return Ok(text.to_string()),
            Some(ModelValue::Expression(expression)) => expression,
        };
        let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
        match &evaluated.value {
            Value::String(text) => self.name(&evaluated, text),
            Value::Null if evaluated.warnings.is_empty() => Ok(String::new()),
            _ => Err(self.wrong_type(&evaluated, "STRING")),
        }
    }

    /// A text that becomes a key of the state: what is sent has the same limit, static texts of a model too.
    fn name(&self, evaluated: &Evaluated<'_>, text: &str) -> Outcome<String> {
        if text.len() <= NAME_BYTES_MAX {
            return Ok(text.to_owned());
        }
        let lead = format!(
            "Expected result of the expression '{}' to have at most {NAME_BYTES_MAX} bytes, because it is used as \
             a name, but it has {}. Use a shorter string, for example an id.",
            evaluated.expression.text(),
            text.len()
        );
        Err(self.problem_of(evaluated, &lead))
    }

    /// An attribute that must give an integer.
    pub(crate) fn evaluate_integer(&self, value: &ModelValue, scope_key: Key) -> Outcome<i64> {
        match value {
            ModelValue::Static(text) => text.trim().parse().map_err(|_| {
                Problem::new(
                    ErrorType::ExtractValueError,
                    format!("Expected an integer, but found '{text}'. Change the model."),
                )
                .at_scope(scope_key)
            }),
            ModelValue::Expression(expression) => {
                let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
                match &evaluated.value {
                    Value::Number(number) => {
                        number.to_i64().ok_or_else(|| self.wrong_type(&evaluated, "INTEGER"))
                    }
                    _ => Err(self.wrong_type(&evaluated, "NUMBER")),
                }
            }
        }
    }

    /// An expression that must give a boolean.
    pub(crate) fn evaluate_boolean(
        &self,
        expression: &Expression,
        scope_key: Key,
    ) -> Outcome<bool> {
        let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
        match evaluated.value {
            Value::Boolean(boolean) => Ok(boolean),
            _ => Err(self.wrong_type(&evaluated, "BOOLEAN")),
        }
    }

    /// The same over variables that are not only those of a scope.
    pub(crate) fn evaluate_boolean_over(
        &self,
        expression: &Expression,
        variables: &dyn Variables,
        scope_key: Key,
    ) -> Outcome<bool> {
        let error_type = ErrorType::ExtractValueError;
        let Evaluation { value, warnings } =
            evaluate(expression, variables, &self.environment(), error_type)?;
        match value {
            Value::Boolean(boolean) => Ok(boolean),
            value => {
                let evaluated = Evaluated { expression, value, warnings, scope_key };
                Err(self.wrong_type(&evaluated, "BOOLEAN"))
            }
        }
    }

    /// An expression that must give a list.
    pub(crate) fn evaluate_list(&self, expression: &Expression, scope_key: Key) -> Outcome<List> {
        let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
        match &evaluated.value {
            Value::List(list) => Ok(list.clone()),
            _ => Err(self.wrong_type(&evaluated, "ARRAY")),
        }
    }

    /// A correlation key: text, or a number truncated to an integer.
    pub(crate) fn evaluate_correlation_key(
        &self,
        expression: &Expression,
        scope_key: Key,
    ) -> Outcome<String> {
        let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
        match &evaluated.value {
            Value::String(text) => self.name(&evaluated, text),
            Value::Number(number) => number
                .truncate_to_i64()
                .map(|integer| integer.to_string())
                .ok_or_else(|| self.wrong_type(&evaluated, "STRING or NUMBER")),
            other => {
                let lead = format!(
                    "Failed to extract the correlation key for '{}': The value must be either a string or a number, but was '{}'.",
                    expression.text(),
                    other.type_name().to_uppercase(),
                );
                Err(self.problem_of(&evaluated, &lead))
            }
        }
    }

    /// An attribute that must give a list of strings; static text is a comma list.
    pub(crate) fn evaluate_string_list(
        &self,
        value: &ModelValue,
        scope_key: Key,
    ) -> Outcome<Vec<String>> {
        match value {
            ModelValue::Static(text) => Ok(text
                .split(',')
                .map(str::trim)
                .filter(|part| !part.is_empty())
                .map(str::to_owned)
                .collect()),
            ModelValue::Expression(expression) => {
                let evaluated = self.evaluate_with_warnings(expression, scope_key)?;
                let list = match &evaluated.value {
                    Value::List(list) => list
                        .iter()
                        .map(|item| match item {
                            Value::String(text) => Some(text.to_string()),
                            _ => None,
                        })
                        .collect::<Option<Vec<_>>>(),
                    _ => None,
                };
                list.ok_or_else(|| self.wrong_type(&evaluated, "ARRAY of STRING"))
            }
        }
    }

    /// An attribute that gives a date, duration or cycle as it is at a time; temporal values print as
    /// their exact text.
    pub(crate) fn evaluate_temporal_text(
        &self,
        value: &ModelValue,
        site: Site<'_>,
        now_ms: i64,
    ) -> Outcome<String> {
        let expression = match value {
            ModelValue::Static(text) => return Ok(text.to_string()),
            ModelValue::Expression(expression) => expression,
        };
        let evaluated = self.evaluate_with_warnings_at(expression, site, now_ms)?;
        match &evaluated.value {
            Value::String(text) => Ok(text.to_string()),
            Value::Date(_)
            | Value::DateTime(_)
            | Value::DaysTimeDuration(_)
            | Value::YearsMonthsDuration(_) => {
                Ok(evaluated.value.shown_in(Dialect::Dmn).to_string())
            }
            _ => Err(self.wrong_type(&evaluated, "STRING, DATE_TIME or DURATION")),
        }
    }

    /// A due date of a user task, as clients read it.
    pub(crate) fn evaluate_date_text(&self, value: &ModelValue, scope_key: Key) -> Outcome<String> {
        let text = self.evaluate_temporal_text(value, scope_key.into(), self.now_ms)?;
        skep_bpmn::timer::Date::text_for_clients(&text).map_err(|error| {
            Problem::new(ErrorType::ExtractValueError, error.to_string()).at_scope(scope_key)
        })
    }
}
