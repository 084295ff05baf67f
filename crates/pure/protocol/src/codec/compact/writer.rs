//! Encodes an entry of version 3.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message;
use prost::encoding::{
    DecodeContext, WireType, decode_key, decode_varint, encode_varint, skip_field,
};

use super::{
    HAS_CALLER, HAS_REFERENCE, HAS_REJECTION, HAS_REPEATS, HAS_SOURCE, LONG_VALUE_BYTES, VARIABLE,
    VERSION, frequent,
};
use crate::codec::encode_rejection;
use crate::protobuf::{FastEncode, put_number};
use crate::{Key, Payload, ProcessInstanceRecord, Record, VariableRecord};

/// The fields of an element up to this tag are the same in its whole process instance.
const INSTANCE_TAGS: u32 = 4;

/// Bytes that the protobufs of two elements mostly stay below.
const DELTA_BYTES: usize = 512;

pub(in crate::codec) fn encode(records: &[Record], may_repeat: bool, out: &mut Vec<u8>) {
    let Some(first) = records.first() else { return };
    let (caller, reference) = (&first.caller, first.operation_reference);
    let flags_at = out.len() + 1;
    out.extend([
        VERSION,
        flag(reference != 0, HAS_REFERENCE) | flag(caller.is_encoded(), HAS_CALLER),
    ]);
    put_length(records.len(), out);
    encode_varint(first.position, out);
    encode_varint(first.timestamp_ms.cast_unsigned(), out);
    if reference != 0 {
        encode_varint(reference, out);
    }
    caller.encode(out);
    let mut writer = Writer { first_position: first.position, may_repeat, ..Writer::default() };
    for record in records {
        if !writer.sibling(record, out) {
            writer.record(record, out);
        }
    }
    if let Some(flags) = out.get_mut(flags_at) {
        *flags |= flag(writer.has_repeats, HAS_REPEATS);
    }
}

fn flag(is_set: bool, flag: u8) -> u8 {
    if is_set { flag } else { 0 }
}

#[inline]
fn put_length(length: usize, out: &mut Vec<u8>) {
    put_number(length as u64, out);
}

/// What the records of an entry have said so far.
#[derive(Default)]
struct Writer<'a> {
    first_position: u64,
    key: Key,
    source_position: u64,
    /// The variables of the first record, and their offset in its protobuf.
    document: (&'a [u8], usize),
    element: Previous<'a, ProcessInstanceRecord>,
    /// The size of its fields up to [`INSTANCE_TAGS`].
    instance_bytes: usize,
    variable: Previous<'a, VariableRecord>,
    may_repeat: bool,
    has_repeats: bool,
    /// The numbers of the long values. Their length comes first, which mostly decides a comparison.
    long_values: BTreeMap<(usize, &'a [u8]), usize>,
}

/// The previous value of a type.
#[derive(Default)]
struct Previous<'a, T> {
    value: Option<&'a T>,
    encoded: Vec<u8>,
}

impl<T> Previous<'_, T> {
    /// Writes the delta to the value that `encode` appends.
    fn delta(&mut self, encode: impl FnOnce(&mut Vec<u8>), out: &mut Vec<u8>) {
        self.delta_after(0, encode, out);
    }

    /// The same for a value that begins with the first `kept` bytes of the previous one, which `encode` leaves out.
    fn delta_after(&mut self, kept: usize, encode: impl FnOnce(&mut Vec<u8>), out: &mut Vec<u8>) {
        let before = self.encoded.len();
        self.encoded.reserve(DELTA_BYTES.saturating_sub(before));
        encode(&mut self.encoded);
        let (old, new) = self.encoded.split_at(before);
        let shared = common_prefix(old.get(kept..).unwrap_or_default(), new);
        let rest = new.get(shared..).unwrap_or_default();
        put_length(kept + shared, out);
        put_length(rest.len(), out);
        out.extend_from_slice(rest);
        self.encoded.drain(kept..before);
    }

    /// Writes the delta to the same value.
    #[inline]
    fn repeat(&self, out: &mut Vec<u8>) {
        put_length(self.encoded.len(), out);
        out.push(0);
    }
}

fn common_prefix(one: &[u8], other: &[u8]) -> usize {
    let mut at = 0;
    for (one, other) in one.as_chunks::<8>().0.iter().zip(other.as_chunks::<8>().0) {
        let difference = u64::from_le_bytes(*one) ^ u64::from_le_bytes(*other);
        if difference != 0 {
            return at + difference.trailing_zeros() as usize / 8;
        }
        at += 8;
    }
    let bytes = one.iter().skip(at).zip(other.iter().skip(at));
    at + bytes.take_while(|(one, other)| one == other).count()
}

impl<'a> Writer<'a> {
    fn element(&mut self, value: &'a ProcessInstanceRecord, out: &mut Vec<u8>) {
        let rest =
            |bytes: &mut Vec<u8>| value.put_tags::<{ INSTANCE_TAGS + 1 }, { u32::MAX }>(bytes);
        match self.element.value.replace(value).filter(|it| is_same_instance(it, value)) {
            Some(previous) if is_same_element(previous, value) => self.element.repeat(out),
            Some(_) => self.element.delta_after(self.instance_bytes, rest, out),
            None => {
                let whole = |bytes: &mut Vec<u8>| {
                    let start = bytes.len();
                    value.put_tags::<1, INSTANCE_TAGS>(bytes);
                    self.instance_bytes = bytes.len() - start;
                    rest(bytes);
                };
                self.element.delta(whole, out);
            }
        }
    }

    fn record(&mut self, record: &'a Record, out: &mut Vec<u8>) {
        let has_source = record.source_position != self.source_position;
        let flags = flag(record.rejection.is_some(), HAS_REJECTION) | flag(has_source, HAS_SOURCE);
        let payload = &record.payload;
        out.extend([
            record.record_type as u8 | flags,
            payload.value_type() as u8,
            payload.intent_number(),
        ]);
        let step = record.key.wrapping_sub(self.key).cast_signed();
        put_number(((step << 1) ^ (step >> 63)).cast_unsigned(), out);
        (self.key, self.source_position) = (record.key, record.source_position);
        if has_source {
            let index = record.source_position.saturating_sub(self.first_position);
            put_number(if record.source_position == 0 { 0 } else { index + 1 }, out);
        }
        if let Some(rejection) = &record.rejection {
            encode_rejection(rejection, out);
        }
        match payload {
            Payload::ProcessInstance(_, value) => self.element(value, out),
            Payload::Variable(_, value) => self.variable(value, out),
            _ => {
                let start = frequent::put_value(payload, out);
                if record.position == self.first_position {
                    let (document, value) =
                        (payload.variables(), out.get(start..).unwrap_or_default());
                    self.document =
                        field_offset(value, document).map(|at| (document, at)).unwrap_or_default();
                }
            }
        }
    }

    /// Writes the bytes of [`Self::record`] for a further new variable of the same scope, if each number before its name
    /// fits one byte. Returns whether it did.
    #[inline]
    fn sibling(&mut self, record: &'a Record, out: &mut Vec<u8>) -> bool {
        /// A key that follows the previous one, as a zigzag difference.
        const NEXT_KEY: u8 = 2;
        let Payload::Variable(intent, variable) = &record.payload else { return false };
        let (shared, length) = (self.variable.encoded.len(), variable.name.len());
        let is_sibling = record.key == self.key.wrapping_add(1)
            && record.source_position == self.source_position
            && record.rejection.is_none()
            && shared.max(length) < 0x80
            && self.variable.value.is_some_and(|it| has_same_owner(it, variable));
        if is_sibling {
            self.key = record.key;
            let (flags, intent) = (record.record_type as u8, *intent as u8);
            out.extend_from_slice(&[
                flags,
                VARIABLE,
                intent,
                NEXT_KEY,
                shared as u8,
                0,
                length as u8,
            ]);
            self.name_and_value(variable, out);
        }
        is_sibling
    }

    fn variable(&mut self, variable: &'a VariableRecord, out: &mut Vec<u8>) {
        if self.variable.value.replace(variable).is_some_and(|it| has_same_owner(it, variable)) {
            self.variable.repeat(out);
        } else {
            let owner =
                VariableRecord { name: String::new(), value: Bytes::new(), ..variable.clone() };
            self.variable.delta(|bytes| owner.encode_raw(bytes), out);
        }
        put_length(variable.name.len(), out);
        self.name_and_value(variable, out);
    }

    /// Writes what follows the length of a variable's name.
    #[inline(always)]
    fn name_and_value(&mut self, variable: &'a VariableRecord, out: &mut Vec<u8>) {
        out.extend_from_slice(variable.name.as_bytes());
        // The engine slices a command's document without copying it, so the addresses tell.
        let (document, offset) = self.document;
        let within = variable.value.as_ptr().addr().checked_sub(document.as_ptr().addr());
        match within
            .filter(|at| !variable.value.is_empty() && at + variable.value.len() <= document.len())
        {
            Some(at) => {
                put_length(variable.value.len(), out);
                put_length(offset + at + 1, out);
            }
            None if variable.value.len() >= LONG_VALUE_BYTES
                && self.repeat(&variable.value, out) => {}
            None => {
                put_length(variable.value.len(), out);
                out.push(0);
                out.extend_from_slice(&variable.value);
            }
        }
    }

    /// Refers to an earlier copy of a long value, and returns true; or else numbers it.
    fn repeat(&mut self, value: &'a [u8], out: &mut Vec<u8>) -> bool {
        if !self.may_repeat {
            return false;
        }
        let next = self.long_values.len();
        let number = *self.long_values.entry((value.len(), value)).or_insert(next);
        if number < next {
            self.has_repeats = true;
            out.push(0);
            put_length(number + 1, out);
        }
        number < next
    }
}

/// Whether two variables differ in name and value at most.
#[inline]
fn has_same_owner(one: &VariableRecord, other: &VariableRecord) -> bool {
    let VariableRecord {
        name: _,
        value: _,
        scope_key,
        process_instance_key,
        process_definition_key,
        root_process_instance_key,
        bpmn_process_id,
        tenant_id,
    } = one;
    *scope_key == other.scope_key
        && *process_instance_key == other.process_instance_key
        && *process_definition_key == other.process_definition_key
        && *root_process_instance_key == other.root_process_instance_key
        && is_same_text(bpmn_process_id, &other.bpmn_process_id)
        && is_same_text(tenant_id, &other.tenant_id)
}

/// Whether the fields up to [`INSTANCE_TAGS`] are equal.
fn is_same_instance(one: &ProcessInstanceRecord, other: &ProcessInstanceRecord) -> bool {
    one.process_instance_key == other.process_instance_key
        && one.process_definition_key == other.process_definition_key
        && one.version == other.version
        && is_same_text(&one.bpmn_process_id, &other.bpmn_process_id)
}

/// `==` for two values of the same instance. Numbers come first: they mostly tell the difference.
fn is_same_element(one: &ProcessInstanceRecord, other: &ProcessInstanceRecord) -> bool {
    macro_rules! compare {
        ($($field:ident),*; $($text:ident),*) => {{
            let ProcessInstanceRecord {
                bpmn_process_id: _, version: _, process_definition_key: _, process_instance_key: _,
                $($field,)* $($text,)*
            } = one;
            $(*$field == other.$field &&)* $(is_same_text($text, &other.$text))&&*
        }};
    }
    compare!(
        element_type, tokens_taken, flow_scope_key, event_type, parent_process_instance_key,
        parent_element_instance_key, call_depth, root_process_instance_key, loop_counter, tags, path;
        element_id, tenant_id, business_id, join_element_id
    )
}

/// `==` calls `memcmp` even for empty strings, whose dangling pointers cost over 100 ns on CPUs with AVX-512.
fn is_same_text(one: &str, other: &str) -> bool {
    one.len() == other.len() && (one.is_empty() || one == other)
}

/// Where a field with this content begins in a protobuf message.
fn field_offset(message: &[u8], content: &[u8]) -> Option<usize> {
    let mut rest = message;
    while !content.is_empty() && !rest.is_empty() {
        let (tag, wire_type) = decode_key(&mut rest).ok()?;
        if wire_type != WireType::LengthDelimited {
            skip_field(wire_type, tag, &mut rest, DecodeContext::default()).ok()?;
            continue;
        }
        let length = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
        let (field, behind) = rest.split_at_checked(length)?;
        if field == content {
            return Some(message.len() - rest.len());
        }
        rest = behind;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::super::tests::{KEY, sample};
    use super::*;
    use crate::{Rejection, RejectionType};

    #[test]
    fn an_element_is_the_delta_of_its_whole_protobuf() {
        let values = (0..200_u64).map(|at| ProcessInstanceRecord {
            bpmn_process_id: "p".repeat(at as usize / 50),
            version: at as u32 / 70,
            process_definition_key: KEY + at / 30,
            process_instance_key: KEY * (at / 7 % 3),
            element_id: "element_".repeat(at as usize / 3 % 4),
            tokens_taken: u32::from(at.is_multiple_of(5)),
            ..Default::default()
        });
        let values: Vec<_> = values.collect();
        let (mut writer, mut previous) = (Writer::default(), Vec::<u8>::new());
        for value in &values {
            let whole = value.encode_to_vec();
            let shared = whole.iter().zip(&previous).take_while(|(new, old)| new == old).count();
            let (mut bytes, mut expected) = (Vec::new(), Vec::new());
            writer.element(value, &mut bytes);
            put_length(shared, &mut expected);
            put_length(whole.len() - shared, &mut expected);
            expected.extend_from_slice(&whole[shared..]);
            assert_eq!(bytes, expected, "{value:?}");
            previous = whole;
        }
    }

    #[test]
    fn a_sibling_has_the_bytes_of_any_record() {
        let changes: [fn(&mut Record, &mut VariableRecord); 9] = [
            |_, _| {},
            |_, variable| variable.name = "n".repeat(127),
            |_, variable| variable.value = Bytes::from(vec![0xc3; 200]),
            // These are no siblings.
            |_, variable| variable.name = "n".repeat(128),
            |_, variable| variable.scope_key += 2,
            |_, variable| variable.tenant_id = "other".to_owned(),
            |record, _| record.key += 1,
            |record, _| record.source_position += 1,
            |record, _| record.rejection = Some(Rejection::new(RejectionType::NotFound, "gone")),
        ];
        for (index, change) in changes.into_iter().enumerate() {
            let mut records = sample();
            let Payload::Variable(intent, mut variable) = records[3].payload.clone() else {
                panic!()
            };
            change(&mut records[3], &mut variable);
            records[3].payload = Payload::Variable(intent, variable);
            let write = |tries_siblings: bool| {
                let mut writer = Writer { first_position: 7, ..Writer::default() };
                let (mut out, mut siblings) = (Vec::new(), 0);
                for record in &records {
                    if tries_siblings && writer.sibling(record, &mut out) {
                        siblings += 1;
                    } else {
                        writer.record(record, &mut out);
                    }
                }
                (out, siblings)
            };
            let (plain, _) = write(false);
            assert_eq!(write(true), (plain, usize::from(index < 3)), "change {index}");
        }
    }
}
