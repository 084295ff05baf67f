//! Parses the files of a deployment: all or none, reporting every violation.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::model::Value as ModelValue;
use skep_bpmn::{Process, Violation};
use skep_feel::Value;
use skep_protocol::limits::NAME_BYTES_MAX;
use skep_protocol::{Feature, NO_KEY, ResourceRecord};
use skep_text::spaces;

use super::graphs::{self, Graph};
use super::refusal::{Reason, Refusal};
use crate::context::Context;
use crate::limits::{DEPLOYMENT_WARNINGS_BYTES_MAX, OUTCOME_BYTES_MAX};
use crate::model::parsed::text_of;
use crate::state::CLUSTER_VARIABLES_ROOT;

/// The parsed resources of a deployment, in file order.
pub(super) struct Resources<'a> {
    pub(super) processes: Vec<(&'a ResourceRecord, Process)>,
    pub(super) graphs: Vec<Graph<'a>>,
    pub(super) forms: Vec<Named<'a>>,
    pub(super) others: Vec<Named<'a>>,
}

impl Resources<'_> {
    /// Validation warnings and these others, each with its file name. They do not prevent the deployment.
    pub(super) fn warnings(&self, others: &[(&ResourceRecord, Violation)]) -> Vec<String> {
        let processes = self.processes.iter().map(|(file, it)| (*file, it.warnings.as_slice()));
        let graphs = self.graphs.iter().map(|graph| (graph.resource, graph.warnings.as_slice()));
        let of_file = |(file, warnings): (&ResourceRecord, &[Violation])| {
            let told = |it: &Violation| format!("'{}': {}", file.name, it.told());
            warnings.iter().map(told).collect::<Vec<_>>()
        };
        let others = others.iter().map(|(file, it)| (*file, std::slice::from_ref(it)));
        let mut warnings: Vec<String> =
            processes.chain(graphs).chain(others).flat_map(of_file).collect();
        let mut bytes = 0;
        let fits = |warning: &&String| {
            bytes += warning.len();
            bytes <= DEPLOYMENT_WARNINGS_BYTES_MAX
        };
        let kept = warnings.iter().take_while(fits).count();
        let more = warnings.len() - kept;
        if more > 0 {
            warnings.truncate(kept);
            warnings.push(format!("and {more} more; deploy fewer files at once to see them all"));
        }
        warnings
    }
}

/// A file that is kept as it is, with what it calls itself.
pub(super) struct Named<'a> {
    pub(super) resource: &'a ResourceRecord,
    pub(super) id: String,
    pub(super) version_tag: String,
}

/// The resource type, derived from the file name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Bpmn,
    Dmn,
    Form,
    Other,
}

fn kind_of(resource: &ResourceRecord) -> Kind {
    let name = resource.name.to_ascii_lowercase();
    let ends_with = |ending: &str| name.ends_with(ending);
    match () {
        () if ends_with(".bpmn") || ends_with(".xml") => Kind::Bpmn,
        () if ends_with(".dmn") => Kind::Dmn,
        () if ends_with(".form") => Kind::Form,
        () => Kind::Other,
    }
}

/// Reads every file; what can be deployed of them, and all that is wrong.
pub(super) fn read<'a>(
    context: &Context<'_>,
    files: &'a [ResourceRecord],
) -> (Resources<'a>, Vec<Refusal<'a>>) {
    let mut resources = Resources {
        processes: Vec::new(),
        graphs: Vec::new(),
        forms: Vec::new(),
        others: Vec::new(),
    };
    let mut refusals = Vec::new();
    let mut names = BTreeSet::new();
    let dmn_files = files.iter().filter(|resource| kind_of(resource) == Kind::Dmn);
    let mut graphs = graphs::read(dmn_files.collect()).into_iter();
    for resource in files {
        let kind = kind_of(resource);
        // Taken in any case, so that the next file of this kind gets its own.
        let graph = if kind == Kind::Dmn { graphs.next() } else { None };
        if !names.insert(resource.name.as_str()) {
            let reason = "the resource name is used twice in this deployment";
            refusals.push(Refusal::of(resource, Reason::File(reason.to_owned())));
            continue;
        }
        let found = match (kind, graph) {
            (Kind::Bpmn, _) => read_processes(context, resource).map(|processes| {
                resources.processes.extend(processes.into_iter().map(|process| (resource, process)))
            }),
            (Kind::Dmn, Some(graph)) => graph.map(|graph| resources.graphs.push(graph)),
            (Kind::Form, _) => read_form(resource).map(|form| resources.forms.push(form)),
            _ => read_other(resource).map(|other| resources.others.push(other)),
        };
        if let Err(reason) = found {
            refusals.push(Refusal::of(resource, reason));
        }
    }
    let ids = |named: &[Named<'a>]| -> Vec<_> {
        named.iter().map(|it| (it.resource, it.id.clone())).collect()
    };
    let processes =
        resources.processes.iter().map(|(file, process)| (*file, process.id.to_string()));
    refusals.extend(used_twice("form", ids(&resources.forms)));
    refusals.extend(used_twice("resource", ids(&resources.others)));
    refusals.extend(used_twice("process", processes.collect()));
    refusals.extend(too_large(&resources));
    refusals.extend(graphs::conflicts(&resources.graphs));
    (resources, refusals)
}

fn used_twice<'a>(what: &'static str, ids: Vec<(&'a ResourceRecord, String)>) -> Vec<Refusal<'a>> {
    let mut seen = BTreeMap::new();
    let mut refusals = Vec::new();
    for (file, id) in ids {
        if let Some(other) = seen.insert(id.clone(), file) {
            refusals.push(Refusal::of(file, Reason::SameId { what, id, other }));
        }
    }
    refusals
}

/// Id and version tag of a file that is a JSON object.
fn described(resource: &ResourceRecord) -> Option<(Option<String>, String)> {
    let text = skep_text::plain(&resource.content).ok()?;
    let Some(Value::Context(entries)) = Value::from_json(&text) else { return None };
    let text = |name: &str| match entries.get(name) {
        Some(Value::String(text)) if !text.trim().is_empty() => Some(text.to_string()),
        _ => None,
    };
    Some((text("id"), text("versionTag").unwrap_or_default()))
}

fn named<'a>(
    resource: &'a ResourceRecord,
    id: String,
    version_tag: String,
) -> Result<Named<'a>, Reason<'a>> {
    if id.len() > NAME_BYTES_MAX {
        return Err(Reason::File(format!(
            "the id has {} bytes, at most {NAME_BYTES_MAX} are allowed; shorten it",
            id.len()
        )));
    }
    Ok(Named { resource, id, version_tag })
}

fn read_form(resource: &ResourceRecord) -> Result<Named<'_>, Reason<'_>> {
    let reason = match described(resource) {
        Some((Some(id), version_tag)) => return named(resource, id, version_tag),
        Some((None, _)) => {
            "the form has no id; set `id`, by which user tasks reference it".to_owned()
        }
        None => unreadable_form(&resource.content),
    };
    Err(Reason::File(reason))
}

/// Why a file is not a JSON object.
fn unreadable_form(content: &[u8]) -> String {
    let text = match skep_text::plain(content) {
        Ok(text) if spaces::is_blank(&text) => {
            return "the form is an empty file; export it from the form editor again".to_owned();
        }
        Ok(text) => text,
        Err(error) => return format!("the form cannot be read: {error}"),
    };
    let Some((before, after)) =
        Value::try_from_json(&text).err().and_then(|it| text.split_at_checked(it))
    else {
        return "the form is not a JSON object; export it from the form editor again".to_owned();
    };
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|it| *it != '\n').count() + 1;
    let advice = match after.chars().next().and_then(spaces::explain) {
        Some(space) => format!(", which is {space}"),
        None => "; correct it, or export it from the form editor again".to_owned(),
    };
    format!("the form is not valid JSON at line {line}, column {column}{advice}")
}

/// Any other file goes by its id, if it is JSON that has one, or by its name.
fn read_other(resource: &ResourceRecord) -> Result<Named<'_>, Reason<'_>> {
    let (id, version_tag) = described(resource).unwrap_or_default();
    named(resource, id.unwrap_or_else(|| resource.name.clone()), version_tag)
}

/// Every process keeps its whole file, so that many in a large one are more than a deployment can hold.
fn too_large<'a>(resources: &Resources<'a>) -> Option<Refusal<'a>> {
    let mut by_file: Vec<(&ResourceRecord, usize)> = Vec::new();
    for (file, _) in &resources.processes {
        match by_file.last_mut().filter(|(last, _)| std::ptr::eq(*last, *file)) {
            Some((_, processes)) => *processes += 1,
            None => by_file.push((*file, 1)),
        }
    }
    let bytes_of = |(file, processes): &(&ResourceRecord, usize)| file.content.len() * processes;
    let bytes: usize = by_file.iter().map(bytes_of).sum();
    if bytes <= OUTCOME_BYTES_MAX {
        return None;
    }
    let reason = format!(
        "the {} processes with their files take {bytes} bytes, at most {OUTCOME_BYTES_MAX} are allowed; put fewer \
         processes into a file, because each stores a copy of the whole file",
        resources.processes.len()
    );
    let alone = by_file.iter().find(|file| bytes_of(file) > OUTCOME_BYTES_MAX);
    Some(Refusal { file: alone.map(|(file, _)| *file), reason: Reason::File(reason) })
}

fn feature_of(construct: &skep_bpmn::model::NewerConstruct) -> Feature {
    match construct.feature_level {
        2 => Feature::v2(construct.name),
        3 => Feature::v3(construct.name),
        _ => Feature::v4(construct.name),
    }
}

fn read_processes<'a>(
    context: &Context<'_>,
    resource: &'a ResourceRecord,
) -> Result<Vec<Process>, Reason<'a>> {
    let processes = skep_bpmn::parse(&text_of(&resource.content)?)?;
    for process in &processes {
        let at = |id: &str, text| Reason::Element {
            id: id.to_owned(),
            name: process.find(id).map_or("", |(_, element)| &*element.name).to_owned(),
            text,
        };
        for (element, timer) in process.start_timers() {
            // A cluster variable may be created later. Until then the start event has an incident.
            if let ModelValue::Expression(expression) = &timer.value
                && expression.variables().iter().any(|name| &**name == CLUSTER_VARIABLES_ROOT)
            {
                continue;
            }
            context
                .first_firing(timer, NO_KEY.into())
                .map_err(|problem| at(element, problem.message))?;
        }
        if let Some(construct) = &process.newer_construct
            && let Some(text) = feature_of(construct).unavailable_at(context.feature_level)
        {
            return Err(at(&construct.element_id, text));
        }
    }
    Ok(processes)
}
