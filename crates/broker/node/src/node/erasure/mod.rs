//! Erasure: removes deleted and expired data from all files of a broker, in time (ADR 75).
//!
//! A pass erases all that was deleted before it began, and one begins after half of the allowed time. It has no stored
//! state: after a failure or a restart the next one makes up for it.

mod documents;
mod references;
mod releases;
mod storage;

use std::fmt::Display;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use skep_documents::Documents;
use skep_env::{blocking, task};
use skep_protocol::PartitionId;
use skep_view::{VIEW_FOLDER, View, database_name};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, sleep_until};

use crate::limits::{
    ERASURE_ABSENCE_DIVISOR, ERASURE_ABSENCE_WAIT_MAX, ERASURE_POLL_MAX, ERASURE_POLLS,
    ERASURE_WAIT_POLLS,
};
use crate::node::{NodeState, RunningNode};

/// How far a broker has erased deleted data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ErasureStatus {
    /// No file has what was deleted before this time, in epoch milliseconds; `None` before the first complete pass.
    pub erased_ms: Option<i64>,
    /// That time, or else the start, is longer ago than allowed.
    pub is_overdue: bool,
    /// Why the last pass was not complete.
    pub obstacles: Vec<String>,
}

/// The erasure of a node. A gateway has none.
#[derive(Default)]
pub(super) struct Erasure {
    task: Mutex<Option<AbortHandle>>,
    /// With the time at which it becomes overdue.
    status: Mutex<(ErasureStatus, Option<Instant>)>,
}

impl Erasure {
    pub(super) fn stop(&self) {
        self.task.lock().take().inspect(AbortHandle::abort);
    }
}

impl RunningNode {
    /// How far this broker has erased deleted data.
    #[must_use]
    pub fn erasure_status(&self) -> ErasureStatus {
        let (status, deadline) = self.0.erasure.status.lock().clone();
        ErasureStatus { is_overdue: deadline.is_some_and(|it| it < Instant::now()), ..status }
    }
}

/// Starts the passes, for the allowed time and the store whose documents are erased too.
pub(super) fn start(node: &Arc<NodeState>, (within, documents): (Duration, Option<Documents>)) {
    node.erasure.status.lock().1 = Some(Instant::now() + within);
    let poll = (within / ERASURE_POLLS).min(ERASURE_POLL_MAX);
    let absence_wait = (within / ERASURE_ABSENCE_DIVISOR).min(ERASURE_ABSENCE_WAIT_MAX);
    let passes = run(
        Pass { node: Arc::downgrade(node), documents, poll, absence_wait, obstacles: Vec::new() },
        within,
    );
    *node.erasure.task.lock() = Some(task::spawn(passes).abort_handle());
}

async fn run(mut pass: Pass, within: Duration) {
    let (mut pause, mut failing_since) = (2 * pass.poll, None);
    sleep(pause).await;
    while let Ok(began_ms) = pass.node().map(|it| it.clock.clock().now_ms()) {
        let began = Instant::now();
        let obstacles = pass.run().await;
        let Ok(node) = pass.node() else { return };
        let next = if obstacles.is_empty() {
            let status = ErasureStatus { erased_ms: Some(began_ms), ..ErasureStatus::default() };
            *node.erasure.status.lock() = (status, Some(began + within));
            (pause, failing_since) = (pass.poll, None);
            began + within / 2
        } else {
            // Elections and restarts cause some, which need no attention.
            if failing_since.get_or_insert(began).elapsed() > within / 4 {
                tracing::warn!(obstacles = obstacles.join("; "), "deleted data is not erased yet");
            } else {
                tracing::info!(
                    obstacles = obstacles.join("; "),
                    "the erasure of deleted data is repeated"
                );
            }
            node.erasure.status.lock().0.obstacles = obstacles;
            pause = (2 * pause).min(within / 4);
            Instant::now() + pause
        };
        drop(node);
        sleep_until(next).await;
    }
}

/// A part of a pass has failed, for this reason.
type Obstacle = String;

fn text(error: impl Display) -> Obstacle {
    error.to_string()
}

fn stopping<E>(_: E) -> Obstacle {
    "the broker is stopping".to_owned()
}

/// The work of a pass. It holds the node only briefly, because dropping that stops the broker.
struct Pass {
    node: Weak<NodeState>,
    documents: Option<Documents>,
    poll: Duration,
    /// How long the compaction of the log waits for a broker that is away.
    absence_wait: Duration,
    obstacles: Vec<Obstacle>,
}

impl Pass {
    fn node(&self) -> Result<Arc<NodeState>, Obstacle> {
        self.node.upgrade().ok_or(()).map_err(stopping)
    }

    /// Records a failure. The pass goes on, so that one partition cannot keep the data of the others.
    fn note<T>(&mut self, part: impl Display, result: Result<T, impl Display>) -> Option<T> {
        result.map_err(|reason| self.obstacles.push(format!("{part}: {reason}"))).ok()
    }

    /// Returns why deleted data may remain.
    async fn run(&mut self) -> Vec<Obstacle> {
        if let Err(obstacle) = self.erase().await {
            self.obstacles.push(obstacle);
        }
        std::mem::take(&mut self.obstacles)
    }

    async fn erase(&mut self) -> Result<(), Obstacle> {
        self.await_releases().await?;
        let (positions, view) = (self.commit_positions().await?, self.node()?.view.clone());
        if let Some(view) = &view {
            self.erase_views(view, &positions).await;
            let erased = self.erase_documents(view, &positions).await;
            // The views had the ids of these documents until now.
            if self.note("documents", erased) == Some(true) {
                self.erase_views(view, &positions).await;
            }
        }
        self.erase_storage(&positions).await?;
        self.check_copies(view.is_some())
    }

    /// For each replica, a position that includes every deletion so far.
    async fn commit_positions(&mut self) -> Result<Vec<(PartitionId, u64)>, Obstacle> {
        let node = self.node()?;
        let replicas = node.registry.all();
        let confirmed = join_all(replicas.iter().map(|it| node.read_index(it.id))).await;
        let positions = replicas.iter().zip(confirmed).map(|(replica, position)| {
            let position = self
                .note(format_args!("partition {}", replica.id), position.ok_or("it has no leader"));
            (replica.id, position.unwrap_or_else(|| replica.status.read().last_position))
        });
        Ok(positions.collect())
    }

    async fn erase_views(&mut self, view: &View, positions: &[(PartitionId, u64)]) {
        // Each step waits for the maintenance of its view, and takes memory for the keys of its variables.
        for some in positions.chunks(crate::limits::VIEWS_ERASED_AT_ONCE) {
            let timeout = self.poll * ERASURE_WAIT_POLLS;
            let results =
                join_all(some.iter().map(|(id, position)| view.erase(*id, *position, timeout)))
                    .await;
            for ((id, _), result) in some.iter().zip(results) {
                self.note(format_args!("the view of partition {id}"), result);
            }
        }
    }

    /// Fails if the data folder has copies of data that no pass erases.
    fn check_copies(&self, has_view: bool) -> Result<(), Obstacle> {
        let node = self.node()?;
        let replicas: Vec<_> = node.registry.all().iter().map(|it| it.id).collect();
        let parts = node.parts().map_err(stopping)?.clone();
        let (data, failed) = (&parts.data, |error| format!("cannot list the data folder: {error}"));
        let mut copies = blocking(|| data.copies(&replicas)).map_err(failed)?;
        let views = data.folder.join(VIEW_FOLDER);
        let in_use = replicas.iter().filter(|_| has_view).map(|it| database_name(*it));
        let in_use: Vec<_> =
            in_use.flat_map(|name| ["", "-wal", "-shm"].map(|it| format!("{name}{it}"))).collect();
        let names = match blocking(|| data.disk.list(&views)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            names => names.map_err(failed)?,
        };
        let unused = names.into_iter().filter(|it| it.contains(".sqlite") && !in_use.contains(it));
        copies.extend(unused.map(|it| views.join(it)));
        match copies.as_slice() {
            [] => Ok(()),
            [first, more @ ..] => Err(format!(
                "{}{} may have deleted data; see the manual's page on erasure before you delete anything",
                first.display(),
                if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) },
            )),
        }
    }
}
