//! `skep resolve incident KEY`.

use clap::Args;
use serde_json::json;
use skep_client::Client;
use skep_client::proto::ResolveIncidentRequest;

use super::options::OperationArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, note};
use crate::search::{Found, search, search_history};

/// Most incidents of an instance that one call resolves.
const INCIDENTS_MAX: usize = 1_000;

#[derive(Debug, Args)]
#[command(after_help = "Fix the cause first, for example by giving the job retries.\n\nExample:
  skep update retries 2251799813685263 3
  skep resolve incident 2251799813685270")]
pub(crate) struct ResolveArgs {
    /// Incident key, or a process instance key to resolve all open incidents of the instance and those it called
    #[arg(value_name = "KEY")]
    incident_key: i64,

    #[command(flatten)]
    operation: OperationArgs,
}

/// The open incidents of a process instance and of those that it called; none when the key is of something else.
async fn incidents_of(client: &Client, key: i64) -> Vec<i64> {
    let keys = |found: Result<Found, Failure>, field: &str| -> Vec<i64> {
        let items = found.map(|found| found.items).unwrap_or_default();
        items.iter().filter_map(|item| item[field].as_str()?.parse().ok()).collect()
    };
    let (mut incidents, mut open) = (Vec::new(), vec![key]);
    while incidents.len() < INCIDENTS_MAX
        && let Some(key) = open.pop()
    {
        let own = json!({"processInstanceKey": key.to_string()});
        incidents.extend(keys(
            search(client, "incidents", &own, "incidentKey", INCIDENTS_MAX).await,
            "incidentKey",
        ));
        let called = json!({"parentProcessInstanceKey": key.to_string(), "hasIncident": true});
        let sort = json!([{"field": "processInstanceKey"}]);
        open.extend(keys(
            search_history(client, "process-instances", &called, sort, INCIDENTS_MAX).await,
            "processInstanceKey",
        ));
    }
    incidents
}

fn print_resolved(format: Format, keys: &[i64]) -> Result<(), Failure> {
    let texts: Vec<String> = keys.iter().map(i64::to_string).collect();
    let mut json = json!({"incidentKey": texts.first()});
    if texts.len() > 1 {
        json["incidentKeys"] = json!(texts);
    }
    format.done(&format!("resolved incident {}", texts.join(", ")), &json)
}

impl ResolveArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let client = cx.connect().await?;
        let resolve = async |key: i64| {
            let request = ResolveIncidentRequest {
                operation_reference: self.operation.reference,
                ..ResolveIncidentRequest::new(key)
            };
            client.resolve_incident(request).await
        };
        let key = self.incident_key;
        let error = match resolve(key).await {
            Ok(_) => return print_resolved(cx.format, &[key]),
            Err(error) => error,
        };
        let keys = incidents_of(&client, key).await;
        if keys.is_empty() {
            return Err(error.into());
        }
        for key in &keys {
            resolve(*key).await?;
        }
        if keys.len() >= INCIDENTS_MAX {
            note!("the instance may have more incidents; repeat the command to resolve them");
        }
        print_resolved(cx.format, &keys)
    }
}
