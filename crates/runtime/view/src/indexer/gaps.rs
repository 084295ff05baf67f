//! Fills gaps in the history: when the log starts after the database's position, and when a replica has more.

use skep_env::knob;
use skep_feed::Place;

use super::{End, Indexer, start_repair};
use crate::error::ViewError;
use crate::limits::WRITE_PAUSE;
use crate::partition::sources::Sources;
use crate::recovery::delta_fetcher::DeltaFetcher;
use crate::recovery::fetcher::{Fetched, Fetcher};
use crate::recovery::peer::FetchError;
use crate::recovery::repair::{Donor, Method, Repair};
use crate::recovery::seeding;

impl Indexer<'_> {
    /// Fetches the history before `place` from another replica, or else seeds from the partition's state.
    pub(super) async fn handle_gap(&mut self, place: Place) -> Result<Option<End>, ViewError> {
        self.write()?;
        let nodes = self.view.peers().map(|peers| peers.nodes(self.partition.number));
        let at_gap = Some(nodes.unwrap_or_default());
        let is_first_view = self.feed.acknowledged().position == 0 && self.place.position == 0;
        let sources = Sources { at_gap, is_first_view, ..Sources::default() };
        let before = std::mem::replace(&mut *self.partition.sources.lock(), sources);
        self.partition.note_gap(true);
        self.upgrade = None;
        self.maintenance.abandon_erasure();
        if let Some(peers) = self.view.peers() {
            self.advance_schema()?;
            let mut coverage = self.partition.coverage_with_gap(place.position)?;
            if self.partition.database.since()?.is_none() {
                // An empty database has nothing to lose.
                coverage.evicted_ms = Some(i64::MAX);
            }
            let (view, partition, position) = (self.view, self.partition.number, place.position);
            let sources = &self.partition.sources;
            let fetcher =
                Fetcher { view, peers, partition, sources, position, coverage, audited: None };
            let fetched = tokio::select! {
                biased;
                () = self.feed.ended() => return Ok(Some(End::Feed)),
                fetched = fetcher.run(Some(&self.partition)) => fetched?,
            };
            match fetched {
                Some(Fetched::Database(replacement)) => {
                    return Ok(Some(End::Replaced(replacement)));
                }
                Some(Fetched::Rows) => {
                    *sources.lock() = before;
                    self.partition.note_gap(false);
                    return Ok(Some(End::Changed));
                }
                None => {}
            }
        }
        match seeding::run(&self.partition, self.feed, &self.view.config().variable_history).await?
        {
            Some((place, recorder)) => {
                (self.place, self.entry_after, self.is_seeding) = (place, None, false);
                self.recorder = recorder;
                self.view.suspend_if_incomplete(&self.partition);
                self.repair = start_repair(self.view, &self.partition)?;
                self.partition.note_gap(false);
            }
            // The replica is installing the state snapshot of another one.
            None => {
                self.is_seeding = self.partition.database.written()?.is_seeding;
                tokio::time::sleep(knob!(WRITE_PAUSE)).await;
            }
        }
        Ok(None)
    }

    /// Fetches from a replica that has more history. The log waits meanwhile.
    pub(super) async fn repair_from(
        &mut self,
        mut repair: Repair,
        donor: Donor,
    ) -> Result<Option<End>, ViewError> {
        self.write()?;
        let (view, partition, node) = (self.view, &*self.partition, donor.node);
        let before = partition.database.written()?;
        let fetcher = Fetcher {
            view,
            peers: view.peers().ok_or(ViewError::NoHistory)?,
            partition: partition.number,
            sources: &partition.sources,
            position: self.place.position,
            coverage: partition.coverage(),
            audited: donor.method.is_audited().then_some((partition, donor.method)),
        };
        let fetch = async {
            let peer = fetcher.peer(node);
            let response = peer.until_ready().await?;
            match donor.method {
                Method::Merge | Method::Union if before.is_seeding => Err(FetchError::Unavailable),
                Method::Merge => {
                    DeltaFetcher { view, partition, peer }.run(true).await.map(|()| End::Changed)
                }
                Method::Copy | Method::AuditedCopy | Method::Union => {
                    fetcher.copy(node, &response).await.map(End::Replaced)
                }
            }
        };
        let reason = tokio::select! {
            biased;
            () = self.feed.ended() => return Ok(Some(End::Feed)),
            fetched = fetch => match fetched {
                Ok(end) => return Ok(Some(end)),
                Err(FetchError::Local(error)) => return Err(error),
                Err(reason) => reason,
            },
        };
        tracing::warn!(partition = partition.number, node, %reason, "cannot fetch missing history from this peer");
        repair.failed(donor, &reason);
        self.repair = Box::pin(repair.find_donor());
        if matches!(donor.method, Method::Merge | Method::Union) {
            self.reload()?;
        }
        Ok(None)
    }
}
