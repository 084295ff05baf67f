//! Install, upgrade, reinstall and restarts.

use super::expect;
use crate::kube::Outcome;
use crate::kube::api::{items, text};
use crate::kube::cluster::{Cluster, wait_for};
use crate::kube::load::{self, Load};
use crate::kube::program::rejected;
use crate::kube::release::{PRODUCTION_S, Release};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The defaults serve and are protected. Secrets and data survive an upgrade and a reinstall.
pub(super) fn install(cluster: &Cluster) -> Outcome {
    let release = Release::prepare(cluster, "install")?;
    release.install(&[])?;
    let load = Load::start(&release)?;
    release.skep(&["worker", "payment", "--handler", "/bin/cat", "--exit-after", "1"])?;
    check_access(&release)?;
    let zone = |pod: &Value| pod["metadata"]["labels"]["topology.kubernetes.io/zone"].to_string();
    expect("zones", release.brokers()?.iter().map(zone).collect::<BTreeSet<_>>().len(), 3)?;

    let secrets = || -> Outcome<Vec<Value>> {
        let all = release.get("secrets -l app.kubernetes.io/instance=skep")?;
        Ok(items(&all["items"]).iter().map(|secret| secret["data"].clone()).collect())
    };
    let (before, pods) = (secrets()?, uids(&release)?);
    expect("generated secrets", before.len(), 5)?;
    release.upgrade(&[])?;
    expect("an upgrade keeps the secrets", secrets()? == before, true)?;
    expect("pods after an upgrade without changes", uids(&release)?, pods)?;
    load.check(&release, "upgrade")?;

    let keys = load.keys();
    drop(load);
    release.helm(&["uninstall", "skep", "--wait"])?;
    wait_for("the end of the pods", || Ok(uids(&release)?.is_empty()))?;
    let smaller = ["--set=broker.replicas=1,cluster.replicationFactor=1"];
    rejected(release.apply("install", &smaller), "a cluster of 3 brokers")?;
    release.install(&["--set=gateway.replicas=0"])?;
    load::check_exist(&release, &keys)?;
    release.check_no_faults()
}

fn check_access(release: &Release) -> Outcome {
    for target in [(8080, "/v2/topology"), (9600, "/metrics")] {
        expect("an anonymous request", release.request(None, target, None)?.0, 401)?;
    }
    let prometheus = release.login("skep-metrics", "metrics")?;
    let (status, metrics) = release.request(Some(&prometheus), (9600, "/metrics"), None)?;
    expect("the scrape", status, 200)?;
    let plaintext = metrics.lines().find(|line| line.starts_with("skep_tls_plaintext_links"));
    expect("plaintext links", plaintext.and_then(|line| line.rsplit(' ').next()), Some("0"))?;
    let change =
        release.request(Some(&prometheus), (9600, "/actuator/rebalance"), Some(&json!({})));
    expect("a change by the metrics user", change?.0, 403)?;
    let faults = release.request(Some(&release.admin()?), (9600, "/actuator/chaos/faults"), None);
    expect("the fault points", faults?.0, 404)
}

fn uids(release: &Release) -> Outcome<BTreeSet<String>> {
    let pods = release.get("pods")?;
    Ok(items(&pods["items"]).iter().map(|pod| text(&pod["metadata"]["uid"]).to_owned()).collect())
}

/// Under load: a rolling restart, an eviction, a forced deletion and new volumes.
pub(super) fn restart(cluster: &Cluster) -> Outcome {
    let release = Release::prepare(cluster, "restart")?;
    release.install(&[PRODUCTION_S])?;
    let load = Load::start_with_backlog(&release)?;

    let before = uids(&release)?;
    release.upgrade(&["--set=config.session-idle-timeout=20m"])?;
    expect("pods with the old settings", uids(&release)?.intersection(&before).count(), 0)?;
    load.check(&release, "rolling restart")?;

    let evict = |pod: &str| {
        let path = format!("/api/v1/namespaces/restart/pods/{pod}/eviction");
        let body =
            json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}});
        let file = release.folder.join("eviction.json");
        std::fs::write(&file, body.to_string())?;
        release.kubectl(&["create", "--raw", &path, "--filename", &file.to_string_lossy()])
    };
    // Without a node for its successor, the evicted broker stays away.
    release.kubectl(&["cordon", "--selector=kubernetes.io/hostname"])?;
    let outcome = evict("skep-broker-0")
        .and_then(|_| rejected(evict("skep-broker-1"), "disruption budget"))
        .and_then(|()| check_rollout_waits(&release))
        .and_then(|()| load.check(&release, "eviction"));
    release.kubectl(&["uncordon", "--selector=kubernetes.io/hostname"])?;
    outcome?;
    release.wait_until_ready()?;

    release.kubectl(&["delete", "pod", "skep-broker-1", "--force", "--grace-period=0"])?;
    wait_until_replaced(&release, "skep-broker-1")?;
    load.check(&release, "forced deletion")?;

    for pod in ["skep-broker-2", "skep-broker-1", "skep-broker-0"] {
        release.kubectl(&["delete", &format!("pvc/data-{pod}"), &format!("pod/{pod}")])?;
        wait_until_replaced(&release, pod)?;
    }
    load.check(&release, "new volumes")?;
    release.check_no_faults()
}

/// While broker 0 is down, a rolling update does not stop broker 2.
fn check_rollout_waits(release: &Release) -> Outcome {
    wait_for("the loss of a broker", || {
        Ok(release.get("statefulset skep-broker")?["status"]["readyReplicas"] == 2)
    })?;
    let before = release.get("pod skep-broker-2")?;
    release.kubectl(&["rollout", "restart", "statefulset/skep-broker"])?;
    // The controller writes the status after its attempt to delete the pod.
    wait_for("the start of the rollout", || {
        let set = release.get("statefulset skep-broker")?;
        Ok(set["status"]["observedGeneration"] == set["metadata"]["generation"])
    })?;
    let after = release.get("pod skep-broker-2")?;
    expect("the pod of broker 2", &after["metadata"]["uid"], &before["metadata"]["uid"])?;
    expect("broker 2 is stopping", after["metadata"]["deletionTimestamp"].is_string(), false)
}

/// The StatefulSet's status may still count the deleted pod.
fn wait_until_replaced(release: &Release, pod: &str) -> Outcome {
    wait_for(pod, || {
        let pod = release.get(&format!("pod {pod}")).unwrap_or_default();
        Ok(pod["status"]["containerStatuses"][0]["ready"] == true)
    })?;
    release.wait_until_ready()
}
