//! Tracks whether a request has read a view that may lack data, so that its response can say so.

use std::cell::RefCell;
use std::collections::BTreeSet;

use skep_protocol::PartitionId;
use skep_view::ViewResponse;

use crate::error::{GatewayError, Result};

tokio::task_local! {
    static CAVEATS: RefCell<Caveats>;
}

/// The partitions whose results a request cannot vouch for.
#[derive(Debug, Default)]
pub(crate) struct Caveats {
    /// No leader has confirmed that the view has every acknowledged command.
    pub(crate) stale: BTreeSet<PartitionId>,
    /// The history has a gap, instances were evicted, or a count may be too low.
    pub(crate) incomplete: BTreeSet<PartitionId>,
}

impl Caveats {
    /// Runs a request whose response can carry them.
    pub(crate) async fn collect<T>(request: impl Future<Output = T>) -> (T, Self) {
        let collecting = async { (request.await, CAVEATS.with(RefCell::take)) };
        CAVEATS.scope(RefCell::default(), collecting).await
    }

    /// Whether the current request has read an incomplete history.
    pub(crate) fn is_incomplete() -> bool {
        CAVEATS.try_with(|it| !it.borrow().incomplete.is_empty()).unwrap_or_default()
    }

    /// A sentence for each.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let stale = self.stale.iter().map(|it| {
            format!("partition {it} has no confirmed leader, so its results may be stale")
        });
        let incomplete = self.incomplete.iter().map(|it| {
            format!(
                "the history of partition {it} is incomplete, so ended instances may be missing"
            )
        });
        stale.chain(incomplete).collect()
    }

    /// The error that replaces a finding that something does not exist.
    pub(crate) fn unconfirmed(&self) -> Option<GatewayError> {
        self.stale.first().copied().map(unconfirmed)
    }
}

pub(super) fn unconfirmed(partition: PartitionId) -> GatewayError {
    GatewayError::unavailable(format!(
        "partition {partition} has no confirmed leader, so this node cannot tell whether it has the latest data; \
             try again"
    ))
}

/// Notes the caveats of a result. A stale one is an error unless the response can say so.
pub(super) fn note(partition: PartitionId, result: &ViewResponse) -> Result<()> {
    let noted = CAVEATS.try_with(|caveats| {
        let mut caveats = caveats.borrow_mut();
        caveats.stale.extend(result.is_stale.then_some(partition));
        caveats.incomplete.extend(result.is_incomplete.then_some(partition));
    });
    if result.is_stale && noted.is_err() { Err(unconfirmed(partition)) } else { Ok(()) }
}

/// Fails if the current request has read a stale view. Call it before reporting that nothing was found.
pub(super) fn check_confirmed() -> Result<()> {
    CAVEATS.try_with(|it| it.borrow().unconfirmed()).ok().flatten().map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ErrorKind;

    #[tokio::test]
    async fn a_stale_result_is_reported_or_is_an_error() {
        let stale = ViewResponse { is_stale: true, ..ViewResponse::default() };
        let incomplete = ViewResponse { is_incomplete: true, ..ViewResponse::default() };
        assert!(note(1, &stale).is_err() && note(1, &incomplete).is_ok());

        let ((), caveats) = Caveats::collect(async {
            note(2, &incomplete).unwrap();
            check_confirmed().unwrap();
            note(3, &stale).unwrap();
            assert_eq!(check_confirmed().unwrap_err().kind, ErrorKind::Unavailable);
        })
        .await;
        assert_eq!((caveats.incomplete, caveats.stale), ([2].into(), [3].into()));
    }
}
