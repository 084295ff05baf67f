//! Makes the database durable, and releases the log as far as this replica and a quorum hold its history.

use std::time::Duration;

use skep_env::knob;
use skep_feed::Place;
use tokio::time::Instant;

use super::Indexer;
use super::quorum::{Responses, lacks_records};
use crate::error::ViewError;
use crate::limits::{ACKNOWLEDGE_PAUSE, WRITE_PAUSE};
use crate::schema::coverage::Durable;

impl Indexer<'_> {
    /// Writes the batch, and makes the database durable unless a reader or a rewrite prevents that.
    pub(super) fn flush(&mut self) -> Result<(), ViewError> {
        self.write()?;
        self.flushed_at = Instant::now();
        if self.upgrade.is_none() && self.partition.database.flush_wal()? {
            self.flushed = self.place;
            let Place { next: next_entry, position } = self.durable();
            *self.partition.durable.lock() = Durable { next_entry, position };
        }
        Ok(())
    }

    /// The whole entries that the database has on disk.
    fn durable(&self) -> Place {
        let entry_after = self.entry_after.filter(|_| self.flushed == self.place);
        Place { position: entry_after.unwrap_or(self.flushed.position), ..self.flushed }
    }

    /// Flushes, and asks the other replicas how far they have come. With `is_urgent` they flush too.
    pub(super) fn acknowledge(&mut self, is_urgent: bool) -> Result<(), ViewError> {
        if self.flushed != self.place {
            self.flush()?;
        }
        if is_urgent {
            self.urgent_until = self.place;
        }
        self.release();
        if !self.is_polling {
            self.start_poll(Duration::ZERO);
        }
        if self.may_have_download
            && self.place.position > 0
            && !self.is_seeding
            && self.partition.are_gaps_confirmed()
            && !self.partition.is_outdone()
        {
            self.may_have_download = false;
            self.view.discard_download(self.partition.number)?;
        }
        Ok(())
    }

    pub(super) fn polled(&mut self, responses: &Responses) {
        for (node, response) in responses {
            self.quorum.record(*node, response, self.durable(), self.feed.acknowledged());
        }
        self.release();
        self.start_poll(if self.is_urgent() {
            knob!(WRITE_PAUSE)
        } else {
            knob!(ACKNOWLEDGE_PAUSE)
        });
        // The next flush does not wait for that delay.
        self.is_polling = false;
    }

    /// Whether a full disk or an erasure waits for the quorum.
    fn is_urgent(&self) -> bool {
        let wanted = if self.is_space_tight { self.durable() } else { self.urgent_until };
        self.feed.acknowledged().next < wanted.next
    }

    fn start_poll(&mut self, delay: Duration) {
        let peers = self.view.peers().map(|peers| (peers, self.partition.number));
        let poll =
            peers.and_then(|it| self.quorum.poll(it, self.durable(), delay, self.is_urgent()));
        self.is_polling = poll.is_some();
        self.poll = match poll {
            Some(poll) => Box::pin(poll),
            None => Box::pin(std::future::pending()),
        };
    }

    /// Tells the feed which log is still needed.
    pub(super) fn release(&self) {
        let nodes = self.view.peers().map_or_else(Vec::new, |it| it.nodes(self.partition.number));
        let (durable, released) = (self.durable(), self.feed.acknowledged());
        let own = if lacks_records(&self.partition.inventory(), released) && !nodes.is_empty() {
            released
        } else {
            durable
        };
        self.feed.acknowledge(self.quorum.held(&nodes, own).min(durable).max(released));
        let next_entries =
            if self.is_space_tight { Vec::new() } else { self.quorum.next_entries(&nodes) };
        self.feed.retain_for_replicas(next_entries);
    }
}
