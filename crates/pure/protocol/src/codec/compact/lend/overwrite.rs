//! Decodes the protobuf of an element or a job into the value of the previous one, whose texts are mostly the same.
//!
//! Fields are expected in the order of their tags, as every encoder writes them. Anything else returns `None` and leaves the
//! value partly overwritten; prost then decodes it or reports the error.

use bytes::Bytes;
use prost::Message;
use prost::encoding::{WireType, decode_varint};

use crate::{Header, JobRecord, ProcessInstanceRecord};

/// Leaves out the `path`.
pub(super) fn element(bytes: &[u8], value: &mut ProcessInstanceRecord) -> Option<()> {
    let ProcessInstanceRecord {
        bpmn_process_id,
        version,
        process_definition_key,
        process_instance_key,
        element_id,
        flow_scope_key,
        element_type,
        event_type,
        parent_process_instance_key,
        parent_element_instance_key,
        tenant_id,
        business_id,
        tags,
        call_depth,
        tokens_taken,
        join_element_id,
        root_process_instance_key,
        loop_counter,
        path,
    } = value;
    let mut fields = Fields(bytes);
    fields.text(1, bpmn_process_id)?;
    *version = fields.number(2)? as u32;
    *process_definition_key = fields.number(3)?;
    *process_instance_key = fields.number(4)?;
    fields.text(5, element_id)?;
    *flow_scope_key = fields.number(6)?;
    *element_type = fields.number(7)? as i32;
    *event_type = fields.number(8)? as i32;
    *parent_process_instance_key = fields.number(9)?;
    *parent_element_instance_key = fields.number(10)?;
    fields.text(11, tenant_id)?;
    fields.text(12, business_id)?;
    fields.repeated(13, tags, set_text)?;
    *call_depth = fields.number(14)? as u32;
    *tokens_taken = fields.number(15)? as u32;
    fields.text(16, join_element_id)?;
    *root_process_instance_key = fields.number(17)?;
    *loop_counter = fields.number(18)? as u32;
    fields.bytes(19)?;
    *path = None;
    fields.end()
}

/// The protobuf is the first `length` bytes of `entry`, which the variables share.
pub(super) fn job(entry: &Bytes, length: usize, job: &mut JobRecord) -> Option<()> {
    let mut fields = Fields(entry.get(..length)?);
    fields.text(1, &mut job.job_type)?;
    fields.text(2, &mut job.element_id)?;
    job.element_instance_key = fields.number(3)?;
    fields.text(4, &mut job.bpmn_process_id)?;
    job.process_definition_version = fields.number(5)? as u32;
    job.process_definition_key = fields.number(6)?;
    job.process_instance_key = fields.number(7)?;
    fields.repeated(8, &mut job.headers, header)?;
    fields.text(9, &mut job.worker)?;
    job.retries = fields.number(10)? as i32;
    job.retry_back_off_ms = fields.number(11)?.cast_signed();
    job.recurring_time_ms = fields.number(12)?.cast_signed();
    job.deadline_ms = fields.number(13)?.cast_signed();
    job.timeout_ms = fields.number(14)?.cast_signed();
    job.variables = entry.slice_ref(fields.bytes(15)?);
    fields.text(16, &mut job.error_message)?;
    fields.text(17, &mut job.error_code)?;
    fields.text(18, &mut job.tenant_id)?;
    job.changes_retries = fields.number(19)? != 0;
    job.changes_timeout = fields.number(20)? != 0;
    job.root_process_instance_key = fields.number(21)?;
    job.kind = fields.number(22)? as i32;
    job.listener_event = fields.number(23)? as i32;
    job.listener_index = fields.number(24)? as u32;
    fields.message(25, &mut job.result)?;
    fields.repeated(26, &mut job.tags, set_text)?;
    job.priority = fields.number(27)? as i32;
    job.changes_priority = fields.number(28)? != 0;
    fields.text(29, &mut job.lease_token)?;
    fields.text(30, &mut job.business_id)?;
    fields.message(31, &mut job.secrets)?;
    fields.message(32, &mut job.precondition)?;
    fields.end()
}

fn header(bytes: &[u8], header: &mut Header) -> Option<()> {
    let mut fields = Fields(bytes);
    fields.text(1, &mut header.key)?;
    fields.text(2, &mut header.value)?;
    fields.end()
}

/// An unchanged text needs neither a copy nor a UTF-8 check.
#[inline]
fn set_text(bytes: &[u8], text: &mut String) -> Option<()> {
    if bytes.is_empty() {
        text.clear();
    } else if text.as_bytes() != bytes {
        str::from_utf8(bytes).ok()?.clone_into(text);
    }
    Some(())
}

/// The rest of a protobuf. A field that is not next has its default value.
struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    /// Skips the key of a field if it is next.
    #[inline(always)]
    fn has(&mut self, tag: u8, wire_type: WireType) -> bool {
        let key = (tag << 3) | wire_type as u8;
        let rest = if tag < 16 {
            self.0.strip_prefix(&[key])
        } else {
            self.0.strip_prefix(&[key | 0x80, tag >> 4])
        };
        self.0 = rest.unwrap_or(self.0);
        rest.is_some()
    }

    #[inline(always)]
    fn number(&mut self, tag: u8) -> Option<u64> {
        if self.has(tag, WireType::Varint) { take_varint(&mut self.0) } else { Some(0) }
    }

    #[inline(always)]
    fn bytes(&mut self, tag: u8) -> Option<&'a [u8]> {
        if self.has(tag, WireType::LengthDelimited) { self.delimited() } else { Some(&[]) }
    }

    #[inline(always)]
    fn text(&mut self, tag: u8, text: &mut String) -> Option<()> {
        set_text(self.bytes(tag)?, text)
    }

    #[inline(always)]
    fn repeated<T: Default>(
        &mut self,
        tag: u8,
        items: &mut Vec<T>,
        set: fn(&[u8], &mut T) -> Option<()>,
    ) -> Option<()> {
        let mut count = 0;
        while self.has(tag, WireType::LengthDelimited) {
            if count == items.len() {
                items.push(T::default());
            }
            set(self.delimited()?, items.get_mut(count)?)?;
            count += 1;
        }
        items.truncate(count);
        Some(())
    }

    #[inline(always)]
    fn message<M: Message + Default>(&mut self, tag: u8, to: &mut Option<Box<M>>) -> Option<()> {
        *to = None;
        if self.has(tag, WireType::LengthDelimited) {
            *to = Some(Box::new(M::decode(self.delimited()?).ok()?));
        }
        Some(())
    }

    #[inline]
    fn delimited(&mut self) -> Option<&'a [u8]> {
        let length = usize::try_from(take_varint(&mut self.0)?).ok()?;
        self.0.split_off(..length)
    }

    fn end(&self) -> Option<()> {
        self.0.is_empty().then_some(())
    }
}

/// Reads a varint.
#[inline(always)]
pub(super) fn take_varint(bytes: &mut &[u8]) -> Option<u64> {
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
    use crate::PathRecord;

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

    /// It names every field, so that a new one cannot be forgotten in [`job`].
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
            assert_eq!(element(&value.encode_to_vec(), &mut kept), Some(()));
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
