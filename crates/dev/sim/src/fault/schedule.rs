//! When a planned fault happens.

use std::time::Duration;

use tokio::time::Instant;

use super::Planned;
use super::inflict::{Injector, inflict};
use crate::run::Tasks;
use crate::seeds::Seeds;
use crate::workload::{Burst, Client};

/// Injects a fault at its time or its probe, in the middle of a burst.
pub(crate) async fn schedule(
    injector: Injector,
    planned: Planned,
    burst: Option<(Burst, Client, Seeds)>,
) {
    let at = Instant::now() + Duration::from_millis(planned.at_ms);
    let lead = burst.as_ref().map_or(Duration::ZERO, |(burst, ..)| burst.lead());
    tokio::time::sleep(Duration::from_millis(planned.at_ms).saturating_sub(lead)).await;
    if let Some(probe) = planned.after {
        injector.cluster.world().hooks().next(probe, drop).await;
    }
    let mut load = Tasks::default();
    if let Some((burst, client, seeds)) = burst {
        load.spawn(burst.send(client, seeds, None));
        tokio::time::sleep_until(at).await;
    }
    inflict(&injector, planned).await;
    load.join().await;
}
