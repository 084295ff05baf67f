//! `skep convert`: converts a folder of Camunda 7 models, and reports what is left to do.

use std::io::Write;
use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;
use skep_convert::{Conversion, File};

use super::lint::{Findings, counted};
use crate::failure::Failure;
use crate::output::{Format, print_line};
use crate::{models, variables};

#[derive(Debug, Args)]
#[command(after_help = "\
Keeps ids, layout, documentation and unknown extensions. JUEL becomes FEEL, and external tasks,
delegates, scripts and listeners become jobs. The report lists the workers to write, and each
decision that is left to you. Until you settle one, `skep lint` reports it and the file cannot be
deployed. No file is overwritten.

--output json prints the result of `skep lint`, with `workers` (jobType, file, line, elementId,
replaces) and `removed`, the counts of the settings that have no effect in Skep.

Exit codes: 1 the files are written, and decisions are left; 2 a file cannot be read or written.

Examples:
  skep convert src/main/resources models
  diff -r src/main/resources models")]
pub(crate) struct ConvertArgs {
    /// The folder of the models, or one file
    #[arg(value_name = "FOLDER|FILE")]
    source: PathBuf,
    /// The folder for the converted files, which keep their relative paths
    #[arg(value_name = "TARGET")]
    target: PathBuf,
}

impl ConvertArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut conversion = skep_convert::convert(&self.read()?);
        let paths = self.write(&conversion.files)?;
        conversion.workers.iter_mut().for_each(|it| it.file = self.target.join(&it.file));
        conversion.workers.sort();
        let findings = Findings::of(&paths, true)?;
        if format == Format::Json {
            let mut report = findings.json();
            let Conversion { workers, removed, .. } = conversion;
            (report["workers"], report["removed"]) = (json!(workers), json!(removed));
            format.record(&report)?;
        } else {
            print(&conversion, &findings, &self.target)?;
        }
        findings.outcome()
    }

    fn read(&self) -> Result<Vec<File>, Failure> {
        let folder = if self.source.is_dir() { Some(&*self.source) } else { self.source.parent() };
        let file = |path: PathBuf| {
            let relative = folder.and_then(|it| path.strip_prefix(it).ok()).unwrap_or(&path);
            Ok(File { content: variables::read_file(&path)?, path: with_short_ending(relative)? })
        };
        models::paths(std::slice::from_ref(&self.source), &LONG_ENDINGS.map(|it| it.0))?
            .into_iter()
            .map(file)
            .collect()
    }

    /// Writes nothing if one of the files exists: it may have a person's changes.
    fn write(&self, files: &[File]) -> Result<Vec<PathBuf>, Failure> {
        let paths: Vec<PathBuf> = files.iter().map(|it| self.target.join(&it.path)).collect();
        if let Some(path) = paths.iter().find(|it| it.symlink_metadata().is_ok()) {
            let path = path.display();
            return Err(Failure::Usage(format!(
                "{path} exists, so nothing was written; name a new folder"
            )));
        }
        if let Some([path, _]) = paths.array_windows().find(|[one, other]| one == other) {
            let path = path.display();
            return Err(Failure::Usage(format!(
                "two files would both be {path}, so nothing was written; rename one"
            )));
        }
        for (path, file) in paths.iter().zip(files) {
            std::fs::create_dir_all(path.parent().unwrap_or(&self.target))
                .and_then(|()| std::fs::File::create_new(path)?.write_all(&file.content))
                .map_err(|error| Failure::file("write", path, error))?;
        }
        Ok(paths)
    }
}

/// The endings that only Camunda 7 has, each with its replacement.
const LONG_ENDINGS: [(&str, &str); 2] = [(".bpmn20.xml", "bpmn"), (".dmn11.xml", "dmn")];

fn with_short_ending(path: &Path) -> Result<PathBuf, Failure> {
    let name = path.to_string_lossy().to_ascii_lowercase();
    match LONG_ENDINGS.iter().find(|(long, _)| name.ends_with(long)) {
        Some((_, short)) => Ok(path.with_extension("").with_extension(short)),
        None if [".bpmn", ".dmn", ".form"].iter().any(|it| name.ends_with(it)) => {
            Ok(path.to_owned())
        }
        None => Err(Failure::Usage(format!(
            "{} is no model; name a .bpmn, .dmn or .form file",
            path.display()
        ))),
    }
}

fn print(conversion: &Conversion, findings: &Findings, target: &Path) -> Result<(), Failure> {
    let types = conversion.workers.chunk_by(|one, other| one.job_type == other.job_type);
    let mut workers = Vec::new();
    for jobs in types.clone() {
        workers.push(jobs[0].job_type.clone());
        let place = |it: &skep_convert::Worker| {
            format!("  {}:{}: `{}`: {}", it.file.display(), it.line, it.element_id, it.replaces)
        };
        workers.extend(jobs.iter().map(place));
    }
    let removed = conversion.removed.iter().map(|(name, count)| format!("{name} ({count})"));
    for (title, lines) in [
        ("Workers to write, by job type:", workers),
        ("Removed, because they have no effect in Skep:", removed.collect()),
        ("Left to you:", findings.lines().collect()),
    ] {
        if !lines.is_empty() {
            print_line(title)?;
            lines.iter().try_for_each(|line| print_line(&format!("  {line}")))?;
            print_line("")?;
        }
    }
    let (summary, workers) = (findings.summary(), counted(types.count(), "job type"));
    print_line(&format!("Converted into {}: {workers}, {summary}", target.display()))
}
