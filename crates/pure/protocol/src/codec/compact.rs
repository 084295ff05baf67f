//! Entry version 3, which leaves out what earlier records of the same entry say (`docs/adr/0035-compact-log-entries.md`).
//!
//! Numbers without a type are varints:
//!
//! ```text
//! entry    = version u8, flags u8, count, first_position, timestamp_ms, [operation_reference, when flag 1],
//!            [length u16, caller (protobuf), when flag 2], record*
//! record   = flags u8, value_type u8, intent u8, key minus the previous one (zigzag),
//!            [index of its source + 1, or 0 for none, when flag 8; else that of the previous record]
//!            [rejection as in version 1, when flag 4], value
//! value    = length, protobuf                               most value types
//!          | delta                                          PROCESS_INSTANCE
//!          | delta, length, name, length, place, [bytes]    VARIABLE
//! delta    = shared, length, protobuf
//! ```
//!
//! The lowest two bits of a record's flags are its record type. A delta continues the first `shared` bytes of the previous
//! value of its type. That of a variable has all fields but name and value. `place` is 0 when the value follows; else the
//! value lies at `place - 1` within the protobuf of the entry's first record.
//!
//! From feature level 4 an entry may have flag 4. Its long values that follow their place are then numbered from 0, and a
//! variable of length 0 with a place repeats the one with the number `place - 1`.

mod frequent;

use std::collections::BTreeMap;

use bytes::{Buf, Bytes};
use prost::Message;
use prost::encoding::{
    DecodeContext, WireType, decode_key, decode_varint, encode_varint, skip_field,
};

use super::{
    DecodeError, Header, RecordHeader, decode_caller, decode_rejection, encode_rejection, need,
    record_type,
};
use crate::protobuf::{FastEncode, put_number};
use crate::{
    Key, Payload, ProcessInstanceIntent, ProcessInstanceRecord, Record, ValueType, VariableIntent,
    VariableRecord,
};

pub(super) const VERSION: u8 = 3;

const HAS_REFERENCE: u8 = 1;
const HAS_CALLER: u8 = 2;
const HAS_REPEATS: u8 = 4;

/// Bytes from which a value is numbered. It is part of the format.
const LONG_VALUE_BYTES: usize = 128;

const RECORD_TYPE: u8 = 3;
const HAS_REJECTION: u8 = 4;
const HAS_SOURCE: u8 = 8;

const ELEMENT: u8 = ValueType::ProcessInstance as u8;
const VARIABLE: u8 = ValueType::Variable as u8;

/// The fields of an element up to this tag are the same in its whole process instance.
const INSTANCE_TAGS: u32 = 4;

/// Bytes that the protobufs of two elements mostly stay below.
const DELTA_BYTES: usize = 512;

pub(super) fn encode(records: &[Record], may_repeat: bool, out: &mut Vec<u8>) {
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

pub(super) fn decode_header(bytes: &mut Bytes) -> Result<Header, DecodeError> {
    need(bytes, 2, "the header of an entry")?;
    bytes.advance(1);
    let flags = bytes.get_u8();
    if flags > HAS_REFERENCE | HAS_CALLER | HAS_REPEATS {
        return Err(DecodeError::Unknown(format!("entry flags {flags}")));
    }
    let count = u16::try_from(decode_varint(bytes)?).map_err(|_| out_of_range("a record count"))?;
    let first_position = decode_varint(bytes)?;
    first_position.checked_add(count.into()).ok_or_else(|| out_of_range("a position"))?;
    Ok(Header {
        is_compact: true,
        has_repeats: flags & HAS_REPEATS != 0,
        count,
        first_position,
        timestamp_ms: decode_varint(bytes)?.cast_signed(),
        operation_reference: if flags & HAS_REFERENCE == 0 { 0 } else { decode_varint(bytes)? },
        caller: if flags & HAS_CALLER == 0 {
            crate::Caller::default()
        } else {
            decode_caller(bytes)?
        },
    })
}

#[cold]
fn out_of_range(what: &str) -> DecodeError {
    DecodeError::Malformed(format!("{what} is out of range"))
}

#[inline]
fn take_number(bytes: &mut &[u8]) -> Result<u64, DecodeError> {
    if let Some((byte @ ..0x80, rest)) = bytes.split_first() {
        *bytes = rest;
        return Ok(u64::from(*byte));
    }
    Ok(decode_varint(bytes)?)
}

#[inline]
fn take_length(bytes: &mut &[u8]) -> Result<usize, DecodeError> {
    let length = u32::try_from(take_number(bytes)?).map_err(|_| out_of_range("a length"))?;
    Ok(length as usize)
}

#[inline]
fn take_bytes<'a>(bytes: &mut &'a [u8]) -> Result<&'a [u8], DecodeError> {
    let length = take_length(bytes)?;
    bytes
        .split_off(..length)
        .ok_or_else(|| DecodeError::Malformed("a value is truncated".to_owned()))
}

/// Applies a delta, and returns whether it has changed the value.
fn apply_delta(value: &mut Vec<u8>, bytes: &mut &[u8]) -> Result<bool, DecodeError> {
    let (shared, rest) = (take_length(bytes)?, take_bytes(bytes)?);
    need(value, shared, "a previous value")?;
    let is_changed = shared < value.len() || !rest.is_empty();
    value.truncate(shared);
    value.extend_from_slice(rest);
    Ok(is_changed)
}

/// What the records of an entry have said so far. Records that nobody wants pass through it too.
#[derive(Default)]
pub(super) struct Reader {
    key: Key,
    source_position: u64,
    /// The protobuf of the first record; `None` before it.
    first: Option<Bytes>,
    element: Vec<u8>,
    owner: Vec<u8>,
    /// `owner`, once somebody has wanted it.
    decoded_owner: Option<VariableRecord>,
    /// Name and value of the current variable; the value only if it does not follow.
    name: Vec<u8>,
    place: Option<Place>,
    /// The numbered values; `None` in an entry without repeats.
    long_values: Option<Vec<Bytes>>,
}

/// Where an entry has the value of a variable.
enum Place {
    /// In its first record.
    First(std::ops::Range<usize>),
    /// In an earlier variable.
    Repeated(Bytes),
}

impl Reader {
    pub(super) fn begin_entry(&mut self, has_repeats: bool) {
        (self.key, self.source_position, self.first, self.decoded_owner) = (0, 0, None, None);
        self.long_values = has_repeats.then(Vec::new);
        self.element.clear();
        self.owner.clear();
    }

    /// Reads a record up to the bytes that [`Reader::payload`] takes.
    pub(super) fn next(
        &mut self,
        bytes: &mut Bytes,
        first_position: u64,
    ) -> Result<RecordHeader, DecodeError> {
        let Some((&[flags, value_type, intent], mut rest)) = bytes.split_first_chunk() else {
            return Err(DecodeError::Malformed("the header of a record is truncated".to_owned()));
        };
        if flags > RECORD_TYPE | HAS_REJECTION | HAS_SOURCE {
            return Err(DecodeError::Unknown(format!("record flags {flags}")));
        }
        let step = take_number(&mut rest)?;
        self.key = self.key.wrapping_add((step >> 1) ^ (step & 1).wrapping_neg());
        if flags & HAS_SOURCE != 0 {
            let index = take_number(&mut rest)?.checked_sub(1);
            self.source_position = index.map_or(0, |index| first_position.saturating_add(index));
        }
        let mut rejection = None;
        if flags & HAS_REJECTION != 0 {
            bytes.advance(bytes.len() - rest.len());
            rejection = Some(decode_rejection(bytes)?);
            rest = bytes;
        }
        let length = match value_type {
            ELEMENT => apply_delta(&mut self.element, &mut rest).map(|_| 0)?,
            VARIABLE => self.variable(&mut rest)?,
            _ => take_length(&mut rest)?,
        };
        bytes.advance(bytes.len() - rest.len());
        need(bytes, length, "a value")?;
        self.first.get_or_insert_with(|| bytes.slice(..length));
        if let Some(values) = &mut self.long_values
            && value_type == VARIABLE
            && length >= LONG_VALUE_BYTES
        {
            values.push(bytes.slice(..length));
        }
        let (record_type, key, source_position) =
            (record_type(flags & RECORD_TYPE)?, self.key, self.source_position);
        Ok(RecordHeader {
            length,
            value_type,
            intent,
            record_type,
            key,
            source_position,
            rejection,
        })
    }

    /// Returns the length of the value that follows.
    fn variable(&mut self, bytes: &mut &[u8]) -> Result<usize, DecodeError> {
        if apply_delta(&mut self.owner, bytes)? {
            self.decoded_owner = None;
        }
        take_bytes(bytes)?.clone_into(&mut self.name);
        let (length, place) = (take_length(bytes)?, take_length(bytes)?);
        self.place = None;
        let Some(start) = place.checked_sub(1) else { return Ok(length) };
        self.place = Some(match &self.long_values {
            Some(values) if length == 0 => Place::Repeated(
                values.get(start).ok_or_else(|| out_of_range("a repeated value"))?.clone(),
            ),
            _ => {
                let end = start.saturating_add(length);
                need(self.first.as_deref().unwrap_or_default(), end, "the document of a variable")?;
                Place::First(start..end)
            }
        });
        Ok(0)
    }

    /// The value of the current variable, unless it follows.
    #[inline]
    fn take_value(&mut self) -> Option<Bytes> {
        match self.place.take()? {
            Place::First(place) => self.first.as_ref().map(|first| first.slice(place)),
            Place::Repeated(value) => Some(value),
        }
    }

    /// The payload of the current record; `None` if its value type or intent is unknown.
    pub(super) fn payload(
        &mut self,
        value_type: u8,
        intent: u8,
        bytes: Bytes,
    ) -> Result<Option<Payload>, DecodeError> {
        match value_type {
            ELEMENT => {
                let value = ProcessInstanceRecord::decode(self.element.as_slice())?;
                Ok(ProcessInstanceIntent::from_number(intent)
                    .map(|it| Payload::ProcessInstance(it, value)))
            }
            VARIABLE => {
                let mut value = match &self.decoded_owner {
                    Some(owner) => owner.clone(),
                    None => self
                        .decoded_owner
                        .insert(VariableRecord::decode(self.owner.as_slice())?)
                        .clone(),
                };
                value.name = String::from_utf8(self.name.clone()).map_err(|_| {
                    DecodeError::Malformed("the name of a variable is not UTF-8".to_owned())
                })?;
                value.value = self.take_value().unwrap_or(bytes);
                Ok(VariableIntent::from_number(intent).map(|it| Payload::Variable(it, value)))
            }
            _ => Ok(Payload::decode(value_type, intent, bytes)?),
        }
    }
}

pub(super) mod lend;
pub(super) mod lender;

#[cfg(test)]
mod tests;
