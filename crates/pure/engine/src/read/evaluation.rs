//! Evaluates an expression over the variables that are visible in a scope.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use skep_bpmn::secrets::{ROOT, names_in};
use skep_feel::{Environment, Expression, Value, Variables};
use skep_protocol::{ErrorType, Key, NO_KEY};

use super::lookup::Lookup;
use crate::limits::DOCUMENT_BYTES_MAX;
use crate::model::expression::{Evaluating, ScopeVariables, encode, evaluate};
use crate::model::secrets::{Tracing, reads_root};
use crate::value::document;

skep_protocol::messages! {
    /// An expression to evaluate. One takes up to the budget of any expression, and nothing of it is kept.
    pub struct Evaluation {
        /// FEEL, without the leading `=`.
        pub expression: String = 1,
        /// The element instance, or process instance, whose variables it sees; 0: none.
        pub scope_key: Key = 2,
        /// Variables that it sees before those, a MessagePack map.
        pub variables: Bytes = 3,
        /// The time, epoch milliseconds.
        pub now_ms: i64 = 4,
        /// The seed for random values.
        pub random_seed: u64 = 5,
        /// The tenant whose cluster variables it sees if it has no scope.
        pub tenant_id: Option<String> = 6,
    }

    /// The result of an [`Evaluation`].
    pub struct Evaluated {
        /// Whether the scope is there.
        pub has_scope: bool = 1,
        /// The value as a variable would have it, MessagePack.
        pub value: Bytes = 2,
        /// Warnings that explain why the value, or a part of it, is null.
        pub warnings: Vec<String> = 3,
        /// Why there is no value; empty when there is one.
        pub failure: String = 4,
        /// The secrets that the expression names, or whose references it takes from cluster variables.
        pub secrets: Vec<String> = 5,
    }
}

/// The variables that came with the request, before those of the scope.
struct Seen<'a> {
    given: BTreeMap<String, Bytes>,
    scope: ScopeVariables<'a>,
}

impl Variables for Seen<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        match self.given.get(name) {
            Some(value) => Value::from_msgpack_shared(value.clone()).ok(),
            None => self.scope.get(name),
        }
    }
}

pub(super) fn run(lookup: &mut Lookup<'_>, evaluation: &Evaluation) -> Evaluated {
    let (state, scope_key) = (lookup.state, evaluation.scope_key);
    let mut evaluated = Evaluated {
        has_scope: scope_key == NO_KEY
            || state.element_instances.contains(&scope_key) && lookup.permits_scope(scope_key),
        ..Evaluated::default()
    };
    if !evaluated.has_scope {
        return evaluated;
    }
    let expression = match Expression::parse(&evaluation.expression) {
        Ok(expression) => expression,
        Err(error) => {
            evaluated.failure =
                format!("Failed to parse expression '{}': {error}", evaluation.expression);
            return evaluated;
        }
    };
    let variables = Seen {
        given: document::entries(&evaluation.variables).unwrap_or_default().into_iter().collect(),
        scope: ScopeVariables::new(state, scope_key).or_in_tenant(evaluation.tenant_id.as_deref()),
    };
    let environment =
        Environment { random_seed: evaluation.random_seed, ..Environment::at(evaluation.now_ms) };
    let work = Cell::new(0);
    let environment = Evaluating::new(environment, &work);
    let is_shadowed = variables.given.contains_key(ROOT) || variables.scope.stored(ROOT).is_some();
    let error_type = ErrorType::ExtractValueError;
    let names = names_in(&expression);
    let result = if reads_root(&expression) && !is_shadowed {
        let tracing =
            Tracing { names: &names, ..Tracing::new(&variables.scope, &variables, error_type) };
        tracing.evaluate(&expression, &environment).map(|it| (it.evaluation, it.fields))
    } else {
        evaluate(&expression, &variables, &environment, error_type).map(|it| (it, None))
    };
    match result {
        Ok((given, fields)) => {
            let traced = fields.into_iter().flatten().flat_map(|it| it.secrets).map(|it| it.name);
            let named = names.iter().filter(|_| !is_shadowed).map(ToString::to_string);
            evaluated.secrets = named.chain(traced).collect::<BTreeSet<_>>().into_iter().collect();
            evaluated.value = encode(&given.value);
            let bytes = evaluated.value.len();
            if bytes > DOCUMENT_BYTES_MAX {
                evaluated.value = Bytes::new();
                evaluated.failure = format!(
                    "Expected a value of at most {DOCUMENT_BYTES_MAX} bytes, the limit for variables, but the \
                     result has {bytes}; select a part of it"
                );
            }
            evaluated.warnings = given.warnings.iter().map(ToString::to_string).collect();
        }
        Err(problem) => evaluated.failure = problem.message,
    }
    evaluated
}
