//! `--publish`: the results in `docs/benchmarks.md`, from one run.
//!
//! Each result stands between the lines `<!-- NAME -->` and `<!-- /NAME -->`. The prose around them is written by hand.

use std::ops::Range;
use std::path::Path;
use std::process::Command;

use super::load::Load;
use super::{Options, access, compare, counts, endurance, view};
use crate::package::files;
use crate::revision;
use crate::shell::{self, Outcome};

const PAGE: &str = "docs/benchmarks.md";

const CHART: &str = "docs/rival.svg";

/// The section with instructions and allocations.
pub(super) const COUNTS: &str = "counts";

/// Duration of the run with retention, whose rows then last 10 s each. `--drift` runs for an hour.
const DRIFT_MINUTES: u32 = 2;

/// A name, and its measurement.
type Section<'a> = (&'a str, &'a dyn Fn() -> Result<String, String>);

/// Measures everything, and rewrites the page only if every measurement succeeds.
pub(super) fn publish(
    root: &Path,
    target: &Path,
    binary: &Path,
    load: &Load,
    mut options: Options,
) -> Outcome {
    let chart = load.folder.join("rival.svg");
    (options.compare.rival, options.plot) = (true, Some(chart.clone()));
    let seconds = options.seconds;
    let builds = [("Skep", binary.to_owned())];
    let sections: [Section<'_>; 7] = [
        ("run", &|| describe_run(root)),
        ("access", &|| access::run(binary, None, load, target, seconds)),
        ("history", &|| view::table(binary, load, seconds)),
        (COUNTS, &|| counts::run(&builds, load, &options)),
        ("overload", &|| endurance::overload(&builds, load, seconds)),
        ("retention", &|| endurance::drift(binary, load, DRIFT_MINUTES)),
        ("comparison", &|| compare::run(&builds, target, load, &options)),
    ];
    let path = root.join(PAGE);
    let page = files::read(&path)?;
    sections.iter().try_for_each(|(name, _)| locate(&page, name).map(drop))?;
    let mut results = Vec::new();
    for (name, measure) in sections {
        eprintln!("==> {name}");
        let result = measure().map_err(|error| format!("{name}: {error}\n{PAGE} is unchanged"))?;
        println!("{result}");
        results.push((name, result));
    }
    // The prose may have been edited meanwhile.
    let mut page = files::read(&path)?;
    for (name, result) in results {
        page = crate::section::replace(PAGE, &page, name, &result)?;
    }
    files::copy(&chart, &root.join(CHART))?;
    files::write(&path, page)
}

/// A published result.
pub(super) fn section(root: &Path, name: &str) -> Result<String, String> {
    let page = files::read(&root.join(PAGE))?;
    Ok(page[locate(&page, name)?].to_owned())
}

fn locate(page: &str, name: &str) -> Result<Range<usize>, String> {
    crate::section::locate(PAGE, page, name)
}

/// The command, the commit and the machine.
fn describe_run(root: &Path) -> Result<String, String> {
    let mut status = Command::new("git");
    status.current_dir(root).args(["status", "--porcelain", "--", "crates", "Cargo.*"]);
    if !shell::output(&mut status)?.trim().is_empty() {
        return Err("the page names a commit, so commit your changes first".to_owned());
    }
    let arguments = std::env::args().skip(1).collect::<Vec<_>>().join(" ");
    let commit = revision::resolve(root, "HEAD")?;
    let field = |file: &str, name: &str| {
        let text = files::read(Path::new(file))?;
        let value = text.lines().find_map(|line| line.strip_prefix(name)?.split_once(':'));
        value.map(|(_, it)| it.trim().to_owned()).ok_or_else(|| format!("{file} has no {name}"))
    };
    let processor = field("/proc/cpuinfo", "model name")?;
    let kilobytes = field("/proc/meminfo", "MemTotal")?.trim_end_matches(" kB").parse::<f64>();
    let gibibytes = kilobytes.map_err(|error| format!("MemTotal: {error}"))? / 1024.0 / 1024.0;
    let cores = std::thread::available_parallelism().map_err(|error| error.to_string())?;
    Ok(format!(
        "```sh\ncargo xtask {arguments}\n```\n\nIt measured a release build of commit {commit} on \
         {cores} cores ({processor}) with {gibibytes:.0} GiB of memory."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_section_ends_at_its_own_marker() {
        let page = "a\n<!-- one -->\nold\n<!-- /one -->\n<!-- two -->\n";
        assert_eq!(&page[locate(page, "one").unwrap()], "old\n");
        assert!(locate(page, "two").unwrap_err().contains("<!-- /two -->"));
    }
}
