//! `cargo xtask lint`: the linters and type checkers of the example job workers, the launchers and the FEEL oracle's driver.
//!
//! The examples are built as for `cargo xtask compat`, below `target/`. That build is already the check for Java
//! (`javac -Xlint:all -Werror`) and the type check for TypeScript (`tsc`). Clippy covers the Rust example.

use std::path::Path;
use std::process::Command;

use crate::compat::{
    Places, Suite, feel_oracle, launchers, operaton, placement, toolchains, workers,
};
use crate::shell::{self, Outcome, run_quietly};
use crate::{search_test, workspace};

/// An example, the names of its checks, and those of them that its build does not run.
type Language = (Suite, &'static str, fn(&Places) -> Outcome);

const LANGUAGES: [Language; 7] = [
    (workers::JAVA, "javac -Xlint:all", |_| Ok(())),
    (feel_oracle::DRIVER, "javac -Xlint:all", |_| Ok(())),
    (workers::PYTHON, "ruff, mypy", python),
    (workers::NODE, "tsc, biome", typescript),
    (launchers::JAVA, "javac -Xlint:all, JUnit", |places| {
        run_quietly(&mut toolchains::maven(places, "test"))
    }),
    (launchers::NODE, "tsc", |_| Ok(())),
    (workers::GO, "go vet, gofmt", go),
];

/// Test programs that are newer than this check. They need no type annotations.
const PYTHON_TESTS: [&str; 13] = [
    "examples/agent/stand_in.py",
    "examples/testing/python",
    "tests/compat/camunda8",
    "tests/compat/connectors",
    "tests/compat/contract/alternatives.py",
    "tests/compat/contract/commands.py",
    "tests/compat/contract/documents.py",
    "tests/compat/contract/identity.py",
    "tests/compat/contract/rules",
    "tests/compat/contract/traffic.py",
    "tests/compat/mcp",
    "tests/compat/python-rest/operations.py",
    "tests/launchers",
];

/// TypeScript and JavaScript outside the example worker, with its Biome and its style.
const BIOME_FOLDERS: [&str; 3] = ["examples/testing/node", "packages/node", "tests/launchers/node"];

/// Checks every language, also after one has failed.
pub(crate) fn run() -> Outcome {
    let root = workspace::root();
    let target = workspace::target()?;
    let is_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
    let (mut failed, mut skipped) = (Vec::new(), 0);
    for (example, checks, lint) in LANGUAGES {
        let name = example.name();
        let outcome = match example.missing_tool() {
            Some(tool) if is_ci => Err(format!("{tool} is not installed, and CI is set")),
            Some(tool) => {
                println!("SKIPPED: {name} ({checks}): {tool} is not installed");
                skipped += 1;
                continue;
            }
            None => example.build(&root, &target).and_then(|places| lint(&places)),
        };
        match outcome {
            Ok(()) => println!("ok   {name} ({checks})"),
            Err(message) => {
                println!("FAIL {name} ({checks}): {message}");
                failed.push(name);
            }
        }
    }
    let passed = LANGUAGES.len() - failed.len() - skipped;
    println!("{passed} passed, {} failed, {skipped} skipped", failed.len());
    if failed.is_empty() { Ok(()) } else { Err(format!("lint failed: {}", failed.join(", "))) }
}

fn python(places: &Places) -> Outcome {
    let tools = places.target.join("lint/python");
    toolchains::install_python(&places.sources.join("requirements-lint.txt"), &tools)?;
    let tool = |name: &str, program: &Places| {
        let mut command = Command::new(tools.join("venv/bin").join(name));
        command.current_dir(&program.sources);
        command
    };
    let config = places.sources.join("pyproject.toml");
    let ruff = |action: &str, program: &Places| {
        let mut command = tool("ruff", program);
        command.args([action, "--no-cache", "--config"]).arg(&config);
        command
    };
    let root = workspace::root();
    let tests = PYTHON_TESTS.map(|file| root.join(file));
    run_quietly(ruff("check", places).args(["--ignore", "ANN"]).args(tests))?;
    let placement = placement::SUITE.build(&root, &places.target)?;
    // For folders that import nothing beyond the linters' own environment.
    let folder = |path: &str| Places {
        sources: root.join(path),
        made: tools.clone(),
        target: places.target.clone(),
    };
    // These suites are checked as strictly as the example, but not the folders that they import from.
    for (program, imported) in [
        (places, ""),
        (&operaton::SUITE.build(&root, &places.target)?, ""),
        (&placement, "../contract:../camunda8"),
        (&folder(search_test::FOLDER), "../contract:../camunda8"),
        (&folder("packages/python"), ""),
        (&folder("tests/runtimes"), ""),
    ] {
        run_quietly(&mut ruff("check", program))?;
        run_quietly(ruff("format", program).arg("--diff"))?;
        run_quietly(
            tool("mypy", program)
                .env("MYPYPATH", imported)
                .arg("--config-file")
                .arg(&config)
                .arg("--python-executable")
                .arg(program.made.join("venv/bin/python"))
                .arg("--cache-dir")
                .arg(program.made.join("mypy-cache"))
                .args(["--follow-imports=silent", "--explicit-package-bases", "."]),
        )?;
    }
    Ok(())
}

fn typescript(places: &Places) -> Outcome {
    let biome = |folder: &Path| {
        let mut biome = Command::new(places.made.join("node_modules/.bin/biome"));
        biome.args(["ci", "--error-on-warnings", "--config-path"]).arg(&places.sources);
        run_quietly(biome.current_dir(folder))
    };
    biome(&places.sources)?;
    BIOME_FOLDERS.iter().try_for_each(|folder| biome(&workspace::root().join(folder)))
}

fn go(places: &Places) -> Outcome {
    run_quietly(Command::new("go").args(["vet", "./..."]).current_dir(&places.sources))?;
    // With `-l`, gofmt lists unformatted files and still exits with 0.
    let files = shell::output(Command::new("gofmt").arg("-l").arg(&places.sources))?;
    if files.is_empty() { Ok(()) } else { Err(format!("run `gofmt -w` on:\n{files}")) }
}
