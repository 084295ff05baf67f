//! Writes the deployments, job limits, buffered messages and running instances of a cluster as a file.

mod receivers;
mod start_events;

use std::io::Write;

use skep_rest_model::hierarchy::{DefinitionType, VersionedDeployment};
use skep_rest_model::imports::{
    DeploymentExport, ExportedHierarchy, ExportedMessage, InstanceExport,
};
use skep_terminal::failure::Failure;

use self::receivers::Receivers;
use self::start_events::StartEvents;
use crate::cluster::{Cluster, Rejected, to_json};
use crate::file::{Blocked, Entry, Header};
use crate::report::{Kind, Outcome, Report, Status};
use crate::{job_limits, models};

/// What is exported.
#[derive(Clone, Debug, Default)]
pub struct ExportOptions {
    /// The name of the cluster in the file.
    pub source: String,
    /// `None` for all tenants of the caller.
    pub tenant_id: Option<String>,
    /// Only the hierarchies whose root is an instance of this process. All definitions are exported, and the
    /// start events of the others stay closed.
    pub process_id: Option<String>,
}

struct Exporter<'a, 'b> {
    cluster: &'a Cluster,
    process_id: Option<&'a str>,
    out: &'a mut dyn Write,
    report: &'a mut Report<'b>,
    entries: u64,
    has_process: bool,
    /// What could not be read, and stays behind.
    warnings: Vec<String>,
}

fn unwritable(error: std::io::Error) -> Failure {
    Failure::Local(format!("cannot write the export: {error}"))
}

/// Exports without changing the cluster. Each hierarchy is consistent; the file as a whole is no snapshot.
///
/// # Errors
/// When the cluster or `out` fails. The last entry is missing then, so an import knows that the file is incomplete.
pub fn export(
    cluster: &Cluster,
    options: &ExportOptions,
    out: &mut dyn Write,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    let tenants = cluster.tenants(options.tenant_id.as_deref())?;
    let process_id = options.process_id.as_deref();
    writeln!(out, "{}", to_json(&Header::new(&options.source, process_id.is_some())))
        .map_err(unwritable)?;
    let mut exporter = Exporter {
        cluster,
        process_id,
        out,
        report,
        entries: 0,
        has_process: false,
        warnings: Vec::new(),
    };
    exporter.job_limits(&tenants)?;
    for tenant_id in &tenants {
        let receivers = exporter.deployments(tenant_id)?;
        exporter.messages(tenant_id, &receivers)?;
        exporter.instances(tenant_id)?;
    }
    let Exporter { entries, has_process, warnings, .. } = exporter;
    if let Some(id) = process_id.filter(|_| !has_process) {
        let advice = "Check --process and --tenant against `skep list definitions`.";
        return Err(Failure::guided(4, format!("no process '{id}' is deployed"), advice));
    }
    report.summary.run_warnings.extend(warnings.iter().cloned());
    let end = Entry { end: true, entries: Some(entries), warnings, ..Entry::default() };
    writeln!(out, "{}", to_json(&end)).and_then(|()| out.flush()).map_err(unwritable)
}

impl Exporter<'_, '_> {
    fn write(&mut self, tenant_id: &str, entry: Entry, outcome: &Outcome) -> Result<(), Failure> {
        let entry = Entry { tenant_id: tenant_id.to_owned(), ..entry };
        writeln!(self.out, "{}", to_json(&entry)).map_err(unwritable)?;
        self.entries += 1;
        self.report.add(outcome)
    }

    fn left_behind(&mut self, what: &str, Rejected(cause): Rejected) {
        self.warnings
            .push(format!("any {what} stay in the source, because they cannot be read: {cause}"));
    }

    fn job_limits(&mut self, tenants: &[String]) -> Result<(), Failure> {
        if let Some(tenant_id) = tenants.first()
            && job_limits::may_be_hidden(self.cluster, tenant_id)?
        {
            let cause = Rejected("that needs SYSTEM READ_JOB_METRIC on `*`".to_owned());
            self.left_behind("other job limits and pauses", cause);
        }
        let limits = job_limits::list(self.cluster)?;
        let limits = limits.map_err(|denial| self.left_behind("job limits and pauses", denial));
        for (tenant_id, limit) in limits.into_iter().flatten().filter(|it| tenants.contains(&it.0))
        {
            let outcome = limit.outcome(&tenant_id, Status::Exported);
            self.write(&tenant_id, Entry { job_limit: Some(limit), ..Entry::default() }, &outcome)?;
        }
        Ok(())
    }

    fn deployments(&mut self, tenant_id: &str) -> Result<Receivers, Failure> {
        let (cluster, mut receivers) = (self.cluster, Receivers::default());
        let starts = StartEvents::read(cluster, tenant_id)?;
        let request = DeploymentExport { tenant_id: tenant_id.to_owned(), after: None };
        cluster.pages("/v2/exports/deployments", &request, |page| {
            for mut deployment in page {
                self.describe(&mut deployment, &starts, &mut receivers);
                let outcome = Outcome::of_deployment(tenant_id, &deployment, Status::Exported);
                let entry = Entry { deployment: Some(deployment), ..Entry::default() };
                self.write(tenant_id, entry, &outcome)?;
            }
            self.report.progress(None);
            Ok(())
        })?;
        Ok(receivers)
    }

    fn describe(
        &mut self,
        deployment: &mut VersionedDeployment,
        starts: &StartEvents,
        receivers: &mut Receivers,
    ) {
        for process in deployment.resources.iter().flat_map(models::processes) {
            receivers.add(&process);
            let mut versions = deployment.versions.iter_mut();
            let Some(entry) =
                versions.find(|it| it.r#type == DefinitionType::Process && it.id == *process.id)
            else {
                continue;
            };
            let is_selected = self.process_id.is_none_or(|id| id == entry.id);
            self.has_process |= is_selected;
            entry.superseded |= !is_selected;
            if !entry.superseded && !entry.deleted {
                starts.describe(&process, entry);
            }
        }
    }

    fn messages(&mut self, tenant_id: &str, receivers: &Receivers) -> Result<(), Failure> {
        let (cluster, names) = (self.cluster, self.process_id.and_then(|id| receivers.names(id)));
        let read = cluster.optional_items("/v2/exports/messages", tenant_id, |item| {
            let ExportedMessage { message, warnings } = item;
            if names.as_ref().is_some_and(|names| !names.contains(message.name.as_str())) {
                return Ok(());
            }
            let outcome = Outcome::of(Kind::Message, tenant_id, &message.key, Status::Exported);
            let outcome = outcome.warned(warnings.clone());
            let entry = Entry { message: Some(message), warnings, ..Entry::default() };
            self.write(tenant_id, entry, &outcome)
        })?;
        read.unwrap_or_else(|denial| self.left_behind("buffered messages", denial));
        Ok(())
    }

    fn instances(&mut self, tenant_id: &str) -> Result<(), Failure> {
        let process_definition_id = self.process_id.unwrap_or_default().to_owned();
        let request =
            InstanceExport { tenant_id: tenant_id.to_owned(), process_definition_id, after: None };
        self.cluster.pages("/v2/exports/instances", &request, |page| {
            for item in page {
                let (entry, outcome) = entry_of(tenant_id, item);
                self.write(tenant_id, entry, &outcome)?;
            }
            self.report.progress(None);
            Ok(())
        })
    }
}

fn entry_of(tenant_id: &str, item: ExportedHierarchy) -> (Entry, Outcome) {
    let key = item.process_instance_key.unwrap_or_default().to_string();
    let entry = Entry::default();
    if item.hierarchy.is_some() {
        let warnings: Vec<String> = item.reason.into_iter().collect();
        let outcome =
            Outcome::of_instance(tenant_id, &key, Status::Exported).warned(warnings.clone());
        return (Entry { hierarchy: item.hierarchy, warnings, ..entry }, outcome);
    }
    let reason = format!("it cannot be exported, because {}", item.reason.unwrap_or_default());
    let outcome = Outcome::of_instance(tenant_id, &key, Status::Rejected).because(reason.clone());
    (Entry { blocked: Some(Blocked { key, reason }), ..entry }, outcome)
}
