//! COMMAND_DISTRIBUTION.

use skep_protocol::{
    CommandDistributionIntent as Intent, CommandDistributionRecord, Key, key::partition_of,
};

use crate::state::{Count, PendingDistribution, State};

pub(crate) fn apply(
    state: &mut State,
    key: Key,
    intent: Intent,
    value: &CommandDistributionRecord,
    timestamp_ms: i64,
) {
    match intent {
        Intent::Started => {
            state.distributions.insert(key, value.clone());
            state.adjust_count(Count::Distributions, 1, 0);
        }
        Intent::Distributing => {
            let row =
                PendingDistribution { predecessor: value.predecessor, since_ms: timestamp_ms };
            state.distributions_pending.insert((value.partition_id, key), row);
            state.distributions_last.insert(value.partition_id, key);
        }
        Intent::Acknowledged => {
            state.distributions_pending.remove(&(value.partition_id, key));
        }
        Intent::Finished => {
            state.distributions.remove(&key);
            state.adjust_count(Count::Distributions, 0, 1);
        }
        Intent::Received | Intent::Discarded if state.distributions_skipped.contains(&key) => {
            state.distributions_skipped.remove(&key);
        }
        // The receiver's side: everything up to this one is known here.
        Intent::Received => {
            state.distributions_received.insert(partition_of(key), key);
        }
        Intent::Skipped => {
            state.distributions_received.insert(partition_of(key), key);
            state.distributions_skipped.insert(key, value.clone());
        }
        Intent::Acknowledge | Intent::Discarded | Intent::Enqueued => {}
    }
}
