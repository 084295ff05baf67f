//! Warnings for state that is not exported, although it changes how the moved instances run.

use serde_json::{Value, json};
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, stored_tenant};
use crate::limits::START_TIMERS_NAMED_MAX;

/// Warnings that name the job limits and start timers of these tenants, or say that they cannot be read.
pub(crate) fn warnings(cluster: &Cluster, tenants: &[String]) -> Vec<String> {
    let search =
        json!({"filter": {"eventType": "START_EVENT"}, "page": {"limit": START_TIMERS_NAMED_MAX}});
    let timers = cluster.post::<Value>("/v2/timers/search", &search);
    let is_cut = timers.as_ref().is_ok_and(|page| items(page).len() >= START_TIMERS_NAMED_MAX);
    let more = if is_cut { "; `skep list timers` may have more" } else { "" };
    let limits = names(cluster.get("/v2/job-limits"), tenants, job_limit).map(|names| {
        format!(
            "job limits and pauses are neither moved nor verified; set them in the target before the resumption. \
             In the source: {names}"
        )
    });
    let timers = names(timers, tenants, start_timer).map(|names| {
        format!(
            "the due dates and remaining repetitions of timer start events are neither moved nor verified; the \
             target starts their schedules anew. In the source: {names}{more}"
        )
    });
    limits.into_iter().chain(timers).collect()
}

fn items(page: &Value) -> &[Value] {
    page["items"].as_array().map(Vec::as_slice).unwrap_or_default()
}

fn text<'a>(item: &'a Value, field: &str) -> &'a str {
    item[field].as_str().unwrap_or_default()
}

/// `None` if the tenants have no item.
fn names(
    response: Result<Value, Failure>,
    tenants: &[String],
    describe: fn(&Value) -> String,
) -> Option<String> {
    let page = match response {
        Ok(page) => page,
        Err(failure) => return Some(format!("they cannot be read ({})", failure.text())),
    };
    let mut names = Vec::new();
    for item in items(&page) {
        let tenant_id = stored_tenant(text(item, "tenantId"));
        if tenants.contains(&tenant_id) {
            let of = if tenant_id.is_empty() { "" } else { " of the tenant " };
            names.push(format!("{}{of}{tenant_id}", describe(item)));
        }
    }
    (!names.is_empty()).then(|| names.join(", "))
}

fn job_limit(limit: &Value) -> String {
    let paused = if limit["paused"] == true { " (paused)" } else { "" };
    format!("'{}'{paused}", text(limit, "jobType"))
}

fn start_timer(timer: &Value) -> String {
    let left = match timer["repetitions"].as_u64() {
        Some(count) => format!("{count} left"),
        None => "without end".to_owned(),
    };
    let (process_id, due) = (text(timer, "processDefinitionId"), text(timer, "dueDate"));
    format!("'{process_id}' (due {due}, {left})")
}
