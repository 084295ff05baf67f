//! `skep config`: validate or print the settings of a server without starting it.

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_config::settings::EVIDENCE;
use skep_config::{AnyOptions, Origin, Problem, Report, Role, Source};

use crate::command::serve::{ConfigFile, environment};
use crate::failure::Failure;
use crate::output::{Format, note, print_line};

#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Validate the settings of a server and list every problem
    #[command(after_help = CHECK_HELP)]
    Check(Box<ConfigArgs>),
    /// Print the effective settings of a server and the origin of each
    #[command(after_help = SHOW_HELP)]
    Show(Box<ConfigArgs>),
}

const CHECK_HELP: &str = "\
Takes the flags, environment and file of `skep serve`. Opens no port and writes no file.
The exit code is 2 if there is an error; warnings do not change it.

Examples:
  skep config check --config skep.yaml
  skep config check --gateway --brokers 10.0.0.1:26502";

const SHOW_HELP: &str = "\
Takes the flags, environment and file of `skep serve`. Opens no port and writes no file.
Secrets, exporter arguments and credentials in URLs appear as ***.

Examples:
  skep config show --config skep.yaml
  skep config show --data-dir /var/lib/skep --output json";

#[derive(Debug, Args)]
pub(crate) struct ConfigArgs {
    /// Use the settings of `skep gateway` instead of `skep serve`
    #[arg(long)]
    gateway: bool,

    #[command(flatten)]
    file: ConfigFile,

    #[command(flatten)]
    options: AnyOptions,
}

impl ConfigCommand {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Check(args) => check(&args.inspect(), format),
            Self::Show(args) => show(&args.inspect(), format),
        }
    }
}

impl ConfigArgs {
    fn inspect(&self) -> Report {
        let role = if self.gateway { Role::Gateway } else { Role::Broker };
        let mut report =
            skep_config::inspect(role, &self.options, &environment(), self.file.path());
        let evidence = report.values.iter().find(|it| it.key == EVIDENCE.key && it.value.is_some());
        if let Some(evidence) = evidence.filter(|_| !cfg!(feature = "lab")) {
            let (origin, message) =
                (Some(evidence.origin.clone()), skep_server::NO_EVIDENCE.into());
            report.errors.push(Problem { origin, message });
        }
        report
    }
}

fn check(report: &Report, format: Format) -> Result<(), Failure> {
    let Report { errors, warnings, .. } = report;
    let is_valid = errors.is_empty();
    if format == Format::Json {
        let item =
            |it: &Problem| json!({"message": it.message, "origin": it.origin.as_ref().map(origin)});
        let list = |problems: &[Problem]| problems.iter().map(item).collect::<Value>();
        format.record(
            &json!({"valid": is_valid, "errors": list(errors), "warnings": list(warnings)}),
        )?;
    } else {
        errors.iter().try_for_each(|error| print_line(&format!("error: {error}")))?;
        warnings.iter().try_for_each(|warning| print_line(&format!("warning: {warning}")))?;
        let verdict = if is_valid { "valid" } else { "invalid" };
        let (errors, warnings) = (errors.len(), warnings.len());
        print_line(&format!(
            "The configuration is {verdict}: {errors} error(s), {warnings} warning(s)."
        ))?;
    }
    report.result().map_err(|failure| Failure::Said(failure.exit_code()))
}

fn show(report: &Report, format: Format) -> Result<(), Failure> {
    let rows = report.values.iter().map(|it| {
        let origin = match format {
            Format::Json => origin(&it.origin),
            Format::Table => it.origin.location().into(),
        };
        json!({"setting": it.key, "value": it.value, "origin": origin})
    });
    format.list(&["setting", "value", "origin"], &rows.collect::<Vec<_>>())?;
    // With JSON output, stderr is reserved for the error object.
    for warning in report.warnings.iter().filter(|_| format == Format::Table) {
        note!("warning: {warning}");
    }
    report.result()
}

fn origin(Origin { source, name }: &Origin) -> Value {
    match source {
        Source::Flag => json!({"source": "flag", "name": format!("--{name}")}),
        Source::Environment => json!({"source": "environment", "name": name}),
        Source::SpringJson => {
            json!({"source": "environment", "name": format!("SPRING_APPLICATION_JSON: {name}")})
        }
        Source::File(path, line) => {
            json!({"source": "file", "name": name, "file": path.to_string_lossy(), "line": line})
        }
        Source::DataFolder => json!({"source": "dataFolder", "name": name}),
        Source::Default => json!({"source": "default", "name": name}),
    }
}
