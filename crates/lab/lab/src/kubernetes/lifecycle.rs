//! Readiness of a release, and the replacement of its pods.

use std::time::Instant;

use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use skep_terminal::failure::Failure;

use super::api::is_denied;
use super::limits::{POLL_INTERVAL, REPLACEMENT_TIMEOUT};
use super::pod::{COMPONENT_LABEL, Pod, RELEASE_LABEL, SELECTOR};
use super::{Release, Shared};
use crate::cluster::layout::NodeKind;

impl Release {
    /// The pods that are missing or not ready; `None` if there are none.
    pub(crate) fn unready(&self) -> Result<Option<String>, Failure> {
        self.call(|shared| async move {
            let pods = shared.pods().await?;
            let mut problems: Vec<String> = pods.iter().filter_map(Pod::unready).collect();
            if problems.is_empty() {
                problems = missing(&shared, &pods).await?;
            }
            Ok((!problems.is_empty()).then(|| problems.join(", ")))
        })
    }

    /// Deletes pods of one kind, and returns when their successors are running. Without `is_graceful` the grace period
    /// is zero.
    pub(crate) fn replace(&self, victims: &[Pod], is_graceful: bool) -> Result<(), Failure> {
        let victims = victims.to_vec();
        self.call(move |shared| async move {
            let before = shared.list_pods().await?;
            for (index, victim) in victims.iter().enumerate() {
                let deleted = shared.api.delete(victim, (!is_graceful).then_some(0)).await;
                deleted.map_err(|failure| after_deleting(&victims[..index], failure))?;
            }
            let began = Instant::now();
            loop {
                let pending = match shared.list_pods().await {
                    Ok(now) => unreplaced(&victims, &before, &now),
                    Err(failure) if is_denied(&failure) => {
                        return Err(after_deleting(&victims, failure));
                    }
                    Err(failure) => Some(failure.text()),
                };
                let Some(pending) = pending else { return Ok(()) };
                if began.elapsed() > REPLACEMENT_TIMEOUT {
                    let message = format!("{pending} after {REPLACEMENT_TIMEOUT:?}");
                    let advice = "See `kubectl describe pods` and `kubectl get events`.";
                    return Err(after_deleting(&victims, Failure::guided(7, message, advice)));
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        })
    }
}

fn after_deleting(deleted: &[Pod], failure: Failure) -> Failure {
    if deleted.is_empty() {
        return failure;
    }
    let names: Vec<&str> = deleted.iter().map(|pod| pod.name.as_str()).collect();
    let message = format!("deleted {}, but {}", names.join(", "), failure.text());
    Failure::guided(failure.exit_code(), message, failure.advice())
}

/// What is still to happen. Pods are compared by UID: a broker's successor has its name, and a gateway's has a new one.
pub(super) fn unreplaced(victims: &[Pod], before: &[Pod], now: &[Pod]) -> Option<String> {
    if let Some(old) = victims.iter().find(|victim| now.iter().any(|pod| pod.uid == victim.uid)) {
        return Some(format!("pod {} is still terminating", old.name));
    }
    let is_new = |pod: &&Pod| before.iter().all(|old| old.uid != pod.uid);
    let mut successors: Vec<&Pod> = now.iter().filter(is_new).collect();
    successors.sort_by_key(|pod| !pod.is_running());
    victims.iter().find_map(|victim| {
        let index = successors.iter().position(|pod| match victim.kind {
            NodeKind::Broker => pod.name == victim.name,
            NodeKind::Gateway => pod.kind == NodeKind::Gateway,
        });
        match index.map(|index| successors.remove(index)) {
            Some(successor) if successor.is_running() => None,
            Some(successor) => successor.unready(),
            None => Some(format!("pod {} has no successor", victim.name)),
        }
    })
}

/// The workloads that have fewer pods than replicas.
async fn missing(shared: &Shared, pods: &[Pod]) -> Result<Vec<String>, Failure> {
    let api = &shared.api;
    let (sets, deployments) =
        tokio::try_join!(api.list::<StatefulSet>(SELECTOR), api.list::<Deployment>(SELECTOR))?;
    let sets = sets.into_iter().map(|it| (it.metadata, it.spec.and_then(|spec| spec.replicas)));
    let deployments =
        deployments.into_iter().map(|it| (it.metadata, it.spec.and_then(|spec| spec.replicas)));
    let shortfall = |(metadata, replicas): (ObjectMeta, Option<i32>)| {
        let labels = metadata.labels?;
        let component = labels.get(COMPONENT_LABEL);
        let count = pods.iter().filter(|pod| pod.labels.get(COMPONENT_LABEL) == component).count();
        let replicas = usize::try_from(replicas.unwrap_or(1)).ok()?;
        let name = metadata.name?;
        (*labels.get(RELEASE_LABEL)? == shared.release && count < replicas)
            .then(|| format!("{name} has {count} of {replicas} pods"))
    };
    let mut missing: Vec<String> = sets.chain(deployments).filter_map(shortfall).collect();
    if missing.is_empty() && pods.is_empty() {
        missing.push(format!("release {} has no pods", shared.release));
    }
    Ok(missing)
}
