//! `cargo xtask size`: the size of the stripped release binary with the console, against the published one.

use std::process::Command;

use crate::package::files;
use crate::shell::{self, Outcome};
use crate::{dist, section, workspace};

/// The page with the published size.
pub(crate) const PAGE: &str = "docs/benchmarks.md";

const SECTION: &str = "size";

/// Growth over the published size at which the check fails, in percent.
const GROWTH_MAX_PERCENT: u64 = 5;

/// Arguments of `size`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Write the measured size to docs/benchmarks.md first
    #[arg(long)]
    publish: bool,
}

/// Builds, measures and checks.
pub(crate) fn run(options: &Options) -> Outcome {
    let root = workspace::root();
    let bytes = measure()?;
    println!("the stripped binary has {bytes} bytes");
    let path = root.join(PAGE);
    if options.publish {
        files::write(&path, publish(&files::read(&path)?, bytes)?)?;
    }
    check(bytes, published(&files::read(&path)?)?)
}

fn measure() -> Result<u64, String> {
    let target = workspace::target()?;
    shell::run(&mut dist::release_build())?;
    let (binary, stripped) = (target.join("release/skep"), target.join("release/skep-stripped"));
    shell::run(Command::new("strip").arg("-o").arg(&stripped).arg(binary))?;
    files::size(&stripped)
}

fn publish(page: &str, bytes: u64) -> Result<String, String> {
    let (system, architecture) = (std::env::consts::OS, std::env::consts::ARCH);
    let megabytes = bytes as f64 / 1e6;
    let line = format!("{bytes} bytes ({megabytes:.1} MB) for {system} on {architecture}.");
    section::replace(PAGE, page, SECTION, &line)
}

fn published(page: &str) -> Result<u64, String> {
    let text = page[section::locate(PAGE, page, SECTION)?].trim();
    let bytes = text.split_once(" bytes").and_then(|(number, _)| number.parse().ok());
    bytes.ok_or_else(|| format!("{PAGE} has no size; run `cargo xtask size --publish`"))
}

fn check(bytes: u64, published: u64) -> Outcome {
    if bytes * 100 > published.saturating_mul(100 + GROWTH_MAX_PERCENT) {
        return Err(format!(
            "{bytes} bytes are more than {GROWTH_MAX_PERCENT} % over the published {published}; \
             shrink the binary, or accept its size with --publish"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fails_above_five_percent_of_growth() {
        assert_eq!(check(42_000_000, 40_000_000), Ok(()));
        assert!(check(42_000_001, 40_000_000).unwrap_err().contains("5 %"));
    }

    #[test]
    fn reads_what_it_publishes_and_assumes_no_size() {
        let page = files::read(&workspace::root().join(PAGE)).unwrap();
        assert_eq!(published(&publish(&page, 41_234_567).unwrap()), Ok(41_234_567));
        let empty = section::replace(PAGE, &page, SECTION, "None.").unwrap();
        assert!(published(&empty).unwrap_err().contains("--publish"));
    }
}
