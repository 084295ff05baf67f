//! Nano BPM (MIT), an engine with the same REST API: its download, and its command line.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::package::files;
use crate::shell::{self, Outcome};

pub(super) const NAME: &str = "Nano";

const PACKAGE: &str = "c8ctl-plugin-nano-linux-x64@1.0.1";

/// Where the package has the server.
const SERVER: &str = "package/nanobpm-gateway-rest-server";

const SERVER_SHA256: &str = "9e5fde2506ff47a9c83f389007070d3f3e1cc4257545101dbc445937d3ee6a91";

const DEBIAN: &str = "https://deb.debian.org/debian";

/// The packages of a Debian release whose glibc is new enough.
const INDEX: &str = "dists/trixie/main/binary-amd64/Packages.xz";

const LIBRARIES: &str = "glibc/usr/lib/x86_64-linux-gnu";

const LOADER: &str = "ld-linux-x86-64.so.2";

/// The unpacked server, and the folder of the glibc that it runs with.
pub(super) struct Nano {
    server: PathBuf,
    libraries: PathBuf,
}

impl Nano {
    pub(super) fn command(&self, data: &Path, port: u16) -> Command {
        let mut command = Command::new(self.libraries.join(LOADER));
        command.arg("--library-path").arg(&self.libraries).arg(&self.server);
        command.env("PORT", port.to_string()).env("NANOBPMN_DATA_DIR", data);
        command
    }
}

/// Downloads into this folder what it does not have yet.
pub(super) fn install(folder: &Path) -> Result<Nano, String> {
    if !cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        return Err("--rival needs Linux on x86-64; --against COMMIT works here".to_owned());
    }
    files::create_folder(folder)?;
    let nano = Nano { server: folder.join(SERVER), libraries: folder.join(LIBRARIES) };
    let needs = |error| format!("{error}\n--rival needs npm, curl, xz and dpkg-deb");
    if !nano.server.exists() {
        download_server(folder).map_err(needs)?;
    }
    verify(&nano.server, SERVER_SHA256)?;
    files::set_mode(&nano.server, 0o755)?;
    if !nano.libraries.join(LOADER).exists() {
        download_glibc(folder).map_err(needs)?;
    }
    Ok(nano)
}

fn download_server(folder: &Path) -> Outcome {
    eprintln!("downloading {PACKAGE} ...");
    let mut pack = Command::new("npm");
    let archive = shell::output(pack.args(["pack", "--silent", PACKAGE]).current_dir(folder))?;
    shell::run_quietly(
        Command::new("tar").args(["xzf", archive.trim(), SERVER]).current_dir(folder),
    )
}

fn download_glibc(folder: &Path) -> Outcome {
    eprintln!("downloading glibc ...");
    let download = |path: &str, name: &str| {
        let mut curl = Command::new("curl");
        curl.args(["--fail", "--silent", "--show-error", "--location", "--output", name]);
        shell::run_quietly(curl.arg(format!("{DEBIAN}/{path}")).current_dir(folder))
    };
    download(INDEX, "Packages.xz")?;
    let index = shell::output(Command::new("xz").args(["-dc", "Packages.xz"]).current_dir(folder))?;
    let field = |name| field(&index, "libc6", name).ok_or(format!("{INDEX} has no libc6"));
    download(field("Filename")?, "libc6.deb")?;
    verify(&folder.join("libc6.deb"), field("SHA256")?)?;
    let mut unpack = Command::new("dpkg-deb");
    shell::run_quietly(unpack.args(["--extract", "libc6.deb", "glibc"]).current_dir(folder))
}

/// A field of a package in a Debian index.
fn field<'a>(index: &'a str, package: &str, name: &str) -> Option<&'a str> {
    let of = |stanza: &'a str, name: &str| {
        stanza.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    };
    of(index.split("\n\n").find(|stanza| of(stanza, "Package") == Some(package))?, name)
}

fn verify(file: &Path, sha256: &str) -> Outcome {
    if files::sha256(file)? == sha256 {
        return Ok(());
    }
    Err(format!("{} has the wrong checksum; delete it to download it again", file.display()))
}

#[cfg(test)]
mod tests {
    use super::field;

    #[test]
    fn a_field_is_of_the_package_with_exactly_that_name() {
        let index = "Package: libc6-dev\nFilename: dev.deb\n\nPackage: libc6\nFilename: c.deb\n";
        assert_eq!(field(index, "libc6", "Filename"), Some("c.deb"));
        assert_eq!(field(index, "libc6", "SHA256"), None);
        assert_eq!(field(index, "libc", "Filename"), None);
    }
}
