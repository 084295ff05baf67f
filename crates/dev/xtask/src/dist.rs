//! `cargo xtask dist`: the packages, with their checksums.

mod pgo;

use std::path::{Path, PathBuf};
use std::process::Command;

use clap::ValueEnum;

use crate::compat::toolchains;
use crate::package::files::{self, file_name};
use crate::package::{self, Contents, archive, debian, image, launcher, maven, npm, wheel};
use crate::shell::{self, Outcome};
use crate::workspace;

/// Arguments of `cargo xtask dist`.
#[derive(Default, clap::Args)]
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
    /// Add the binaries in these archives of other platforms to the npm package and the jar
    #[arg(long, value_name = "ARCHIVE", num_args = 1..)]
    include: Vec<PathBuf>,
    /// Prepare the jar for Maven Central, in this group instead of `skep`
    #[arg(long, value_name = "GROUP")]
    maven_group: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Archive,
    Deb,
    Image,
    Wheel,
    Npm,
    Maven,
}

impl Format {
    fn description(self) -> &'static str {
        match self {
            Self::Archive => "the archive",
            Self::Deb => "the Debian package",
            Self::Image => "the image",
            Self::Wheel => "the wheel",
            Self::Npm => "the npm package",
            Self::Maven => "the Maven artifact",
        }
    }

    /// Fails with the reason if this machine cannot build the format.
    fn check_prerequisites(self) -> Outcome {
        let has_venv = || shell::succeeds(Command::new("python3").args(["-c", "import ensurepip"]));
        let missing = match self {
            Self::Deb | Self::Image if !Path::new("/etc/debian_version").exists() => {
                return Err("it takes the libraries of a Debian or Ubuntu system; \
                            deploy/docker/Dockerfile builds the image elsewhere"
                    .to_owned());
            }
            Self::Archive | Self::Deb | Self::Image => return Ok(()),
            Self::Wheel => (!has_venv()).then_some("python3 with venv"),
            Self::Npm => toolchains::missing(&["npm"]),
            Self::Maven => toolchains::missing(&["javac", "mvn"]),
        };
        launcher::platform(&package::machine(&workspace::root())?)?;
        missing.map_or(Ok(()), |tool| Err(format!("{tool} is not installed")))
    }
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
    for package in make(&binary, &formats, options)? {
        println!("{} ({} MB)", package.display(), files::size(&package)?.div_ceil(1_000_000));
    }
    Ok(())
}

/// Makes a release build and only its archive.
pub(crate) fn archive() -> Result<PathBuf, String> {
    Ok(make(&build()?, &[Format::Archive], &Options::default())?.remove(0))
}

/// Replaces `target/dist` with some packages of a binary, and returns that folder.
pub(crate) fn package(binary: &Path, only: &[Format]) -> Result<PathBuf, String> {
    make(binary, &formats(only)?, &Options::default())?;
    folder()
}

/// The folder of the packages.
pub(crate) fn folder() -> Result<PathBuf, String> {
    Ok(workspace::target()?.join("dist"))
}

fn formats(only: &[Format]) -> Result<Vec<Format>, String> {
    let mut formats = Vec::new();
    for &format in Format::value_variants().iter().filter(|it| only.is_empty() || only.contains(it))
    {
        match format.check_prerequisites() {
            Ok(()) => formats.push(format),
            Err(reason) if only.is_empty() => shell::skip_missing(format.description(), &reason)?,
            Err(reason) => return Err(format!("cannot build {}: {reason}", format.description())),
        }
    }
    Ok(formats)
}

fn make(binary: &Path, formats: &[Format], options: &Options) -> Result<Vec<PathBuf>, String> {
    let dist = folder()?;
    for input in options.include.iter().map(PathBuf::as_path).chain([binary]) {
        let input = files::canonical(input)?;
        if files::canonical(&dist).is_ok_and(|dist| input.starts_with(dist)) {
            let (dist, input) = (dist.display(), file_name(&input));
            return Err(format!("{dist} is about to be replaced; move {input} out of it"));
        }
    }
    files::remove(&dist)?;
    let contents = Contents::prepare(binary, &dist)?;
    let make = |format: &Format| match format {
        Format::Archive => archive::make(&contents),
        Format::Deb => debian::make(&contents),
        Format::Image => image::make(&contents),
        Format::Wheel => wheel::make(&contents),
        Format::Npm => npm::make(&contents, &options.include),
        Format::Maven => maven::make(&contents, &options.include, options.maven_group.as_deref()),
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
