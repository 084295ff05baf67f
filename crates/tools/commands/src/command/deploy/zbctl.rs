//! zbctl's form of the command, `deploy resource FILE...`.

use std::path::{Path, PathBuf};

use crate::failure::Failure;
use crate::output::note;

const KEYWORD: &str = "resource";

/// Drops a leading `resource`, unless it names a file or folder to deploy.
pub(super) fn without_keyword(mut paths: Vec<PathBuf>) -> Result<Vec<PathBuf>, Failure> {
    // Compared as text: `resource/` and `./resource` are always paths.
    let Some((_, rest)) = paths.split_first().filter(|(first, _)| first.as_os_str() == KEYWORD)
    else {
        return Ok(paths);
    };
    let is_named_again = rest
        .iter()
        .any(|path| path.strip_prefix(".").unwrap_or(path.as_path()).starts_with(KEYWORD));
    if Path::new(KEYWORD).exists() && !is_named_again {
        if !rest.is_empty() {
            note!("note: ./{KEYWORD} exists and is deployed too; omit the word to leave it out");
        }
        return Ok(paths);
    }
    if rest.is_empty() {
        return Err(Failure::Usage(
            "name the files to deploy, as in `skep deploy resource order.bpmn`".to_owned(),
        ));
    }
    paths.remove(0);
    Ok(paths)
}
