//! The static analysis of a deployment. The gateway runs it while the partition deploys, so no command waits for it.

use std::collections::BTreeMap;

use skep_bpmn::analysis::Analysis;
use skep_protocol::ResourceRecord;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use crate::limits::{ANALYSES_MAX, ANALYSIS_WAIT_MAX, ANALYSIS_WARNINGS_BYTES_MAX};

static RUNNING: Semaphore = Semaphore::const_new(ANALYSES_MAX);

/// The analysis of the files of one deployment. Dropping it cancels one that has not started.
pub(super) struct RunningAnalysis(Option<JoinHandle<Option<Vec<String>>>>);

impl RunningAnalysis {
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
        match tokio::time::timeout(ANALYSIS_WAIT_MAX, task).await {
            Ok(Ok(Some(warnings))) => warnings,
            _ => {
                vec!["the analysis was cut short; run `skep lint` on these files".to_owned()]
            }
        }
    }
}

impl Drop for RunningAnalysis {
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
    let parse = |file: &ResourceRecord| skep_bpmn::parse(&skep_text::xml(&file.content).ok()?).ok();
    let parsed: Vec<_> = files.iter().filter_map(|file| Some((file, parse(file)?))).collect();
    let by_id: BTreeMap<&str, _> =
        parsed.iter().flat_map(|it| &it.1).map(|it| (&*it.id, it)).collect();
    let (mut analysis, mut warnings) = (Analysis::default(), Vec::new());
    let (mut bytes, mut omitted) = (0_usize, 0_usize);
    for (file, process) in
        parsed.iter().flat_map(|(file, all)| all.iter().map(move |it| (file, it)))
    {
        for warning in analysis.warnings(process, &|id| by_id.get(id).copied()) {
            let warning = format!("'{}': {}", file.name, warning.told());
            bytes += warning.len();
            if bytes <= ANALYSIS_WARNINGS_BYTES_MAX {
                warnings.push(warning);
            } else {
                omitted += 1;
            }
        }
    }
    if omitted > 0 {
        warnings.push(format!("and {omitted} more warnings; `skep lint` lists them all"));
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
