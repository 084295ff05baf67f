//! Random schedules of operations: scaling and backups.

use skep_random::Chance;

use super::generate::{FAULT_MS_MAX, below};
use super::{Fault, Planned};
use crate::cluster::SHARE_NODE;
use crate::probe::Probe;
use crate::scenario::Shape;
use crate::seeds::{Seeds, time_below};

/// Changes of the cluster in one run, at most.
const CHANGES_MAX: usize = 2;
/// Highest replication factor that a change requests.
const REPLICATION_FACTOR_MAX: u32 = 4;
/// Backups of one run, at most.
const BACKUPS_MAX: usize = 3;
/// Backups that wait for another operation, in percent.
const AIMED_BACKUPS_PERCENT: usize = 60;
/// Runs with backups in which the backup store fails, in percent.
const STORE_FAULT_PERCENT: usize = 25;

/// Changes of the cluster. With `keeps_redundancy` no partition ever has a single replica.
pub(super) fn scaling(
    chance: &mut Chance,
    shape: &Shape,
    duration_ms: u64,
    keeps_redundancy: bool,
) -> Vec<Planned> {
    // The cluster as it is when every request succeeds. One that does not fit is rejected.
    let mut brokers: Vec<u32> = (0..shape.brokers).collect();
    let (mut next_broker, mut factor) = (shape.brokers, shape.replication_factor);
    let factor_min = if keeps_redundancy { 2 } else { 1 };
    let (mut changes, mut at_ms) = (Vec::new(), 0);
    for _ in 0..1 + chance.below(CHANGES_MAX) {
        let has_spare = brokers.len() > factor as usize;
        let fault = match chance.below(10) {
            0 | 1 if !keeps_redundancy => {
                Fault::AddPartitions { partitions: shape.partitions + 1 + below(chance, 2) }
            }
            2 | 3 if has_spare && factor < REPLICATION_FACTOR_MAX => {
                factor += 1;
                Fault::AddCopies { replication_factor: factor }
            }
            2..=4 if factor > factor_min => {
                factor = factor_min + below(chance, factor - factor_min);
                Fault::RemoveCopies { replication_factor: factor }
            }
            2..=7 if has_spare => {
                Fault::RemoveBroker { node: brokers.remove(chance.below(brokers.len())) }
            }
            _ => {
                let remove =
                    chance.percent(75).then(|| brokers.remove(chance.below(brokers.len())));
                brokers.push(next_broker);
                next_broker += 1;
                Fault::Replace { add: next_broker - 1, remove }
            }
        };
        at_ms += time_below(chance, (duration_ms - at_ms) * 2 / 3);
        changes.push(Planned::at(at_ms, 0, fault));
    }
    changes
}

/// Adds backups, some of them aimed at other operations, and sometimes a fault of the backup store.
pub(crate) fn add_backups(seed: u64, duration_ms: u64, faults: &mut Vec<Planned>) {
    let mut chance = Seeds::new(seed).part("backups").chance();
    let mut targets = vec![(0, Probe::SnapshotSending), (0, Probe::Elected)];
    for planned in &*faults {
        if planned.fault.scales() {
            targets.extend([(planned.at_ms, Probe::Reconfiguring); 2]);
        } else if matches!(planned.fault, Fault::Rebalance | Fault::RollingRestart) {
            targets.push((planned.at_ms, Probe::Handover));
        }
    }
    for number in 0..1 + chance.below(BACKUPS_MAX) {
        let mut backup = Planned::at(time_below(&mut chance, duration_ms), 0, Fault::Backup);
        // The first one does not wait for a probe that may never come.
        if number > 0 && chance.percent(AIMED_BACKUPS_PERCENT) {
            let (at_ms, probe) = chance.pick(&targets);
            (backup.at_ms, backup.after) = (at_ms, Some(probe));
        }
        faults.push(backup);
    }
    if chance.percent(STORE_FAULT_PERCENT) {
        let node = SHARE_NODE.0;
        let fault = if chance.percent(50) {
            Fault::FullDisk { node, room: chance.below(60_000) as u64 }
        } else {
            let nth = 1 + chance.below(20) as u64;
            Fault::FailDisk { node, nth, sync: chance.percent(50) }
        };
        let at_ms = time_below(&mut chance, duration_ms);
        let for_ms = 20 + time_below(&mut chance, FAULT_MS_MAX);
        faults.push(Planned::at(at_ms, for_ms.min(duration_ms - at_ms), fault));
    }
    faults.sort_by_key(|planned| planned.at_ms);
}
