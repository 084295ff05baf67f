//! The image's replacement for a base image: libraries, CA certificates and a shell from this system's Debian packages.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::files;
use crate::shell::{self, Outcome};

/// Each program and its path in the image. `skep worker` runs its handler with `sh`. `cat` is the README's handler,
/// and reads the generated password of `admin` from the volume.
const PROGRAMS: [(&str, &str); 2] = [("/bin/dash", "bin/sh"), ("/bin/cat", "bin/cat")];

/// Before version 2.34, glibc loads these to resolve names, and `ldd` does not list them.
const NSS_MODULES: [&str; 2] = ["libnss_files.so.2", "libnss_dns.so.2"];

/// Mozilla's CAs. The system's bundle is not used: it also has the private CAs of the building machine.
const CA_FOLDER: &str = "/usr/share/ca-certificates/mozilla";

/// The fields of dpkg's database by which vulnerability scanners identify a package.
const STATUS: &str = "Package: ${Package}\nStatus: install ok installed\nArchitecture: ${Architecture}\n\
                      Source: ${source:Package} (${source:Version})\nVersion: ${Version}\n";

const SOURCES: &str = "\
Besides Skep, this image has unmodified files of these packages of the distribution in /etc/os-release.
Their licences are in /usr/share/doc/PACKAGE/copyright and /usr/share/common-licenses.
On that distribution, these commands get their source code; https://snapshot.debian.org keeps Debian's old versions.

";

/// Copies what `binary` needs to run into `rootfs`, with the licences and the package metadata.
pub(super) fn install(binary: &Path, rootfs: &Path) -> Outcome {
    let mut libraries = libraries_of(binary)?;
    let mut packages = BTreeSet::from(["ca-certificates".to_owned()]);
    for (program, path) in PROGRAMS {
        let program = Path::new(program);
        files::copy(program, &rootfs.join(path))?;
        libraries.extend(libraries_of(program)?);
        packages.insert(package_of(program)?);
    }
    let libc = libraries.iter().find(|path| path.ends_with("libc.so.6")).cloned();
    let libc = libc.ok_or("the binary is not linked against glibc")?;
    for module in NSS_MODULES.map(|name| libc.with_file_name(name)) {
        if module.exists() {
            libraries.extend(libraries_of(&module)?);
            libraries.insert(module);
        }
    }
    for library in &libraries {
        copy_from_system(library, rootfs)?;
        packages.insert(package_of(library)?);
    }
    write_ca_bundle(rootfs)?;
    describe(&packages, rootfs)
}

fn write_ca_bundle(rootfs: &Path) -> Outcome {
    let certificates = files::list(Path::new(CA_FOLDER))
        .map_err(|error| format!("{error}; apt-get install ca-certificates"))?;
    let mut bundle = String::new();
    for certificate in &certificates {
        bundle += files::read(certificate)?.trim_end();
        bundle.push('\n');
    }
    files::write(&rootfs.join("etc/ssl/certs/ca-certificates.crt"), bundle)
}

fn describe(packages: &BTreeSet<String>, rootfs: &Path) -> Outcome {
    let mut sources = SOURCES.to_owned();
    for package in packages {
        let query = |format: &str| {
            shell::output(Command::new("dpkg-query").args(["--show", "-f", format, package]))
        };
        let name = package.split(':').next().unwrap_or(package);
        files::write(&rootfs.join("var/lib/dpkg/status.d").join(name), query(STATUS)?)?;
        sources += &query("${Package}: apt-get source ${source:Package}=${source:Version}\n")?;
        copy_from_system(Path::new(&format!("/usr/share/doc/{name}/copyright")), rootfs)?;
    }
    for path in ["/usr/share/common-licenses", "/etc/os-release", "/etc/debian_version"] {
        copy_from_system(Path::new(path), rootfs)?;
    }
    files::write(&rootfs.join("usr/share/doc/skep/SOURCES.txt"), sources)
}

fn copy_from_system(path: &Path, rootfs: &Path) -> Outcome {
    files::copy(path, &rootfs.join(path.strip_prefix("/").unwrap_or(path)))
}

/// The folder of the distribution's libraries. It must be searched first: a compiler that was installed by hand may
/// put its own `libgcc_s`, which is in no package, ahead of it in `ld.so.conf`.
pub(super) fn library_folder() -> String {
    format!("/lib/{}-linux-gnu", std::env::consts::ARCH)
}

/// The loader and all shared libraries, at the paths where the image's loader finds them.
fn libraries_of(program: &Path) -> Result<BTreeSet<PathBuf>, String> {
    let mut ldd = Command::new("ldd");
    ldd.arg(program).env("LD_LIBRARY_PATH", library_folder()).env_remove("LD_PRELOAD");
    parse_ldd(&shell::output(&mut ldd)?).map_err(|error| format!("{}: {error}", program.display()))
}

fn parse_ldd(output: &str) -> Result<BTreeSet<PathBuf>, String> {
    if let Some(line) = output.lines().find(|line| line.contains("not found")) {
        return Err(line.trim().to_owned());
    }
    Ok(output.split_whitespace().filter(|word| word.starts_with('/')).map(PathBuf::from).collect())
}

/// dpkg knows a file under only one of its paths: with or without `/usr`, as a link or as its target.
fn package_of(path: &Path) -> Result<String, String> {
    let target = files::canonical(path)?;
    let unmerged = Path::new("/").join(target.strip_prefix("/usr").unwrap_or(&target));
    let owner = |path: &Path| {
        let mut query = Command::new("dpkg-query");
        let output = query.arg("--search").arg(path).stderr(Stdio::null()).output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        let mut owners = text.lines().filter_map(|line| Some(line.split_once(": ")?.0));
        // The other lines describe diversions.
        owners.find(|name| !name.contains(' ')).map(str::to_owned)
    };
    let found = owner(&target).or_else(|| owner(&unmerged));
    found.ok_or_else(|| {
        format!("{} is in no Debian package, so its licence is unknown", path.display())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_libraries_of_a_rust_program_are_in_debian_packages() {
        if !Path::new("/etc/debian_version").exists() {
            return;
        }
        let libraries = libraries_of(&std::env::current_exe().unwrap()).unwrap();
        let packages: Vec<_> = libraries.iter().map(|it| package_of(it).unwrap()).collect();
        assert!(packages.iter().any(|it| it.starts_with("libgcc-s1")), "{packages:?}");
    }

    #[test]
    fn ldd_lists_the_loader_and_the_libraries() {
        let output = "\tlinux-vdso.so.1 (0x7f01)\n\tlibc.so.6 => /lib/libc.so.6 (0x7f02)\n\t/lib64/ld.so.2 (0x7f03)\n";
        let expected = ["/lib/libc.so.6", "/lib64/ld.so.2"].map(PathBuf::from);
        assert_eq!(parse_ldd(output), Ok(expected.into()));
        assert_eq!(parse_ldd("\tlibz.so.1 => not found\n"), Err("libz.so.1 => not found".into()));
    }
}
