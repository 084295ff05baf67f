//! The suite for Camunda's connector runtime.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{Places, Suite, toolchains};
use crate::shell::run_quietly;

pub(super) const SUITE: Suite = Suite::new(
    "connector-runtime",
    &["mvn"],
    // The compiler is the linter: the POM has `-Xlint:all -Werror`.
    |places| run_quietly(&mut maven(places, "compile")),
    |places| maven(places, "exec:exec"),
);

/// The Java release that the runtime is compiled for.
const JAVA_RELEASE: u32 = 25;

/// The reason to skip `suite`, if it is this one and no JDK is new enough.
pub(super) fn missing_jdk(suite: &Suite) -> Option<String> {
    (suite.name == SUITE.name && jdk().is_none())
        .then(|| format!("no JDK {JAVA_RELEASE} or later is in JAVA_HOME or /usr/lib/jvm"))
}

fn maven(places: &Places, goal: &str) -> Command {
    let mut command = toolchains::maven(places, goal);
    command.envs(jdk().map(|home| ("JAVA_HOME", home)));
    command
}

/// `JAVA_HOME` if it is new enough, else such a JDK of the distribution.
pub(super) fn jdk() -> Option<PathBuf> {
    let configured = std::env::var_os("JAVA_HOME").map(PathBuf::from);
    configured.filter(|home| is_suitable(home)).or_else(|| {
        let entries = std::fs::read_dir("/usr/lib/jvm").ok()?.flatten();
        entries.map(|entry| entry.path()).filter(|home| is_suitable(home)).min()
    })
}

fn is_suitable(home: &Path) -> bool {
    let release = std::fs::read_to_string(home.join("release")).unwrap_or_default();
    major_version(&release) >= Some(JAVA_RELEASE) && home.join("bin/javac").exists()
}

/// Reads the `release` file of a JDK.
fn major_version(release: &str) -> Option<u32> {
    let version = release.lines().find_map(|line| line.strip_prefix("JAVA_VERSION=\""))?;
    version.split(['.', '-', '"']).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::major_version;

    #[test]
    fn reads_the_major_version_of_a_jdk() {
        assert_eq!(major_version("IMPLEMENTOR=\"Debian\"\nJAVA_VERSION=\"17.0.15\"\n"), Some(17));
        assert_eq!(major_version("JAVA_VERSION=\"25\""), Some(25));
        assert_eq!(major_version(""), None);
    }
}
