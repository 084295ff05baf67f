//! Reads a source to its end, and groups its instances and messages into requests of one tenant.

use std::collections::BTreeMap;

use skep_protocol::limits::SOURCE_KEY_BYTES_MAX;
use skep_protocol::tenant_or_default;
use skep_rest_model::hierarchy::VersionedDeployment;
use skep_terminal::failure::Failure;

use crate::cluster::{stored_tenant, to_json};
use crate::job_limits::MovedJobLimit;
use crate::limits::{BATCH_HIERARCHIES_MAX, BATCH_JSON_BYTES_MAX, FILE_ENTRY_BYTES_MAX};
use crate::messages::Message;
use crate::report::{Outcome, Report, Status, Summary};
use crate::source::{Instance, Item, Source};

/// How a source is imported or verified.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Validate, and change nothing.
    pub is_dry_run: bool,
    /// The tenant of the items that name none. Those of another tenant are rejected.
    pub tenant_id: Option<String>,
    /// Instances that are suspended in the source count as active: they were suspended for the move.
    pub ignores_suspension: bool,
}

/// An instance, and its hierarchy as JSON.
pub(crate) struct Pending {
    pub(crate) instance: Instance,
    pub(crate) json: String,
}

/// What is done with the items of a source.
pub(crate) trait Sink {
    /// The status of an item that never reaches the cluster.
    const FAILED: Status;

    fn deployment(
        &mut self,
        tenant_id: String,
        deployment: VersionedDeployment,
    ) -> Result<Outcome, Failure>;

    fn instances(
        &mut self,
        tenant_id: &str,
        batch: Vec<Pending>,
        report: &mut Report<'_>,
    ) -> Result<(), Failure>;

    /// Comes after all other items, which `summary` has counted.
    fn job_limit(
        &mut self,
        tenant_id: &str,
        limit: &MovedJobLimit,
        summary: &Summary,
    ) -> Result<Outcome, Failure>;

    fn messages(&mut self, batch: &[Message]) -> Result<Vec<Outcome>, Failure>;

    /// Notes an instance that the source has and cannot express.
    fn blocked(&mut self, _tenant_id: &str, _key: &str) {}
}

#[derive(Default)]
struct Batches {
    by_tenant: BTreeMap<String, Vec<Pending>>,
    messages: BTreeMap<String, Vec<Message>>,
    count: usize,
    bytes: usize,
}

impl Batches {
    fn flush(&mut self, sink: &mut impl Sink, report: &mut Report<'_>) -> Result<(), Failure> {
        let Self { by_tenant, messages, .. } = std::mem::take(self);
        for batch in messages.values() {
            sink.messages(batch)?.iter().try_for_each(|it| report.add(it))?;
        }
        by_tenant.into_iter().try_for_each(|(tenant, batch)| sink.instances(&tenant, batch, report))
    }

    /// Counts an item of this size, after sending the batches if it does not fit.
    fn reserve(
        &mut self,
        bytes: usize,
        sink: &mut impl Sink,
        report: &mut Report<'_>,
        done: Option<f64>,
    ) -> Result<(), Failure> {
        if self.count >= BATCH_HIERARCHIES_MAX || self.bytes + bytes > BATCH_JSON_BYTES_MAX {
            self.flush(sink, report)?;
            report.progress(done);
        }
        self.count += 1;
        self.bytes += bytes;
        Ok(())
    }
}

/// The tenant that an item goes to, or why it goes nowhere.
fn target_tenant(own: &str, options: &Options) -> Result<String, String> {
    let own = stored_tenant(own);
    match options.tenant_id.as_deref().map(stored_tenant) {
        None => Ok(own),
        Some(given) if own.is_empty() || own == given => Ok(given),
        Some(given) => Err(format!(
            "it belongs to the tenant '{own}', but --tenant is '{}'. Omit that option, or remove the tenant from the \
             source",
            tenant_or_default(&given)
        )),
    }
}

/// Warns if an item changes its tenant. A later run without the option would import it a second time.
fn note_tenant(item: &Item, options: &Options, report: &mut Report<'_>) {
    let own = match item {
        Item::Deployment { tenant_id, .. } | Item::JobLimit { tenant_id, .. } => tenant_id,
        Item::Message(message) => &message.tenant_id,
        Item::Instance(instance) => &instance.tenant_id,
        Item::Blocked { .. } => return,
    };
    let given = stored_tenant(options.tenant_id.as_deref().unwrap_or_default());
    if !given.is_empty() && stored_tenant(own).is_empty() {
        report.summary.run_warnings.insert(format!(
            "entries of the default tenant go to the tenant '{given}', because --tenant or SKEP_TENANT names it. \
             Name it in every run: a run without it imports them a second time"
        ));
    }
}

fn prepare(mut instance: Instance, options: &Options) -> Result<Pending, String> {
    instance.tenant_id = target_tenant(&instance.tenant_id, options)?;
    if options.ignores_suspension {
        let processes = instance.hierarchy.elements.iter_mut().filter_map(|it| it.process.as_mut());
        processes.for_each(|process| process.suspended = false);
    }
    let json = to_json(&instance.hierarchy);
    if json.len() > FILE_ENTRY_BYTES_MAX {
        return Err(format!(
            "it has more than {FILE_ENTRY_BYTES_MAX} bytes of JSON. Move large variables to documents"
        ));
    }
    Ok(Pending { instance, json })
}

pub(crate) fn read_all<S: Sink>(
    source: &mut dyn Source,
    options: &Options,
    sink: &mut S,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    if source.name().trim().is_empty() || source.name().len() > SOURCE_KEY_BYTES_MAX {
        let message = format!("the name of the source must have 1 to {SOURCE_KEY_BYTES_MAX} bytes");
        return Err(Failure::Usage(message));
    }
    let (mut batches, mut limits) = (Batches::default(), Vec::new());
    let end = loop {
        let read = source.read();
        if let Ok(Some(item)) = &read {
            note_tenant(item, options, report);
        }
        let (tenant_id, key, reason) = match read {
            Ok(None) => break Ok(()),
            Err(failure) => break Err(failure),
            Ok(Some(Item::Blocked { tenant_id, key, reason })) => (tenant_id, key, reason),
            Ok(Some(Item::Deployment { tenant_id, deployment })) => {
                report.add(&match target_tenant(&tenant_id, options) {
                    Ok(tenant_id) => sink.deployment(tenant_id, deployment)?,
                    Err(reason) => {
                        Outcome::of_deployment(&tenant_id, &deployment, S::FAILED).because(reason)
                    }
                })?;
                report.progress(source.progress());
                continue;
            }
            Ok(Some(Item::JobLimit { tenant_id, limit })) => {
                limits.push((tenant_id, limit));
                continue;
            }
            Ok(Some(Item::Message(message))) => {
                match target_tenant(&message.tenant_id, options) {
                    Ok(tenant_id) => {
                        batches.reserve(
                            to_json(&message.message).len(),
                            sink,
                            report,
                            source.progress(),
                        )?;
                        batches
                            .messages
                            .entry(tenant_id.clone())
                            .or_default()
                            .push(Message { tenant_id, ..message });
                    }
                    Err(reason) => report.add(&message.outcome(S::FAILED).because(reason))?,
                }
                continue;
            }
            Ok(Some(Item::Instance(instance))) => {
                let (tenant_id, key) =
                    (instance.tenant_id.clone(), instance.hierarchy.root_key().to_owned());
                match prepare(instance, options) {
                    Err(reason) => (tenant_id, key, reason),
                    Ok(pending) => {
                        batches.reserve(pending.json.len(), sink, report, source.progress())?;
                        let tenant_id = pending.instance.tenant_id.clone();
                        batches.by_tenant.entry(tenant_id).or_default().push(pending);
                        continue;
                    }
                }
            }
        };
        if let Ok(tenant_id) = target_tenant(&tenant_id, options) {
            sink.blocked(&tenant_id, &key);
        }
        report.add(&Outcome::of_instance(&tenant_id, &key, S::FAILED).because(reason))?;
    };
    report.summary.run_warnings.extend(source.run_warnings());
    batches.flush(sink, report)?;
    for (tenant_id, limit) in limits {
        report.add(&match target_tenant(&tenant_id, options) {
            Ok(tenant_id) => sink.job_limit(&tenant_id, &limit, &report.summary)?,
            Err(reason) => limit.outcome(&tenant_id, S::FAILED).because(reason),
        })?;
    }
    report.progress(source.progress());
    end
}
