//! Reads evidence files for the soak.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use skep_check::check::{self, Calm, Violation, names};
use skep_check::evidence::{Evidence, Replica};
use skep_check::frames;
use skep_protocol::{Key, NO_KEY};
use skep_terminal::failure::Failure;

use super::replay::{PartitionReplay, State};

/// States of replicas, by partition.
pub type States = BTreeMap<u32, Vec<State>>;

/// Bytes read from a file at a time. Files are read in turns, because their entries overlap.
const CHUNK: u64 = 1024 * 1024;

/// Consecutive empty polls after which the brokers count as done writing: two seconds suffice even for a busy one.
const IDLE_POLLS_MAX: u32 = 100;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A cluster's evidence as read so far. Only state that is still open is retained.
pub struct Gathered {
    folder: PathBuf,
    /// The read offset in the file of each node and incarnation.
    read: BTreeMap<(u32, u32), u64>,
    evidence: Evidence,
    replays: BTreeMap<u32, PartitionReplay>,
}

/// A process instance that has not ended.
pub struct Unfinished {
    /// Its process id.
    pub process: String,
    /// Its key.
    pub key: Key,
    /// Its partition.
    pub partition: u32,
    /// How many jobs it waits for.
    pub jobs: usize,
}

impl Gathered {
    /// Starts at the beginning of the evidence in this folder.
    pub fn of(folder: &Path, partitions: u32) -> Self {
        Self {
            folder: folder.to_owned(),
            read: BTreeMap::new(),
            evidence: Evidence::of(partitions),
            replays: BTreeMap::new(),
        }
    }

    /// Reads new evidence, and compares these replica states with a replay of the log up to their positions.
    pub fn look(&mut self, states: &States) -> Result<Vec<Violation>, Failure> {
        let failed = |error| Failure::file("read", &self.folder, error);
        for entry in fs::read_dir(&self.folder).map_err(failed)? {
            let name = entry.map_err(failed)?.file_name();
            if let Some(incarnation) = name.to_str().and_then(frames::life_of) {
                self.read.entry(incarnation).or_insert(0);
            }
        }
        let mut differ = Vec::new();
        for (partition, states) in states {
            match self.replay_of(*partition) {
                Ok(follow) => follow.stop_at(states),
                Err(what) => differ.push(what),
            }
        }
        let mut idle_polls = IDLE_POLLS_MAX;
        loop {
            if self.read_more()? {
                differ.extend(self.follow());
                idle_polls = IDLE_POLLS_MAX;
            } else if idle_polls > 0 && self.replays.values().any(PartitionReplay::waits) {
                // Brokers write evidence asynchronously, after the commit.
                idle_polls -= 1;
                std::thread::sleep(POLL_INTERVAL);
            } else {
                break;
            }
        }
        differ.extend(self.replays.values_mut().filter_map(|follow| follow.end().err()));
        Ok(differ.into_iter().map(|what| Violation { checker: names::REPLICAS, what }).collect())
    }

    /// Reads a chunk of each file. Returns whether there was new data.
    fn read_more(&mut self) -> Result<bool, Failure> {
        let mut any = false;
        for ((node, incarnation), from) in &mut self.read {
            let path = frames::file(&self.folder, *node, *incarnation);
            let failed = |error| Failure::file("read", &path, error);
            let mut limit = CHUNK;
            let read = loop {
                let new = since(&path, *from, limit).map_err(failed)?;
                let is_all = (new.len() as u64) < limit;
                let read = frames::read(&Bytes::from(new), |partition, told| {
                    let replica = Replica { node: *node, life: *incarnation, partition };
                    self.evidence.recorded.tell(replica, told);
                });
                // One frame can be larger than what was read.
                if read > 0 || is_all {
                    break read;
                }
                limit *= 2;
            };
            *from += read;
            any |= read > 0;
        }
        Ok(any)
    }

    fn replay_of(&mut self, partition: u32) -> Result<&mut PartitionReplay, String> {
        use std::collections::btree_map::Entry;
        match self.replays.entry(partition) {
            Entry::Occupied(follow) => Ok(follow.into_mut()),
            Entry::Vacant(none) => {
                Ok(none.insert(PartitionReplay::new(partition, self.evidence.partitions)?))
            }
        }
    }

    /// Replays the new records and returns the mismatches.
    fn follow(&mut self) -> Vec<String> {
        let logs = self.evidence.recorded.logs.iter_mut();
        let new: Vec<_> = logs.map(|(partition, log)| (*partition, log.take())).collect();
        let followed = new.into_iter().map(|(partition, records)| {
            self.replay_of(partition).and_then(|follow| follow.apply(&records))
        });
        followed.filter_map(Result::err).collect()
    }

    /// Entries of all partitions.
    pub fn entries(&self) -> u64 {
        self.evidence.recorded.logs.values().map(|log| log.entries()).sum()
    }

    /// Records of all partitions.
    pub fn records(&self) -> u64 {
        self.evidence.recorded.logs.values().map(|log| log.count()).sum()
    }

    /// The invariant violations at the given time (epoch milliseconds) and recovery phase. `healed_ms` is when the last
    /// fault ended; `left` lists what should have finished by now.
    pub fn check(
        &mut self,
        calm: Calm,
        healed_ms: i64,
        now_ms: i64,
        left: Vec<String>,
    ) -> Vec<Violation> {
        let end = &mut self.evidence.end;
        (end.healing_from_ms, end.now_ms) = (healed_ms, now_ms);
        end.healed_after_ms = left.is_empty().then_some(0);
        end.left = left;
        check::of_records(&self.evidence, calm)
    }

    /// The unfinished root process instances.
    pub fn unfinished(&self) -> impl Iterator<Item = Unfinished> {
        self.evidence.recorded.logs.iter().flat_map(|(partition, log)| {
            let history = &log.reader.history;
            let roots = history.elements.iter().filter(|(_, element)| {
                element.record.flow_scope_key == NO_KEY
                    && element.record.parent_element_instance_key == NO_KEY
            });
            let mut jobs: BTreeMap<Key, usize> = BTreeMap::new();
            for job in history.jobs.values() {
                if let Some(element) = history.elements.get(&job.element) {
                    *jobs.entry(element.record.process_instance_key).or_default() += 1;
                }
            }
            roots.map(move |(key, element)| Unfinished {
                process: element.record.bpmn_process_id.clone(),
                key: *key,
                partition: *partition,
                jobs: jobs.get(key).copied().unwrap_or_default(),
            })
        })
    }
}

/// Reads a bounded chunk of a file from an offset.
fn since(path: &Path, from: u64, limit: u64) -> std::io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(from))?;
    let mut bytes = Vec::new();
    file.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}
