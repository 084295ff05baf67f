//! Passes the commit to the binary: that in `SKEP_COMMIT`, of the checkout, or of a `git archive`.
#![allow(clippy::disallowed_methods, reason = "a build script reads the environment")]

use std::path::Path;
use std::process::Command;

/// The length of the abbreviation. It is fixed, so that every clone builds the same binary.
const DIGITS: usize = 12;

/// `git archive` expands this; see `.gitattributes`.
const ARCHIVED: &str = "$Format:%H$";

const ROOT: &str = "../../..";

fn main() {
    println!("cargo::rerun-if-env-changed=SKEP_COMMIT");
    let named = std::env::var("SKEP_COMMIT").ok().filter(|it| !it.is_empty());
    let archived = || is_hash(ARCHIVED).then(|| ARCHIVED.to_owned());
    match named.or_else(checked_out).or_else(archived) {
        Some(commit) if is_hash(&commit) => {
            println!("cargo::rustc-env=SKEP_BUILD_COMMIT={commit:.DIGITS$}");
        }
        Some(other) => {
            println!("cargo::error=SKEP_COMMIT is {other:?}; set it to the hash of a commit");
        }
        None => {}
    }
}

fn is_hash(text: &str) -> bool {
    text.bytes().all(|it| it.is_ascii_hexdigit())
}

fn checked_out() -> Option<String> {
    // Otherwise sources that were unpacked inside another repository would get its commit.
    if !Path::new(ROOT).join(".git").exists() {
        return None;
    }
    let branch = git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD", "logs/HEAD", "reftable"].into_iter().chain(branch.as_deref()) {
        let path = Path::new(ROOT).join(git(&["rev-parse", "--git-path", name])?);
        // Cargo takes a missing file for a changed one.
        if path.exists() {
            println!("cargo::rerun-if-changed={}", path.display());
        }
    }
    git(&["rev-parse", "--verify", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).current_dir(ROOT).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
