//! Reads the most frequent records without allocating, for a reader that keeps none of them.

use super::*;
use crate::codec::{Outline, Unread};
use crate::protobuf::{self, Overwrite, take_varint};
use crate::{JobIntent, Record};

const JOB: u8 = ValueType::Job as u8;

/// Holds the record that [`Unread::lend`] returns, and its buffers for the next one.
#[derive(Default)]
pub struct Slot {
    element: Option<Record>,
    job: Option<Record>,
    other: Option<Record>,
}

/// A variable event that has the scope, the source and the time of the record before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sibling<'a> {
    /// The variable's key.
    pub key: Key,
    /// Whether it is created or updated.
    pub intent: VariableIntent,
    /// Its name in UTF-8.
    pub name: &'a [u8],
    /// Its value in MessagePack.
    pub value: &'a [u8],
}

impl Unread {
    /// Like [`Unread::next`], but the record is only borrowed, and that of an element may lack its `path`.
    ///
    /// # Errors
    /// As [`Unread::next`].
    pub fn lend<'a>(
        &mut self,
        slot: &'a mut Slot,
        is_wanted: impl FnMut(&Outline) -> bool,
    ) -> Result<Option<&'a Record>, DecodeError> {
        let Some((header, position)) = self.next_header(is_wanted)? else { return Ok(None) };
        let kept = match header.value_type {
            ELEMENT if self.header.is_compact => &mut slot.element,
            JOB => &mut slot.job,
            _ => return Ok(Some(slot.other.insert(self.value(header, position)?))),
        };
        if let Some(record) = kept.as_mut()
            && self.overwrite(&header, &mut record.payload).is_some()
        {
            self.bytes.advance(header.length);
            record.position = position;
            record.source_position = header.source_position;
            record.key = header.key;
            record.timestamp_ms = self.header.timestamp_ms;
            record.record_type = header.record_type;
            record.operation_reference = self.header.operation_reference;
            record.caller.clone_from(&self.header.caller);
            record.rejection = header.rejection;
        } else {
            *kept = Some(self.value(header, position)?);
        }
        Ok(kept.as_ref())
    }

    /// Decodes the next value into the payload of an earlier record of its type.
    fn overwrite(&self, header: &RecordHeader, payload: &mut Payload) -> Option<()> {
        if let Payload::ProcessInstance(intent, value) = payload {
            *intent = ProcessInstanceIntent::from_number(header.intent)?;
            return value.overwrite(protobuf::Reader::new(&self.compact.element, None));
        }
        let Payload::Job(intent, value) = payload else { return None };
        *intent = JobIntent::from_number(header.intent)?;
        value.overwrite(protobuf::Reader::new(self.bytes.get(..header.length)?, Some(&self.bytes)))
    }

    /// Reads the siblings of the variable event that was just returned. It stops before any other record, also before a
    /// damaged one, and finds none in the layouts of level 1.
    pub fn siblings(&mut self, mut visit: impl FnMut(Sibling<'_>)) {
        let mut bytes = &self.bytes[..];
        while self.header.is_compact
            && self.left > 0
            && let Some((sibling, rest)) = sibling(&self.compact, bytes)
        {
            let key = sibling.key;
            visit(sibling);
            (self.compact.key, bytes) = (key, rest);
            self.left -= 1;
        }
        let read = self.bytes.len() - bytes.len();
        self.bytes.advance(read);
    }
}

/// The first record and the bytes after it, if it is a sibling.
#[inline]
fn sibling<'r, 'b: 'r>(reader: &'r Reader, bytes: &'b [u8]) -> Option<(Sibling<'r>, &'b [u8])> {
    let length = |number: u64| usize::try_from(number).ok();
    // An event has no flag.
    let (&[0, VARIABLE, intent], mut rest) = bytes.split_first_chunk()? else { return None };
    let step = take_varint(&mut rest)?;
    let key = reader.key.wrapping_add((step >> 1) ^ (step & 1).wrapping_neg());
    if length(take_varint(&mut rest)?)? != reader.owner.len() || take_varint(&mut rest)? != 0 {
        return None;
    }
    let name_length = length(take_varint(&mut rest)?)?;
    let name = rest.split_off(..name_length)?;
    if !name.is_ascii() && str::from_utf8(name).is_err() {
        return None;
    }
    let value_length = length(take_varint(&mut rest)?)?;
    let value = match length(take_varint(&mut rest)?)?.checked_sub(1) {
        Some(number) if value_length == 0 => reader.long_values.as_ref()?.get(number)?,
        // It has to be numbered.
        None if value_length >= LONG_VALUE_BYTES && reader.long_values.is_some() => return None,
        Some(start) => reader.first.as_deref()?.get(start..)?.get(..value_length)?,
        None => rest.split_off(..value_length)?,
    };
    Some((Sibling { key, intent: VariableIntent::from_number(intent)?, name, value }, rest))
}
