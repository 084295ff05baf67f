//! Records as they are sent, one behind the other, so that a part of them needs no second encoding.

use std::collections::VecDeque;
use std::ops::Range;

use skep_protocol::PartitionId;

/// An encoded record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Encoded {
    /// Position of the record.
    pub position: u64,
    /// When it was written, epoch milliseconds.
    pub timestamp_ms: i64,
    /// Where its bytes end.
    end: usize,
}

/// Why a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    /// The next records of the log.
    Stream,
    /// A record that shows whether the sink accepts anything. It is also sent with the stream, before or afterwards.
    Probe,
    /// A dead letter. The sink has seen later positions, and must not discard it as a duplicate.
    Retry,
}

/// What is sent in one request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part<'a> {
    /// Whose records they are.
    pub partition: PartitionId,
    /// The records, at least one.
    pub records: &'a [Encoded],
    /// All of them, encoded.
    pub bytes: &'a [u8],
    /// Why they are sent.
    pub delivery: Delivery,
}

/// How much is sent at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BatchLimits {
    /// Records.
    pub records: usize,
    /// Encoded bytes; one record may have more.
    pub bytes: usize,
}

/// Records that are not known to have arrived.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    bytes: Vec<u8>,
    records: Vec<Encoded>,
    /// What is still to be sent, in order; empty while records are gathered.
    unsent: VecDeque<Range<usize>>,
    /// The records before this index have been assigned to parts.
    cut_to: usize,
}

impl Batch {
    /// Adds a record, whose bytes `encode` appends.
    pub(crate) fn push(
        &mut self,
        position: u64,
        timestamp_ms: i64,
        encode: impl FnOnce(&mut Vec<u8>),
    ) {
        encode(&mut self.bytes);
        self.records.push(Encoded { position, timestamp_ms, end: self.bytes.len() });
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    pub(crate) fn is_full(&self, limits: BatchLimits) -> bool {
        self.records.len() >= limits.records || self.bytes.len() >= limits.bytes
    }

    /// The next record to be sent.
    pub(crate) fn first(&self) -> Option<&Encoded> {
        let next = self.unsent.front().map_or(0, |range| range.start);
        self.records.get(next)
    }

    pub(crate) fn clear(&mut self) {
        self.bytes.clear();
        self.records.clear();
        self.unsent.clear();
        self.cut_to = 0;
    }

    /// Whether sending has begun and is not done.
    pub(crate) fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// Cuts the records that were added since the last cut into parts within these limits.
    pub(crate) fn cut(&mut self, limits: BatchLimits) {
        let first = std::mem::replace(&mut self.cut_to, self.records.len());
        let mut start = first;
        for index in first..self.records.len() {
            let many = index - start >= limits.records;
            if index > start && (many || self.size(start..index + 1) > limits.bytes) {
                self.unsent.push_back(start..index);
                start = index;
            }
        }
        if start < self.records.len() {
            self.unsent.push_back(start..self.records.len());
        }
    }

    /// The next part, and the same as a value.
    pub(crate) fn next(&self, partition: PartitionId) -> Option<Part<'_>> {
        let range = self.unsent.front()?.clone();
        let bytes = self.bytes.get(self.start(range.start)..self.start(range.end))?;
        Some(Part {
            partition,
            records: self.records.get(range)?,
            bytes,
            delivery: Delivery::Stream,
        })
    }

    /// A batch of one record that is ready to be sent.
    pub(crate) fn of_one(position: u64, timestamp_ms: i64, bytes: Vec<u8>) -> Self {
        let records = vec![Encoded { position, timestamp_ms, end: bytes.len() }];
        Self { bytes, records, unsent: std::iter::once(0..1).collect(), cut_to: 1 }
    }

    /// A copy of the unsent record that follows `skipped` others.
    pub(crate) fn copy_unsent(&self, skipped: usize) -> Option<Self> {
        let index = self.unsent.iter().cloned().flatten().nth(skipped)?;
        let Encoded { position, timestamp_ms, end } = *self.records.get(index)?;
        Some(Self::of_one(position, timestamp_ms, self.bytes.get(self.start(index)..end)?.to_vec()))
    }

    /// The number of unsent records.
    pub(crate) fn unsent(&self) -> usize {
        self.unsent.iter().map(Range::len).sum()
    }

    /// The next part has arrived, but for some of its records, which are sent again one by one.
    pub(crate) fn sent_but(&mut self, left: &[usize]) {
        let Some(range) = self.unsent.pop_front() else { return };
        for index in left.iter().rev().map(|index| range.start + index) {
            self.unsent.push_front(index..index + 1);
        }
    }

    /// Lets the next part be sent in halves; false when it is one record.
    pub(crate) fn halve(&mut self) -> bool {
        let Some(range) = self.unsent.front().cloned().filter(|range| range.len() > 1) else {
            return false;
        };
        let middle = range.start + range.len() / 2;
        self.unsent.pop_front();
        self.unsent.push_front(middle..range.end);
        self.unsent.push_front(range.start..middle);
        true
    }

    /// Leaves out what is not sent yet up to a position; says how many records that are.
    pub(crate) fn skip_to(&mut self, position: u64) -> usize {
        let mut skipped = 0;
        while let Some(range) = self.unsent.front_mut() {
            let records = self.records.get(range.clone()).unwrap_or_default();
            let count = records.partition_point(|record| record.position <= position);
            skipped += count;
            range.start += count;
            if range.start < range.end {
                break;
            }
            self.unsent.pop_front();
        }
        skipped
    }

    fn size(&self, range: Range<usize>) -> usize {
        self.start(range.end) - self.start(range.start)
    }

    /// Where the bytes of a record begin.
    fn start(&self, index: usize) -> usize {
        let before = index.checked_sub(1).and_then(|before| self.records.get(before));
        before.map_or(0, |record| record.end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(sizes: &[usize]) -> Batch {
        let mut batch = Batch::default();
        for (index, size) in sizes.iter().enumerate() {
            let position = index as u64 + 1;
            batch.push(position, 0, |out| out.resize(out.len() + size, position as u8));
        }
        batch
    }

    /// Sends everything; the positions of each request.
    fn requests(batch: &mut Batch) -> Vec<Vec<u64>> {
        let mut requests = Vec::new();
        while let Some(part) = batch.next(1) {
            let positions: Vec<u64> = part.records.iter().map(|record| record.position).collect();
            assert!(part.bytes.iter().all(|byte| positions.contains(&u64::from(*byte))));
            requests.push(positions);
            batch.sent_but(&[]);
        }
        requests
    }

    #[test]
    fn parts_keep_to_the_limits_but_for_a_record_that_is_larger() {
        let mut all = batch(&[3, 3, 9, 1, 1, 1, 1]);
        all.cut(BatchLimits { records: 3, bytes: 6 });
        assert_eq!(requests(&mut all), [vec![1, 2], vec![3], vec![4, 5, 6], vec![7]]);
    }

    #[test]
    fn a_part_is_halved_down_to_one_record() {
        let mut all = batch(&[1, 1, 1, 1, 1]);
        all.cut(BatchLimits { records: 10, bytes: 10 });
        assert!(all.halve() && all.halve());
        assert!(!all.halve());
        assert_eq!(requests(&mut all), [vec![1], vec![2], vec![3, 4, 5]]);
    }

    #[test]
    fn what_did_not_arrive_is_sent_alone_and_what_is_skipped_never() {
        let mut all = batch(&[1, 1, 1, 1, 1]);
        all.cut(BatchLimits { records: 3, bytes: 10 });
        all.sent_but(&[0, 2]);
        assert_eq!(all.first().map(|record| record.position), Some(1));
        assert_eq!(all.skip_to(3), 2);
        assert_eq!(all.skip_to(4), 1);
        assert_eq!(requests(&mut all), [vec![5]]);
    }
}
