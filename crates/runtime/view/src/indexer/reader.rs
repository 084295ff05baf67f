//! The view as a log reader: runs the indexer for the lifetime of a replica, and restarts it after errors.
//!
//! It acknowledges only what its database holds durably. While it cannot write, the log is retained for it.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use skep_feed::{Feed, Place, Reader, Reading, RunsOn};
use tokio::time::sleep;

use super::{End, Indexer};
use crate::error::ViewError;
use crate::limits::{NO_SPACE_PAUSE, RECOVERY_RETRY_PAUSE};
use crate::partition::Partition;
use crate::recovery::damage;
use crate::view::{PartitionState, View};

impl Reader for View {
    fn name(&self) -> &str {
        "view"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Replicas
    }

    fn read(&self, mut feed: Box<dyn Feed>) -> Reading {
        let view = self.clone();
        Box::pin(async move {
            if !view.is_in_memory() {
                skep_env::give_way();
            }
            if view.has_peers(feed.partition()) {
                feed.retain_for_replicas(vec![0]);
            }
            let mut open = None;
            while let Err(error) = fill(&view, &mut open, &mut *feed).await {
                let pause = recover(&view, &mut open, &mut *feed, error).await;
                if wait(&mut *feed, pause).await.is_break() {
                    break;
                }
            }
            // If the database is closed, the partition's entry may already belong to the next replica.
            if open.is_none_or(|partition| !partition.is_closed()) {
                view.set_state(feed.partition(), None);
            }
        })
    }
}

/// Runs the indexer until the feed has ended.
async fn fill(
    view: &View,
    open: &mut Option<Arc<Partition>>,
    feed: &mut dyn Feed,
) -> Result<(), ViewError> {
    let mut partition = match open.take().filter(|it| !it.is_closed()) {
        Some(partition) => partition,
        None => view.open(feed.partition())?,
    };
    loop {
        *open = Some(partition.clone());
        match Indexer::new(partition.clone(), view, feed)?.run().await? {
            End::Feed => return Ok(()),
            End::Changed => {}
            End::Replaced(replacement) => {
                open.take_if(|it| !it.is_closed());
                partition = view.replace(partition, replacement)?;
            }
        }
    }
}

/// Recovers from an error as far as possible. Returns the delay before the next attempt.
async fn recover(
    view: &View,
    open: &mut Option<Arc<Partition>>,
    feed: &mut dyn Feed,
    mut error: ViewError,
) -> Duration {
    let partition = feed.partition();
    if open.as_ref().is_some_and(|it| it.is_closed()) {
        return Duration::ZERO;
    }
    let stop = |reason| view.set_state(partition, Some(PartitionState::Stopped(reason)));
    if error.is_no_space() {
        if view.release_ballast() {
            return Duration::ZERO;
        }
        match open {
            // It still serves searches up to its position.
            Some(open) => open.block(feed.committed().position),
            None => stop(ViewError::NoSpace.to_string()),
        }
        return NO_SPACE_PAUSE;
    }
    let coverage = open.take().map(|it| it.coverage()).unwrap_or_default();
    stop(error.to_string());
    if error.is_suspect() {
        match damage::recover(view, feed, coverage).await {
            Ok(()) | Err(ViewError::Closed) => return Duration::ZERO,
            Err(other) => error = other,
        }
    }
    tracing::error!(partition, reason = %error, "the view has stopped; the engine keeps processing");
    stop(error.to_string());
    RECOVERY_RETRY_PAUSE
}

/// Waits for a time. Breaks when the feed has ended.
async fn wait(feed: &mut dyn Feed, pause: Duration) -> ControlFlow<()> {
    /// No entry follows it, so the feed returns only when it ends.
    const NOWHERE: Place = Place { next: u64::MAX, position: u64::MAX };
    tokio::select! {
        biased;
        None = feed.next(NOWHERE) => ControlFlow::Break(()),
        () = sleep(pause) => ControlFlow::Continue(()),
    }
}
