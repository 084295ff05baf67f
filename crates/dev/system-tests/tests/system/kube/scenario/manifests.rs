//! The API server accepts the rendered chart, with strict field validation and without a Pod Security warning.

use crate::kube::Outcome;
use crate::kube::cluster::{self, Cluster};
use crate::kube::program::rejected;
use crate::kube::release::{PRODUCTION_L, PRODUCTION_S, Release};

/// Turns on everything that is off by default.
const EVERYTHING: &str =
    "--values=crates/dev/system-tests/tests/system/kube/scenario/everything.yaml";

const MINIMAL: &str = "--set=broker.replicas=1,cluster.replicationFactor=1,gateway.replicas=0,auth.method=none,\
                       clusterTls.mode=off,networkPolicy.enabled=false,scaling.guard=false,\
                       broker.spread.nodes=none,broker.spread.zones=none";

const MONITORED: &str = "--set=metrics.serviceMonitor.enabled=true,tls.existingSecret=api-tls";

/// Brokers find each other before any is ready, and none is evicted while another one is not.
const WAITING_FOR_READINESS: [&str; 4] = [
    "podManagementPolicy: Parallel",
    "publishNotReadyAddresses: true",
    "path: /actuator/health/readiness",
    "unhealthyPodEvictionPolicy: IfHealthyBudget",
];

pub(super) fn run(cluster: &Cluster) -> Outcome {
    let release = Release::prepare(cluster, "manifests")?;
    cluster.kubectl(&[
        "apply",
        "--filename=crates/dev/system-tests/tests/system/kube/scenario/service-monitor.yaml",
    ])?;
    cluster.kubectl(&["wait", "--for=condition=Established", "crd", "--all"])?;
    let (chart, file) = (cluster::chart(), release.folder.join("rendered.yaml"));
    let (chart, filename) = (chart.to_string_lossy(), format!("--filename={}", file.display()));
    let validate = |rendered: &str| -> Outcome<String> {
        std::fs::write(&file, rendered)?;
        let strict = ["--dry-run=server", "--validate=strict", "--warnings-as-errors"];
        release.kubectl(&[&["create", filename.as_str()], strict.as_slice()].concat())
    };
    // With access to the server, the chart also renders its hooks.
    let render = |values: &[&str]| {
        release.helm(&[&["template", "skep", &*chart, "--dry-run=server"], values].concat())
    };
    let restore = [EVERYTHING, "--set-string=restore.backupId=1798290000000"];
    let cases: [&[&str]; 6] =
        [&[PRODUCTION_S], &[PRODUCTION_L], &[MINIMAL], &[MONITORED], &[EVERYTHING], &restore];
    for values in cases {
        let accepted = validate(&render(values)?)?;
        println!("  {} resources are valid", accepted.lines().count());
    }
    let rendered = render(&[MINIMAL])?;
    for needed in WAITING_FOR_READINESS {
        if !rendered.contains(needed) {
            return Err(format!("the chart lacks `{needed}`").into());
        }
    }
    // The checks themselves must be able to fail.
    rejected(validate(&rendered.replace("minReadySeconds", "minReady")), "unknown field")?;
    rejected(validate(&rendered.replace("runAsNonRoot: true", "")), "would violate PodSecurity")
}
