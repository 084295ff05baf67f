//! A broker that returns from a snapshot of its disk, for `zbchaos dataloss`.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use clap::Args;
use serde_json::Value;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::select::broker_name;
use super::verify::{readiness, until_ok};
use crate::cluster::health::{Health, health};
use crate::cluster::layout::NodeKind;
use crate::cluster::state::{Node, NodeState};
use crate::files;

/// The copy is inside the data folder, so that it is deleted with the cluster.
const SNAPSHOT: &str = "chaos-snapshot";

/// A broker's record of its own progress and that of its peers. Releases up to 0.1.3 have none.
const PROGRESS: &str = "progress.json";

/// How long the brokers with the later data stay down: several elections among the others.
const HEAD_START: Duration = Duration::from_secs(8);

#[derive(Debug, Args)]
pub(super) struct NodeArgs {
    /// Node id of the broker
    #[arg(long = "nodeId", value_name = "N", default_value_t = 1)]
    node: u32,
}

fn data_folder(context: &Context, name: &str) -> Result<PathBuf, Failure> {
    let folder = context.target.cluster()?.node(name)?.data_dir.clone();
    folder.ok_or_else(|| Failure::Local(format!("{name} has no data folder")))
}

impl NodeArgs {
    pub(super) async fn snapshot(self, context: &Context) -> Result<(), Failure> {
        let name = broker_name(self.node);
        let folder = data_folder(context, &name)?;
        context.target.admin()?.kill_node(&name)?;
        let snapshot = folder.join(SNAPSHOT);
        let emptied = if snapshot.exists() { fs::remove_dir_all(&snapshot) } else { Ok(()) };
        let copied = emptied.and_then(|()| copy_tree(&folder, &snapshot));
        context.target.admin()?.start_node(&name)?;
        copied
            .map_err(|error| Failure::Local(format!("cannot copy the data of {name}: {error}")))?;
        readiness::wait(context, readiness::TIMEOUT).await?;
        let progress = snapshot.join(PROGRESS);
        if progress.exists() && files::read_json::<Value>(&progress).is_none() {
            let path = progress.display();
            return Err(Failure::Local(format!("cannot read {path}; take the snapshot again")));
        }
        if let Some(tick) = last_tick(&snapshot, "/own") {
            self.await_witnesses(context, tick).await?;
        }
        context.info(&format!("Copied the data of {name}"))
    }

    /// Waits until every running peer has stored a later tick of the broker. No other peer detects a rollback (ADR 69).
    async fn await_witnesses(&self, context: &Context, tick: u64) -> Result<(), Failure> {
        let (name, pointer) = (broker_name(self.node), format!("/peers/{}", self.node));
        let is_behind = |peer: &&Node| {
            let folder = peer.data_dir.as_ref().filter(|it| it.join(PROGRESS).exists());
            let is_unaware = folder.is_some_and(|it| last_tick(it, &pointer) <= Some(tick));
            peer.name != name && peer.state() == NodeState::Running && is_unaware
        };
        let expected = format!("Expected all brokers to record the restart of {name}");
        until_ok(&expected, readiness::TIMEOUT, async || {
            let cluster = context.target.cluster()?;
            let behind = cluster.of_kind(NodeKind::Broker).find(is_behind);
            Ok(behind.map(|it| format!("{} has not", it.name)))
        })
        .await
    }

    pub(super) async fn roll_back(self, context: &Context) -> Result<(), Failure> {
        let name = broker_name(self.node);
        let folder = data_folder(context, &name)?;
        if !folder.join(SNAPSHOT).is_dir() {
            return Err(Failure::guided(
                5,
                format!("{name} has no snapshot"),
                "Run `dataloss snapshot` first.",
            ));
        }
        let cluster = context.target.cluster()?;
        let brokers = cluster.of_kind(NodeKind::Broker);
        let (current, behind): (Vec<_>, Vec<_>) =
            brokers.partition(|it| it.name != name && health(it) == Health::Ready);
        let names: Vec<_> = current.iter().chain(&behind).map(|it| it.name.clone()).collect();
        context.target.admin()?.stop_nodes(&names, Duration::ZERO)?;
        put_back(&folder).map_err(|error| {
            Failure::Local(format!("cannot put back the data of {name}: {error}"))
        })?;
        for node in behind {
            context.target.admin()?.start_node(&node.name)?;
        }
        tokio::time::sleep(HEAD_START).await;
        for node in current {
            context.target.admin()?.start_node(&node.name)?;
        }
        readiness::wait(context, readiness::TIMEOUT).await?;
        context.info(&format!("Rolled back {name}; the cluster is ready"))
    }
}

/// The last tick of the history at this JSON pointer, in a data folder's progress file.
fn last_tick(folder: &Path, pointer: &str) -> Option<u64> {
    let progress: Value = files::read_json(&folder.join(PROGRESS))?;
    progress.pointer(pointer)?["runs"].as_array()?.last()?[1].as_u64()
}

/// The entries of a folder, except the snapshot.
fn entries(folder: &Path) -> io::Result<Vec<fs::DirEntry>> {
    let mut all = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    all.retain(|it| it.file_name() != SNAPSHOT);
    Ok(all)
}

fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for entry in entries(from)? {
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_tree(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

fn put_back(folder: &Path) -> io::Result<()> {
    entries(folder)?.iter().try_for_each(files::remove_entry)?;
    let snapshot = folder.join(SNAPSHOT);
    for entry in entries(&snapshot)? {
        fs::rename(entry.path(), folder.join(entry.file_name()))?;
    }
    fs::remove_dir(snapshot)
}
