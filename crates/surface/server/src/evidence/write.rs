//! The broker's side.

use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use skep_feed::{Feed, News, Reader, Reading, RunsOn};

use super::{ENTRY, HEAD, REPLACED, file};
use skep_terminal::failure::Failure;

/// Writes what a broker commits in this life of it. Clones write into the same file.
#[derive(Clone, Debug)]
pub(crate) struct Writer(Arc<Written>);

#[derive(Debug)]
struct Written {
    file: parking_lot::Mutex<File>,
    has_failed: AtomicBool,
}

impl Writer {
    /// Begins a file that no earlier life has.
    pub(crate) fn begin(folder: &Path, node: u32) -> Result<Self, Failure> {
        fs::create_dir_all(folder).map_err(|error| Failure::file("create", folder, error))?;
        let mut life = 0;
        loop {
            let path = file(folder, node, life);
            match File::create_new(&path) {
                Ok(file) => {
                    let (file, has_failed) = (parking_lot::Mutex::new(file), false.into());
                    return Ok(Self(Arc::new(Written { file, has_failed })));
                }
                Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => life += 1,
                Err(error) => return Err(Failure::file("create", &path, error)),
            }
        }
    }

    pub(super) fn write(&self, kind: u8, partition: u32, (term, index): (u64, u64), batch: &[u8]) {
        if self.0.has_failed.load(Ordering::Relaxed) {
            return;
        }
        let Ok(length) = u32::try_from(HEAD + batch.len()) else { return };
        let mut frame = Vec::with_capacity(4 + HEAD + batch.len());
        frame.extend_from_slice(&length.to_le_bytes());
        frame.push(kind);
        frame.extend_from_slice(&partition.to_le_bytes());
        frame.extend_from_slice(&term.to_le_bytes());
        frame.extend_from_slice(&index.to_le_bytes());
        frame.extend_from_slice(batch);
        if let Err(error) = self.0.file.lock().write_all(&frame) {
            // This life tells no more: a gap would look like a fault of the cluster.
            self.0.has_failed.store(true, Ordering::Relaxed);
            tracing::error!(%error, "cannot write evidence; recording has stopped");
        }
    }
}

impl Reader for Writer {
    fn name(&self) -> &str {
        "evidence"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Replicas
    }

    fn read(&self, mut feed: Box<dyn Feed>) -> Reading {
        let writer = self.clone();
        Box::pin(async move {
            let partition = feed.partition();
            let mut place = feed.acknowledged();
            while let Some(news) = feed.next(place).await {
                match news {
                    News::Entries(entries) => {
                        for entry in entries {
                            writer.write(ENTRY, partition, (entry.term, entry.index), &entry.batch);
                            place = entry.end();
                        }
                    }
                    News::Gap(end) => {
                        let last = end.next.saturating_sub(1);
                        writer.write(REPLACED, partition, (0, last), &[]);
                        place = end;
                    }
                }
                feed.acknowledge(place);
            }
        })
    }
}
