//! The pull exporter. Each request acknowledges the records up to a position, and may read ahead of it.
//!
//! Records stay in memory from their first offer until they are acknowledged, so a consumer that restarts can read them again.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_env::watch;
use skep_feed::Timelines;
use skep_protocol::PartitionId;
use tokio::time::timeout;

use super::{Refused, Sink, SinkError, Source, Target};
use crate::batch::{Delivery, Part};
use crate::limits::PULL_UNACKNOWLEDGED_BYTES_MAX;

/// Records that wait for somebody.
#[derive(Clone, Debug, Default)]
struct Offer {
    /// Their positions, and where the line of each begins.
    records: Vec<(u64, usize)>,
    lines: Bytes,
}

impl Offer {
    fn last(&self) -> u64 {
        self.records.last().map_or(0, |record| record.0)
    }
}

/// One partition.
#[derive(Clone, Debug, Default)]
struct Stand {
    /// The unacknowledged batches, in order.
    offers: VecDeque<Offer>,
    /// Their bytes.
    bytes: usize,
    /// The consumer has processed everything up to here.
    acknowledged: u64,
    /// It has received everything up to here.
    read: u64,
    timelines: Timelines,
}

impl Stand {
    fn drop_up_to(&mut self, position: u64) {
        while let Some(offer) = self.offers.pop_front_if(|it| it.last() <= position) {
            self.bytes -= offer.lines.len();
        }
    }

    /// The batch with the first record after a position.
    fn offer_after(&self, position: u64) -> Option<&Offer> {
        self.offers.get(self.offers.partition_point(|it| it.last() <= position))
    }
}

/// The positions of a consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cursor {
    /// It does not need the records up to this one again.
    pub acknowledged: u64,
    /// It wants the records after this one, which is not before `acknowledged`.
    pub read: u64,
}

/// This node does not lead the partition, so that others have its records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LedElsewhere;

/// See the module. Clones are the same.
#[derive(Clone, Debug, Default)]
pub struct Records(Arc<Mutex<BTreeMap<PartitionId, watch::Sender<Stand>>>>);

impl Records {
    /// The export position of a log position; `None` when this node does not lead the partition.
    #[must_use]
    pub fn export_position(&self, partition: PartitionId, log_position: u64) -> Option<u64> {
        let stand = self.0.lock().get(&partition).cloned()?;
        Some(stand.borrow().timelines.export_position(log_position))
    }

    /// The next records as lines of JSON; none when nothing comes in time.
    ///
    /// # Errors
    /// When this node does not lead the partition.
    pub async fn after(
        &self,
        partition: PartitionId,
        Cursor { acknowledged, read: position }: Cursor,
        wait: Duration,
    ) -> Result<Bytes, LedElsewhere> {
        let stand = self.0.lock().get(&partition).cloned().ok_or(LedElsewhere)?;
        stand.send_modify(|stand| {
            stand.acknowledged = stand.acknowledged.max(acknowledged);
            stand.read = stand.read.max(position);
            stand.drop_up_to(stand.acknowledged);
        });
        let mut stands = stand.subscribe();
        let comes = |stand: &Stand| stand.offer_after(position).is_some();
        let Ok(found) = timeout(wait, stands.wait_for(comes)).await else {
            return Ok(Bytes::new());
        };
        let offer =
            found.map_err(|_| LedElsewhere)?.offer_after(position).cloned().unwrap_or_default();
        let next = offer.records.partition_point(|record| record.0 <= position);
        let start = offer.records.get(next).map_or(offer.lines.len(), |record| record.1);
        Ok(offer.lines.slice(start..))
    }
}

/// The side of the log.
pub(crate) struct Offering {
    partition: PartitionId,
    records: Records,
    stand: watch::Sender<Stand>,
}

impl Drop for Offering {
    fn drop(&mut self) {
        self.records.0.lock().remove(&self.partition);
    }
}

impl Target for Records {
    type Sink = Offering;

    fn open(&self, source: &Source) -> Offering {
        let (partition, timelines) = (source.partition, &source.timelines);
        let stand = watch::Sender::new(Stand { timelines: timelines.clone(), ..Stand::default() });
        self.0.lock().insert(partition, stand.clone());
        Offering { partition, records: self.clone(), stand }
    }
}

impl Sink for Offering {
    /// Waits until the consumer has read them, and there is room for more.
    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, SinkError> {
        if part.delivery == Delivery::Retry {
            let reason =
                "a pull exporter offers only new positions; read the dead letters and discard them";
            return Err(SinkError::Unavailable(reason.to_owned()));
        }
        let mut start = 0;
        let place = |record: &crate::batch::Encoded| {
            let line = part.bytes.get(start..).unwrap_or_default();
            let place = (record.position, start);
            start += line.iter().position(|byte| *byte == b'\n').map_or(line.len(), |end| end + 1);
            place
        };
        let records: Vec<_> = part.records.iter().map(place).collect();
        let first = records.first().map_or(0, |record| record.0);
        let offer = Offer { records, lines: Bytes::copy_from_slice(part.bytes) };
        let last = offer.last();
        self.stand.send_modify(|stand| {
            // An interrupted request or a reset offers positions again.
            while let Some(repeated) = stand.offers.pop_back_if(|it| it.last() >= first) {
                stand.bytes -= repeated.lines.len();
            }
            stand.bytes += offer.lines.len();
            stand.offers.push_back(offer);
            stand.drop_up_to(stand.acknowledged);
        });
        let is_taken =
            |stand: &Stand| stand.read >= last && stand.bytes <= PULL_UNACKNOWLEDGED_BYTES_MAX;
        let taken = self.stand.subscribe().wait_for(is_taken).await.is_ok();
        if taken {
            Ok(Vec::new())
        } else {
            Err(SinkError::Unavailable("the pull endpoint is closed".to_owned()))
        }
    }

    fn unconfirmed(&self) -> Option<RangeInclusive<u64>> {
        let stand = self.stand.borrow();
        Some(stand.acknowledged + 1..=stand.offers.back()?.last())
    }

    fn discard(&mut self, position: u64) {
        self.stand.send_modify(|stand| stand.drop_up_to(position));
    }

    async fn confirmed(&self, position: u64) {
        drop(self.stand.subscribe().wait_for(|stand| stand.acknowledged >= position).await);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{Batch, BatchLimits};

    fn at(position: u64) -> Cursor {
        Cursor { acknowledged: position, read: position }
    }

    fn batch(positions: &[u64]) -> Batch {
        let mut batch = Batch::default();
        for position in positions {
            batch.push(*position, 0, |out| {
                out.extend_from_slice(format!("{position}\n").as_bytes())
            });
        }
        batch.cut(BatchLimits { records: 10, bytes: 100 });
        batch
    }

    #[tokio::test(start_paused = true)]
    async fn asking_for_more_acknowledges_what_came_before() {
        let records = Records::default();
        let wait = Duration::from_secs(5);
        assert_eq!(records.after(1, at(0), wait).await, Err(LedElsewhere));
        let mut offering = records.open(&Source { partition: 1, ..Source::default() });
        assert_eq!(records.after(1, at(0), wait).await, Ok(Bytes::new()));
        let run = tokio::spawn(async move {
            for positions in [&[3, 4, 7][..], &[9]] {
                let batch = batch(positions);
                offering.send(batch.next(1).expect("a part")).await.expect("somebody asks");
            }
        });
        assert_eq!(records.after(1, at(0), wait).await.unwrap(), "3\n4\n7\n");
        assert_eq!(
            records.after(1, at(0), wait).await.unwrap(),
            "3\n4\n7\n",
            "nobody has them yet"
        );
        assert_eq!(records.after(1, at(4), wait).await.unwrap(), "7\n");
        assert_eq!(records.after(1, at(7), wait).await.unwrap(), "9\n");
        // A reader that was further with another leader.
        assert_eq!(records.after(1, at(12), wait).await.unwrap_or_default(), "");
        run.await.unwrap();
        assert_eq!(records.after(1, at(12), wait).await, Err(LedElsewhere));
    }
}
