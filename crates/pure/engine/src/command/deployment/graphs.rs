//! The DMN files of a deployment. Those that import others are read after them.

use std::collections::BTreeMap;

use skep_bpmn::Violation;
use skep_dmn::{Model, Outline};
use skep_protocol::ResourceRecord;

use super::refusal::{Reason, Refusal};
use crate::model::decision_graphs;
use crate::model::parsed::text_of;

/// A decision requirements graph of a deployment.
pub(super) struct Graph<'a> {
    pub(super) resource: &'a ResourceRecord,
    pub(super) model: Model,
    /// The files that it imports, those that others import first.
    pub(super) imports: Vec<&'a ResourceRecord>,
    pub(super) warnings: Vec<Violation>,
}

/// Reads the files; what each gave or why it is refused, in their order.
pub(super) fn read(files: Vec<&ResourceRecord>) -> Vec<Result<Graph<'_>, Reason<'_>>> {
    let outlines: Vec<Outline> = files
        .iter()
        .map(|file| {
            text_of(&file.content).ok().and_then(|xml| skep_dmn::outline(&xml)).unwrap_or_default()
        })
        .collect();
    let mut graphs: BTreeMap<usize, Result<Graph<'_>, Reason<'_>>> = BTreeMap::new();
    while graphs.len() < files.len() {
        let before = graphs.len();
        for (at, (file, outline)) in files.iter().zip(&outlines).enumerate() {
            let imported = imports_of(outline, &outlines);
            if graphs.contains_key(&at) || !imported.iter().all(|other| graphs.contains_key(other))
            {
                continue;
            }
            let graph = read_one(file, &imported, &graphs);
            graphs.insert(at, graph);
        }
        if graphs.len() == before {
            for at in 0..files.len() {
                let reason =
                    "the file imports itself, directly or indirectly; remove the import cycle";
                graphs.entry(at).or_insert_with(|| Err(Reason::File(reason.to_owned())));
            }
        }
    }
    graphs.into_values().collect()
}

/// Places of the files that a file imports; what is not in the deployment is for the model's reader
/// to say.
fn imports_of(outline: &Outline, outlines: &[Outline]) -> Vec<usize> {
    let is_imported = |other: &Outline| outline.imports.contains(&other.namespace);
    (0..).zip(outlines).filter(|(_, other)| is_imported(other)).map(|(at, _)| at).collect()
}

fn read_one<'a>(
    file: &'a ResourceRecord,
    imported: &[usize],
    graphs: &BTreeMap<usize, Result<Graph<'a>, Reason<'a>>>,
) -> Result<Graph<'a>, Reason<'a>> {
    let mut imports: Vec<&'a ResourceRecord> = Vec::new();
    let mut models: Vec<Model> = Vec::new();
    for graph in imported.iter().filter_map(|at| graphs.get(at)?.as_ref().ok()) {
        let with_its_own = graph.imports.iter().chain([&graph.resource]);
        for import in with_its_own {
            if !imports.iter().any(|known| known.name == import.name) {
                imports.push(*import);
            }
        }
        models.push(graph.model.clone());
    }
    let text = text_of(&file.content)?;
    let model = decision_graphs::read(&text, &models)?;
    let mut warnings = model.findings().to_vec();
    warnings.extend(skep_bpmn::check_decisions(&text)?);
    Ok(Graph { resource: file, model, imports, warnings })
}

/// Ids that another file of the deployment has already.
pub(super) fn conflicts<'a>(graphs: &[Graph<'a>]) -> Vec<Refusal<'a>> {
    let mut refusals = Vec::new();
    let mut graph_ids: BTreeMap<&str, &'a ResourceRecord> = BTreeMap::new();
    let mut decision_ids: BTreeMap<&str, &'a ResourceRecord> = BTreeMap::new();
    for graph in graphs {
        let file = graph.resource;
        let mut refuse = |reason| refusals.push(Refusal::of(file, reason));
        if let Some(other) = graph_ids.insert(graph.model.id(), file) {
            let (what, id) = ("decision requirements", graph.model.id().to_owned());
            refuse(Reason::SameId { what, id, other });
        }
        for decision in graph.model.decisions() {
            if let Some(other) = decision_ids.insert(&decision.id, file) {
                refuse(Reason::SameId { what: "decision", id: decision.id.to_string(), other });
            }
        }
    }
    refusals
}
