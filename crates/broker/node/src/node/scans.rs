//! The scans that this broker runs for other nodes.
//!
//! A link cannot cancel a request, and its timeout has to stay short. So the other node asks again and again, and a scan ends
//! when it stops asking.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::future::BoxFuture;
use parking_lot::Mutex;
use skep_protocol::PartitionId;
use skep_view::{ViewError, ViewRequest, ViewResponse};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::limits::{SCAN_LEASE, SCAN_POLL_WAIT, SCAN_UNPOLLED_TIMEOUT};

/// A query in its own task, which is aborted when this is dropped.
struct Scan {
    query: (PartitionId, ViewRequest),
    task: JoinSet<ViewResponse>,
}

/// The scans between two polls, by their numbers.
#[derive(Default)]
pub(super) struct RemoteScans {
    waiting: Arc<Mutex<BTreeMap<u64, Scan>>>,
    last_number: AtomicU64,
}

impl RemoteScans {
    /// The result of a query, or else the number under which it goes on. `start` is called unless `number` is that of the same
    /// query. Without a number, the other node cannot ask again.
    pub(super) async fn poll(
        &self,
        query: (PartitionId, ViewRequest),
        number: Option<u64>,
        start: impl FnOnce(ViewRequest) -> BoxFuture<'static, ViewResponse>,
    ) -> ViewResponse {
        let Some(number) = number else {
            let too_wide = ViewError::TooWide { seconds: SCAN_UNPOLLED_TIMEOUT.as_secs() };
            let response = timeout(SCAN_UNPOLLED_TIMEOUT, start(query.1)).await;
            return response.unwrap_or_else(|_| ViewResponse::failed(&too_wide));
        };
        let known =
            self.waiting.lock().extract_if(number..=number, |_, it| it.query == query).next();
        let mut scan = known.map_or_else(
            || {
                let mut task = JoinSet::new();
                task.spawn(start(query.1.clone()));
                Scan { query, task }
            },
            |(_, scan)| scan,
        );
        if let Ok(result) = timeout(SCAN_POLL_WAIT, scan.task.join_next()).await {
            return result
                .and_then(Result::ok)
                .unwrap_or_else(|| ViewResponse::failed(&ViewError::Closed));
        }
        // A new number each time, so that the end of an earlier lease finds nothing.
        let (number, waiting) =
            (self.last_number.fetch_add(1, Ordering::Relaxed) + 1, self.waiting.clone());
        waiting.lock().insert(number, scan);
        tokio::spawn(async move {
            sleep(SCAN_LEASE).await;
            waiting.lock().remove(&number);
        });
        ViewResponse { running: Some(number), ..ViewResponse::default() }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use skep_view::ProblemKind;
    use tokio::sync::oneshot;

    use super::*;

    fn query(position: u64) -> (PartitionId, ViewRequest) {
        (1, ViewRequest { position, question: None })
    }

    /// A query that ends with the total that it is sent.
    fn pending()
    -> (oneshot::Sender<u64>, impl FnOnce(ViewRequest) -> BoxFuture<'static, ViewResponse>) {
        let (sender, total) = oneshot::channel();
        let response =
            total.map(|it| ViewResponse { total: it.unwrap(), ..ViewResponse::default() });
        (sender, |_| response.boxed())
    }

    #[tokio::test(start_paused = true)]
    async fn a_scan_goes_on_while_it_is_polled() {
        let (scans, (sender, start)) = (RemoteScans::default(), pending());
        let mut number = scans.poll(query(1), Some(0), start).await.running;
        for _ in 0..20 {
            let (_other, start) = pending();
            assert_ne!(scans.poll(query(2), number, start).await.running, number, "another query");
            number = scans.poll(query(1), number, |_| unreachable!()).await.running;
        }
        sender.send(7).unwrap();
        let response = scans.poll(query(1), number, |_| unreachable!()).await;
        assert_eq!((response.running, response.total), (None, 7));
    }

    #[tokio::test(start_paused = true)]
    async fn a_scan_ends_when_its_caller_has_left() {
        let (scans, (mut sender, start)) = (RemoteScans::default(), pending());
        assert!(scans.poll(query(1), Some(0), start).await.running.is_some());
        assert!(timeout(2 * SCAN_LEASE, sender.closed()).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn an_earlier_release_gets_an_error_instead_of_a_number() {
        let (_sender, start) = pending();
        let response = RemoteScans::default().poll(query(1), None, start).await;
        assert_eq!(
            (response.running, response.problem.unwrap().kind()),
            (None, ProblemKind::TooWide)
        );
    }
}
