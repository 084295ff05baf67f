//! Reads Camunda 8.8 to 8.10 through its public REST API (ADR 61). `docs/reference/import-rules.md` lists what is derived or blocked.
//!
//! The API reads secondary storage, which lags and has no snapshots. So a group of root instances is read until two
//! consecutive reads agree, and a result that no engine could rest in counts as lag.

mod api;
mod compensation;
mod convert;
mod definitions;
mod deployments;
mod facts;
mod identity;
mod incidents;
mod roots;
mod rows;
mod snapshot;
mod start_timers;
mod subscriptions;
mod tokens;
mod tree;

use std::collections::{BTreeMap, VecDeque};

use skep_terminal::failure::Failure;

use self::api::{Api, Problem, Read};
use self::definitions::Definitions;
pub(crate) use self::identity::import_directory;
pub use self::identity::{IdentityMode, IdentityOutcome, import_identity};
use self::roots::Roots;
use self::rows::{Key, ProcessInstance};
use self::snapshot::Snapshot;
use crate::cluster::stored_tenant;
use crate::limits::{CAMUNDA8_GROUP_BYTES_MAX, CAMUNDA8_LAG_PAUSE, CAMUNDA8_READS_MAX};
use crate::remote::{Remote, Selection};
use crate::source::{Instance, Item, Source};

const UNREADABLE: [&str; 2] = [
    "the API does not return buffered messages, so any stay in the source; publish them again after the resumption",
    "the API shows a banned instance as active, so its copy would run; check the source's metric \
     zeebe_banned_instances_total, and cancel such copies before the resumption",
];

const NOT_SUSPENDED: &str = "it is active although most instances are suspended, so it may be banned in the source; \
    suspend or cancel it there";

/// Why a hierarchy cannot be expressed.
#[derive(Clone, Debug, PartialEq)]
enum Obstacle {
    /// No engine rests in this state, so a later read may differ.
    Unsettled(String),
    /// The API does not reveal what is needed.
    Blocked(String),
}

/// The result of one read of a root instance. `None`: it has ended.
type Reading = Result<Option<Instance>, Obstacle>;

/// The definitions and running instances of a Camunda 8 cluster.
pub struct Camunda8Source {
    name: String,
    api: Api,
    definitions: Definitions,
    roots: Roots,
    /// Listed root instances, in the groups that are read together.
    groups: Vec<Vec<ProcessInstance>>,
    ready: VecDeque<Item>,
    is_partial: bool,
    /// Its instances were suspended for the move. A banned one cannot be.
    is_frozen: bool,
}

impl Camunda8Source {
    /// Reads the definitions. `expects_suspension` says that the instances were suspended for the move.
    ///
    /// # Errors
    /// When the source is unreachable or no Camunda 8.8 or later, or lacks a selected process.
    pub fn open(
        remote: Remote,
        name: String,
        selection: &Selection,
        expects_suspension: bool,
    ) -> Result<Self, Failure> {
        let api = Api::probed(remote)?;
        let (definitions, deployments) = Definitions::read(&api, selection)?;
        Ok(Self {
            name,
            is_frozen: expects_suspension && roots::are_most_suspended(&api, selection)?,
            roots: Roots::new(&api, selection),
            api,
            definitions,
            groups: Vec::new(),
            ready: deployments.into(),
            is_partial: !selection.process_ids.is_empty(),
        })
    }

    /// What concerns definitions, and has to be done by hand.
    pub fn warnings(&self) -> impl Iterator<Item = &str> {
        self.definitions.warnings.iter().map(String::as_str)
    }

    /// One read. Inconsistent pages are narrowed down to the instances that they concern.
    fn read_once(&self, keys: &[Key], readings: &mut BTreeMap<Key, Reading>) -> Read<()> {
        match (Snapshot::read(&self.api, &self.definitions, keys), keys) {
            (Ok(snapshot), _) => {
                let convert = |key: &Key| convert::hierarchy(&snapshot, &self.definitions, *key);
                readings.extend(keys.iter().map(|key| (*key, convert(key))));
            }
            (Err(Problem::Paging(cause)), [key]) => {
                readings.insert(*key, Err(Obstacle::Unsettled(cause)));
            }
            (Err(Problem::Paging(_)), [_, _, ..]) => {
                let (first, second) = keys.split_at(keys.len() / 2);
                self.read_once(first, readings)?;
                self.read_once(second, readings)?;
            }
            (Err(problem), _) => return Err(problem),
        }
        Ok(())
    }

    /// Reads each root until two consecutive reads agree.
    fn settle(&self, group: &[ProcessInstance]) -> Read<BTreeMap<Key, Reading>> {
        let mut open: Vec<Key> = group.iter().map(|it| it.process_instance_key).collect();
        let mut previous: BTreeMap<Key, Reading> = BTreeMap::new();
        let mut settled: BTreeMap<Key, Reading> = BTreeMap::new();
        let is_unsettled = |reading: &Reading| matches!(reading, Err(Obstacle::Unsettled(_)));
        for attempt in 0..CAMUNDA8_READS_MAX {
            if attempt > 0 && previous.values().any(is_unsettled) {
                self.api.remote.pause(CAMUNDA8_LAG_PAUSE * attempt);
            }
            let mut current = BTreeMap::new();
            self.api.within(CAMUNDA8_GROUP_BYTES_MAX, || self.read_once(&open, &mut current))?;
            let before = std::mem::take(&mut previous);
            for (key, reading) in current {
                if !is_unsettled(&reading) && before.get(&key) == Some(&reading) {
                    settled.insert(key, reading);
                } else {
                    previous.insert(key, reading);
                }
            }
            open = previous.keys().copied().collect();
            if open.is_empty() {
                break;
            }
        }
        for (key, reading) in previous {
            let reason = match reading {
                Err(Obstacle::Unsettled(cause)) => format!(
                    "{cause}. The source's secondary storage may lag or lack data, or its credentials may not \
                     read everything. Run the command again when it has caught up"
                ),
                _ => "it changes while it is read. Stop the source's workers and clients, or suspend it"
                    .to_owned(),
            };
            settled.insert(key, Err(Obstacle::Blocked(reason)));
        }
        Ok(settled)
    }

    fn read_group(&mut self, mut group: Vec<ProcessInstance>) -> Result<(), Failure> {
        let mut readings = match self.settle(&group) {
            Ok(readings) => readings,
            Err(Problem::TooLarge) if group.len() > 1 => {
                let second = group.split_off(group.len() / 2);
                self.groups.extend([second, group]);
                return Ok(());
            }
            Err(Problem::TooLarge) => {
                let reason = format!(
                    "its variables and history have more than {CAMUNDA8_GROUP_BYTES_MAX} bytes. Let it end in the \
                     source"
                );
                self.ready.extend(group.iter().map(|root| blocked(root, reason.clone())));
                return Ok(());
            }
            Err(problem) => return Err(problem.into()),
        };
        for root in &group {
            self.ready.extend(match readings.remove(&root.process_instance_key) {
                Some(Ok(instance)) => instance.map(|mut it| {
                    let is_active = it.hierarchy.processes().next().is_some_and(|it| !it.suspended);
                    it.risks
                        .extend((self.is_frozen && is_active).then(|| NOT_SUSPENDED.to_owned()));
                    Item::Instance(it)
                }),
                Some(Err(Obstacle::Blocked(reason) | Obstacle::Unsettled(reason))) => {
                    Some(blocked(root, reason))
                }
                None => None,
            });
        }
        Ok(())
    }
}

fn blocked(instance: &ProcessInstance, reason: String) -> Item {
    Item::Blocked {
        tenant_id: stored_tenant(&instance.tenant_id),
        key: instance.process_instance_key.to_string(),
        reason,
    }
}

impl Source for Camunda8Source {
    fn name(&self) -> &str {
        &self.name
    }

    fn read(&mut self) -> Result<Option<Item>, Failure> {
        while self.ready.is_empty() {
            if let Some(group) = self.groups.pop() {
                self.read_group(group)?;
                continue;
            }
            let Some(listed) = self.roots.advance(&self.api)? else { break };
            let reason = "it is called by an instance that has ended, or that the source's credentials cannot read";
            self.ready.extend(listed.orphans.iter().map(|it| blocked(it, reason.to_owned())));
            self.groups.extend(Some(listed.roots).filter(|roots| !roots.is_empty()));
        }
        Ok(self.ready.pop_front())
    }

    fn progress(&self) -> Option<f64> {
        self.roots.progress()
    }

    fn is_partial(&self) -> bool {
        self.is_partial
    }

    fn run_warnings(&self) -> Vec<String> {
        UNREADABLE.map(str::to_owned).into()
    }
}
