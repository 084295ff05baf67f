//! `zbchaos backup`: into a folder beside the cluster, and back.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use skep_broker_api::StoredNodeIdentity;
use skep_env::{Clock, OsDisk, SystemClock};
use skep_rest_model::management::Backup;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::lifecycle::restart_one_by_one;
use super::verify::readiness;
use crate::cluster::layout::NodeKind;
use crate::cluster::state::ClusterState;
use crate::quiet::Quiet;

/// How long a backup is waited for.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);

/// Pause between two looks.
const LOOK_PAUSE: Duration = Duration::from_millis(500);

/// How long brokers may take to finish what is under way.
const GRACE: Duration = Duration::from_secs(30);

/// The folder of the backups, in that of the cluster.
const FOLDER: &str = "backups";

#[derive(Debug, Subcommand)]
pub(super) enum BackupCommand {
    /// Configure a backup store on the brokers, with a rolling restart
    Setup(SetupArgs),
    /// Take a backup
    Take(TakeArgs),
    /// Wait until a backup is complete
    Wait(WaitArgs),
    /// Restore a backup, replacing the brokers' current data
    Restore(RestoreArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos backup setup")]
pub(super) struct SetupArgs {}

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
#[command(after_help = "Example:\n  skep zbchaos backup wait --backupId 42")]
pub(super) struct WaitArgs {
    #[command(flatten)]
    id: IdArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos backup restore --backupId 42")]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    id: IdArgs,
}

#[derive(Debug, Args)]
struct IdArgs {
    /// Backup id [default: the last one that this run took]
    #[arg(long = "backupId", value_name = "ID")]
    id: Option<u64>,
}

impl IdArgs {
    fn id(&self, context: &Context) -> Result<u64, Failure> {
        self.id.or(context.memory()?.read().last_backup).ok_or_else(|| {
            Failure::Usage("this run has taken no backup: name one with --backupId".to_owned())
        })
    }
}

impl TakeArgs {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        readiness::wait(context, readiness::PATIENCE).await?;
        // A job of the witness that is open in the backup would be done again after a restore.
        let _quiet = self.wait.then(Quiet::of_environment).transpose()?;
        let id = self.id.unwrap_or_else(|| u64::try_from(SystemClock.now_ms()).unwrap_or(1));
        context.target.ask("POST", &format!("/actuator/backup-runtime/{id}"), None)?;
        context.memory()?.change(|run| run.last_backup = Some(id))?;
        context.say.line(&format!("Triggered backup {id}"))?;
        if self.wait {
            wait(context, id).await?;
            context.memory()?.change(|run| run.note_backup(id))?;
        }
        Ok(())
    }
}

impl BackupCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Setup(_) => setup(context).await,
            Self::Take(args) => args.run(context).await,
            Self::Wait(args) => wait(context, args.id.id(context)?).await,
            Self::Restore(args) => restore(context, args.id.id(context)?).await,
        }
    }
}

async fn setup(context: &Context) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let folder = admin.folder.join(FOLDER);
    std::fs::create_dir_all(&folder).map_err(|error| Failure::file("make", &folder, error))?;
    let is_set = admin.state.broker_options.iter().any(|option| option.starts_with("--backup-dir"));
    if !is_set {
        admin.state.broker_options.push(format!("--backup-dir={}", folder.display()));
        admin.save()?;
    }
    // Written down when all of them have it, so that a set-up that was ended goes on.
    if !is_set || context.memory()?.shared().backups.is_none() {
        drop(admin);
        restart_one_by_one(context).await?;
    }
    context.memory()?.share(|shared| shared.backups = Some(folder.clone()))?;
    context.say.line(&format!("Backups go to {}", folder.display()))
}

async fn wait(context: &Context, id: u64) -> Result<(), Failure> {
    let began = Instant::now();
    loop {
        let seen = context.target.get::<Backup>(&format!("/actuator/backup-runtime/{id}"));
        let state = seen.as_ref().map_or("unknown", |backup| &backup.state);
        match state {
            "COMPLETED" => return context.say.line(&format!("Backup {id} is COMPLETED")),
            "FAILED" | "DOES_NOT_EXIST" => {
                return Err(Failure::guided(5, format!("backup {id} is {state}"), "Take another."));
            }
            _ if seen.as_ref().is_err_and(|failure| failure.exit_code() == 4) => {
                seen?;
            }
            _ if began.elapsed() > WAIT_MAX => {
                return Err(Failure::guided(
                    7,
                    format!("backup {id} is {state} after {WAIT_MAX:?}"),
                    &format!("It is still running. See `skep backup show {id}`."),
                ));
            }
            _ => tokio::time::sleep(LOOK_PAUSE).await,
        }
    }
}

async fn restore(context: &Context, id: u64) -> Result<(), Failure> {
    let folder = context.memory()?.shared().backups.clone().ok_or_else(|| {
        Failure::Usage("this cluster has no backups: `skep zbchaos backup setup`".to_owned())
    })?;
    // What the witness has open would be lost.
    let _quiet = Quiet::of_environment()?;
    let mut admin = context.target.admin()?;
    let brokers = admin.names(NodeKind::Broker);
    check(&admin.state, &folder, id)?;
    admin.stop_nodes(&brokers, GRACE)?;
    for name in &brokers {
        admin.delete_data(name)?;
        run_restore(&admin.state, &folder, id, name)?;
    }
    context.memory()?.change(|run| run.note_restore(id))?;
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
    readiness::wait(context, readiness::PATIENCE).await?;
    context.say.line(&format!("Restored backup {id}"))
}

/// Whether the backup can be restored at all, before anything is deleted.
fn check(cluster: &ClusterState, folder: &PathBuf, id: u64) -> Result<(), Failure> {
    run(Command::new(&cluster.binary).arg("restore").arg("--backup-dir").arg(folder).args([
        "--backup-id",
        &id.to_string(),
        "--check",
    ]))
}

fn run_restore(
    cluster: &ClusterState,
    folder: &PathBuf,
    id: u64,
    name: &str,
) -> Result<(), Failure> {
    let node = cluster.node(name)?;
    let Some(data) = &node.data_dir else { return Ok(()) };
    let peers: Vec<String> = cluster
        .of_kind(NodeKind::Broker)
        .map(|node| format!("{}={}", node.id, node.addresses.cluster))
        .collect();
    let mut command = Command::new(&cluster.binary);
    command.arg("restore").arg("--backup-dir").arg(folder).arg("--data-dir").arg(data).args([
        "--backup-id",
        &id.to_string(),
        "--node-id",
        &node.id.to_string(),
    ]);
    if peers.len() > 1 {
        command.args(["--peers", &peers.join(",")]).args([
            "--replication-factor",
            &cluster.replication_factor.to_string(),
            "--cluster-id",
            &cluster.cluster_id,
        ]);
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
