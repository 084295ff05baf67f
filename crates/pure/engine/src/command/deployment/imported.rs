//! A deployment with the version numbers of another cluster.

use skep_protocol::{DeploymentImport, DeploymentRecord, Key, Rejection, VersionedKind as Kind};

use super::hold;
use super::resources::Resources;
use super::versions::{self, Known};
use crate::command::rejection::{already_exists, invalid_argument};
use crate::context::Context;
use crate::limits::IMPORTED_VERSION_MAX;
use crate::state::{Table, TableValue, TenantName};

/// (id, version) to the key of a definition.
type VersionKeys = Table<(TenantName, u32), Key>;

/// The versions of an import in one tenant.
struct Versions<'a> {
    import: &'a DeploymentImport,
    tenant_id: &'a str,
}

impl Versions<'_> {
    /// 0 if the definition is not listed.
    fn of(&self, kind: Kind, id: &str) -> u32 {
        self.import.find(kind, id).map_or(0, |it| it.version)
    }

    /// The row that has the version already. It must come from the same file.
    fn known<V: TableValue>(
        &self,
        (kind, id): (Kind, &str),
        (keys, rows): (&VersionKeys, &Table<Key, V>),
        is_same: impl Fn(&V) -> bool,
    ) -> Result<Option<V>, Rejection> {
        let version = self.of(kind, id);
        let key = keys.get(&(TenantName::new(self.tenant_id, id), version));
        match key.and_then(|key| rows.get(&key)) {
            Some(row) if !is_same(&row) => Err(already_exists(format!(
                "Expected to import version {version} of the {} '{id}', but that version is deployed with other \
                     content. Delete it, or import into another tenant",
                kind.name()
            ))),
            known => Ok(known),
        }
    }

    /// Checks that each entry names a definition of the files, and that each decision of a listed graph has one.
    fn check(&self, resources: &Resources<'_>) -> Result<(), Rejection> {
        let processes = resources.processes.iter().map(|(_, it)| (Kind::Process, &*it.id));
        let mut defined: Vec<(Kind, &str)> = processes.collect();
        for graph in &resources.graphs {
            defined.push((Kind::DecisionRequirements, graph.model.id()));
            defined.extend(graph.model.decisions().iter().map(|it| (Kind::Decision, &*it.id)));
        }
        defined.extend(resources.forms.iter().map(|it| (Kind::Form, it.id.as_str())));
        defined.extend(resources.others.iter().map(|it| (Kind::Resource, it.id.as_str())));
        let invalid = |(kind, id): (Kind, &str), reason: &str| {
            Err(invalid_argument(format!(
                "Expected to import the {} '{id}', but {reason}",
                kind.name()
            )))
        };
        for entry in &self.import.versions {
            let id = (entry.kind(), entry.id.as_str());
            let Some(at) = defined.iter().position(|it| *it == id) else {
                return invalid(id, "it is listed twice, or no listed file or graph defines it");
            };
            defined.swap_remove(at);
            if !(1..=IMPORTED_VERSION_MAX).contains(&entry.version) {
                return invalid(
                    id,
                    &format!("its version is not from 1 to {IMPORTED_VERSION_MAX}"),
                );
            }
        }
        defined.first().map_or(Ok(()), |id| invalid(*id, "it has no version"))
    }
}

/// Keeps the listed definitions in `resources`, and returns their metadata. Those that exist are duplicates.
pub(super) fn assign(
    context: &mut Context<'_>,
    tenant_id: &str,
    import: &DeploymentImport,
    resources: &mut Resources<'_>,
) -> Result<DeploymentRecord, Rejection> {
    let is_listed = |kind: Kind, id: &str| import.find(kind, id).is_some();
    resources.processes.retain(|(_, it)| is_listed(Kind::Process, &it.id));
    resources.graphs.retain(|it| is_listed(Kind::DecisionRequirements, it.model.id()));
    resources.forms.retain(|it| is_listed(Kind::Form, &it.id));
    resources.others.retain(|it| is_listed(Kind::Resource, &it.id));
    let listed = Versions { import, tenant_id };
    listed.check(resources)?;
    let (state, mut known) = (&context.state, Known::default());
    for (file, process) in &resources.processes {
        let tables = (&state.process_versions, &state.processes);
        let id = (Kind::Process, &*process.id);
        known.processes.push(listed.known(id, tables, |it| it.resource == file.content)?);
    }
    for graph in &resources.graphs {
        let tables = (&state.decision_requirements_versions, &state.decision_requirements);
        let id = (Kind::DecisionRequirements, graph.model.id());
        let found = listed.known(id, tables, |it| it.resource == graph.resource.content)?;
        let key = found.as_ref().map(|it| it.decision_requirements_key);
        for decision in graph.model.decisions() {
            let tables = (&state.decision_versions, &state.decisions);
            let id = (Kind::Decision, &*decision.id);
            listed.known(id, tables, |it| Some(it.decision_requirements_key) == key)?;
        }
        known.graphs.push(found);
    }
    for form in &resources.forms {
        let (id, tables) = ((Kind::Form, form.id.as_str()), (&state.form_versions, &state.forms));
        known.forms.push(listed.known(id, tables, |it| it.resource == form.resource.content)?);
    }
    for other in &resources.others {
        let tables = (&state.resource_versions, &state.resources);
        let id = (Kind::Resource, other.id.as_str());
        known.others.push(listed.known(id, tables, |it| it.resource == other.resource.content)?);
    }
    let mut record = versions::metadata(context, tenant_id, resources, known);
    for it in &mut record.processes {
        it.version = listed.of(Kind::Process, &it.bpmn_process_id);
        for agent in &mut it.agent_definitions {
            agent.process_definition_version = it.version;
        }
    }
    for it in &mut record.decision_requirements {
        it.version = listed.of(Kind::DecisionRequirements, &it.decision_requirements_id);
    }
    for it in record.decisions.iter_mut().filter(|it| !it.duplicate) {
        it.version = listed.of(Kind::Decision, &it.decision_id);
    }
    for it in &mut record.forms {
        it.version = listed.of(Kind::Form, &it.form_id);
    }
    for it in &mut record.other_resources {
        it.version = listed.of(Kind::Resource, &it.resource_id);
    }
    for ((_, process), metadata) in resources.processes.iter().zip(&mut record.processes) {
        metadata.hold = hold::plan(context, (tenant_id, import), process, metadata)?.map(Box::new);
    }
    record.import = Some(Box::new(import.clone()));
    Ok(record)
}

/// Whether an import says that a process has a later version.
pub(super) fn is_superseded(value: &DeploymentRecord, process_id: &str) -> bool {
    let entry = value.import.as_ref().and_then(|it| it.find(Kind::Process, process_id));
    entry.is_some_and(|it| it.is_superseded)
}

/// Warns of start events that are active here although the source still has them, or that will not continue as there.
pub(super) fn warnings(
    context: &Context<'_>,
    resources: &Resources<'_>,
    record: &DeploymentRecord,
) -> Vec<String> {
    let Some(import) = &record.import else { return Vec::new() };
    let mut warnings = Vec::new();
    for ((_, process), metadata) in resources.processes.iter().zip(&record.processes) {
        let id = &process.id;
        if is_superseded(record, id) {
            continue;
        }
        let (key, name) = (metadata.process_definition_key, TenantName::new(&record.tenant_id, id));
        let held =
            metadata.hold.as_deref().cloned().or_else(|| context.state.definition_holds.get(&key));
        match held {
            Some(held) => warnings.extend(hold::warnings(process, &held)),
            None if !metadata.duplicate && process.start_timers().next().is_some() => warnings.push(format!(
                "the timer start events of '{id}' become active with the import, and start their schedule anew; stop them in the source"
            )),
            None if !import.source.is_empty()
                && context.state.latest_definition_key(&name) == Some(key)
                && process.start_events().next().is_some() =>
            {
                warnings.push(format!("the start events of '{id}' are active here already, with a schedule of their own"));
            }
            None => {}
        }
    }
    warnings
}
