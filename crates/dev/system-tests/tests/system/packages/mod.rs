//! Checks and runs the output of `cargo xtask dist`, without installing anything on this machine.
//!
//! `cargo xtask package-test` starts this test as root in new mount, network and PID namespaces, and names the folder
//! of the packages in `SKEP_PACKAGES`.
#![cfg(target_os = "linux")]

mod compose;
mod container;
mod debian;
mod image;
mod network;
mod support;

use std::process::Command;

use support::{Scratch, has_tools, package, packages, repository, run};

#[test]
#[ignore = "cargo xtask package-test"]
fn checksums_cover_every_package() {
    let checked = run(Command::new("sha256sum").args(["-c", "SHA256SUMS"]).current_dir(packages()));
    for ending in [".tar.gz", ".deb", ".oci.tar"] {
        assert!(checked.contains(&format!("{ending}: OK")), "{checked}");
    }
}

#[test]
#[ignore = "cargo xtask package-test"]
fn archive_runs_the_readme() {
    let scratch = Scratch::new("archive");
    let unpack = ["--strip-components=1", "-xzf"];
    run(Command::new("tar").args(unpack).arg(package(".tar.gz")).current_dir(&scratch.0));
    for path in ["LICENSE", "completions/_skep", "man/man1/skep-create-instance.1"] {
        assert!(scratch.0.join(path).is_file(), "{path} is missing");
    }
    let notices = std::fs::read_to_string(scratch.0.join("NOTICES.txt")).unwrap();
    assert!(notices.contains("\ntokio ") && notices.contains("\nbpmn-js "), "notices are missing");
    let shell = |line: &str| {
        let mut sh = Command::new("/bin/sh");
        sh.args(["-c", &format!("exec {line}")]).current_dir(&scratch.0).env_clear();
        sh.env("PATH", format!("{}:/usr/bin:/bin", scratch.0.display()));
        sh
    };
    let server = support::Process::start(shell("skep serve"), &scratch.0.join("log"));
    server.wait_until(|| shell("skep health"));
    support::follow_readme(shell);
    server.stop(server.id(), "TERM");
}

#[test]
#[ignore = "cargo xtask package-test"]
fn workflows_pass_actionlint() {
    // actionlint checks the scripts of steps only if it finds shellcheck.
    if has_tools(&["actionlint", "shellcheck"]) {
        let workflows = std::fs::read_dir(repository().join(".github/workflows")).unwrap();
        run(Command::new("actionlint")
            .args(workflows.map(|it| it.unwrap().path()))
            .current_dir(repository()));
    }
}
