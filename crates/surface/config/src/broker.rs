//! The configuration of a broker.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use skep_broker_api::limits::{ERASE_WITHIN_MAX, ERASE_WITHIN_MIN};
use skep_broker_api::{
    ClusterSettings, FeatureLevel, SettingsError, StoredNodeIdentity, Timeouts, Zone,
    keeps_history_by_default,
};
use skep_engine::limits::RunawayLimits;
use skep_env::OsDisk;
use skep_terminal::failure::Failure;

use crate::backup::BackupConfig;
use crate::common::CommonConfig;
use crate::declaration::{Declaration, Role};
use crate::exporters::{self, ExporterSettings};
use crate::flags::ServerOptions;
use crate::limits::{MEMORY_BYTES_MIN, MEMORY_LIMIT_SHARE, PARTITIONS_MAX};
use crate::report::Source;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::values::WhenFull;
use crate::{contact_points, node_id};

/// The configuration of `skep serve`.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerConfig {
    /// Ports, logging and fault injection.
    pub common: CommonConfig,
    /// See [`DATA_DIR`].
    pub data_dir: PathBuf,
    /// See [`ADMIN_PASSWORD_FILE`] and [`ADMIN_PASSWORD`].
    pub admin_password: Option<skep_gateway::identity::Password>,
    /// See [`MEMORY`].
    pub memory_bytes: usize,
    /// See [`PARTITIONS`].
    pub partitions: u32,
    /// See [`NODE_ID`].
    pub node_id: u32,
    /// The cluster; `None` for a single broker.
    pub cluster: Option<ClusterSettings>,
    /// See [`ZONE`].
    pub zone: Option<Zone>,
    /// The backup store, schedule and retention.
    pub backup: BackupConfig,
    /// See [`VIRTUAL_TIME`].
    pub virtual_time: bool,
    /// See [`ALLOW_PURGE`].
    pub allows_purge: bool,
    /// See [`IN_MEMORY`].
    pub in_memory: bool,
    /// The management port is exempt from authentication.
    pub has_open_management: bool,
    /// See [`VIEW`].
    pub has_view: bool,
    /// See [`HISTORY`].
    pub history: skep_view::History,
    /// Whether the retention was set explicitly.
    pub is_history_set: bool,
    /// See [`VARIABLE_HISTORY`].
    pub variable_history: skep_view::VariableHistory,
    /// See [`AUDIT_RETENTION`].
    pub audit_retention: Duration,
    /// See [`HISTORY_WHEN_FULL`].
    pub history_when_full: WhenFull,
    /// See [`ERASE_WITHIN`].
    pub erase_within: Duration,
    /// See [`ERASE_DOCUMENTS`].
    pub erases_documents: bool,
    /// Raft timeouts.
    pub timeouts: Timeouts,
    /// See [`STATE_CHECK_INTERVAL`].
    pub state_check_interval: Duration,
    /// See [`MAX_FEATURE_LEVEL`].
    pub max_feature_level: FeatureLevel,
    /// Limits on runaway models.
    pub runaway: RunawayLimits,
    /// Whether business ids are unique; without a value, only those that are given at creation.
    pub business_id_uniqueness: Option<bool>,
    /// See [`EVIDENCE`].
    pub evidence: Option<PathBuf>,
    /// The exporters, sorted by name.
    pub exporters: Vec<ExporterSettings>,
}

impl ServerConfig {
    /// Resolves the configuration from flags, environment, file, data folder and defaults.
    ///
    /// # Errors
    /// Every invalid setting, with its origin.
    pub fn resolve(
        flags: &ServerOptions,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        let mut resolver = Resolver::load(Role::Broker, &flags.0, environment, file);
        let mut config = Self::read(&mut resolver);
        let report = resolver.finish();
        report.result()?;
        config.common.warnings = report.warnings;
        Ok(config)
    }

    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        read_data_folder(resolver);
        fit_memory(resolver, skep_env::cgroup::memory_limit());
        resolver.fall_back(&ALLOW_PURGE, Source::Default, resolver.get(&VIRTUAL_TIME));
        let config = Self {
            common: CommonConfig::read(resolver),
            data_dir: resolver.get(&DATA_DIR),
            admin_password: crate::identity::admin_password(resolver),
            memory_bytes: resolver.get(&MEMORY).0,
            partitions: resolver.get(&PARTITIONS),
            node_id: node_id::read(resolver),
            cluster: cluster(resolver),
            zone: resolver.get(&ZONE),
            backup: BackupConfig::read(resolver),
            virtual_time: resolver.get(&VIRTUAL_TIME),
            allows_purge: resolver.get(&ALLOW_PURGE),
            in_memory: resolver.get(&IN_MEMORY),
            has_open_management: resolver.get(&OPEN_MANAGEMENT),
            has_view: resolver.get(&VIEW),
            history: resolver.get(&HISTORY),
            is_history_set: resolver.origin(&HISTORY).is_some(),
            audit_retention: resolver.get(&AUDIT_RETENTION),
            variable_history: resolver.get(&VARIABLE_HISTORY).unwrap_or_default(),
            history_when_full: resolver.get(&HISTORY_WHEN_FULL),
            erase_within: resolver.get(&ERASE_WITHIN),
            erases_documents: resolver.get(&ERASE_DOCUMENTS),
            timeouts: timeouts(resolver),
            state_check_interval: resolver.get(&STATE_CHECK_INTERVAL),
            max_feature_level: resolver.get(&MAX_FEATURE_LEVEL).unwrap_or(FeatureLevel::LATEST),
            runaway: RunawayLimits {
                instance_tokens: resolver.get(&MAX_INSTANCE_TOKENS).get(),
                signal_backlog: resolver.get(&MAX_SIGNAL_BACKLOG).get(),
                call_depth: resolver.get(&MAX_CALL_DEPTH).get(),
                loop_steps: resolver.get(&MAX_LOOP_STEPS).get(),
            },
            business_id_uniqueness: resolver.get(&BUSINESS_ID_UNIQUENESS),
            evidence: resolver.get(&EVIDENCE),
            exporters: exporters::read(&mut resolver.properties, &mut resolver.report),
        };
        config.validate(resolver);
        config
    }

    fn validate(&self, resolver: &mut Resolver) {
        let Self { partitions, memory_bytes, .. } = self;
        if !(1..=PARTITIONS_MAX).contains(partitions) {
            let error = format!("partitions must be 1 to {PARTITIONS_MAX}, but it is {partitions}");
            resolver.reject(&[&PARTITIONS], error);
        }
        if *memory_bytes < MEMORY_BYTES_MIN {
            let error = format!("memory must be at least 64MB, but it is {memory_bytes} bytes");
            resolver.reject(&[&MEMORY], error);
        }
        if !(ERASE_WITHIN_MIN..=ERASE_WITHIN_MAX).contains(&self.erase_within) {
            let (min, max) =
                (ERASE_WITHIN_MIN.as_secs(), ERASE_WITHIN_MAX.as_secs() / (24 * 60 * 60));
            resolver.reject(&[&ERASE_WITHIN], format!("it must be {min}s to {max}d"));
        }
        if self.erases_documents && !self.has_view {
            let error = "only the history knows the documents of an instance; remove --erase-documents or --view off";
            resolver.reject(&[&ERASE_DOCUMENTS, &VIEW], error);
        }
        if self.in_memory && self.backup.location.is_some() {
            let error = "in-memory data cannot be backed up; remove --in-memory, or --backup-dir and --backup-url";
            resolver.reject(&[&BACKUP_DIR, &BACKUP_URL, &IN_MEMORY], error);
        }
        if self.virtual_time && self.cluster.as_ref().is_some_and(|it| it.peers.len() > 1) {
            let error =
                "--virtual-time controls the clock of one process, so it needs a single broker";
            resolver.reject(&[&VIRTUAL_TIME, &PEERS], error);
        }
        if self.has_open_management && !(self.in_memory && self.virtual_time) {
            let error = "only a test server can open its management port; remove --open-management, or add \
                         --in-memory and --virtual-time";
            resolver.reject(&[&OPEN_MANAGEMENT], error);
        }
        let address = self.common.management_bind.unwrap_or(self.common.bind);
        let authenticates = self.common.access.policy.authenticates;
        if self.has_open_management && authenticates && !address.is_loopback() {
            let error = "other hosts would bypass --auth on the management port; add --management-bind 127.0.0.1";
            resolver.reject(&[&OPEN_MANAGEMENT, &MANAGEMENT_BIND, &BIND], error);
        }
    }
}

/// Lowers the default memory budget to fit a memory limit, and warns of a configured one that does not.
pub(crate) fn fit_memory(resolver: &mut Resolver, limit_bytes: Option<u64>) {
    let Some(limit) = limit_bytes else { return };
    let budget = resolver.get(&MEMORY).0 as u64;
    let fitting = (limit / MEMORY_LIMIT_SHARE).max(MEMORY_BYTES_MIN as u64);
    match resolver.origin(&MEMORY) {
        None if fitting < budget => {
            resolver.fall_back(&MEMORY, Source::Default, format!("{}MB", fitting >> 20));
        }
        Some(_) if budget > fitting.max(limit / 2) => {
            let message = format!(
                "is more than half of the cgroup's memory limit of {}MB, so the broker may be OOM-killed under \
                 load; remove this setting, or raise the limit",
                limit >> 20
            );
            resolver.warn_if_set(&MEMORY, message);
        }
        _ => {}
    }
}

/// Takes defaults from the data folder. A folder that cannot be read is reported when it is opened.
fn read_data_folder(resolver: &mut Resolver) {
    let folder = resolver.get(&DATA_DIR);
    if !keeps_history_by_default(&OsDisk, &folder) {
        resolver.fall_back(&HISTORY_WHEN_FULL, Source::DataFolder, "delete");
    }
    if resolver.get(&IN_MEMORY) {
        return;
    }
    let Ok(Some(stored)) = StoredNodeIdentity::read(&OsDisk, &folder) else { return };
    resolver.fall_back(&CLUSTER_ID, Source::DataFolder, stored.cluster_id);
    resolver.fall_back(&NODE_ID, Source::DataFolder, stored.node_id);
    resolver.fall_back(&PARTITIONS, Source::DataFolder, stored.partitions);
    resolver.fall_back(&REPLICATION_FACTOR, Source::DataFolder, stored.replication_factor);
    if !stored.brokers.is_empty() {
        let peers: Vec<_> = stored.brokers.iter().map(|(id, at)| format!("{id}={at}")).collect();
        resolver.fall_back(&PEERS, Source::DataFolder, peers.join(","));
        // The cluster has not added this broker yet, or has removed it.
        let is_outside = !stored.brokers.contains_key(&node_id::read(resolver));
        resolver.fall_back(&JOIN, Source::DataFolder, is_outside);
    }
}

fn cluster(resolver: &mut Resolver) -> Option<ClusterSettings> {
    let peers = resolver.get(&PEERS).unwrap_or_default().0;
    let is_unlisted = !peers.is_empty() && !peers.contains_key(&node_id::read(resolver));
    let cluster = ClusterSettings {
        cluster_id: resolver.get(&CLUSTER_ID),
        peers,
        replication_factor: resolver.get(&REPLICATION_FACTOR),
        bind: resolver.get(&CLUSTER_BIND).map(|address| address.0),
        advertise: resolver.get(&CLUSTER_ADVERTISE).map(|address| address.0),
        join: resolver.get(&JOIN) || (is_unlisted && resolver.get(&AUTO_JOIN)),
    };
    if cluster.peers.is_empty() && resolver.are_valid(&[&PEERS]) {
        resolver.report.errors.extend(contact_points::check(&resolver.properties));
    }
    // `check` stops at the first error, so independent parts are checked one by one.
    let ClusterSettings { cluster_id, peers, bind, advertise, join, .. } = cluster.clone();
    let (node_id, valid) = (node_id::read(resolver), ClusterSettings::default);
    let mut check = |settings: &[&Declaration], part: ClusterSettings| {
        resolver.check(settings, part.check(node_id));
    };
    check(&[&CLUSTER_ID], ClusterSettings { cluster_id, ..valid() });
    check(&[&PEERS, &JOIN, &NODE_ID], ClusterSettings { peers, join, ..valid() });
    check(&[&CLUSTER_BIND], ClusterSettings { bind, ..valid() });
    check(&[&CLUSTER_ADVERTISE], ClusterSettings { advertise, ..valid() });
    (cluster != valid()).then_some(cluster)
}

fn timeouts(resolver: &mut Resolver) -> Timeouts {
    let heartbeat = resolver.get(&HEARTBEAT_INTERVAL);
    let election = resolver.get(&ELECTION_TIMEOUT);
    let flush = resolver.get(&FLUSH_TIMEOUT);
    let checked = Timeouts { heartbeat, election, ..Timeouts::default() }.check();
    match checked {
        Err(SettingsError::Timeout { setting, .. }) if setting == HEARTBEAT_INTERVAL.key => {
            resolver.check(&[&HEARTBEAT_INTERVAL], checked)
        }
        _ => resolver.check(&[&ELECTION_TIMEOUT, &HEARTBEAT_INTERVAL], checked),
    };
    resolver.check(&[&FLUSH_TIMEOUT], Timeouts { flush, ..Timeouts::default() }.check());
    Timeouts { heartbeat, election, flush }
}
