//! `skep lint`: validates BPMN, DMN and form files offline, as a deployment would.

use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::{Value, json};
use skep_bpmn::Violation;

use crate::failure::Failure;
use crate::models::{self, ModelFile, as_json, as_line};
use crate::output::{Format, note, print_line};

#[derive(Debug, Args)]
#[command(after_help = "\
Reports the errors for which a deployment of these files would be rejected, and warns of likely
mistakes. A folder is searched for .bpmn, .dmn and .form files, up to 32 levels deep, skipping hidden
folders, node_modules and target. Subfolders that define the same ids are checked as separate
deployments.

--output json prints {files, errors, warnings, findings}. Each finding has file, line, severity (error
or warning), elementId, elementName, construct and message; unknown fields are null.

Exit codes: 1 there are errors; 2 a file cannot be read.

Examples:
  skep lint order.bpmn
  skep --output json lint models | jq -r '.findings[].message'")]
pub(crate) struct LintArgs {
    /// BPMN, DMN and form files, and folders of them
    #[arg(required = true, value_name = "FILE|FOLDER")]
    paths: Vec<PathBuf>,
}

impl LintArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        // Files that are named are meant to be deployed together.
        let findings = Findings::of(&self.paths, self.paths.iter().all(|path| path.is_dir()))?;
        match format {
            Format::Json => format.record(&findings.json())?,
            Format::Table => {
                findings
                    .lines()
                    .chain([findings.summary()])
                    .try_for_each(|line| print_line(&line))?;
            }
        }
        findings.outcome()
    }
}

/// The errors and warnings of some files.
pub(super) struct Findings(Vec<ModelFile>);

impl Findings {
    /// With `has_projects`, folders that define the same ids are checked as separate deployments.
    pub(super) fn of(paths: &[PathBuf], has_projects: bool) -> Result<Self, Failure> {
        let mut files = models::read(paths)?;
        if has_projects && let projects @ 2.. = models::projects::separate(&mut files) {
            note!(
                "note: several folders or versions define the same ids, so they were checked as {projects} separate deployments"
            );
        }
        models::connectors::warn(&mut files, &Default::default());
        Ok(Self(files))
    }

    fn errors(&self) -> usize {
        self.0.iter().map(|file| file.trial.refusals.len()).sum()
    }

    fn warnings(&self) -> usize {
        self.0.iter().map(|file| file.trial.warnings.len()).sum()
    }

    /// All findings, file by file.
    fn each<T>(&self, print: fn(&Path, &str, &Violation) -> T) -> impl Iterator<Item = T> {
        self.0.iter().flat_map(move |file| {
            let errors = file.trial.refusals.iter().map(|found| ("error", found));
            let warnings = file.trial.warnings.iter().map(|found| ("warning", found));
            errors.chain(warnings).map(move |(severity, found)| print(&file.path, severity, found))
        })
    }

    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        self.each(as_line)
    }

    pub(super) fn summary(&self) -> String {
        let (errors, warnings) =
            (counted(self.errors(), "error"), counted(self.warnings(), "warning"));
        format!("{errors}, {warnings} in {}", counted(self.0.len(), "file"))
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "files": self.0.len(),
            "errors": self.errors(),
            "warnings": self.warnings(),
            "findings": self.each(as_json).collect::<Vec<Value>>(),
        })
    }

    pub(super) fn outcome(&self) -> Result<(), Failure> {
        if self.errors() == 0 { Ok(()) } else { Err(Failure::Said(1)) }
    }
}

pub(super) fn counted(count: usize, one: &str) -> String {
    if count == 1 { format!("1 {one}") } else { format!("{count} {one}s") }
}
