//! Runs against a scripted cluster. The command line's tests have a real one.

use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;

use serde_json::{Value, json};
use skep_terminal::failure::Failure;

use super::*;
use crate::http::Reply;
use crate::limits::{BATCH_HIERARCHIES_MAX, FILE_ENTRY_BYTES_MAX, IMPORT_RETRIES_MAX};

/// The status and the body of a response, or why there is none.
type Attempt = Result<(u16, String), String>;

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="f" sourceRef="start" targetRef="pay"/><serviceTask id="pay">
    <extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask></process></definitions>"#;

impl Observer for Vec<Outcome> {
    fn outcome(&mut self, outcome: &Outcome) -> Result<(), Failure> {
        self.push(outcome.clone());
        Ok(())
    }

    fn progress(&mut self, _: &Summary, _: Option<f64>) {}
}

fn deployment() -> Value {
    let versions = json!([{"type": "PROCESS", "id": "p", "version": 3}]);
    json!({"deployment": {"resources": [{"name": "p.bpmn", "content": MODEL}], "versions": versions}})
}

fn instance(key: &str, element_id: &str) -> Value {
    json!({"hierarchy": {"elements": [
        {"key": key, "process": {"id": "p", "version": 3}},
        {"key": "e", "parentKey": key, "elementId": element_id},
    ]}})
}

/// A response with this status for each hierarchy of a request.
fn results(request: &Value, status: impl Fn(usize) -> &'static str) -> Attempt {
    let count = request["hierarchies"].as_array().unwrap().len();
    let items =
        Vec::from_iter((0..count).map(|at| json!({"status": status(at), "reason": "busy"})));
    Ok((200, json!({"items": items}).to_string()))
}

struct Run {
    result: Result<(), Failure>,
    outcomes: Vec<Outcome>,
    requests: Vec<Value>,
    summary: Summary,
}

/// Imports the entries. `respond` gets the number of the request, from 0, and its body.
fn run(
    entries: impl IntoIterator<Item = Value>,
    options: &Options,
    respond: impl Fn(usize, &Value) -> Attempt + 'static,
) -> Run {
    let lines: Vec<String> = entries.into_iter().map(|entry| entry.to_string()).collect();
    let file = format!(
        "{}\n{}\n{}",
        r#"{"format":"skep-instances","version":1}"#,
        lines.join("\n"),
        r#"{"end":true}"#
    );
    let requests = Rc::new(RefCell::new(Vec::new()));
    let sent = Rc::clone(&requests);

    let transport =
        move |(_, path): (&str, &str), body: Option<&str>| -> Result<Attempt, Failure> {
            if path == "/v2/exports/deployments" {
                return Ok(respond(0, &json!({"hierarchies": []}))
                    .map(|_| (200, r#"{"items":[]}"#.to_owned())));
            }
            if matches!(path, "/v2/imported-keys/search" | "/v2/imports/definitions") {
                return Ok(Ok((200, r#"{"items":[]}"#.to_owned())));
            }
            let body: Value = body.unwrap().parse().unwrap();
            let response = respond(sent.borrow().len(), &body);
            sent.borrow_mut().push(body);
            Ok(response)
        };
    let reply =
        |(status, body): (u16, String)| Reply { status, body: body.into(), retry_after: None };
    let cluster = Cluster::over(
        Box::new(move |request, body| Ok(transport(request, body)?.map(reply))),
        drop,
    );
    let mut source = FileSource::of(Cursor::new(file), None, None).unwrap();
    let mut outcomes: Vec<Outcome> = Vec::new();
    let mut report = Report::new(&mut outcomes);
    let result = import(&cluster, &mut source, options, &mut report);
    let summary = report.summary;
    Run { result, outcomes, requests: requests.take(), summary }
}

fn statuses(run: &Run) -> Vec<Status> {
    run.outcomes.iter().map(|it| it.status).collect()
}

#[test]
fn a_request_has_a_bounded_batch() {
    const { assert!(FILE_ENTRY_BYTES_MAX < skep_gateway::limits::IMPORT_REQUEST_BYTES_MAX) };
    let entries = (0..=BATCH_HIERARCHIES_MAX).map(|n| instance(&n.to_string(), "pay"));
    let run = run(entries, &Options::default(), |_, request| results(request, |_| "IMPORTED"));
    let sizes = run.requests.iter().map(|it| it["hierarchies"].as_array().unwrap().len());
    assert_eq!(Vec::from_iter(sizes), [BATCH_HIERARCHIES_MAX, 1]);
}

#[test]
fn only_what_the_cluster_has_not_taken_is_sent_again() {
    let entries = ["a", "b", "c"].map(|key| instance(key, "pay"));
    let run = run(entries, &Options::default(), |number, request| match number {
        0 => results(request, |at| if at == 1 { "RETRY" } else { "IMPORTED" }),
        1 => Err("connection reset".to_owned()),
        2 => Ok((503, String::new())),
        _ => results(request, |_| "DUPLICATE"),
    });
    assert!(run.result.is_ok());
    assert_eq!(statuses(&run), [Status::Imported, Status::Imported, Status::Duplicate]);
    assert_eq!(run.requests[3]["hierarchies"], json!([instance("b", "pay")["hierarchy"]]));
}

#[test]
fn a_cluster_that_stays_away_ends_the_run_and_rejects_nothing() {
    let entries = || [instance("a", "pay")];
    let busy = run(entries(), &Options::default(), |_, request| results(request, |_| "RETRY"));
    assert_eq!(busy.requests.len(), IMPORT_RETRIES_MAX as usize + 1);
    let unknown = run(entries(), &Options::default(), |_, _| Err("refused".to_owned()));
    assert!(unknown.requests.is_empty());
    for run in [busy, unknown] {
        assert_eq!(run.result.unwrap_err().exit_code(), 7);
        assert!(run.outcomes.is_empty());
    }
}

#[test]
fn the_instances_of_a_rejected_deployment_are_not_sent() {
    let conflict =
        |_: usize, _: &Value| -> Attempt { Ok((409, r#"{"detail":"other content"}"#.to_owned())) };
    let run = run([deployment(), instance("a", "pay")], &Options::default(), conflict);
    assert_eq!((statuses(&run), run.requests.len()), (vec![Status::Rejected; 2], 1));
    assert_eq!(run.outcomes[1].reasons, ["the deployment of its process 'p' was rejected"]);
}

#[test]
fn a_dry_run_validates_against_definitions_that_the_cluster_lacks() {
    let options = Options { is_dry_run: true, ..Options::default() };
    let entries = [deployment(), instance("a", "pay"), instance("b", "unknown")];
    let run = run(entries, &options, |number, request| match number {
        0 => Ok((200, json!({"definitions": [{"id": "p", "version": 3}]}).to_string())),
        _ => results(request, |_| "MISSING_DEFINITION"),
    });
    assert!(run.requests.iter().all(|it| it["dryRun"] == true));
    assert_eq!(statuses(&run), [Status::Valid, Status::Valid, Status::Rejected]);
    let grades = Vec::from_iter(run.outcomes.iter().map(|it| it.grade));
    assert_eq!(grades, [None, Some(Grade::Derived), Some(Grade::Blocked)]);
    assert!(run.outcomes[1].derived.contains(&"job type of 'pay'".to_owned()));
    assert!(run.outcomes[2].reasons[0].contains("'unknown'"), "{:?}", run.outcomes[2]);
}

#[test]
fn no_instance_changes_its_tenant() {
    let options = Options { tenant_id: Some("red".to_owned()), ..Options::default() };
    let mut of_blue = instance("a", "pay");
    of_blue["tenantId"] = json!("blue");
    let run = run([of_blue, instance("b", "pay")], &options, |_, it| results(it, |_| "IMPORTED"));
    assert_eq!(statuses(&run), [Status::Rejected, Status::Imported]);
    assert_eq!((run.requests.len(), &run.requests[0]["tenantId"]), (1, &json!("red")));
    assert!(run.summary.run_warnings.iter().any(|it| it.contains("go to the tenant 'red'")));
}

#[test]
fn a_job_without_retries_has_a_warning_and_negative_retries_are_rejected() {
    let options = Options { is_dry_run: true, ..Options::default() };
    let with_retries = |key: &str, retries: i32| {
        let mut entry = instance(key, "pay");
        entry["hierarchy"]["elements"][1]["job"] = json!({"retries": retries});
        entry
    };
    let entries = [deployment(), with_retries("a", 0), with_retries("b", -1)];
    let run = run(entries, &options, |number, request| match number {
        0 => Ok((200, json!({"definitions": [{"id": "p", "version": 3}]}).to_string())),
        _ => results(request, |_| "MISSING_DEFINITION"),
    });
    assert_eq!(statuses(&run), [Status::Valid, Status::Valid, Status::Rejected]);
    assert!(run.outcomes[1].warnings.iter().any(|it| it.contains("no retries")));
}
