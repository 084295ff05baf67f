//! Polls that wait for jobs (`docs/adr/0036-fewer-thread-handovers.md`).
//!
//! A poll subscribes, asks the partitions, and parks if they have nothing. A partition of this node activates new jobs for
//! a parked poll in the round that creates them. It announces those that are left, and so do other nodes.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use parking_lot::Mutex;
use skep_protocol::{Caller, JobBatchRecord};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::cluster::NodeName;
use crate::cluster::limits::INTERESTS_MAX;
use crate::jobs::ActivatedJobs;
use crate::limits::EMPTY_POLL_TRUSTED;
use crate::partition::{Accepted, Answer, Reply};

/// Who waits for which job type. One path for all partitions.
#[derive(Default)]
pub(crate) struct Announcements {
    waiting: Mutex<BTreeMap<String, Waiters>>,
    next_id: AtomicU64,
    /// Other nodes where somebody waits: told once, and they ask again.
    nodes: Mutex<BTreeMap<String, Nodes>>,
}

/// The polls of one type since its last announcement, oldest first.
type Waiters = BTreeMap<u64, Waiter>;

struct Waiter {
    /// Dropping it is the announcement.
    reply: Reply,
    parked: Option<Box<Parked>>,
}

/// The activation of a poll that no partition has jobs for.
pub(crate) struct Parked {
    pub(crate) caller: Caller,
    pub(crate) request: JobBatchRecord,
    /// When the partitions were asked.
    asked: Instant,
}

/// Nodes that wait for one type.
type Nodes = BTreeMap<NodeName, Arc<dyn Announce>>;

/// Another node that waits for jobs of a type.
pub(crate) trait Announce: Send + Sync {
    /// There are some.
    fn announce(&self, job_type: &str);
}

impl Announcements {
    /// Registers now, not when first polled: nothing that is announced after this call is missed.
    pub(crate) fn wait(self: &Arc<Self>, job_type: &str) -> JobsAvailable {
        let (reply, receiver) = oneshot::channel();
        let (id, waiter) =
            (self.next_id.fetch_add(1, Ordering::Relaxed), Waiter { reply, parked: None });
        let mut waiting = self.waiting.lock();
        match waiting.get_mut(job_type) {
            Some(waiters) => drop(waiters.insert(id, waiter)),
            None => drop(waiting.insert(job_type.to_owned(), Waiters::from([(id, waiter)]))),
        }
        JobsAvailable { id, receiver, announcements: self.clone(), job_type: job_type.to_owned() }
    }

    /// Takes the poll that has been parked longest. It hears no announcement any more.
    pub(crate) fn take_parked(&self, job_type: &str) -> Option<(Box<Parked>, Reply)> {
        let mut waiting = self.waiting.lock();
        let waiters = waiting.get_mut(job_type)?;
        let (_, waiter) = waiters.extract_if(.., |_, waiter| waiter.parked.is_some()).next()?;
        if waiters.is_empty() {
            waiting.remove(job_type);
        }
        Some((waiter.parked?, waiter.reply))
    }

    /// Wakes everybody who waits for this type, here and on other nodes.
    pub(crate) fn announce(&self, job_type: &str) {
        self.announce_here(job_type);
        let nodes = self.nodes.lock().remove(job_type);
        for node in nodes.into_iter().flatten() {
            node.1.announce(job_type);
        }
    }

    /// Wakes everybody who waits for this type on this node.
    pub(crate) fn announce_here(&self, job_type: &str) {
        let waiters = self.waiting.lock().remove(job_type);
        drop(waiters);
    }

    /// Wakes everybody who waits on this node: something has changed about all job types.
    pub(crate) fn announce_all_here(&self) {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        drop(waiting);
    }

    /// The job types that somebody on this node waits for.
    pub(crate) fn awaited(&self) -> Vec<String> {
        self.waiting.lock().keys().cloned().collect()
    }

    /// Another node waits for a type; registered when this returns.
    pub(crate) fn wait_elsewhere(&self, job_type: String, node: NodeName, who: Arc<dyn Announce>) {
        let mut nodes = self.nodes.lock();
        if nodes.len() >= INTERESTS_MAX && !nodes.contains_key(&job_type) {
            tracing::warn!(
                job_type,
                "other nodes long-poll too many job types; this one is not registered until they \
                 poll again"
            );
            return;
        }
        nodes.entry(job_type).or_default().insert(node, who);
    }

    /// A node is not connected any more.
    pub(crate) fn forget(&self, node: NodeName) {
        self.nodes.lock().retain(|_, waiting| {
            waiting.remove(&node);
            !waiting.is_empty()
        });
    }
}

/// Resolves with `None` when jobs of a type are announced after the registration. That says "ask again", not "there is one
/// for you": others were told the same. A parked poll may get jobs instead.
pub struct JobsAvailable {
    id: u64,
    receiver: Accepted,
    announcements: Arc<Announcements>,
    job_type: String,
}

impl JobsAvailable {
    /// Lets a partition of this node run this activation. Every partition must have been asked since the registration.
    pub fn park(&self, caller: Caller, request: JobBatchRecord) {
        let mut waiting = self.announcements.waiting.lock();
        if let Some(own) = waiting.get_mut(&self.job_type).and_then(|it| it.get_mut(&self.id)) {
            own.parked = Some(Box::new(Parked { caller, request, asked: Instant::now() }));
        }
    }

    /// Parks without asking the partitions, if the last parked poll is the same worker's and so proves that they have nothing.
    #[must_use]
    pub fn park_behind(&self, caller: Caller, request: &JobBatchRecord) -> bool {
        let mut waiting = self.announcements.waiting.lock();
        let Some(waiters) = waiting.get_mut(&self.job_type) else { return false };
        let last = waiters.values().rev().find_map(|waiter| waiter.parked.as_deref());
        let proof = last.filter(|it| {
            (&it.caller, &it.request.worker, &it.request.tenant_ids)
                == (&caller, &request.worker, &request.tenant_ids)
                && it.asked.elapsed() < EMPTY_POLL_TRUSTED
        });
        let asked = proof.map(|it| it.asked);
        let Some((asked, own)) = asked.zip(waiters.get_mut(&self.id)) else { return false };
        own.parked = Some(Box::new(Parked { caller, request: request.clone(), asked }));
        true
    }

    /// Ends the registration. The future then resolves at once, unless a partition is activating jobs for it.
    pub fn withdraw(&self) {
        let mut waiting = self.announcements.waiting.lock();
        if let Some(waiters) = waiting.get_mut(&self.job_type) {
            waiters.remove(&self.id);
            if waiters.is_empty() {
                waiting.remove(&self.job_type);
            }
        }
    }
}

impl Future for JobsAvailable {
    type Output = Option<ActivatedJobs>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.receiver).poll(context).map(|answer| match answer {
            Ok(Ok(Answer::Jobs(jobs))) if !jobs.jobs().is_empty() => Some(jobs),
            // Asking again shows a rejection or an error, if it lasts.
            _ => None,
        })
    }
}

impl Drop for JobsAvailable {
    fn drop(&mut self) {
        self.receiver.close();
        self.withdraw();
    }
}

impl std::fmt::Debug for JobsAvailable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JobsAvailable").field("job_type", &self.job_type).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn what_is_announced_after_the_registration_is_heard() {
        let announcements = Arc::new(Announcements::default());
        let mine = announcements.wait("mine");
        let other = announcements.wait("other");
        announcements.announce("mine");
        mine.await;
        assert_eq!(announcements.waiting.lock().len(), 1);
        drop(other);
        assert!(announcements.waiting.lock().is_empty(), "who gives up leaves nothing behind");
    }

    fn request(worker: &str) -> JobBatchRecord {
        JobBatchRecord { worker: worker.to_owned(), ..JobBatchRecord::default() }
    }

    #[tokio::test]
    async fn a_taken_poll_waits_for_its_partition_alone() {
        let announcements = Arc::new(Announcements::default());
        let [asking, mut first, second] = [(); 3].map(|()| announcements.wait("pay"));
        second.park(Caller::default(), request("second"));
        first.park(Caller::default(), request("first"));
        let (parked, reply) = announcements.take_parked("pay").unwrap();
        assert_eq!(parked.request.worker, "first");
        announcements.announce("pay");
        first.withdraw();
        assert!(asking.await.is_none() && second.await.is_none());
        assert!(futures::poll!(&mut first).is_pending());
        drop(reply);
        assert!(first.await.is_none());
    }

    #[test]
    fn only_a_parked_poll_of_the_same_worker_proves_that_there_is_no_job() {
        let announcements = Arc::new(Announcements::default());
        let parks = |caller, request| announcements.wait("pay").park_behind(caller, &request);
        let first = announcements.wait("pay");
        assert!(!parks(Caller::default(), request("a")), "it is still asking");
        first.park(Caller::default(), request("a"));
        assert!(parks(Caller::default(), request("a")));
        assert!(!parks(Caller::default(), request("b")));
        assert!(!parks(Caller::default().with_rights(Some(Arc::default())), request("a")));
        assert!(!parks(
            Caller::default(),
            JobBatchRecord { tenant_ids: vec!["red".into()], ..request("a") }
        ));
        announcements.announce("pay");
        first.park(Caller::default(), request("a"));
        assert!(
            !parks(Caller::default(), request("a")),
            "its result is older than the announcement"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_proof_does_not_get_younger_by_being_passed_on() {
        let announcements = Arc::new(Announcements::default());
        let polls = [(); 3].map(|()| announcements.wait("pay"));
        polls[0].park(Caller::default(), request("a"));
        tokio::time::advance(EMPTY_POLL_TRUSTED / 2).await;
        assert!(polls[1].park_behind(Caller::default(), &request("a")));
        tokio::time::advance(EMPTY_POLL_TRUSTED / 2).await;
        assert!(!polls[2].park_behind(Caller::default(), &request("a")));
    }
}
