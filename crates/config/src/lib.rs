//! How the server is configured: flags, environment, file, defaults, in this order.
//!
//! Every option has one name in three spellings: `--rest-port`, `SKEP_REST_PORT`, and `rest-port`
//! in the YAML file. Names that deployments of Zeebe set in their environment are understood where
//! they mean the same; `SKEP_` wins over them.
// Settings come from the process environment.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

mod chaos;
mod contact_points;
mod exporters;
mod file;
mod gateway;
mod layers;
mod limits;
mod names;
mod protection;
mod spring;
mod values;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};

use clap::Args;
use clap::builder::BoolishValueParser;
use skep_broker::{
    CLUSTER_ID_DEFAULT, ClusterSettings, Remembered, Timeouts, keeps_history_by_default,
};
use skep_engine::limits::RunawayLimits;
use skep_env::OsDisk;
use skep_gateway::management::LogLevel;
use skep_gateway::server::TrustedHosts;

use crate::limits::{MEMORY_BYTES_MIN, PARTITIONS_MAX};
pub use chaos::Secret;
pub use exporters::ExporterSettings;
pub use gateway::{GatewayOptions, GatewaySettings};
use layers::{Layers, Options, parse, parse_switch};
use skep_terminal::failure::Failure;
pub use values::{
    Address, Addresses, ByteSize, History, Hosts, Interval, Level, LogFormat, Peers, WhenFull,
};

/// Options of the server, each of them optional: flags, environment and file have the same.
#[derive(Debug, Clone, Default, PartialEq, Args)]
pub struct ServerOptions {
    /// Folder of log and state; made if it is not there [default: ./skep-data]
    #[arg(long, value_name = "FOLDER")]
    pub data_dir: Option<PathBuf>,

    /// Address to listen on; 0.0.0.0 for all [default: 127.0.0.1]
    #[arg(long, value_name = "ADDRESS")]
    pub bind: Option<Address>,

    /// Other names under which clients reach this server, and web pages that may use it: NAME,*.NAME,... [default: names of this machine]
    #[arg(long, value_name = "HOSTS")]
    pub trusted_hosts: Option<Hosts>,

    /// Memory for the state of all partitions, for example 512MB [default: 1GB]
    #[arg(long, value_name = "SIZE")]
    pub memory: Option<ByteSize>,

    /// Port of the REST API; 0 takes a free one [default: 8080]
    #[arg(long, value_name = "PORT")]
    pub rest_port: Option<u16>,

    /// Port of the gRPC service; 0 takes a free one [default: 26500]
    #[arg(long, value_name = "PORT")]
    pub grpc_port: Option<u16>,

    /// Port for operators: health, metrics, log levels; 0 takes a free one [default: 9600]
    #[arg(long, value_name = "PORT")]
    pub management_port: Option<u16>,

    /// Number of partitions; fixed when the data folder is made [default: as the folder has it, 1 of a new one]
    #[arg(long, value_name = "NUMBER")]
    pub partitions: Option<u32>,

    /// Number of this broker in its cluster, from 0; it belongs to the data folder [default: as the folder has it, 0 of a new one]
    #[arg(long, value_name = "NUMBER")]
    pub node_id: Option<u32>,

    /// All brokers of the cluster, this one among them: 0=HOST:PORT,1=HOST:PORT,... [default: as the data folder has them, or this one alone]
    #[arg(long, value_name = "BROKERS")]
    pub peers: Option<Peers>,

    /// Copies of each partition, each on another broker [default: as the data folder has it, 1 of a new one]
    #[arg(long, value_name = "NUMBER")]
    pub replication_factor: Option<u32>,

    /// Name of the cluster; nodes of another one are refused [default: as the data folder has it, or skep-cluster]
    #[arg(long, value_name = "NAME")]
    pub cluster_id: Option<String>,

    /// Address for the other nodes, which may do everything: keep it in a network that you trust [default: where --peers says that this broker is]
    #[arg(long, value_name = "HOST:PORT")]
    pub cluster_bind: Option<String>,

    /// Address that the other nodes are told to dial [default: where --peers says that this broker is]
    #[arg(long, value_name = "HOST:PORT")]
    pub cluster_advertise: Option<String>,

    /// The cluster of --peers exists without this broker: wait until it is added
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    pub join: Option<bool>,

    /// Interval of a leader's heartbeats; must exceed the round trip between brokers [default: 100ms]
    #[arg(long, value_name = "DURATION")]
    pub heartbeat_interval: Option<Interval>,

    /// A leader that is silent for about twice this long is replaced; at least four heartbeat intervals [default: 500ms]
    #[arg(long, value_name = "DURATION")]
    pub election_timeout: Option<Interval>,

    /// How long a leader waits for a follower's disk before it sends again; at least twice the slowest flush [default: 5s]
    #[arg(long, value_name = "DURATION")]
    pub flush_timeout: Option<Interval>,

    /// How often a leader compares the state of its partition's replicas; 0s for never [default: 1m]
    #[arg(long, value_name = "DURATION")]
    pub state_check_interval: Option<Interval>,

    /// Folder for backups; brokers of a cluster need the same one, on a share [default: no backups]
    #[arg(long, value_name = "FOLDER")]
    pub backup_dir: Option<PathBuf>,

    /// Run by a clock that can be pinned and moved, for tests
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    pub virtual_time: Option<bool>,

    /// Allow POST /actuator/cluster/purge, which deletes all data; a cluster needs it on every broker [default: with --virtual-time]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    pub allow_purge: Option<bool>,

    /// Keep everything in memory: all is gone when the server stops
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    pub in_memory: Option<bool>,

    /// Keep what happened searchable, on or off: without it there are no searches, lists or history [default: on]
    #[arg(long, value_name = "SWITCH", value_parser = BoolishValueParser::new())]
    pub view: Option<bool>,

    /// How long a process instance can be found after its end, like 12h or 90d; with 30d,order=900d those of the process order longer [default: 30d]
    #[arg(long, value_name = "DURATION")]
    pub history: Option<History>,

    /// What becomes of history when the disk is nearly full: delete the oldest before its time, or keep it and reject new work [default: keep; delete in data folders of earlier releases]
    #[arg(long, value_name = "POLICY")]
    pub history_when_full: Option<WhenFull>,

    /// Active elements and tokens of a process instance, with all that it calls, before an incident stops it [default: 1000000]
    #[arg(long, value_name = "NUMBER")]
    pub max_instance_tokens: Option<NonZeroU32>,

    /// Queued steps or active instances that chained signals may cause in one process before incidents stop them [default: 100000]
    #[arg(long, value_name = "NUMBER")]
    pub max_signal_backlog: Option<NonZeroU32>,

    /// Depth of nested call activities before an incident [default: 1000]
    #[arg(long, value_name = "NUMBER")]
    pub max_call_depth: Option<NonZeroU32>,

    /// Elements that a token may pass without waiting before an incident; 20 times as many if it changes variables [default: 100000]
    #[arg(long, value_name = "NUMBER")]
    pub max_loop_steps: Option<NonZeroU32>,

    /// Let operators break this node on purpose: fault points on the management port; needs a token
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    pub chaos: Option<bool>,

    /// File with the token that fault points ask for; without it SKEP_CHAOS_TOKEN is the token
    #[arg(long, value_name = "FILE")]
    pub chaos_token_file: Option<PathBuf>,

    /// The token itself: from the environment only, where no list of processes shows it
    #[arg(skip)]
    pub chaos_token: Option<Secret>,

    /// Folder for everything that this broker commits, for `skep chaos soak` to check; it only grows [default: none]
    #[arg(long, value_name = "FOLDER")]
    pub evidence: Option<PathBuf>,

    /// Form of the log on stderr: text, or json with Stackdriver's fields [default: text]
    #[arg(long, value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,

    /// Least important level that is logged: off, error, warn, info, debug, trace [default: info]
    #[arg(long, value_name = "LEVEL")]
    pub log_level: Option<Level>,
}

impl Options for ServerOptions {
    const HAS_EXPORTERS: bool = true;

    const ENVIRONMENT: &'static [(&'static str, &'static str)] = &[
        ("ZEEBE_BROKER_NETWORK_HOST", "bind"),
        ("ZEEBE_BROKER_GATEWAY_NETWORK_HOST", "bind"),
        ("ZEEBE_BROKER_GATEWAY_NETWORK_PORT", "grpc-port"),
        ("ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT", "partitions"),
        ("CAMUNDA_CLUSTER_PARTITIONCOUNT", "partitions"),
        ("ZEEBE_BROKER_CLUSTER_NODEID", "node-id"),
        ("ZEEBE_BROKER_CLUSTER_REPLICATIONFACTOR", "replication-factor"),
        ("ZEEBE_BROKER_CLUSTER_CLUSTERNAME", "cluster-id"),
        ("ZEEBE_BROKER_DATA_DIRECTORY", "data-dir"),
        ("ZEEBE_BROKER_DATA_BACKUP_FILESYSTEM_BASEPATH", "backup-dir"),
        ("CAMUNDA_API_GRPC_PORT", "grpc-port"),
        ("CAMUNDA_CLUSTER_NODEID", "node-id"),
        ("CAMUNDA_CLUSTER_REPLICATIONFACTOR", "replication-factor"),
        ("CAMUNDA_CLUSTER_NAME", "cluster-id"),
        ("CAMUNDA_DATA_PRIMARYSTORAGE_DIRECTORY", "data-dir"),
        ("CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_FILESYSTEM_BASEPATH", "backup-dir"),
        ("ZEEBE_CLOCK_CONTROLLED", "virtual-time"),
        ("CAMUNDA_SYSTEM_CLOCK_CONTROLLED", "virtual-time"),
        ("ZEEBE_LOG_LEVEL", "log-level"),
        ("ZEEBE_LOG_APPENDER", "log-format"),
        ("SERVER_PORT", "rest-port"),
        ("MANAGEMENT_SERVER_PORT", "management-port"),
        ("SKEP_DATA_DIR", "data-dir"),
        ("SKEP_BIND", "bind"),
        ("SKEP_TRUSTED_HOSTS", "trusted-hosts"),
        ("SKEP_MEMORY", "memory"),
        ("SKEP_REST_PORT", "rest-port"),
        ("SKEP_GRPC_PORT", "grpc-port"),
        ("SKEP_MANAGEMENT_PORT", "management-port"),
        ("SKEP_PARTITIONS", "partitions"),
        ("SKEP_NODE_ID", "node-id"),
        ("SKEP_PEERS", "peers"),
        ("SKEP_REPLICATION_FACTOR", "replication-factor"),
        ("SKEP_CLUSTER_ID", "cluster-id"),
        ("SKEP_CLUSTER_BIND", "cluster-bind"),
        ("SKEP_CLUSTER_ADVERTISE", "cluster-advertise"),
        ("SKEP_JOIN", "join"),
        ("SKEP_BACKUP_DIR", "backup-dir"),
        ("SKEP_VIRTUAL_TIME", "virtual-time"),
        ("SKEP_ALLOW_PURGE", "allow-purge"),
        ("SKEP_IN_MEMORY", "in-memory"),
        ("SKEP_HEARTBEAT_INTERVAL", "heartbeat-interval"),
        ("SKEP_ELECTION_TIMEOUT", "election-timeout"),
        ("SKEP_FLUSH_TIMEOUT", "flush-timeout"),
        ("SKEP_STATE_CHECK_INTERVAL", "state-check-interval"),
        ("SKEP_VIEW", "view"),
        ("SKEP_HISTORY", "history"),
        ("SKEP_HISTORY_WHEN_FULL", "history-when-full"),
        ("SKEP_MAX_INSTANCE_TOKENS", "max-instance-tokens"),
        ("SKEP_MAX_SIGNAL_BACKLOG", "max-signal-backlog"),
        ("SKEP_MAX_CALL_DEPTH", "max-call-depth"),
        ("SKEP_MAX_LOOP_STEPS", "max-loop-steps"),
        ("SKEP_CHAOS", "chaos"),
        ("SKEP_CHAOS_TOKEN_FILE", "chaos-token-file"),
        ("SKEP_CHAOS_TOKEN", "chaos-token"),
        ("SKEP_EVIDENCE", "evidence"),
        ("SKEP_LOG_FORMAT", "log-format"),
        ("SKEP_LOG_LEVEL", "log-level"),
    ];

    fn set(&mut self, option: &str, text: &str) -> Result<(), String> {
        match option {
            "data-dir" => self.data_dir = Some(PathBuf::from(text)),
            "bind" => self.bind = parse(text)?,
            "trusted-hosts" => self.trusted_hosts = parse(text)?,
            "memory" => self.memory = parse(text)?,
            "rest-port" => self.rest_port = parse(text)?,
            "grpc-port" => self.grpc_port = parse(text)?,
            "management-port" => self.management_port = parse(text)?,
            "partitions" => self.partitions = parse(text)?,
            "node-id" => self.node_id = parse(text)?,
            "peers" => self.peers = parse(text)?,
            "replication-factor" => self.replication_factor = parse(text)?,
            "cluster-id" => self.cluster_id = parse(text)?,
            "cluster-bind" => self.cluster_bind = parse(text)?,
            "cluster-advertise" => self.cluster_advertise = parse(text)?,
            "join" => self.join = parse_switch(text)?,
            "backup-dir" => self.backup_dir = Some(PathBuf::from(text)),
            "virtual-time" => self.virtual_time = parse_switch(text)?,
            "allow-purge" => self.allow_purge = parse_switch(text)?,
            "in-memory" => self.in_memory = parse_switch(text)?,
            "heartbeat-interval" => self.heartbeat_interval = parse(text)?,
            "election-timeout" => self.election_timeout = parse(text)?,
            "flush-timeout" => self.flush_timeout = parse(text)?,
            "state-check-interval" => self.state_check_interval = parse(text)?,
            "view" => self.view = parse_switch(text)?,
            "history" => self.history = parse(text)?,
            "history-when-full" => self.history_when_full = parse(text)?,
            "max-instance-tokens" => self.max_instance_tokens = parse(text)?,
            "max-signal-backlog" => self.max_signal_backlog = parse(text)?,
            "max-call-depth" => self.max_call_depth = parse(text)?,
            "max-loop-steps" => self.max_loop_steps = parse(text)?,
            "chaos" => self.chaos = parse_switch(text)?,
            "chaos-token-file" => self.chaos_token_file = Some(PathBuf::from(text)),
            "chaos-token" => self.chaos_token = Some(Secret(text.to_owned())),
            "evidence" => self.evidence = Some(PathBuf::from(text)),
            "log-format" => self.log_format = parse(text)?,
            "log-level" => self.log_level = parse(text)?,
            other => return Err(format!("{other} is not an option")),
        }
        Ok(())
    }
}

fn runaway_limits(layers: &Layers<ServerOptions>) -> RunawayLimits {
    let default = RunawayLimits::default();
    RunawayLimits {
        instance_tokens: layers
            .get(|it| &it.max_instance_tokens)
            .map_or(default.instance_tokens, NonZeroU32::get),
        signal_backlog: layers
            .get(|it| &it.max_signal_backlog)
            .map_or(default.signal_backlog, NonZeroU32::get),
        call_depth: layers.get(|it| &it.max_call_depth).map_or(default.call_depth, NonZeroU32::get),
        loop_steps: layers.get(|it| &it.max_loop_steps).map_or(default.loop_steps, NonZeroU32::get),
    }
}

fn timeouts(layers: &Layers<ServerOptions>) -> Timeouts {
    let default = Timeouts::default();
    Timeouts {
        heartbeat: layers.get(|it| &it.heartbeat_interval).map_or(default.heartbeat, |it| it.0),
        election: layers.get(|it| &it.election_timeout).map_or(default.election, |it| it.0),
        flush: layers.get(|it| &it.flush_timeout).map_or(default.flush, |it| it.0),
    }
}

/// What the server runs with.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerConfig {
    pub data_dir: PathBuf,
    pub bind: IpAddr,
    /// Names of this server, and hosts of pages that may use it.
    pub trusted_hosts: TrustedHosts,
    pub memory_bytes: usize,
    pub rest_port: u16,
    pub grpc_port: u16,
    pub management_port: u16,
    pub partitions: u32,
    pub node_id: u32,
    /// The cluster, unless this broker is alone.
    pub cluster: Option<ClusterSettings>,
    /// Where backups go, if anywhere.
    pub backup_dir: Option<PathBuf>,
    pub virtual_time: bool,
    /// Whether all data may be deleted through the management port.
    pub allows_purge: bool,
    pub in_memory: bool,
    /// Whether what happened is kept searchable.
    pub has_view: bool,
    /// How long a process instance is kept there after its end.
    pub history: skep_view::History,
    /// Somebody has set it.
    pub is_history_set: bool,
    /// Or less long, when the disk is nearly full.
    pub history_when_full: WhenFull,
    /// Raft timeouts.
    pub timeouts: Timeouts,
    /// Time between two comparisons of replicas; zero for none.
    pub state_check_interval: std::time::Duration,
    /// Limits on runaway models.
    pub runaway: RunawayLimits,
    /// What fault points ask for, when the node has any.
    pub chaos_token: Option<Secret>,
    /// Where what is committed is written down, if anywhere.
    pub evidence: Option<PathBuf>,
    /// Who brings what is committed to other systems.
    pub exporters: Vec<ExporterSettings>,
    pub log_format: LogFormat,
    pub log_level: LogLevel,
    /// What was said and does nothing, a sentence each.
    pub remarks: Vec<String>,
}

impl ServerConfig {
    /// Puts flags over environment over file over defaults.
    ///
    /// # Errors
    /// When a value does not fit its option; the error names where it came from.
    pub fn resolve(
        flags: &ServerOptions,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        let mut layers = Layers::read(flags, environment, file)?;
        let mut remarks = Vec::new();
        let exporters = layers.take_exporters(&mut remarks)?;
        remarks.extend(layers.remarks());
        let data_dir = layers.get(|it| &it.data_dir).unwrap_or_else(|| PathBuf::from("skep-data"));
        let in_memory = layers.get(|it| &it.in_memory).unwrap_or(false);
        // What cannot be read is told when the folder is opened.
        let known = if in_memory { Ok(None) } else { Remembered::read(&OsDisk, &data_dir) };
        let known = known.ok().flatten().unwrap_or_else(|| Remembered {
            cluster_id: CLUSTER_ID_DEFAULT.to_owned(),
            node_id: 0,
            partitions: 1,
            replication_factor: 1,
            brokers: BTreeMap::new(),
        });
        let keeps = keeps_history_by_default(&OsDisk, &data_dir);
        let when_full = if keeps { WhenFull::Keep } else { WhenFull::Delete };
        let node_id = layers.get(|it| &it.node_id).unwrap_or(known.node_id);
        // A cluster that has not added this broker yet, or not any more.
        let is_away = !known.brokers.is_empty() && !known.brokers.contains_key(&node_id);
        let settings = ClusterSettings {
            cluster_id: layers.get(|it| &it.cluster_id).unwrap_or(known.cluster_id),
            peers: layers.get(|it| &it.peers).map_or(known.brokers, |peers| peers.0),
            replication_factor: layers
                .get(|it| &it.replication_factor)
                .unwrap_or(known.replication_factor),
            bind: layers.get(|it| &it.cluster_bind),
            advertise: layers.get(|it| &it.cluster_advertise),
            join: layers.get(|it| &it.join).unwrap_or(is_away),
        };
        if settings.peers.is_empty() {
            contact_points::check(&layers)?;
        }
        let is_alone = settings == ClusterSettings::default();
        let virtual_time = layers.get(|it| &it.virtual_time).unwrap_or(false);
        let config = Self {
            data_dir,
            timeouts: timeouts(&layers),
            state_check_interval: layers
                .get(|it| &it.state_check_interval)
                .map_or(skep_broker::limits::STATE_CHECK_INTERVAL, |it| it.0),
            runaway: runaway_limits(&layers),
            bind: layers.get(|it| &it.bind).unwrap_or(Address(IpAddr::V4(Ipv4Addr::LOCALHOST))).0,
            trusted_hosts: layers.get(|it| &it.trusted_hosts).unwrap_or_default().0,
            memory_bytes: layers.get(|it| &it.memory).unwrap_or(ByteSize(1 << 30)).0,
            rest_port: layers.get(|it| &it.rest_port).unwrap_or(8080),
            grpc_port: layers.get(|it| &it.grpc_port).unwrap_or(26_500),
            management_port: layers.get(|it| &it.management_port).unwrap_or(9600),
            partitions: layers.get(|it| &it.partitions).unwrap_or(known.partitions),
            node_id,
            cluster: (!is_alone).then_some(settings),
            backup_dir: layers.get(|it| &it.backup_dir),
            virtual_time,
            allows_purge: layers.get(|it| &it.allow_purge).unwrap_or(virtual_time),
            in_memory,
            has_view: layers.get(|it| &it.view).unwrap_or(true),
            history: layers.get(|it| &it.history).unwrap_or_default().0,
            is_history_set: layers.get(|it| &it.history).is_some(),
            history_when_full: layers.get(|it| &it.history_when_full).unwrap_or(when_full),
            chaos_token: chaos::token(
                layers.get(|it| &it.chaos),
                layers.get(|it| &it.chaos_token_file),
                layers.get(|it| &it.chaos_token),
            )?,
            evidence: layers.get(|it| &it.evidence),
            log_format: layers.get(|it| &it.log_format).unwrap_or(LogFormat::Text),
            log_level: layers.get(|it| &it.log_level).unwrap_or(Level(LogLevel::Info)).0,
            exporters,
            remarks,
        };
        config.check()?;
        Ok(config)
    }

    fn check(&self) -> Result<(), Failure> {
        if self.partitions == 0 || self.partitions > PARTITIONS_MAX {
            return Err(Failure::Usage(format!(
                "partitions must be 1 to {}, but it is {}",
                PARTITIONS_MAX, self.partitions
            )));
        }
        if self.memory_bytes < MEMORY_BYTES_MIN {
            return Err(Failure::Usage(format!(
                "memory must be at least 64MB, but it is {} bytes",
                self.memory_bytes
            )));
        }
        if self.in_memory && self.backup_dir.is_some() {
            return Err(Failure::Usage(
                "what is kept in memory cannot be backed up; leave --in-memory or --backup-dir out"
                    .to_owned(),
            ));
        }
        self.timeouts.check().map_err(|error| Failure::Usage(error.to_string()))?;
        let Some(cluster) = &self.cluster else { return Ok(()) };
        cluster.check(self.node_id).map_err(|error| Failure::Usage(error.to_string()))?;
        if cluster.peers.len() > 1 && self.virtual_time {
            return Err(Failure::Usage(
                "--virtual-time moves the clock of one process; a cluster of several has one each"
                    .to_owned(),
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
