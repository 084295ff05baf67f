//! The archive: the binary and its documentation, for any location.

use std::path::PathBuf;
use std::process::Command;

use super::{Contents, files};
use crate::{manual, shell};

/// Writes `skep-VERSION-MACHINE.tar.gz`.
pub(crate) fn make(contents: &Contents) -> Result<PathBuf, String> {
    let Contents { root, dist, work, version, machine, .. } = contents;
    let name = format!("skep-{version}-{machine}");
    let folder = work.join(&name);
    for path in ["skep", "completions", "NOTICES.txt"] {
        files::copy(&work.join(path), &folder.join(path))?;
    }
    files::copy(&work.join("man"), &folder.join("man/man1"))?;
    manual::ship(root, &folder)?;
    let tar = dist.join(format!("{name}.tar"));
    shell::run(contents.tar(0).arg("-cf").arg(&tar).arg("-C").arg(work).arg(&name))?;
    shell::run(Command::new("gzip").arg("-n").arg(&tar))?;
    Ok(dist.join(format!("{name}.tar.gz")))
}
