//! Scaling under load. No path may remove a broker that still holds replicas.

use super::expect;
use crate::kube::Outcome;
use crate::kube::api::items;
use crate::kube::cluster::Cluster;
use crate::kube::load::Load;
use crate::kube::program::rejected;
use crate::kube::release::{PRODUCTION_L, Release};

/// Part of the admission policy's message.
const GUARD: &str = "may still hold partition replicas";

/// Checks that pods and members agree, and that every broker holds some of the replicas.
pub(super) fn check_shape(release: &Release, brokers: usize, replicas: usize) -> Outcome {
    let topology = release.json((9600, "/actuator/cluster"), None)?;
    let members = items(&topology["brokers"]).iter();
    let held: Vec<_> = members.map(|broker| items(&broker["partitions"]).len()).collect();
    expect("broker pods", release.brokers()?.len(), brokers)?;
    expect("members", held.len(), brokers)?;
    expect("replicas", held.iter().sum(), replicas)?;
    expect("a broker without replicas", held.contains(&0), false)
}

pub(super) fn up_and_down(cluster: &Cluster) -> Outcome {
    let release = Release::prepare(cluster, "scale")?;
    release.install(&[])?;
    let load = Load::start_with_backlog(&release)?;
    let first = release.brokers()?[0]["metadata"]["uid"].clone();

    release.upgrade(&["--set=broker.replicas=5,cluster.partitions=4"])?;
    check_shape(&release, 5, 12)?;
    load.check(&release, "3 to 5 brokers, 4 partitions")?;

    check_shortcuts_fail(&release)?;
    check_shape(&release, 5, 12)?;

    release.upgrade(&["--set=broker.replicas=4"])?;
    check_shape(&release, 4, 12)?;
    load.check(&release, "5 to 4 brokers")?;

    for (revision, brokers) in [("2", 5), ("1", 3)] {
        release.helm(&["rollback", "skep", revision, "--wait"])?;
        release.wait_until_ready()?;
        check_shape(&release, brokers, 12)?;
        load.check(&release, &format!("rollback to {brokers} brokers"))?;
    }
    expect("the pod of broker 0", &release.brokers()?[0]["metadata"]["uid"], &first)?;
    release.check_no_faults()
}

fn check_shortcuts_fail(release: &Release) -> Outcome {
    let target = "statefulset/skep-broker";
    rejected(release.kubectl(&["scale", target, "--replicas=4"]), GUARD)?;
    rejected(release.kubectl(&["patch", target, r#"--patch={"spec":{"replicas":4}}"#]), GUARD)?;
    let shrink = |values: &[&str]| {
        release.apply("upgrade", &[&["--reuse-values", "--set=broker.replicas=4"], values].concat())
    };
    rejected(shrink(&["--set=scaling.automatic=false"]), "no Job can drain")?;
    release.kubectl(&["create", "secret", "generic", "wrong", "--from-literal=password=wrong"])?;
    rejected(shrink(&["--set=auth.basic.scalingSecret=wrong"]), "pre-upgrade hooks failed")
}

/// Production-L shrinks by the manual steps, loses the removed brokers' volumes, and grows again.
pub(super) fn below_the_initial_size(cluster: &Cluster) -> Outcome {
    let release = Release::prepare(cluster, "production-l")?;
    release.install(&[PRODUCTION_L, "--set=scaling.automatic=false"])?;
    check_shape(&release, 6, 36)?;
    let load = Load::start(&release)?;

    release.skep(&["cluster", "scale", "--remove-from", "3"])?;
    release.upgrade(&["--set=broker.replicas=3,scaling.drainedTo=3"])?;
    check_shape(&release, 3, 36)?;
    load.check(&release, "6 to 3 brokers")?;

    for id in 3..6 {
        release.kubectl(&["delete", "pvc", &format!("data-skep-broker-{id}")])?;
    }
    release.upgrade(&["--set=broker.replicas=6,scaling.drainedTo=0,scaling.automatic=true"])?;
    check_shape(&release, 6, 36)?;
    load.check(&release, "3 to 6 brokers")?;
    release.check_no_faults()
}
