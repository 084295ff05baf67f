//! Compares a source with what the cluster has imported from it. It changes neither.

mod compare;

use std::collections::BTreeMap;

use skep_protocol::fnv;
use skep_rest_model::hierarchy::VersionedDeployment;
use skep_rest_model::imports::{
    DeploymentImport, ExportedHierarchy, HierarchyPage, ImportReadback, ImportedDefinition,
    ImportedDeployment, SuspendedImports,
};
use skep_terminal::failure::Failure;

use crate::batches::{Options, Pending, Sink, read_all};
use crate::cluster::{Cluster, Rejected, to_json, unexpected};
use crate::report::{Outcome, Report, Status};
use crate::source::{Instance, Source};

/// Reports each deployment and instance as equal or different, and then the suspended imports that the source lacks.
///
/// # Errors
/// When the source or the cluster fails as a whole.
pub fn verify(
    cluster: &Cluster,
    source: &mut dyn Source,
    options: &Options,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    let mut verifier =
        Verifier { cluster, source: source.name().to_owned(), seen: BTreeMap::new() };
    read_all(source, options, &mut verifier, report)?;
    if source.is_partial() {
        return Ok(());
    }
    for (tenant_id, mut seen) in verifier.seen {
        seen.sort_unstable();
        let mut request =
            SuspendedImports { source: verifier.source.clone(), tenant_id, after: None };
        loop {
            let page: HierarchyPage = cluster.post("/v2/imports/suspended", &request)?;
            for item in page.items {
                let key = item.source_key.unwrap_or_default();
                if seen.binary_search(&fnv::hash(key.as_bytes())).is_ok() {
                    continue;
                }
                let reason = "it was imported, but the source no longer has it. Cancel it here if it has ended there";
                let outcome = Outcome::of_instance(&request.tenant_id, &key, Status::Different);
                let outcome =
                    Outcome { process_instance_key: item.process_instance_key, ..outcome };
                report.add(&outcome.because(reason.to_owned()))?;
            }
            request.after = page.next;
            if page.next.is_none() {
                break;
            }
        }
    }
    Ok(())
}

struct Verifier<'a> {
    cluster: &'a Cluster,
    source: String,
    /// By tenant: the hashes of the source's keys. These eight bytes are all that is kept of an instance.
    seen: BTreeMap<String, Vec<u64>>,
}

fn status(differences: &[String]) -> Status {
    if differences.is_empty() { Status::Equal } else { Status::Different }
}

fn compared(instance: &Instance, copy: ExportedHierarchy) -> Outcome {
    let cause = copy.reason.unwrap_or_default();
    let reasons = match (&copy.hierarchy, copy.process_instance_key) {
        (Some(hierarchy), _) => compare::differences(&instance.hierarchy, hierarchy),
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
            DeploymentImport { deployment, tenant_id, dry_run: true, ..Default::default() };
        let is_missing = |definition: &&ImportedDefinition| {
            let mut deleted = request.deployment.versions.iter().filter(|it| it.deleted);
            !definition.is_duplicate
                && !deleted.any(|it| it.r#type == definition.r#type && it.id == definition.id)
        };
        let reasons = match self.cluster.try_post("/v2/imports/deployments", &to_json(&request))? {
            Ok(ImportedDeployment { definitions, .. }) => definitions
                .iter()
                .filter(is_missing)
                .map(|it| format!("version {} of '{}' is not deployed here", it.version, it.id))
                .collect(),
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
        let mut request = ImportReadback {
            source: self.source.clone(),
            source_keys: batch
                .iter()
                .map(|it| it.instance.hierarchy.root_key().to_owned())
                .collect(),
            tenant_id: tenant_id.to_owned(),
        };
        let seen = self.seen.entry(tenant_id.to_owned()).or_default();
        seen.extend(request.source_keys.iter().map(|key| fnv::hash(key.as_bytes())));
        let mut batch = batch.into_iter();
        while !request.source_keys.is_empty() {
            let page: HierarchyPage = self.cluster.post("/v2/imports/readback", &request)?;
            if !(1..=request.source_keys.len()).contains(&page.items.len()) {
                return Err(unexpected("it has no item, or more than were asked for"));
            }
            request.source_keys.drain(..page.items.len());
            for (copy, pending) in page.items.into_iter().zip(&mut batch) {
                report.add(&compared(&pending.instance, copy))?;
            }
        }
        Ok(())
    }

    fn blocked(&mut self, tenant_id: &str, key: &str) {
        self.seen.entry(tenant_id.to_owned()).or_default().push(fnv::hash(key.as_bytes()));
    }
}
