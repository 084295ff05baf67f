//! A backup to a shared volume, and its restore after all brokers' volumes are lost.

use crate::kube::Outcome;
use crate::kube::cluster::Cluster;
use crate::kube::load::{self, Load};
use crate::kube::program::rejected;
use crate::kube::release::Release;
use serde_json::json;

const STORE: &str = "--set=backup.existingClaim=backups";

pub(super) fn run(cluster: &Cluster) -> Outcome {
    let release = Release::prepare(cluster, "restore")?;
    let claim = json!({
        "metadata": {"name": "backups"},
        "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    let claims = "/api/v1/namespaces/restore/persistentvolumeclaims";
    cluster.runtime.block_on(cluster.kubelet.api.send("POST", claims, &claim))?;
    release.install(&[STORE])?;
    let keys = Load::start_with_backlog(&release)?.keys();
    release.skep(&["backup", "create", "1798290000000"])?;
    let restore = |id| format!("--set-string=restore.backupId={id}");
    let over_running = release.apply("upgrade", &["--reuse-values", &restore("1")]);
    rejected(over_running, "would stop the running brokers")?;

    let start = ["--reuse-values", "--set=restore.backupId="];
    for (id, condition) in [("1", "Failed"), ("1798290000000", "Complete")] {
        release.helm(&["uninstall", "skep", "--wait"])?;
        release.kubectl(&[
            "delete",
            "pvc,configmap",
            "--selector=app.kubernetes.io/instance=skep",
        ])?;
        release.apply("install", &[STORE, &restore(id)])?;
        let until = format!("--for=condition={condition}");
        release.kubectl(&["wait", &until, "--timeout=5m", "job", "--all"])?;
        if condition == "Failed" {
            rejected(release.apply("upgrade", &start), "has not succeeded")?;
            release.kubectl(&["delete", "job", "--all"])?;
            rejected(release.apply("upgrade", &start), "has not succeeded")?;
        }
    }
    release.upgrade(&start)?;
    load::check_exist(&release, &keys)?;
    Load::start(&release)?.check(&release, "restore")?;
    release.check_no_faults()
}
