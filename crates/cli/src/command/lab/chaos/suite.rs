//! `skep chaos suite`.

use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use skep_lab::suite::Settings;

use crate::command::lab::testbench;
use crate::failure::Failure;
use crate::output::Format;
use skep_lab::cluster::plan::PlanName;

#[derive(Debug, Args)]
#[command(after_help = "\
Exit codes: 0 every experiment passed; 8 one did not; 13 interrupted; 1 and 2 as everywhere.
Interrupt once to end the experiment that runs, with its rollbacks, and the suite.

Examples:
  skep chaos suite --plan production-s
  skep chaos suite --plan production-s --only '*/leader-*' --report ./chaos-report
  skep chaos suite --plan production-s --on 127.0.0.1:26500
  skep chaos suite --list")]
pub(crate) struct SuiteArgs {
    /// The plan: which cluster is started, and which experiments are run
    #[arg(long, value_enum, default_value_t = PlanName::ProductionS)]
    plan: PlanName,

    /// Only experiments whose path is like this (`*` is anything); may be given several times
    #[arg(long, value_name = "GLOB")]
    only: Vec<String>,

    /// Run experiments of this folder, which has a manifest.yml, instead of those that are built in
    #[arg(long, value_name = "FOLDER")]
    experiments: Option<PathBuf>,

    /// Folder for journals, logs and the report
    #[arg(long, value_name = "FOLDER", default_value = "skep-chaos-report")]
    report: PathBuf,

    /// Leave the cluster running at the end
    #[arg(long)]
    keep: bool,

    /// Without network namespaces; what cuts the network then needs the fault points of the nodes
    #[arg(long)]
    no_netns: bool,

    /// Without the client that asks every partition for something small all the time; then the report
    /// cannot say how long a partition was not to be had, nor whether something was lost
    #[arg(long)]
    no_witness: bool,

    /// Seconds of the long pauses of the field's experiments
    #[arg(long, value_name = "SECONDS", default_value_t = 1)]
    settle: u64,

    /// Let processes of the engine with this gRPC address run the plan, as `skep testbench` does
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["experiments", "no_witness"])]
    on: Option<String>,

    /// Only print what would be run
    #[arg(long)]
    list: bool,
}

impl SuiteArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        if let (Some(on), false) = (&self.on, self.list) {
            let mut settings = testbench::settings(&self.report, Some(on.clone()))?;
            settings.plans = vec![self.plan.text().to_owned()];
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
