//! Starts the polls. A mailbox has at most one at a time in this runtime.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use futures::FutureExt;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use super::plan::{self, Key, Plan, Plans};
use super::poll::{Memory, Poll};
use crate::inbound::discovery::{Check, Discovery, MailListeners};
use crate::inbound::mailbox::{cannot_listen, credential};
use crate::limits::{DISCOVERY_INTERVAL, MAIL_BACKOFF_MAX, MAIL_BUFFER_BYTES, MAIL_POLL_MIN};
use crate::shared::Shared;

/// What all polls share.
pub(super) struct Scheduler {
    pub(super) shared: Arc<Shared>,
    discovery: Arc<Discovery>,
    /// The bytes that downloaded mails may still take.
    pub(super) buffer: Semaphore,
    /// The last plans, with their source and their time.
    plans: Mutex<Option<(Arc<Plans>, MailListeners, Instant)>>,
}

/// A mailbox between two polls.
#[derive(Default)]
struct Idle {
    memory: Memory,
    polled: Option<Instant>,
    /// Consecutive failed polls.
    failures: u32,
}

impl Idle {
    /// At once for a new listener; `None` for an interval beyond the range of the clock.
    fn due(&self, plan: &Plan, now: Instant) -> Option<Instant> {
        // Servers lock an account after many failed logins.
        let backoff = MAIL_BACKOFF_MAX.min(MAIL_POLL_MIN * 2u32.pow(self.failures.min(16)));
        let polled = self.polled.filter(|_| !plan.is_unchecked());
        polled.map_or(Some(now), |it| it.checked_add(plan.interval.max(backoff)))
    }
}

impl Scheduler {
    pub(super) fn new(shared: Arc<Shared>, discovery: Arc<Discovery>) -> Self {
        Self {
            shared,
            discovery,
            buffer: Semaphore::new(MAIL_BUFFER_BYTES),
            plans: Mutex::default(),
        }
    }

    /// They are built again from time to time, because a secret or a credential can change without a deployment.
    fn plans(&self, check: &Check) -> Arc<Plans> {
        let mut cached = self.plans.lock();
        cached.take_if(|(_, source, time)| {
            !Arc::ptr_eq(source, &check.mail) || time.elapsed() >= DISCOVERY_INTERVAL / 2
        });
        let build = || Arc::new(plan::build(&self.shared, &check.mail));
        cached.get_or_insert_with(|| (build(), check.mail.clone(), Instant::now())).0.clone()
    }

    /// The plan after all deployments so far; `None` if nothing listens any more, or the cluster is unavailable.
    pub(super) async fn current(&self, key: &Key) -> Option<Arc<Plan>> {
        self.plans(&self.discovery.check().await?).get(key).cloned()
    }

    async fn poll(self: Arc<Self>, key: Key, plan: Arc<Plan>, mut idle: Idle) -> (Key, Idle) {
        let poll = Box::pin(Poll::run(&self, &key, plan.clone(), &mut idle.memory));
        let outcome = AssertUnwindSafe(poll).catch_unwind().await;
        let outcome = outcome.unwrap_or_else(|_| Err("it panicked; please report this".into()));
        idle.failures = if outcome.is_ok() { 0 } else { idle.failures.saturating_add(1) };
        let problem = outcome.err().map(|it| cannot_listen(&it.message));
        plan.report(problem.or_else(|| idle.memory.problem()).as_deref());
        (key, Idle { polled: Some(Instant::now()), ..idle })
    }
}

pub(crate) async fn run(shared: Arc<Shared>, discovery: Arc<Discovery>) {
    let mut checks = discovery.subscribe();
    let scheduler = Arc::new(Scheduler::new(shared, discovery));
    // `None` while a poll runs.
    let (mut mailboxes, mut polls) = (HashMap::<Key, Option<Idle>>::new(), JoinSet::new());
    let mut refreshed = Instant::now();
    loop {
        let check = checks.borrow_and_update().clone();
        if refreshed.elapsed() >= DISCOVERY_INTERVAL / 2 {
            let listeners: Vec<_> = check.mail.iter().map(|it| &*it.0).collect();
            credential::refresh(&scheduler.shared.api, &listeners).await;
            refreshed = Instant::now();
        }
        let (plans, now) = (scheduler.plans(&check), Instant::now());
        mailboxes.retain(|key, idle| idle.is_none() || plans.contains_key(key));
        let mut next = now + DISCOVERY_INTERVAL;
        for (key, plan) in plans.iter() {
            let slot = mailboxes.entry(key.clone()).or_insert_with(|| Some(Idle::default()));
            let Some(due) = slot.as_ref().and_then(|it| it.due(plan, now)) else { continue };
            match slot.take_if(|_| due <= now) {
                Some(idle) => {
                    drop(polls.spawn(scheduler.clone().poll(key.clone(), plan.clone(), idle)))
                }
                None => next = next.min(due),
            }
        }
        tokio::select! {
            _ = checks.changed() => {}
            Some(Ok((key, idle))) = polls.join_next() => drop(mailboxes.insert(key, Some(idle))),
            () = sleep_until(next) => {}
        }
    }
}
