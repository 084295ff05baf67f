//! `skep chaos suite`.

use clap::Args;
use serde_json::json;
use skep_terminal::connection::GlobalConnection;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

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
    #[command(flatten)]
    settings: Settings,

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
        let suite = Settings { release: self.release.find(&self.connection)?, ..self.settings };
        if let (Some(on), false) = (&self.on, self.list) {
            let mut settings =
                testbench::settings(&suite.report, Some(on.clone()), &self.connection)?;
            settings.plans = vec![suite.plan.text().to_owned()];
            settings.release = suite.release;
            settings.only = suite.only;
            settings.has_namespaces = !suite.no_netns;
            settings.keep_failed = suite.keep;
            settings.settle = suite.settle;
            return testbench::once(&settings, format);
        }
        if self.list {
            let paths = suite.paths()?;
            return format.done(&paths.join("\n"), &json!({ "experiments": paths }));
        }
        let report = suite.run()?;
        format.done(&report.summary(), &report.json())?;
        report.verdict()
    }
}
