//! Builds the web console with Node and leaves it in `OUT_DIR/console.pack`, which the binary embeds.
//!
//! The build runs in a copy of the sources, so it never writes to the checkout. `SKEP_CONSOLE` selects the mode:
//!
//! | value | effect |
//! |---|---|
//! | unset or `auto` | without Node or the npm registry: a warning, and a binary without the console |
//! | `required` | the same is an error |
//! | `off` | no console and no warning |
#![allow(clippy::disallowed_methods, reason = "a build script reads the environment and the disk")]

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io};

/// The version of Node that `console/package.json` requires.
const NODE_MIN: (u32, u32) = (26, 0);

/// The inputs of the build, in `console/`.
const SOURCES: [&str; 9] = [
    ".npmrc",
    "build",
    "index.html",
    "package-lock.json",
    "package.json",
    "public",
    "src",
    "tsconfig.json",
    "vite.config.ts",
];

fn main() {
    if let Err(error) = embed() {
        eprintln!("{error}");
        println!("cargo::error=cannot build the console: {}", first_line(&error.to_string()));
    }
}

fn embed() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=SKEP_CONSOLE");
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("Cargo did not set OUT_DIR")?);
    let pack = out.join("console.pack");
    fs::write(&pack, [])?;
    let is_required = match env::var("SKEP_CONSOLE").unwrap_or_default().as_str() {
        "off" => return Ok(()),
        "" | "auto" => false,
        "required" => true,
        other => return Err(format!("SKEP_CONSOLE is '{other}'; use auto, required or off").into()),
    };
    let sources = Path::new("../../../console");
    let work = out.join("console");
    if work.exists() {
        fs::remove_dir_all(&work)?;
    }
    fs::create_dir(&work)?;
    for name in SOURCES {
        println!("cargo::rerun-if-changed={}", sources.join(name).display());
        copy(&sources.join(name), &work.join(name))?;
    }
    match check_node().and_then(|()| install_packages(sources, &work)) {
        Ok(()) => {
            npm(&work, &["run", "build"])?;
            fs::rename(work.join("pack/console.pack"), pack)?;
        }
        Err(reason) if is_required => return Err(reason.into()),
        Err(reason) => {
            // `cargo xtask console` and `cargo xtask test` install packages here, which retries the build.
            println!("cargo::rerun-if-changed={}", sources.display());
            println!(
                "cargo::warning=Skep is built without its web console: {}. Fix that and build with \
                 SKEP_CONSOLE=required, or set SKEP_CONSOLE=off to silence this warning.",
                first_line(&reason)
            );
        }
    }
    Ok(fs::remove_dir_all(&work)?)
}

fn check_node() -> Result<(), String> {
    let needed = format!("it needs Node {}.{} or newer, with npm", NODE_MIN.0, NODE_MIN.1);
    let output = Command::new("node")
        .arg("--version")
        .output()
        .map_err(|_| format!("{needed}, and Node is not installed"))?;
    let version = String::from_utf8_lossy(&output.stdout);
    let version = version.trim();
    let mut numbers = version.trim_start_matches('v').split('.').map(str::parse);
    match (numbers.next(), numbers.next()) {
        (Some(Ok(major)), Some(Ok(minor))) if (major, minor) >= NODE_MIN => Ok(()),
        _ => Err(format!("{needed}, and `node --version` prints '{version}'")),
    }
}

/// Links the packages of the checkout if they are newer than its lock file, and installs them otherwise.
fn install_packages(sources: &Path, work: &Path) -> Result<(), String> {
    let modified = |name| sources.join(name).metadata().and_then(|file| file.modified()).ok();
    if modified("node_modules/.package-lock.json") > modified("package-lock.json") {
        let linked = sources
            .join("node_modules")
            .canonicalize()
            .and_then(|installed| std::os::unix::fs::symlink(installed, work.join("node_modules")));
        if linked.is_ok() {
            return Ok(());
        }
    }
    // NODE_ENV=production would otherwise leave out Vite.
    npm(work, &["ci", "--include=dev", "--prefer-offline"])
}

fn npm(folder: &Path, arguments: &[&str]) -> Result<(), String> {
    let shown = format!("`npm {}`", arguments.join(" "));
    let output = Command::new("npm")
        .args(arguments)
        .current_dir(folder)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("cannot run {shown}: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    Err(format!("{shown} failed: {}", String::from_utf8_lossy(&output.stderr).trim()))
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return fs::copy(from, to).map(drop);
    }
    fs::create_dir(to)?;
    fs::read_dir(from)?.try_for_each(|entry| {
        let name = entry?.file_name();
        copy(&from.join(&name), &to.join(name))
    })
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default()
}
