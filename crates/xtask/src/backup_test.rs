//! `cargo xtask backup-test`: the test of `tests/backup`, against SeaweedFS.

use crate::compat;
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

/// Arguments of `backup-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// First of 30 free loopback ports
    #[arg(long, default_value_t = 24_000)]
    first_port: u16,
    /// Use a build without optimisation
    #[arg(long)]
    debug: bool,
}

/// Builds the server and runs the test.
pub(crate) fn run(options: &Options) -> Outcome {
    let root = workspace::root();
    let target = workspace::metadata(false)?.target_directory;
    let binary = compat::build(&root, &target, Profile::of_test(options.debug))?;
    shell::run(
        shell::cargo(&root)
            .args(["test", "--locked", "--package", "skep-xtask", "--test", "backup", "--"])
            .args(["--nocapture", "--ignored"])
            .env("SKEP_BACKUP_TEST_BINARY", binary)
            .env("SKEP_BACKUP_TEST_PORT", options.first_port.to_string()),
    )
}
