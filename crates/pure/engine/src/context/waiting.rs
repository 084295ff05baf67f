//! Requests whose response comes with a later command.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use skep_protocol::{Key, PartitionId};

use super::outcome::{RequestId, Response};

/// Requests that wait for more than their own command. Lost with the leader; clients time out then.
#[derive(Default)]
pub(crate) struct Waiting {
    /// Process instance to the request that awaits its result.
    pub(crate) results: BTreeMap<Key, AwaitedResult>,
    /// By the numbers that callers gave their requests: the instance that each awaits.
    pub(crate) awaited: BTreeMap<u64, Key>,
    /// Message to the request that awaits its correlation.
    pub(crate) correlations: BTreeMap<Key, RequestId>,
    /// Those of these messages that no subscription will take, so only a claim on their business id can succeed.
    pub(crate) claimed: BTreeSet<Key>,
    /// User task to the request that awaits its listeners.
    pub(crate) user_tasks: BTreeMap<Key, RequestId>,
    /// Requests that await acknowledgements of other partitions.
    pub(crate) distributions: Vec<DistributionWaiter>,
}

/// A request that awaits the result of a process instance.
pub(crate) struct AwaitedResult {
    pub(crate) request: RequestId,
    /// Variables that the result has; none means all.
    pub(crate) fetch_variables: Vec<String>,
    /// The caller's number of the request, 0 when it has none.
    pub(crate) awaited_as: u64,
}

impl Waiting {
    /// Registers a request for the result of an instance, in place of an earlier one.
    pub(crate) fn await_result(&mut self, instance_key: Key, awaited: AwaitedResult) {
        self.take_result(instance_key);
        if awaited.awaited_as != 0 {
            self.awaited.insert(awaited.awaited_as, instance_key);
        }
        self.results.insert(instance_key, awaited);
    }

    /// Removes the request that awaits the result of an instance.
    pub(crate) fn take_result(&mut self, instance_key: Key) -> Option<AwaitedResult> {
        let awaited = self.results.remove(&instance_key)?;
        self.awaited.remove(&awaited.awaited_as);
        Some(awaited)
    }

    /// Forgets a request whose command was undone: the keys it waits for will be given out again.
    pub(crate) fn forget(&mut self, request: Option<RequestId>) {
        let is_other = |other: &RequestId| Some(*other) != request;
        let undone = self.results.extract_if(.., |_, awaited| !is_other(&awaited.request));
        for (_, awaited) in undone {
            self.awaited.remove(&awaited.awaited_as);
        }
        self.correlations.retain(|_, other| is_other(other));
        self.claimed.retain(|key| self.correlations.contains_key(key));
        self.user_tasks.retain(|_, other| is_other(other));
        self.distributions.retain(|waiter| is_other(&waiter.request));
    }
}

/// A request that is answered when other partitions have acknowledged a distribution.
pub(crate) struct DistributionWaiter {
    pub(crate) request: RequestId,
    pub(crate) response: Response,
    /// Partitions that have not, and the keys that each has to acknowledge.
    pub(crate) on: Vec<(PartitionId, RangeInclusive<Key>)>,
    /// When it is answered at the latest, epoch milliseconds.
    pub(crate) until_ms: i64,
}
