//! The backup store, schedule and retention.

#[cfg(test)]
mod tests;
mod values;
mod zeebe;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use skep_broker_api::{Archiving, Retention, Schedule};
use skep_object_storage::{Provider, Purpose, StoreConfig};
use skep_terminal::failure::Failure;

use crate::declaration::{Declaration, Role};
use crate::flags::StoreOptions;
use crate::properties::canonical;
use crate::report::Problem;
use crate::resolver::Resolver;
use crate::settings::*;
pub use values::{BackupInterval, BackupSchedule};

/// The settings that locate a store. `skep restore` and `skep backup` have them too.
pub(crate) const STORE_SETTINGS: [&Declaration; 7] = [
    &BACKUP_DIR.declaration,
    &BACKUP_URL.declaration,
    &BACKUP_ENDPOINT.declaration,
    &BACKUP_REGION.declaration,
    &BACKUP_PATH_STYLE.declaration,
    &BACKUP_CA_FILE.declaration,
    &BACKUP_TIMEOUT.declaration,
];

/// Where backups are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BackupLocation {
    /// See [`BACKUP_DIR`].
    Folder(PathBuf),
    /// See [`BACKUP_URL`].
    Bucket(Box<StoreConfig>),
}

/// The backup settings of a broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupConfig {
    /// The store; `None` if backups are off.
    pub location: Option<BackupLocation>,
    /// See [`BACKUP_SCHEDULE`].
    pub schedule: Option<Schedule>,
    /// See [`BACKUP_RETENTION`].
    pub retention: Option<Retention>,
    /// See [`BACKUP_INCREMENTAL`] and [`BACKUP_CONTINUOUS`].
    pub archiving: Option<Archiving>,
}

impl BackupConfig {
    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        let location = lenient_location(resolver);
        let (schedule, retention) =
            (resolver.get(&BACKUP_SCHEDULE).0, resolver.get(&BACKUP_RETENTION));
        let (is_incremental, is_continuous) =
            (resolver.get(&BACKUP_INCREMENTAL), resolver.get(&BACKUP_CONTINUOUS));
        let needs_store: [(&Declaration, _); 4] = [
            (&BACKUP_SCHEDULE, schedule.is_some()),
            (&BACKUP_RETENTION, retention.is_some()),
            (&BACKUP_INCREMENTAL, is_incremental),
            (&BACKUP_CONTINUOUS, is_continuous),
        ];
        for (setting, _) in
            needs_store.into_iter().filter(|(_, is_set)| *is_set && location.is_none())
        {
            let message = "needs a backup store; set --backup-url or --backup-dir";
            if is_own(resolver, setting) {
                resolver.reject(&[setting, &BACKUP_URL, &BACKUP_DIR], message);
            } else {
                // Earlier releases started with this Camunda setting.
                resolver.warn_if_set(setting, message);
            }
        }
        // Earlier releases ignored Camunda's retention, so alone it must not start to delete manual backups.
        let is_inert = schedule.is_none() && !is_own(resolver, &BACKUP_RETENTION);
        if is_inert && location.is_some() {
            resolver.warn_if_set(
                &BACKUP_RETENTION,
                "ignored without a schedule; set --backup-retention",
            );
        }
        let interval = resolver.get(&BACKUP_CHECKPOINT_INTERVAL).0;
        let archiving = Some(Archiving { interval, is_continuous });
        let archiving =
            archiving.filter(|_| (is_incremental || is_continuous) && location.is_some());
        if archiving.is_none() {
            resolver.warn_if_set(
                &BACKUP_CHECKPOINT_INTERVAL,
                "ignored without --backup-continuous or --backup-incremental",
            );
        }
        // Restore points need a backup to build on, and only the deletion of backups expires them.
        let daily = || archiving.filter(|it| it.is_continuous).and(Schedule::cron("@daily").ok());
        Self {
            location,
            schedule: schedule.or_else(daily),
            retention: retention.filter(|_| !is_inert),
            archiving,
        }
    }
}

/// The store of a broker. Earlier releases started whatever Zeebe's backup settings said, so their errors are warnings.
fn lenient_location(resolver: &mut Resolver) -> Option<BackupLocation> {
    let before = resolver.report.errors.len();
    let mut location = BackupLocation::read(resolver);
    let has_own_url = is_own(resolver, &BACKUP_URL);
    if !has_own_url && matches!(location, Some(BackupLocation::Bucket(_))) {
        if resolver.get(&IN_MEMORY) {
            resolver.warn_if_set(&BACKUP_URL, "ignored with --in-memory");
        }
        if resolver.get(&IN_MEMORY) || resolver.report.errors.len() > before {
            location = resolver.get(&BACKUP_DIR).map(BackupLocation::Folder);
        }
    }
    if resolver.get(&IN_MEMORY) && !is_own(resolver, &BACKUP_DIR) {
        resolver.warn_if_set(&BACKUP_DIR, "ignored with --in-memory");
        location.take_if(|it| matches!(it, BackupLocation::Folder(_)));
    }
    for (index, mut problem) in std::mem::take(&mut resolver.report.errors).into_iter().enumerate()
    {
        let is_zeebes = match &problem.origin {
            Some(origin) => zeebe::owns(&origin.name),
            None => index >= before && !has_own_url,
        };
        if is_zeebes {
            problem.message.insert_str(0, "ignored: ");
            resolver.report.warnings.push(problem);
        } else {
            resolver.report.errors.push(problem);
        }
    }
    location
}

impl BackupLocation {
    /// Resolves the store as a broker would, for a command that uses it directly. Other settings may be invalid.
    ///
    /// # Errors
    /// Every invalid backup setting, with its origin.
    pub fn resolve(
        flags: &StoreOptions,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Option<Self>, Failure> {
        let mut resolver = if flags.has(&BACKUP_DIR) {
            // The flag overrides every other source, so their errors must not stop a restore.
            Resolver::load(Role::Broker, &flags.0, &BTreeMap::new(), None)
        } else {
            Resolver::load(Role::Broker, &flags.0, environment, file)
        };
        let is_relevant = |name: &str| {
            let has = |part: &str| canonical(name).contains(part);
            let of_brokers = ["SCHEDULE", "RETENTION", "INCREMENTAL", "CONTINUOUS", "CHECKPOINT"];
            name.is_empty() || has("BACKUP") && !of_brokers.into_iter().any(has)
        };
        resolver
            .report
            .errors
            .retain(|it| it.origin.as_ref().is_none_or(|it| is_relevant(&it.name)));
        let location = Self::read(&mut resolver);
        let errors: Vec<_> = resolver.report.errors.iter().map(ToString::to_string).collect();
        if errors.is_empty() {
            return Ok(location);
        }
        Err(Failure::guided(
            2,
            errors.join("\n  "),
            "docs/operating/backup.md describes the backup settings.",
        ))
    }

    fn read(resolver: &mut Resolver) -> Option<Self> {
        zeebe::adopt(resolver);
        let source = |setting: &Declaration| resolver.origin(setting).map(|it| it.source.clone());
        // A flag overrides the other store from the environment or a file. Zeebe's store type overrides its folder.
        let prefers_folder =
            is_own(resolver, &BACKUP_DIR) && source(&BACKUP_DIR) <= source(&BACKUP_URL);
        let is_tie = source(&BACKUP_DIR).map(|it| std::mem::discriminant(&it))
            == source(&BACKUP_URL).map(|it| std::mem::discriminant(&it));
        let url = match (resolver.get(&BACKUP_DIR), resolver.get(&BACKUP_URL)) {
            (Some(folder), Some(_)) if is_tie && is_own(resolver, &BACKUP_DIR) => {
                resolver.reject(
                    &[&BACKUP_URL],
                    "there is one backup store; remove --backup-url or --backup-dir",
                );
                return Some(Self::Folder(folder));
            }
            (Some(folder), Some(_)) if prefers_folder => {
                resolver.warn_if_set(&BACKUP_URL, "ignored, because --backup-dir overrides it");
                return Some(Self::Folder(folder));
            }
            (Some(_), Some(url)) => {
                resolver.warn_if_set(
                    &BACKUP_DIR,
                    format_args!("ignored, because the backups go to {url}"),
                );
                url
            }
            (None, Some(url)) => url,
            (folder, None) => {
                if folder.as_ref().is_some_and(|it| it.to_string_lossy().contains("://")) {
                    resolver.reject(
                        &[&BACKUP_DIR],
                        "expected a folder; object storage is --backup-url",
                    );
                }
                for setting in &STORE_SETTINGS[2..] {
                    resolver.warn_if_set(setting, "ignored without --backup-url");
                }
                return folder.map(Self::Folder);
            }
        };
        let config = StoreConfig {
            purpose: Purpose::Backups,
            url,
            endpoint: resolver.get(&BACKUP_ENDPOINT),
            region: resolver.get(&BACKUP_REGION),
            path_style: resolver.get(&BACKUP_PATH_STYLE),
            ca_file: resolver.get(&BACKUP_CA_FILE),
            timeout: resolver.get(&BACKUP_TIMEOUT),
            variables: resolver.provider_variables.clone(),
        };
        check(resolver, &config);
        Some(Self::Bucket(Box::new(config)))
    }
}

fn check(resolver: &mut Resolver, config: &StoreConfig) {
    if config.timeout.is_zero() {
        resolver.reject(&[&BACKUP_TIMEOUT], "the timeout must be longer than 0s");
    }
    if let Err(error) = config.check() {
        resolver.report.errors.push(Problem::general(error));
    }
    if config.url.provider != Provider::S3 {
        resolver.warn_if_set(&BACKUP_REGION, "ignored: only S3 has this setting");
        resolver.warn_if_set(&BACKUP_PATH_STYLE, "ignored: only S3 has this setting");
    } else if config.variables.get("AWS_ACCESS_KEY_ID").is_none() {
        for name in ["AWS_PROFILE", "AWS_SHARED_CREDENTIALS_FILE"] {
            let warning = format!(
                "{name} is ignored: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a role"
            );
            resolver
                .report
                .warnings
                .extend(config.variables.get(name).map(|_| Problem::general(warning)));
        }
    }
}

/// Whether a setting is set under Skep's name for it.
fn is_own(resolver: &Resolver, setting: &Declaration) -> bool {
    resolver.origin(setting).is_some_and(|it| !zeebe::owns(&it.name))
}
