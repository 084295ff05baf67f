//! `cargo xtask kube-test`: the Helm chart on the Kubernetes control plane of the system test `kube`.

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::system_test;
use std::path::PathBuf;

/// Arguments of `kube-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Use this binary instead of building an optimised one
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Only the scenarios whose name contains this; several with commas between them
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Run no scenario: install Production-S, print its kubeconfig, and keep it up until Ctrl-C
    #[arg(long, conflicts_with = "only")]
    keep: bool,
    /// Where logs, volumes and credentials go [default: target/tmp]
    #[arg(long, value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// First of five ports to listen on [default: free ones]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=65530))]
    port: Option<u16>,
}

/// Runs the test.
pub(crate) fn run(options: &Options) -> Outcome {
    if !cfg!(target_os = "linux") {
        return Err("kube-test needs Linux, for its namespaces".to_owned());
    }
    let binary = Profile::Quick.build_unless(options.binary.as_deref())?;
    let test = if options.keep { "keep_a_cluster" } else { "the_chart_runs_a_cluster" };
    let mut command = system_test::command();
    command.args(["--", "--nocapture", "--ignored", test]).env("SKEP_KUBE_TEST_BINARY", binary);
    command.envs(options.only.iter().map(|only| ("SKEP_KUBE_TEST_ONLY", only)));
    command.envs(options.port.map(|port| ("SKEP_KUBE_TEST_PORT", port.to_string())));
    if let Some(folder) = &options.folder {
        let folder = std::path::absolute(folder).map_err(shell::cannot("find", folder))?;
        command.env("SKEP_KUBE_TEST_FOLDER", folder);
    }
    shell::run(&mut command)
}
