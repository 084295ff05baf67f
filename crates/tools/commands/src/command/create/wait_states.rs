//! The active elements and wait states of an instance that did not complete in time.

use std::collections::{BTreeMap, BTreeSet};

use console::truncate_str;
use serde_json::{Value, json};
use skep_client::Client;
use skep_rest_model::search::{ElementInstance, Incident, Wait, WaitState};
use skep_rest_model::{Key, KnownError};
use skep_terminal::http::typed;

use crate::failure::Failure;
use crate::output::{Format, note, or_empty, rows_as_table};
use crate::search::{named, search, search_joins};

/// Most active elements that are shown: further ones are usually instances of the same few elements.
const ELEMENTS_MAX: usize = 50;

/// Most instances that are inspected: the created one, and those that it called.
const INSTANCES_MAX: usize = 10;

/// Width of an incident's cause in the table: enough to identify it. The error after the table has the full text.
const CAUSE_WIDTH_MAX: usize = 80;

/// The instance key in the error message of a timed-out result.
pub(super) fn instance_of(message: &str) -> Option<i64> {
    let (_, behind) = message.split_once(KnownError::ResultTimeout.phrase())?;
    behind.split('\'').next()?.parse().ok()
}

/// The failure for a result that did not arrive in time.
pub(super) fn failure(key: i64, error: skep_client::Error) -> Failure {
    let failure = Failure::from(error);
    let advice = format!(
        "The instance keeps running. Inspect it with `skep show {key}`, or cancel it with `skep cancel instance {key}`."
    );
    Failure::guided(failure.exit_code(), failure.message().to_owned(), &advice)
}

/// Prints the wait states of an instance. Only Skep supports the query; with other servers it prints nothing.
pub(super) async fn print(client: &Client, key: i64, format: Format) -> Result<(), Failure> {
    let Ok(elements) = active_elements(client, key).await else { return Ok(()) };
    let joins = search_joins(client, Key(key), ELEMENTS_MAX).await;
    match format {
        Format::Json => format.record(&json!({
            "processInstanceKey": key.to_string(),
            "completed": false,
            "activeElements": elements,
            "joins": joins.items,
        })),
        Format::Table => {
            let join_row = |join: WaitState| json!({"element": join.element_id, "waitsFor": join.details.expression});
            let mut rows = elements.iter().map(rows).collect::<Result<Vec<_>, _>>()?.concat();
            rows.extend(joins.rows()?.into_iter().map(join_row));
            if !rows.is_empty() {
                let table = rows_as_table(&["element", "since", "waitsFor"], &rows);
                note!("process instance {key} is waiting at:\n{table}\n");
            }
            Ok(())
        }
    }
}

/// The active elements of an instance and of those that it called, each with its incident.
async fn active_elements(client: &Client, key: i64) -> Result<Vec<Value>, Failure> {
    let mut elements: Vec<Value> = Vec::new();
    let mut instances = vec![Key(key)];
    let mut seen = BTreeSet::new();
    while let Some(instance) = instances.pop() {
        let left = ELEMENTS_MAX.saturating_sub(elements.len());
        if left == 0 || seen.len() >= INSTANCES_MAX || !seen.insert(instance) {
            continue;
        }
        let filter = json!({"processInstanceKey": instance});
        let found =
            search(client, "element-instances", &filter, "elementInstanceKey", left).await?;
        let rows = found.rows::<ElementInstance>()?;
        let mut incidents = BTreeMap::new();
        if rows.iter().any(|element| element.has_incident) {
            let found = search(client, "incidents", &filter, "incidentKey", ELEMENTS_MAX).await?;
            for incident in found.items {
                incidents.insert(typed::<Incident>(&incident)?.incident_key, incident);
            }
        }
        for (mut json, element) in found.items.into_iter().zip(rows) {
            instances.extend(element.waits_for.iter().filter_map(|wait| wait.process_instance_key));
            json["incident"] =
                element.incident_key.and_then(|key| incidents.remove(&key)).unwrap_or_default();
            elements.push(json);
        }
    }
    Ok(elements)
}

/// One row for each wait state of an element. A container, such as a sub-process, has none.
fn rows(json: &Value) -> Result<Vec<Value>, Failure> {
    let element: ElementInstance = typed(json)?;
    let place = named(&element.element_id, &element.element_name);
    let incident = typed::<Option<Incident>>(&json["incident"])?.map(|incident| {
        let cause = incident.error_message.lines().next().unwrap_or_default();
        let cause = truncate_str(cause, CAUSE_WIDTH_MAX, "...");
        format!("incident {} ({}: {cause})", incident.incident_key, incident.error_type)
    });
    let reasons = incident.into_iter().chain(element.waits_for.iter().map(|wait| {
        let at = wait.element_id.as_ref().filter(|event| **event != element.element_id);
        at.map_or_else(|| reason(wait), |event| format!("{} (at {event})", reason(wait)))
    }));
    let row = |(at, reason): (usize, String)| match at {
        0 => json!({"element": place, "since": element.start_date, "waitsFor": reason}),
        _ => json!({"waitsFor": reason}),
    };
    Ok(reasons.enumerate().map(row).collect())
}

fn reason(wait: &Wait) -> String {
    let (job, job_type) = (or_empty(wait.job_key), or_empty(wait.job_type.as_ref()));
    match &*wait.wait_state_type {
        "JOB" if wait.retries == Some(0) => {
            format!("job {job} of type '{job_type}', no retries left")
        }
        "JOB" if wait.due_date.is_some() => {
            let due = or_empty(wait.due_date.as_ref().map(|it| &it.0));
            format!("the retry of job {job} of type '{job_type}', due {due}")
        }
        "JOB" => format!("a job worker for type '{job_type}' (job {job})"),
        "MESSAGE" => format!(
            "message '{}' with correlation key '{}'",
            or_empty(wait.message_name.as_ref()),
            or_empty(wait.correlation_key.as_ref())
        ),
        "USER_TASK" => format!("completion of user task {}", or_empty(wait.task_key)),
        "TIMER" => format!("timer, due {}", or_empty(wait.due_date.as_ref().map(|it| &it.0))),
        "SIGNAL" => format!("signal '{}'", or_empty(wait.signal_name.as_ref())),
        "CONDITION" => format!("condition {}", or_empty(wait.expression.as_ref())),
        "PROCESS" => format!("called process instance {}", or_empty(wait.process_instance_key)),
        other => other.to_lowercase(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_instance_is_in_the_words_of_the_error() {
        let message = "Expected process instance '2251799813685251' to complete within 5 ms, but";
        assert_eq!(instance_of(message), Some(2_251_799_813_685_251));
        assert_eq!(instance_of("no process 'a'"), None);
    }

    #[test]
    fn an_element_has_a_line_for_each_thing_that_it_waits_for() {
        let rows = rows(&json!({
            "elementId": "pay", "elementName": "Pay", "startDate": "now",
            "incident": {"errorType": "JOB_NO_RETRIES", "errorMessage": "broke\nat 7", "incidentKey": "9"},
            "waitsFor": [
                {"waitStateType": "JOB", "jobKey": "7", "jobType": "pay", "retries": 0, "elementId": null},
                {"waitStateType": "TIMER", "dueDate": "then", "elementId": "late"},
            ],
        })).unwrap();
        let told: Vec<_> = rows.iter().filter_map(|row| row["waitsFor"].as_str()).collect();
        assert_eq!(
            told,
            [
                "incident 9 (JOB_NO_RETRIES: broke)",
                "job 7 of type 'pay', no retries left",
                "timer, due then (at late)"
            ]
        );
        assert_eq!((&rows[0]["element"], &rows[1]["element"]), (&json!("pay (Pay)"), &Value::Null));
    }
}
