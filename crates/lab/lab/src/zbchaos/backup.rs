//! `zbchaos backup`: backs up to a folder beside the cluster, and restores from it.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use clap::{Args, Subcommand};
use skep_broker_api::StoredNodeIdentity;
use skep_env::{Clock, OsDisk, SystemClock};
use skep_rest_model::management::Backup;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::lifecycle::rolling_restart;
use super::verify::readiness;
use crate::cluster::layout::NodeKind;
use crate::cluster::state::ClusterState;
use crate::files;
use crate::quiet::Quiet;
use crate::retry::{Attempt, retry};

/// Timeout for a backup.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Grace period for stopping the brokers.
const GRACE: Duration = Duration::from_secs(30);

/// The backup folder, inside the cluster's folder.
const FOLDER: &str = "backups";

#[derive(Debug, Subcommand)]
pub(super) enum BackupCommand {
    /// Configure a backup store on the brokers, with a rolling restart
    #[command(after_help = "Example:\n  skep zbchaos backup setup")]
    Setup,
    /// Take a backup
    Take(TakeArgs),
    /// Wait until a backup is complete
    #[command(after_help = "Example:\n  skep zbchaos backup wait --backupId 42")]
    Wait(IdArgs),
    /// Restore a backup, replacing the brokers' current data
    #[command(after_help = "Example:\n  skep zbchaos backup restore --backupId 42")]
    Restore(IdArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos backup take --backupId 42")]
pub(super) struct TakeArgs {
    /// Backup id [default: milliseconds since 1970]
    #[arg(long = "backupId", value_name = "ID")]
    id: Option<u64>,

    /// Wait until it is complete, with the witness paused; use it for a backup that will be restored
    #[arg(long)]
    wait: bool,
}

#[derive(Debug, Args)]
pub(super) struct IdArgs {
    /// Backup id [default: the last one that this run took]
    #[arg(long = "backupId", value_name = "ID")]
    id: Option<u64>,
}

impl IdArgs {
    fn id(&self, context: &Context) -> Result<u64, Failure> {
        self.id.or(context.store()?.read().last_backup).ok_or_else(|| {
            Failure::Usage("this run has taken no backup: name one with --backupId".to_owned())
        })
    }
}

impl TakeArgs {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        readiness::wait(context, readiness::TIMEOUT).await?;
        // A witness job that is open in the backup would run again after a restore.
        let _quiet = self.wait.then(Quiet::of_environment).transpose()?;
        let id = self.id.unwrap_or_else(|| u64::try_from(SystemClock.now_ms()).unwrap_or(1));
        context.target.request("POST", &format!("/actuator/backup-runtime/{id}"), None)?;
        context.store()?.change(|run| run.last_backup = Some(id))?;
        context.info(&format!("Triggered backup {id}"))?;
        if self.wait {
            wait(context, id).await?;
            context.store()?.change(|run| run.note_backup(id))?;
        }
        Ok(())
    }
}

impl BackupCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Setup => setup(context).await,
            Self::Take(args) => args.run(context).await,
            Self::Wait(args) => wait(context, args.id(context)?).await,
            Self::Restore(args) => restore(context, args.id(context)?).await,
        }
    }
}

async fn setup(context: &Context) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let folder = admin.folder.join(FOLDER);
    files::create_dir(&folder)?;
    let is_set = admin.state.broker_options.iter().any(|option| option.starts_with("--backup-dir"));
    if !is_set {
        admin.state.broker_options.push(format!("--backup-dir={}", folder.display()));
        admin.save()?;
    }
    // Recorded only once all brokers have it, so that an interrupted setup is resumed.
    if !is_set || context.store()?.shared().backups.is_none() {
        drop(admin);
        rolling_restart(context).await?;
    }
    context.store()?.change_shared(|shared| shared.backups = Some(folder.clone()))?;
    context.info(&format!("Backups go to {}", folder.display()))
}

async fn wait(context: &Context, id: u64) -> Result<(), Failure> {
    retry(WAIT_MAX, POLL_INTERVAL, async || {
        let state = match context.target.get::<Backup>(&format!("/actuator/backup-runtime/{id}")) {
            Ok(backup) => backup.state,
            Err(failure) if failure.exit_code() == 4 => return Err(failure),
            Err(_) => "unknown".to_owned(),
        };
        match state.as_str() {
            "COMPLETED" => context.info(&format!("Backup {id} is COMPLETED")).map(Attempt::Done),
            "FAILED" | "DOES_NOT_EXIST" => {
                Err(Failure::guided(5, format!("backup {id} is {state}"), "Take another."))
            }
            _ => Ok(Attempt::Retry(Failure::guided(
                7,
                format!("backup {id} is {state} after {WAIT_MAX:?}"),
                &format!("It is still running. See `skep backup show {id}`."),
            ))),
        }
    })
    .await
}

async fn restore(context: &Context, id: u64) -> Result<(), Failure> {
    let folder = context.store()?.shared().backups.clone().ok_or_else(|| {
        Failure::Usage("this cluster has no backups: `skep zbchaos backup setup`".to_owned())
    })?;
    // The witness's outstanding work would be lost.
    let _quiet = Quiet::of_environment()?;
    let mut admin = context.target.admin()?;
    let brokers = admin.state.names(NodeKind::Broker);
    // Nothing is deleted unless the backup can be restored.
    run(restore_command(&admin.state, &folder, id).arg("--check"))?;
    admin.stop_nodes(&brokers, GRACE)?;
    for name in &brokers {
        admin.delete_data(name)?;
        run_restore(&admin.state, &folder, id, name)?;
    }
    context.store()?.change(|run| run.note_restore(id))?;
    // The cluster may have been scaled, and the brokers' flags have to match the backup.
    let mut folders = admin.state.nodes.iter().filter_map(|node| node.data_dir.as_deref());
    if let Some(restored) =
        folders.find_map(|it| StoredNodeIdentity::read(&OsDisk, it).ok().flatten())
    {
        admin.state.partitions = restored.partitions;
    }
    for name in &brokers {
        admin.start_node(name)?;
    }
    drop(admin);
    readiness::wait(context, readiness::TIMEOUT).await?;
    context.info(&format!("Restored backup {id}"))
}

fn restore_command(cluster: &ClusterState, folder: &Path, id: u64) -> Command {
    let mut command = Command::new(&cluster.binary);
    command.args(["restore", "--backup-id", &id.to_string(), "--backup-dir"]).arg(folder);
    command
}

fn run_restore(cluster: &ClusterState, folder: &Path, id: u64, name: &str) -> Result<(), Failure> {
    let node = cluster.node(name)?;
    let Some(data) = &node.data_dir else { return Ok(()) };
    let peers: Vec<String> = cluster
        .of_kind(NodeKind::Broker)
        .map(|node| format!("{}={}", node.id, node.addresses.cluster))
        .collect();
    let mut command = restore_command(cluster, folder, id);
    command.args(["--node-id", &node.id.to_string(), "--data-dir"]).arg(data);
    if peers.len() > 1 {
        command.args(["--peers", &peers.join(","), "--cluster-id", &cluster.cluster_id]);
        command.args(["--replication-factor", &cluster.replication_factor.to_string()]);
    }
    run(&mut command)
}

fn run(command: &mut Command) -> Result<(), Failure> {
    let output = command
        .stdin(Stdio::null())
        .output()
        .map_err(|error| Failure::Local(format!("cannot start the restore: {error}")))?;
    if output.status.success() {
        return Ok(());
    }
    let reason = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    Err(Failure::guided(1, format!("the restore failed: {reason}"), "See `skep backup list`."))
}
