//! The outcome of each item, and their counts.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use skep_protocol::tenant_or_default;
use skep_rest_model::Key;
use skep_rest_model::hierarchy::VersionedDeployment;
use skep_rest_model::imports::ImportStatus;
use skep_terminal::failure::Failure;

use crate::limits::TALLIED_TEXTS_MAX;

/// What an [`Outcome`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    /// Files that were deployed together.
    Deployment,
    /// A root process instance, with those that it has called.
    Instance,
    /// A buffered message.
    Message,
    /// The limit or the pause of a job type.
    JobLimit,
}

/// What has happened to an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Status {
    /// It is in the file.
    Exported,
    /// It is in the cluster now.
    Imported,
    /// A dry run would import it.
    Valid,
    /// The cluster had it already.
    Duplicate,
    /// It cannot be exported or imported.
    Rejected,
    /// The source and the cluster agree.
    Equal,
    /// They do not.
    Different,
}

impl From<ImportStatus> for Status {
    fn from(status: ImportStatus) -> Self {
        match status {
            ImportStatus::Imported => Self::Imported,
            ImportStatus::Valid => Self::Valid,
            ImportStatus::Duplicate => Self::Duplicate,
            ImportStatus::Rejected | ImportStatus::MissingDefinition | ImportStatus::Retry => {
                Self::Rejected
            }
        }
    }
}

/// How faithful the import of an instance is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Grade {
    /// The source has stated everything, and no risk was found.
    Exact,
    /// The source's reader or the engine has inferred a part.
    Derived,
    /// It can be imported, but may then fail or go on differently.
    AtRisk,
    /// It cannot be imported.
    Blocked,
}

/// The result for one item; a line of a report.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outcome {
    /// What it is.
    #[serde(rename = "type")]
    pub kind: Kind,
    /// Its tenant.
    pub tenant_id: String,
    /// The key of an instance or a message in the source, the first definition of a deployment, or a job type.
    pub source_key: String,
    /// What has happened to it.
    pub status: Status,
    /// Of an instance that this run has validated or rejected.
    pub grade: Option<Grade>,
    /// The key of an instance in the cluster.
    pub process_instance_key: Option<Key>,
    /// Why it was rejected, or its differences.
    pub reasons: Vec<String>,
    /// What was inferred.
    pub derived: Vec<String>,
    /// What may not be intended.
    pub warnings: Vec<String>,
    /// Why it may fail or go on differently.
    pub risks: Vec<String>,
}

impl Outcome {
    pub(crate) fn of_instance(tenant_id: &str, source_key: &str, status: Status) -> Self {
        Self::of(Kind::Instance, tenant_id, source_key, status)
    }

    pub(crate) fn of(kind: Kind, tenant_id: &str, source_key: &str, status: Status) -> Self {
        Self {
            kind,
            tenant_id: tenant_or_default(tenant_id).to_owned(),
            source_key: source_key.to_owned(),
            status,
            grade: (kind == Kind::Instance && status == Status::Rejected).then_some(Grade::Blocked),
            process_instance_key: None,
            reasons: Vec::new(),
            derived: Vec::new(),
            warnings: Vec::new(),
            risks: Vec::new(),
        }
    }

    pub(crate) fn of_deployment(
        tenant_id: &str,
        deployment: &VersionedDeployment,
        status: Status,
    ) -> Self {
        let first = deployment.versions.first().map(|it| format!("{} v{}", it.id, it.version));
        let name = first.or_else(|| deployment.resources.first().map(|it| it.name.clone()));
        Self::of(Kind::Deployment, tenant_id, &name.unwrap_or_default(), status)
    }

    pub(crate) fn because(mut self, reason: String) -> Self {
        self.reasons.push(reason);
        self
    }

    pub(crate) fn warned(mut self, warnings: impl IntoIterator<Item = String>) -> Self {
        self.warnings.extend(warnings);
        self
    }
}

/// The items with each [`Status`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[allow(missing_docs, reason = "they have the names of the statuses")]
pub struct Counts {
    pub exported: u64,
    pub imported: u64,
    pub valid: u64,
    pub duplicate: u64,
    pub rejected: u64,
    pub equal: u64,
    pub different: u64,
}

impl Counts {
    /// All items.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.exported + self.imported + self.valid + self.duplicate + self.equal + self.failed()
    }

    /// Those that are rejected or different.
    #[must_use]
    pub fn failed(&self) -> u64 {
        self.rejected + self.different
    }
}

/// The instances with each [`Grade`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[allow(missing_docs, reason = "they have the names of the grades")]
pub struct Grades {
    pub exact: u64,
    pub derived: u64,
    #[serde(rename = "atRisk")]
    pub at_risk: u64,
    pub blocked: u64,
}

/// The counts of a run so far.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Summary {
    /// Deployments.
    pub deployments: Counts,
    /// Root process instances.
    pub instances: Counts,
    /// Buffered messages.
    pub messages: Counts,
    /// Job limits and pauses.
    #[serde(rename = "jobLimits")]
    pub job_limits: Counts,
    /// Root process instances by grade.
    pub grades: Grades,
    /// How many instances have each derived value.
    pub derived: BTreeMap<String, u64>,
    /// How many items have each risk.
    pub risks: BTreeMap<String, u64>,
    /// How many items have each warning.
    pub warnings: BTreeMap<String, u64>,
    /// Warnings about the run as a whole.
    #[serde(rename = "runWarnings")]
    pub run_warnings: BTreeSet<String>,
}

/// Shows or stores the results of a run as they arrive.
pub trait Observer {
    /// Receives the result for one item.
    ///
    /// # Errors
    /// When it cannot be stored, which ends the run.
    fn outcome(&mut self, outcome: &Outcome) -> Result<(), Failure>;

    /// Is called after each request. `done` is from 0 to 1, if the source knows it.
    fn progress(&mut self, summary: &Summary, done: Option<f64>);
}

/// Counts the outcomes of a run, and hands them on. The summary is valid after a failure too.
pub struct Report<'a> {
    /// The counts.
    pub summary: Summary,
    observer: &'a mut dyn Observer,
}

impl<'a> Report<'a> {
    /// A report without any outcome.
    pub fn new(observer: &'a mut dyn Observer) -> Self {
        Self { summary: Summary::default(), observer }
    }

    pub(crate) fn add(&mut self, outcome: &Outcome) -> Result<(), Failure> {
        let summary = &mut self.summary;
        let counts = match outcome.kind {
            Kind::Deployment => &mut summary.deployments,
            Kind::Instance => &mut summary.instances,
            Kind::Message => &mut summary.messages,
            Kind::JobLimit => &mut summary.job_limits,
        };
        match outcome.status {
            Status::Exported => counts.exported += 1,
            Status::Imported => counts.imported += 1,
            Status::Valid => counts.valid += 1,
            Status::Duplicate => counts.duplicate += 1,
            Status::Rejected => counts.rejected += 1,
            Status::Equal => counts.equal += 1,
            Status::Different => counts.different += 1,
        }
        match outcome.grade {
            Some(Grade::Exact) => summary.grades.exact += 1,
            Some(Grade::Derived) => summary.grades.derived += 1,
            Some(Grade::AtRisk) => summary.grades.at_risk += 1,
            Some(Grade::Blocked) => summary.grades.blocked += 1,
            None => {}
        }
        tally(&mut summary.derived, &outcome.derived);
        tally(&mut summary.risks, &outcome.risks);
        tally(&mut summary.warnings, &outcome.warnings);
        self.observer.outcome(outcome)
    }

    pub(crate) fn progress(&mut self, done: Option<f64>) {
        self.observer.progress(&self.summary, done);
    }
}

fn tally(counts: &mut BTreeMap<String, u64>, texts: &[String]) {
    for text in texts {
        let has_room = counts.len() < TALLIED_TEXTS_MAX || counts.contains_key(text);
        let text = if has_room { text.as_str() } else { "others, which --report lists" };
        *counts.entry(text.to_owned()).or_default() += 1;
    }
}
