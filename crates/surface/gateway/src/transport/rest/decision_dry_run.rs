//! The evaluation of a DMN file that is not deployed.

use skep_rest_model::decision_dry_run::{DecisionDryRun, DryRun, DryRunCase};

use crate::error::Result;
use crate::json::Json;
use crate::service::decision_dry_run::{Case, evaluate};
use crate::service::{Scope, validate};
use crate::transport::http::{Body, document};

pub(super) async fn run(scope: Scope, Body(request): Body<DryRun>) -> Result<Json> {
    let now_ms = scope.gateway().node().now_ms();
    let cases = request.cases.into_iter().enumerate().map(|(index, it)| case(index, it, now_ms));
    let results = evaluate(request.xml, cases.collect::<Result<_, _>>()?).await?;
    Ok(Json::of(&DecisionDryRun { results }))
}

fn case(index: usize, case: DryRunCase, now_ms: i64) -> Result<Case> {
    let expected = format!("cases[{index}].evaluationDate as in 2030-01-31T12:00:00Z");
    let time = case.evaluation_date.map(|it| validate::timestamp_ms(expected, &it.0));
    Ok(Case {
        variables: document(&format!("cases[{index}].variables"), case.variables.as_deref())?,
        now_ms: time.transpose()?.unwrap_or(now_ms),
        decision_id: case.decision_definition_id,
    })
}
