//! The Python wheel, which Hatchling builds from `packages/python`.

use std::path::PathBuf;
use std::process::Command;

use super::{Contents, files, launcher};
use crate::compat::toolchains;
use crate::shell;

/// Writes `skep_bpmn-VERSION-py3-none-PLATFORM.whl`.
pub(crate) fn make(contents: &Contents) -> Result<PathBuf, String> {
    let Contents { root, dist, work, epoch, .. } = contents;
    let stage = launcher::stage(contents, "python", "pyproject.toml")?;
    files::replace(&stage.join("pyproject.toml"), "@PLATFORM@", &platform_tag(contents)?)?;
    files::copy(&work.join("NOTICES.txt"), &stage.join("NOTICES.txt"))?;
    files::copy(&work.join("skep"), &stage.join("skep_bpmn/skep"))?;
    files::copy(&root.join(launcher::SUPERVISOR), &stage.join("skep_bpmn/supervise.sh"))?;

    let tools = dist.with_file_name("hatchling");
    toolchains::install_python(&stage.join("requirements-build.txt"), &tools)?;
    let mut hatchling = Command::new(tools.join("venv/bin/hatchling"));
    hatchling.args(["build", "--target", "wheel"]).current_dir(&stage);
    shell::run_quietly(hatchling.env("SOURCE_DATE_EPOCH", epoch.to_string()))?;
    let built = files::list(&stage.join("dist"))?.pop().ok_or("Hatchling built no wheel")?;
    let wheel = dist.join(files::file_name(&built));
    files::rename(&built, &wheel)?;
    Ok(wheel)
}

fn platform_tag(contents: &Contents) -> Result<String, String> {
    let cpu = contents.machine.split('-').next().unwrap_or_default();
    if contents.machine.ends_with("darwin") {
        // The deployment target of the workflow, and rustc's default for Apple silicon.
        return Ok(format!("macosx_11_0_{}", cpu.replace("aarch64", "arm64")));
    }
    let binary = contents.work.join("skep");
    let versions = shell::output(Command::new("readelf").arg("--version-info").arg(binary))?;
    let minor = glibc_minor(&versions).ok_or("the binary is not linked against glibc")?;
    Ok(format!("manylinux_2_{minor}_{cpu}"))
}

/// The highest N among the symbol versions `GLIBC_2.N`.
fn glibc_minor(versions: &str) -> Option<u32> {
    let number = |text: &str| text.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok();
    versions.split("GLIBC_2.").skip(1).filter_map(number).max()
}

#[cfg(test)]
mod tests {
    #[test]
    fn glibc_versions_compare_as_numbers() {
        assert_eq!(super::glibc_minor("(GLIBC_2.9) GLIBC_2.34 GLIBC_2.2.5 GCC_4.2.0"), Some(34));
        assert_eq!(super::glibc_minor("No version information found in this file."), None);
    }
}
