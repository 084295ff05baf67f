//! Per-minute counts of jobs and usage, and the names of variables. They are aggregated while the log is read, so that a
//! query for a month does not scan a month of rows.

use std::collections::BTreeMap;

use rusqlite::{Connection, OptionalExtension, ToSql, Transaction};
use skep_protocol::Key;

use crate::pseudonym;
use crate::schema::MINUTE_MS;
use crate::schema::row::{self, Id};

/// A minute, a job type and a worker. A job that no worker has activated has an empty worker.
type JobGroup = (i64, Id, Id);

/// Counts that are not written yet. They are kept by definition, and written by tenant.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    jobs: BTreeMap<(JobGroup, Key), JobCount>,
    /// Activated jobs with their times. An activation names no definition, and may span tenants.
    activations: BTreeMap<JobGroup, Vec<(Key, i64)>>,
    /// By minute, kind, assignee and definition.
    usage: BTreeMap<(i64, UsageKind, Id, Key), u64>,
    /// Names of variables, by process definition.
    variable_names: BTreeMap<Key, Names>,
}

/// A set of names. Instances of a definition repeat them in one order, so the successor of the last one is tried first.
#[derive(Debug, Default)]
pub(crate) struct Names {
    in_order: Vec<String>,
    indexes: BTreeMap<String, usize>,
    next: usize,
}

impl Names {
    /// Adds a name in UTF-8.
    pub(crate) fn add(&mut self, name: &[u8]) {
        if self.in_order.get(self.next).is_none_or(|expected| expected.as_bytes() != name) {
            let name = String::from_utf8_lossy(name);
            self.next = self.indexes.get(&*name).copied().unwrap_or_else(|| {
                self.indexes.insert(name.to_string(), self.in_order.len());
                self.in_order.push(name.to_string());
                self.in_order.len() - 1
            });
        }
        self.next += 1;
    }
}

/// The events of a group of jobs.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct JobCount {
    pub(crate) created: EventCount,
    taken: EventCount,
    pub(crate) completed: EventCount,
    pub(crate) failed: EventCount,
}

/// The number of events, and the time of the last one.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct EventCount {
    count: u64,
    last: Option<i64>,
}

impl EventCount {
    /// Adds `count` events.
    pub(crate) fn add(&mut self, count: usize, now: i64) {
        self.count += count as u64;
        self.last = self.last.max(Some(now));
    }

    fn merge(&mut self, other: Self) {
        self.count += other.count;
        self.last = self.last.max(other.last);
    }
}

/// The kind of a usage count. Databases store the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub(crate) enum UsageKind {
    /// The start of a root process instance.
    Instance = 0,
    /// An evaluated decision.
    Decision = 1,
    /// A user task, by its assignee.
    Assignee = 2,
    /// The end of a root process instance. It is not billed, and only feeds the rates.
    Ended = 3,
}

impl Counters {
    /// The number of pending rows.
    pub(crate) fn len(&self) -> usize {
        self.jobs.len() + self.activations.len() + self.usage.len() + self.variable_names.len()
    }

    /// The counts for this job type and worker in the minute of `now`.
    pub(crate) fn job(
        &mut self,
        definition: Key,
        job_type: &str,
        now: i64,
        worker: &str,
    ) -> &mut JobCount {
        let group = (now.div_euclid(MINUTE_MS), Id::new(job_type), Id::new(worker));
        self.jobs.entry((group, definition)).or_default()
    }

    /// Counts the activation of jobs.
    pub(crate) fn activated(&mut self, job_type: &str, now: i64, worker: &str, jobs: &[Key]) {
        let group = (now.div_euclid(MINUTE_MS), Id::new(job_type), Id::new(worker));
        self.activations.entry(group).or_default().extend(jobs.iter().map(|job| (*job, now)));
    }

    /// Counts usage.
    pub(crate) fn add_usage(
        &mut self,
        definition: Key,
        kind: UsageKind,
        now: i64,
        user: &str,
        count: usize,
    ) {
        let name = (now.div_euclid(MINUTE_MS), kind, Id::new(user), definition);
        *self.usage.entry(name).or_default() += count as u64;
    }

    /// The names of the variables that instances of a definition have.
    pub(crate) fn variable_names(&mut self, definition: Key) -> &mut Names {
        self.variable_names.entry(definition).or_default()
    }

    /// The names of the variables that were created, with their definitions.
    pub(crate) fn all_variable_names(&self) -> impl Iterator<Item = (Key, &str)> {
        self.variable_names.iter().flat_map(|(definition, names)| {
            names.in_order.iter().map(|name| (*definition, name.as_str()))
        })
    }

    /// The minutes that have counts, possibly repeated.
    pub(crate) fn minutes(&self) -> impl Iterator<Item = i64> {
        let groups = self.jobs.keys().map(|(group, _)| group).chain(self.activations.keys());
        groups.map(|(minute, ..)| *minute).chain(self.usage.keys().map(|(minute, ..)| *minute))
    }

    /// Drops the counts of events. Seeding replays the state, so its events did not happen at their timestamps.
    pub(crate) fn clear_event_counts(&mut self) {
        self.jobs.clear();
        self.activations.clear();
        self.usage.clear();
    }

    /// Adds the counts to those in the database.
    pub(crate) fn write(
        &self,
        transaction: &Transaction<'_>,
        uses_pseudonyms: bool,
    ) -> rusqlite::Result<()> {
        let has_tenants = has_tenants(transaction)?;
        // `None` is the default tenant.
        let tenant_of = |sql: &str, key: Key| -> rusqlite::Result<Option<String>> {
            if !has_tenants {
                return Ok(None);
            }
            transaction.prepare_cached(sql)?.query_row([key], |row| row.get(0)).optional()
        };
        let mut jobs: BTreeMap<(&JobGroup, Option<String>), JobCount> = BTreeMap::new();
        for ((group, definition), more) in &self.jobs {
            let count = jobs.entry((group, tenant_of(OF_DEFINITION, *definition)?)).or_default();
            count.created.merge(more.created);
            count.completed.merge(more.completed);
            count.failed.merge(more.failed);
        }
        for (group, activated) in &self.activations {
            if has_tenants {
                for (job, time) in activated {
                    jobs.entry((group, tenant_of(OF_JOB, *job)?)).or_default().taken.add(1, *time);
                }
            } else if let Some(last) = activated.iter().map(|(_, time)| *time).max() {
                jobs.entry((group, None)).or_default().taken.add(activated.len(), last);
            }
        }
        for (((minute, job_type, worker), tenant), count) in &jobs {
            let JobCount { created, taken, completed, failed } = count;
            let values = rusqlite::params![
                minute,
                job_type,
                worker,
                created.count,
                created.last,
                taken.count,
                taken.last,
                completed.count,
                completed.last,
                failed.count,
                failed.last,
            ];
            add(transaction, "job_count", values, tenant.as_ref(), ADD_JOB_COUNTS)?;
        }
        let mut usage: BTreeMap<_, u64> = BTreeMap::new();
        for ((minute, kind, user, definition), count) in &self.usage {
            let tenant = tenant_of(OF_DEFINITION, *definition)?;
            *usage.entry((*minute, *kind as u8, user, tenant)).or_default() += count;
        }
        for ((minute, kind, user, tenant), count) in &usage {
            let is_named = *kind == UsageKind::Assignee as u8;
            let pseudonym = (uses_pseudonyms && is_named).then(|| pseudonym::of(user));
            let name = pseudonym.as_deref().unwrap_or(user);
            let values = rusqlite::params![minute, kind, name, count];
            add(transaction, "usage", values, tenant.as_ref(), "count = count + excluded.count")?;
        }
        let names: Vec<(&Key, &String)> = self
            .variable_names
            .iter()
            .flat_map(|(key, names)| names.indexes.keys().map(move |name| (key, name)))
            .collect();
        let sql = "INSERT OR IGNORE INTO variable_name VALUES $rows";
        row::write(transaction, sql, 2, names.into_iter(), |parameters, (definition, name)| {
            parameters.bind(definition)?;
            parameters.bind(name)
        })
    }
}

/// Whether any definition belongs to another tenant than the default one.
pub(crate) fn has_tenants(connection: &Connection) -> rusqlite::Result<bool> {
    connection.prepare_cached("SELECT 1 FROM definition_tenant")?.exists([])
}

/// Queries for the tenant of a definition and of a job.
const OF_DEFINITION: &str = "SELECT tenant_id FROM definition_tenant WHERE definition_key = ?";
const OF_JOB: &str = "SELECT tenant_id FROM all_job JOIN definition_tenant ON definition_key = definition WHERE key = ?";

/// The latest time stays, so that it does not depend on the batches when a new leader's clock is behind.
const ADD_JOB_COUNTS: &str = "\
    created = created + excluded.created, \
    last_created = coalesce(max(excluded.last_created, last_created), excluded.last_created, last_created), \
    taken = taken + excluded.taken, \
    last_taken = coalesce(max(excluded.last_taken, last_taken), excluded.last_taken, last_taken), \
    completed = completed + excluded.completed, \
    last_completed = coalesce(max(excluded.last_completed, last_completed), excluded.last_completed, last_completed), \
    failed = failed + excluded.failed, \
    last_failed = coalesce(max(excluded.last_failed, last_failed), excluded.last_failed, last_failed)";

/// Upserts a row of counts into `table`, or for another tenant than the default one into `tenant_TABLE`.
fn add(
    transaction: &Transaction<'_>,
    table: &str,
    values: &[&dyn ToSql],
    tenant: Option<&String>,
    update: &str,
) -> rusqlite::Result<()> {
    let mut values = values.to_vec();
    values.extend(tenant.map(|it| it as &dyn ToSql));
    let prefix = if tenant.is_some() { "tenant_" } else { "" };
    let places = vec!["?"; values.len()].join(", ");
    let sql =
        format!("INSERT INTO {prefix}{table} VALUES ({places}) ON CONFLICT DO UPDATE SET {update}");
    transaction.prepare_cached(&sql)?.execute(&*values).map(drop)
}
