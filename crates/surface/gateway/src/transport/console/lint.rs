//! Validation of a model that is being edited. Nothing is deployed, and no deployed data is read.

use axum::Extension;
use skep_rest_model::console::{LintFinding, LintReport, LintRequest};
use tokio::sync::Semaphore;

use super::Console;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::json::{Json, saturate};
use crate::limits::{LINT_FINDINGS_MAX, LINT_WAIT_MAX, LINTS_MAX};
use crate::service::{Scope, validate};
use crate::transport::http::Body;

/// Validates a file as of a time in epoch milliseconds, and returns its errors before its warnings. The server passes
/// it in, because the gateway does not depend on the engine.
pub type Linter = fn(LintRequest, i64) -> Vec<LintFinding>;

static RUNNING: Semaphore = Semaphore::const_new(LINTS_MAX);

pub(super) async fn lint(
    scope: Scope,
    Extension(console): Extension<Console>,
    Body(file): Body<LintRequest>,
) -> Result<Json> {
    validate::name("the name of a resource", &file.name)?;
    let linter = console.linter.ok_or_else(|| {
        GatewayError::new(ErrorKind::Unimplemented, "This server has no linter; use `skep lint`")
    })?;
    let now_ms = scope.gateway().node().now_ms();
    let Ok(Ok(permit)) = tokio::time::timeout(LINT_WAIT_MAX, RUNNING.acquire()).await else {
        let reason = "The gateway is busy validating other models; try again";
        return Err(GatewayError::new(ErrorKind::ResourceExhausted, reason));
    };
    // The thread holds the permit: a cancelled request does not stop it.
    let task = tokio::task::spawn_blocking(move || (linter(file, now_ms), permit).0);
    let mut findings = task
        .await
        .map_err(|error| GatewayError::internal(format!("Validation failed: {error}")))?;
    let omitted = saturate(findings.len().saturating_sub(LINT_FINDINGS_MAX));
    findings.truncate(LINT_FINDINGS_MAX);
    Ok(Json::of(&LintReport { findings, omitted }))
}
