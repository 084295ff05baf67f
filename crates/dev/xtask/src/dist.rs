//! `cargo xtask dist`: the archive, the Debian package and the container image, with their checksums.

mod pgo;

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::package::files::{self, file_name};
use crate::package::{Contents, archive, debian, image};
use crate::shell::{self, Outcome};
use crate::workspace;

/// Arguments of `cargo xtask dist`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Package this build of the checkout instead of making a release build
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Use profile-guided optimization, which takes two release builds; needs llvm-profdata
    #[arg(long, conflicts_with = "binary")]
    pgo: bool,
    /// Build only this package; may be given several times
    #[arg(long, value_name = "FORMAT")]
    only: Vec<Format>,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Archive,
    Deb,
    Image,
}

/// Replaces `target/dist`.
pub(crate) fn run(options: &Options) -> Outcome {
    let formats = formats(&options.only)?;
    if formats.contains(&Format::Deb) && !shell::is_installed("dpkg-shlibdeps", "--version") {
        return Err("the Debian package needs dpkg-shlibdeps: apt-get install dpkg-dev".to_owned());
    }
    let binary = match &options.binary {
        Some(binary) => files::canonical(binary)?,
        None if options.pgo => pgo::build(&folder()?.with_file_name("pgo"))?,
        None => build()?,
    };
    for package in make(&binary, &formats)? {
        println!("{} ({} MB)", package.display(), files::size(&package)?.div_ceil(1_000_000));
    }
    Ok(())
}

/// Makes a release build and only its archive.
pub(crate) fn archive() -> Result<PathBuf, String> {
    Ok(make(&build()?, &[Format::Archive])?.remove(0))
}

/// The folder of the packages.
pub(crate) fn folder() -> Result<PathBuf, String> {
    Ok(workspace::target()?.join("dist"))
}

fn formats(only: &[Format]) -> Result<Vec<Format>, String> {
    let mut formats = vec![Format::Archive, Format::Deb, Format::Image];
    formats.retain(|format| only.is_empty() || only.contains(format));
    if formats == [Format::Archive] || Path::new("/etc/debian_version").exists() {
        return Ok(formats);
    }
    let reason = "they take the libraries of a Debian or Ubuntu system; \
                  deploy/docker/Dockerfile builds the image elsewhere";
    if !only.is_empty() {
        return Err(format!("cannot build a Debian package or an image: {reason}"));
    }
    shell::skip_missing("the Debian package and the image", reason)?;
    Ok(vec![Format::Archive])
}

fn make(binary: &Path, formats: &[Format]) -> Result<Vec<PathBuf>, String> {
    let dist = folder()?;
    if files::canonical(&dist).is_ok_and(|dist| binary.starts_with(dist)) {
        return Err(format!("{} is about to be replaced; move --binary out of it", dist.display()));
    }
    files::remove(&dist)?;
    let contents = Contents::prepare(binary, &dist)?;
    let make = |format: &Format| match format {
        Format::Archive => archive::make(&contents),
        Format::Deb => debian::make(&contents),
        Format::Image => image::make(&contents),
    };
    let packages = formats.iter().map(make).collect::<Result<Vec<_>, _>>()?;
    let mut sums = String::new();
    for package in &packages {
        sums += &format!("{}  {}\n", files::sha256(package)?, file_name(package));
    }
    files::write(&dist.join("SHA256SUMS"), sums)?;
    Ok(packages)
}

fn build() -> Result<PathBuf, String> {
    shell::run(&mut release_build())?;
    files::canonical(&folder()?.with_file_name("release").join("skep"))
}

/// Builds the release binary with the console.
pub(crate) fn release_build() -> Command {
    let mut cargo = shell::cargo(&workspace::root());
    cargo.args(["build", "--locked", "--release", "--package", "skep-cli"]);
    cargo.env("SKEP_CONSOLE", "required");
    cargo
}
