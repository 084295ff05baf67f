//! `skep chaos report`.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use serde_json::json;
use skep_chaos::{Journal, report};
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use skep_terminal::print::print_line;

use crate::files;

/// What a report is written in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ReportFormat {
    /// A page with a timeline
    Html,
    /// JUnit XML, for CI servers
    Junit,
    /// For tickets and pull requests
    Markdown,
}

impl ReportFormat {
    /// The journal's path with another extension.
    pub(super) fn beside(self, journal: &Path) -> PathBuf {
        journal.with_extension(match self {
            Self::Html => "html",
            Self::Junit => "xml",
            Self::Markdown => "md",
        })
    }

    pub(super) fn text(self, journal: &Journal) -> String {
        match self {
            Self::Html => report::html(journal),
            Self::Junit => report::junit(journal),
            Self::Markdown => report::markdown(journal),
        }
    }
}

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct ReportArgs {
    /// Journal written by `skep chaos run` or the Chaos Toolkit
    #[arg(value_name = "JOURNAL")]
    journal: PathBuf,

    /// Report format
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t = ReportFormat::Html)]
    format: ReportFormat,

    /// Output file, or - for stdout [default: next to the journal]
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
}

const AFTER_HELP: &str = "\
Examples:
  skep chaos report journal.json
  skep chaos report journal.json --format markdown --to -
  skep chaos report journal.json --format junit --to results/chaos.xml";

impl ReportArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let unreadable = |error: &dyn Display| Failure::file("read", &self.journal, error);
        let bytes = std::fs::read(&self.journal).map_err(|error| unreadable(&error))?;
        let text = skep_text::plain(&bytes).map_err(|error| unreadable(&error))?;
        let journal = Journal::read(&text).map_err(|error| unreadable(&error))?;
        let path = self.to.unwrap_or_else(|| self.format.beside(&self.journal));
        if path == Path::new("-") {
            return print_line(&self.format.text(&journal));
        }
        files::write(&path, self.format.text(&journal))?;
        let shown = path.display().to_string();
        format.done(&format!("Wrote the report to {shown}"), &json!({"report": shown}))
    }
}
