//! Queries of git: has the code in a scope changed since a commit, or during a piece?

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use super::scope::Scope;
use crate::shell;

/// Digits of a recorded commit: enough to stay unique as the history grows.
const COMMIT_DIGITS: usize = 12;

/// Changed files that a message names.
const FILES_SHOWN: usize = 3;

fn git(root: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new("git");
    command.current_dir(root).arg("--no-optional-locks").args(arguments);
    command
}

/// The paths in a scope among those that a command lists with `-z`.
fn paths(root: &Path, arguments: &[&str], scope: &Scope) -> Result<Vec<String>, String> {
    let output = shell::output(&mut git(root, arguments))?;
    Ok(output.split_terminator('\0').filter(|it| scope.covers(it)).map(str::to_owned).collect())
}

/// The abbreviated hash of `HEAD`.
pub(super) fn head(root: &Path) -> Result<String, String> {
    let short = format!("--short={COMMIT_DIGITS}");
    Ok(shell::output(&mut git(root, &["rev-parse", &short, "HEAD"]))?.trim().to_owned())
}

/// The tracked files in a scope.
pub(super) fn tracked(root: &Path, scope: &Scope) -> Result<Vec<String>, String> {
    paths(root, &["ls-files", "-z"], scope)
}

/// Names the uncommitted changes in a scope, if there are any.
pub(super) fn uncommitted(root: &Path, scope: &Scope) -> Result<Option<String>, String> {
    let mut files = paths(root, &["diff", "--name-only", "--no-renames", "-z", "HEAD"], scope)?;
    files.extend(paths(root, &["ls-files", "--others", "--exclude-standard", "-z"], scope)?);
    Ok(name_some(&files).map(|files| format!("uncommitted changes in {files}")))
}

/// Says why a result from this commit does not describe `HEAD`; none if it does.
pub(super) fn outdated(root: &Path, commit: &str, scope: &Scope) -> Result<Option<String>, String> {
    // A commit that a rebase left behind is treated as in a new clone, which lacks it.
    let is_ancestor = git(root, &["merge-base", "--is-ancestor", commit, "HEAD"]).output();
    if !is_ancestor.map_err(|error| format!("cannot start git: {error}"))?.status.success() {
        return Ok(Some(format!(
            "commit {commit} is not in the history of HEAD: it was rebased, or this clone needs `git fetch --unshallow`"
        )));
    }
    let files = paths(root, &["diff", "--name-only", "--no-renames", "-z", commit, "HEAD"], scope)?;
    Ok(name_some(&files).map(|files| format!("{files} changed since {commit}")))
}

fn name_some(files: &[String]) -> Option<String> {
    match files.len() {
        0 => None,
        1..=FILES_SHOWN => Some(files.join(", ")),
        all => Some(format!("{} and {} more", files[..FILES_SHOWN].join(", "), all - FILES_SHOWN)),
    }
}

/// The state of a scope without uncommitted changes.
pub(super) struct Snapshot {
    commit: String,
    /// They reveal an edit or a checkout that was undone later.
    modified: BTreeMap<String, Option<SystemTime>>,
}

impl Snapshot {
    /// Fails if the scope has uncommitted changes.
    pub(super) fn take(root: &Path, scope: &Scope) -> Result<Self, String> {
        let snapshot = Self { commit: head(root)?, modified: modified(root, scope)? };
        match uncommitted(root, scope)? {
            Some(changes) => Err(format!("{changes}; commit them, or use --no-record")),
            None => Ok(snapshot),
        }
    }

    /// Fails if anything in the scope has changed since.
    pub(super) fn check(&self, root: &Path, scope: &Scope) -> shell::Outcome {
        let now = modified(root, scope)?;
        let touched = now.iter().filter(|(path, time)| self.modified.get(*path) != Some(*time));
        let touched: Vec<_> = touched.map(|(path, _)| path.clone()).collect();
        let change = uncommitted(root, scope)?
            .or(outdated(root, &self.commit, scope)?)
            .or(name_some(&touched).map(|files| format!("{files} was rewritten")));
        change.map_or(Ok(()), |change| Err(format!("the code changed during the run: {change}")))
    }
}

fn modified(root: &Path, scope: &Scope) -> Result<BTreeMap<String, Option<SystemTime>>, String> {
    // A deleted file has no time, and is an uncommitted change.
    let time = |path: &str| root.join(path).symlink_metadata().and_then(|it| it.modified()).ok();
    Ok(tracked(root, scope)?.into_iter().map(|path| (path.clone(), time(&path))).collect())
}
