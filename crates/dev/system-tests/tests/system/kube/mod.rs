//! The Helm chart on a real Kubernetes control plane.
//!
//! etcd, kube-apiserver, kube-controller-manager and kube-scheduler are the real programs. A stand-in [`kubelet`] runs
//! the pods as processes. `cargo test` only renders the chart; `cargo xtask kube-test` runs the [`scenario`]s.
#![cfg(target_os = "linux")]

mod api;
mod cluster;
mod control_plane;
mod kubelet;
mod load;
mod network;
mod program;
mod release;
mod scenario;
mod values;

use cluster::Cluster;
use release::Release;
use scenario::SCENARIOS;
use std::time::Instant;

/// Errors are messages for the person who runs the test.
type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[test]
#[ignore = "runs a Kubernetes control plane for minutes: cargo xtask kube-test"]
fn the_chart_runs_a_cluster() {
    let only = std::env::var("SKEP_KUBE_TEST_ONLY").unwrap_or_default();
    let is_wanted = |name: &str| only.split(',').any(|part| name.contains(part));
    let wanted: Vec<_> = SCENARIOS.iter().filter(|(name, _)| is_wanted(name)).collect();
    let names: Vec<_> = SCENARIOS.iter().map(|(name, _)| name).collect();
    assert!(!wanted.is_empty(), "no scenario has that name; there are {names:?}");
    let cluster = Cluster::start().unwrap_or_else(|error| panic!("{error}"));
    let mut failed = Vec::new();
    for (name, run) in wanted {
        println!("{name}");
        let began = Instant::now();
        match run(&cluster) {
            Ok(()) => println!("  passed in {} s", began.elapsed().as_secs()),
            Err(error) => {
                println!("  FAILED: {error}");
                failed.push(name);
            }
        }
    }
    assert!(failed.is_empty(), "{failed:?} failed; logs are in {}", cluster.folder.display());
}

#[test]
#[ignore = "runs until it is stopped: cargo xtask kube-test --keep"]
fn keep_a_cluster() -> Outcome {
    let cluster = Cluster::start()?;
    let release = Release::for_chaos(&cluster, "skep")?;
    let variables = release.variables()?;
    let script = variables.iter().map(|(name, value)| format!("export {name}='{value}'\n"));
    let script: String = script.collect();
    let file = cluster.folder.join("env.sh");
    std::fs::write(&file, &script)?;
    println!("Production-S runs in the namespace skep. These are also in {}:", file.display());
    println!("{script}Stop it with Ctrl-C, or: kill {}", std::process::id());
    loop {
        std::thread::park();
    }
}
