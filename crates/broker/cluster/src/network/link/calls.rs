//! The pending requests of one link.

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_broker_api::{BrokerError, RpcError};
use skep_partition::CommandResult;
use tokio::sync::oneshot;

use crate::limits::LINK_REQUESTS_MAX;
use crate::network::link::outgoing::SendError;

/// The response to a request.
pub(crate) enum Reply {
    /// The result of a command. Dropping it returns its jobs.
    Answer(Box<Result<CommandResult, BrokerError>>),
    /// The response to a Raft or management request.
    Bytes(Result<Bytes, RpcError>),
}

/// The pending requests by id. The map is ordered, so that a closed link fails them in a deterministic order.
#[derive(Default)]
pub(crate) struct Calls(Mutex<State>);

#[derive(Default)]
struct State {
    last: u64,
    waiting: BTreeMap<u64, oneshot::Sender<Reply>>,
    closed: bool,
}

impl Calls {
    /// Registers a request, and returns its id and the receiver of its response. The receiver fails if the link closes
    /// first.
    pub(crate) fn begin(&self) -> Result<(u64, oneshot::Receiver<Reply>), SendError> {
        let mut state = self.0.lock();
        if state.closed {
            return Err(SendError::Broken);
        }
        if state.waiting.len() >= LINK_REQUESTS_MAX {
            state.waiting.retain(|_, caller| !caller.is_closed());
            if state.waiting.len() >= LINK_REQUESTS_MAX {
                return Err(SendError::Full);
            }
        }
        state.last += 1;
        let request = state.last;
        let (sender, receiver) = oneshot::channel();
        state.waiting.insert(request, sender);
        Ok((request, receiver))
    }

    /// Removes a request that was not sent, or whose caller is gone.
    pub(crate) fn cancel(&self, request: u64) {
        self.0.lock().waiting.remove(&request);
    }

    /// Passes a response to its caller. Returns false, and drops it, if the caller is gone.
    pub(crate) fn finish(&self, request: u64, reply: Reply) -> bool {
        let caller = self.0.lock().waiting.remove(&request);
        caller.is_some_and(|caller| caller.send(reply).is_ok())
    }

    /// Fails all pending requests, and rejects new ones.
    pub(crate) fn close(&self) {
        let mut state = self.0.lock();
        state.closed = true;
        let waiting = std::mem::take(&mut state.waiting);
        drop(state);
        drop(waiting);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply() -> Reply {
        Reply::Bytes(Ok(Bytes::new()))
    }

    #[test]
    fn answers_find_their_callers_and_the_rest_hears_of_the_end() {
        let calls = Calls::default();
        let (first, mut answer) = calls.begin().unwrap();
        let (second, mut lost) = calls.begin().unwrap();
        assert_ne!(first, second);
        assert!(calls.finish(first, reply()));
        assert!(answer.try_recv().is_ok());
        assert!(!calls.finish(first, reply()), "answered once");
        calls.close();
        assert!(matches!(lost.try_recv(), Err(oneshot::error::TryRecvError::Closed)));
        assert_eq!(calls.begin().err(), Some(SendError::Broken));
    }

    #[test]
    fn an_answer_for_a_caller_that_has_gone_is_dropped() {
        let calls = Calls::default();
        let (request, answer) = calls.begin().unwrap();
        drop(answer);
        assert!(!calls.finish(request, reply()));
    }
}
