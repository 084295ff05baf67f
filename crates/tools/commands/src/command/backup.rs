//! `skep backup`: backups of a running cluster, over the management port of any of its nodes.
//! With a store on the command line, `list`, `show` and `delete` need no node.

use std::path::Path;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_backup::OfflineStore;
use skep_broker_api::BackupError;
use skep_env::{Clock, SystemClock};
use skep_gateway::management::{backup_response, ranges_response};
use skep_rest_model::management::{Backup, ScheduledBackup};
use skep_terminal::http;

use super::backup_stopped::StoppedArgs;
use super::backup_store::{StoreArgs, refused};
use super::backup_verify::VerifyArgs;
use crate::connection::GlobalConnection;
use crate::duration;
use crate::failure::Failure;
use crate::output::Format;
use crate::rest::typed;

/// How long a node may take to answer: it may have to wait for partition 1, or ask another node.
const PATIENCE: Duration = Duration::from_secs(20);

/// Pause between two looks at a backup: it takes seconds.
const LOOK_PAUSE: Duration = Duration::from_millis(200);

const MANAGEMENT_DEFAULT: &str = "127.0.0.1:9600";

/// What can be done with backups.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Create a backup and wait until it is complete
    Create(Box<CreateArgs>),
    /// List the backups in the store
    List(ListArgs),
    /// Show the times that `skep restore --at` can restore to
    Ranges(RangesArgs),
    /// Show the state of a backup for each partition
    Show(ShowArgs),
    /// Verify a backup by a trial restore
    Verify(VerifyArgs),
    /// Delete a backup from the store
    Delete(DeleteArgs),
}

/// Whom to ask.
#[derive(Debug, Args)]
pub(super) struct TargetArgs {
    /// Management address of any node [default: that of the node at --address, else 127.0.0.1:9600]
    #[arg(long, env = "SKEP_MANAGEMENT", value_name = "HOST:PORT")]
    management: Option<String>,

    #[command(flatten)]
    connection: GlobalConnection,
}

#[derive(Debug, Args)]
#[command(
    after_help = "The backup contains everything that was acknowledged before the command started.\n\nExamples:\n  skep backup create\n  skep backup create 42 --management 10.0.0.1:9600\n  skep backup create --no-wait --output json\n  skep backup create --data-dir /var/lib/skep --backup-dir /share"
)]
pub(crate) struct CreateArgs {
    /// Backup ID, higher than all earlier ones [default: the Unix time in milliseconds]
    #[arg(value_name = "ID")]
    id: Option<u64>,

    #[command(flatten)]
    target: TargetArgs,

    /// Return as soon as the backup has started
    #[arg(long)]
    no_wait: bool,

    /// How long to wait for completion; the backup continues after the timeout
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    timeout: Duration,

    #[command(flatten)]
    stopped: StoppedArgs,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Each cluster has a range, and each restore begins a new lineage with a range of its own.\n\nExamples:\n  skep backup ranges\n  skep backup ranges --backup-url s3://backups/prod"
)]
pub(crate) struct RangesArgs {
    #[command(flatten)]
    target: TargetArgs,

    #[command(flatten)]
    store: StoreArgs,
}

#[derive(Debug, Args)]
#[command(
    after_help = "With --backup-dir, --backup-url or --config it reads the store directly, and needs no node.\nSKEP_CONFIG alone does not have that effect.\n\nExamples:\n  skep backup list --management 10.0.0.1:9600\n  skep backup list --backup-url s3://backups/prod"
)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    target: TargetArgs,

    #[command(flatten)]
    store: StoreArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep backup show 42 --output json")]
pub(crate) struct ShowArgs {
    /// Backup ID
    #[arg(value_name = "ID")]
    id: u64,

    #[command(flatten)]
    target: TargetArgs,

    #[command(flatten)]
    store: StoreArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep backup delete 42")]
pub(crate) struct DeleteArgs {
    /// Backup ID
    #[arg(value_name = "ID")]
    id: u64,

    #[command(flatten)]
    target: TargetArgs,

    #[command(flatten)]
    store: StoreArgs,
}

impl BackupCommand {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Create(args) => args.run(format),
            Self::List(args) => args.run(format),
            Self::Ranges(args) => args.run(format),
            Self::Show(args) => args.run(format),
            Self::Verify(args) => args.run(format),
            Self::Delete(args) => args.run(format),
        }
    }
}

impl TargetArgs {
    fn ask(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        let addresses = self.connection.management_or_gateway(self.management.as_deref())?;
        http::ask(&addresses, (method, path), body, PATIENCE, advice)
    }

    pub(super) fn show(&self, id: u64) -> Result<Value, Failure> {
        self.ask("GET", &format!("/actuator/backups/{id}"), None)
    }

    /// Runs a request on the store itself.
    fn offline<T>(
        &self,
        store: &StoreArgs,
        request: impl FnOnce(OfflineStore<'_>) -> Result<T, BackupError>,
    ) -> Result<T, Failure> {
        let implicit = std::env::var("SKEP_MANAGEMENT");
        let implicit = implicit.as_deref().unwrap_or(MANAGEMENT_DEFAULT);
        if self.management.as_deref().is_some_and(|it| it != implicit) {
            return Err(Failure::Usage(
                "--management names a node, and --config or a --backup flag a store; give only one of them"
                    .to_owned(),
            ));
        }
        let store = store.open()?;
        if let Some(folder) = store.location().filter(|it| !Path::new(it).is_dir()) {
            let advice = "Check the path, and that the share is mounted.";
            return Err(Failure::guided(
                4,
                format!("the backup folder {folder} does not exist"),
                advice,
            ));
        }
        request(OfflineStore { store: &*store, now_ms: SystemClock.now_ms() }).map_err(refused)
    }
}

fn advice(status: u16) -> &'static str {
    match status {
        400 | 501 => "No backup was taken.",
        404 | 409 => "See `skep backup list`.",
        503 => "Retry in a moment.",
        _ => "Check the node's log.",
    }
}

impl CreateArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        if self.stopped.is_given()? {
            return self.stopped.run(self.id, format);
        }
        let id = self.start()?;
        if self.no_wait {
            let sentence = format!("Backup {id} has started. See `skep backup show {id}`.");
            return format.done(&sentence, &json!({ "backupId": id, "state": "IN_PROGRESS" }));
        }
        let ended = self.wait_for(id)?;
        let backup: Backup = typed(&ended)?;
        if backup.state != "COMPLETED" {
            let state = backup.state.to_lowercase();
            let reason = backup.failure_reason.as_deref().unwrap_or("unknown reason");
            return Err(Failure::guided(
                1,
                format!("backup {id} is {state}: {reason}"),
                &format!(
                    "It cannot be restored. Create another backup, and remove this one with `skep backup delete {id}`."
                ),
            ));
        }
        let partitions = backup.details.len();
        let base = backup.base_backup_id.map(|it| format!(" of log since backup {it}"));
        let sentence = format!(
            "Backup {id} is complete: {partitions} partition(s), {} bytes{}.",
            bytes_of(&backup),
            base.unwrap_or_default()
        );
        format.done(&sentence, &ended)
    }

    fn start(&self) -> Result<u64, Failure> {
        // Earlier releases need an id, so the node chooses one only if the time is refused.
        let id = self.id.unwrap_or_else(|| u64::try_from(SystemClock.now_ms()).unwrap_or(1));
        match self.target.ask("POST", "/actuator/backups", Some(&json!({ "backupId": id }))) {
            Err(conflict) if self.id.is_none() && conflict.exit_code() == 5 => {
                match self.target.ask("POST", "/actuator/backups/next", None) {
                    Ok(started) => typed::<ScheduledBackup>(&started)?.backup_id.ok_or(conflict),
                    Err(failure) if failure.exit_code() == 3 => Err(conflict),
                    Err(failure) => Err(failure),
                }
            }
            other => other.map(|_| id),
        }
    }

    fn wait_for(&self, id: u64) -> Result<Value, Failure> {
        let began = Instant::now();
        loop {
            // A node that is restarted meanwhile is no reason to give up.
            let seen = self.target.show(id);
            if let Ok(backup) = &seen
                && typed::<Backup>(backup)?.state != "IN_PROGRESS"
            {
                return Ok(backup.clone());
            }
            if began.elapsed() > self.timeout {
                seen?;
                return Err(Failure::guided(
                    7,
                    format!("backup {id} is not complete after {} s", self.timeout.as_secs()),
                    &format!("The backup continues. See `skep backup show {id}`."),
                ));
            }
            std::thread::sleep(LOOK_PAUSE);
        }
    }
}

/// What the parts of a backup take together.
pub(super) fn bytes_of(backup: &Backup) -> u64 {
    backup.details.iter().filter_map(|part| part.bytes).chain(backup.document_bytes).sum()
}

impl ListArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        let backups: Value = if self.store.has_flag() {
            let stored = self.target.offline(&self.store, |store| store.list())?;
            stored.iter().map(|backup| json!(backup_response(backup))).collect()
        } else {
            self.target.ask("GET", "/actuator/backups", None)?
        };
        let mut rows = backups.as_array().cloned().unwrap_or_default();
        if format == Format::Table {
            for row in &mut rows {
                let backup: Backup = typed(row)?;
                row["partitions"] = json!(backup.details.len());
                row["bytes"] = json!(bytes_of(&backup));
                row["base"] = json!(backup.base_backup_id);
            }
        }
        format.list(
            &[
                "backupId",
                "state",
                "createdAt",
                "partitions",
                "bytes",
                "base",
                "clusterId",
                "lineage",
                "own",
                "failureReason",
            ],
            &rows,
        )
    }
}

impl RangesArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        let ranges: Value = if self.store.has_flag() {
            let ranges = self.target.offline(&self.store, |store| store.ranges())?;
            json!(ranges_response(&ranges))
        } else {
            self.target.ask("GET", "/actuator/backups/ranges", None)?
        };
        format.list(
            &["clusterId", "lineage", "own", "from", "to", "restorePoints", "longestGapMs"],
            &ranges.as_array().cloned().unwrap_or_default(),
        )
    }
}

impl ShowArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        let backup = if self.store.has_flag() {
            json!(backup_response(&self.target.offline(&self.store, |store| store.get(self.id))?))
        } else {
            self.target.show(self.id)?
        };
        if format == Format::Json {
            return format.record(&backup);
        }
        let mut head = backup.clone();
        head.as_object_mut().map(|fields| fields.remove("details"));
        format.record(&head)?;
        let rows = backup["details"].as_array().cloned().unwrap_or_default();
        format.list(
            &["partitionId", "state", "brokerId", "checkpointPosition", "bytes", "failureReason"],
            &rows,
        )
    }
}

impl DeleteArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        if self.store.has_flag() {
            self.target.offline(&self.store, |store| store.delete(self.id))?;
        } else {
            self.target.ask("DELETE", &format!("/actuator/backups/{}", self.id), None)?;
        }
        let sentence = format!("Deleted backup {}.", self.id);
        format.done(&sentence, &json!({ "backupId": self.id }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_those_of_the_parts() {
        let backup = json!({ "details": [{ "bytes": 3 }, {}, { "bytes": 4 }] });
        assert_eq!(bytes_of(&typed(&backup).unwrap()), 7);
        assert_eq!(bytes_of(&typed(&json!({})).unwrap()), 0);
    }
}
