//! Stores what discovery has found in the cluster, without delaying a request: the owners of new paths, and the problems
//! of webhooks for the nodes that have no connectors.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use tokio::time::{Instant, sleep};

use super::discovery::{self, Discovery};
use super::listener::Listener;
use super::listener::routes::Routes;
use super::owners::Owners;
use crate::cluster::api::ApiError;
use crate::cluster::state::StateError;
use crate::limits::{API_BACKOFF_MAX, DISCOVERY_INTERVAL};
use crate::shared::Shared;

pub(super) async fn run(shared: &Shared, discovery: &Discovery, owners: &Owners) {
    let (mut checks, mut published, mut last_error) =
        (discovery.subscribe(), Published::default(), None);
    let mut last: Option<(Arc<Routes>, Instant)> = None;
    while checks.changed().await.is_ok() {
        let check = checks.borrow_and_update().clone();
        // A secret can appear or vanish without a deployment.
        if last.as_ref().is_some_and(|(routes, time)| {
            Arc::ptr_eq(routes, &check.routes) && time.elapsed() < DISCOVERY_INTERVAL / 2
        }) {
            continue;
        }
        last = Some((check.routes.clone(), Instant::now()));
        let claimed = published.claim(shared, owners, &check.routes, &check.latest).await;
        let reported = published.report(shared, &check.routes, &check.latest).await;
        let error = claimed.and(reported).err();
        if let Some(error) = error.as_ref().filter(|it| last_error != Some(it.status)) {
            tracing::warn!(%error, "webhooks cannot store their paths and problems in the cluster; retrying");
        }
        last_error = error.map(|it| it.status);
        if last_error.is_some() {
            sleep(API_BACKOFF_MAX).await;
        }
    }
}

#[derive(Default)]
struct Published {
    /// The stored owner of each path, as it was when this runtime first saw the path.
    owners: HashMap<String, Option<String>>,
    /// By definition key.
    problems: HashMap<String, BTreeMap<String, String>>,
    /// The definitions that were warned about a path of another tenant.
    warned: HashSet<String>,
}

/// A permanent error concerns one process, so the others continue.
fn note(first: &mut Result<(), ApiError>, error: ApiError) -> Result<(), ApiError> {
    if error.is_transient() {
        return Err(error);
    }
    if first.is_ok() {
        *first = Err(error);
    }
    Ok(())
}

impl Published {
    async fn claim(
        &mut self,
        shared: &Shared,
        owners: &Owners,
        routes: &Routes,
        latest: &[Arc<Listener>],
    ) -> Result<(), ApiError> {
        let mut result = Ok(());
        self.owners.retain(|path, _| routes.claimants.contains_key(path));
        for (path, claimant) in &routes.claimants {
            if self.owners.contains_key(path) {
                continue;
            }
            match owners.resolve(&shared.state, path, claimant.as_ref()).await {
                Ok(owner) if owner.is_stored => {
                    drop(self.owners.insert(path.clone(), owner.tenant_id))
                }
                Ok(_) => {}
                Err(error) => note(&mut result, error)?,
            }
        }
        let warned = std::mem::take(&mut self.warned);
        for listener in latest {
            let (definition, owner) =
                (&listener.definition, listener.path.as_ref().and_then(|it| self.owners.get(it)));
            let key = &definition.process_definition_key;
            if owner.is_some_and(|it| it.as_ref() != Some(&definition.tenant_id))
                && self.warned.insert(key.clone())
                && !warned.contains(key)
            {
                tracing::warn!(
                    tenant = definition.tenant_id,
                    process = definition.process_definition_id,
                    element = listener.element_id,
                    "the shared path of a webhook was claimed by another tenant; call /inbound/@TENANT/CONTEXT, or \
                     hand it over with POST /v2/connectors/webhook-paths/assignment"
                );
            }
        }
        result
    }

    async fn report(
        &mut self,
        shared: &Shared,
        routes: &Routes,
        latest: &[Arc<Listener>],
    ) -> Result<(), ApiError> {
        let (mut current, mut result) = (HashMap::<_, BTreeMap<_, _>>::new(), Ok(()));
        for listener in latest {
            let problems =
                current.entry(listener.definition.process_definition_key.clone()).or_default();
            problems.extend(discovery::problem(shared, routes, listener));
        }
        self.problems.retain(|key, _| current.contains_key(key));
        for (key, problems) in current {
            if self.problems.get(&key) == Some(&problems) {
                continue;
            }
            match shared.state.report(&key, &problems).await {
                Ok(()) => drop(self.problems.insert(key, problems)),
                Err(StateError::Unsupported) => {}
                Err(StateError::Failed(error)) => note(&mut result, error)?,
            }
        }
        result
    }
}
