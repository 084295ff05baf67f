//! `cargo xtask crash-test`: the system test `crash`, with many rounds and an optimised server.

use crate::compat;
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::{system_test, workspace};

/// Builds the server, and kills it `rounds` times at moments that follow from `seed`.
pub(crate) fn run(rounds: u32, seed: u64, debug: bool) -> Outcome {
    let root = workspace::root();
    let target = workspace::metadata(false)?.target_directory;
    let binary = compat::build(&root, &target, Profile::of_test(debug))?;
    shell::run(
        system_test::command()
            .args(["--", "--nocapture", "crash::killed_server"])
            .env("SKEP_CRASH_BINARY", binary)
            .env("SKEP_CRASH_ROUNDS", rounds.to_string())
            .env("SKEP_CRASH_SEED", seed.to_string()),
    )
}
