//! The Spring Boot example, whose tests use Camunda Process Test in remote mode.

use std::process::Command;

use super::{Places, Suite, toolchains};
use crate::shell::run_quietly;

pub(super) const SUITE: Suite = Suite {
    // The compiler is the linter: the POM has `-Xlint:all -Werror`.
    prepare: |places| run_quietly(&mut toolchains::maven(places, "test-compile")),
    run,
    server_flags: &["--virtual-time"],
    parent: "examples",
    ..Suite::java("spring-boot")
};

/// Not quiet: Surefire prints its summary at the level INFO.
fn run(places: &Places) -> Command {
    let mut command = Command::new("mvn");
    command
        .args(["-B", "--no-transfer-progress", "-f"])
        .arg(places.sources.join("pom.xml"))
        .arg(format!("-Dcompat.directory={}", places.made.join("target").display()))
        .arg("test");
    command
}

/// Passed and failed tests in Surefire's total. A skipped test counts as failed.
pub(super) fn counts(line: &str) -> Option<(u64, u64)> {
    let (_, summary) = line.split_once("] Tests run: ")?;
    // The line of a single class goes on with its time, which is no integer.
    let numbers = summary.trim().split(", ").map(|part| part.rsplit(": ").next()?.parse().ok());
    let [run, failures, errors, skipped] = numbers.collect::<Option<Vec<u64>>>()?[..] else {
        return None;
    };
    let failed = failures + errors + skipped;
    Some((run.checked_sub(failed)?, failed))
}

#[cfg(test)]
mod tests {
    use super::counts;

    #[test]
    fn reads_the_total_and_not_a_single_class() {
        let total = "[ERROR] Tests run: 26, Failures: 1, Errors: 2, Skipped: 0";
        assert_eq!(counts(total), Some((23, 3)));
        assert_eq!(counts(&format!("{total}, Time elapsed: 1.5 s -- in example.ATest")), None);
    }
}
