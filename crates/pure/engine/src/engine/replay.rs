//! Replay: followers and restarting nodes apply committed records without processing commands.

use std::borrow::Borrow;
use std::panic::{AssertUnwindSafe, catch_unwind};

use skep_protocol::{Key, Payload, PurgeIntent, Record, RecordType, ValueType};

use super::{Engine, panic_message};
use crate::apply::Batcher;

/// A record cannot be applied: this replica must stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplayError(pub String);

impl std::fmt::Display for ReplayError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ReplayError {}

/// Applies one committed record.
pub type Replayer<'a> = dyn FnMut(&Record) -> Result<(), ReplayError> + 'a;

impl Engine {
    /// Applies records that were committed before: the events change state, the rest is skipped.
    ///
    /// # Errors
    /// When a record contradicts the state, which is then as it was before all of these records; the replica
    /// must stop.
    pub fn replay(
        &mut self,
        records: impl IntoIterator<Item: Borrow<Record>>,
    ) -> Result<(), ReplayError> {
        self.replay_with(|apply| {
            records.into_iter().try_for_each(|record| {
                let record: &Record = record.borrow();
                apply(record)
            })
        })
    }

    /// [`Engine::replay`] for records that are only borrowed in turn. `visit` must return the first error of the function
    /// that it is given. No applier reads the `path` of an element.
    ///
    /// # Errors
    /// As [`Engine::replay`].
    pub fn replay_with(
        &mut self,
        visit: impl FnOnce(&mut Replayer<'_>) -> Result<(), ReplayError>,
    ) -> Result<(), ReplayError> {
        #[cfg(feature = "mutation")]
        crate::mutation::set_replaying(true);
        self.next_due = None;
        let mut current = None;
        let replayed = catch_unwind(AssertUnwindSafe(|| {
            let mut batcher = Batcher::default();
            let replayed = visit(&mut |record: &Record| {
                current = Some(Label::of(record));
                self.replay_one(record, &mut batcher)
            });
            batcher.flush(&mut self.partition.state);
            replayed
        }));
        #[cfg(feature = "mutation")]
        crate::mutation::set_replaying(false);
        let replayed = match (self.partition.state.take_failure(), replayed) {
            // A row that could not be read looks as if it were missing.
            (Some(failure), _) => Err(ReplayError(failure.to_string())),
            (None, Ok(replayed)) => replayed,
            (None, Err(panic)) => Err(unfit(current, &panic_message(panic.as_ref()))),
        };
        if replayed.is_ok() {
            self.partition.state.commit();
        } else {
            self.partition.state.rollback();
        }
        replayed
    }

    fn replay_one(&mut self, record: &Record, batcher: &mut Batcher) -> Result<(), ReplayError> {
        let last = self.partition.state.meta.last_position;
        if record.position <= self.stored_position && record.position <= last {
            return Ok(());
        }
        if record.position != last + 1 {
            return Err(ReplayError(format!(
                "the log continues at position {}, but the state is at {last}: the log has a gap or does not \
                 belong to this state; stop this replica and rebuild it from another one or a backup",
                record.position
            )));
        }
        if record.record_type == RecordType::Event {
            self.forget_parsed(&record.payload);
        }
        batcher.apply(&mut self.partition.state, self.partition.settings.partition_id, record);
        Ok(())
    }

    fn forget_parsed(&mut self, payload: &Payload) {
        match payload {
            Payload::Process(_, process) => {
                self.partition.definitions.forget(process.process_definition_key)
            }
            Payload::DecisionRequirements(_, graph) => {
                self.partition.definitions.graphs.forget(graph.decision_requirements_key);
            }
            Payload::Purge(PurgeIntent::Purged, _) => self.partition.definitions.clear(),
            _ => {}
        }
    }
}

/// Names a record in an error.
struct Label {
    position: u64,
    value_type: ValueType,
    intent: &'static str,
    key: Key,
}

impl Label {
    fn of(record: &Record) -> Self {
        let Record { position, key, ref payload, .. } = *record;
        Self { position, value_type: payload.value_type(), intent: payload.intent_name(), key }
    }
}

/// A committed record that cannot be applied.
fn unfit(record: Option<Label>, message: &str) -> ReplayError {
    let record = record.map_or_else(String::new, |Label { position, value_type, intent, key }| {
        format!("record {position} ({} {intent} of key {key}) ", value_type.name())
    });
    ReplayError(format!(
        "{record}is inconsistent with the state: {message}; stop this replica and rebuild it from another one or \
         a backup, and report this to the developers of Skep"
    ))
}
