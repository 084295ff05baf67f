//! The source's process definitions, each matched with its converted model by element ids.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde::Deserialize;
use skep_bpmn::Process;
use skep_bpmn::model::{Binding, ElementKind};
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, StartTimer, VersionedDeployment,
};
use skep_terminal::failure::Failure;

use super::api::{Api, Fault, Read};
use super::models::{Converted, Models};
use super::rows::{Count, Date, Deployment, JobDefinition, ProcessDefinition};
use super::timers;
use crate::http::escaped;
use crate::limits::CAMUNDA7_BATCH_INSTANCES;
use crate::models::version;
use crate::source::Item;

/// A definition of the source that has a converted model.
pub(super) struct Definition {
    pub(super) model: Rc<Process>,
    /// In the cluster.
    pub(super) version: u32,
    pub(super) tenant_id: String,
    pub(super) original: Original,
    pub(super) warnings: Vec<String>,
}

/// What is kept of a model of the source.
#[derive(Default)]
pub(super) struct Original {
    /// Of its activities, events and gateways.
    pub(super) ids: BTreeSet<String>,
    /// Its instances can have event subscriptions.
    pub(super) subscribes: bool,
    /// The tasks that wait in the execution of their path, and have none of their own.
    pub(super) without_scope: BTreeSet<String>,
}

#[derive(Default)]
pub(super) struct Catalog {
    /// By the source's id: the definition, or why it has no model.
    definitions: BTreeMap<String, Result<Definition, String>>,
    pub(super) job_definitions: BTreeMap<String, JobDefinition>,
    /// What is deployed before the first instance, the oldest first.
    pub(super) deployments: Vec<Item>,
    /// By the source's id: what `--process` leaves out, unless an instance has called it.
    pub(super) on_demand: BTreeMap<String, Item>,
    /// Warnings about latest versions.
    pub(super) notes: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Xml {
    bpmn20_xml: String,
}

/// By the id of a deployment.
type Times<'a> = BTreeMap<&'a str, Option<Date>>;

/// A definition with its converted model.
struct Match<'a> {
    row: &'a ProcessDefinition,
    converted: &'a Converted,
    /// It is the latest version of a selected process.
    opens_start_events: bool,
    start_timers: Vec<StartTimer>,
}

pub(super) fn tenant_of(row: &ProcessDefinition) -> &str {
    row.tenant_id.as_deref().unwrap_or_default()
}

fn describe(row: &ProcessDefinition) -> String {
    let tenant = row.tenant_id.as_ref().map(|id| format!(" of the tenant '{id}'"));
    format!("version {} of '{}'{}", row.version, row.key, tenant.unwrap_or_default())
}

fn original(xml: &str, process_id: &str) -> Result<Original, String> {
    let document = roxmltree::Document::parse(xml.trim_start_matches('\u{feff}'));
    let document = document.map_err(|error| format!("its XML cannot be read: {error}"))?;
    let root = document.root_element();
    let process = root.children().find(|it| it.attribute("id") == Some(process_id));
    let (mut found, mut hosts) = (Original::default(), BTreeSet::new());
    for node in process.ok_or("its XML lacks the process")?.descendants() {
        if node.tag_name().namespace() != root.tag_name().namespace() {
            continue;
        }
        let name = node.tag_name().name();
        let endings = ["task", "Task", "Event", "Gateway", "Process", "Activity", "transaction"];
        if endings.iter().any(|ending| name.ends_with(ending)) {
            found.ids.extend(node.attribute("id").map(str::to_owned));
        }
        hosts.extend(node.attribute("attachedToRef"));
        let is_scope = node.has_attribute("messageRef")
            || node
                .descendants()
                .any(|it| matches!(it.tag_name().name(), "inputOutput" | "timerEventDefinition"));
        if matches!(name, "userTask" | "receiveTask") && !is_scope {
            found.without_scope.extend(node.attribute("id").map(str::to_owned));
        }
        let event = name.strip_suffix("EventDefinition").unwrap_or_default();
        found.subscribes |= name == "receiveTask"
            || matches!(event, "message" | "signal" | "conditional" | "compensate");
    }
    found.without_scope.retain(|id| !hosts.contains(id.as_str()));
    Ok(found)
}

/// The elements that the converted model lacks, and the number that it adds.
fn differences<'a>(original: &'a Original, model: &Process) -> (Vec<&'a str>, usize) {
    let missing = original.ids.iter().map(String::as_str).filter(|id| model.find(id).is_none());
    let added = model.elements.iter().skip(1).filter(|it| !original.ids.contains(&*it.id));
    (missing.collect(), added.count())
}

/// The model that is named for this version; else, of those with all its elements, the one that adds the fewest.
fn choose<'a>(
    models: &'a Models,
    row: &ProcessDefinition,
    original: &Original,
) -> Result<&'a Converted, String> {
    let (mut fitting, mut nearest) = (Vec::new(), None);
    for it in models.processes.iter().filter(|it| *it.process.id == *row.key) {
        let is_numbered = it.version == Some(row.version);
        let is_for_another = it.tenant_id.as_deref().is_some_and(|id| id != tenant_of(row))
            || it.version.is_some() && !is_numbered && !models.are_deployed;
        if is_for_another {
            continue;
        }
        let (missing, added) = differences(original, &it.process);
        match missing.first() {
            Some(id) if models.are_deployed || !is_numbered => nearest = Some((it, *id)),
            _ => fitting
                .push(((is_numbered, it.tenant_id.is_some(), Reverse(added), it.version), it)),
        }
    }
    fitting.sort_by_key(|it| Reverse(it.0));
    let (key, version) = (&row.key, row.version);
    let remedy = if models.are_deployed {
        "Convert and deploy it, or name a folder with --models".to_owned()
    } else {
        format!("Put its converted model into the folder of --models, as {key}@{version}.bpmn")
    };
    let Some(&(rank, best)) = fitting.first() else {
        return Err(match nearest {
            Some((it, id)) => format!("{} lacks its element '{id}'. {remedy}", it.file.name),
            None => format!("it has no converted model. {remedy}"),
        });
    };
    let is_rival = |it: &Converted| {
        (&it.file.content, &it.file.content_base64)
            != (&best.file.content, &best.file.content_base64)
    };
    match fitting.iter().find(|it| it.0 == rank && is_rival(it.1)) {
        Some((_, rival)) => {
            Err(format!("both {} and {} fit it. {remedy}", best.file.name, rival.file.name))
        }
        None => Ok(best),
    }
}

/// Whether a version has a converted model of its own, or a tag that a converted model calls.
fn is_wanted(row: &ProcessDefinition, models: &Models) -> bool {
    let calls_it = |kind: &ElementKind| match kind {
        ElementKind::CallActivity(call) => {
            call.process_id.as_static().is_some_and(|id| **id == *row.key)
                && matches!(&call.binding, Binding::VersionTag(tag) if row.version_tag.as_deref() == Some(&**tag))
        }
        _ => false,
    };
    !models.are_deployed
        && models.processes.iter().any(|it| {
            *it.process.id == *row.key && it.version == Some(row.version)
                || row.version_tag.is_some()
                    && it.process.elements.iter().any(|it| calls_it(&it.kind))
        })
}

/// The latest versions, those with instances, those that the models ask for, and those that were deployed with any.
fn in_use<'a>(
    api: &Api,
    rows: &'a [ProcessDefinition],
    models: &Models,
) -> Result<Vec<(&'a ProcessDefinition, bool)>, Failure> {
    let mut latest: BTreeMap<(&str, &str), u32> = BTreeMap::new();
    for row in rows {
        let version = latest.entry((tenant_of(row), row.key.as_str())).or_default();
        *version = row.version.max(*version);
    }
    let is_latest = |row: &ProcessDefinition| {
        latest.get(&(tenant_of(row), row.key.as_str())) == Some(&row.version)
    };
    let (newest, older): (Vec<&ProcessDefinition>, Vec<_>) =
        rows.iter().partition(|row| is_latest(row) || is_wanted(row, models));
    let mut deployments: BTreeSet<&str> =
        newest.into_iter().map(|it| it.deployment_id.as_str()).collect();
    let paths = older
        .iter()
        .map(|row| format!("/process-instance/count?processDefinitionId={}", escaped(&row.id)));
    let counts = api.each::<Count>(paths)?;
    for (row, count) in older.into_iter().zip(counts) {
        if count?.count > 0 {
            deployments.insert(&row.deployment_id);
        }
    }
    let used = rows.iter().filter(|row| deployments.contains(row.deployment_id.as_str()));
    Ok(used.map(|row| (row, is_latest(row))).collect())
}

/// The selected processes, and those that their models call by a fixed id.
fn with_callees<'a>(selected: &'a [String], matches: &[Match<'a>]) -> BTreeSet<&'a str> {
    let mut found = BTreeSet::new();
    let mut open: Vec<&str> = selected.iter().map(String::as_str).collect();
    while let Some(id) = open.pop() {
        if !found.insert(id) {
            continue;
        }
        for caller in matches.iter().filter(|it| it.row.key == id) {
            let converted: &'a Converted = caller.converted;
            for element in &converted.process.elements {
                if let ElementKind::CallActivity(call) = &element.kind {
                    open.extend(call.process_id.as_static().map(|id| &**id));
                }
            }
        }
    }
    found
}

/// Adds the forms and decisions of a tenant.
fn add_others(deployment: &mut VersionedDeployment, models: &Models, tenant_id: &str) {
    for (own, other) in &models.others {
        if own.as_deref().is_none_or(|own| own == tenant_id) {
            deployment.resources.extend(other.resources.iter().cloned());
            deployment.versions.extend(other.versions.iter().cloned());
        }
    }
}

/// The deployment of definitions that the source has deployed together.
fn deployment(group: &[&Match<'_>], models: &Models) -> Item {
    let tenant_id = group.first().map_or("", |it| tenant_of(it.row)).to_owned();
    let mut deployment = VersionedDeployment::default();
    for it in group {
        if !deployment.resources.contains(&*it.converted.file) {
            deployment.resources.push((*it.converted.file).clone());
        }
        deployment.versions.push(DefinitionVersion {
            superseded: !it.opens_start_events,
            suspended: it.opens_start_events && it.row.suspended == Some(true),
            start_timers: it.start_timers.clone(),
            ..version(DefinitionType::Process, &it.row.key, it.row.version)
        });
    }
    let mut texts = deployment.resources.iter().filter_map(|it| it.content.as_deref());
    if texts.any(|xml| xml.contains("bindingType=\"deployment\"")) {
        add_others(&mut deployment, models, &tenant_id);
    }
    Item::Deployment { tenant_id, deployment }
}

impl Catalog {
    /// `selected` are the processes whose root instances are imported; if empty, all.
    pub(super) fn load(
        api: &Api,
        rows: &[ProcessDefinition],
        models: &Models,
        selected: &[String],
    ) -> Result<Self, Failure> {
        let (mut catalog, mut matches) = (Self::default(), Vec::new());
        for chunk in in_use(api, rows, models)?.chunks(CAMUNDA7_BATCH_INSTANCES) {
            let paths =
                chunk.iter().map(|it| format!("/process-definition/{}/xml", escaped(&it.0.id)));
            let texts = api.each::<Xml>(paths)?;
            for (&(row, is_latest), xml) in chunk.iter().zip(texts) {
                let is_moved = is_latest && (selected.is_empty() || selected.contains(&row.key));
                let chosen = original(&xml?.bpmn20_xml, &row.key)
                    .and_then(|original| Ok((choose(models, row, &original)?, original)));
                let definition = match chosen {
                    Ok((converted, original)) => {
                        matches.push(Match {
                            row,
                            converted,
                            opens_start_events: is_moved,
                            start_timers: Vec::new(),
                        });
                        Ok(Definition::new(row, converted, original))
                    }
                    Err(cause) => {
                        let reason = format!("{} cannot be imported: {cause}", describe(row));
                        if is_moved {
                            catalog.notes.push(reason.clone());
                        }
                        Err(reason)
                    }
                };
                catalog.definitions.insert(row.id.clone(), definition);
            }
        }
        for job in api.list::<JobDefinition>("/job-definition", None)? {
            let owner = job.process_definition_id.as_ref();
            if owner.is_some_and(|id| catalog.definitions.contains_key(id)) {
                catalog.job_definitions.insert(job.id.clone(), job);
            }
        }
        catalog.warn_of_shared_models(&matches);
        if models.are_deployed {
            for it in matches.iter().filter(|it| it.opens_start_events) {
                let scope = it.converted.process.root().kind.scope();
                if scope.is_some_and(|it| !it.event_starts.is_empty()) {
                    catalog.notes.push(format!(
                        "'{}' has start events, which are active at once unless --models has deployed it",
                        it.row.key
                    ));
                }
            }
        } else {
            let deployed = api.list::<Deployment>("/deployment", None)?;
            let times: Times<'_> =
                deployed.iter().map(|it| (it.id.as_str(), it.deployment_time)).collect();
            catalog.add_start_timers(api, &times, &mut matches)?;
            catalog.plan_deployments(&times, &matches, models, selected);
        }
        Ok(catalog)
    }

    fn add_start_timers(
        &mut self,
        api: &Api,
        times: &Times<'_>,
        matches: &mut [Match<'_>],
    ) -> Read<()> {
        let starts: Vec<_> =
            self.job_definitions.values().filter(|it| it.job_type == "timer-start-event").collect();
        for it in
            matches.iter_mut().filter(|it| it.opens_start_events && it.row.suspended != Some(true))
        {
            let mut own = starts.clone();
            own.retain(|job| job.process_definition_id.as_ref() == Some(&it.row.id));
            let deployed = times.get(it.row.deployment_id.as_str()).copied().flatten();
            let (timers, warnings) =
                timers::of_start_events(api, &it.converted.process, &own, deployed)?;
            it.start_timers = timers;
            self.notes.extend(warnings);
        }
        Ok(())
    }

    /// Equal ids do not prove that two versions have equal conditions and mappings.
    fn warn_of_shared_models(&mut self, matches: &[Match<'_>]) {
        for one in matches {
            let is_later_twin = |other: &Match<'_>| {
                std::ptr::eq(one.converted, other.converted)
                    && other.row.tenant_id == one.row.tenant_id
                    && other.row.version > one.row.version
            };
            if matches.iter().any(is_later_twin)
                && let Some(Ok(definition)) = self.definitions.get_mut(&one.row.id)
            {
                let (version, file) = (describe(one.row), &one.converted.file.name);
                definition.warnings.push(format!("{version} runs on {file}, like a later version"));
            }
        }
    }

    fn plan_deployments(
        &mut self,
        times: &Times<'_>,
        matches: &[Match<'_>],
        models: &Models,
        selected: &[String],
    ) {
        let wanted = with_callees(selected, matches);
        let mut groups: BTreeMap<&str, Vec<&Match<'_>>> = BTreeMap::new();
        for it in matches {
            if selected.is_empty() || wanted.contains(it.row.key.as_str()) {
                groups.entry(&it.row.deployment_id).or_default().push(it);
            } else {
                self.on_demand.insert(it.row.id.clone(), deployment(&[it], models));
            }
        }
        let tenants: BTreeSet<&str> =
            groups.values().flatten().map(|it| tenant_of(it.row)).collect();
        for tenant_id in tenants {
            let mut deployment = VersionedDeployment::default();
            add_others(&mut deployment, models, tenant_id);
            if !deployment.resources.is_empty() {
                let tenant_id = tenant_id.to_owned();
                self.deployments.push(Item::Deployment { tenant_id, deployment });
            }
        }
        let mut groups: Vec<_> = groups.into_iter().collect();
        groups.sort_by_key(|(id, group)| {
            (times.get(id).copied(), group.iter().map(|it| it.row.version).max())
        });
        self.deployments.extend(groups.iter().map(|(_, group)| deployment(group, models)));
    }

    pub(super) fn definition(&self, id: &str) -> Read<&Definition> {
        match self.definitions.get(id) {
            Some(found) => found.as_ref().map_err(|reason| Fault::Blocked(reason.clone())),
            None => Err(Fault::Blocked(format!(
                "its definition '{id}' was not in use when the import began, or belongs to a tenant that is not \
                 read. Run the command again, with that tenant"
            ))),
        }
    }
}

impl Definition {
    fn new(row: &ProcessDefinition, converted: &Converted, original: Original) -> Self {
        let (name, file) = (describe(row), &converted.file.name);
        let version = converted.version.unwrap_or(row.version);
        let mut warnings = Vec::new();
        if differences(&original, &converted.process) != (Vec::new(), 0) {
            warnings.push(format!("{name} runs on {file}, which has other elements"));
        }
        if version != row.version {
            warnings.push(format!("{name} becomes version {version}; --models keeps the numbers"));
        }
        let (model, tenant_id) = (Rc::clone(&converted.process), tenant_of(row).to_owned());
        Self { model, version, tenant_id, original, warnings }
    }
}
