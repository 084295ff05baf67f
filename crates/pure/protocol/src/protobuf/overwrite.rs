//! Decodes a protobuf message into the previous value of its type, whose texts are mostly the same.
//!
//! Fields are expected in the order of their tags, as every encoder writes them. Anything else returns `None` and leaves the
//! value partly overwritten; prost then decodes it or reports the error.

use bytes::Bytes;
use prost::Message;
use prost::encoding::{WireType, decode_varint};

/// A value that can be decoded in place: a text, or a message with the attribute `#[overwrite]`.
pub(crate) trait Overwrite {
    fn overwrite(&mut self, reader: Reader<'_>) -> Option<()>;
}

impl Overwrite for String {
    /// An unchanged text needs neither a copy nor a UTF-8 check.
    #[inline]
    fn overwrite(&mut self, Reader { rest: bytes, .. }: Reader<'_>) -> Option<()> {
        if bytes.is_empty() {
            self.clear();
        } else if self.as_bytes() != bytes {
            str::from_utf8(bytes).ok()?.clone_into(self);
        }
        Some(())
    }
}

/// A field of a message. One that is not next gets its default value.
pub(crate) trait ReadField {
    fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()>;
}

macro_rules! numbers {
    ($($type:ty),*) => {
        $(impl ReadField for $type {
            #[inline(always)]
            fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()> {
                reader.number(tag).map(|number| *self = number as $type)
            }
        })*
    };
}

numbers!(u64, u32, i64, i32);

impl ReadField for bool {
    #[inline(always)]
    fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()> {
        reader.number(tag).map(|number| *self = number != 0)
    }
}

impl ReadField for String {
    #[inline(always)]
    fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()> {
        self.overwrite(Reader::new(reader.bytes(tag)?, None))
    }
}

impl ReadField for Bytes {
    #[inline(always)]
    fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()> {
        *self = reader.buffer?.slice_ref(reader.bytes(tag)?);
        Some(())
    }
}

impl<T: Overwrite + Default> ReadField for Vec<T> {
    #[inline(always)]
    fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()> {
        let mut count = 0;
        while reader.has(tag, WireType::LengthDelimited) {
            if count == self.len() {
                self.push(T::default());
            }
            self.get_mut(count)?.overwrite(Reader::new(reader.delimited()?, reader.buffer))?;
            count += 1;
        }
        self.truncate(count);
        Some(())
    }
}

impl<M: Message + Default> ReadField for Option<Box<M>> {
    #[inline(always)]
    fn read_field(&mut self, tag: u8, reader: &mut Reader<'_>) -> Option<()> {
        *self = None;
        if reader.has(tag, WireType::LengthDelimited) {
            *self = Some(Box::new(M::decode(reader.delimited()?).ok()?));
        }
        Some(())
    }
}

/// The unread part of a message.
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
    /// The buffer that contains it, which `Bytes` fields share. They cannot be read without one.
    buffer: Option<&'a Bytes>,
}

impl<'a> Reader<'a> {
    #[inline(always)]
    pub(crate) fn new(rest: &'a [u8], buffer: Option<&'a Bytes>) -> Self {
        Self { rest, buffer }
    }

    /// Skips the key of a field if it is next.
    #[inline(always)]
    fn has(&mut self, tag: u8, wire_type: WireType) -> bool {
        let key = (tag << 3) | wire_type as u8;
        let rest = if tag < 16 {
            self.rest.strip_prefix(&[key])
        } else {
            self.rest.strip_prefix(&[key | 0x80, tag >> 4])
        };
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    #[inline(always)]
    fn number(&mut self, tag: u8) -> Option<u64> {
        if self.has(tag, WireType::Varint) { take_varint(&mut self.rest) } else { Some(0) }
    }

    #[inline(always)]
    pub(crate) fn bytes(&mut self, tag: u8) -> Option<&'a [u8]> {
        if self.has(tag, WireType::LengthDelimited) { self.delimited() } else { Some(&[]) }
    }

    #[inline]
    fn delimited(&mut self) -> Option<&'a [u8]> {
        let length = usize::try_from(take_varint(&mut self.rest)?).ok()?;
        self.rest.split_off(..length)
    }

    pub(crate) fn end(&self) -> Option<()> {
        self.rest.is_empty().then_some(())
    }
}

/// Reads a varint.
#[inline(always)]
pub(crate) fn take_varint(bytes: &mut &[u8]) -> Option<u64> {
    if let Some((&byte, rest)) = bytes.split_first()
        && byte < 0x80
    {
        *bytes = rest;
        return Some(u64::from(byte));
    }
    take_long_varint(bytes)
}

/// Reads a varint of up to eight bytes, such as a key, as one word.
fn take_long_varint(bytes: &mut &[u8]) -> Option<u64> {
    let word = bytes.first_chunk::<8>().map_or(u64::MAX, |chunk| u64::from_le_bytes(*chunk));
    let ends = !word & 0x8080_8080_8080_8080;
    if ends == 0 {
        return decode_varint(bytes).ok();
    }
    bytes.split_off(..ends.trailing_zeros() as usize / 8 + 1)?;
    // Drops the bytes behind the first end, and gathers the bits: 14 in each quarter, 28 in each half.
    let word = word & (ends ^ (ends - 1));
    let word = (word & 0x007f_007f_007f_007f) | ((word & 0x7f00_7f00_7f00_7f00) >> 1);
    let word = (word & 0x0000_3fff_0000_3fff) | ((word & 0x3fff_0000_3fff_0000) >> 2);
    Some((word & 0x0fff_ffff) | ((word & 0x0fff_ffff_0000_0000) >> 4))
}

#[cfg(test)]
mod tests {
    use prost::encoding::encode_varint;

    use super::*;
    use crate::{Header, JobRecord, PathRecord, ProcessInstanceRecord};

    /// The message is the first `length` bytes of `entry`.
    fn job(entry: &Bytes, length: usize, job: &mut JobRecord) -> Option<()> {
        job.overwrite(Reader::new(&entry[..length], Some(entry)))
    }

    fn numbers() -> impl Iterator<Item = u64> {
        (0..64).flat_map(|bits| [1_u64 << bits, u64::MAX >> bits, 0x9e37_79b9_7f4a_7c15 >> bits])
    }

    fn full_element(number: u64) -> ProcessInstanceRecord {
        ProcessInstanceRecord {
            bpmn_process_id: "ü".repeat(number as usize % 100),
            version: number as u32,
            process_definition_key: number,
            process_instance_key: number / 3,
            element_id: format!("element {}", number % 2),
            flow_scope_key: number / 5,
            element_type: number as i32,
            event_type: (number / 7) as i32,
            parent_process_instance_key: number / 9,
            parent_element_instance_key: number / 11,
            tenant_id: "tenant".to_owned(),
            business_id: "business".to_owned(),
            tags: (0..number % 4).map(|it| "t".repeat(it as usize)).collect(),
            call_depth: 14,
            tokens_taken: 15,
            join_element_id: "join".to_owned(),
            root_process_instance_key: number / 13,
            loop_counter: 18,
            path: Some(Box::new(PathRecord { calls: Vec::new(), scope_keys: vec![number] })),
        }
    }

    #[allow(clippy::needless_update, reason = "a new field needs no change here")]
    fn full_job(number: u64) -> JobRecord {
        let header = |it: u64| Header { key: "k".repeat(it as usize), value: number.to_string() };
        JobRecord {
            job_type: "ü".repeat(number as usize % 100),
            element_id: "element".to_owned(),
            element_instance_key: number,
            bpmn_process_id: "process".to_owned(),
            process_definition_version: number as u32,
            process_definition_key: number / 3,
            process_instance_key: number / 5,
            headers: (0..number % 4).map(header).collect(),
            worker: "worker".to_owned(),
            retries: number as i32,
            retry_back_off_ms: number.cast_signed(),
            recurring_time_ms: 12,
            deadline_ms: -13,
            timeout_ms: 14,
            variables: Bytes::from(vec![0x80; number as usize % 3]),
            error_message: "message".to_owned(),
            error_code: "code".to_owned(),
            tenant_id: "tenant".to_owned(),
            changes_retries: number.is_multiple_of(2),
            changes_timeout: number.is_multiple_of(3),
            root_process_instance_key: number / 7,
            kind: 22,
            listener_event: 23,
            listener_index: 24,
            result: number.is_multiple_of(2).then(Box::default),
            tags: vec!["tag".to_owned(); number as usize % 3],
            priority: -27,
            changes_priority: true,
            lease_token: "lease".to_owned(),
            business_id: "business".to_owned(),
            secrets: number.is_multiple_of(3).then(Box::default),
            precondition: number.is_multiple_of(2).then(Box::default),
            ..JobRecord::default()
        }
    }

    #[test]
    fn a_varint_is_read_whatever_follows_it() {
        for number in numbers().chain([0]) {
            for rest in [[].as_slice(), [0xff; 9].as_slice(), [0; 9].as_slice()] {
                let mut bytes = Vec::new();
                encode_varint(number, &mut bytes);
                bytes.extend_from_slice(rest);
                let mut unread = bytes.as_slice();
                assert_eq!(take_varint(&mut unread), Some(number));
                assert_eq!(unread, rest);
            }
        }
    }

    #[test]
    fn nothing_is_left_of_the_previous_value() {
        let mut kept = full_element(1);
        for value in numbers().map(full_element).chain([ProcessInstanceRecord::default()]) {
            assert_eq!(kept.overwrite(Reader::new(&value.encode_to_vec(), None)), Some(()));
            assert_eq!(kept, ProcessInstanceRecord { path: None, ..value });
        }
        let mut kept = JobRecord::default();
        for value in numbers().map(full_job).chain([full_job(6), JobRecord::default()]) {
            let entry = Bytes::from([value.encode_to_vec(), vec![0xfa, 1, 0]].concat());
            assert_eq!(job(&entry, value.encoded_len(), &mut kept), Some(()));
            assert_eq!(kept, value);
        }
    }

    #[test]
    fn a_clone_into_buffers_equals_the_value() {
        let refill = |mut buffer: String, text: &str| {
            text.clone_into(&mut buffer);
            buffer
        };
        let mut previous = full_job(1);
        for value in numbers().map(full_job).chain([JobRecord::default()]) {
            previous = value.clone_into_buffers(previous.buffers().map(std::mem::take), refill);
            assert_eq!(previous, value);
        }
    }

    #[test]
    fn damaged_bytes_are_read_as_prost_reads_them_or_not_at_all() {
        let whole = full_job(0x8_0000_0000_0002).encode_to_vec();
        for bit in 0..8 * whole.len() {
            let mut flipped = whole.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            for bytes in [Bytes::from(flipped), Bytes::copy_from_slice(&whole[..bit / 8])] {
                let mut kept = full_job(3);
                if job(&bytes, bytes.len(), &mut kept).is_some() {
                    assert_eq!(JobRecord::decode(bytes).ok(), Some(kept), "{bit}");
                }
            }
        }
    }
}
