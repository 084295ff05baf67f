//! The Debian package, from the files in `deploy/debian`.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{COMPLETIONS, Contents, MODELS, files, last_commit, runtime};
use crate::shell::{self, Outcome};

/// The files of `deploy/debian` that are packaged unchanged, and their paths.
const INSTALLED: [(&str, &str); 9] = [
    ("conffiles", "DEBIAN/conffiles"),
    ("postinst", "DEBIAN/postinst"),
    ("postrm", "DEBIAN/postrm"),
    ("prerm", "DEBIAN/prerm"),
    ("skep.yaml", "etc/skep/skep.yaml"),
    ("skep.service", "usr/lib/systemd/system/skep.service"),
    ("skep.sysusers", "usr/lib/sysusers.d/skep.conf"),
    ("skep.tmpfiles", "usr/lib/tmpfiles.d/skep.conf"),
    ("copyright", "usr/share/doc/skep/copyright"),
];

/// Writes `skep_VERSION_ARCHITECTURE.deb`.
pub(crate) fn make(contents: &Contents) -> Result<PathBuf, String> {
    let Contents { root, dist, work, .. } = contents;
    let (sources, stage) = (root.join("deploy/debian"), work.join("debian/skep"));
    let (version, maintainer) = (debian_version(&contents.version), maintainer(root)?);
    for (name, path) in INSTALLED {
        files::copy(&sources.join(name), &stage.join(path))?;
    }
    files::copy(&work.join("skep"), &stage.join("usr/bin/skep"))?;
    for (_, file, path) in COMPLETIONS {
        files::copy(&work.join("completions").join(file), &stage.join(path))?;
    }
    let changelog = format!(
        "skep ({version}) unstable; urgency=medium\n\n  * Release {}.\n\n -- {maintainer}  {}\n",
        contents.version,
        contents.date("--rfc-email")?
    );
    stage_documentation(contents, &stage, &changelog)?;

    let architecture = contents.architecture()?;
    let mut control = files::read(&sources.join("control"))?;
    for (name, value) in [
        ("version", version.as_str()),
        ("commit", &contents.commit),
        ("architecture", architecture),
        ("maintainer", &maintainer),
        ("size", &write_md5sums(&stage)?.to_string()),
        ("libraries", &libraries(work)?),
    ] {
        control = control.replace(&format!("${{{name}}}"), value);
    }
    files::write(&stage.join("DEBIAN/control"), control)?;

    let package = dist.join(format!("skep_{}_{architecture}.deb", contents.version));
    let mut dpkg = Command::new("dpkg-deb");
    // Ubuntu's default, zstd, is unknown to the dpkg of older systems.
    dpkg.args(["--root-owner-group", "-Zgzip", "-z6", "--build"]).arg(&stage).arg(&package);
    shell::run_quietly(dpkg.env("SOURCE_DATE_EPOCH", contents.epoch.to_string()))?;
    Ok(package)
}

fn stage_documentation(contents: &Contents, stage: &Path, changelog: &str) -> Outcome {
    let (doc, man) = (stage.join("usr/share/doc/skep"), stage.join("usr/share/man/man1"));
    files::copy(&contents.work.join("man"), &man)?;
    files::copy(&contents.work.join("NOTICES.txt"), &doc.join("NOTICES.txt"))?;
    files::copy(&contents.root.join("README.md"), &doc.join("README.md"))?;
    files::write(&doc.join("changelog"), changelog)?;
    for path in MODELS {
        files::copy(&contents.root.join(path), &doc.join("examples").join(path))?;
    }
    let texts = ["NOTICES.txt", "README.md", "changelog"].map(|name| doc.join(name));
    shell::run(Command::new("gzip").arg("-9n").args(texts).args(files::list(&man)?))
}

/// Writes the checksums for `dpkg --verify`, and returns the installed size in KiB.
fn write_md5sums(stage: &Path) -> Result<u64, String> {
    let installed = files::walk(&stage.join("usr"))?;
    let relative = installed.iter().filter_map(|path| path.strip_prefix(stage).ok());
    let sums = shell::output(Command::new("md5sum").args(relative).current_dir(stage))?;
    files::write(&stage.join("DEBIAN/md5sums"), sums)?;
    installed.iter().map(|path| Ok(files::size(path)?.div_ceil(1024))).sum()
}

/// The packages of the shared libraries, in the oldest versions that have every symbol that the binary uses.
fn libraries(work: &Path) -> Result<String, String> {
    // dpkg-shlibdeps runs only in a source package.
    files::write(
        &work.join("debian/control"),
        "Source: skep\n\nPackage: skep\nArchitecture: any\n",
    )?;
    let mut command = Command::new("dpkg-shlibdeps");
    command.arg(format!("-l{}", runtime::library_folder()));
    command.args(["-O", "debian/skep/usr/bin/skep"]).current_dir(work);
    let output = shell::output(&mut command)?;
    let libraries = output.lines().find_map(|line| line.strip_prefix("shlibs:Depends="));
    libraries.map(str::to_owned).ok_or_else(|| format!("dpkg-shlibdeps found no library: {output}"))
}

/// Debian's usual variables, or else the author of the last commit.
fn maintainer(root: &Path) -> Result<String, String> {
    let field = |variable, field| std::env::var(variable).ok().or_else(|| last_commit(root, field));
    match (field("DEBFULLNAME", "%an"), field("DEBEMAIL", "%ae")) {
        (Some(name), Some(email)) => Ok(format!("{name} <{email}>")),
        _ => Err("the Debian package needs a maintainer: set DEBFULLNAME and DEBEMAIL".to_owned()),
    }
}

/// In Debian only a tilde sorts a pre-release before its release, and a hyphen starts the package's revision.
fn debian_version(version: &str) -> String {
    version.replacen('-', "~", 1).replace('-', ".")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_pre_release_gets_a_tilde() {
        assert_eq!(super::debian_version("1.2.0"), "1.2.0");
        assert_eq!(super::debian_version("1.2.0-rc-1"), "1.2.0~rc.1");
    }
}
