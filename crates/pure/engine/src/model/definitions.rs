//! Parsed process definitions, by key. Derived from the resource in state, so never part of it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex};
use skep_protocol::Key;

use super::decision_graphs::DecisionGraphs;
use super::element_lookup::ElementLookup;
use super::parsed::{Parsed, stored_text_of};
use crate::state::{State, TenantName};

/// A process definition that can be executed.
#[derive(Debug)]
pub(crate) struct Definition {
    pub(crate) key: Key,
    pub(crate) version: u32,
    pub(crate) deployment_key: Key,
    pub(crate) tenant_id: String,
    pub(crate) process: Process,
    lookup: ElementLookup,
}

impl Definition {
    /// A quicker [`Process::find`].
    pub(crate) fn find(&self, id: &str) -> Option<(ElementIndex, &Element)> {
        self.lookup.find(&self.process, id)
    }

    /// Which of its call activities this one is, ordered by id, from 0.
    pub(crate) fn call_number(&self, id: &str) -> u32 {
        u32::try_from(self.lookup.calls_before(&self.process, id)).unwrap_or(u32::MAX)
    }

    /// Its process id within its tenant.
    pub(crate) fn id(&self) -> TenantName {
        self.name(&self.process.id)
    }

    /// A name that its model refers to, which is always within its tenant.
    pub(crate) fn name(&self, name: &str) -> TenantName {
        TenantName::new(&self.tenant_id, name)
    }
}

/// Parsed definitions; parsing happens once, at deployment or at first use after a start.
pub(crate) struct Definitions {
    processes: Parsed<Definition>,
    files: Files,
    bytes_max: usize,
    /// The cache of parsed DMN.
    pub(crate) graphs: DecisionGraphs,
}

impl Definitions {
    /// Processes get two thirds of the budget, and decisions the rest.
    pub(crate) fn new(bytes_max: usize) -> Self {
        let (processes, graphs) =
            (Parsed::new(bytes_max / 3 * 2), DecisionGraphs::new(bytes_max / 3));
        Self { processes, files: Files::default(), bytes_max, graphs }
    }

    pub(crate) fn resize(&mut self, bytes_max: usize) {
        if bytes_max != self.bytes_max {
            *self = Self::new(bytes_max);
        }
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::new(self.bytes_max);
    }

    /// The definition with this key, if state has it.
    pub(crate) fn get(&mut self, state: &State, key: Key) -> Option<Arc<Definition>> {
        self.processes.get(key, || read(state, key, &mut self.files))
    }

    /// Keeps the processes of a file that is being deployed until [`Definitions::get`] asks for them: what may be
    /// deployed runs as it is.
    pub(crate) fn keep_deployed(&mut self, file: &Bytes, processes: Vec<Process>) {
        self.files.keep(file, processes);
    }

    /// Whether [`Definitions::get`] has nothing to parse for this key.
    pub(crate) fn is_parsed(&self, key: Key) -> bool {
        self.processes.has(key)
    }

    /// Forgets a definition whose resource changed or went away.
    pub(crate) fn forget(&mut self, key: Key) {
        self.processes.forget(key);
    }
}

/// Recently parsed files, each with its processes that have not been requested yet. A deployment's processes are
/// requested one by one; without this cache each would parse its whole file again.
#[derive(Default)]
struct Files(VecDeque<(Bytes, BTreeMap<Arc<str>, Process>)>);

/// Files that are kept until all of their processes were asked for, and a deployment has as many as it likes: while
/// it opens its processes, it asks for those that they replace, too.
const FILES_MAX: usize = 64;

impl Files {
    fn take(&mut self, file: &Bytes, process_id: &str) -> Option<Process> {
        let known = self.0.iter_mut().find(|(other, _)| other == file);
        if let Some(process) = known.and_then(|(_, processes)| processes.remove(process_id)) {
            return Some(process);
        }
        let mut processes = skep_bpmn::parse_deployed(&stored_text_of(file)?).ok()?;
        let at = processes.iter().rposition(|process| *process.id == *process_id)?;
        let process = processes.swap_remove(at);
        self.keep(file, processes);
        Some(process)
    }

    fn keep(&mut self, file: &Bytes, processes: Vec<Process>) {
        self.0.retain(|(other, processes)| other != file && !processes.is_empty());
        if !processes.is_empty() {
            let by_id = processes.into_iter().map(|process| (Arc::clone(&process.id), process));
            self.0.truncate(FILES_MAX - 1);
            self.0.push_front((file.clone(), by_id.collect()));
        }
    }
}

fn read(state: &State, key: Key, files: &mut Files) -> Option<(Definition, usize)> {
    let row = state.processes.get(&key)?;
    let process = files.take(&row.resource, &row.bpmn_process_id)?;
    let bytes = process.bytes_estimate;
    let definition = Definition {
        key,
        version: row.version,
        deployment_key: row.deployment_key,
        tenant_id: row.tenant_id,
        lookup: ElementLookup::new(&process),
        process,
    };
    Some((definition, bytes))
}
