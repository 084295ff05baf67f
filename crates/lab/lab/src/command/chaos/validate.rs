//! `skep chaos validate`.

use clap::Args;
use serde_json::json;
use skep_chaos::{Level, Mode, RunError, RunOptions};
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use skep_terminal::print::print_line;

use super::log::{Log, LogArgs};
use super::programs::BuiltIn;
use super::run::load;
use crate::cluster::launch;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct ValidateArgs {
    /// Experiment file (.json, .yaml, .yml) or http(s) URL
    #[arg(value_name = "SOURCE")]
    source: String,

    /// Apply only the Chaos Toolkit's checks
    #[arg(long)]
    compat: bool,

    /// Print what each step will do
    #[arg(long)]
    explain: bool,

    /// Do not verify TLS certificates
    #[arg(long)]
    no_verify_tls: bool,

    #[command(flatten)]
    log: LogArgs,
}

const AFTER_HELP: &str = "\
Every finding has the file, line and column. Exit codes: 0 the experiment is valid; 1 it is not.

Examples:
  skep chaos validate experiment.json
  skep chaos validate --explain experiment.yaml
  skep --output json chaos validate experiment.json | jq -r '.findings[].message'";

impl ValidateArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let log = Log::open(&self.log)?;
        let document = super::runtime()?.block_on(load(&self.source, !self.no_verify_tls, &log))?;
        let mode = if self.compat { Mode::Compat } else { Mode::Strict };
        let options = RunOptions { mode, ..RunOptions::default() };
        let program = launch::own_binary()?;
        let programs = BuiltIn::new(program, None);
        let outcome = skep_chaos::validate(&document, &options, &programs, &log);
        if format == Format::Json {
            let findings = match &outcome {
                Err(RunError::Invalid(findings)) => findings.as_slice(),
                _ => &[],
            };
            let findings: Vec<_> = findings
                .iter()
                .map(|finding| {
                    let place = finding.position;
                    json!({
                        "file": finding.file,
                        "line": place.map(|place| place.line),
                        "column": place.map(|place| place.column),
                        "message": finding.message,
                        "warning": finding.warning,
                    })
                })
                .collect();
            format.record(&json!({"valid": outcome.is_ok(), "findings": findings}))?;
        }
        if outcome.is_err() {
            return Err(Failure::Said(1));
        }
        log.write(Level::Info, "experiment syntax and semantic look valid");
        if self.explain && format == Format::Table {
            print_line(&skep_chaos::explain(&document.value, &programs))?;
        }
        Ok(())
    }
}
