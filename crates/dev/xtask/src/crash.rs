//! `cargo xtask crash-test`: the system test `crash`, with many rounds and an optimised server.

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::system_test;

/// Builds the server, and kills it `rounds` times at moments that follow from `seed`.
pub(crate) fn run(rounds: u32, seed: u64, debug: bool) -> Outcome {
    let binary = Profile::of_test(debug).build()?;
    shell::run(
        system_test::command()
            .args(["--", "--nocapture", "crash::killed_server"])
            .env("SKEP_CRASH_BINARY", binary)
            .env("SKEP_CRASH_ROUNDS", rounds.to_string())
            .env("SKEP_CRASH_SEED", seed.to_string()),
    )
}
