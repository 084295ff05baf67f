//! Evaluating expressions over the variables of a scope.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;
use skep_feel::{Environment, Evaluation, EvaluationError, Expression, Session, Value, Variables};
use skep_protocol::{ErrorType, Key};

use super::explain;
use super::problem::{Outcome, Problem};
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
        let scopes = state.scopes(scope_key);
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
        self.overlaid(name).or_else(|| self.state.find_variable(self.scopes_of(name), name))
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
    pub(super) fn at(mut self, now_ms: i64) -> Self {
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
