//! Evaluates the attributes of a model, and checks the types of their results.

use std::borrow::Cow;
use std::cell::Cell;

use skep_bpmn::model::{Binding, Value as ModelValue};
use skep_feel::{Dialect, Environment, Evaluation, Expression, List, Value, Variables, Warning};
use skep_protocol::limits::NAME_BYTES_MAX;
use skep_protocol::{ErrorType, Feature, FeatureLevel, Key, PartitionId};

use super::explain;
use super::expression::{Evaluating, ScopeVariables, Site, evaluate};
use super::problem::{Outcome, Problem};
use super::secrets::evaluate_in_scope;
use super::warnings::PendingWarnings;
use crate::state::State;

/// The FEEL evaluator of one command.
pub(crate) struct Feel<'c> {
    pub(crate) state: &'c State,
    pub(crate) partition_id: PartitionId,
    pub(crate) feature_level: FeatureLevel,
    pub(crate) now_ms: i64,
    /// The number of evaluations so far: each has a random seed of its own.
    pub(crate) evaluations: &'c Cell<u64>,
    /// The steps of all of them.
    pub(crate) work: &'c Cell<u64>,
    pub(crate) warnings: &'c PendingWarnings,
}

/// The result of an expression, with the details that an incident message needs.
struct Evaluated<'a> {
    expression: &'a Expression,
    value: Value,
    warnings: Vec<Warning>,
    scope_key: Key,
}

impl<'c> Feel<'c> {
    /// Time and seed of an evaluation; no two evaluations of a cluster have the same seed.
    pub(crate) fn environment(&self) -> Evaluating<'c> {
        let evaluation = self.evaluations.get();
        self.evaluations.set(evaluation.wrapping_add(1));
        let partition = u64::from(self.partition_id);
        // Positions stay below 2^40, partitions below 2^16; what is shifted out does not matter.
        let random_seed = self.state.meta.last_position ^ (evaluation << 40) ^ (partition << 48);
        let environment = Environment { random_seed, ..Environment::at(self.now_ms) };
        Evaluating::new(environment, self.work)
    }

    /// Keeps the warnings of an evaluation that has raised no incident with its element instance.
    #[inline]
    pub(crate) fn report(&self, expression: &Expression, warnings: &[Warning], scope_key: Key) {
        if !warnings.is_empty() && self.feature_level >= Feature::EXPRESSION_WARNINGS.level {
            self.warnings.add(self.state, scope_key, expression, warnings);
        }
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
        let variables = ScopeVariables::new(self.state, scope_key);
        let evaluation =
            evaluate_in_scope(expression, &variables, &self.environment(), error_type)?;
        self.report(expression, &evaluation.warnings, scope_key);
        Ok(evaluation.value)
    }

    /// Evaluates an expression and converts its result.
    fn evaluate_as<T>(
        &self,
        expression: &Expression,
        scope_key: Key,
        convert: impl FnOnce(&Evaluated<'_>) -> Outcome<T>,
    ) -> Outcome<T> {
        self.convert(&self.evaluate_at(expression, scope_key.into(), self.now_ms)?, convert)
    }

    /// The warnings go to the element instance, unless the conversion fails: then its incident has them.
    fn convert<T>(
        &self,
        evaluated: &Evaluated<'_>,
        convert: impl FnOnce(&Evaluated<'_>) -> Outcome<T>,
    ) -> Outcome<T> {
        let converted = convert(evaluated)?;
        self.report(evaluated.expression, &evaluated.warnings, evaluated.scope_key);
        Ok(converted)
    }

    fn evaluate_at<'a>(
        &self,
        expression: &'a Expression,
        Site { scope_key, tenant_id }: Site<'_>,
        now_ms: i64,
    ) -> Outcome<Evaluated<'a>> {
        let variables = ScopeVariables::new(self.state, scope_key).or_in_tenant(tenant_id);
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
        let variables = ScopeVariables::new(self.state, evaluated.scope_key);
        let inputs = explain::inputs([evaluated.expression], &variables);
        Problem::new(ErrorType::ExtractValueError, format!("{lead}{warnings}{inputs}"))
            .at_scope(evaluated.scope_key)
    }

    /// An attribute that must give a string: the name or id of something.
    pub(crate) fn string(&self, value: &ModelValue, scope_key: Key) -> Outcome<String> {
        match value {
            ModelValue::Static(text) => Ok(String::from(&**text)),
            ModelValue::Expression(expression) => {
                self.evaluate_as(expression, scope_key, |evaluated| match &evaluated.value {
                    Value::String(text) => self.name(evaluated, text),
                    _ => Err(self.wrong_type(evaluated, "STRING")),
                })
            }
        }
    }

    /// A binding whose version tag is no expression. Below feature level 3 every tag is static text.
    pub(crate) fn binding<'a>(
        &self,
        binding: &'a Binding,
        scope_key: Key,
    ) -> Outcome<Cow<'a, Binding>> {
        let expression =
            binding.tag_expression().filter(|_| self.feature_level >= FeatureLevel::V3);
        let Some(expression) = expression else { return Ok(Cow::Borrowed(binding)) };
        self.evaluate_as(&expression, scope_key, |evaluated| match &evaluated.value {
            // An empty tag would select the versions that have none.
            Value::String(tag) if !tag.trim().is_empty() => {
                Ok(Cow::Owned(Binding::VersionTag(self.name(evaluated, tag)?.into())))
            }
            Value::String(_) => {
                let lead = format!(
                    "Expected result of the expression '{}' to be a version tag, but it is blank.",
                    evaluated.expression.text()
                );
                Err(self.problem_of(evaluated, &lead))
            }
            _ => Err(self.wrong_type(evaluated, "STRING")),
        })
    }

    /// An assignee or a business id; empty for none. Null means none, unless it comes with a warning, as that of a
    /// missing variable does.
    pub(crate) fn optional_string(
        &self,
        value: Option<&ModelValue>,
        scope_key: Key,
    ) -> Outcome<String> {
        let expression = match value {
            None => return Ok(String::new()),
            Some(ModelValue::Static(text)) => return Ok(text.to_string()),
            Some(ModelValue::Expression(expression)) => expression,
        };
        self.evaluate_as(expression, scope_key, |evaluated| match &evaluated.value {
            Value::String(text) => self.name(evaluated, text),
            Value::Null if evaluated.warnings.is_empty() => Ok(String::new()),
            _ => Err(self.wrong_type(evaluated, "STRING")),
        })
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
    pub(crate) fn integer(&self, value: &ModelValue, scope_key: Key) -> Outcome<i64> {
        match value {
            ModelValue::Static(text) => text.trim().parse().map_err(|_| {
                Problem::new(
                    ErrorType::ExtractValueError,
                    format!("Expected an integer, but found '{text}'. Change the model."),
                )
                .at_scope(scope_key)
            }),
            ModelValue::Expression(expression) => {
                self.evaluate_as(expression, scope_key, |evaluated| match &evaluated.value {
                    Value::Number(number) => {
                        number.to_i64().ok_or_else(|| self.wrong_type(evaluated, "INTEGER"))
                    }
                    _ => Err(self.wrong_type(evaluated, "NUMBER")),
                })
            }
        }
    }

    /// An expression that must give a boolean.
    pub(crate) fn boolean(&self, expression: &Expression, scope_key: Key) -> Outcome<bool> {
        self.evaluate_as(expression, scope_key, |evaluated| self.as_boolean(evaluated))
    }

    fn as_boolean(&self, evaluated: &Evaluated<'_>) -> Outcome<bool> {
        match evaluated.value {
            Value::Boolean(boolean) => Ok(boolean),
            _ => Err(self.wrong_type(evaluated, "BOOLEAN")),
        }
    }

    /// Whether the condition of a conditional event is true. Its warnings are dropped, because it normally waits for a
    /// variable that does not exist yet.
    pub(crate) fn holds(&self, condition: &Expression, scope_key: Key) -> bool {
        let evaluated = self.evaluate_at(condition, scope_key.into(), self.now_ms);
        evaluated.is_ok_and(|it| matches!(it.value, Value::Boolean(true)))
    }

    /// [`Self::boolean`] over variables that are not only those of a scope.
    pub(crate) fn boolean_over(
        &self,
        expression: &Expression,
        variables: &dyn Variables,
        scope_key: Key,
    ) -> Outcome<bool> {
        let error_type = ErrorType::ExtractValueError;
        let Evaluation { value, warnings } =
            evaluate(expression, variables, &self.environment(), error_type)?;
        self.convert(&Evaluated { expression, value, warnings, scope_key }, |it| {
            self.as_boolean(it)
        })
    }

    /// An expression that must give a list.
    pub(crate) fn list(&self, expression: &Expression, scope_key: Key) -> Outcome<List> {
        self.evaluate_as(expression, scope_key, |evaluated| match &evaluated.value {
            Value::List(list) => Ok(list.clone()),
            _ => Err(self.wrong_type(evaluated, "ARRAY")),
        })
    }

    /// A correlation key: text, or a number truncated to an integer.
    pub(crate) fn correlation_key(
        &self,
        expression: &Expression,
        scope_key: Key,
    ) -> Outcome<String> {
        self.evaluate_as(expression, scope_key, |evaluated| match &evaluated.value {
            Value::String(text) => self.name(evaluated, text),
            Value::Number(number) => number
                .truncate_to_i64()
                .map(|integer| integer.to_string())
                .ok_or_else(|| self.wrong_type(evaluated, "STRING or NUMBER")),
            other => {
                let lead = format!(
                    "Failed to extract the correlation key for '{}': The value must be either a string or a number, but was '{}'.",
                    expression.text(),
                    other.type_name().to_uppercase(),
                );
                Err(self.problem_of(evaluated, &lead))
            }
        })
    }

    /// An attribute that must give a list of strings; static text is a comma list.
    pub(crate) fn string_list(&self, value: &ModelValue, scope_key: Key) -> Outcome<Vec<String>> {
        match value {
            ModelValue::Static(text) => Ok(text
                .split(',')
                .map(str::trim)
                .filter(|part| !part.is_empty())
                .map(str::to_owned)
                .collect()),
            ModelValue::Expression(expression) => {
                self.evaluate_as(expression, scope_key, |evaluated| {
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
                    list.ok_or_else(|| self.wrong_type(evaluated, "ARRAY of STRING"))
                })
            }
        }
    }

    /// An attribute that gives a date, duration or cycle as it is at a time; temporal values print as
    /// their exact text.
    pub(crate) fn temporal_text(
        &self,
        value: &ModelValue,
        site: Site<'_>,
        now_ms: i64,
    ) -> Outcome<String> {
        let expression = match value {
            ModelValue::Static(text) => return Ok(text.to_string()),
            ModelValue::Expression(expression) => expression,
        };
        let evaluated = self.evaluate_at(expression, site, now_ms)?;
        self.convert(&evaluated, |evaluated| match &evaluated.value {
            Value::String(text) => Ok(text.to_string()),
            Value::Date(_)
            | Value::DateTime(_)
            | Value::DaysTimeDuration(_)
            | Value::YearsMonthsDuration(_) => {
                Ok(evaluated.value.shown_in(Dialect::Dmn).to_string())
            }
            _ => Err(self.wrong_type(evaluated, "STRING, DATE_TIME or DURATION")),
        })
    }

    /// A due date of a user task, as clients read it.
    pub(crate) fn date_text(&self, value: &ModelValue, scope_key: Key) -> Outcome<String> {
        let text = self.temporal_text(value, scope_key.into(), self.now_ms)?;
        skep_bpmn::timer::Date::text_for_clients(&text).map_err(|error| {
            Problem::new(ErrorType::ExtractValueError, error.to_string()).at_scope(scope_key)
        })
    }
}
