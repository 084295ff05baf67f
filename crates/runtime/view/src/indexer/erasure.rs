//! Removes what outlives deleted instances, in steps of the maintenance (ADR 75). Unused names of variables go all the time,
//! slowly. An erasure finishes that at once, and continues with the terms and the WAL.

use crate::aggregate::states::has_migrations;
use crate::batch::Batch;
use crate::database::Database;
use crate::error::{ErasureError, ViewError};
use crate::limits::{NAMES_CHECKED, VARIABLES_SCANNED, WAL_ERASURE_ATTEMPTS};
use crate::partition::ErasureReply;
use crate::retention::census::{Census, CensusStep};
use crate::retention::erasure::{ErasureState, note_erased};
use crate::term::erase::{Eraser, KeySet};

/// The progress of one partition.
#[derive(Default)]
pub(super) struct Erasure {
    census: Option<Census>,
    /// The sweeps before the last census began.
    sweeps: u64,
    /// No instance was migrated since then. After a start that is unknown, so any stored migration begins a census.
    covers_migrations: bool,
    request: Option<(ErasureReply, Stage)>,
}

enum Stage {
    /// It waits until retention has removed all that is due.
    Rows,
    Names,
    Terms(Eraser),
    /// With the attempts that are left.
    Wal(u32),
}

impl Erasure {
    pub(super) fn begin(&mut self, reply: ErasureReply) {
        self.request = Some((reply, Stage::Rows));
    }

    /// Whether only the WAL is left to erase.
    pub(super) fn awaits_wal(&self) -> bool {
        matches!(self.request, Some((_, Stage::Wal(_))))
    }

    /// Accounts for a written batch.
    pub(super) fn written(&mut self, batch: &Batch) {
        self.census.iter_mut().for_each(|it| it.written(batch));
        self.covers_migrations &= batch.migrated_definitions.is_empty();
    }

    /// Runs one step. True when the next should follow soon.
    pub(super) fn step(
        &mut self,
        database: &Database,
        is_removing: bool,
    ) -> Result<bool, ViewError> {
        let result = match self.request.take() {
            Some((reply, stage)) => self.erase(database, reply, stage, is_removing),
            None => self.drop_unused_names(database),
        };
        // A transaction may have failed after the census has moved on.
        result.inspect_err(|_| *self = Self::default())
    }

    fn drop_unused_names(&mut self, database: &Database) -> Result<bool, ViewError> {
        let step = database.transact(|it| {
            if self.census.is_none()
                && let Some(state) = ErasureState::load(it)?
                && (state.sweeps > state.erased.max(self.sweeps)
                    || !self.covers_migrations && has_migrations(it)?)
            {
                self.covers_migrations = true;
                (self.census, self.sweeps) = (Some(Census::begin(it, None)?), state.sweeps);
            }
            self.census.as_mut().map(|census| census.step(it, NAMES_CHECKED)).transpose()
        })?;
        if step == Some(CensusStep::Finished) {
            self.census = None;
        }
        Ok(step == Some(CensusStep::Deleted))
    }

    fn erase(
        &mut self,
        database: &Database,
        reply: ErasureReply,
        stage: Stage,
        is_removing: bool,
    ) -> Result<bool, ViewError> {
        let next = match stage {
            Stage::Rows if is_removing => Stage::Rows,
            Stage::Rows => database.transact(|it| {
                let Some(state) = ErasureState::load(it)?.filter(|it| it.sweeps > it.erased) else {
                    return Ok(Stage::Wal(WAL_ERASURE_ATTEMPTS));
                };
                self.census = Some(Census::begin(it, Some(KeySet::default()))?);
                self.sweeps = state.sweeps;
                Ok(Stage::Names)
            })?,
            Stage::Names => {
                let Some(census) = &mut self.census else { return Ok(false) };
                if database.transact(|it| census.step(it, VARIABLES_SCANNED))?
                    != CensusStep::Finished
                {
                    Stage::Names
                } else {
                    let keys = census.take_keys();
                    self.census = None;
                    Stage::Terms(Eraser::new(keys))
                }
            }
            Stage::Terms(mut eraser) => database.transact(|it| {
                if eraser.step(it)? {
                    return Ok(Stage::Terms(eraser));
                }
                note_erased(it, self.sweeps).map(|()| Stage::Wal(WAL_ERASURE_ATTEMPTS))
            })?,
            Stage::Wal(attempts) => match (database.erase_wal()?, attempts) {
                (false, 1..) => Stage::Wal(attempts - 1),
                (is_erased, _) => {
                    drop(reply.send(if is_erased { Ok(()) } else { Err(ErasureError::WalInUse) }));
                    return Ok(false);
                }
            },
        };
        self.request = Some((reply, next));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};
    use skep_protocol::Key;
    use tokio::sync::oneshot;

    use super::*;
    use crate::batch::Watermark;
    use crate::batch::variables::Identity;
    use crate::entity::ProcessInstance;
    use crate::retention::erasure::{references, set_erases_documents};
    use crate::term::{term, variables_with};

    /// Instances with a variable of a name of their own, and one with a common name.
    fn write(database: &Database, erasure: &mut Erasure, added: &[Key], deleted: &[Key]) {
        let mut batch = Batch { deleted: deleted.iter().copied().collect(), ..Batch::default() };
        for &key in added {
            *batch.process_instances.row(key) =
                ProcessInstance { started: Some(1), definition: Some(7), ..Default::default() };
            for (offset, name) in [(1, format!("of {key}")), (2, "common".to_owned())] {
                let identity =
                    Identity { key: key + offset, instance: key, scope: key, is_update: false };
                batch.variables.add(identity, &name, |text| text.push_str(&key.to_string()));
                batch.counters.variable_names(7).add(name.as_bytes());
            }
        }
        write_batch(database, erasure, &batch);
    }

    /// Whether an instance's own name, and the term of its other variable, are stored.
    fn traces(database: &Database, key: Key) -> (bool, bool) {
        let sums = format!("[{}]", term("common", &key.to_string()).unwrap());
        let traces = database.transact(|it| {
            let mut name = it.prepare_cached("SELECT 1 FROM variable_name WHERE name = ?")?;
            let mut term = it.prepare_cached(&variables_with("?1", false))?;
            Ok((name.exists([format!("of {key}")])?, term.exists([sums])?))
        });
        traces.unwrap()
    }

    #[test]
    fn exactly_the_names_and_terms_of_deleted_instances_go_while_others_are_written() {
        for seed in 0..5 {
            let (mut random, database) = (SmallRng::seed_from_u64(seed), Database::packing());
            let (mut erasure, mut keys) = (Erasure::default(), (1..).map(|it| 3 * it));
            let mut live = BTreeSet::new();
            for round in 0..4 {
                for _ in 0..random.random_range(1..20) {
                    let added = Vec::from_iter(keys.by_ref().take(random.random_range(1..30)));
                    write(&database, &mut erasure, &added, &[]);
                    erasure.step(&database, false).unwrap();
                    live.extend(added);
                }
                let newest = live.pop_last();
                let deleted = live.extract_if(.., |_| random.random_ratio(round, 6));
                let deleted = Vec::from_iter(deleted.chain(newest));
                write(&database, &mut erasure, &[], &deleted);
                let (reply, mut result) = oneshot::channel();
                erasure.begin(reply);
                while erasure.step(&database, false).unwrap() {
                    let added = Vec::from_iter(keys.by_ref().take(random.random_range(0..3)));
                    write(&database, &mut erasure, &added, &[]);
                    live.extend(added);
                }
                result.try_recv().unwrap().unwrap();
                assert!(
                    deleted.iter().all(|it| traces(&database, *it) == (false, false)),
                    "seed {seed}"
                );
                assert!(
                    live.iter().all(|it| traces(&database, *it) == (true, true)),
                    "seed {seed}"
                );
            }
        }
    }

    #[test]
    fn an_instance_that_goes_before_the_backfill_reaches_it_leaves_its_references() {
        let reference = r#"{"camunda.document.type":"camunda","documentId":"d","contentHash":"h"}"#;
        let last = 3 * VARIABLES_SCANNED as Key + 3;
        let written = Watermark { next_entry: 1, position: 1, is_seeding: false };
        let deletion = Batch { deleted: [last].into_iter().collect(), ..Batch::default() };
        for removal in [deletion, Batch { is_purge: true, ..Batch::default() }] {
            let (database, mut batch) = (Database::in_memory().unwrap(), Batch::default());
            for key in (3..=last).step_by(3) {
                batch.process_instances.row(key).started = Some(1);
                let identity =
                    Identity { key: key + 1, instance: key, scope: key, is_update: false };
                let value = if key == last { reference } else { "1" };
                batch.variables.add(identity, "file", |text| text.push_str(value));
            }
            database.write(&batch, written).unwrap();
            database.start_packing().unwrap();
            database.transact(|it| set_erases_documents(it, true)).unwrap();
            let any = "SELECT 1 FROM document_reference";
            assert!(!database.transact(|it| it.prepare(any)?.exists([])).unwrap());
            database.write(&removal, written).unwrap();
            assert_eq!(database.transact(|it| references(it, &[last])).unwrap().len(), 1);
        }
    }

    fn write_batch(database: &Database, erasure: &mut Erasure, batch: &Batch) {
        erasure.written(batch);
        database.write(batch, Watermark { next_entry: 1, position: 1, is_seeding: false }).unwrap();
    }

    fn migration(instance: Key, from: Key, to: Key) -> Batch {
        let mut batch = Batch { migrated_definitions: [from, to].into(), ..Batch::default() };
        batch.process_instances.row(instance).definition = Some(to);
        batch
    }

    /// The names with their definitions, once the maintenance has nothing left to do.
    fn settled_names(database: &Database, erasure: &mut Erasure) -> String {
        for _ in 0..10 {
            erasure.step(database, false).unwrap();
        }
        assert!(erasure.census.is_none());
        let names = "SELECT group_concat(definition || ' ' || name) FROM variable_name";
        database.transact(|it| it.query_row(names, [], |row| row.get(0))).unwrap()
    }

    #[test]
    fn a_definition_lists_only_the_names_of_its_own_instances() {
        let (database, mut erasure) = (Database::packing(), Erasure::default());
        write(&database, &mut erasure, &[3, 6], &[]);
        write_batch(&database, &mut erasure, &migration(6, 7, 8));
        assert_eq!(settled_names(&database, &mut erasure), "7 common,7 of 3,8 common,8 of 6");
        write_batch(&database, &mut erasure, &migration(6, 8, 9));
        assert_eq!(settled_names(&database, &mut erasure), "7 common,7 of 3,9 common,9 of 6");
        write(&database, &mut erasure, &[], &[3]);
        assert_eq!(settled_names(&database, &mut erasure), "9 common,9 of 6");
    }

    #[test]
    fn names_follow_a_migration_across_a_restart() {
        for steps_before in 0..3 {
            let (database, mut erasure) = (Database::packing(), Erasure::default());
            write(&database, &mut erasure, &[3, 6], &[]);
            write_batch(&database, &mut erasure, &migration(6, 7, 8));
            for _ in 0..steps_before {
                erasure.step(&database, false).unwrap();
            }
            let names = settled_names(&database, &mut Erasure::default());
            assert_eq!(names, "7 common,7 of 3,8 common,8 of 6", "after {steps_before} steps");
        }
    }

    #[test]
    fn a_variable_of_an_unknown_definition_keeps_its_name() {
        let (database, mut erasure) = (Database::packing(), Erasure::default());
        write(&database, &mut erasure, &[3, 6], &[]);
        let forget = "UPDATE process_instance SET definition = NULL WHERE key = 6";
        database.transact(|it| it.execute(forget, [])).unwrap();
        write(&database, &mut erasure, &[], &[3]);
        assert_eq!(settled_names(&database, &mut erasure), "7 common,7 of 6");
    }

    #[test]
    fn unused_names_go_without_an_erasure() {
        let (database, mut erasure) = (Database::packing(), Erasure::default());
        let keys = Vec::from_iter((1..=20).map(|it| 3 * it));
        write(&database, &mut erasure, &keys, &[]);
        write(&database, &mut erasure, &[], &keys[1..]);
        for _ in 0..10 {
            erasure.step(&database, false).unwrap();
        }
        let names = "SELECT group_concat(name) FROM variable_name";
        let names: String =
            database.transact(|it| it.query_row(names, [], |row| row.get(0))).unwrap();
        assert_eq!(names, "common,of 3");
        assert!(erasure.census.is_none(), "no round begins without a deletion");
    }
}
