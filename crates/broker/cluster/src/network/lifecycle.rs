//! The lifecycle of a link, from the handshake to its close.

use std::sync::Arc;

use bytes::Bytes;
use skep_env::net::Connection;

use crate::network::announce::{can_serve, config_frame};
use crate::network::features::status_frame;
use crate::network::frame::{Frame, Hello};
use crate::network::handshake::{HandshakeError, with_heartbeats};
use crate::network::link::{Link, LinkFaults, run};
use crate::network::metrics::BROKEN;
use crate::network::node::Cluster;

impl Cluster {
    /// Registers a link to a peer after its hello. Frames are queued until [`Cluster::run_link`]. Brokers first store
    /// their progress, which may take longer than the peer waits for a heartbeat.
    pub(super) async fn begin_link(
        &self,
        peer: Hello,
        connection: Connection,
    ) -> Result<(Arc<Link>, Connection), HandshakeError> {
        if self.parts.progress.is_none() || peer.name.broker().is_none() {
            return Ok((self.register(peer), connection));
        }
        let (link, connection) = with_heartbeats(connection, || self.register(peer)).await;
        connection.inspect_err(|_| self.abandon(&link)).map(|connection| (link.clone(), connection))
    }

    /// Removes a link that has not run.
    pub(super) fn abandon(&self, link: &Arc<Link>) {
        link.close("the peer disconnected during the handshake");
        self.remove_link(link);
    }

    fn register(&self, peer: Hello) -> Arc<Link> {
        let faults = self.parts.faults.clone().map(|points| LinkFaults::new(points, peer.name));
        let link = Link::new(peer, faults);
        let progress = self.parts.progress.as_ref().filter(|_| link.name().broker().is_some());
        if let Some((progress, peer)) = progress.zip(link.name().broker()) {
            progress.linked_to(peer, &link.peer.progress, !self.has_broker_link());
        }
        self.add_link(&link);
        if progress.is_some_and(|it| it.needs_restart()) {
            link.close("this broker was rolled back");
        }
        // The level may have risen since the handshake.
        self.drop_if_unsupported(&link);
        if !self.is_current(&link) {
            link.close("this node has a new incarnation");
        }
        link
    }

    /// Whether a link was made in this node's current incarnation.
    pub(super) fn is_current(&self, link: &Link) -> bool {
        link.peer.claim().id() == self.parts.local.id()
    }

    /// Runs a link until it closes. `early` holds the frames that arrived with the handshake.
    pub(super) async fn run_link(
        self: &Arc<Self>,
        link: Arc<Link>,
        connection: Connection,
        early: Vec<Bytes>,
    ) {
        self.up(&link);
        let cluster = self.clone();
        let receiving = link.clone();
        // A gateway has no Raft timeouts of its own.
        let adopted = link.peer.link_silence.filter(|_| self.parts.name.broker().is_none());
        let silence = adopted.unwrap_or(self.parts.link_silence);
        run(link.clone(), connection, early, silence, move |frame| {
            cluster.handle_frame(&receiving, frame)
        })
        .await;
        self.down(&link);
    }

    /// Sends a new peer the configuration, the status, the job streams and the long polls, and notifies Raft.
    fn up(&self, link: &Arc<Link>) {
        tracing::info!(node = %link.name(), address = link.peer.address, "connected");
        self.view.up(&link.peer);
        self.learn_zone(&link.peer);
        if let Some(config) = self.config()
            && config.version > link.peer.config_version
        {
            let _ = link.send(&config_frame(&config));
        }
        if self.parts.name.broker().is_some() {
            let _ = link.send(&status_frame(link, &self.status()));
        }
        if link.name().broker().is_some() {
            self.register_streams(link);
            for job_type in self.parts.hub.announcements.awaited() {
                link.subscribe(&job_type);
            }
        }
        if let Some(id) = link.name().broker() {
            for replica in self.replicas().values() {
                replica.peer_found(u64::from(id));
            }
        }
    }

    /// Registers this node's job streams on a broker. It is idempotent.
    pub(super) fn register_streams(&self, link: &Link) {
        for (stream, spec) in self.parts.hub.local_streams() {
            if can_serve(link, &spec) {
                let _ = link.send(&Frame::StreamOpen { stream, spec });
            }
        }
    }

    fn down(&self, link: &Arc<Link>) {
        link.close("the connection was closed");
        let reason = link.reason();
        metrics::counter!(BROKEN).increment(1);
        self.close_streams(link);
        if !self.remove_link(link) {
            return;
        }
        tracing::warn!(node = %link.name(), reason, "peer disconnected");
        self.parts.progress.iter().filter(|_| !self.has_broker_link()).for_each(|it| it.isolated());
        if self.link(link.name()).is_some() {
            // The peer has reconnected already.
            return;
        }
        self.parts.hub.announcements.forget(link.name());
        if let Some(id) = link.name().broker() {
            for replica in self.replicas().values() {
                replica.peer_lost(u64::from(id));
            }
        }
    }
}
