//! Every node polls the clocks of the brokers that it is connected to, and logs and publishes their skew.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use metrics::gauge;
use parking_lot::Mutex;
use skep_broker_api::{Backend, ClockOffset};
use skep_cluster::{ClockExchange, ClockFilter, Cluster};
use skep_env::Clock;
use skep_partition::metrics::metric_value;
use skep_protocol::FeatureLevel;

use crate::limits::{CLOCK_POLL_INTERVAL, CLOCK_POLL_TIMEOUT};
use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, decode, encode};

/// The measured offsets of the brokers' clocks.
#[derive(Default)]
pub(in crate::node) struct PeerClocks {
    pub(in crate::node) filter: Mutex<ClockFilter>,
    /// The brokers that have a metric series. A series cannot be removed, so it is reset to zero.
    published: Mutex<BTreeSet<u32>>,
}

impl RunningNode {
    pub(crate) fn publish_clock_offsets(&self) {
        let offsets = self.clock_offsets();
        let skew_ms = offsets.iter().map(ClockOffset::skew_ms).max().unwrap_or(0);
        gauge!("skep_clock_skew_seconds").set(metric_value(skew_ms) / 1e3);
        let mut published = self.0.control.clocks.published.lock();
        published.extend(offsets.iter().map(|it| it.node_id));
        for node in published.iter() {
            let offset_ms =
                offsets.iter().find(|it| it.node_id == *node).map_or(0, |it| it.offset_ms);
            let seconds = metric_value(offset_ms.unsigned_abs()) / 1e3;
            gauge!("skep_clock_offset_seconds", "broker" => node.to_string())
                .set(if offset_ms < 0 { -seconds } else { seconds });
        }
    }
}

/// Runs for as long as the node does.
pub(super) async fn poll(node: Weak<NodeState>) {
    loop {
        tokio::time::sleep(CLOCK_POLL_INTERVAL).await;
        let parts = node.upgrade().and_then(|it| Some((it.cluster.clone()?, it.clock.clock())));
        let Some((cluster, clock)) = parts else { return };
        // Earlier releases do not know the request.
        let links = cluster.links().into_iter();
        let links = links.filter(|link| link.peer.levels.supported >= FeatureLevel::V3);
        let brokers: Vec<u32> = links.filter_map(|link| link.name().broker()).collect();
        let requests = brokers.into_iter().map(|broker| measure(&cluster, &clock, broker));
        let samples = futures::future::join_all(requests).await;
        let Some(node) = node.upgrade() else { return };
        let (mut filter, now_us) = (node.control.clocks.filter.lock(), clock.monotonic_us());
        let before = filter.skewed();
        samples.into_iter().flatten().for_each(|sample| filter.add(sample, now_us));
        filter.expire(now_us, |broker| cluster.is_linked(broker));
        if filter.skewed() != before {
            match ClockOffset::describe_skew(&filter.offsets()) {
                Some(skew) => tracing::warn!("{skew}"),
                None => tracing::info!("no connected broker has clock skew any more"),
            }
        }
    }
}

async fn measure(cluster: &Cluster, clock: &Arc<dyn Clock>, broker: u32) -> Option<ClockOffset> {
    let request = encode(&NodeRequest::Clock).ok()?;
    let (started_us, sent_ms) = (clock.monotonic_us(), clock.now_ms());
    let response = cluster.manage(broker, request, CLOCK_POLL_TIMEOUT).await.ok()?;
    let (received_ms, round_trip_us) = (clock.now_ms(), clock.monotonic_us() - started_us);
    let peer_ms = decode(&response).ok()?;
    Some(ClockExchange { sent_ms, received_ms, peer_ms, round_trip_us }.offset(broker))
}
