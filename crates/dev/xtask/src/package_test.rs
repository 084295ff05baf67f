//! `cargo xtask package-test`: runs the system tests of `packages` on the output of `cargo xtask dist`.

use serde_json::json;

use crate::shell::{self, Outcome};
use crate::{dist, system_test};

/// Arguments of `cargo xtask package-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only tests whose name starts with this: archive, debian, image, compose, workflows
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Build as this user, and run the tests through sudo
    #[arg(long)]
    sudo: bool,
}

/// Runs the tests in new namespaces, so that their mounts, ports and processes neither reach nor outlive this command.
pub(crate) fn run(options: &Options) -> Outcome {
    let dist = dist::folder()?;
    if !dist.join("SHA256SUMS").exists() {
        return Err(format!("{} has no packages; run `cargo xtask dist` first", dist.display()));
    }
    let path = std::env::var("PATH").unwrap_or_default();
    let variables = [
        format!("PATH={path}:/usr/sbin:/sbin"),
        format!("CI={}", shell::is_ci()),
        format!("TMPDIR={}", std::env::temp_dir().display()),
        format!("SKEP_PACKAGES={}", dist.display()),
    ];
    let mut runner = Vec::from_iter(options.sudo.then_some("sudo"));
    runner.extend(["unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc", "env"]);
    runner.extend(variables.iter().map(String::as_str));
    shell::run(
        system_test::command()
            .arg("--config")
            .arg(format!("target.'cfg(unix)'.runner={}", json!(runner)))
            // The servers use the default ports.
            .args(["--", "--ignored", "--test-threads=1"])
            .arg(format!("packages::{}", options.only.as_deref().unwrap_or_default())),
    )
}
