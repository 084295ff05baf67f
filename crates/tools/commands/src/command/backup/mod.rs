//! `skep backup`: backups of a running cluster, through the management port of any node. With a store on the command
//! line, `list`, `show` and `delete` need no node.

mod stopped;
pub(super) mod store;
mod verify;

use std::path::Path;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_backup::OfflineStore;
use skep_broker_api::BackupError;
use skep_env::{Clock, SystemClock};
use skep_gateway::management::{backup_response, ranges_response};
use skep_rest_model::management::{Backup, ScheduledBackup};
use skep_terminal::http::{ApiClient, typed};

use self::stopped::StoppedArgs;
use self::store::{StoreArgs, refused};
use self::verify::VerifyArgs;
use crate::connection::{MANAGEMENT_DEFAULT, ManagementArgs};
use crate::duration;
use crate::failure::Failure;
use crate::output::Format;

/// Request timeout: the node may wait for partition 1, or forward the request.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Poll interval of a backup, which takes seconds.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Create a backup and wait until it is complete
    Create(Box<CreateArgs>),
    /// List the backups in the store
    #[command(after_help = "\
With --backup-dir, --backup-url or --config it reads the store directly, and needs no node.
SKEP_CONFIG alone does not have that effect.

Examples:
  skep backup list --management 10.0.0.1:9600
  skep backup list --backup-url s3://backups/prod")]
    List(SourceArgs),
    /// Show the times that `skep restore --at` can restore to
    #[command(after_help = "\
Each cluster has a range, and each restore begins a new lineage with a range of its own.

Examples:
  skep backup ranges
  skep backup ranges --backup-url s3://backups/prod")]
    Ranges(SourceArgs),
    /// Show the state of a backup for each partition
    #[command(after_help = "Example:\n  skep backup show 42 --output json")]
    Show(OneArgs),
    /// Verify a backup by a trial restore
    Verify(VerifyArgs),
    /// Delete a backup from the store
    #[command(after_help = "Example:\n  skep backup delete 42")]
    Delete(OneArgs),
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
    target: ManagementArgs,

    /// Return as soon as the backup has started
    #[arg(long)]
    no_wait: bool,

    /// How long to wait for completion; the backup continues after the timeout
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    timeout: Duration,

    #[command(flatten)]
    stopped: StoppedArgs,
}

// The backups of a node's store, or those of a store on the command line.
#[derive(Debug, Args)]
pub(crate) struct SourceArgs {
    #[command(flatten)]
    target: ManagementArgs,

    #[command(flatten)]
    store: StoreArgs,
}

#[derive(Debug, Args)]
pub(crate) struct OneArgs {
    /// Backup ID
    #[arg(value_name = "ID")]
    id: u64,

    #[command(flatten)]
    source: SourceArgs,
}

impl BackupCommand {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Create(args) => args.run(format),
            Self::List(source) => source.list(format),
            Self::Ranges(source) => source.ranges(format),
            Self::Show(OneArgs { id, source }) => source.show(id, format),
            Self::Verify(args) => args.run(format),
            Self::Delete(OneArgs { id, source }) => source.delete(id, format),
        }
    }
}

fn client(target: &ManagementArgs) -> Result<ApiClient, Failure> {
    target.client(TIMEOUT, |status| match status {
        400 | 501 => "No backup was taken.",
        404 | 409 => "See `skep backup list`.",
        503 => "Retry once `skep health` reports no problem.",
        _ => "Check the node's log.",
    })
}

fn get_backup(target: &ManagementArgs, id: u64) -> Result<Value, Failure> {
    client(target)?.get(&format!("/actuator/backups/{id}"))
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
        let post =
            |path, body: Option<Value>| client(&self.target)?.send("POST", path, body.as_ref());
        match post("/actuator/backups", Some(json!({ "backupId": id }))) {
            Err(conflict) if self.id.is_none() && conflict.exit_code() == 5 => {
                match post("/actuator/backups/next", None) {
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
            // Errors are retried: the node may be restarting.
            let seen = get_backup(&self.target, id);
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
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// The total size of a backup's partitions and documents.
fn bytes_of(backup: &Backup) -> u64 {
    backup.details.iter().filter_map(|part| part.bytes).chain(backup.document_bytes).sum()
}

impl SourceArgs {
    /// Runs a request on the store itself.
    fn offline<T>(
        &self,
        request: impl FnOnce(OfflineStore<'_>) -> Result<T, BackupError>,
    ) -> Result<T, Failure> {
        let implicit = std::env::var("SKEP_MANAGEMENT");
        let implicit = implicit.as_deref().unwrap_or(MANAGEMENT_DEFAULT);
        if self.target.management.as_deref().is_some_and(|it| it != implicit) {
            let message = "--management names a node, and --config or a --backup flag a store; give only one of them";
            return Err(Failure::Usage(message.to_owned()));
        }
        let store = self.store.open()?;
        if let Some(folder) = store.location().filter(|it| !Path::new(it).is_dir()) {
            let message = format!("the backup folder {folder} does not exist");
            let advice = "Check the path, and that the share is mounted.";
            return Err(Failure::guided(4, message, advice));
        }
        request(OfflineStore { store: &*store, now_ms: SystemClock.now_ms() }).map_err(refused)
    }

    fn list(&self, format: Format) -> Result<(), Failure> {
        let backups: Value = if self.store.has_flag() {
            let stored = self.offline(|store| store.list())?;
            stored.iter().map(|backup| json!(backup_response(backup))).collect()
        } else {
            client(&self.target)?.get("/actuator/backups")?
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

    fn ranges(&self, format: Format) -> Result<(), Failure> {
        let ranges: Value = if self.store.has_flag() {
            let ranges = self.offline(|store| store.ranges())?;
            json!(ranges_response(&ranges))
        } else {
            client(&self.target)?.get("/actuator/backups/ranges")?
        };
        format.list(
            &["clusterId", "lineage", "own", "from", "to", "restorePoints", "longestGapMs"],
            &ranges.as_array().cloned().unwrap_or_default(),
        )
    }

    fn show(&self, id: u64, format: Format) -> Result<(), Failure> {
        let backup = if self.store.has_flag() {
            json!(backup_response(&self.offline(|store| store.get(id))?))
        } else {
            get_backup(&self.target, id)?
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

    fn delete(&self, id: u64, format: Format) -> Result<(), Failure> {
        if self.store.has_flag() {
            self.offline(|store| store.delete(id))?;
        } else {
            client(&self.target)?.send("DELETE", &format!("/actuator/backups/{id}"), None)?;
        }
        format.done(&format!("Deleted backup {id}."), &json!({ "backupId": id }))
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
