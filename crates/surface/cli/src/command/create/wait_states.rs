//! The active elements and wait states of an instance that did not complete in time.

use std::collections::{BTreeMap, BTreeSet};

use console::truncate_str;
use serde_json::{Value, json};
use skep_client::Client;

use crate::failure::Failure;
use crate::output::{Format, note, rows_as_table};
use crate::search::{named, search, search_joins};

/// Elements that are shown; an instance with more has them in few places.
const ELEMENTS_MAX: usize = 50;

/// Instances that are looked into: the one that was started, and those that it called.
const INSTANCES_MAX: usize = 10;

/// Columns of an incident's cause: enough to tell which it is. The error behind the table has all of it.
const CAUSE_WIDTH_MAX: usize = 80;

/// The key of the instance that an error is about, whose result was awaited in vain.
pub(super) fn instance_of(message: &str) -> Option<i64> {
    let (_, behind) = message.split_once("process instance '")?;
    behind.split('\'').next()?.parse().ok()
}

/// The failure of a command that waited for the result of an instance in vain.
pub(super) fn failure(key: i64, error: skep_client::Error) -> Failure {
    let failure = Failure::from(error);
    let advice = format!(
        "The instance keeps running. Inspect it with `skep show {key}`, or cancel it with `skep cancel instance {key}`."
    );
    Failure::guided(failure.exit_code(), failure.message().to_owned(), &advice)
}

/// Tells where an instance stands. Only Skep answers: then the error alone has to do.
pub(super) async fn tell(client: &Client, key: i64, format: Format) -> Result<(), Failure> {
    let Ok(elements) = active_elements(client, key).await else { return Ok(()) };
    let joins = search_joins(client, &json!(key.to_string()), ELEMENTS_MAX).await.items;
    match format {
        Format::Json => format.record(&json!({
            "processInstanceKey": key.to_string(),
            "completed": false,
            "activeElements": elements,
            "joins": joins,
        })),
        Format::Table => {
            let join_row = |join: &Value| json!({"element": join["elementId"], "waitsFor": join["details"]["expression"]});
            let rows: Vec<Value> =
                elements.iter().flat_map(rows).chain(joins.iter().map(join_row)).collect();
            if !rows.is_empty() {
                let table = rows_as_table(&["element", "since", "waitsFor"], &rows);
                note!("process instance {key} is waiting at:\n{table}\n");
            }
            Ok(())
        }
    }
}

/// The elements at which an instance stands, in called instances, too, each with its incident.
async fn active_elements(client: &Client, key: i64) -> Result<Vec<Value>, Failure> {
    let mut elements: Vec<Value> = Vec::new();
    let mut instances = vec![key.to_string()];
    let mut seen = BTreeSet::new();
    while let Some(instance) = instances.pop() {
        let left = ELEMENTS_MAX.saturating_sub(elements.len());
        if left == 0 || seen.len() >= INSTANCES_MAX || !seen.insert(instance.clone()) {
            continue;
        }
        let filter = json!({"processInstanceKey": instance});
        let found =
            search(client, "element-instances", &filter, "elementInstanceKey", left).await?.items;
        let mut incidents = BTreeMap::new();
        if found.iter().any(|item| item["hasIncident"] == true) {
            let found = search(client, "incidents", &filter, "incidentKey", ELEMENTS_MAX).await?;
            for incident in found.items {
                incidents.insert(incident["incidentKey"].to_string(), incident);
            }
        }
        for mut element in found {
            let waits = element["waitsFor"].as_array().into_iter().flatten();
            instances.extend(
                waits.filter_map(|wait| wait["processInstanceKey"].as_str()).map(str::to_owned),
            );
            element["incident"] =
                incidents.remove(&element["incidentKey"].to_string()).unwrap_or_default();
            elements.push(element);
        }
    }
    Ok(elements)
}

/// A line for each thing that an element waits for. What only holds others has none.
fn rows(element: &Value) -> Vec<Value> {
    let text = |name: &str| element[name].as_str().unwrap_or_default();
    let (id, name) = (text("elementId"), text("elementName"));
    let place = named(id, name);
    let incident = element["incident"].as_object().map(|incident| {
        let text = |name: &str| incident.get(name).and_then(Value::as_str).unwrap_or_default();
        let cause = text("errorMessage").lines().next().unwrap_or_default();
        let cause = truncate_str(cause, CAUSE_WIDTH_MAX, "...");
        format!("incident {} ({}: {cause})", text("incidentKey"), text("errorType"))
    });
    let waits = element["waitsFor"].as_array().into_iter().flatten();
    let reasons = incident.into_iter().chain(waits.map(|wait| {
        let at = wait["elementId"].as_str().filter(|event| !event.is_empty() && *event != id);
        at.map_or_else(|| reason(wait), |event| format!("{} (at {event})", reason(wait)))
    }));
    let row = |(at, reason): (usize, String)| match at {
        0 => json!({"element": place, "since": element["startDate"], "waitsFor": reason}),
        _ => json!({"waitsFor": reason}),
    };
    reasons.enumerate().map(row).collect()
}

fn reason(wait: &Value) -> String {
    let text = |name: &str| wait[name].as_str().unwrap_or_default();
    match text("waitStateType") {
        "JOB" if wait["retries"] == 0 => {
            format!("job {} of type '{}', no retries left", text("jobKey"), text("jobType"))
        }
        "JOB" => format!("a job worker for type '{}' (job {})", text("jobType"), text("jobKey")),
        "MESSAGE" => {
            format!(
                "message '{}' with correlation key '{}'",
                text("messageName"),
                text("correlationKey")
            )
        }
        "USER_TASK" => format!("completion of user task {}", text("taskKey")),
        "TIMER" => format!("timer, due {}", text("dueDate")),
        "SIGNAL" => format!("signal '{}'", text("signalName")),
        "CONDITION" => format!("condition {}", text("expression")),
        "PROCESS" => format!("called process instance {}", text("processInstanceKey")),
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
        }));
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
