//! Compares a node's settings with the access control that its cluster has run with.

use std::path::Path;

use skep_broker_api::Protection;
use skep_env::OsDisk;
use skep_gateway::AccessPolicy;
use skep_node::RunningNode;
use skep_terminal::failure::Failure;

use crate::limits::PROTECTION_CHECK_INTERVAL;

fn check(policy: AccessPolicy, recorded: Protection) -> Result<(), Failure> {
    let Some(reason) = policy.refusal(recorded) else { return Ok(()) };
    Err(Failure::guided(2, reason.to_owned(), "No request was served."))
}

/// Refuses the start before the recovery. The broker reports a folder that cannot be read.
pub(crate) fn check_folder(policy: AccessPolicy, folder: &Path) -> Result<(), Failure> {
    check(policy, Protection::of_folder(&OsDisk, folder).unwrap_or_default())
}

/// Records the policy's protection, or stops a node that has learned of a higher one while it started.
pub(crate) async fn admit(policy: AccessPolicy, node: &RunningNode) -> Result<(), Failure> {
    if let Err(refusal) = check(policy, node.protection()) {
        node.shutdown().await;
        return Err(refusal);
    }
    // A full disk must not shut out those who would free it. `watch` retries.
    if let Err(error) = node.record_protection(policy.protection()) {
        tracing::error!(%error, "retrying");
    }
    Ok(())
}

/// Repeats a write of the marker that has failed, and logs when the node begins to refuse requests.
pub(crate) async fn watch(policy: AccessPolicy, node: RunningNode) {
    let mut recorded = None;
    loop {
        let current = node.protection();
        if recorded != Some(current) && node.record_protection(policy.protection()).is_ok() {
            recorded = Some(current);
            if let Some(reason) = policy.refusal(current) {
                tracing::error!("this node refuses requests: {reason}");
            }
        }
        tokio::time::sleep(PROTECTION_CHECK_INTERVAL).await;
    }
}
