//! Evaluates a DMN file from a request on the gateway. No partition takes part, so nothing is read or stored (ADR 78).

use std::cell::RefCell;
use std::collections::BTreeSet;

use bytes::Bytes;
use skep_dmn::{Model, Options};
use skep_feel::{Environment, Value, Variables};
use skep_rest_model::decision_dry_run::DryRunResult;
use tokio::sync::Semaphore;

use crate::error::{GatewayError, Result};
use crate::limits::{DRY_RUN_BYTES_MAX, DRY_RUN_CASES_MAX, DRY_RUN_STEPS_MAX, DRY_RUNS_MAX};
use crate::service::command::value_out;
use crate::service::validate::excerpt;

static RUNS: Semaphore = Semaphore::const_new(DRY_RUNS_MAX);

/// The inputs of one evaluation.
pub(crate) struct Case {
    pub(crate) decision_id: String,
    /// A MessagePack map.
    pub(crate) variables: Bytes,
    pub(crate) now_ms: i64,
}

/// One result for each case.
pub(crate) async fn evaluate(xml: String, cases: Vec<Case>) -> Result<Vec<DryRunResult>> {
    if cases.len() > DRY_RUN_CASES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {DRY_RUN_CASES_MAX} cases, but found {}; send several requests",
            cases.len()
        )));
    }
    // The thread holds the permit: a cancelled request does not stop it.
    let permit = RUNS.acquire().await.map_err(internal)?;
    let run = move || (evaluate_all(&xml, &cases), permit).0;
    tokio::task::spawn_blocking(run).await.map_err(internal)?
}

fn evaluate_all(xml: &str, cases: &[Case]) -> Result<Vec<DryRunResult>> {
    let model = skep_dmn::parse(xml, &Options::default()).map_err(|violations| {
        GatewayError::invalid(format!("Expected a valid DMN file without imports: {violations}"))
    })?;
    let (mut results, mut steps, mut bytes) = (Vec::new(), 0, 0);
    for case in cases {
        if steps > DRY_RUN_STEPS_MAX || bytes > DRY_RUN_BYTES_MAX {
            return Err(GatewayError::invalid(format!(
                "Expected cases that need at most {DRY_RUN_STEPS_MAX} steps and {DRY_RUN_BYTES_MAX} bytes of results \
                 together, but the first {} need more; send fewer in one request",
                results.len()
            )));
        }
        let (result, spent) = evaluate_one(&model, case)?;
        let texts = result.warnings.iter().chain(&result.variables_read);
        let texts = texts.chain(&result.failure_message).chain([&result.output]);
        bytes += texts.map(String::len).sum::<usize>() + size_of_val(&*result.matched_rule_indexes);
        steps += spent;
        results.push(result);
    }
    Ok(results)
}

/// The result, and the steps that it took.
fn evaluate_one(model: &Model, case: &Case) -> Result<(DryRunResult, u64)> {
    let given = Value::from_msgpack_shared(case.variables.clone()).map_err(internal)?;
    let variables = Tracked { given, read: RefCell::default() };
    let evaluation = model.evaluate(&case.decision_id, &variables, &Environment::at(case.now_ms));
    let evaluation = evaluation.ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected the id of a decision in the file, but it has no decision '{}'",
            excerpt(&case.decision_id)
        ))
    })?;
    let decisions = &evaluation.evaluated_decisions;
    let own = decisions.iter().rfind(|it| *it.decision_id == *case.decision_id);
    let rules = own.into_iter().flat_map(|it| &it.matched_rules);
    let warnings = decisions.iter().flat_map(|it| &it.warnings).map(|it| it.message.clone());
    let result = DryRunResult {
        output: value_out(&evaluation.output.as_ref().map(Value::to_msgpack).unwrap_or_default())?,
        failure_message: evaluation.output.as_ref().err().map(ToString::to_string),
        matched_rule_indexes: rules.map(|it| it.rule_index).collect(),
        variables_read: variables.read.take().into_iter().collect(),
        warnings: warnings.collect::<BTreeSet<_>>().into_iter().collect(),
    };
    Ok((result, evaluation.steps_spent))
}

/// Variables that note which names are looked up.
struct Tracked {
    given: Value,
    read: RefCell<BTreeSet<String>>,
}

impl Variables for Tracked {
    fn get(&self, name: &str) -> Option<Value> {
        if !self.read.borrow().contains(name) {
            self.read.borrow_mut().insert(name.to_owned());
        }
        self.given.as_context()?.get(name)
    }
}

fn internal(error: impl std::fmt::Display) -> GatewayError {
    GatewayError::internal(format!("The dry run failed: {error}"))
}
