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
    instances: BTreeMap<String, Vec<Pending>>,
    messages: BTreeMap<String, Vec<Message>>,
    count: usize,
    bytes: usize,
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

/// Passes the items of a source to a sink, each under its target tenant.
struct Dispatcher<'a, 'b, S> {
    options: &'a Options,
    sink: &'a mut S,
    report: &'a mut Report<'b>,
    batches: Batches,
    /// They come last: each with its target tenant, or its outcome if it has none.
    limits: Vec<(Result<String, Outcome>, MovedJobLimit)>,
    /// The progress of the source.
    done: Option<f64>,
}

impl<S: Sink> Dispatcher<'_, '_, S> {
    fn add(&mut self, item: Item) -> Result<(), Failure> {
        match item {
            Item::Deployment { tenant_id, deployment } => {
                let outcome = match self.tenant(&tenant_id) {
                    Ok(tenant_id) => self.sink.deployment(tenant_id, deployment)?,
                    Err(reason) => {
                        Outcome::of_deployment(&tenant_id, &deployment, S::FAILED).because(reason)
                    }
                };
                self.report.add(&outcome)?;
                self.report.progress(self.done);
            }
            Item::JobLimit { tenant_id, limit } => {
                let target = self.tenant(&tenant_id);
                let failed = |reason| limit.outcome(&tenant_id, S::FAILED).because(reason);
                self.limits.push((target.map_err(failed), limit));
            }
            Item::Message(message) => match self.tenant(&message.tenant_id) {
                Ok(tenant_id) => {
                    self.reserve(to_json(&message.message).len())?;
                    let batch = self.batches.messages.entry(tenant_id.clone()).or_default();
                    batch.push(Message { tenant_id, ..message });
                }
                Err(reason) => self.report.add(&message.outcome(S::FAILED).because(reason))?,
            },
            Item::Instance(instance) => self.add_instance(instance)?,
            Item::Blocked { tenant_id, key, reason } => self.block(&tenant_id, &key, reason)?,
        }
        Ok(())
    }

    fn add_instance(&mut self, mut instance: Instance) -> Result<(), Failure> {
        if self.options.ignores_suspension {
            let processes =
                instance.hierarchy.elements.iter_mut().filter_map(|it| it.process.as_mut());
            processes.for_each(|process| process.suspended = false);
        }
        let json = to_json(&instance.hierarchy);
        let reason = match self.tenant(&instance.tenant_id) {
            Ok(tenant_id) if json.len() <= FILE_ENTRY_BYTES_MAX => {
                self.reserve(json.len())?;
                let batch = self.batches.instances.entry(tenant_id.clone()).or_default();
                batch.push(Pending { instance: Instance { tenant_id, ..instance }, json });
                return Ok(());
            }
            Ok(_) => format!(
                "it has more than {FILE_ENTRY_BYTES_MAX} bytes of JSON. Move large variables to documents"
            ),
            Err(reason) => reason,
        };
        self.block(&instance.tenant_id, instance.hierarchy.root_key(), reason)
    }

    fn block(&mut self, tenant_id: &str, key: &str, reason: String) -> Result<(), Failure> {
        if let Ok(tenant_id) = target_tenant(tenant_id, self.options) {
            self.sink.blocked(&tenant_id, key);
        }
        self.report.add(&Outcome::of_instance(tenant_id, key, S::FAILED).because(reason))
    }

    /// Like [`target_tenant`], with a warning if the tenant changes: a later run without the option would import the
    /// item a second time.
    fn tenant(&mut self, own: &str) -> Result<String, String> {
        let target = target_tenant(own, self.options)?;
        if target != stored_tenant(own) {
            self.report.summary.run_warnings.insert(format!(
                "entries of the default tenant go to the tenant '{target}', because --tenant or SKEP_TENANT names it. \
                 Name it in every run: a run without it imports them a second time"
            ));
        }
        Ok(target)
    }

    /// Counts an item of this size, after sending the batches if it does not fit.
    fn reserve(&mut self, bytes: usize) -> Result<(), Failure> {
        if self.batches.count >= BATCH_HIERARCHIES_MAX
            || self.batches.bytes + bytes > BATCH_JSON_BYTES_MAX
        {
            self.flush()?;
            self.report.progress(self.done);
        }
        self.batches.count += 1;
        self.batches.bytes += bytes;
        Ok(())
    }

    fn flush(&mut self) -> Result<(), Failure> {
        let Batches { instances, messages, .. } = std::mem::take(&mut self.batches);
        for batch in messages.values() {
            self.sink.messages(batch)?.iter().try_for_each(|it| self.report.add(it))?;
        }
        for (tenant_id, batch) in instances {
            self.sink.instances(&tenant_id, batch, self.report)?;
        }
        Ok(())
    }
}

/// If the source fails, the items before that are still passed on.
pub(crate) fn read_all(
    source: &mut dyn Source,
    options: &Options,
    sink: &mut impl Sink,
    report: &mut Report<'_>,
) -> Result<(), Failure> {
    if source.name().trim().is_empty() || source.name().len() > SOURCE_KEY_BYTES_MAX {
        let message = format!("the name of the source must have 1 to {SOURCE_KEY_BYTES_MAX} bytes");
        return Err(Failure::Usage(message));
    }
    let (batches, limits) = Default::default();
    let mut dispatcher = Dispatcher { options, sink, report, batches, limits, done: None };
    let end = loop {
        let read = source.read();
        dispatcher.done = source.progress();
        match read {
            Ok(Some(item)) => dispatcher.add(item)?,
            end => break end.map(drop),
        }
    };
    dispatcher.report.summary.run_warnings.extend(source.run_warnings());
    dispatcher.flush()?;
    for (target, limit) in dispatcher.limits {
        let outcome = match target {
            Ok(tenant_id) => sink.job_limit(&tenant_id, &limit, &report.summary)?,
            Err(outcome) => outcome,
        };
        report.add(&outcome)?;
    }
    report.progress(source.progress());
    end
}
