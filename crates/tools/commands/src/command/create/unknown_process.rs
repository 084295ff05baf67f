//! The suggestion for a process id that is not deployed.

use serde_json::json;
use skep_client::{Client, Error, ErrorKind};

use crate::failure::Failure;
use crate::limits::SUGGESTED_PROCESSES_MAX;
use crate::search::search_history;
use crate::spelling::closest;

/// The failure of a creation. The suggestion needs a history and the right to read definitions.
pub(super) async fn explain(client: &Client, process_id: &str, error: Error) -> Failure {
    if error.kind() != ErrorKind::NotFound || process_id.is_empty() {
        return error.into();
    }
    let filter = json!({"isLatestVersion": true, "state": "ACTIVE", "tenantId": client.tenant()});
    let sort = json!([{"field": "processDefinitionId"}]);
    let found =
        search_history(client, "process-definitions", &filter, sort, SUGGESTED_PROCESSES_MAX);
    let definitions = found.await.unwrap_or_default().items;
    let ids = definitions.iter().filter_map(|it| it["processDefinitionId"].as_str());
    let failure = Failure::from(error);
    match closest(process_id, ids).filter(|id| *id != process_id) {
        Some(id) => {
            let advice = format!("Did you mean `{id}`?");
            Failure::guided(failure.exit_code(), failure.message().to_owned(), &advice)
        }
        None => failure,
    }
}
