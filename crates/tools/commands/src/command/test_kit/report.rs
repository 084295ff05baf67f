//! `skep test report`: the instances that explain a failed test.

use std::collections::{BTreeSet, VecDeque};

use serde::Deserialize;
use serde_json::{Value, json};
use skep_client::Client;
use skep_rest_model::Items;
use skep_rest_model::search::ProcessInstance;
use skep_terminal::http::{ApiClient, typed};

use crate::command::show::Instance;
use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::limits::{SEARCH_PAGE_MAX, SHOW_ROWS_DEFAULT, TEST_REPORT_INSTANCES_MAX};
use crate::output::{Format, note, print_line};
use crate::search::{Found, search_history};

pub(super) async fn run(rest: &RestArgs, cx: &Context) -> Result<(), Failure> {
    let client = cx.connect().await?;
    let all = oldest(&client, json!({})).await?;
    let blocked = oldest(&client, json!({"hasIncident": true})).await?;
    let running = oldest(&client, json!({"endDate": {"$exists": false}})).await?;
    let (mut keys, mut instances) = (BTreeSet::new(), Vec::new());
    for json in blocked.items.iter().chain(&running.items).chain(&all.items) {
        let key = typed::<ProcessInstance>(json)?.process_instance_key;
        if instances.len() < TEST_REPORT_INSTANCES_MAX && keys.insert(key) {
            instances.push(json.clone());
        }
    }
    if instances.is_empty() && cx.format == Format::Table {
        print_line("no process instances")?;
    }
    print(&client, instances, cx.format).await?;
    if all.is_truncated() {
        note!("\nshowing {} of {} process instances", keys.len(), all.total_text());
    }
    note_unseen_tenants(&cx.rest(rest)?);
    all.fail_if_missing("process instances")
}

/// Prints an instance and those that it called.
pub(super) async fn hierarchy(client: &Client, root: Value) -> Result<(), Failure> {
    let (mut queue, mut instances) = (VecDeque::from([root]), Vec::new());
    while instances.len() < TEST_REPORT_INSTANCES_MAX
        && let Some(json) = queue.pop_front()
    {
        let key = typed::<ProcessInstance>(&json)?.process_instance_key;
        queue.extend(oldest(client, json!({"parentProcessInstanceKey": key})).await?.items);
        instances.push(json);
    }
    print(client, instances, Format::Table).await
}

async fn oldest(client: &Client, filter: Value) -> Result<Found, Failure> {
    let sort = json!([{"field": "startDate"}]);
    search_history(client, "process-instances", &filter, sort, TEST_REPORT_INSTANCES_MAX).await
}

async fn print(client: &Client, instances: Vec<Value>, format: Format) -> Result<(), Failure> {
    let mut all = Vec::new();
    for json in instances {
        all.push(Instance::read(client, json, SHOW_ROWS_DEFAULT).await?);
    }
    if format == Format::Json {
        return format.record(&all.iter().map(Instance::json).collect());
    }
    for (index, instance) in all.iter().enumerate() {
        if index > 0 {
            print_line("")?;
        }
        instance.print_table()?;
        instance.report_omissions()?;
    }
    Ok(())
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Tenant {
    tenant_id: String,
}

#[derive(Deserialize)]
struct Caller {
    username: String,
    tenants: Vec<Tenant>,
}

/// Names the tenants that the caller is no member of, because no search finds their instances.
pub(super) fn note_unseen_tenants(rest: &ApiClient) {
    let caller = rest.get("/v2/authentication/me").and_then(|it| typed(&it));
    let Ok(Caller { username, tenants: own }) = caller else { return };
    // Without authentication, every instance is found.
    if username == "anonymous" {
        return;
    }
    let query = json!({"page": {"limit": SEARCH_PAGE_MAX}});
    let all = rest.send("POST", "/v2/tenants/search", Some(&query)).and_then(|it| typed(&it));
    let Ok(Items::<Tenant> { items }) = all else { return };
    for Tenant { tenant_id } in items {
        if own.iter().all(|it| it.tenant_id != tenant_id) {
            note!(
                "the instances of tenant '{tenant_id}' are missing: add this user to that tenant"
            );
        }
    }
}
