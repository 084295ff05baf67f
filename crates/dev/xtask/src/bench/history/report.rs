//! The table of results. Each row is printed when it is measured, so that an interrupted run has its results.

use std::path::PathBuf;

use crate::package::files;
use crate::shell::Outcome;

const HEAD: &str = "| measurement | result | must | holds |\n|---|---|---|---|";

/// Characters of a cell: an error can quote a whole response.
const CELL_CHARS_MAX: usize = 400;

pub(super) struct Report {
    table: String,
    output: Option<PathBuf>,
    failed: Vec<String>,
}

impl Report {
    pub(super) fn new(output: Option<PathBuf>) -> Self {
        println!("{HEAD}");
        Self { table: format!("{HEAD}\n"), output, failed: Vec::new() }
    }

    /// A result without a threshold.
    pub(super) fn figure(&mut self, name: &str, result: &str) -> Outcome {
        self.row([name, result, "", ""])
    }

    pub(super) fn must(&mut self, name: &str, result: &str, must: &str, holds: bool) -> Outcome {
        self.failed.extend((!holds).then(|| name.to_owned()));
        self.row([name, result, must, if holds { "yes" } else { "**no**" }])
    }

    /// Runs a part. Its error is a failed row, so that the other parts still run.
    pub(super) fn part(&mut self, name: &str, run: impl FnOnce(&mut Self) -> Outcome) -> Outcome {
        eprintln!("==> {name}");
        run(self).or_else(|error| {
            eprintln!("{error}");
            self.must(name, &error, "runs to its end", false)
        })
    }

    /// Fails unless every must holds.
    pub(super) fn verdict(self) -> Outcome {
        if self.failed.is_empty() {
            return Ok(());
        }
        Err(format!("these musts do not hold: {}", self.failed.join("; ")))
    }

    fn row(&mut self, cells: [&str; 4]) -> Outcome {
        let cell = |text: &str| match text.char_indices().nth(CELL_CHARS_MAX) {
            Some((end, _)) => format!("{} ...", &text[..end]),
            None => text.to_owned(),
        };
        let row = format!("| {} |", cells.map(|it| cell(it).replace(['|', '\n'], " ")).join(" | "));
        println!("{row}");
        self.table += &format!("{row}\n");
        self.output.as_ref().map_or(Ok(()), |file| files::write(file, &self.table))
    }
}

pub(super) fn megabytes(bytes: u64) -> String {
    format!("{:.1} MB", bytes as f64 / 1e6)
}
