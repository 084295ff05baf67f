//! All data for the page of a process instance in one response, in the shapes of the REST API.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use serde_json::{Value, json};
use skep_broker_api::read::WaitState;
use skep_view::{Entity, Values, entity};

use crate::error::GatewayError;
use crate::json::Json;
use crate::limits::{CONSOLE_QUERY_TIMEOUT, PAGE_ROWS_FEW, PAGE_ROWS_MANY};
use crate::service::query::ViewSearch;
use crate::service::query::workers::{Workload, Workloads};
use crate::service::{Call, Operation, Scope};
use crate::transport::http::PathKey;

/// A list on the page.
struct List {
    name: &'static str,
    entity: &'static Entity,
    /// The field or relation that links its rows to the instance.
    of: &'static str,
    /// Fields to sort by, each with its direction.
    order: &'static [(&'static str, &'static str)],
    rows_max: usize,
}

const LISTS: [List; 8] = [
    List {
        name: "elementInstances",
        entity: &entity::ELEMENT_INSTANCES,
        of: "processInstanceKey",
        order: &[("startDate", "DESC"), ("elementInstanceKey", "DESC")],
        rows_max: PAGE_ROWS_MANY,
    },
    List {
        name: "incidents",
        entity: &entity::INCIDENTS,
        of: entity::OF_PROCESS_INSTANCE,
        order: &[("state", "ASC"), ("creationTime", "DESC"), ("incidentKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        name: "variables",
        entity: &entity::VARIABLES,
        of: "processInstanceKey",
        order: &[("name", "ASC")],
        rows_max: PAGE_ROWS_MANY,
    },
    List {
        name: "jobs",
        entity: &entity::JOBS,
        of: "processInstanceKey",
        order: &[("creationTime", "DESC"), ("jobKey", "DESC")],
        rows_max: PAGE_ROWS_MANY,
    },
    List {
        name: "userTasks",
        entity: &entity::USER_TASKS,
        of: "processInstanceKey",
        order: &[("creationDate", "DESC"), ("userTaskKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        name: "messageSubscriptions",
        entity: &entity::MESSAGE_SUBSCRIPTIONS,
        of: "processInstanceKey",
        order: &[("messageSubscriptionKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        name: "decisions",
        entity: &entity::DECISION_INSTANCES,
        of: "processInstanceKey",
        order: &[("evaluationDate", "DESC"), ("decisionEvaluationInstanceKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        name: "called",
        entity: &entity::PROCESS_INSTANCES,
        of: "parentProcessInstanceKey",
        order: &[("startDate", "DESC"), ("processInstanceKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
];

impl List {
    async fn read(&self, scope: &Scope, key: i64) -> Result<String, GatewayError> {
        let sort = self.order.iter().map(|(field, order)| json!({"field": field, "order": order}));
        let body = json!({"sort": sort.collect::<Value>(), "page": {"limit": self.rows_max}});
        let search = ViewSearch::read(self.entity, &body, Values::Cut)?.with_key(self.of, key);
        Ok(scope.search_view(&search).await?.complete()?.json().end())
    }
}

pub(super) async fn page(call: Call, PathKey(key): PathKey) -> Result<Json, GatewayError> {
    call.run(Operation::ReadInstancePage, async |scope| read(&scope, key).await).await
}

async fn read(scope: &Scope, key: i64) -> Result<Json, GatewayError> {
    let instance = scope.snapshot(&entity::PROCESS_INSTANCES, key).await?;
    let lists = try_join_all(LISTS.iter().map(|list| list.read(scope, key)));
    let waits = async { Ok(waits(scope, key).await) };
    let (callers, flows, lists, waits) =
        tokio::try_join!(scope.call_hierarchy(key), scope.sequence_flows(key), lists, waits)?;
    let mut page = Json::object();
    page.raw("instance", &instance.json);
    page.list("callHierarchy", callers);
    for (list, found) in LISTS.iter().zip(lists) {
        page.raw(list.name, &found);
    }
    page.raw("waitStates", &waits.states);
    page.list("sequenceFlows", flows);
    page.raw("workers", &shown(&waits.work));
    page.string("position", &format!("{}@{}", instance.partition, instance.position));
    Ok(page)
}

/// What the instance waits for.
struct Waits {
    states: String,
    work: Workloads,
}

/// Wait states need the partition's leader. Without one, the page reports the problem and shows the
/// rest.
async fn waits(scope: &Scope, key: i64) -> Waits {
    let result = tokio::time::timeout(CONSOLE_QUERY_TIMEOUT, read_waits(scope, key)).await;
    let problem = match result {
        Ok(Ok(waits)) => return waits,
        Ok(Err(error)) => error.message,
        Err(_) => "the partition did not respond in time".to_owned(),
    };
    let page = json!({
        "totalItems": 0, "hasMoreTotalItems": false, "startCursor": null, "endCursor": null,
    });
    let states = json!({"items": [], "page": page, "problem": problem}).to_string();
    Waits { states, work: BTreeMap::new() }
}

async fn read_waits(scope: &Scope, key: i64) -> Result<Waits, GatewayError> {
    let body = json!({
        "filter": {"processInstanceKey": key.to_string()}, "page": {"limit": PAGE_ROWS_FEW},
    });
    let page = scope.search_state::<WaitState>(&body).await?.complete()?;
    let job_type = |item: &str| {
        let state: Value = serde_json::from_str(item).ok()?;
        state["details"]["jobType"].as_str().map(str::to_owned)
    };
    let types: BTreeSet<String> = page.items().filter_map(job_type).collect();
    let work = scope.workloads(&types).await?;
    Ok(Waits { states: page.json().end(), work })
}

fn shown(work: &Workloads) -> String {
    let of_type = |(job_type, work): (&String, &Workload)| {
        (job_type.clone(), json!({"connected": work.connected, "waiting": work.waiting}))
    };
    Value::Object(work.iter().map(of_type).collect()).to_string()
}
