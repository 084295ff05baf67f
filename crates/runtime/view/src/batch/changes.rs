//! A change feed for the console: the keys of the process instances and definitions that changed recently.
//!
//! Changes are tracked only while a client polls for them. A client that paused for too long, or switched replicas, is told
//! that anything may have changed.

use std::collections::{BTreeSet, VecDeque};

use parking_lot::Mutex;
use rusqlite::{Connection, OptionalExtension};
use skep_protocol::{JobBatchIntent, Key, NO_KEY, Payload};
use tokio::time::Instant;

use crate::error::ViewError;
use crate::limits::{CHANGES_KEPT_FOR, KEYS_CHANGED_MAX};
use crate::request::Changed;

/// The recent changes of one partition.
#[derive(Debug, Default)]
pub(crate) struct Changes(Mutex<Recent>);

#[derive(Debug, Default)]
struct Recent {
    /// The time of the last poll.
    polled: Option<Instant>,
    /// The changes of each write, with the position that it reached.
    writes: VecDeque<(u64, Touched)>,
    /// `writes` is complete for the log after this position.
    begin: u64,
    keys: usize,
}

/// The keys that some records affect.
#[derive(Clone, Debug, Default)]
pub(crate) struct Touched {
    instances: BTreeSet<Key>,
    definitions: BTreeSet<Key>,
    /// Activated jobs. Their records name neither instance nor definition.
    jobs: BTreeSet<Key>,
    /// There were too many keys to track.
    is_much: bool,
}

impl Touched {
    /// Adds the keys that an event affects.
    pub(crate) fn note(&mut self, payload: &Payload) {
        if self.is_much {
            return;
        }
        match payload {
            Payload::ProcessInstance(_, it) => {
                self.add(it.process_instance_key, it.process_definition_key);
                self.add(it.parent_process_instance_key, NO_KEY);
            }
            Payload::Incident(_, it) => {
                self.add(it.process_instance_key, it.process_definition_key);
                // The calling instances show the incident too.
                for call in it.path.iter().flat_map(|path| &path.calls) {
                    let instance = call.element_instance_keys.first().copied().unwrap_or(NO_KEY);
                    self.add(instance, call.process_definition_key);
                }
                self.add(it.root_process_instance_key, NO_KEY);
            }
            Payload::Variable(_, it) => {
                self.add(it.process_instance_key, it.process_definition_key)
            }
            Payload::Job(_, it) => self.add(it.process_instance_key, it.process_definition_key),
            Payload::JobBatch(JobBatchIntent::Activated, it) => self.jobs.extend(&it.job_keys),
            Payload::UserTask(_, it) => {
                self.add(it.process_instance_key, it.process_definition_key)
            }
            Payload::ProcessMessageSubscription(_, it) => {
                self.add(it.process_instance_key, it.process_definition_key)
            }
            Payload::DecisionEvaluation(_, it) => {
                if let Some(caller) = &it.caller {
                    self.add(caller.process_instance_key, caller.process_definition_key);
                }
            }
            Payload::AgentInstance(_, it) => self.add(it.process_instance_key, NO_KEY),
            Payload::ProcessInstanceBusinessId(_, it) => self.add(it.process_instance_key, NO_KEY),
            Payload::Process(_, it) => self.add(NO_KEY, it.process_definition_key),
            Payload::HistoryDeletion(_, it) if it.is_of_definition() => {
                self.add(NO_KEY, it.resource_key)
            }
            _ => {}
        }
        self.is_much = self.len() > KEYS_CHANGED_MAX;
    }

    fn add(&mut self, instance: Key, definition: Key) {
        if instance != NO_KEY {
            self.instances.insert(instance);
        }
        if definition != NO_KEY {
            self.definitions.insert(definition);
        }
    }

    fn len(&self) -> usize {
        self.instances.len() + self.definitions.len() + self.jobs.len()
    }
}

impl Changes {
    /// No changes are known up to this position.
    pub(crate) fn after(position: u64) -> Self {
        Self(Mutex::new(Recent { begin: position, ..Recent::default() }))
    }

    /// Whether a client has polled recently.
    pub(crate) fn is_polled(&self) -> bool {
        self.0.lock().polled.is_some_and(|polled| polled.elapsed() < CHANGES_KEPT_FOR)
    }

    /// Records a write up to a position. If its changes were not tracked, all earlier ones are discarded.
    pub(crate) fn written(&self, position: u64, touched: Option<Touched>) {
        let mut recent = self.0.lock();
        let Some(touched) = touched else {
            *recent = Recent { polled: recent.polled, begin: position, ..Recent::default() };
            return;
        };
        recent.keys += touched.len();
        recent.writes.push_back((position, touched));
        while recent.keys > KEYS_CHANGED_MAX {
            let Some((position, oldest)) = recent.writes.pop_front() else { break };
            recent.keys -= oldest.len();
            recent.begin = position;
        }
    }

    /// The changes after a position. A first poll, with position 0, gets no keys.
    pub(crate) fn since(
        &self,
        position: u64,
        connection: &Connection,
    ) -> Result<Changed, ViewError> {
        let (touched, is_known) = {
            let mut recent = self.0.lock();
            recent.polled = Some(Instant::now());
            let new = recent.writes.iter().filter(|(end, _)| *end > position);
            let new: Vec<Touched> = new.map(|(_, touched)| touched.clone()).collect();
            (new, position >= recent.begin)
        };
        if position == 0 {
            return Ok(Changed { is_much: !touched.is_empty(), ..Changed::default() });
        }
        let mut all = Touched { is_much: !is_known, ..Touched::default() };
        for touched in touched {
            all.is_much |= touched.is_much;
            all.instances.extend(touched.instances);
            all.definitions.extend(touched.definitions);
            all.jobs.extend(touched.jobs);
        }
        if all.is_much || all.len() > KEYS_CHANGED_MAX {
            return Ok(Changed { is_much: true, ..Changed::default() });
        }
        let mut of_job =
            connection.prepare_cached("SELECT instance, definition FROM all_job WHERE key = ?")?;
        for job in std::mem::take(&mut all.jobs) {
            let found = of_job.query_row([job], |row| Ok((row.get(0)?, row.get(1)?))).optional()?;
            if let Some((Some(instance), Some(definition))) = found {
                all.add(instance, definition);
            }
        }
        Ok(Changed {
            instances: all.instances.into_iter().collect(),
            definitions: all.definitions.into_iter().collect(),
            is_much: false,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn touched(keys: impl IntoIterator<Item = Key>) -> Option<Touched> {
        Some(Touched { instances: keys.into_iter().collect(), ..Touched::default() })
    }

    fn since(changes: &Changes, position: u64) -> (Vec<Key>, bool) {
        let connection = Connection::open_in_memory().unwrap();
        connection.execute("CREATE TABLE all_job (key, instance, definition)", []).unwrap();
        let changed = changes.since(position, &connection).unwrap();
        (changed.instances, changed.is_much)
    }

    #[tokio::test(start_paused = true)]
    async fn they_are_noted_while_somebody_asks() {
        let changes = Changes::after(3);
        assert!(!changes.is_polled());
        assert_eq!(since(&changes, 2), (vec![], true), "it was written before this process began");
        changes.written(5, None);
        assert_eq!(since(&changes, 0), (vec![], false));
        assert!(changes.is_polled());
        changes.written(7, touched([1]));
        changes.written(9, touched([1, 2]));
        assert_eq!(since(&changes, 5), (vec![1, 2], false));
        assert_eq!(since(&changes, 9), (vec![], false));
        assert_eq!(since(&changes, 4), (vec![], true), "before it began");
        tokio::time::advance(CHANGES_KEPT_FOR).await;
        assert!(!changes.is_polled());
        changes.written(11, None);
        assert_eq!(since(&changes, 9), (vec![], true), "nobody noted what came then");
    }

    #[tokio::test(start_paused = true)]
    async fn what_is_more_than_anybody_looks_at_is_much() {
        let changes = Changes::default();
        let most = KEYS_CHANGED_MAX as u64;
        changes.written(5, touched(1..=most));
        assert_eq!(since(&changes, 4).0.len(), KEYS_CHANGED_MAX);
        changes.written(6, touched([1]));
        assert_eq!(since(&changes, 4), (vec![], true));
        assert_eq!(since(&changes, 5), (vec![1], false));
    }
}
