//! Parsed decision requirements graphs, by key. Derived from the resource in state, so never part of
//! it.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_dmn::{Model, Options, Violations};
use skep_protocol::{DecisionRequirementsRecord, Key, NO_KEY};

use super::parsed::{Parsed, stored_text_of};
use crate::limits::DMN_BYTES_PER_FILE_BYTE;
use crate::state::State;
use crate::state::versions::decisions_of;

/// A decision requirements graph whose decisions can be evaluated.
#[derive(Debug)]
pub(crate) struct DecisionGraph {
    pub(crate) model: Model,
    deployment_key: Key,
    /// Key and version of its decisions, by id.
    decisions: BTreeMap<String, (Key, u32)>,
}

impl DecisionGraph {
    /// Key and version of a decision that was evaluated: one of the graph, or one of a graph that it
    /// imports, which is of the same deployment unless it was deleted since.
    pub(crate) fn place_of(&self, state: &State, decision_id: &str) -> (Key, u32) {
        if let Some(place) = self.decisions.get(decision_id) {
            return *place;
        }
        let imported = (self.deployment_key, decision_id.to_owned());
        let decision =
            state.decisions_by_deployment.get(&imported).and_then(|key| state.decisions.get(&key));
        decision.map_or((NO_KEY, 0), |decision| (decision.decision_key, decision.version))
    }
}

/// Parsed graphs; parsing happens at first use.
pub(crate) struct DecisionGraphs(Parsed<DecisionGraph>);

impl DecisionGraphs {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self(Parsed::new(bytes_max))
    }

    /// The graph with this key, if state has it.
    pub(crate) fn get(&mut self, state: &State, key: Key) -> Option<Arc<DecisionGraph>> {
        self.0.get(key, || read_graph(state, key))
    }

    /// Forgets a graph whose resource changed or went away.
    pub(crate) fn forget(&mut self, key: Key) {
        self.0.forget(key);
    }
}

fn read_graph(state: &State, key: Key) -> Option<(DecisionGraph, usize)> {
    let row = state.decision_requirements.get(&key)?;
    let decisions = decisions_of(state, key)
        .into_iter()
        .filter_map(|key| state.decisions.get(&key))
        .map(|decision| (decision.decision_id, (decision.decision_key, decision.version)))
        .collect();
    let (model, deployment_key) = (read_stored(&row)?, row.deployment_key);
    let imported: usize = row.imports.iter().map(|file| file.content.len()).sum();
    let bytes = (row.resource.len() + imported) * DMN_BYTES_PER_FILE_BYTE;
    Some((DecisionGraph { model, deployment_key, decisions }, bytes))
}

fn read_stored(row: &DecisionRequirementsRecord) -> Option<Model> {
    let mut models = Vec::with_capacity(row.imports.len());
    for file in &row.imports {
        models.push(read(&stored_text_of(&file.content)?, &models).ok()?);
    }
    read(&stored_text_of(&row.resource)?, &models).ok()
}

/// Reads a file that may import these models.
pub(crate) fn read(xml: &str, imports: &[Model]) -> Result<Model, Violations> {
    let options = Options { imports: imports.to_vec(), ..Options::default() };
    skep_dmn::parse(xml, &options)
}
