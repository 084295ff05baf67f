//! The output elements of a multi-instance activity, stored until it ends.

use bytes::Bytes;
use skep_feel::msgpack;

use crate::limits::MULTI_INSTANCE_CHUNK;

skep_protocol::messages! {
    /// The outputs of one chunk of inner instances.
    pub(crate) struct Outputs {
        /// Their numbers, from 1.
        pub(crate) loop_counters: Vec<u32> = 1,
        /// The output of each, as MessagePack.
        pub(crate) values: Vec<Bytes> = 2,
        /// All outputs concatenated, once the chunk is full. The fields above then hold later overwrites.
        pub(crate) all: Bytes = 3,
    }
}

impl Outputs {
    /// Sets an instance's output, or overwrites it on a retry. A full chunk is compacted into one value, so that a long
    /// list is built from few parts.
    pub(crate) fn put(&mut self, loop_counter: u32, value: Bytes) {
        let known = self.loop_counters.iter().position(|other| *other == loop_counter);
        match known.and_then(|at| self.values.get_mut(at)) {
            Some(known) => *known = value,
            None => {
                self.loop_counters.push(loop_counter);
                self.values.push(value);
            }
        }
        if self.all.is_empty() && self.loop_counters.len() == MULTI_INSTANCE_CHUNK as usize {
            let mut all: Vec<_> = self.loop_counters.drain(..).zip(self.values.drain(..)).collect();
            all.sort_unstable_by_key(|(loop_counter, _)| *loop_counter);
            let mut bytes = Vec::with_capacity(all.iter().map(|(_, value)| value.len()).sum());
            all.iter().for_each(|(_, value)| bytes.extend_from_slice(value));
            self.all = bytes.into();
        }
    }

    /// Appends what so many instances gave, the first of them with this number; null for those that gave nothing.
    pub(crate) fn append_to(&self, list: &mut Vec<u8>, first: u32, count: u32) {
        if !self.all.is_empty() && self.values.is_empty() {
            return list.extend_from_slice(&self.all);
        }
        let mut at = 0;
        for loop_counter in first..first + count {
            let start = at;
            if !self.all.is_empty() {
                at = msgpack::skip(&self.all, at).unwrap_or(self.all.len());
            }
            let since = self.loop_counters.iter().position(|other| *other == loop_counter);
            match since.and_then(|at| self.values.get(at)) {
                Some(value) => list.extend_from_slice(value),
                None if at > start => {
                    list.extend_from_slice(self.all.get(start..at).unwrap_or_default());
                }
                None => msgpack::write_null(list),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(number: u8) -> Bytes {
        vec![number].into()
    }

    fn list(row: &Outputs, first: u32, count: u32) -> Vec<u8> {
        let mut list = Vec::new();
        row.append_to(&mut list, first, count);
        list
    }

    #[test]
    fn values_are_in_the_order_of_their_instances_and_the_last_one_counts() {
        let (mut row, chunk) = (Outputs::default(), MULTI_INSTANCE_CHUNK as u8);
        let first = MULTI_INSTANCE_CHUNK + 1;
        // From the last to the first, some of them twice.
        for place in (1..chunk).rev() {
            row.put(first + u32::from(place), number(100));
            row.put(first + u32::from(place), number(place));
        }
        let mut expected: Vec<u8> = (0..chunk).collect();
        expected[0] = 0xc0;
        assert_eq!(list(&row, first, MULTI_INSTANCE_CHUNK), expected, "null for the missing one");
        row.put(first, number(0));
        expected[0] = 0;
        assert_eq!(list(&row, first, MULTI_INSTANCE_CHUNK), expected);
        assert!(row.values.is_empty(), "all are one value");
        row.put(first + 5, number(99));
        expected[5] = 99;
        assert_eq!(list(&row, first, MULTI_INSTANCE_CHUNK), expected);
    }
}
