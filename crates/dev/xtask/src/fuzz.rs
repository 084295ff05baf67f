//! `cargo xtask fuzz`: runs each libFuzzer target of `fuzz/` for a fixed time.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::shell::{self, Outcome};
use crate::workspace;

/// The stack size of the server's threads, in KiB: deeper recursion is a finding.
const STACK_KIB: u32 = 2048;

/// Arguments of `fuzz`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Time for each target
    #[arg(long, default_value_t = 600, value_parser = clap::value_parser!(u32).range(1..))]
    seconds: u32,
    /// Only the targets whose name contains this
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
}

/// Builds the targets and runs them all, also after a finding.
pub(crate) fn run(options: &Options) -> Outcome {
    let folder = workspace::root().join("fuzz");
    let known = targets(&folder)?;
    let is_chosen = |name: &&String| options.only.as_ref().is_none_or(|only| name.contains(only));
    let chosen: Vec<_> = known.iter().filter(is_chosen).collect();
    if chosen.is_empty() {
        return Err(format!("--only matches no target; there are {}", known.join(", ")));
    }
    let cargo = |arguments: &[&str]| {
        let mut command = shell::cargo(&folder);
        command.args(arguments).env("CARGO_TARGET_DIR", folder.join("target"));
        command
    };
    shell::run_quietly(&mut cargo(&["fuzz", "--version"]))
        .map_err(|error| format!("{error}\nFuzzing needs `cargo install --locked cargo-fuzz`."))?;
    let host = shell::output(Command::new("rustc").args(["--print", "host-tuple"]))?;
    let host = host.trim();
    shell::run(&mut cargo(&["run", "--locked", "--example", "corpus", "--", "expand"]))?;
    // The code under test has no unsafe code, and a sanitizer would need a nightly compiler.
    shell::run(&mut cargo(&["fuzz", "build", "--sanitizer", "none", "--target", host]))?;
    std::fs::create_dir_all(folder.join("artifacts"))
        .map_err(|error| format!("cannot create fuzz/artifacts: {error}"))?;
    let findings = workspace::files(&folder.join("artifacts"))?;
    let failures = chosen.iter().filter_map(|name| {
        let outcome = inputs(name, &findings).iter().try_for_each(|input| {
            shell::run(target(host, name, options.seconds).arg(input).current_dir(&folder))
        });
        outcome.err().map(|error| format!("{name}: {error}"))
    });
    let failures: Vec<_> = failures.collect();
    if failures.is_empty() {
        return Ok(());
    }
    Err(format!("{}\nThe failing inputs are in fuzz/artifacts.", failures.join("\n")))
}

/// The names of the targets in this fuzz workspace.
pub(crate) fn targets(folder: &Path) -> Result<Vec<String>, String> {
    let files = workspace::files(&folder.join("fuzz_targets"))?;
    Ok(files.iter().filter_map(|file| Some(file.file_stem()?.to_str()?.to_owned())).collect())
}

/// A target's earlier findings, which libFuzzer replays, and then its corpus. Fuzzing might not hit them again.
fn inputs(target: &str, findings: &[PathBuf]) -> Vec<String> {
    let findings = findings.iter().map(|file| format!("artifacts/{}", file.display()));
    let own = findings.filter(|path| path.starts_with(&format!("artifacts/{target}-")));
    own.chain([format!("target/corpus/{target}")]).collect()
}

/// A target's name begins with its language, which has the dictionary.
fn dictionary(target: &str) -> String {
    format!("dictionaries/{}.dict", target.split('_').next().unwrap_or(target))
}

fn target(host: &str, name: &str, seconds: u32) -> Command {
    let mut command = Command::new("sh");
    command
        .args(["-c", &format!("ulimit -s {STACK_KIB} && exec \"$@\""), "sh"])
        .arg(format!("target/{host}/release/{name}"))
        .arg(format!("-dict={}", dictionary(name)))
        .args(name.starts_with("feel_").then_some("-max_len=1024"))
        .args(["-timeout=10", "-rss_limit_mb=4096"])
        .args([
            format!("-artifact_prefix=artifacts/{name}-"),
            format!("-max_total_time={seconds}"),
        ]);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_replays_its_own_findings_first() {
        let findings = ["dmn_xml-crash-1", "feel_parse-timeout-2"].map(PathBuf::from);
        let expected = ["artifacts/dmn_xml-crash-1", "target/corpus/dmn_xml"];
        assert_eq!(inputs("dmn_xml", &findings), expected);
    }

    #[test]
    fn every_target_has_a_dictionary() {
        let folder = workspace::root().join("fuzz");
        let targets = targets(&folder).unwrap();
        assert!(targets.contains(&"feel_parse".to_owned()));
        for target in targets {
            assert!(folder.join(dictionary(&target)).is_file(), "{target}");
        }
    }
}
