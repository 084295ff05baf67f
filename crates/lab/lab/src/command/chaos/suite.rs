//! `skep chaos suite`.

use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use skep_terminal::connection::GlobalConnection;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

use crate::cluster::plan::PlanName;
use crate::command::release::ReleaseArgs;
use crate::command::testbench;
use crate::suite::Settings;

#[derive(Debug, Args)]
#[command(after_help = "\
Exit codes: 0 every experiment passed; 8 one failed; 13 interrupted; 1 internal error; 2 wrong usage.
Ctrl-C stops the current experiment, runs its rollbacks and ends the suite.

Examples:
  skep chaos suite --plan production-s
  skep chaos suite --plan production-s --only '*/leader-*' --report ./chaos-report
  skep chaos suite --plan production-s --on 127.0.0.1:26500
  skep chaos suite --plan production-s --namespace staging --chaos-token-file chaos.token
  skep chaos suite --list")]
pub(crate) struct SuiteArgs {
    /// Cluster plan, which also selects the experiments
    #[arg(long, value_enum, default_value_t = PlanName::ProductionS)]
    plan: PlanName,

    /// Run only experiments whose path matches this glob; repeatable
    #[arg(long, value_name = "GLOB")]
    only: Vec<String>,

    /// Folder with a manifest.yml and experiments to run instead of the built-in ones
    #[arg(long, value_name = "FOLDER")]
    experiments: Option<PathBuf>,

    /// Folder for journals, logs and the report
    #[arg(long, value_name = "FOLDER", default_value = "skep-chaos-report")]
    report: PathBuf,

    /// Leave the cluster running at the end
    #[arg(long)]
    keep: bool,

    /// Use fault points instead of network namespaces for network faults
    #[arg(long)]
    no_netns: bool,

    /// Disable the witness client that probes every partition; the report then lacks downtime and
    /// data-loss checks
    #[arg(long)]
    no_witness: bool,

    /// Length of the long pauses in Zeebe's experiments, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 1)]
    settle: u64,

    /// Orchestrate the plan on the engine at this gRPC address, as `skep testbench` does
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["experiments", "no_witness"])]
    on: Option<String>,

    /// List the experiments without running them
    #[arg(long)]
    list: bool,

    #[command(flatten)]
    connection: GlobalConnection,

    #[command(flatten)]
    release: ReleaseArgs,
}

impl SuiteArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let release = self.release.find(&self.connection)?;
        if let (Some(on), false) = (&self.on, self.list) {
            let mut settings =
                testbench::settings(&self.report, Some(on.clone()), &self.connection)?;
            settings.plans = vec![self.plan.text().to_owned()];
            settings.release = release;
            settings.only = self.only;
            settings.has_namespaces = !self.no_netns;
            settings.keep_failed = self.keep;
            settings.settle = self.settle;
            return testbench::once(&settings, format);
        }
        let settings = Settings {
            plan: self.plan,
            only: self.only,
            experiments: self.experiments,
            report: self.report,
            keep: self.keep,
            has_namespaces: !self.no_netns,
            has_witness: !self.no_witness,
            settle: self.settle,
            release,
        };
        if self.list {
            let paths = settings.paths()?;
            return format.done(&paths.join("\n"), &json!({ "experiments": paths }));
        }
        let report = settings.run()?;
        format.done(&report.summary(), &report.json())?;
        report.verdict()
    }
}
