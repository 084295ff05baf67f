//! Records that were committed before: followers and restarts apply them and never decide.

use std::panic::{AssertUnwindSafe, catch_unwind};

use skep_protocol::{Payload, PurgeIntent, Record, RecordType};

use super::{Engine, panic_message};
use crate::apply;
use crate::definitions::Definitions;

/// A record cannot be applied: this replica must stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplayError(pub String);

impl std::fmt::Display for ReplayError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ReplayError {}

impl Engine {
    /// Applies records that were committed before: the events change state, the rest is skipped.
    ///
    /// # Errors
    /// When a record contradicts the state, which is then as it was before all of these records; the replica
    /// must stop.
    pub fn replay(&mut self, records: &[Record]) -> Result<(), ReplayError> {
        #[cfg(feature = "mutation")]
        crate::mutation::set_replaying(true);
        let mut current = None;
        let replayed = catch_unwind(AssertUnwindSafe(|| self.replay_all(records, &mut current)));
        #[cfg(feature = "mutation")]
        crate::mutation::set_replaying(false);
        let replayed = match (self.state.take_failure(), replayed) {
            // A row that could not be read looks as if it were missing.
            (Some(failure), _) => Err(ReplayError(failure.to_string())),
            (None, Ok(replayed)) => replayed,
            (None, Err(panic)) => Err(unfit(current, &panic_message(panic.as_ref()))),
        };
        if replayed.is_ok() {
            self.state.commit();
        } else {
            self.state.rollback();
        }
        replayed
    }

    /// `current` is the record that is being applied.
    fn replay_all<'a>(
        &mut self,
        records: &'a [Record],
        current: &mut Option<&'a Record>,
    ) -> Result<(), ReplayError> {
        for record in records {
            *current = Some(record);
            let last = self.state.meta.last_position;
            if record.position <= self.stored_position && record.position <= last {
                continue;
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
            apply::apply(&mut self.state, self.settings.partition_id, record);
        }
        Ok(())
    }

    fn forget_parsed(&mut self, payload: &Payload) {
        match payload {
            Payload::Process(_, process) => self.definitions.forget(process.process_definition_key),
            Payload::DecisionRequirements(_, graph) => {
                self.definitions.graphs.forget(graph.decision_requirements_key);
            }
            Payload::Purge(PurgeIntent::Purged, _) => self.definitions = Definitions::default(),
            _ => {}
        }
    }
}

/// A committed record that cannot be applied.
fn unfit(record: Option<&Record>, message: &str) -> ReplayError {
    let record = record.map_or_else(String::new, |record| {
        let (value_type, intent) =
            (record.payload.value_type().name(), record.payload.intent_name());
        format!("record {} ({value_type} {intent} of key {}) ", record.position, record.key)
    });
    ReplayError(format!(
        "{record}is inconsistent with the state: {message}; stop this replica and rebuild it from another one or \
         a backup, and report this to the developers of Skep"
    ))
}
