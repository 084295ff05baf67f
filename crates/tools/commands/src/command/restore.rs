//! `skep restore`: creates a broker's data folder from a backup, offline.

use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use skep_backup::{
    DocumentTarget, Manifest, PointQuery, RestoreSettings, Restored, find_restore_point,
    read_manifest, restore_manifest, verify_files,
};
use skep_broker_api::{BackupError, BackupStore, Environment, Protection};
use skep_config::{DocumentOptions, HOST_NAME_VARIABLE, NodeId, Peers};
use skep_env::rfc3339;
use skep_node::BrokerConfig;
use skep_server as server;

use super::backup::store::StoreArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::ownership::warn_of_root_files;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct RestoreArgs {
    /// ID of the backup; `skep backup list` shows the IDs
    #[arg(long, value_name = "ID", required_unless_present = "at", conflicts_with = "at")]
    backup_id: Option<u64>,

    /// Restore to the latest restore point at or before this time, such as 2026-03-04T09:13:00Z;
    /// `skep backup ranges` shows the covered times
    #[arg(long, value_name = "TIME", value_parser = time)]
    at: Option<i64>,

    /// With --at: the lineage to restore, if several in the store cover the time
    #[arg(long, value_name = "ID", conflicts_with = "backup_id")]
    lineage: Option<u64>,

    /// Data folder to create; it must be missing or empty
    #[arg(long, env = "SKEP_DATA_DIR", value_name = "FOLDER", required_unless_present = "check")]
    data_dir: Option<PathBuf>,

    /// Node ID of the broker to restore, or `hostname` for the ordinal of a StatefulSet pod
    #[arg(long, env = "SKEP_NODE_ID", value_name = "NUMBER", default_value = "0")]
    node_id: NodeId,

    /// All brokers of the new cluster, as they will be started: 0=HOST:PORT,1=HOST:PORT,...
    #[arg(long, env = "SKEP_PEERS", value_name = "BROKERS")]
    peers: Option<Peers>,

    /// Replicas of each partition in the new cluster [default: as in the backup; 1 without --peers]
    #[arg(long, env = "SKEP_REPLICATION_FACTOR", value_name = "NUMBER")]
    replication_factor: Option<u32>,

    /// Expected partition count; a backup with another one is rejected
    #[arg(long, env = "SKEP_PARTITIONS", value_name = "NUMBER")]
    partitions: Option<u32>,

    /// Name of the new cluster [default: as in the backup]
    #[arg(long, env = "SKEP_CLUSTER_ID", value_name = "NAME")]
    cluster_id: Option<String>,

    /// Allow a cluster name that differs from the backup's
    #[arg(long)]
    rename_cluster: bool,

    /// Skip the history: lists and searches start with the active instances
    #[arg(long)]
    without_history: bool,

    /// Skip the documents, for example because their store still has them
    #[arg(long)]
    without_documents: bool,

    /// Print the backup's manifest without restoring it
    #[arg(long)]
    check: bool,

    #[command(flatten)]
    store: StoreArgs,

    #[command(flatten)]
    documents: DocumentOptions,
}

const AFTER_HELP: &str = "\
The backup is validated before anything is written. A broker does not start on an incomplete folder:
after an interruption, run the restore again. Restore all brokers of a cluster from the same backup
before starting any. The folder stores the cluster's shape, but not settings such as --auth and --zone.
A broker refuses to start without --auth if the backup is of a protected cluster.
The backup and document stores are set as for a broker: by flags, environment variables or --config.

Examples:
  skep restore --backup-dir /share --backup-id 42 --data-dir /data
  skep restore --backup-dir /share --backup-id 42 --data-dir /data --node-id 1 --peers 0=a:26502,1=b:26502 --replication-factor 2
  skep restore --backup-url s3://backups/prod --backup-id 42 --data-dir /data
  skep restore --backup-url s3://backups/prod --at 2026-03-04T09:13:00Z --data-dir /data
  skep restore --backup-dir /share --backup-id 42 --check --output json";

/// An RFC 3339 time, or epoch milliseconds.
fn time(text: &str) -> Result<i64, String> {
    let parsed =
        text.parse().ok().or_else(|| Some(text.parse::<jiff::Timestamp>().ok()?.as_millisecond()));
    parsed.ok_or_else(|| {
        "expected a time with a UTC offset, such as 2026-03-04T09:13:00Z, or epoch milliseconds"
            .to_owned()
    })
}

impl RestoreArgs {
    fn manifest(&self, store: &dyn BackupStore) -> Result<Manifest, BackupError> {
        let Some(at_ms) = self.at else { return read_manifest(store, self.backup_id.unwrap_or(0)) };
        let cluster_id = self.cluster_id.clone().filter(|_| !self.rename_cluster);
        find_restore_point(store, &PointQuery { at_ms, cluster_id, lineage: self.lineage })
    }

    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let store = self.store.open()?;
        let manifest = self.manifest(&*store).map_err(|error| {
            let is_empty = matches!(error, BackupError::NotFound { .. })
                && store.list().is_ok_and(|it| it.is_empty());
            match store.location().or_else(|| store.url()).filter(|_| is_empty) {
                Some(place) => Failure::guided(
                    4,
                    format!("{error}, but {place} has none"),
                    "Nothing was restored. Check the store's folder or URL.",
                ),
                None => refused(error),
            }
        })?;
        let point = self.at.map(|_| rfc3339(manifest.completed_at_ms));
        let source = match &point {
            Some(at) => format!("The restore point of {at} (backup {})", manifest.backup_id),
            None => format!("Backup {}", manifest.backup_id),
        };
        let Some(data_dir) = self.data_dir.clone().filter(|_| !self.check) else {
            // `skep backup verify` cannot address a restore point.
            if point.is_some() {
                verify_files(&*store, &manifest, self.without_history).map_err(refused)?;
            }
            let json = serde_json::to_value(&manifest)
                .map_err(|error| Failure::Local(error.to_string()))?;
            let sentence = format!(
                "{source} of cluster '{}', taken by Skep {}: {} partition(s), replication factor {}.",
                manifest.cluster_id,
                manifest.skep_version,
                manifest.partition_count,
                manifest.replication_factor
            );
            return format.done(&sentence, &json);
        };
        let host_name = super::serve::environment().remove(HOST_NAME_VARIABLE);
        let node_id = self.node_id.resolve(host_name.as_deref()).map_err(Failure::Usage)?;
        let documents = if !manifest.has_documents() || self.without_documents {
            DocumentTarget::Skip
        } else if let Some(location) = self.store.documents(&self.documents)? {
            DocumentTarget::Store(server::open_documents(&location)?)
        } else {
            DocumentTarget::DataFolder
        };
        let settings = RestoreSettings {
            backup_id: manifest.backup_id,
            data_dir: data_dir.clone(),
            node_id,
            brokers: self.peers.unwrap_or_default().0,
            replication_factor: self.replication_factor,
            partitions: self.partitions,
            cluster_id: self.cluster_id,
            rename_cluster: self.rename_cluster,
            journal_segment_bytes: BrokerConfig::default().journal_segment_bytes,
            state: None,
            without_history: self.without_history,
            documents,
        };
        server::provide_temporary_folder(&data_dir);
        let machine = Environment::system();
        let restoring = restore_manifest(&*store, manifest, &settings, &machine);
        let restored = server::runtime()?.block_on(restoring).map_err(refused)?;
        warn_of_root_files(&data_dir);
        let partitions: Vec<String> = restored.partitions.keys().map(ToString::to_string).collect();
        let sentence = format!(
            "{source} is restored to {}: partition(s) {} for node {}, replication factor {}.",
            data_dir.display(),
            partitions.join(", "),
            node_id,
            restored.replication_factor
        );
        let mut outcome = outcome(&restored, node_id);
        if let Some(at) = point {
            outcome["restorePoint"] = at.into();
        }
        format.done(&(sentence + &documents_of(&restored) + protection_of(&data_dir)), &outcome)
    }
}

/// A sentence to append, if the restored folder needs settings of access control.
fn protection_of(folder: &std::path::Path) -> &'static str {
    match Protection::of_folder(&skep_env::OsDisk, folder).unwrap_or_default() {
        Protection::Open => "",
        Protection::Authentication => " The data is protected: start the broker with --auth.",
        Protection::MultiTenancy => {
            " The data is protected: start the broker with --auth and --multi-tenancy."
        }
    }
}

/// A sentence to append, if the backup has documents.
pub(super) fn documents_of(restored: &Restored) -> String {
    match restored.documents {
        0 => String::new(),
        count => format!(" It includes {count} document(s)."),
    }
}

fn outcome(restored: &Restored, node_id: u32) -> serde_json::Value {
    let partitions: Vec<_> = restored
        .partitions
        .iter()
        .map(|(id, position)| json!({ "partitionId": id, "position": position }))
        .collect();
    json!({
        "backupId": restored.manifest.backup_id,
        "clusterId": restored.manifest.cluster_id,
        "lineage": restored.manifest.lineage.unwrap_or_default().id,
        "nodeId": node_id,
        "replicationFactor": restored.replication_factor,
        "partitions": partitions,
        "documents": restored.documents,
    })
}

fn refused(error: BackupError) -> Failure {
    let code = match &error {
        BackupError::NotFound { .. } => 4,
        BackupError::Unusable { .. } | BackupError::Target { .. } => 3,
        _ => 1,
    };
    Failure::guided(code, error.to_string(), "Nothing was restored.")
}
