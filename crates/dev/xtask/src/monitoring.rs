//! `cargo xtask monitoring-test`: the dashboard and the alert rules against a real Prometheus.

use std::path::PathBuf;

use crate::shell::{self, Outcome};
use crate::{profile, system_test};

/// Arguments of `monitoring-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Test this binary instead of a debug build
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Listen on consecutive ports from this one, instead of on free ones
    #[arg(long, value_name = "PORT")]
    first_port: Option<u16>,
}

/// Runs the quick checks and the live test.
pub(crate) fn run(options: &Options) -> Outcome {
    let mut command = system_test::command();
    command.args(["--", "--nocapture", "--include-ignored", "monitoring::"]);
    if let Some(binary) = &options.binary {
        command.env("SKEP_MONITORING_BINARY", profile::find(binary)?);
    }
    command.envs(options.first_port.map(|port| ("SKEP_MONITORING_FIRST_PORT", port.to_string())));
    shell::run(&mut command)
}
