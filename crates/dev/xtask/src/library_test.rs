//! `cargo xtask library-test`: the libraries as their users get them, with the newest dependencies instead of our lock
//! file.

use std::path::Path;
use std::process::Command;

use crate::package::files;
use crate::shell::{self, Outcome};
use crate::workspace;

/// The folders of the libraries below `crates`, which are also their names after `skep-`.
const LIBRARIES: [&str; 3] = ["feel", "dmn", "client"];

/// The crates behind the libraries whose own tests show how a dependency behaves.
const HELPERS: [&str; 2] = ["xml", "http"];

/// Builds a new project for each library, and runs the tests in a copy of the source without `Cargo.lock`.
pub(crate) fn run() -> Outcome {
    let (root, folder) = (workspace::root(), workspace::target()?.join("libraries"));
    let projects = folder.join("projects");
    files::empty_folder(&projects)?;
    let cargo = |project: &Path, task: &str| -> Command {
        let mut command = shell::cargo(project);
        command.arg(task).arg("--target-dir").arg(folder.join("target"));
        command
    };
    let source = projects.join("source");
    for file in workspace::files(&root)?.iter().filter(|it| !it.ends_with("Cargo.lock")) {
        files::copy(&root.join(file), &source.join(file))?;
    }
    // One at a time, so that none relies on a feature that another one selects.
    for library in LIBRARIES {
        let project = projects.join(library);
        files::write(&project.join("Cargo.toml"), manifest(library))?;
        files::write(&project.join("src/lib.rs"), format!("pub use skep_{library};\n"))?;
        shell::run(&mut cargo(&project, "build"))?;
        println!("ok   a new project builds with skep-{library}");
    }
    let mut test = cargo(&source, "test");
    test.args(LIBRARIES.iter().chain(&HELPERS).map(|it| format!("--package=skep-{it}")));
    // The DMN TCK is not in the repository.
    shell::run(test.args(["--no-fail-fast", "--", "--skip", "tck::"]))
}

/// The profile is that of the workspace, so that the tests reuse the compiled dependencies.
fn manifest(library: &str) -> String {
    format!(
        r#"[package]
name = "uses-{library}"
edition = "2024"

[workspace]

[dependencies]
skep-{library} = {{ path = "../source/crates/{library}" }}

[profile.dev]
debug = false
package."*".debug-assertions = false
"#
    )
}
