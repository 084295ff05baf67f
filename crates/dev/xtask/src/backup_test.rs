//! `cargo xtask backup-test`: the system tests of `backup`, against SeaweedFS.

use clap::ValueEnum;

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::system_test;

/// Arguments of `backup-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// First of 30 free loopback ports [default: reserved ones]
    #[arg(long)]
    first_port: Option<u16>,
    /// Use a build without optimisation
    #[arg(long)]
    debug: bool,
    /// Run only this part
    #[arg(long, value_enum)]
    only: Option<Part>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Part {
    Documents,
    Backups,
}

impl Part {
    fn test(self) -> &'static str {
        match self {
            Self::Documents => {
                "backup::documents_are_shared_through_s3_and_restored_with_their_tenants"
            }
            Self::Backups => "backup::a_cluster_is_backed_up_to_s3_and_restored_with_its_history",
        }
    }
}

/// The values of `--only`.
pub(crate) fn parts() -> Vec<String> {
    let values = Part::value_variants().iter().filter_map(Part::to_possible_value);
    values.map(|value| value.get_name().to_owned()).collect()
}

/// Builds the server and runs each test in a process of its own, because they share their ports.
pub(crate) fn run(options: &Options) -> Outcome {
    let binary = Profile::of_test(options.debug).build()?;
    let run = |part: &Part| {
        shell::run(
            system_test::command()
                .args(["--", "--nocapture", "--ignored", "--exact", part.test()])
                .env("SKEP_BACKUP_TEST_BINARY", &binary)
                .envs(options.first_port.map(|port| ("SKEP_BACKUP_TEST_PORT", port.to_string()))),
        )
    };
    // One failure does not hide the result of the other part.
    let parts = options.only.map_or(vec![Part::Documents, Part::Backups], |it| vec![it]);
    parts.iter().map(run).collect::<Vec<_>>().into_iter().collect()
}
