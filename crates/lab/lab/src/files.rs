//! File operations whose errors name the file.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde::de::DeserializeOwned;
use skep_terminal::failure::Failure;

pub(crate) fn create_dir(folder: &Path) -> Result<(), Failure> {
    fs::create_dir_all(folder).map_err(|error| Failure::file("make", folder, error))
}

pub(crate) fn write(path: &Path, text: impl AsRef<[u8]>) -> Result<(), Failure> {
    fs::write(path, text).map_err(|error| Failure::file("write", path, error))
}

/// Writes `PATH.new` and renames it, because the writer may be killed.
pub(crate) fn write_atomic(path: &Path, text: &str) -> Result<(), Failure> {
    let mut new = path.as_os_str().to_owned();
    new.push(".new");
    let written = fs::write(&new, text).and_then(|()| fs::rename(&new, path));
    written.map_err(|error| Failure::file("write", path, error))
}

/// `None` if the file is missing or invalid.
pub(crate) fn read_json<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Closes the input of a command, and sends its output to a log file.
pub(crate) fn log_to(command: &mut Command, log: &Path, append: bool) -> Result<(), Failure> {
    let failed = |error| Failure::file("write", log, error);
    let file = File::options().create(true).write(true).append(append).truncate(!append).open(log);
    let file = file.map_err(failed)?;
    command.stdin(Stdio::null()).stderr(file.try_clone().map_err(failed)?).stdout(file);
    Ok(())
}

/// The result of a file operation, or `None` if the file does not exist. `verb` names the operation in an error.
pub(crate) fn if_found<T>(
    result: io::Result<T>,
    verb: &str,
    path: &Path,
) -> Result<Option<T>, Failure> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some).map_err(|error| Failure::file(verb, path, error)),
    }
}

/// The absolute path, for child processes that may have another working directory.
pub(crate) fn absolute(path: &Path) -> Result<PathBuf, Failure> {
    std::path::absolute(path).map_err(|error| Failure::file("find", path, error))
}

/// Removes a file, or a folder with its contents.
pub(crate) fn remove_entry(entry: &fs::DirEntry) -> io::Result<()> {
    let path = entry.path();
    if entry.file_type()?.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }
}
