//! Installs, builds and starts a client program with Maven, npm, pip or Go.

use std::path::Path;
use std::process::Command;

use super::Places;
use crate::shell::{self, Outcome, run_quietly};

/// The first of these programs that is not installed.
pub(crate) fn missing(tools: &[&'static str]) -> Option<&'static str> {
    let version_argument = |tool: &str| match tool {
        "java" => "-version",
        "go" | "openssl" => "version",
        _ => "--version",
    };
    tools.iter().copied().find(|tool| !shell::is_installed(tool, version_argument(tool)))
}

/// Fails if a program that `task` needs is not installed.
pub(super) fn require(task: &str, tools: &[&'static str]) -> Outcome {
    missing(tools)
        .map_or(Ok(()), |tool| Err(format!("{task} needs {tool}, which is not installed")))
}

/// Whether what was installed from `recipe` is still that; `remember` is called after installing.
fn is_installed_from(recipe: &Path, made: &Path) -> bool {
    let stamp = made.join("installed-from");
    matches!((std::fs::read(recipe), std::fs::read(stamp)), (Ok(now), Ok(then)) if now == then)
}

fn remember(recipe: &Path, made: &Path) -> Outcome {
    std::fs::copy(recipe, made.join("installed-from"))
        .map(|_| ())
        .map_err(shell::cannot("write to", made))
}

pub(crate) fn maven(places: &Places, goal: &str) -> Command {
    let mut command = Command::new("mvn");
    command
        .args(["-q", "-B", "-f"])
        .arg(places.sources.join("pom.xml"))
        .arg(format!("-Dcompat.directory={}", places.made.join("target").display()))
        .arg(goal);
    command
}

pub(super) fn maven_compile(places: &Places) -> Outcome {
    run_quietly(&mut maven(places, "compile"))
}

pub(super) fn maven_run(places: &Places) -> Command {
    maven(places, "exec:java")
}

/// npm installs beside the sources only, so they are copied to where things are made.
pub(super) fn node_install(places: &Places) -> Outcome {
    let failed = |error| format!("cannot copy {}: {error}", places.sources.display());
    for entry in std::fs::read_dir(&places.sources).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if let Some(name) = path.file_name().filter(|_| path.is_file()) {
            std::fs::copy(&path, places.made.join(name)).map_err(failed)?;
        }
    }
    let lock = places.sources.join("package-lock.json");
    if is_installed_from(&lock, &places.made) {
        return Ok(());
    }
    run_quietly(
        Command::new("npm")
            .args(["ci", "--silent", "--no-audit", "--no-fund"])
            .current_dir(&places.made),
    )?;
    remember(&lock, &places.made)
}

pub(super) fn node_run(places: &Places) -> Command {
    let mut command = Command::new("node");
    command.arg("main.mjs").current_dir(&places.made);
    command
}

pub(super) fn python_install(places: &Places) -> Outcome {
    install_python(&places.sources.join("requirements.txt"), &places.made)
}

/// Makes a virtual environment in `made`, unless it was made from the same requirements before.
pub(crate) fn install_python(requirements: &Path, made: &Path) -> Outcome {
    if is_installed_from(requirements, made) {
        return Ok(());
    }
    run_quietly(Command::new("python3").args(["-m", "venv", "--clear"]).arg(made.join("venv")))?;
    run_quietly(
        Command::new(made.join("venv/bin/pip"))
            .args(["install", "--quiet", "--disable-pip-version-check", "-r"])
            .arg(requirements),
    )?;
    remember(requirements, made)
}

pub(super) fn python_run(places: &Places) -> Command {
    let mut command = Command::new(places.made.join("venv/bin/python"));
    command.arg(places.sources.join("main.py")).env("PYTHONDONTWRITEBYTECODE", "1");
    command
}

pub(super) fn go_build(places: &Places) -> Outcome {
    let program = places.made.join("suite");
    run_quietly(
        Command::new("go").args(["build", "-o"]).arg(program).arg(".").current_dir(&places.sources),
    )
}

pub(super) fn go_run(places: &Places) -> Command {
    Command::new(places.made.join("suite"))
}
