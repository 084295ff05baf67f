//! `cargo xtask dist --pgo`: builds an instrumented binary, runs it under load, and builds again with its profile.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::bench::training;
use crate::package::{self, files};
use crate::{shell, workspace};

/// Builds in `folder`, and returns the optimized binary.
pub(super) fn build(folder: &Path) -> Result<PathBuf, String> {
    let profdata = find_profdata()?;
    let (raw, profile) = (folder.join("profiles"), folder.join("skep.profdata"));
    let instrumented = compile(folder, &format!("-Cprofile-generate={}", raw.display()))?;
    files::empty_folder(&raw)?;
    eprintln!("recording a profile ...");
    training::run(&instrumented, &folder.join("training"))?;
    shell::run(Command::new(profdata).args(["merge", "--output"]).arg(&profile).arg(&raw))?;
    compile(folder, &format!("-Cprofile-use={}", profile.display()))
}

fn compile(folder: &Path, flag: &str) -> Result<PathBuf, String> {
    let machine = package::machine(&workspace::root())?;
    let inherited = std::env::var("RUSTFLAGS").unwrap_or_default();
    let flags: Vec<&str> = inherited.split_whitespace().chain([flag]).collect();
    let mut cargo = super::release_build();
    // With an explicit target, the flags do not apply to build scripts and macros.
    cargo.args(["--target", &machine, "--target-dir"]).arg(folder);
    shell::run(cargo.env("CARGO_ENCODED_RUSTFLAGS", flags.join("\x1f")))?;
    files::canonical(&folder.join(machine).join("release/skep"))
}

/// The `llvm-profdata` of the compiler's LLVM version. Another one would fail only after the first build.
fn find_profdata() -> Result<PathBuf, String> {
    let rustc =
        |flag| shell::output(Command::new("rustc").current_dir(workspace::root()).arg(flag));
    let major = llvm_major(&rustc("-vV")?).ok_or("rustc -vV names no LLVM version")?;
    let bundled = Path::new(rustc("--print=target-libdir")?.trim()).with_file_name("bin");
    let has_version = |program: &PathBuf| {
        shell::output(Command::new(program).args(["merge", "--version"]))
            .is_ok_and(|text| llvm_major(&text) == Some(major))
    };
    [bundled.join("llvm-profdata"), format!("llvm-profdata-{major}").into(), "llvm-profdata".into()]
        .into_iter()
        .find(has_version)
        .ok_or_else(|| {
            format!("--pgo needs llvm-profdata of LLVM {major}: rustup component add llvm-tools")
        })
}

fn llvm_major(version_text: &str) -> Option<u32> {
    let (_, version) = version_text.split_once("LLVM version")?;
    version.trim_start_matches([':', ' ']).split('.').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::llvm_major;

    #[test]
    fn reads_the_llvm_version_of_rustc_and_of_llvm_tools() {
        assert_eq!(llvm_major("release: 1.95.0\nLLVM version: 22.1.2\n"), Some(22));
        assert_eq!(llvm_major("Debian LLVM version 14.0.6\n  Optimized build."), Some(14));
        assert_eq!(llvm_major("Unknown command"), None);
    }
}
