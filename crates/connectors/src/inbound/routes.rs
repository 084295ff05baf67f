//! Which elements listen on which path.
//!
//! A path belongs to the process that has had it for longest. The latest version of that process listens, and so does a catch
//! event of an older version with other settings, for as long as an instance waits at it.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde::Deserialize;
use serde_json::json;
use skep_bpmn::connectors::Inbound;
use tokio::sync::Semaphore;

use crate::api::{Api, ApiError};
use crate::limits::WEBHOOK_REQUESTS_MAX;

#[derive(Clone, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Definition {
    pub(super) process_definition_key: String,
    pub(super) process_definition_id: String,
    pub(super) tenant_id: String,
    pub(super) version: u32,
}

pub(super) struct Listener {
    pub(super) definition: Definition,
    pub(super) element_id: String,
    pub(super) path: String,
    pub(super) inbound: Inbound,
}

/// The listeners of one process on one path.
#[derive(Clone, Default)]
struct Claim {
    /// The deployment order of the version since which it has had the path.
    since: usize,
    latest: Vec<Arc<Listener>>,
    /// Catch events of older versions, oldest first, grouped by equal settings.
    older: Vec<Vec<Arc<Listener>>>,
}

pub(super) struct Route {
    /// Oldest first.
    claims: Vec<Claim>,
    pub(super) requests: Semaphore,
}

/// By path: `CONTEXT`, and `@TENANT/CONTEXT` for the processes of one tenant.
pub(super) type Routes = HashMap<String, Route>;

/// A version of a process, and its listeners.
pub(super) struct Version<'a> {
    pub(super) definition: &'a Definition,
    pub(super) is_latest: bool,
    pub(super) listeners: &'a [Arc<Listener>],
}

/// From all versions in the order of their deployment.
pub(super) fn build<'a>(versions: impl Iterator<Item = Version<'a>>) -> Routes {
    // By tenant, process and path, with the last version that has had the path.
    let mut claims = BTreeMap::<_, (Claim, Option<usize>)>::new();
    let mut last_versions = HashMap::new();
    for (order, Version { definition, is_latest, listeners }) in versions.enumerate() {
        let process = (&definition.tenant_id, &definition.process_definition_id);
        let previous = last_versions.insert(process, order);
        for listener in listeners {
            let (claim, last) = claims.entry((process, &listener.path)).or_default();
            if last.replace(order).is_none_or(|last| Some(last) < previous) {
                claim.since = order;
            }
            claim.add(listener.clone(), is_latest);
        }
    }
    let mut claims: Vec<_> =
        claims.into_iter().map(|(((tenant, _), path), (claim, _))| (tenant, path, claim)).collect();
    claims.sort_by_key(|(.., claim)| claim.since);
    let mut routes = Routes::new();
    for (tenant, path, claim) in claims {
        let owner =
            routes.get(path).and_then(|it| it.claims.iter().find_map(|it| it.latest.first()));
        if let Some((owner, own)) = owner.zip(claim.latest.first()) {
            tracing::warn!(
                tenant,
                process = own.definition.process_definition_id,
                element = own.element_id,
                owner = owner.definition.process_definition_id,
                owner_tenant = owner.definition.tenant_id,
                "the path of a webhook belongs to another process; change inbound.context, or call /inbound/@TENANT/CONTEXT"
            );
        }
        for path in [path.clone(), format!("@{tenant}/{path}")] {
            let new =
                || Route { claims: Vec::new(), requests: Semaphore::new(WEBHOOK_REQUESTS_MAX) };
            routes.entry(path).or_insert_with(new).claims.push(claim.clone());
        }
    }
    routes
}

impl Claim {
    fn add(&mut self, listener: Arc<Listener>, is_latest: bool) {
        let is_equal = |group: &[Arc<Listener>]| group[0].inbound == listener.inbound;
        if is_latest {
            self.older.retain(|group| !is_equal(group));
            self.latest.push(listener);
        } else if let Some(group) = self.older.iter_mut().find(|group| is_equal(group)) {
            group.push(listener);
        } else if !listener.inbound.starts_instance {
            self.older.push(vec![listener]);
        }
    }
}

impl Route {
    /// The active listeners of the path's owner, oldest version first.
    pub(super) async fn listeners(&self, api: &Api) -> Result<Vec<&Listener>, ApiError> {
        let mut active = Vec::new();
        for claim in &self.claims {
            for group in &claim.older {
                active.extend(is_awaited(api, group).await?.then(|| &*group[0]));
            }
            active.extend(claim.latest.iter().map(Arc::as_ref));
            if !active.is_empty() {
                break;
            }
        }
        Ok(active)
    }
}

async fn is_awaited(api: &Api, group: &[Arc<Listener>]) -> Result<bool, ApiError> {
    let (keys, ids): (Vec<_>, Vec<_>) =
        group.iter().map(|it| (&it.definition.process_definition_key, &it.element_id)).unzip();
    // One state at a time, because each has an index of its own.
    for state in ["CREATED", "MIGRATED"] {
        let filter = json!({"processDefinitionKey": {"$in": keys}, "elementId": {"$in": ids}, "messageSubscriptionState": state});
        let found = api
            .post(
                "/v2/message-subscriptions/search",
                &json!({"filter": filter, "page": {"limit": 1}}),
            )
            .await?;
        if !found["items"][0].is_null() {
            return Ok(true);
        }
    }
    Ok(false)
}
