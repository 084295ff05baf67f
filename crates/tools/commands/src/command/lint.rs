//! `skep lint`: validates BPMN, DMN and form files offline, as a deployment would.

use std::path::PathBuf;

use clap::Args;
use serde_json::{Value, json};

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
        let mut files = models::read(&self.paths)?;
        // Files that are named are meant to be deployed together.
        if self.paths.iter().all(|path| path.is_dir())
            && let projects @ 2.. = models::projects::separate(&mut files)
        {
            note!(
                "note: several folders or versions define the same ids, so they were checked as {projects} separate deployments"
            );
        }
        models::connectors::warn(&mut files, &Default::default());
        let errors: usize = files.iter().map(|file| file.trial.refusals.len()).sum();
        let warnings: usize = files.iter().map(|file| file.trial.warnings.len()).sum();
        match format {
            Format::Json => format.record(&json!({
                "files": files.len(),
                "errors": errors,
                "warnings": warnings,
                "findings": findings(&files, as_json).collect::<Vec<Value>>(),
            }))?,
            Format::Table => {
                findings(&files, as_line).try_for_each(|line| print_line(&line))?;
                let counted = |count, one: &str| match count {
                    1 => format!("1 {one}"),
                    _ => format!("{count} {one}s"),
                };
                print_line(&format!(
                    "{}, {} in {}",
                    counted(errors, "error"),
                    counted(warnings, "warning"),
                    counted(files.len(), "file")
                ))?;
            }
        }
        if errors == 0 { Ok(()) } else { Err(Failure::Said(1)) }
    }
}

/// All findings, file by file.
fn findings<'a, T>(
    files: &'a [ModelFile],
    print: impl Fn(&std::path::Path, &str, &skep_bpmn::Violation) -> T + Copy + 'a,
) -> impl Iterator<Item = T> + 'a {
    files.iter().flat_map(move |file| {
        let errors = file.trial.refusals.iter().map(|found| ("error", found));
        let warnings = file.trial.warnings.iter().map(|found| ("warning", found));
        errors.chain(warnings).map(move |(severity, found)| print(&file.path, severity, found))
    })
}
