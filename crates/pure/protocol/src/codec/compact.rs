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
mod writer;

use bytes::{Buf, Bytes};
use prost::Message;
use prost::encoding::decode_varint;

use super::{
    DecodeError, Header, RecordHeader, decode_caller, decode_rejection, need, record_type,
};
use crate::{
    Key, Payload, ProcessInstanceIntent, ProcessInstanceRecord, ValueType, VariableIntent,
    VariableRecord,
};

pub(super) use writer::encode;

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
