//! Broadcasts this node's roles and job streams to the other nodes.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use skep_broker_api::ClusterConfig;
use skep_partition::{ControlMessage, JobStreamSpec, StreamListener};
use tokio::time::{Instant, sleep_until};

use crate::limits::{REPEAT_INTERVAL, STATUS_INTERVAL};
use crate::network::features::status_frame;
use crate::network::frame::{Frame, PROTOCOL_VERSION_OF_LEASES, PROTOCOL_VERSION_OF_RIGHTS};
use crate::network::link::Link;
use crate::network::node::Cluster;
use crate::network::view::Leaders;

/// Broadcasts this node's status on every change, and periodically. A broker also resends the configuration to peers
/// that have not acknowledged it: otherwise a lost frame would leave them without it for the life of the link.
pub(super) async fn broadcast_status(cluster: Arc<Cluster>) {
    let mut config_due = Instant::now();
    loop {
        let next = Instant::now() + skep_env::knob!(STATUS_INTERVAL);
        let status = cluster.status();
        if let Some(id) = cluster.parts.name.broker() {
            cluster.view.update_status(id, status.clone());
        }
        for link in cluster.links() {
            let _ = link.send(&status_frame(&link, &status));
        }
        if cluster.parts.name.broker().is_some()
            && Instant::now() >= config_due
            && let Some(config) = cluster.config()
        {
            config_due = next;
            let mut frame = None;
            for link in cluster.links().iter().filter(|it| it.config_version() < config.version) {
                let _ = link.send(frame.get_or_insert_with(|| config_frame(&config)));
            }
        }
        tokio::select! {
            biased;
            () = cluster.parts.registry.changed() => {}
            () = sleep_until(next) => {}
        }
    }
}

/// Broadcasts every newer configuration. For peers that have it already, this is the acknowledgement.
pub(super) async fn broadcast_config(cluster: Arc<Cluster>) {
    let mut configs = cluster.parts.known.subscribe();
    while configs.changed().await.is_ok() {
        let config = configs.borrow_and_update().clone();
        if let Some(config) = config {
            cluster.send_to_all(&config_frame(&config));
        }
    }
}

/// Periodically resends this node's job streams and long polls to the brokers.
pub(super) async fn resend_subscriptions(cluster: Arc<Cluster>) {
    loop {
        tokio::time::sleep(REPEAT_INTERVAL).await;
        for link in cluster.links().into_iter().filter(|link| link.name().broker().is_some()) {
            cluster.register_streams(&link);
            link.resubscribe();
        }
    }
}

pub(super) fn config_frame(config: &ClusterConfig) -> Frame {
    Frame::Config { version: config.version, document: config.encode().into() }
}

/// Notifies the local partitions of changed leaders, so that they resend unacknowledged commands at once.
fn notify_reachable(cluster: &Cluster, before: &Leaders, now: &Leaders) {
    let partitions: BTreeSet<_> = before.keys().chain(now.keys()).copied().collect();
    for partition in partitions {
        let leader = now.get(&partition);
        if before.get(&partition) == leader {
            continue;
        }
        let reachable = leader.is_some();
        cluster.parts.registry.each(|replica| {
            if replica.id != partition {
                // Followers send nothing. Waking them all would cost a failover the square of the partition count.
                replica.inbox.control_later(ControlMessage::Reachable { partition, reachable });
                if replica.status.is_leader() {
                    replica.inbox.wake.notify_one();
                }
            }
        });
    }
}

/// Wakes the long polls when a partition's leader changes, because jobs that became available before its term were not
/// announced. Also notifies the local partitions.
pub(super) async fn watch_leaders(cluster: Arc<Cluster>) {
    let mut leaders = cluster.view.leaders();
    let mut known = leaders.borrow().clone();
    while leaders.changed().await.is_ok() {
        let now = leaders.borrow_and_update().clone();
        cluster.parts.hub.announcements.announce_all_local();
        notify_reachable(&cluster, &known, &now);
        known = now;
    }
}

/// Registers this node's job streams on all brokers.
pub(super) struct StreamAnnouncer(pub(super) Weak<Cluster>);

impl StreamListener for StreamAnnouncer {
    fn opened(&self, stream: u64, spec: &JobStreamSpec) {
        if let Some(cluster) = self.0.upgrade() {
            let frame = Frame::StreamOpen { stream, spec: spec.clone() };
            cluster.send_to_brokers(&frame, |link| can_serve(link, spec));
        }
    }

    fn closed(&self, stream: u64) {
        if let Some(cluster) = self.0.upgrade() {
            cluster.send_to_brokers(&Frame::StreamClose { stream }, |_| true);
        }
    }
}

/// Whether a broker's protocol version supports a stream's parameters. If not, it pushes nothing to the stream, and
/// polls find its jobs.
pub(super) fn can_serve(link: &Link, spec: &JobStreamSpec) -> bool {
    (!spec.with_lease || link.peer.protocol >= PROTOCOL_VERSION_OF_LEASES)
        && (!spec.is_restricted() || link.peer.protocol >= PROTOCOL_VERSION_OF_RIGHTS)
}

impl Cluster {
    fn send_to_brokers(&self, frame: &Frame, takes: impl Fn(&Link) -> bool) {
        for link in self.links() {
            if link.name().broker().is_some() && takes(&link) {
                let _ = link.send(frame);
            }
        }
    }

    /// Subscribes to a job type on all brokers. Call it after subscribing locally and before querying the partitions,
    /// so that no job is missed.
    pub fn subscribe_to_jobs(&self, job_type: &str) {
        for link in self.links() {
            link.subscribe(job_type);
        }
    }
}
