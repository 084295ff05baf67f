//! Deadlock warnings of a deployment. The gateway searches while the partition deploys, so no command waits for it.

use skep_bpmn::deadlock::DeadlockCheck;
use skep_protocol::ResourceRecord;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use crate::limits::{DEADLOCK_SEARCHES_MAX, DEADLOCK_WAIT_MAX, DEADLOCK_WARNINGS_BYTES_MAX};

static RUNNING: Semaphore = Semaphore::const_new(DEADLOCK_SEARCHES_MAX);

/// The search in the files of one deployment. Dropping it cancels a search that has not started.
pub(super) struct DeadlockSearch(Option<JoinHandle<Option<Vec<String>>>>);

impl DeadlockSearch {
    pub(super) fn start(resources: &[ResourceRecord]) -> Self {
        let files: Vec<ResourceRecord> =
            resources.iter().filter(|it| is_bpmn(it)).cloned().collect();
        // A thread would make a simulation nondeterministic.
        if files.is_empty() || skep_env::simulation::is_active() {
            return Self(None);
        }
        Self(Some(tokio::spawn(async move {
            // The thread holds the permit: a cancelled request does not stop it.
            let permit = RUNNING.acquire().await.ok()?;
            tokio::task::spawn_blocking(move || (search(&files), permit).0).await.ok()
        })))
    }

    /// Never fails: the files are deployed by now.
    pub(super) async fn warnings(mut self) -> Vec<String> {
        let Some(task) = &mut self.0 else { return Vec::new() };
        match tokio::time::timeout(DEADLOCK_WAIT_MAX, task).await {
            Ok(Ok(Some(warnings))) => warnings,
            _ => {
                vec!["the deadlock search was cut short; run `skep lint` on these files".to_owned()]
            }
        }
    }
}

impl Drop for DeadlockSearch {
    fn drop(&mut self) {
        if let Some(task) = &self.0 {
            task.abort();
        }
    }
}

fn is_bpmn(file: &ResourceRecord) -> bool {
    let name = file.name.to_ascii_lowercase();
    name.ends_with(".bpmn") || name.ends_with(".xml")
}

/// The warnings in the format of the engine's. An invalid file has none, because the engine rejects it.
fn search(files: &[ResourceRecord]) -> Vec<String> {
    let (mut check, mut warnings) = (DeadlockCheck::default(), Vec::new());
    let (mut bytes, mut omitted) = (0_usize, 0_usize);
    for file in files {
        let Ok(text) = skep_text::xml(&file.content) else { continue };
        // Most files have no join, and need no second parse.
        if !text.contains("parallelGateway") && !text.contains("inclusiveGateway") {
            continue;
        }
        for process in skep_bpmn::parse(&text).unwrap_or_default() {
            for warning in check.warnings(&process) {
                let warning = format!("'{}': {}", file.name, warning.told());
                bytes += warning.len();
                if bytes <= DEADLOCK_WARNINGS_BYTES_MAX {
                    warnings.push(warning);
                } else {
                    omitted += 1;
                }
            }
        }
    }
    if omitted > 0 {
        warnings.push(format!("and {omitted} more deadlock warnings; `skep lint` lists them all"));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::models::DEADLOCK;

    fn file(content: Vec<u8>) -> ResourceRecord {
        ResourceRecord { name: "p.bpmn".to_owned(), content: content.into() }
    }

    #[test]
    fn utf_16_is_searched_and_invalid_files_are_skipped() {
        let utf_16 =
            format!("\u{feff}{DEADLOCK}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let warnings = search(&[file(b"<parallelGateway".to_vec()), file(utf_16)]);
        assert!(matches!(&warnings[..], [it] if it.contains("element `merge`")), "{warnings:?}");
    }

    #[test]
    fn warnings_beyond_the_limit_are_counted() {
        let warnings = search(&vec![file(DEADLOCK.into()); 300]);
        let (last, shown) = warnings.split_last().unwrap();
        assert!(last.starts_with(&format!("and {} more", 300 - shown.len())), "{last}");
    }
}
