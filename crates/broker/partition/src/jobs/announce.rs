//! Long polls for jobs (`docs/adr/0036-fewer-thread-handovers.md`).
//!
//! A poll subscribes, queries the partitions, and parks if they have no jobs. A local partition activates new jobs for
//! a parked poll in the round that creates them. It announces the remaining ones, and so do other nodes.
//!
//! An announcement wakes one of the parked polls that can take the same jobs. That poll is their *relay*: unless it finds
//! nothing and parks again, it wakes more of them.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use parking_lot::Mutex;
use skep_broker_api::{Delivery, JobSubscription, NodeName};
use skep_protocol::{Caller, JobBatchRecord};
use tokio::time::Instant;

use crate::jobs::result::{CommandResult, ResultReceiver, ResultSender};
use crate::limits::{EMPTY_POLL_TRUSTED, INTERESTS_MAX, POLL_GROUPS_MAX, POLL_RELAY_FAN_OUT};

/// The long polls of all partitions of a node, by job type.
#[derive(Default)]
pub struct Announcements {
    waiting: Mutex<BTreeMap<String, Waiters>>,
    next_id: AtomicU64,
    /// The subscriptions of other nodes, by job type. Each fires once; the node then subscribes again.
    nodes: Mutex<BTreeMap<String, Nodes>>,
}

/// The polls of one type.
#[derive(Default)]
struct Waiters {
    /// By id, so oldest first.
    polls: BTreeMap<u64, Waiter>,
    /// The first id after the last announcement. Earlier polls do not prove that there is no job.
    fresh_from: u64,
    /// The requests of the woken polls that are responsible for waking others, by id.
    relays: BTreeMap<u64, Box<Parked>>,
}

impl Waiters {
    /// Wakes all unparked polls, and the oldest in each group of equivalent parked polls.
    fn announce(&mut self, next_id: u64) {
        self.fresh_from = next_id;
        let mut relays: Vec<(u64, Box<Parked>)> = Vec::new();
        self.polls.retain(|id, waiter| {
            let stays = relays.iter().any(|(_, relay)| waiter.is_parked_like(relay));
            if !stays && relays.len() < POLL_GROUPS_MAX {
                relays.extend(waiter.parked.take().map(|parked| (*id, parked)));
            }
            stays
        });
        self.relays.extend(relays);
    }

    /// Lets a relay wake its successors, unless an equivalent poll has found nothing since the announcement.
    fn end_relay(&mut self, id: u64) {
        let Some(relay) = self.relays.remove(&id) else { return };
        if self.polls.range(self.fresh_from..).any(|(_, it)| it.is_parked_like(&relay)) {
            return;
        }
        let next = self.polls.extract_if(.., |_, it| it.is_parked_like(&relay));
        self.relays
            .extend(next.take(POLL_RELAY_FAN_OUT).filter_map(|(id, it)| Some((id, it.parked?))));
    }
}

struct Waiter {
    /// Dropping the sender wakes the poll.
    reply: ResultSender,
    parked: Option<Box<Parked>>,
}

impl Waiter {
    /// Whether it is parked for the same jobs.
    fn is_parked_like(&self, other: &Parked) -> bool {
        self.parked.as_ref().is_some_and(|own| {
            own.caller == other.caller
                && own.request.tenant_ids == other.request.tenant_ids
                && own.request.with_lease == other.request.with_lease
        })
    }
}

/// The activation of a poll that no partition has jobs for.
pub(crate) struct Parked {
    pub(crate) caller: Caller,
    pub(crate) request: JobBatchRecord,
    /// When the partitions were last queried.
    queried_at: Instant,
}

/// The nodes that are subscribed to one job type.
type Nodes = BTreeMap<NodeName, Arc<dyn AnnouncementSink>>;

/// A remote subscriber to job announcements.
pub trait AnnouncementSink: Send + Sync {
    /// Notifies it that jobs of this type are available.
    fn announce(&self, job_type: &str);
}

impl Announcements {
    /// Subscribes to a job type. This is eager, so the future misses no announcement after this call.
    pub fn wait(self: &Arc<Self>, job_type: &str) -> JobsAvailable {
        let (reply, receiver) = ResultSender::channel();
        let mut waiting = self.waiting.lock();
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let waiters = match waiting.get_mut(job_type) {
            Some(waiters) => waiters,
            None => waiting.entry(job_type.to_owned()).or_default(),
        };
        waiters.polls.insert(id, Waiter { reply, parked: None });
        JobsAvailable { id, receiver, announcements: self.clone(), job_type: job_type.to_owned() }
    }

    /// Updates the polls of a type, and removes the type with its last poll.
    fn change<R>(&self, job_type: &str, change: impl FnOnce(&mut Waiters) -> R) -> Option<R> {
        let mut waiting = self.waiting.lock();
        let waiters = waiting.get_mut(job_type)?;
        let result = change(waiters);
        if waiters.polls.is_empty() {
            waiting.remove(job_type);
        }
        Some(result)
    }

    /// Removes the oldest parked poll, which receives no further announcement.
    pub(crate) fn take_parked(&self, job_type: &str) -> Option<(Box<Parked>, ResultSender)> {
        let take = |it: &mut Waiters| it.polls.extract_if(.., |_, it| it.parked.is_some()).next();
        let (_, waiter) = self.change(job_type, take)??;
        Some((waiter.parked?, waiter.reply))
    }

    /// Wakes polls of this type, here and on other nodes.
    pub(crate) fn announce(&self, job_type: &str) {
        self.announce_local(job_type);
        let nodes = self.nodes.lock().remove(job_type);
        for node in nodes.into_iter().flatten() {
            node.1.announce(job_type);
        }
    }

    /// Wakes polls of this type on this node.
    pub fn announce_local(&self, job_type: &str) {
        self.change(job_type, |it| it.announce(self.next_id.load(Ordering::Relaxed)));
    }

    /// Wakes all polls on this node, after a change that affects every job type.
    pub fn announce_all_local(&self) {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        drop(waiting);
    }

    /// The job types with long polls on this node.
    pub fn awaited(&self) -> Vec<String> {
        self.waiting.lock().keys().cloned().collect()
    }

    /// Subscribes another node to a job type.
    pub fn subscribe_remote(
        &self,
        job_type: String,
        node: NodeName,
        sink: Arc<dyn AnnouncementSink>,
    ) {
        let mut nodes = self.nodes.lock();
        if nodes.len() >= INTERESTS_MAX && !nodes.contains_key(&job_type) {
            tracing::warn!(
                job_type,
                "other nodes long-poll too many job types; this one is not registered until they \
                 poll again"
            );
            return;
        }
        nodes.entry(job_type).or_default().insert(node, sink);
    }

    /// Removes the subscriptions of a disconnected node.
    pub fn forget(&self, node: NodeName) {
        self.nodes.lock().retain(|_, waiting| {
            waiting.remove(&node);
            !waiting.is_empty()
        });
    }
}

/// Resolves with `None` when jobs of a type are announced after the subscription. The caller must then poll again, and
/// may find that others were faster. A parked poll may resolve with jobs instead.
///
/// Dropping it may wake other polls, so keep it until the next round has found jobs or has parked.
pub struct JobsAvailable {
    id: u64,
    receiver: ResultReceiver,
    announcements: Arc<Announcements>,
    job_type: String,
}

impl JobSubscription for JobsAvailable {
    /// Every partition must have been queried since the subscription.
    fn park(&mut self, caller: Caller, request: JobBatchRecord) {
        let mut waiting = self.announcements.waiting.lock();
        if let Some(own) = waiting.get_mut(&self.job_type).and_then(|it| it.polls.get_mut(&self.id))
        {
            own.parked = Some(Box::new(Parked { caller, request, queried_at: Instant::now() }));
        }
    }

    /// The proof that the partitions have no jobs is the last parked poll, if it is recent and of the same worker.
    fn park_behind(&mut self, caller: Caller, request: &JobBatchRecord) -> bool {
        let mut waiting = self.announcements.waiting.lock();
        let Some(waiters) = waiting.get_mut(&self.job_type) else { return false };
        let last = waiters
            .polls
            .range(waiters.fresh_from..)
            .rev()
            .find_map(|(_, waiter)| waiter.parked.as_deref());
        let proof = last.filter(|it| {
            (&it.caller, &it.request.worker, &it.request.tenant_ids)
                == (&caller, &request.worker, &request.tenant_ids)
                && it.queried_at.elapsed() < EMPTY_POLL_TRUSTED
        });
        let queried_at = proof.map(|it| it.queried_at);
        let Some((queried_at, own)) = queried_at.zip(waiters.polls.get_mut(&self.id)) else {
            return false;
        };
        own.parked = Some(Box::new(Parked { caller, request: request.clone(), queried_at }));
        true
    }

    fn withdraw(&mut self) {
        self.announcements.change(&self.job_type, |it| it.polls.remove(&self.id));
    }
}

impl Future for JobsAvailable {
    type Output = Option<Box<dyn Delivery>>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.receiver).poll(context).map(|answer| match answer {
            Ok(Ok(CommandResult::Jobs(jobs))) if !jobs.jobs().is_empty() => {
                Some(Box::new(jobs) as _)
            }
            // If a rejection or an error persists, the next poll reports it.
            _ => None,
        })
    }
}

impl Drop for JobsAvailable {
    fn drop(&mut self) {
        self.receiver.close();
        self.announcements.change(&self.job_type, |it| {
            it.polls.remove(&self.id);
            it.end_relay(self.id);
        });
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
        let [asking, mut first, mut second] = [(); 3].map(|()| announcements.wait("pay"));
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
    fn an_announcement_wakes_one_poll_of_a_group_and_more_while_jobs_may_be_left() {
        use futures::FutureExt;
        let announcements = Arc::new(Announcements::default());
        let parked = |request| {
            let mut poll = announcements.wait("pay");
            poll.park(Caller::default(), request);
            poll
        };
        let mut polls = Vec::from_iter((0..100).map(|worker| parked(request(&worker.to_string()))));
        let other = parked(JobBatchRecord { tenant_ids: vec!["red".into()], ..request("a") });
        let mut woken = || Vec::from_iter(polls.extract_if(.., |it| it.now_or_never().is_some()));
        announcements.announce("pay");
        assert!(other.now_or_never().is_some());
        assert!(!announcements.wait("pay").park_behind(Caller::default(), &request("99")));
        assert_eq!(woken().len(), 1);
        assert_eq!(woken().len(), 2);
        let (last, _found_nothing) = (woken(), parked(request("a")));
        assert_eq!(last.len(), 4);
        drop(last);
        assert_eq!(woken().len(), 0);
    }

    #[test]
    fn only_a_parked_poll_of_the_same_worker_proves_that_there_is_no_job() {
        let announcements = Arc::new(Announcements::default());
        let parks = |caller, request| announcements.wait("pay").park_behind(caller, &request);
        let mut first = announcements.wait("pay");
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
        let mut polls = [(); 3].map(|()| announcements.wait("pay"));
        polls[0].park(Caller::default(), request("a"));
        tokio::time::advance(EMPTY_POLL_TRUSTED / 2).await;
        assert!(polls[1].park_behind(Caller::default(), &request("a")));
        tokio::time::advance(EMPTY_POLL_TRUSTED / 2).await;
        assert!(!polls[2].park_behind(Caller::default(), &request("a")));
    }
}
