//! Secret references: input mappings produce placeholders for them (ADR 53).
//!
//! The engine never sees a value. The gateway replaces the placeholders of an activated job.

use std::sync::Arc;

use skep_bpmn::secrets::{ROOT, names_in_text};
use skep_feel::{Context as Entries, Evaluation, Expression, Value, Variables};
use skep_protocol::{ErrorType, SECRET_PREFIX, SecretField};

use super::expression::{Evaluating, ScopeVariables, encode, evaluate};
use super::problem::{Outcome, Problem};
use crate::limits::SECRET_REFERENCES_MAX;
use crate::value::{document, secret_mask, strings};

/// Whether an expression may produce a reference.
pub(crate) fn reads_root(expression: &Expression) -> bool {
    expression.variables().iter().any(|name| &**name == ROOT)
}

/// Variables with another value of `camunda`.
struct WithRoot<'a> {
    variables: &'a dyn Variables,
    root: Entries,
}

impl<'a> WithRoot<'a> {
    fn new(
        variables: &'a dyn Variables,
        names: &[Arc<str>],
        text: impl Fn(&str) -> String,
    ) -> Self {
        let root = variables.get(ROOT).and_then(|it| it.as_context().cloned());
        let secrets: Entries = names.iter().map(|it| (Arc::clone(it), text(it).into())).collect();
        Self {
            variables,
            root: root.unwrap_or_else(Entries::empty).with("secrets", secrets.into()),
        }
    }
}

impl Variables for WithRoot<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        if name == ROOT { Some(self.root.clone().into()) } else { self.variables.get(name) }
    }
}

/// An evaluation in which references become placeholders.
pub(crate) struct Tracing<'a> {
    pub(crate) scope: &'a ScopeVariables<'a>,
    /// The variables that the expression reads: the scope and any overlay.
    pub(crate) variables: &'a dyn Variables,
    /// The same, with masks in place of the `earlier` references.
    pub(crate) masked: &'a dyn Variables,
    /// The references that earlier mappings have put into `variables`.
    pub(crate) earlier: &'a [SecretField],
    /// The secrets that the expression names.
    pub(crate) names: &'a [Arc<str>],
    /// A variable named `camunda` hides the reserved one.
    pub(crate) is_shadowed: bool,
    pub(crate) error_type: ErrorType,
}

/// The result of a [`Tracing`].
pub(crate) struct Traced {
    pub(crate) evaluation: Evaluation,
    /// The value with masks in place of its references.
    pub(crate) masked: Value,
    /// Its strings with references; `None` if the expression has transformed one.
    pub(crate) fields: Option<Vec<SecretField>>,
}

impl Traced {
    fn plain(evaluation: Evaluation) -> Self {
        Self { masked: evaluation.value.clone(), evaluation, fields: Some(Vec::new()) }
    }
}

impl<'a> Tracing<'a> {
    /// For an expression that names no secret, and follows no mapping with one.
    pub(crate) fn new(
        scope: &'a ScopeVariables<'a>,
        variables: &'a dyn Variables,
        error_type: ErrorType,
    ) -> Self {
        let is_shadowed = scope.stored(ROOT).is_some();
        Self {
            scope,
            variables,
            masked: variables,
            earlier: &[],
            names: &[],
            is_shadowed,
            error_type,
        }
    }

    pub(crate) fn evaluate(
        &self,
        expression: &Expression,
        environment: &Evaluating<'_>,
    ) -> Outcome<Traced> {
        self.check_shadowing()?;
        let run = |it: &dyn Variables| evaluate(expression, it, environment, self.error_type);
        let has_root = !self.is_shadowed && reads_root(expression);
        let cluster = if has_root { self.scope.masked_cluster_variables() } else { None };
        if self.names.is_empty() && self.earlier.is_empty() && cluster.is_none() {
            return Ok(Traced::plain(run(self.variables)?));
        }
        let (evaluation, masked) = if has_root {
            let placeholder = |name: &str| format!("{SECRET_PREFIX}{name}");
            let mut masked = WithRoot::new(self.masked, self.names, secret_mask::mask);
            if let Some((variables, _)) = &cluster {
                masked.root = masked.root.with("vars", variables.clone());
            }
            (run(&WithRoot::new(self.variables, self.names, placeholder))?, run(&masked))
        } else {
            (run(self.variables)?, run(self.masked))
        };
        let result = encode(&evaluation.value);
        // Whoever stores the value rejects it.
        if document::is_too_deep(&result) {
            return Ok(Traced::plain(evaluation));
        }
        let Ok(Evaluation { value: masked, .. }) = masked else {
            return Ok(Traced { evaluation, masked: Value::Null, fields: None });
        };
        let is_known = |name: &str| {
            self.names.iter().any(|it| &**it == name)
                || cluster.as_ref().is_some_and(|(_, names)| names.contains(name))
                || self.earlier.iter().flat_map(|it| &it.secrets).any(|it| it.name == name)
        };
        let fields = secret_mask::compare(&result, &encode(&masked), is_known);
        if fields.as_ref().is_none_or(|it| !it.is_empty()) {
            self.check_data(expression)?;
        }
        Ok(Traced { evaluation, masked, fields })
    }

    /// Evaluates an expression whose result no gateway resolves, so it must not have a reference.
    pub(crate) fn evaluate_without_references(
        &self,
        expression: &Expression,
        environment: &Evaluating<'_>,
    ) -> Outcome<Evaluation> {
        let Traced { evaluation, fields, .. } = self.evaluate(expression, environment)?;
        if fields.is_some_and(|it| it.is_empty()) {
            return Ok(evaluation);
        }
        Err(unresolved(&format!("the expression '{}'", expression.text()), self.error_type))
    }

    /// Process data must not stand in for a secret, nor make it null.
    fn check_shadowing(&self) -> Outcome {
        let Some(name) = self.names.first().filter(|_| self.is_shadowed) else { return Ok(()) };
        let message = format!(
            "Expected '{SECRET_PREFIX}{name}' to be a secret reference, but the variable '{ROOT}' hides it. Give \
             that variable another name."
        );
        Err(Problem::new(self.error_type, message))
    }

    /// An expression that compares a placeholder with data could return a reference from the data in one evaluation, and
    /// a forged mask in the other.
    fn check_data(&self, expression: &Expression) -> Outcome {
        let imitates = |name: &str| {
            (name != ROOT || self.is_shadowed)
                && self
                    .variables
                    .get(name)
                    .is_some_and(|it| secret_mask::is_imitated_in(&encode(&it)))
        };
        let Some(name) = expression.variables().iter().find(|it| imitates(it)) else {
            return Ok(());
        };
        let message = format!(
            "Expected the variable '{name}' not to contain the noncharacter U+FDD0, because the expression '{}' \
             combines it with a secret reference. Remove that character.",
            expression.text()
        );
        Err(Problem::new(self.error_type, message))
    }
}

/// Evaluates an expression over a scope, outside an input mapping.
#[inline]
pub(crate) fn evaluate_in_scope(
    expression: &Expression,
    scope: &ScopeVariables<'_>,
    environment: &Evaluating<'_>,
    error_type: ErrorType,
) -> Outcome<Evaluation> {
    if !reads_root(expression) {
        return evaluate(expression, scope, environment, error_type);
    }
    Tracing::new(scope, scope, error_type).evaluate_without_references(expression, environment)
}

/// A decision must not return the reference of a cluster variable. The same text in its inputs is process data.
pub(crate) fn check_decision(scope: &ScopeVariables<'_>, inputs: &[u8], output: &[u8]) -> Outcome {
    if !strings::contain(output, SECRET_PREFIX) || strings::contain(inputs, SECRET_PREFIX) {
        return Ok(());
    }
    let Some((_, names)) = scope.masked_cluster_variables() else { return Ok(()) };
    let mut is_found = false;
    strings::each(output, &mut |found| {
        is_found |= names_in_text(found.text).any(|(_, name)| names.contains(name));
    });
    if is_found {
        Err(unresolved("the decision", ErrorType::DecisionEvaluationError))
    } else {
        Ok(())
    }
}

/// The problem of a result whose reference would stay a placeholder.
pub(crate) fn unresolved(subject: &str, error_type: ErrorType) -> Problem {
    let message = format!(
        "Expected the result of {subject} not to depend on a secret reference, because only the input mappings of a \
         task with a job resolve one. Map it there, and read here only those entries of a cluster variable that \
         have no reference."
    );
    Problem::new(error_type, message)
}

/// The problem of an input mapping that has transformed a placeholder.
pub(crate) fn transformed(expression: &Expression) -> Problem {
    let message = format!(
        "Expected the expression '{}' to copy or concatenate its secret references, but it transforms one. An \
         expression sees only the placeholder: let the worker transform the value, or store the result as a secret.",
        expression.text()
    );
    Problem::new(ErrorType::IoMappingError, message)
}

/// Limits what one job makes the gateway read.
pub(crate) fn check_count(fields: &[SecretField]) -> Outcome {
    let count: usize = fields.iter().map(|field| field.secrets.len()).sum();
    if count <= SECRET_REFERENCES_MAX {
        return Ok(());
    }
    let message = format!(
        "Expected the input mappings to produce at most {SECRET_REFERENCES_MAX} secret references, but they \
         produce {count}. Map each secret once."
    );
    Err(Problem::new(ErrorType::IoMappingError, message))
}
