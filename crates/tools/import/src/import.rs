//! Imports a source, and resumes what was imported.

use std::collections::{BTreeMap, BTreeSet};

use skep_rest_model::hierarchy::{DefinitionType, HierarchyProcess, VersionedDeployment};
use skep_rest_model::imports::{
    DefinitionHold, DeploymentImport, ImportResult, ImportResumption, ImportStatus,
    ImportedDeployment, ResumedImports,
};
use skep_terminal::failure::Failure;

use crate::batches::{Options, Pending, Sink, read_all};
use crate::check;
use crate::cluster::{Cluster, Rejectable, Rejected, import_results, to_json};
use crate::deleted::{DeletedVersions, Plan, ProcessVersion};
use crate::http::Retries;
use crate::job_limits::MovedJobLimit;
use crate::messages::{self, Message};
use crate::models::Definitions;
use crate::rehearsal::Rehearsal;
use crate::report::{Grade, Outcome, Report, Status, Summary};
use crate::source::{Instance, Source};

const STAYS_SUSPENDED: &str = "it is suspended in the source, so it stays suspended when the import is resumed; \
    --ignore-suspension changes that";

const NO_RETRIES: &str = "a job has no retries and no incident, so a worker still gets it; its next failure raises the incident";

const DELETED: &str =
    "a version that is deleted in the source is deleted here too, and stays only for its instances";

const SUSPENDED: &str = "is suspended in the source, so its start events stay closed. To open them, activate it there \
    and import again, or deploy a new version";

/// Imports the items of a source. Instances arrive suspended, and start events closed.
///
/// # Errors
/// When the source or the cluster fails as a whole. A rejected item is only reported.
pub fn import(
    cluster: &Cluster,
    source: &mut dyn Source,
    options: &Options,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    let mut importer = Importer {
        cluster,
        source: source.name().to_owned(),
        is_dry_run: options.is_dry_run,
        rehearsal: None,
        definitions: Definitions::default(),
        rejected: BTreeSet::new(),
        deleted: DeletedVersions::new(cluster),
        undeployable: BTreeMap::new(),
    };
    read_all(source, options, &mut importer, report)?;
    report.summary.run_warnings.extend(importer.deleted.warnings(&importer.source)?);
    importer.deleted.delete()
}

/// What a resumption has done.
#[derive(Clone, Debug, Default)]
pub struct Resumed {
    /// Root process instances.
    pub hierarchies: i64,
    /// Versions of processes.
    pub definitions: i64,
    /// The imported processes whose start events are still closed: they are suspended in their source, or were not selected.
    pub closed: BTreeSet<String>,
}

/// Resumes what was imported from a source, in the given tenant or all of the caller. `progress` receives the number of
/// hierarchies as it grows.
///
/// # Errors
/// When the cluster fails. What is left can be resumed by another call.
pub fn resume(
    cluster: &Cluster,
    source: &str,
    tenant_id: Option<&str>,
    progress: &mut dyn FnMut(i64),
) -> Result<Resumed, Failure> {
    let mut total = Resumed::default();
    for tenant_id in cluster.tenants(tenant_id)? {
        let request = ImportResumption { source: source.to_owned(), tenant_id };
        loop {
            let ResumedImports { resumed, resumed_definitions } =
                cluster.post("/v2/imports/resumption", &request)?;
            if resumed + resumed_definitions == 0 {
                break;
            }
            total.hierarchies += resumed;
            total.definitions += resumed_definitions;
            progress(total.hierarchies);
        }
        let closed =
            cluster.holds(&request.tenant_id)?.into_iter().filter(|it| it.source.is_none());
        total.closed.extend(closed.map(|it| it.process_definition_id));
    }
    Ok(total)
}

struct Importer<'a> {
    cluster: &'a Cluster,
    source: String,
    is_dry_run: bool,
    /// Has the deployments of a dry run.
    rehearsal: Option<Rehearsal>,
    definitions: Definitions,
    /// The processes in rejected deployments. The cluster may have another model under them.
    rejected: BTreeSet<ProcessVersion>,
    deleted: DeletedVersions<'a>,
    /// Why each of these deleted versions cannot be deployed for a new instance.
    undeployable: BTreeMap<ProcessVersion, String>,
}

fn versions_of(instance: &Instance) -> impl Iterator<Item = ProcessVersion> {
    instance.hierarchy.processes().map(|it| (instance.tenant_id.clone(), it.id.clone(), it.version))
}

impl Importer<'_> {
    fn deploy(&mut self, request: &DeploymentImport) -> Rejectable<ImportedDeployment> {
        let response = self.cluster.try_post("/v2/imports/deployments", &to_json(request))?;
        if let Ok(ImportedDeployment { definitions, .. }) = &response {
            self.deleted.note(request, definitions);
        }
        if !self.is_dry_run || response.is_err() {
            return Ok(response);
        }
        let rehearsal = self.rehearsal.get_or_insert_with(Rehearsal::new);
        Ok(rehearsal.deploy(&request.tenant_id, &request.deployment).and(response))
    }

    /// Deploys the skipped versions that an instance runs on, and returns whether there were any.
    fn deploy_skipped(&mut self, instance: &Instance) -> Result<bool, Failure> {
        let mut has_deployed = false;
        for version in versions_of(instance) {
            let result = match self.deleted.require(&version)? {
                Ok(None) => continue,
                Ok(Some(request)) => self.deploy(&request)?,
                Err(rejected) => Err(rejected),
            };
            match result {
                Ok(imported) => {
                    self.definitions.note_created(&instance.tenant_id, &imported.definitions);
                    has_deployed = true;
                }
                Err(Rejected(reason)) => drop(self.undeployable.insert(version, reason)),
            }
        }
        Ok(has_deployed)
    }

    /// Why an instance is not sent: one of its processes is in a rejected deployment.
    fn lacks_definition(&self, instance: &Instance) -> Option<String> {
        let is_rejected = |process: &&HierarchyProcess| {
            let (lowest, highest) = match process.version {
                0 => (0, u32::MAX),
                version => (version, version),
            };
            let bound = |version: u32| (instance.tenant_id.clone(), process.id.clone(), version);
            self.rejected.range(bound(lowest)..=bound(highest)).next().is_some()
        };
        let process = instance.hierarchy.processes().find(is_rejected)?;
        Some(format!("the deployment of its process '{}' was rejected", process.id))
    }

    fn send(&self, tenant_id: &str, batch: &[Pending]) -> Result<Vec<ImportResult>, Failure> {
        let hierarchies: Vec<&str> = batch.iter().map(|it| it.json.as_str()).collect();
        let body = format!(
            r#"{{"source":{},"tenantId":{},"dryRun":{},"hierarchies":[{}]}}"#,
            to_json(&self.source),
            to_json(&tenant_id),
            self.is_dry_run,
            hierarchies.join(",")
        );
        let response = self.cluster.try_post("/v2/imports/instances", &body)?;
        import_results(response, batch.len(), "hierarchy")
    }

    fn outcome(&mut self, mut instance: Instance, mut result: ImportResult) -> Outcome {
        let Instance { tenant_id, hierarchy, .. } = &instance;
        if result.status == ImportStatus::MissingDefinition {
            if let Some(reason) = versions_of(&instance).find_map(|it| self.undeployable.get(&it)) {
                result.reason = Some(reason.clone());
            } else if let Some(rehearsal) = &mut self.rehearsal {
                result = rehearsal.import(&self.source, tenant_id, hierarchy);
            }
        }
        let status = Status::from(result.status);
        let mut outcome = Outcome {
            process_instance_key: result.process_instance_key,
            reasons: result.reason.into_iter().collect(),
            ..Outcome::of_instance(tenant_id, hierarchy.root_key(), status)
        };
        if status == Status::Rejected {
            // The cluster's reason for such a number does not name its variable.
            outcome.reasons.extend(check::numbers::of_hierarchy(hierarchy));
        }
        if matches!(status, Status::Duplicate | Status::Rejected) {
            return outcome.warned(result.warnings);
        }
        check::findings(&self.definitions, &instance).add_to(&mut instance);
        let Instance { hierarchy, mut derived, mut warnings, risks, .. } = instance;
        derived.extend(result.derived);
        warnings.extend(result.warnings);
        if hierarchy.processes().any(|it| it.suspended) {
            warnings.push(STAYS_SUSPENDED.to_owned());
        }
        let mut jobs = hierarchy.elements.iter().filter_map(|it| it.job.as_ref());
        if jobs.any(|it| it.retries == Some(0) && it.incident.is_none()) {
            warnings.push(NO_RETRIES.to_owned());
        }
        let grade = match (risks.is_empty(), derived.is_empty()) {
            (false, _) => Grade::AtRisk,
            (true, false) => Grade::Derived,
            (true, true) => Grade::Exact,
        };
        Outcome { grade: Some(grade), derived, warnings, risks, ..outcome }
    }
}

impl Sink for Importer<'_> {
    const FAILED: Status = Status::Rejected;

    fn deployment(
        &mut self,
        tenant_id: String,
        deployment: VersionedDeployment,
    ) -> Result<Outcome, Failure> {
        let mut whole = DeploymentImport {
            deployment,
            tenant_id,
            dry_run: self.is_dry_run,
            source: self.source.clone(),
        };
        let Plan { request, warnings: planned } = self.deleted.plan(&mut whole)?;
        let outcome = |status| Outcome::of_deployment(&whole.tenant_id, &whole.deployment, status);
        if request.deployment.versions.is_empty() && !whole.deployment.versions.is_empty() {
            self.definitions.add(&whole.tenant_id, &whole.deployment);
            return Ok(outcome(Status::Duplicate).warned(planned));
        }
        let versions = request.deployment.versions.iter();
        let processes = versions.filter(|it| it.r#type == DefinitionType::Process);
        let ImportedDeployment { definitions, mut warnings } = match self.deploy(&request)? {
            Ok(imported) => imported,
            Err(Rejected(reason)) => {
                let ids =
                    processes.map(|it| (request.tenant_id.clone(), it.id.clone(), it.version));
                self.rejected.extend(ids);
                return Ok(outcome(Status::Rejected).because(reason));
            }
        };
        self.definitions.add(&whole.tenant_id, &whole.deployment);
        self.definitions.note_created(&whole.tenant_id, &definitions);
        let suspended = processes.clone().filter(|it| it.suspended && !it.superseded);
        warnings.extend(suspended.map(|it| format!("the process '{}' {SUSPENDED}", it.id)));
        warnings.extend(processes.filter(|it| it.deleted).map(|_| DELETED.to_owned()));
        let status = match definitions.iter().all(|it| it.is_duplicate && !it.updates_start_events)
        {
            true => Status::Duplicate,
            false if self.is_dry_run => Status::Valid,
            false => Status::Imported,
        };
        Ok(outcome(status).warned(planned).warned(warnings))
    }

    fn job_limit(
        &mut self,
        tenant_id: &str,
        limit: &MovedJobLimit,
        summary: &Summary,
    ) -> Result<Outcome, Failure> {
        let Summary { deployments, instances, .. } = summary;
        let is_first_run =
            instances.duplicate == 0 && (instances.total() > 0 || deployments.duplicate == 0);
        let waits = |it: DefinitionHold| {
            let version =
                (tenant_id.to_owned(), it.process_definition_id, it.process_definition_version);
            it.source.as_ref() == Some(&self.source) && !self.deleted.contains(&version)
        };
        let is_pending = is_first_run || self.cluster.holds(tenant_id)?.into_iter().any(waits);
        limit.import(self.cluster, tenant_id, self.is_dry_run, is_pending)
    }

    fn messages(&mut self, batch: &[Message]) -> Result<Vec<Outcome>, Failure> {
        messages::import(self.cluster, &self.source, batch, self.is_dry_run)
    }

    fn instances(
        &mut self,
        tenant_id: &str,
        batch: Vec<Pending>,
        report: &mut Report<'_>,
    ) -> Result<(), Failure> {
        let mut left = Vec::new();
        for pending in batch {
            let Some(reason) = self.lacks_definition(&pending.instance) else {
                left.push(pending);
                continue;
            };
            let key = pending.instance.hierarchy.root_key();
            report.add(&Outcome::of_instance(tenant_id, key, Status::Rejected).because(reason))?;
        }
        self.definitions.load(self.cluster, tenant_id)?;
        let mut retries = Retries::default();
        while !left.is_empty() {
            let (results, mut cause) = (self.send(tenant_id, &left)?, None);
            let mut has_deployed = false;
            for (pending, result) in std::mem::take(&mut left).into_iter().zip(results) {
                let is_missing = result.status == ImportStatus::MissingDefinition;
                if is_missing && self.deploy_skipped(&pending.instance)? {
                    (has_deployed, retries) = (true, Retries::default());
                }
                if result.status == ImportStatus::Retry || (is_missing && has_deployed) {
                    cause = cause.or(result.reason);
                    left.push(pending);
                } else {
                    retries = Retries::default();
                    report.add(&self.outcome(pending.instance, result))?;
                }
            }
            if !left.is_empty() {
                self.cluster.back_off(&mut retries, cause.unwrap_or_default())?;
            }
        }
        Ok(())
    }
}
