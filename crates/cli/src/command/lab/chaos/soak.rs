//! `skep chaos soak`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use skep_lab::soak::Settings;

use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Args)]
#[command(after_help = "\
Each round breaks something while work goes on, heals it, and checks that the cluster is whole: replicas
equal, deployments everywhere, nothing stuck, every partition at work, what was acknowledged there. A
witness asks every partition for something small meanwhile, and gets what it was promised, once. When the
cluster was started with --evidence, everything that it has committed is also held against the
promises that the simulation checks. A finding is repeated with the same seed and --round.

Exit codes: 0 nothing was found; 8 something was; 1 and 2 as everywhere.

Examples:
  skep chaos soak --minutes 30
  skep chaos soak --seed 7 --round 12
  skep chaos soak --minutes 5 --dir ./skep-cluster --report ./soak")]
pub(crate) struct SoakArgs {
    /// How long; the round that is under way then is finished
    #[arg(long, value_name = "N", default_value_t = 10)]
    minutes: u64,

    /// Decides everything [default: by chance; it is printed]
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,

    /// Only this round of the seed
    #[arg(long, value_name = "N", requires = "seed")]
    round: Option<u64>,

    /// Folder of the cluster
    #[arg(long, env = "SKEP_CLUSTER_DIR", value_name = "FOLDER", default_value = "skep-cluster")]
    dir: PathBuf,

    /// Folder for experiments, journals and logs of the rounds
    #[arg(long, value_name = "FOLDER", default_value = "skep-soak")]
    report: PathBuf,
}

impl SoakArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let settings = Settings {
            time: Duration::from_secs(self.minutes * 60),
            seed: self.seed,
            round: self.round,
            cluster: self.dir,
            report: self.report,
        };
        let outcome = settings.run()?;
        format.done(&outcome.summary(), &outcome.json())?;
        outcome.verdict()
    }
}
