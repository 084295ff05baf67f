//! Records for programs that ask for them. Who asks for what comes after a position has everything up to it: so the log
//! may go, without a second request.

use std::collections::BTreeMap;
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

/// Records that wait for somebody.
#[derive(Clone, Debug, Default)]
struct Offer {
    /// Their positions, and where the line of each begins.
    records: Vec<(u64, usize)>,
    lines: Bytes,
}

/// One partition.
#[derive(Clone, Debug, Default)]
struct Stand {
    offer: Offer,
    /// Somebody has everything up to here.
    acknowledged: u64,
    timelines: Timelines,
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

    /// Lines of JSON of what comes after a position, none when nothing comes in time. What is up to the position
    /// is not needed any more.
    ///
    /// # Errors
    /// When this node does not lead the partition.
    pub async fn after(
        &self,
        partition: PartitionId,
        position: u64,
        wait: Duration,
    ) -> Result<Bytes, LedElsewhere> {
        let stand = self.0.lock().get(&partition).cloned().ok_or(LedElsewhere)?;
        stand.send_modify(|stand| stand.acknowledged = stand.acknowledged.max(position));
        let mut stands = stand.subscribe();
        let comes =
            |stand: &Stand| stand.offer.records.last().is_some_and(|last| last.0 > position);
        let Ok(found) = timeout(wait, stands.wait_for(comes)).await else {
            return Ok(Bytes::new());
        };
        let offer = found.map(|stand| stand.offer.clone()).map_err(|_| LedElsewhere)?;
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
    /// Waits until somebody has them all.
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
        let last = records.last().map_or(0, |record| record.0);
        let offer = Offer { records, lines: Bytes::copy_from_slice(part.bytes) };
        self.stand.send_modify(|stand| stand.offer = offer);
        let taken =
            self.stand.subscribe().wait_for(|stand| stand.acknowledged >= last).await.is_ok();
        self.stand.send_modify(|stand| stand.offer = Offer::default());
        if taken {
            Ok(Vec::new())
        } else {
            Err(SinkError::Unavailable("the pull endpoint is closed".to_owned()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{Batch, BatchLimits};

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
        assert_eq!(records.after(1, 0, wait).await, Err(LedElsewhere));
        let mut offering = records.open(&Source { partition: 1, ..Source::default() });
        assert_eq!(records.after(1, 0, wait).await, Ok(Bytes::new()));
        let run = tokio::spawn(async move {
            for positions in [&[3, 4, 7][..], &[9]] {
                let batch = batch(positions);
                offering.send(batch.next(1).expect("a part")).await.expect("somebody asks");
            }
        });
        assert_eq!(records.after(1, 0, wait).await.unwrap(), "3\n4\n7\n");
        assert_eq!(records.after(1, 0, wait).await.unwrap(), "3\n4\n7\n", "nobody has them yet");
        assert_eq!(records.after(1, 4, wait).await.unwrap(), "7\n");
        assert_eq!(records.after(1, 7, wait).await.unwrap(), "9\n");
        // A reader that was further with another leader.
        assert_eq!(records.after(1, 12, wait).await.unwrap_or_default(), "");
        run.await.unwrap();
        assert_eq!(records.after(1, 12, wait).await, Err(LedElsewhere));
    }
}
