//! Fences off the journal writes of a stopped replica.
//!
//! Purges and retries run in the background, and a node may reopen a replica on the same stream. A
//! late write would then replace the new replica's hard state, or change its log.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use skep_storage::journal::Done;
use tokio::sync::RwLock;

/// Admits the writes of one replica until it is closed. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct WriteFence {
    is_closed: Arc<AtomicBool>,
    /// Each write holds a read lock until its callback has run.
    in_flight: Arc<RwLock<()>>,
}

impl WriteFence {
    /// Starts `write`, which reports to `done`. If the fence is closed, it fails `done` instead.
    pub(crate) fn submit(&self, done: Done, write: impl FnOnce(Done)) {
        match self.in_flight.clone().try_read_owned() {
            Ok(guard) if !self.is_closed.load(Ordering::Acquire) => {
                write(Box::new(move |result| {
                    done(result);
                    drop(guard);
                }));
            }
            _ => done(Err(io::Error::other("the replica has stopped"))),
        }
    }

    /// Rejects all further writes.
    pub(crate) fn close(&self) {
        self.is_closed.store(true, Ordering::Release);
    }

    /// Closes the fence, and waits for the writes in flight.
    pub(crate) async fn drain(&self) {
        self.close();
        drop(self.in_flight.write().await);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn draining_waits_for_writes_in_flight_and_rejects_later_ones() {
        let fence = WriteFence::default();
        let submit = || {
            let (sender, result) = oneshot::channel();
            let mut started = None;
            fence.submit(Box::new(|it| sender.send(it).unwrap()), |done| started = Some(done));
            (started, result)
        };
        let (in_flight, result) = submit();
        let mut drained = Box::pin(fence.drain());
        assert!((&mut drained).now_or_never().is_none());
        let during = submit();
        in_flight.unwrap()(Ok(()));
        drained.await;
        result.await.unwrap().unwrap();
        for (started, result) in [during, submit()] {
            assert!(started.is_none());
            result.await.unwrap().unwrap_err();
        }
    }
}
