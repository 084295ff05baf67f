//! Every setting of a broker or gateway. A setting of type [`Secret`] is never printed.

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use skep_broker::CLUSTER_ID_DEFAULT;
use skep_gateway::management::LogLevel;
use skep_gateway::server::TrustedHosts;
use skep_view::History;

use crate::declaration::{both, broker, declare, gateway};
use crate::values::{ByteSize, HostPort, LogFormat, Peers, Secret, WhenFull};

declare! {
    "Network" {
        /// IP address of the REST, gRPC and management ports; 0.0.0.0 for all interfaces
        BIND: IpAddr = both("bind", "ADDRESS").default("127.0.0.1").aliases(&[
            "ZEEBE_BROKER_GATEWAY_NETWORK_HOST",
            "ZEEBE_BROKER_NETWORK_HOST",
            "ZEEBE_GATEWAY_NETWORK_HOST",
        ]);

        /// Port of the REST API and the console; 0 picks a free port
        REST_PORT: u16 = both("rest-port", "PORT").default("8080").aliases(&["SERVER_PORT"]);

        /// Port of the gRPC API; 0 picks a free port
        GRPC_PORT: u16 = both("grpc-port", "PORT").default("26500").aliases(&[
            "CAMUNDA_API_GRPC_PORT",
            "ZEEBE_BROKER_GATEWAY_NETWORK_PORT",
            "ZEEBE_GATEWAY_NETWORK_PORT",
        ]);

        /// Port of the management API (health, metrics, log levels); 0 picks a free port
        MANAGEMENT_PORT: u16 =
            both("management-port", "PORT").default("9600").aliases(&["MANAGEMENT_SERVER_PORT"]);

        /// Additional host names accepted in the Host and Origin headers: `NAME,*.NAME,...`
        TRUSTED_HOSTS: Option<TrustedHosts> =
            both("trusted-hosts", "HOSTS").default_help("only the names of this machine");
    }

    "Storage" {
        /// Data folder for the log, state and history; created if missing
        DATA_DIR: PathBuf = broker("data-dir", "FOLDER")
            .default("skep-data")
            .aliases(&["CAMUNDA_DATA_PRIMARYSTORAGE_DIRECTORY", "ZEEBE_BROKER_DATA_DIRECTORY"]);

        /// Memory budget for the state of all partitions, such as 512MB; at least 64MB
        MEMORY: ByteSize = broker("memory", "SIZE").default("1GB");

        /// Backup folder; all brokers of a cluster need the same shared one
        BACKUP_DIR: Option<PathBuf> = broker("backup-dir", "FOLDER").default_help("no backups").aliases(&[
            "CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_FILESYSTEM_BASEPATH",
            "ZEEBE_BROKER_DATA_BACKUP_FILESYSTEM_BASEPATH",
        ]);
    }

    "History" {
        /// Maintain the searchable view; searches, lists and history need it
        VIEW: bool = broker("view", "BOOL").default("true");

        /// Retention of finished process instances, such as 12h or 90d; `30d,order=900d` overrides it for
        /// the process `order`, `@red=90d` for the tenant `red`, and `order@red=1h` for both
        HISTORY: History = broker("history", "DURATION").default("30d");

        /// Policy when the disk is nearly full: `delete` the oldest history early, or `keep` it and reject
        /// new work
        HISTORY_WHEN_FULL: WhenFull = broker("history-when-full", "POLICY")
            .default("keep")
            .default_help("keep; delete in data folders of earlier releases");
    }

    "Cluster" {
        /// Initial contact points, the cluster addresses of brokers: `HOST:PORT,...`; the other brokers are
        /// discovered. Required
        BROKERS: Option<Vec<HostPort>> = gateway("brokers", "BROKERS").aliases(&[
            "CAMUNDA_CLUSTER_INITIALCONTACTPOINTS",
            "ZEEBE_GATEWAY_CLUSTER_INITIALCONTACTPOINTS",
        ]);

        /// Cluster name; nodes with another name are rejected
        CLUSTER_ID: String = both("cluster-id", "NAME")
            .default(CLUSTER_ID_DEFAULT)
            .default_help("from a broker's data folder, else skep-cluster")
            .aliases(&[
                "CAMUNDA_CLUSTER_NAME",
                "ZEEBE_BROKER_CLUSTER_CLUSTERNAME",
                "ZEEBE_GATEWAY_CLUSTER_CLUSTERNAME",
            ]);

        /// ID of this broker in its cluster, from 0; fixed when the data folder is created
        NODE_ID: u32 = broker("node-id", "NUMBER")
            .default("0")
            .default_help("from the data folder, else 0")
            .aliases(&["CAMUNDA_CLUSTER_NODEID", "ZEEBE_BROKER_CLUSTER_NODEID"]);

        /// All brokers of the cluster, including this one: `0=HOST:PORT,1=HOST:PORT,...`
        PEERS: Option<Peers> =
            broker("peers", "BROKERS").default_help("from the data folder, else a single broker");

        /// Number of partitions; fixed when the data folder is created
        PARTITIONS: u32 = broker("partitions", "NUMBER")
            .default("1")
            .default_help("from the data folder, else 1")
            .aliases(&["CAMUNDA_CLUSTER_PARTITIONCOUNT", "ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT"]);

        /// Replicas of each partition, each on a different broker; a write needs a quorum of them
        REPLICATION_FACTOR: u32 = broker("replication-factor", "NUMBER")
            .default("1")
            .default_help("from the data folder, else 1")
            .aliases(&["CAMUNDA_CLUSTER_REPLICATIONFACTOR", "ZEEBE_BROKER_CLUSTER_REPLICATIONFACTOR"]);

        /// Listen address for other nodes; it is unauthenticated, so keep it on a trusted network
        CLUSTER_BIND: Option<HostPort> =
            broker("cluster-bind", "HOST:PORT").default_help("this broker's address in --peers");

        /// Address advertised to other nodes
        CLUSTER_ADVERTISE: Option<HostPort> =
            broker("cluster-advertise", "HOST:PORT").default_help("this broker's address in --peers");

        /// Join the existing cluster of --peers: wait until this broker is added to it
        JOIN: bool = broker("join", "BOOL")
            .default("false")
            .default_help("false, unless the data folder's cluster lacks this broker");
    }

    "Replication" {
        /// Interval of Raft heartbeats; must exceed the round-trip time between brokers
        HEARTBEAT_INTERVAL: Duration = broker("heartbeat-interval", "DURATION").default("100ms");

        /// Raft election timeout, at least four heartbeat intervals; a silent leader is replaced after
        /// about twice this time
        ELECTION_TIMEOUT: Duration = broker("election-timeout", "DURATION").default("500ms");

        /// Time a leader waits for a follower's flush before it resends; at least twice the slowest flush
        FLUSH_TIMEOUT: Duration = broker("flush-timeout", "DURATION").default("5s");

        /// Interval at which a leader checks its replicas for state divergence; 0s disables the check
        STATE_CHECK_INTERVAL: Duration = broker("state-check-interval", "DURATION").default("1m");
    }

    "Runaway models" {
        /// Active elements and tokens of a process instance, called instances included, before an incident
        MAX_INSTANCE_TOKENS: NonZeroU32 = broker("max-instance-tokens", "NUMBER").default("1000000");

        /// Queued steps or active instances that chained signals may cause in one process before incidents
        MAX_SIGNAL_BACKLOG: NonZeroU32 = broker("max-signal-backlog", "NUMBER").default("100000");

        /// Depth of nested call activities before an incident
        MAX_CALL_DEPTH: NonZeroU32 = broker("max-call-depth", "NUMBER").default("1000");

        /// Elements that a token may pass without a wait state before an incident; 20 times as many if it
        /// changes variables
        MAX_LOOP_STEPS: NonZeroU32 = broker("max-loop-steps", "NUMBER").default("100000");
    }

    "Logging" {
        /// Format of the log on stderr: `text`, or `json` with Stackdriver fields
        LOG_FORMAT: LogFormat =
            both("log-format", "FORMAT").default("text").aliases(&["ZEEBE_LOG_APPENDER"]);

        /// Log level: off, error, warn, info, debug or trace
        LOG_LEVEL: LogLevel = both("log-level", "LEVEL").default("info").aliases(&["ZEEBE_LOG_LEVEL"]);
    }

    "Testing" {
        /// Keep all data in memory; it is lost when the server stops
        IN_MEMORY: bool = broker("in-memory", "BOOL").default("false");

        /// Use a virtual clock that tests can pin and advance
        VIRTUAL_TIME: bool = broker("virtual-time", "BOOL")
            .default("false")
            .aliases(&["CAMUNDA_SYSTEM_CLOCK_CONTROLLED", "ZEEBE_CLOCK_CONTROLLED"]);

        /// Allow POST /actuator/cluster/purge, which deletes all data; a cluster needs it on every broker
        ALLOW_PURGE: bool =
            broker("allow-purge", "BOOL").default("false").default_help("same as --virtual-time");

        /// Enable fault injection on the management port; needs a token
        CHAOS: bool = both("chaos", "BOOL").default("false");

        /// File with the token for fault injection; overrides SKEP_CHAOS_TOKEN
        CHAOS_TOKEN_FILE: Option<PathBuf> = both("chaos-token-file", "FILE");

        /// Token for fault injection: at least 16 visible ASCII characters
        CHAOS_TOKEN: Option<Secret> = both("chaos-token", "TOKEN");

        /// Folder that records every committed entry for `skep chaos soak`; it grows without limit
        EVIDENCE: Option<PathBuf> = broker("evidence", "FOLDER");
    }
}
