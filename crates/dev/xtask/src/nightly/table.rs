//! Generates the table of results in the manual. It depends on the record only, not on the git history.

use clap::ValueEnum;

use super::record::{self, Entry, Verdict};
use super::steps::Step;
use crate::section;

pub(crate) const PAGE: &str = "docs/reliability.md";

const SECTION: &str = "nightly";

const HEAD: &str = "| step | result | commit | date | seed | time |\n|---|---|---|---|---|---|\n";

/// The page with the table of this record.
pub(crate) fn render(page: &str, record: &str) -> Result<String, String> {
    let entries = record::parse(record)?;
    let names: Vec<_> = Step::value_variants().iter().map(|step| step.name()).collect();
    if let Some(entry) = entries.iter().find(|entry| !names.contains(&entry.step)) {
        return Err(format!(
            "{}: there is no step `{}`; remove its lines",
            record::PATH,
            entry.step
        ));
    }
    let (mut table, mut list) = (HEAD.to_owned(), String::new());
    for name in names {
        let entries: Vec<_> = entries.iter().filter(|entry| entry.step == name).collect();
        table += &row(&name, &entries);
        list.extend(details(&entries).iter().map(|it| format!("- `{name}` {}\n", escape(it))));
    }
    section::replace(PAGE, page, SECTION, &format!("{table}\n{list}"))
}

fn row(name: &str, entries: &[&Entry]) -> String {
    let Some(last) = entries.last() else {
        return format!("| `{name}` | no result | | | | |\n");
    };
    let ran = || entries.iter().filter(|entry| entry.result != Verdict::CannotRun);
    let seconds: u64 = ran().map(|entry| entry.seconds).sum();
    let cores = distinct(ran().map(|entry| entry.cores.to_string())).join(" or ");
    let time = match ran().count() {
        0 => String::new(),
        _ => format!("{} min on {cores} cores", seconds.div_ceil(60)),
    };
    let seed = last.seed.filter(|_| ran().count() > 0).map(|it| it.to_string()).unwrap_or_default();
    // The passed pieces of earlier commits tested the same code as the last one.
    let commit = &last.commit;
    let result = escape(&headline(entries, last.of));
    format!("| `{name}` | {result} | {commit} | {} | {seed} | {time} |\n", last.date)
}

/// The result of a step that has `planned` pieces.
pub(super) fn headline(entries: &[&Entry], planned: usize) -> String {
    let with = |verdict| entries.iter().filter(move |entry| entry.result == verdict);
    let notes = |verdict| distinct(with(verdict).flat_map(|entry| entry.notes.clone()));
    let passed = with(Verdict::Passed).count();
    let progress = match planned {
        1 => String::new(),
        _ => format!(" ({passed} of {planned} pieces passed)"),
    };
    if with(Verdict::Failed).count() > 0 {
        format!("FAILED{progress}")
    } else if with(Verdict::CannotRun).count() > 0 {
        format!("cannot run: {}{progress}", notes(Verdict::CannotRun).join("; "))
    } else if passed < planned {
        format!("incomplete{progress}")
    } else {
        let pieces = if planned == 1 { String::new() } else { format!(", {planned} pieces") };
        match notes(Verdict::Passed).len() {
            0 => format!("passed{pieces}"),
            skipped => format!("passed{pieces}, {skipped} skipped"),
        }
    }
}

/// A line for each failed piece and each skipped check.
pub(super) fn details(entries: &[&Entry]) -> Vec<String> {
    let lines = |Entry { piece, result, commit, notes, .. }: &Entry| match result {
        Verdict::Failed => vec![format!("failed at {commit}: {piece} ({})", notes.join("; "))],
        Verdict::Passed => notes.iter().map(|note| format!("skipped {note}")).collect(),
        Verdict::CannotRun => Vec::new(),
    };
    entries.iter().flat_map(|entry| lines(entry)).collect()
}

/// Each value once, in the order of first appearance.
pub(super) fn distinct(values: impl Iterator<Item = String>) -> Vec<String> {
    let mut seen = std::collections::BTreeSet::new();
    values.filter(|value| seen.insert(value.clone())).collect()
}

/// The output of a test must not become a link, a tag or a cell.
fn escape(text: &str) -> String {
    let escaped =
        |it: char| if "\\|[]<*".contains(it) { format!("\\{it}") } else { it.to_string() };
    text.chars().map(escaped).collect()
}
