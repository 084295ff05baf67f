//! One pass over a folder. A mail is marked only after an instance has got it.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::json;
use tokio::time::Instant;

use super::delivery::{Delivery, Progress, Verdict};
use super::plan::{Key, Plan};
use super::schedule::Scheduler;
use crate::failure::Failure;
use crate::inbound::mailbox::Handling;
use crate::limits::{MAIL_BYTES_MAX, MAIL_PLAN_AGE_MAX, MAIL_RETRIES_MAX, MAIL_RETRY_PAUSE};
use crate::mail::{Command, Folder, Received, Session, Summary};

const EXPIRED: &str = "no instance has taken its message within messageTtl; handle it by hand, or set \
                       consumeUnmatchedEvents to discard such mails";

/// What a runtime remembers of the mails that remain in a folder. Forgetting it only repeats work.
#[derive(Default)]
pub(super) struct Memory {
    uid_validity: u32,
    /// See [`Plan::versions`].
    versions: Vec<(String, bool)>,
    /// By UID.
    remaining: BTreeMap<u32, Remaining>,
    /// The mail that is delivered, but not marked yet.
    unmarked: Option<u32>,
}

#[derive(Default)]
struct Remaining {
    /// `None` waits for a deployment.
    retry: Option<Instant>,
    /// Why it could not be delivered.
    cause: Option<String>,
    progress: Progress,
}

impl Memory {
    pub(super) fn problem(&self) -> Option<String> {
        let mut failed =
            self.remaining.iter().filter_map(|(uid, it)| Some((uid, it.cause.as_ref()?)));
        let (uid, cause) = failed.next()?;
        let others = match failed.count() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        Some(format!(
            "The e-mail connector cannot deliver the mail with UID {uid}{others}: {cause}."
        ))
    }

    /// New mails come first, so that those which fail cannot block them.
    fn queue(&self, uids: &[u32]) -> Vec<u32> {
        let now = Instant::now();
        let due = self.remaining.iter().filter_map(|(uid, it)| Some((it.retry?, *uid)));
        let mut due: Vec<_> = due.filter(|it| it.0 <= now).collect();
        due.sort_unstable();
        let new = uids.iter().copied().filter(|it| !self.remaining.contains_key(it));
        new.chain(due.into_iter().map(|it| it.1).take(MAIL_RETRIES_MAX)).collect()
    }

    fn follow(&mut self, plan: &Plan) {
        let versions = plan.versions();
        if self.versions != versions {
            self.versions = versions;
            self.remaining.values_mut().for_each(|it| it.retry = Some(Instant::now()));
        }
    }
}

pub(super) struct Poll<'a> {
    scheduler: &'a Scheduler,
    key: &'a Key,
    memory: &'a mut Memory,
    session: Session,
    target: Option<Folder>,
}

fn count(outcome: &'static str) {
    metrics::counter!("skep_connector_mails_total", "outcome" => outcome).increment(1);
}

impl<'a> Poll<'a> {
    pub(super) async fn run(
        scheduler: &'a Scheduler,
        key: &'a Key,
        mut plan: Arc<Plan>,
        memory: &'a mut Memory,
    ) -> Result<(), Failure> {
        let is_waiting = memory.remaining.values().any(|it| it.progress.is_waiting());
        if !is_waiting && !is_awaited(scheduler, &plan).await? {
            memory.remaining.values_mut().for_each(|it| it.cause = None);
            return Ok(());
        }
        let mut poll = Self::open(scheduler, key, memory).await?;
        plan.confirm();
        let mut checked = None::<Instant>;
        for uid in poll.queue(&plan).await? {
            // The message of a deleted or replaced version would start nothing.
            if checked.is_none_or(|it| it.elapsed() >= MAIL_PLAN_AGE_MAX) {
                let Some(current) = scheduler.current(key).await else { break };
                (plan, checked) = (current, Some(Instant::now()));
                plan.confirm();
            }
            poll.process(&plan, uid).await?;
        }
        poll.session.close().await;
        Ok(())
    }

    /// Fails before any delivery if mails could not be marked.
    pub(super) async fn open(
        scheduler: &'a Scheduler,
        key: &'a Key,
        memory: &'a mut Memory,
    ) -> Result<Self, Failure> {
        let mailbox = &key.1;
        let mut session = Session::open(&scheduler.shared.egress, &mailbox.account).await?;
        let target = match &mailbox.handling {
            Handling::Move(path) => Some(session.target_folder(path).await?),
            _ => None,
        };
        let folder = session.folder(&mailbox.folder).await?;
        let uid_validity = session.select(&folder).await?;
        if memory.uid_validity != uid_validity {
            *memory = Memory { uid_validity, ..Memory::default() };
        }
        Ok(Self { scheduler, key, memory, session, target })
    }

    /// The mails to process. Nothing more is delivered until the last delivered mail is marked.
    pub(super) async fn queue(&mut self, plan: &Plan) -> Result<Vec<u32>, Failure> {
        let criteria = Command::new(if self.key.1.is_unseen_only { " UNSEEN" } else { "" });
        let mut uids = self.session.search(criteria).await?;
        if let Some(at) = self.memory.unmarked.and_then(|it| uids.binary_search(&it).ok()) {
            self.mark(uids.remove(at)).await?;
        }
        self.memory.unmarked = None;
        let is_gone = |uid: &u32| uids.binary_search(uid).is_err();
        let gone: Vec<u32> = self.memory.remaining.keys().copied().filter(is_gone).collect();
        for uid in gone {
            let mut remaining = self.memory.remaining.remove(&uid).unwrap_or_default();
            remaining.progress.delete_receipts().await;
        }
        self.memory.follow(plan);
        Ok(self.memory.queue(&uids))
    }

    /// An error ends the poll; a mail that cannot be delivered does not.
    pub(super) async fn process(&mut self, plan: &Plan, uid: u32) -> Result<(), Failure> {
        let mut progress = self.memory.remaining.remove(&uid).unwrap_or_default().progress;
        let (outcome, now) = (self.deliver(plan, uid, &mut progress).await, Instant::now());
        let (retry, cause) = match &outcome {
            Ok(None | Some(Verdict::Pending)) => (Some(now), None),
            Ok(Some(verdict @ (Verdict::Delivered | Verdict::Consumed))) => {
                count(if *verdict == Verdict::Delivered { "delivered" } else { "unmatched" });
                self.memory.unmarked = Some(uid);
                // Should the server ignore the mark, the mail is still not delivered again.
                self.memory.remaining.insert(uid, Remaining { progress, ..Remaining::default() });
                return self.mark(uid).await;
            }
            Ok(Some(Verdict::Unmatched)) => {
                count("unmatched");
                (None, None)
            }
            Ok(Some(Verdict::Expired)) => {
                count("failed");
                (Some(now + MAIL_RETRY_PAUSE), Some(EXPIRED.to_owned()))
            }
            Err(failure) => {
                count("failed");
                let retry = if failure.is_permanent { now + MAIL_RETRY_PAUSE } else { now };
                (Some(retry), Some(failure.message.clone()))
            }
        };
        self.memory.remaining.insert(uid, Remaining { retry, cause, progress });
        match outcome {
            Err(failure) if !failure.is_permanent => {
                let message = format!("the mail with UID {uid} failed: {}", failure.message);
                Err(Failure { message, ..failure })
            }
            _ => Ok(()),
        }
    }

    /// `None` if another runtime or a person has handled the mail since the search.
    async fn deliver(
        &mut self,
        plan: &Plan,
        uid: u32,
        progress: &mut Progress,
    ) -> Result<Option<Verdict>, Failure> {
        let scheduler = self.scheduler;
        if let Some(verdict) = progress.follow_up(&scheduler.shared.api).await? {
            return Ok(Some(verdict));
        }
        let is_unseen_only = self.key.1.is_unseen_only;
        let summary = self.session.summary(uid).await?;
        let Some(summary) = summary.filter(|it| !(it.is_deleted || (is_unseen_only && it.is_seen)))
        else {
            return Ok(None);
        };
        let _buffer = scheduler.buffer.acquire_many(summary.size.min(MAIL_BYTES_MAX) as u32).await;
        let Some(source) = self.session.download(&summary).await? else { return Ok(None) };
        let mail = Received::parse(&summary, source).await?;
        let delivery = Delivery { shared: &scheduler.shared, plan, id: self.id(&summary), mail };
        delivery.run(progress).await.map(Some)
    }

    /// The same in every runtime, and never that of another mail. A sender chooses the Message-ID, so that is not used.
    fn id(&self, mail: &Summary) -> String {
        let (account, folder) = (&self.key.1.account, &self.key.1.folder);
        let username = account.login.as_ref().map(|it| &it.0);
        // In case a server reuses UIDs without a new UIDVALIDITY.
        let received = mail.received.map(|it| it.as_second());
        super::hashed_id(&json!([
            account.host,
            account.port,
            username,
            folder,
            self.memory.uid_validity,
            mail.uid,
            received
        ]))
    }

    async fn mark(&mut self, uid: u32) -> Result<(), Failure> {
        match (&self.target, &self.key.1.handling) {
            (Some(target), _) => self.session.move_to(uid, target).await?,
            (None, Handling::Delete) => self.session.delete(uid).await?,
            (None, _) => self.session.mark_read(uid).await?,
        }
        self.memory.unmarked = None;
        if let Some(remaining) = self.memory.remaining.get_mut(&uid) {
            remaining.progress.delete_receipts().await;
        }
        Ok(())
    }
}

/// A mailbox of older versions is polled only while their instances wait.
async fn is_awaited(scheduler: &Scheduler, plan: &Plan) -> Result<bool, Failure> {
    for route in &plan.routes {
        if !route.listeners(&scheduler.shared.api).await?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}
