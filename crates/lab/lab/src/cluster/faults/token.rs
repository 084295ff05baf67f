//! The token for a cluster's fault points, stored in its folder and readable only by the owner.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use skep_env::{OsRandom, Random};
use skep_terminal::failure::Failure;
use skep_terminal::variables;

const FILE: &str = "chaos.token";

/// Random bytes in a token: enough to make it unguessable.
const BYTES: usize = 24;

/// Generates a token, replacing any earlier one.
pub fn make(folder: &Path) -> Result<PathBuf, Failure> {
    let path = folder.join(FILE);
    let failed = |error| Failure::file("write", &path, error);
    let mut bytes = [0; BYTES];
    OsRandom.fill(&mut bytes);
    let token: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    remove(folder);
    let mut file: File =
        File::options().write(true).create_new(true).mode(0o600).open(&path).map_err(failed)?;
    file.write_all(token.as_bytes()).map_err(failed)?;
    Ok(path)
}

/// Reads a token file.
pub fn read(path: &Path) -> Result<String, Failure> {
    let token = variables::read_text(path)?;
    Ok(token.trim().to_owned())
}

/// Removes the token file, if there is one.
pub fn remove(folder: &Path) {
    let _ = fs::remove_file(folder.join(FILE));
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_the_owner_reads_a_token_and_no_two_are_the_same() {
        let folder = tempfile::tempdir().unwrap();
        let path = make(folder.path()).unwrap();
        let first = read(&path).unwrap();
        assert_eq!(first.len(), 2 * BYTES);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        make(folder.path()).unwrap();
        assert_ne!(read(&path).unwrap(), first);
        remove(folder.path());
        assert!(read(&path).is_err());
    }
}
