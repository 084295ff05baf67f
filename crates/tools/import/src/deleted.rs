//! Versions that are deleted in the source, or that were deleted in the target after the resumption.
//!
//! An instance needs its version to be deployed, so the import deploys it and deletes it again at the end. If it is the
//! latest version meanwhile, its deletion restarts the start timers of the one before. It is therefore deployed a second
//! time only for a new instance, and never above open start timers.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use skep_rest_model::Key;
use skep_rest_model::hierarchy::{DefinitionType, DefinitionVersion, VersionedDeployment};
use skep_rest_model::imports::{DeploymentImport, ImportedDefinition, ImportedDeployment};
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, Rejectable, Rejected, to_json};
use crate::history;
use crate::models::{self, Definitions};

const UNCHECKED: &str = "is deleted, and deploying it may restart start timers. That check needs the permissions to \
    export deployments";

/// The tenant, id and version of a process.
pub(crate) type ProcessVersion = (String, String, u32);

pub(crate) struct DeletedVersions<'a> {
    cluster: &'a Cluster,
    /// By tenant.
    is_resumed: BTreeMap<String, bool>,
    /// The cluster's definitions when they were first needed.
    target: Definitions,
    /// The versions that the source has deleted.
    all: BTreeSet<ProcessVersion>,
    /// The request that deploys each version that was skipped; `None` if only the target has deleted it.
    skipped: BTreeMap<ProcessVersion, Option<DeploymentImport>>,
    /// By tenant and process id, the latest version in the source.
    latest: BTreeMap<String, BTreeMap<String, u32>>,
    /// Those that are deployed until the end of the run.
    deployed: BTreeMap<ProcessVersion, Key>,
}

/// The part of a deployment that is sent.
pub(crate) struct Plan {
    pub(crate) request: DeploymentImport,
    pub(crate) warnings: Vec<String>,
}

fn is_same(listed: &DefinitionVersion, found: &ImportedDefinition) -> bool {
    listed.r#type == found.r#type && listed.id == found.id
}

fn deleted_process(tenant_id: &str, it: &DefinitionVersion) -> Option<ProcessVersion> {
    (it.deleted && it.r#type == DefinitionType::Process)
        .then(|| (tenant_id.to_owned(), it.id.clone(), it.version))
}

impl<'a> DeletedVersions<'a> {
    pub(crate) fn new(cluster: &'a Cluster) -> Self {
        let (is_resumed, target, all, skipped, latest, deployed) = Default::default();
        Self { cluster, is_resumed, target, all, skipped, latest, deployed }
    }

    /// Leaves out the deleted versions that must not be deployed now, and marks those that the target has deleted.
    pub(crate) fn plan(&mut self, whole: &mut DeploymentImport) -> Result<Plan, Failure> {
        let (tenant_id, is_resumed) = (whole.tenant_id.clone(), self.is_resumed(whole)?);
        let versions = &whole.deployment.versions;
        self.all.extend(versions.iter().filter_map(|it| deleted_process(&tenant_id, it)));
        let latest = versions
            .iter()
            .filter(|it| it.r#type == DefinitionType::Process && !it.superseded && !it.deleted);
        self.latest
            .entry(tenant_id.clone())
            .or_default()
            .extend(latest.map(|it| (it.id.clone(), it.version)));
        let may_skip = is_resumed || versions.iter().any(|it| it.deleted);
        let absent = if may_skip { self.absent(whole)? } else { Vec::new() };
        let (mut skipped, mut warnings) = (Vec::new(), Vec::new());
        // Otherwise, a later deployment would separate a process from the files that it binds.
        let can_wait = absent.iter().all(|it| it.deleted);
        for it in absent.into_iter().filter(|it| is_resumed || it.deleted) {
            let files = &whole.deployment.resources;
            let earlier = history::deployed_file(self.cluster, &tenant_id, &it, files)?;
            let name = format!("version {} of '{}'", it.version, it.id);
            match (deleted_process(&tenant_id, &it), earlier) {
                (Some(_), Some(_)) => skipped.push(it),
                (Some(version), None)
                    if self.restarts_timers(&version)?
                        || (can_wait && self.target.is_denied(&tenant_id)) =>
                {
                    warnings.push(format!("{name} is deleted in the source, and is skipped unless an instance needs it"));
                    skipped.push(it);
                }
                (Some(_), None) => {}
                (None, Some(file)) => {
                    warnings.push(format!("{name} was deleted here, and stays deleted"));
                    skipped.extend(mark_deleted(&mut whole.deployment, &it, &file));
                }
                (None, None) => {
                    warnings.push(format!("{name} is added to an import that has been resumed"))
                }
            }
        }
        let mut request = whole.clone();
        request.deployment.versions.retain(|it| !skipped.contains(it));
        for it in skipped {
            let Some(version) = deleted_process(&tenant_id, &it) else { continue };
            let mut later = request.clone();
            later.deployment.versions.push(it);
            let later = self.all.contains(&version).then_some(later);
            self.skipped.insert(version, later);
        }
        Ok(Plan { request, warnings })
    }

    fn is_resumed(&mut self, request: &DeploymentImport) -> Result<bool, Failure> {
        let DeploymentImport { tenant_id, source, .. } = request;
        if !self.is_resumed.contains_key(tenant_id) {
            let is_resumed = history::is_resumed(self.cluster, tenant_id, source)?;
            self.is_resumed.insert(tenant_id.clone(), is_resumed);
        }
        Ok(self.is_resumed[tenant_id])
    }

    /// The listed versions that the cluster lacks, without decisions, which go with their graph.
    fn absent(&self, request: &DeploymentImport) -> Result<Vec<DefinitionVersion>, Failure> {
        let dry_run = to_json(&DeploymentImport { dry_run: true, ..request.clone() });
        // The real request reports a rejection.
        let Ok(ImportedDeployment { definitions, .. }) =
            self.cluster.try_post("/v2/imports/deployments", &dry_run)?
        else {
            return Ok(Vec::new());
        };
        let is_absent = |listed: &&DefinitionVersion| {
            listed.r#type != DefinitionType::Decision
                && definitions.iter().any(|it| is_same(listed, it) && !it.is_duplicate)
        };
        Ok(request.deployment.versions.iter().filter(is_absent).cloned().collect())
    }

    /// Whether deleting this version would open the start timers of an earlier one with a new schedule.
    fn restarts_timers(
        &mut self,
        (tenant_id, id, version): &ProcessVersion,
    ) -> Result<bool, Failure> {
        self.target.load(self.cluster, tenant_id)?;
        let stays = |number: u32| !self.all.contains(&(tenant_id.clone(), id.clone(), number));
        let mut usable = self.target.usable(tenant_id, DefinitionType::Process, id).into_iter();
        let Some(latest) = usable.find(|it| stays(it.number)) else { return Ok(false) };
        let has_timers =
            latest.process.as_ref().is_some_and(|it| it.start_timers().next().is_some());
        if latest.number > *version || !has_timers {
            return Ok(false);
        }
        // This also finds the versions that the run has deployed since `target` was read.
        let holds = self.cluster.holds(tenant_id)?;
        let mut held = holds
            .iter()
            .filter(|it| it.process_definition_id == *id)
            .map(|it| it.process_definition_version);
        Ok(!held.any(|number| number >= latest.number && stays(number)))
    }

    /// The request that deploys a skipped version for a new instance; `None` if it is not skipped.
    pub(crate) fn require(
        &mut self,
        version: &ProcessVersion,
    ) -> Rejectable<Option<DeploymentImport>> {
        let Some(request) = self.skipped.remove(version) else { return Ok(Ok(None)) };
        let (tenant_id, id, number) = version;
        let cause = match request {
            None => "was deleted here",
            Some(_) if self.restarts_timers(version)? => {
                "is deleted, and deploying it for this instance would restart the start timers of the latest version"
            }
            Some(_) if self.is_resumed[tenant_id] && self.target.is_denied(tenant_id) => UNCHECKED,
            Some(request) => return Ok(Ok(Some(request))),
        };
        Ok(Err(Rejected(format!(
            "version {number} of '{id}' {cause}. Migrate the instance to another version in the source"
        ))))
    }

    /// Schedules the deletion of the deleted versions in a request that the cluster has accepted.
    pub(crate) fn note(&mut self, request: &DeploymentImport, found: &[ImportedDefinition]) {
        for listed in request.deployment.versions.iter().filter(|_| !request.dry_run) {
            let key = found.iter().find(|it| is_same(listed, it)).and_then(|it| it.key);
            self.deployed.extend(deleted_process(&request.tenant_id, listed).zip(key));
        }
    }

    pub(crate) fn contains(&self, version: &ProcessVersion) -> bool {
        self.all.contains(version)
    }

    /// Warns of unchecked versions, and of those from an earlier run that are above the source's latest.
    pub(crate) fn warnings(&self, source: &str) -> Result<Vec<String>, Failure> {
        let unchecked = self.all.iter().filter(|it| self.target.is_denied(&it.0));
        let mut warnings: Vec<_> = unchecked
            .map(|(_, id, number)| format!("version {number} of '{id}' {UNCHECKED}"))
            .collect();
        for (tenant_id, latest) in &self.latest {
            for hold in self.cluster.holds(tenant_id)? {
                let (id, number) = (hold.process_definition_id, hold.process_definition_version);
                if hold.source.is_none_or(|it| it == source)
                    && latest.get(&id).is_some_and(|latest| *latest < number)
                    && !self.contains(&(tenant_id.clone(), id.clone(), number))
                {
                    warnings.push(format!(
                        "version {number} of '{id}' was imported earlier, and supersedes the source's latest version. If \
                         the source has deleted it, run `skep delete resource {}`",
                        hold.process_definition_key
                    ));
                }
            }
        }
        Ok(warnings)
    }

    /// Deletes the deployed versions, the oldest first. Fails if one has to stay.
    pub(crate) fn delete(mut self) -> Result<(), Failure> {
        let mut kept = Vec::new();
        for (version, key) in std::mem::take(&mut self.deployed) {
            let name = format!("version {} of '{}' (key {key})", version.2, version.1);
            if self.restarts_timers(&version)? {
                kept.push(name);
                continue;
            }
            match self.cluster.post::<Value>(&format!("/v2/resources/{key}/deletion"), &json!({})) {
                // Not found: an earlier attempt of this request has deleted it.
                Err(failure) if failure.exit_code() != 4 => {
                    let message = format!(
                        "cannot delete {name}, which is deleted in the source: {}",
                        failure.text()
                    );
                    let advice =
                        "Correct that, and run the command again before you resume the import.";
                    return Err(Failure::guided(failure.exit_code(), message, advice));
                }
                _ => {}
            }
        }
        if kept.is_empty() {
            return Ok(());
        }
        let message =
            format!("deleted in the source, but still deployed here: {}", kept.join(", "));
        let advice = "Its deletion restarts the start timers of the version before it. When the source has stopped, run \
            `skep delete resource KEY` to accept that, or deploy a new version. Then resume the import.";
        Err(Failure::guided(3, message, advice))
    }
}

/// Marks a definition, with the decisions of its file, and returns their entries.
fn mark_deleted(
    deployment: &mut VersionedDeployment,
    definition: &DefinitionVersion,
    file: &str,
) -> Vec<DefinitionVersion> {
    let (decisions, mut marked) = (models::decision_ids(file), Vec::new());
    for it in &mut deployment.versions {
        if it == definition || (it.r#type == DefinitionType::Decision && decisions.contains(&it.id))
        {
            it.deleted = true;
            marked.push(it.clone());
        }
    }
    marked
}
