//! Validation of the chart's values. These tests need only Helm.

use crate::kube::{Outcome, cluster, program};
use std::process::Command;

/// Values that the chart must reject, and a part of its message.
const REJECTED: [(&str, &str); 12] = [
    ("broker.replica=5", "replica"),
    ("auth.oidc.scalingClient.clientID=a", "clientID"),
    ("broker.resources.limit.memory=1Gi", "limit"),
    ("broker.replicas=2", "each replica needs a broker"),
    ("auth.method=oidc", "auth.oidc.issuerUri"),
    ("auth.oidc.issuerUri=https://id.example", "set auth.method=oidc"),
    ("config.auth=none", "the chart sets auth itself"),
    ("backup.schedule=1h", "backup.url"),
    ("backup.continuous=true", "backup.url"),
    ("restore.at=2026-03-04T09:13:00Z", "backup.url"),
    ("scaling.drainedTo=2", "remove scaling.drainedTo"),
    ("tls.clientCaSecret=clients", "needs tls.existingSecret"),
];

fn render(values: &str) -> Outcome<String> {
    render_with(&["--set", values])
}

fn render_with(arguments: &[&str]) -> Outcome<String> {
    let mut helm = Command::new(program::find("helm")?);
    helm.args(["template", "skep"]).arg(cluster::chart());
    // Generating RSA keys would take most of the time.
    program::output(helm.args(["--set", "clusterTls.existingSecret=nodes"]).args(arguments))
}

fn has_helm() -> bool {
    program::find("helm").inspect_err(|_| skep_testing::skip_missing("helm")).is_ok()
}

#[test]
fn misspelt_and_contradictory_values_are_rejected() -> Outcome {
    if has_helm() {
        for (values, message) in REJECTED {
            program::rejected(render(values), message)?;
        }
    }
    Ok(())
}

#[test]
fn the_defaults_are_secure_and_run_this_version() -> Outcome {
    if has_helm() {
        let rendered = render("gateway.replicas=2")?;
        let image = format!("skep:{}\"", env!("CARGO_PKG_VERSION"));
        for setting in
            ["auth: basic", "cluster-tls: require", "readOnlyRootFilesystem: true", &image]
        {
            assert_eq!(rendered.matches(setting).count(), 2, "brokers and gateways need {setting}");
        }
        assert!(!rendered.contains("chaos"));
        // Nothing drains brokers without access to the cluster, so the guard must not be told otherwise.
        assert!(!rendered.contains("skep/drained-to:"));
    }
    Ok(())
}

const RESTORE: &str = "--set-string=backup.url=s3://backups/skep,restore.backupId=42";

#[test]
fn argo_cd_prunes_nothing_that_helm_keeps() -> Outcome {
    if has_helm() {
        let rendered = render_with(&[RESTORE])?;
        let kept = || rendered.split("\n---").filter(|it| it.contains("resource-policy: keep"));
        assert_eq!(kept().filter(|it| it.contains("kind: PersistentVolumeClaim")).count(), 3);
        for manifest in kept() {
            assert!(manifest.contains("sync-options: Prune=false,Delete=false"), "{manifest}");
        }
    }
    Ok(())
}

#[test]
fn large_numbers_reach_the_nodes_and_the_restore_jobs_as_written() -> Outcome {
    if has_helm() {
        // Like a values file, and unlike `--set`, this yields a float.
        let rendered = render_with(&[RESTORE, "--set-json=config.documents-max-size=209715200"])?;
        assert_eq!(rendered.matches("documents-max-size: 209715200").count(), 2);
        assert_eq!(rendered.matches("SKEP_DOCUMENTS_MAX_SIZE, value: \"209715200\"").count(), 3);
    }
    Ok(())
}
