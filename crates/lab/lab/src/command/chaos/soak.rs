//! `skep chaos soak`.

use clap::Args;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

use crate::soak::Settings;

#[derive(Debug, Args)]
#[command(after_help = "\
Each round injects a fault under load, clears it, and checks that the cluster has recovered: replicas
agree, deployments are distributed, no instance is stuck, every partition processes commands, and no
acknowledged write is lost. Meanwhile a witness client sends small requests to every partition and
checks that each acknowledged one takes effect exactly once. If the cluster was started with
--evidence, its committed log is also checked against the simulator's invariants. Reproduce a failure
with its --seed and --round.

Exit codes: 0 no violation; 8 a violation was found; 1 internal error; 2 wrong usage.

Examples:
  skep chaos soak --minutes 30
  skep chaos soak --seed 7 --round 12
  skep chaos soak --minutes 5 --dir ./skep-cluster --report ./soak")]
pub(crate) struct SoakArgs {
    #[command(flatten)]
    settings: Settings,
}

impl SoakArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let outcome = self.settings.run()?;
        format.done(&outcome.summary(), &outcome.json())?;
        outcome.verdict()
    }
}
