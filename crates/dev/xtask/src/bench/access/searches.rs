//! The same searches by an administrator and by a caller with rights on 1 000 of 1 250 processes.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use skep_system_tests::http::Http;

/// Runs of each search by each caller, in alternation.
const RUNS: usize = 101;

/// Name, list and request. Each gets the first 100 rows and a total.
fn searches() -> [(&'static str, &'static str, Value); 11] {
    let newest = json!([{"field": "startDate", "order": "DESC"}]);
    let filter = |filter: Value| json!({"filter": filter});
    let instances = "process-instances";
    [
        ("newest instances", instances, json!({"sort": newest})),
        ("active instances", instances, json!({"filter": {"state": "ACTIVE"}, "sort": newest})),
        ("instances of a process", instances, filter(json!({"processDefinitionId": "process-7"}))),
        ("an instance by business id", instances, filter(json!({"businessId": "order-7"}))),
        (
            "an instance by a variable",
            instances,
            filter(json!({"variables": [{"name": "var1", "value": "\"value-1-7\""}]})),
        ),
        (
            "open tasks by priority",
            "user-tasks",
            json!({"filter": {"state": "CREATED"}, "sort": [{"field": "priority", "order": "DESC"}]}),
        ),
        ("variables by name", "variables", filter(json!({"name": "var1"}))),
        ("all instances", instances, json!({})),
        ("all jobs", "jobs", json!({})),
        ("all element instances", "element-instances", json!({})),
        ("all variables", "variables", json!({})),
    ]
}

/// A row for each search, with the median latencies and their ratio.
pub(super) fn compare(admin: &Http, user: &Http) -> Result<Vec<(String, String)>, String> {
    let mut rows = Vec::new();
    for (name, list, request) in searches() {
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..RUNS {
            for (caller, times) in [admin, user].into_iter().zip(&mut times) {
                times.push(time(caller, list, &request)?);
            }
        }
        let [admin, user] =
            times.map(|mut times| times.select_nth_unstable(RUNS / 2).1.as_secs_f64() * 1e3);
        let name = format!("search, restricted / administrator: {name}");
        rows.push((name, format!("{:.2} ({user:.2} / {admin:.2} ms)", user / admin)));
    }
    Ok(rows)
}

/// The latency without the parsing of the response.
fn time(caller: &Http, list: &str, request: &Value) -> Result<Duration, String> {
    let start = Instant::now();
    let response = caller.succeed("POST", &format!("/v2/{list}/search"), &request.to_string())?;
    let elapsed = start.elapsed();
    let response: Value = serde_json::from_str(&response).map_err(|error| error.to_string())?;
    if response["items"][0].is_null() {
        return Err(format!("the search of {list} for {request} found nothing"));
    }
    Ok(elapsed)
}
