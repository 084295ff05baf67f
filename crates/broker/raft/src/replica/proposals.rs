//! Proposals that openraft refused.
//!
//! openraft refuses a proposal while the leader lease is expired, and during a leadership transfer.
//! The engine has already applied that proposal, so its state has diverged from the log. The leader
//! must step down, which discards the uncommitted state as after any lost leadership. That is avoided
//! if the lease has only expired on the way, and no later proposal was made yet: it is then repeated.

use std::any::Any;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use openraft::OptionalSend;
use openraft::errors::{ClientWriteError, ForwardReason};
use openraft::raft::responder::Responder;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::replica::types::TypeConfig;

type WriteResult = openraft::raft::ClientWriteResult<TypeConfig>;

/// The newest term with a refused proposal.
#[derive(Debug, Default)]
pub(crate) struct Refusals {
    term: Mutex<Option<u64>>,
    changed: Notify,
}

impl Refusals {
    /// Records that a proposal of this term was refused, or skipped because an earlier one was.
    pub(crate) fn add(&self, term: u64) {
        let mut newest = self.term.lock();
        *newest = (*newest).max(Some(term));
        drop(newest);
        self.changed.notify_one();
    }

    pub(crate) fn term(&self) -> Option<u64> {
        *self.term.lock()
    }

    pub(crate) async fn changed(&self) {
        self.changed.notified().await;
    }
}

/// The responder of a proposal; it records only failures.
pub(crate) struct Proposal {
    pub(crate) term: u64,
    pub(crate) refusals: Arc<Refusals>,
    /// Is set instead for an expired lease, while the proposer waits to repeat the proposal.
    pub(crate) lacked_lease: Weak<AtomicBool>,
}

impl<T: OptionalSend + 'static> Responder<TypeConfig, T> for Proposal {
    fn on_complete(self, result: T) {
        let result: &dyn Any = &result;
        let Some(Err(error)) = result.downcast_ref::<WriteResult>() else { return };
        match (error, self.lacked_lease.upgrade()) {
            (ClientWriteError::ForwardToLeader(refusal), Some(lacked_lease))
                if refusal.reason == ForwardReason::LeaseExpired =>
            {
                lacked_lease.store(true, Ordering::Relaxed);
            }
            _ => self.refusals.add(self.term),
        }
    }
}
