//! Compares a source with what the cluster has imported from it. It changes neither.

mod compare;
mod facts;
mod leftovers;

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::fnv;
use skep_rest_model::hierarchy::VersionedDeployment;
use skep_rest_model::imports::{
    DeploymentImport, ExportedHierarchy, HierarchyPage, ImportReadback, ImportedDefinition,
    ImportedDeployment, SuspendedImports,
};
use skep_terminal::failure::Failure;

pub(crate) use self::facts::{Fact, Facts};
use self::leftovers::Leftovers;
use crate::batches::{Options, Pending, Sink, read_all};
use crate::check::numbers;
use crate::cluster::{Cluster, Rejected, to_json, unexpected};
use crate::job_limits::MovedJobLimit;
use crate::messages::{self, Message};
use crate::models::Definitions;
use crate::report::{Outcome, Report, Status, Summary};
use crate::source::{Instance, Source};
use crate::tree;

const GONE: &str =
    "it was imported, but the source no longer has it. Cancel it here if it has ended there";

/// Reports each deployment and instance as equal or different, and then the suspended imports that the source lacks.
/// Buffered messages and job limits that it lacks are warnings.
///
/// # Errors
/// When the source or the cluster fails as a whole.
pub fn verify(
    cluster: &Cluster,
    source: &mut dyn Source,
    options: &Options,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    let mut verifier = Verifier {
        cluster,
        source: source.name().to_owned(),
        seen: BTreeMap::new(),
        definitions: Definitions::default(),
        leftovers: Leftovers::default(),
    };
    read_all(source, options, &mut verifier, report)?;
    if source.is_partial() {
        return Ok(());
    }
    for (tenant_id, mut seen) in verifier.seen {
        if source.has_messages_and_job_limits() {
            report.summary.run_warnings.extend(verifier.leftovers.warnings(cluster, &tenant_id)?);
        }
        seen.sort_unstable();
        let request = SuspendedImports { source: verifier.source.clone(), tenant_id, after: None };
        cluster.pages("/v2/imports/suspended", &request, |page: Vec<ExportedHierarchy>| {
            for ExportedHierarchy { source_key, process_instance_key, .. } in page {
                let key = source_key.unwrap_or_default();
                if seen.binary_search(&fnv::hash(key.as_bytes())).is_err() {
                    let outcome = Outcome::of_instance(&request.tenant_id, &key, Status::Different);
                    report.add(
                        &Outcome { process_instance_key, ..outcome }.because(GONE.to_owned()),
                    )?;
                }
            }
            Ok(())
        })?;
    }
    Ok(())
}

struct Verifier<'a> {
    cluster: &'a Cluster,
    source: String,
    /// By tenant: the hashes of the source's keys. These eight bytes are all that is kept of an instance.
    seen: BTreeMap<String, Vec<u64>>,
    definitions: Definitions,
    leftovers: Leftovers,
}

fn status(differences: &[String]) -> Status {
    if differences.is_empty() { Status::Equal } else { Status::Different }
}

/// The variables that the engine has added to each element, if the source has not run the input mappings.
fn mapped_inputs<'a>(
    definitions: &'a Definitions,
    instance: &'a Instance,
) -> BTreeSet<(&'a str, &'a str)> {
    let mut names = BTreeSet::new();
    if !instance.hierarchy.map_inputs {
        return names;
    }
    let nodes = tree::nodes(&instance.hierarchy);
    for node in &nodes {
        let process = nodes[node.instance].element.process.as_ref();
        let version = process.and_then(|it| definitions.of(&instance.tenant_id, it));
        let modeled = version.and_then(|it| it.process.as_ref()?.find(&node.element.element_id));
        let targets =
            modeled.into_iter().flat_map(|it| &it.1.inputs).filter_map(|it| it.target.first());
        names.extend(targets.map(|name| (node.element.key.as_str(), &**name)));
    }
    names
}

fn compared(definitions: &Definitions, instance: &Instance, copy: ExportedHierarchy) -> Outcome {
    let cause = copy.reason.unwrap_or_default();
    let reasons = match (&copy.hierarchy, copy.process_instance_key) {
        (Some(hierarchy), _) => {
            let inputs = mapped_inputs(definitions, instance);
            let mut found = compare::differences(&instance.hierarchy, hierarchy, &inputs);
            // The facts would repeat those differences.
            if found.is_empty() {
                found = facts::differences(&instance.facts, hierarchy);
            }
            found.extend(numbers::of_hierarchy(&instance.hierarchy));
            found
        }
        (None, Some(_)) => vec![format!("its copy cannot be compared, because {cause}")],
        (None, None) => vec![cause],
    };
    let outcome =
        Outcome::of_instance(&instance.tenant_id, instance.hierarchy.root_key(), status(&reasons));
    Outcome { process_instance_key: copy.process_instance_key, reasons, ..outcome }
}

impl Sink for Verifier<'_> {
    const FAILED: Status = Status::Different;

    fn deployment(
        &mut self,
        tenant_id: String,
        deployment: VersionedDeployment,
    ) -> Result<Outcome, Failure> {
        self.seen.entry(tenant_id.clone()).or_default();
        let request =
            DeploymentImport { deployment, tenant_id, dry_run: true, source: self.source.clone() };
        self.definitions.add(&request.tenant_id, &request.deployment);
        let is_missing = |definition: &&ImportedDefinition| {
            let mut deleted = request.deployment.versions.iter().filter(|it| it.deleted);
            !definition.is_duplicate
                && !deleted.any(|it| it.r#type == definition.r#type && it.id == definition.id)
        };
        let reasons = match self.cluster.try_post("/v2/imports/deployments", &to_json(&request))? {
            Ok(ImportedDeployment { definitions, .. }) => {
                let missing =
                    definitions.iter().filter(is_missing).map(|it| (it, "is not deployed here"));
                let moved_on = definitions.iter().filter(|it| it.updates_start_events);
                let moved_on = moved_on
                    .map(|it| (it, "has start events in another state here; import it again"));
                missing
                    .chain(moved_on)
                    .map(|(it, what)| format!("version {} of '{}' {what}", it.version, it.id))
                    .collect()
            }
            Err(Rejected(reason)) => vec![reason],
        };
        let outcome =
            Outcome::of_deployment(&request.tenant_id, &request.deployment, status(&reasons));
        Ok(Outcome { reasons, ..outcome })
    }

    fn instances(
        &mut self,
        tenant_id: &str,
        batch: Vec<Pending>,
        report: &mut Report<'_>,
    ) -> Result<(), Failure> {
        let keys = batch.iter().map(|it| it.instance.hierarchy.root_key().to_owned());
        let mut request = ImportReadback {
            source: self.source.clone(),
            source_keys: keys.collect(),
            tenant_id: tenant_id.to_owned(),
        };
        let seen = self.seen.entry(tenant_id.to_owned()).or_default();
        seen.extend(request.source_keys.iter().map(|key| fnv::hash(key.as_bytes())));
        if batch.iter().any(|it| it.instance.hierarchy.map_inputs) {
            self.definitions.load(self.cluster, tenant_id)?;
        }
        let mut batch = batch.into_iter();
        while !request.source_keys.is_empty() {
            let page: HierarchyPage = self.cluster.post("/v2/imports/readback", &request)?;
            if !(1..=request.source_keys.len()).contains(&page.items.len()) {
                return Err(unexpected("it has no item, or more than were asked for"));
            }
            request.source_keys.drain(..page.items.len());
            for (copy, pending) in page.items.into_iter().zip(&mut batch) {
                report.add(&compared(&self.definitions, &pending.instance, copy))?;
            }
        }
        Ok(())
    }

    fn job_limit(
        &mut self,
        tenant_id: &str,
        limit: &MovedJobLimit,
        _: &Summary,
    ) -> Result<Outcome, Failure> {
        self.leftovers.exclude_limit(tenant_id, limit);
        limit.verify(self.cluster, tenant_id)
    }

    fn messages(&mut self, batch: &[Message]) -> Result<Vec<Outcome>, Failure> {
        batch.iter().for_each(|it| self.leftovers.exclude_message(it));
        messages::verify(self.cluster, &self.source, batch)
    }

    fn blocked(&mut self, tenant_id: &str, key: &str) {
        self.seen.entry(tenant_id.to_owned()).or_default().push(fnv::hash(key.as_bytes()));
    }
}
