//! JSON of documents that share variables, such as the jobs of a multi-instance activity.

use std::collections::VecDeque;

use super::json;
use crate::MsgpackError;

/// The number of values that are kept. Each costs every later variable one comparison.
const VALUES: usize = 8;

/// A shorter value is converted again.
const VALUE_BYTES_FROM: usize = 256;

/// Converts documents like [`append_json`](super::append_json), and copies the JSON of a large array or map that an earlier
/// one had as a variable.
#[derive(Debug)]
pub struct JsonCache<'a> {
    /// The MessagePack and the JSON of each, oldest first.
    values: VecDeque<(&'a [u8], Vec<u8>)>,
    is_enabled: bool,
}

impl<'a> JsonCache<'a> {
    /// A cache for so many documents. With a single one it does nothing.
    #[must_use]
    pub fn new(documents: usize) -> Self {
        Self { values: VecDeque::new(), is_enabled: documents > 1 }
    }

    /// Like [`append_json_bytes`](super::append_json_bytes).
    ///
    /// # Errors
    /// When the bytes are not one whole value, or it nests too deeply.
    pub fn append(&mut self, document: &'a [u8], out: &mut Vec<u8>) -> Result<(), MsgpackError> {
        json::append(document, out, self.is_enabled.then_some(self))
    }

    /// The JSON text of a document.
    ///
    /// # Errors
    /// When the bytes are not one whole value, or it nests too deeply.
    pub fn convert(&mut self, document: &'a [u8]) -> Result<String, MsgpackError> {
        json::convert(document, Vec::new(), self.is_enabled.then_some(self))
    }

    /// The length and the JSON of the value that `bytes` start with. No MessagePack value is a prefix of another.
    pub(super) fn get(&self, bytes: &[u8]) -> Option<(usize, &[u8])> {
        let is_at_start = |value: &[u8]| value.first() == bytes.first() && bytes.starts_with(value);
        let (value, json) = self.values.iter().find(|(value, _)| is_at_start(value))?;
        Some((value.len(), json.as_slice()))
    }

    pub(super) fn insert(&mut self, value: &'a [u8], json: &[u8]) {
        // Converting a text costs little more than comparing and copying it.
        if value.len() < VALUE_BYTES_FROM || json.starts_with(b"\"") {
            return;
        }
        let evicted = if self.values.len() < VALUES { None } else { self.values.pop_front() };
        let mut buffer = evicted.map(|(_, buffer)| buffer).unwrap_or_default();
        json.clone_into(&mut buffer);
        self.values.push_back((value, buffer));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::msgpack::{append_json, write_array, write_map, write_text, write_unsigned};

    /// Two lists, which differ from others only in their last number.
    fn document(last_numbers: [u64; 2]) -> Vec<u8> {
        let mut bytes = Vec::new();
        write_map(2, &mut bytes);
        for (name, last) in ["a", "b"].into_iter().zip(last_numbers) {
            write_text(name, &mut bytes);
            write_array(301, &mut bytes);
            (0..300).chain([last]).for_each(|it| write_unsigned(it, &mut bytes));
        }
        bytes
    }

    #[test]
    fn the_json_is_that_of_a_conversion_without_a_cache() {
        let mut documents: Vec<_> = (0..40).map(|it| document([0, it % 13])).collect();
        let cut_off = documents[0][..documents[0].len() - 1].to_vec();
        documents.extend([Vec::new(), vec![0x81, 0xa1, 0xff, 1], cut_off]);
        let mut cache = JsonCache::new(documents.len());
        for document in &documents {
            let (mut plain, mut appended) = (String::new(), Vec::new());
            let expected = append_json(document, &mut plain).map(|()| plain);
            assert_eq!(cache.convert(document), expected);
            let result = cache.append(document, &mut appended);
            assert_eq!(result.map(|()| String::from_utf8(appended).unwrap()), expected);
        }
        assert_eq!(cache.values.len(), VALUES);
    }

    #[test]
    fn a_shared_value_is_converted_once() {
        let (first, second) = (document([1, 2]), document([3, 1]));
        let mut cache = JsonCache::new(2);
        cache.convert(&first).unwrap();
        cache.convert(&second).unwrap();
        assert_eq!(cache.values.len(), 3);
    }
}
