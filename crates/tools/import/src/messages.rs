//! Imports and verifies buffered messages.

use skep_rest_model::hierarchy::MovedMessage;
use skep_rest_model::imports::{ImportStatus, MessageImport};
use skep_terminal::failure::Failure;

use crate::check::numbers;
use crate::cluster::{Cluster, import_results, to_json};
use crate::http::Retries;
use crate::report::{Kind, Outcome, Status};

/// A message, with what its source has to say about it.
#[derive(Clone, Debug, PartialEq)]
pub struct Message {
    pub(crate) tenant_id: String,
    pub(crate) message: MovedMessage,
    pub(crate) warnings: Vec<String>,
}

impl Message {
    pub(crate) fn outcome(&self, status: Status) -> Outcome {
        let outcome = Outcome::of(Kind::Message, &self.tenant_id, &self.message.key, status);
        outcome.warned(self.warnings.clone())
    }
}

/// Sends messages of one tenant. They keep their order across retries, since the first is correlated first.
pub(crate) fn import(
    cluster: &Cluster,
    source: &str,
    batch: &[Message],
    dry_run: bool,
) -> Result<Vec<Outcome>, Failure> {
    let (mut outcomes, mut retries) = (Vec::new(), Retries::default());
    while let left @ [first, ..] = &batch[outcomes.len()..] {
        let messages = left.iter().map(|it| it.message.clone()).collect();
        let (source, tenant_id) = (source.to_owned(), first.tenant_id.clone());
        let body = to_json(&MessageImport { source, messages, tenant_id, dry_run });
        let response = cluster.call_optional(("POST", "/v2/imports/messages"), Some(&body))?;
        for (message, result) in left.iter().zip(import_results(response, left.len(), "message")?) {
            if result.status == ImportStatus::Retry {
                cluster.back_off(&mut retries, result.reason.unwrap_or_default())?;
                break;
            }
            retries = Retries::default();
            let mut outcome = message.outcome(result.status.into()).warned(result.warnings);
            outcome.reasons.extend(result.reason);
            outcome.risks = numbers::of_document(message.message.variables.as_ref());
            outcomes.push(outcome);
        }
    }
    Ok(outcomes)
}

/// A message is equal if a dry run finds that it has been imported, or has expired.
pub(crate) fn verify(
    cluster: &Cluster,
    source: &str,
    batch: &[Message],
) -> Result<Vec<Outcome>, Failure> {
    let mut outcomes = import(cluster, source, batch, true)?;
    for outcome in &mut outcomes {
        outcome.reasons.append(&mut outcome.risks);
        if outcome.status == Status::Valid {
            outcome.reasons.push("it was not imported".to_owned());
        }
        outcome.status = if outcome.reasons.is_empty() { Status::Equal } else { Status::Different };
    }
    Ok(outcomes)
}
