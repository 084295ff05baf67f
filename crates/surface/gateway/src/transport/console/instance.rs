//! All data for the page of a process instance in one response, in the shapes of the REST API.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use serde_json::{Value, json};
use skep_broker_api::read::WaitState;
use skep_rest_model::console::{InstancePage, InstanceWaitStates, JobTypeDemand};
use skep_rest_model::search::{self as model, SearchResult};
use skep_view::{Entity, Values, entity};

use crate::error::Result;
use crate::json::Json;
use crate::limits::{CONSOLE_QUERY_TIMEOUT, PAGE_ROWS_FEW, PAGE_ROWS_MANY};
use crate::service::Scope;
use crate::service::query::ViewSearch;
use crate::service::query::workers::{Workload, Workloads};
use crate::transport::http::PathKey;

/// A list on the page.
struct List {
    entity: &'static Entity,
    /// The field or relation that links its rows to the instance.
    of: &'static str,
    /// Fields to sort by, each with its direction.
    order: &'static [(&'static str, &'static str)],
    rows_max: usize,
}

/// In the order of the fields of [`InstancePage`].
const LISTS: [List; 8] = [
    List {
        entity: &entity::ELEMENT_INSTANCES,
        of: "processInstanceKey",
        order: &[("startDate", "DESC"), ("elementInstanceKey", "DESC")],
        rows_max: PAGE_ROWS_MANY,
    },
    List {
        entity: &entity::INCIDENTS,
        of: entity::OF_PROCESS_INSTANCE,
        order: &[("state", "ASC"), ("creationTime", "DESC"), ("incidentKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        entity: &entity::VARIABLES,
        of: "processInstanceKey",
        order: &[("name", "ASC")],
        rows_max: PAGE_ROWS_MANY,
    },
    List {
        entity: &entity::JOBS,
        of: "processInstanceKey",
        order: &[("creationTime", "DESC"), ("jobKey", "DESC")],
        rows_max: PAGE_ROWS_MANY,
    },
    List {
        entity: &entity::USER_TASKS,
        of: "processInstanceKey",
        order: &[("creationDate", "DESC"), ("userTaskKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        entity: &entity::MESSAGE_SUBSCRIPTIONS,
        of: "processInstanceKey",
        order: &[("messageSubscriptionKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        entity: &entity::DECISION_INSTANCES,
        of: "processInstanceKey",
        order: &[("evaluationDate", "DESC"), ("decisionEvaluationInstanceKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
    List {
        entity: &entity::PROCESS_INSTANCES,
        of: "parentProcessInstanceKey",
        order: &[("startDate", "DESC"), ("processInstanceKey", "DESC")],
        rows_max: PAGE_ROWS_FEW,
    },
];

impl List {
    async fn read(&self, scope: &Scope, key: i64) -> Result<SearchResult<Json>> {
        let sort = self.order.iter().map(|(field, order)| json!({"field": field, "order": order}));
        let body = json!({"sort": sort.collect::<Value>(), "page": {"limit": self.rows_max}});
        let search = ViewSearch::read(self.entity, &body, Values::Cut)?.with_key(self.of, key);
        Ok(scope.search_view(&search).await?.complete()?.result())
    }
}

pub(super) async fn page(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    let instance = scope.snapshot(&entity::PROCESS_INSTANCES, key).await?;
    let lists = try_join_all(LISTS.iter().map(|list| list.read(&scope, key)));
    let waits = async { Ok(waits(&scope, key).await) };
    let (callers, flows, lists, waits) =
        tokio::try_join!(scope.call_hierarchy(key), scope.sequence_flows(key), lists, waits)?;
    let mut lists = lists.into_iter();
    let mut next = || lists.next().unwrap_or_default();
    let demand =
        |work: Workload| JobTypeDemand { connected: work.connected, waiting: work.waiting };
    Ok(Json::of(&InstancePage {
        instance: instance.json.into(),
        call_hierarchy: callers,
        element_instances: next(),
        incidents: next(),
        variables: next(),
        jobs: next(),
        user_tasks: next(),
        message_subscriptions: next(),
        decisions: next(),
        called: next(),
        wait_states: waits.states,
        sequence_flows: flows,
        workers: waits.work.into_iter().map(|(job_type, work)| (job_type, demand(work))).collect(),
        position: format!("{}@{}", instance.partition, instance.position),
    }))
}

/// What the instance waits for.
struct Waits {
    states: InstanceWaitStates<Json>,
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
    let states = InstanceWaitStates { found: SearchResult::default(), problem: Some(problem) };
    Waits { states, work: BTreeMap::new() }
}

async fn read_waits(scope: &Scope, key: i64) -> Result<Waits> {
    let body = json!({
        "filter": {"processInstanceKey": key.to_string()}, "page": {"limit": PAGE_ROWS_FEW},
    });
    let page = scope.search_state::<WaitState>(&body).await?.complete()?;
    let job_type = |item: &str| {
        let state: model::WaitState = serde_json::from_str(item).ok()?;
        state.details.job_type.map(String::from)
    };
    let types: BTreeSet<String> = page.items().filter_map(job_type).collect();
    let work = scope.workloads(&types).await?;
    Ok(Waits { states: InstanceWaitStates { found: page.result(), problem: None }, work })
}
