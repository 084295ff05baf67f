//! Which elements listen on which path.
//!
//! A path belongs to the process that has had it for longest. The latest version of that process listens, and so does a catch
//! event of an older version with other settings, for the correlation keys that its instances wait for.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde_json::json;
use tokio::sync::Semaphore;

use super::{Definition, Listener};
use crate::cluster::api::{Api, ApiError};
use crate::limits::WEBHOOK_REQUESTS_MAX;

/// The listeners of one process on one path.
#[derive(Clone, Default)]
struct Claim {
    /// The deployment order of the version since which it has had the path.
    since: usize,
    /// The definition of that version.
    first: Option<Definition>,
    /// The version before that one is deleted, so the claim may be older.
    has_gap: bool,
    latest: Vec<Arc<Listener>>,
    /// Catch events of older versions, oldest first, grouped by equal settings.
    older: Vec<Vec<Arc<Listener>>>,
}

pub(crate) struct Route {
    /// Oldest first.
    claims: Vec<Claim>,
    pub(crate) requests: Semaphore,
}

#[derive(Default)]
pub(crate) struct Routes {
    /// By `@TENANT/CONTEXT`.
    of_tenants: HashMap<String, Route>,
    /// By `CONTEXT`: the definition that has had it first. `None` if deleted versions hide which tenant that was.
    pub(crate) claimants: HashMap<String, Option<Definition>>,
}

impl Routes {
    /// The route of `@TENANT/CONTEXT`.
    pub(crate) fn get(&self, path: &str) -> Option<&Route> {
        self.of_tenants.get(path)
    }

    pub(crate) fn of_tenant(&self, tenant: &str, path: &str) -> Option<&Route> {
        self.get(&format!("@{tenant}/{path}"))
    }
}

/// A version of a process, and its listeners.
pub(crate) struct Version<'a> {
    pub(crate) definition: &'a Definition,
    pub(crate) is_latest: bool,
    pub(crate) listeners: &'a [Arc<Listener>],
}

/// From all versions in the order of their deployment.
pub(crate) fn build<'a>(versions: impl Iterator<Item = Version<'a>>) -> Routes {
    // By tenant, process and path, with the last version that has had the path.
    let mut claims = BTreeMap::<_, (Claim, Option<usize>)>::new();
    let mut last_versions = HashMap::new();
    for (order, Version { definition, is_latest, listeners }) in versions.enumerate() {
        let process = (&definition.tenant_id, &definition.process_definition_id);
        let (previous, version) =
            last_versions.insert(process, (order, definition.version)).unzip();
        for listener in listeners {
            let Some(path) = &listener.path else { continue };
            let (claim, last) = claims.entry((process, path)).or_default();
            if last.replace(order).is_none_or(|last| Some(last) < previous) {
                (claim.since, claim.first) = (order, Some(definition.clone()));
                claim.has_gap = definition.version != version.unwrap_or(0) + 1;
            }
            claim.add(listener.clone(), is_latest);
        }
    }
    let mut claims: Vec<_> =
        claims.into_iter().map(|(((tenant, _), path), (claim, _))| (tenant, path, claim)).collect();
    claims.sort_by_key(|(.., claim)| claim.since);
    let mut routes = Routes::default();
    for (tenant, path, claim) in claims {
        let claimant = routes.claimants.entry(path.clone()).or_insert_with(|| claim.first.clone());
        // Deleting an old version must not send a tenant's events to another.
        claimant.take_if(|it| it.tenant_id != *tenant && claim.has_gap);
        let new = || Route { claims: Vec::new(), requests: Semaphore::new(WEBHOOK_REQUESTS_MAX) };
        let route = routes.of_tenants.entry(format!("@{tenant}/{path}")).or_insert_with(new);
        let owner = route.claims.iter().find_map(|it| it.latest.first());
        if let Some((owner, own)) = owner.zip(claim.latest.first()) {
            tracing::warn!(
                tenant,
                process = own.definition.process_definition_id,
                element = own.element_id,
                owner = owner.definition.process_definition_id,
                "the path of a webhook belongs to another process; change inbound.context"
            );
        }
        route.claims.push(claim);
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
    /// From the listeners of one process in the order of their deployment, each with whether its version is the latest.
    pub(crate) fn of_process(listeners: Vec<(Arc<Listener>, bool)>) -> Self {
        let mut claim = Claim::default();
        listeners.into_iter().for_each(|(listener, is_latest)| claim.add(listener, is_latest));
        Self { claims: vec![claim], requests: Semaphore::new(0) }
    }

    /// Whether the latest version of another process comes first.
    pub(crate) fn is_taken_from(&self, definition: &Definition) -> bool {
        let owner = self.claims.iter().find_map(|it| it.latest.first());
        owner.is_some_and(|it| {
            it.definition.process_definition_id != definition.process_definition_id
        })
    }

    /// The active listeners of the path's owner, oldest version first.
    pub(crate) async fn listeners(&self, api: &Api) -> Result<Vec<Active<'_>>, ApiError> {
        let mut active = Vec::new();
        for claim in &self.claims {
            for group in &claim.older {
                active.extend(
                    is_awaited(api, group, None)
                        .await?
                        .then(|| Active { listener: &group[0], older: group }),
                );
            }
            active.extend(claim.latest.iter().map(|listener| Active { listener, older: &[] }));
            if !active.is_empty() {
                break;
            }
        }
        Ok(active)
    }
}

pub(crate) struct Active<'a> {
    pub(crate) listener: &'a Listener,
    /// The catch events that it stands for; none if it belongs to the latest version.
    older: &'a [Arc<Listener>],
}

impl Active<'_> {
    /// A message reaches every version, so the credentials of an old one count only for its own instances.
    pub(crate) async fn takes(
        &self,
        api: &Api,
        key: impl FnOnce() -> Option<String>,
    ) -> Result<bool, ApiError> {
        if self.older.is_empty() {
            return Ok(true);
        }
        let Some(key) = key() else { return Ok(false) };
        is_awaited(api, self.older, Some(&key)).await
    }
}

async fn is_awaited(
    api: &Api,
    group: &[Arc<Listener>],
    key: Option<&str>,
) -> Result<bool, ApiError> {
    let (keys, ids): (Vec<_>, Vec<_>) =
        group.iter().map(|it| (&it.definition.process_definition_key, &it.element_id)).unzip();
    // One state at a time, because each has an index of its own.
    for state in ["CREATED", "MIGRATED"] {
        let mut filter = json!({"processDefinitionKey": {"$in": keys}, "elementId": {"$in": ids}, "messageSubscriptionState": state});
        if let Some(key) = key {
            filter["correlationKey"] = key.into();
        }
        if api.exists("/v2/message-subscriptions/search", &filter).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use skep_bpmn::connectors::Inbound;
    use tokio::sync::watch;

    use super::*;

    /// The tenant that claims the shared path, given the tenant and number of each remaining version.
    fn owner(versions: [(&str, u32); 2]) -> Option<String> {
        let listeners = versions.map(|(tenant, version)| {
            let definition = Definition {
                process_definition_key: String::new(),
                process_definition_id: "p".to_owned(),
                tenant_id: tenant.to_owned(),
                version,
            };
            let inbound =
                Inbound { properties: BTreeMap::new(), message_name: None, starts_instance: true };
            [Arc::new(Listener {
                definition,
                element_id: "s".to_owned(),
                path: Some("x".to_owned()),
                inbound,
                health: watch::Sender::default(),
                credential: None.into(),
            })]
        });
        let routes = build(listeners.iter().map(|it| Version {
            definition: &it[0].definition,
            is_latest: true,
            listeners: it,
        }));
        assert!(routes.get("@red/x").is_some() && routes.get("@blue/x").is_some());
        routes.claimants["x"].as_ref().map(|it| it.tenant_id.clone())
    }

    #[test]
    fn deleting_a_version_gives_no_path_to_another_tenant() {
        assert_eq!(owner([("red", 1), ("blue", 1)]).as_deref(), Some("red"));
        assert_eq!(owner([("blue", 1), ("red", 2)]), None);
    }
}
