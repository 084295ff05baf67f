//! File operations for staging folders. Modes are explicit, so that the builder's umask does not reach a package.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::shell::{self, Outcome};

/// Creates a folder and its missing parents.
pub(crate) fn create_folder(path: &Path) -> Outcome {
    if path.is_dir() {
        return Ok(());
    }
    path.parent().map_or(Ok(()), create_folder)?;
    fs::create_dir(path).map_err(failed(path))?;
    set_mode(path, 0o755)
}

pub(crate) fn set_mode(path: &Path, mode: u32) -> Outcome {
    fs::set_permissions(path, Permissions::from_mode(mode)).map_err(failed(path))
}

pub(crate) fn read(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(failed(path))
}

pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) -> Outcome {
    path.parent().map_or(Ok(()), create_folder)?;
    fs::write(path, content).map_err(failed(path))?;
    set_mode(path, 0o644)
}

/// Replaces a placeholder, which has to occur exactly once.
pub(crate) fn replace(path: &Path, placeholder: &str, value: &str) -> Outcome {
    let text = read(path)?;
    if text.matches(placeholder).count() != 1 {
        return Err(format!("{} must contain {placeholder} exactly once", path.display()));
    }
    write(path, text.replace(placeholder, value))
}

/// Copies a file or a whole folder. It follows symbolic links, and executables stay executable.
pub(crate) fn copy(from: &Path, to: &Path) -> Outcome {
    if from.is_dir() {
        return list(from)?.iter().try_for_each(|entry| copy(entry, &to.join(file_name(entry))));
    }
    let mode = fs::metadata(from).map_err(failed(from))?.permissions().mode();
    to.parent().map_or(Ok(()), create_folder)?;
    fs::copy(from, to).map_err(failed(to))?;
    set_mode(to, if mode & 0o100 == 0 { 0o644 } else { 0o755 })
}

pub(crate) fn rename(from: &Path, to: &Path) -> Outcome {
    to.parent().map_or(Ok(()), create_folder)?;
    fs::rename(from, to).map_err(failed(from))
}

/// Removes a folder if it exists.
pub(crate) fn remove(path: &Path) -> Outcome {
    if path.exists() { fs::remove_dir_all(path).map_err(failed(path)) } else { Ok(()) }
}

/// Creates a folder, or replaces it by an empty one.
pub(crate) fn empty_folder(path: &Path) -> Outcome {
    remove(path)?;
    create_folder(path)
}

/// The entries of a folder, sorted.
pub(crate) fn list(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = fs::read_dir(folder).map_err(failed(folder))?.map(|it| Ok(it?.path()));
    let mut paths = entries.collect::<Result<Vec<_>, _>>().map_err(failed(folder))?;
    paths.sort();
    Ok(paths)
}

/// The files in a folder and below it, sorted.
pub(crate) fn walk(path: &Path) -> Result<Vec<PathBuf>, String> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    Ok(list(path)?.iter().map(|it| walk(it)).collect::<Result<Vec<_>, _>>()?.concat())
}

pub(crate) fn size(path: &Path) -> Result<u64, String> {
    Ok(fs::metadata(path).map_err(failed(path))?.len())
}

pub(crate) fn canonical(path: &Path) -> Result<PathBuf, String> {
    path.canonicalize().map_err(failed(path))
}

pub(crate) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// In hexadecimal.
pub(crate) fn sha256(path: &Path) -> Result<String, String> {
    let mut command = Command::new(if cfg!(target_os = "linux") { "sha256sum" } else { "shasum" });
    if !cfg!(target_os = "linux") {
        command.args(["-a", "256"]);
    }
    // On stdin, because some file names change the format of the output.
    let output = shell::output(command.stdin(fs::File::open(path).map_err(failed(path))?))?;
    Ok(output.split(' ').next().unwrap_or_default().to_owned())
}

fn failed(path: &Path) -> impl Fn(std::io::Error) -> String {
    move |error| format!("{}: {error}", path.display())
}
