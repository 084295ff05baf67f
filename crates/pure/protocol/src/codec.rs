//! Log entries: a command and everything that it caused, as bytes.
//!
//! Layout, all integers little-endian:
//!
//! ```text
//! entry  = version u8, reserved u8, count u16, first_position u64, timestamp_ms i64,
//!          operation_reference u64, [length u16, caller (protobuf), in version 2], record*
//! record = length u32 (of the value), value_type u8, intent u8, record_type u8, flags u8, key u64,
//!          [source u16: index of the record that caused it + 1, when flag 2]
//!          [rejection_type u8, reason_length u32, reason, when flag 1]
//!          value (protobuf)
//! ```
//!
//! The position of a record is `first_position` plus its index. The checksum is the journal's.
//!
//! From feature level 2 on, leaders write the layout of `compact`. A log may mix all versions.

mod compact;

use bytes::{Buf, Bytes};

use crate::{Caller, FeatureLevel, Payload, Record, RecordType, Rejection, RejectionType};

pub use compact::lend::{Sibling, Slot};
pub use compact::lender::Lender;

/// Version of the layout of entries whose caller is anonymous.
pub const ENTRY_VERSION: u8 = 1;

/// Version of the layout of entries that name their caller.
pub const ENTRY_VERSION_CALLER: u8 = 2;

const FLAG_REJECTION: u8 = 1;
const FLAG_SOURCE: u8 = 2;

/// Why an entry cannot be read. All of them mean: stop this replica, do not guess.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// The bytes end early or contradict themselves.
    Malformed(String),
    /// Written by a newer version of Skep.
    Unknown(String),
}

impl std::fmt::Display for DecodeError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Malformed(what) => write!(f, "the log entry is damaged: {what}"),
            Self::Unknown(what) => write!(
                f,
                "the log entry was written by a newer version ({what}): start that version, or restore a backup"
            ),
        }
    }
}

impl std::error::Error for DecodeError {}

impl From<prost::DecodeError> for DecodeError {
    fn from(error: prost::DecodeError) -> Self {
        Self::Malformed(error.to_string())
    }
}

/// Appends one entry in the smallest layout that every node at this level reads. See [`encode_entry`].
pub fn encode_entry_at(level: FeatureLevel, records: &[Record], out: &mut Vec<u8>) {
    if level < FeatureLevel::V2 {
        encode_entry(records, out)
    } else {
        compact::encode(records, level >= FeatureLevel::V4, out)
    }
}

/// Appends one entry in the layout of level 1. `records` are consecutive, share timestamp, operation reference and caller,
/// and are not empty.
pub fn encode_entry(records: &[Record], out: &mut Vec<u8>) {
    let Some(first) = records.first() else { return };
    let caller = &first.caller;
    out.push(if caller.is_encoded() { ENTRY_VERSION_CALLER } else { ENTRY_VERSION });
    out.push(0);
    out.extend_from_slice(&u16::try_from(records.len()).unwrap_or(u16::MAX).to_le_bytes());
    out.extend_from_slice(&first.position.to_le_bytes());
    out.extend_from_slice(&first.timestamp_ms.to_le_bytes());
    out.extend_from_slice(&first.operation_reference.to_le_bytes());
    caller.encode(out);
    for record in records {
        encode_record(record, first.position, out);
    }
}

fn encode_record(record: &Record, first_position: u64, out: &mut Vec<u8>) {
    let mut flags = 0;
    if record.rejection.is_some() {
        flags |= FLAG_REJECTION;
    }
    if record.source_position != 0 {
        flags |= FLAG_SOURCE;
    }
    let header_at = out.len();
    out.extend_from_slice(&[0; 4]);
    out.push(record.payload.value_type() as u8);
    out.push(record.payload.intent_number());
    out.push(record.record_type as u8);
    out.push(flags);
    out.extend_from_slice(&record.key.to_le_bytes());
    if flags & FLAG_SOURCE != 0 {
        let source = record.source_position.saturating_sub(first_position).saturating_add(1);
        out.extend_from_slice(&u16::try_from(source).unwrap_or(0).to_le_bytes());
    }
    if let Some(rejection) = &record.rejection {
        encode_rejection(rejection, out);
    }
    let value_at = out.len();
    record.payload.encode_value(out);
    let length = u32::try_from(out.len() - value_at).unwrap_or(u32::MAX);
    if let Some(slot) = out.get_mut(header_at..header_at + 4) {
        slot.copy_from_slice(&length.to_le_bytes());
    }
}

fn encode_rejection(rejection: &Rejection, out: &mut Vec<u8>) {
    out.push(rejection.kind as u8);
    out.extend_from_slice(&u32::try_from(rejection.reason.len()).unwrap_or(0).to_le_bytes());
    out.extend_from_slice(rejection.reason.as_bytes());
}

/// Encoded bytes of an average record, rounded down. A vector of records that has to grow copies much more than that.
const RECORD_BYTES_USUAL: usize = 40;

/// Records for which room is reserved by that estimate: a full round of usual commands.
const RECORDS_RESERVED_MAX: usize = 4_096;

/// Number of records an entry may hold; larger work is sliced by the engine.
pub const ENTRY_RECORDS_MAX: usize = u16::MAX as usize;

/// Reads entries until the bytes end. `Bytes` of values point into `bytes` without a copy.
///
/// # Errors
/// When the bytes are not whole entries that this version knows.
pub fn decode_entries(bytes: Bytes) -> Result<Vec<Record>, DecodeError> {
    let mut records =
        Vec::with_capacity((bytes.len() / RECORD_BYTES_USUAL).min(RECORDS_RESERVED_MAX));
    let mut unread = Unread::of(bytes);
    while let Some(record) = unread.next(|_| true)? {
        if records.len() == records.capacity() {
            records.reserve(1 + usize::from(unread.left));
        }
        records.push(record);
    }
    Ok(records)
}

/// Entries that are read one record after the other: a vector of all is larger than the caches of a processor.
pub struct Unread {
    bytes: Bytes,
    header: Header,
    /// Records of this entry that are not read yet.
    left: u16,
    compact: compact::Reader,
}

/// What a record is, before its value is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outline {
    /// See [`Record::position`].
    pub position: u64,
    /// See [`Record::timestamp_ms`].
    pub timestamp_ms: i64,
    /// Kind.
    pub record_type: RecordType,
    /// Number of its value type.
    pub value_type: u8,
    /// Number of its intent.
    pub intent: u8,
}

impl Unread {
    /// All records of these entries.
    #[must_use]
    pub fn of(bytes: Bytes) -> Self {
        Self { bytes, header: Header::default(), left: 0, compact: compact::Reader::default() }
    }

    /// The next record that is wanted; the values of others are not looked at. Nothing at the end.
    ///
    /// # Errors
    /// As [`decode_entries`], as far as values are read.
    pub fn next(
        &mut self,
        is_wanted: impl FnMut(&Outline) -> bool,
    ) -> Result<Option<Record>, DecodeError> {
        let Some((record, position)) = self.next_header(is_wanted)? else { return Ok(None) };
        self.value(record, position).map(Some)
    }

    /// The header and the position of the next record that is wanted. Its value comes next.
    #[inline]
    fn next_header(
        &mut self,
        mut is_wanted: impl FnMut(&Outline) -> bool,
    ) -> Result<Option<(RecordHeader, u64)>, DecodeError> {
        loop {
            while self.left == 0 {
                if !self.bytes.has_remaining() {
                    return Ok(None);
                }
                self.header = decode_header(&mut self.bytes)?;
                self.left = self.header.count;
                self.compact.begin_entry(self.header.has_repeats);
            }
            let position = self.header.first_position + u64::from(self.header.count - self.left);
            let record = match self.header.is_compact {
                true => self.compact.next(&mut self.bytes, self.header.first_position)?,
                false => decode_record_header(&mut self.bytes, self.header.first_position)?,
            };
            need(&self.bytes, record.length, "a value")?;
            self.left -= 1;
            let outline = Outline {
                position,
                timestamp_ms: self.header.timestamp_ms,
                record_type: record.record_type,
                value_type: record.value_type,
                intent: record.intent,
            };
            if is_wanted(&outline) {
                return Ok(Some((record, position)));
            }
            self.bytes.advance(record.length);
        }
    }

    /// The record of this header, whose value comes next.
    fn value(&mut self, record: RecordHeader, position: u64) -> Result<Record, DecodeError> {
        let (value_type, intent) = (record.value_type, record.intent);
        let value = self.bytes.split_to(record.length);
        let payload = match self.header.is_compact {
            true => self.compact.payload(value_type, intent, value)?,
            false => Payload::decode(value_type, intent, value)?,
        };
        let payload = payload.ok_or_else(|| {
            DecodeError::Unknown(format!("value type {value_type}, intent {intent}"))
        })?;
        Ok(Record {
            position,
            source_position: record.source_position,
            key: record.key,
            timestamp_ms: self.header.timestamp_ms,
            record_type: record.record_type,
            operation_reference: self.header.operation_reference,
            caller: self.header.caller.clone(),
            rejection: record.rejection,
            payload,
        })
    }
}

/// Positions of the first and the last record of whole entries, without reading their values; None when there are
/// no bytes.
///
/// # Errors
/// As [`decode_entries`], as far as values need not be read.
pub fn positions(batch: &Bytes) -> Result<Option<(u64, u64)>, DecodeError> {
    let (mut unread, mut positions) = (Unread::of(batch.clone()), None);
    while let Some((record, position)) = unread.next_header(|_| true)? {
        unread.bytes.advance(record.length);
        let mut last = position;
        if record.value_type == crate::ValueType::Variable as u8 {
            unread.siblings(|_| last += 1);
        }
        positions = Some((positions.map_or(position, |(first, _)| first), last));
    }
    Ok(positions)
}

#[inline]
fn need(bytes: &[u8], length: usize, what: &str) -> Result<(), DecodeError> {
    if bytes.len() < length {
        return Err(DecodeError::Malformed(format!("{what} is truncated")));
    }
    Ok(())
}

/// What an entry begins with.
#[derive(Default)]
struct Header {
    is_compact: bool,
    has_repeats: bool,
    count: u16,
    first_position: u64,
    timestamp_ms: i64,
    operation_reference: u64,
    caller: Caller,
}

fn decode_header(bytes: &mut Bytes) -> Result<Header, DecodeError> {
    if bytes.first() == Some(&compact::VERSION) {
        return compact::decode_header(bytes);
    }
    need(bytes, 28, "the header of an entry")?;
    let version = bytes.get_u8();
    if ![ENTRY_VERSION, ENTRY_VERSION_CALLER].contains(&version) {
        return Err(DecodeError::Unknown(format!("entry version {version}")));
    }
    bytes.get_u8();
    let mut header = Header {
        is_compact: false,
        has_repeats: false,
        count: bytes.get_u16_le(),
        first_position: bytes.get_u64_le(),
        timestamp_ms: bytes.get_i64_le(),
        operation_reference: bytes.get_u64_le(),
        caller: Caller::default(),
    };
    if version == ENTRY_VERSION_CALLER {
        header.caller = decode_caller(bytes)?;
    }
    Ok(header)
}

fn decode_caller(bytes: &mut Bytes) -> Result<Caller, DecodeError> {
    Caller::decode(bytes)
        .ok_or_else(|| DecodeError::Malformed("a caller cannot be read".to_owned()))
}

fn record_type(number: u8) -> Result<RecordType, DecodeError> {
    match number {
        0 => Ok(RecordType::Event),
        1 => Ok(RecordType::Command),
        2 => Ok(RecordType::Rejection),
        other => Err(DecodeError::Unknown(format!("record type {other}"))),
    }
}

/// What stands before the value of a record.
struct RecordHeader {
    /// Bytes of the value.
    length: usize,
    value_type: u8,
    intent: u8,
    record_type: RecordType,
    key: u64,
    source_position: u64,
    rejection: Option<Rejection>,
}

fn decode_record_header(
    bytes: &mut Bytes,
    first_position: u64,
) -> Result<RecordHeader, DecodeError> {
    need(bytes, 16, "the header of a record")?;
    let length = bytes.get_u32_le() as usize;
    let value_type = bytes.get_u8();
    let intent = bytes.get_u8();
    let record_type = record_type(bytes.get_u8())?;
    let flags = bytes.get_u8();
    let key = bytes.get_u64_le();
    let source_position = if flags & FLAG_SOURCE != 0 {
        need(bytes, 2, "a source position")?;
        first_position + u64::from(bytes.get_u16_le()).saturating_sub(1)
    } else {
        0
    };
    let rejection = if flags & FLAG_REJECTION != 0 { Some(decode_rejection(bytes)?) } else { None };
    Ok(RecordHeader { length, value_type, intent, record_type, key, source_position, rejection })
}

fn decode_rejection(bytes: &mut Bytes) -> Result<Rejection, DecodeError> {
    need(bytes, 5, "a rejection")?;
    let number = bytes.get_u8();
    let kind = RejectionType::from_number(number)
        .ok_or_else(|| DecodeError::Unknown(format!("rejection type {number}")))?;
    let length = bytes.get_u32_le() as usize;
    need(bytes, length, "a rejection reason")?;
    let reason = String::from_utf8(bytes.split_to(length).to_vec())
        .map_err(|_| DecodeError::Malformed("a rejection reason is not UTF-8".to_owned()))?;
    Ok(Rejection { kind, reason })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{JobIntent, JobRecord};

    fn sample() -> Vec<Record> {
        let job = JobRecord { job_type: "pay".to_owned(), retries: 3, ..JobRecord::default() };
        let record = |position, record_type, intent, rejection| Record {
            position,
            source_position: if position == 7 { 0 } else { 7 },
            key: 2_251_799_813_685_249,
            timestamp_ms: 1_700_000_000_000,
            record_type,
            operation_reference: 42,
            caller: Caller::default(),
            rejection,
            payload: Payload::Job(intent, job.clone()),
        };
        vec![
            record(7, RecordType::Command, JobIntent::Complete, None),
            record(8, RecordType::Event, JobIntent::Completed, None),
            record(
                9,
                RecordType::Rejection,
                JobIntent::Complete,
                Some(Rejection::new(RejectionType::NotFound, "Expected to find it, but no")),
            ),
        ]
    }

    #[test]
    fn entries_read_back() {
        let mut bytes = Vec::new();
        encode_entry(&sample(), &mut bytes);
        encode_entry(&sample(), &mut bytes);
        let records = decode_entries(Bytes::from(bytes)).unwrap();
        assert_eq!(records, [sample(), sample()].concat());
    }

    fn by_alice() -> Vec<Record> {
        let caller = Caller::named("alice");
        sample().into_iter().map(|it| Record { caller: caller.clone(), ..it }).collect()
    }

    #[test]
    fn whoever_asked_reads_back() {
        let mut bytes = Vec::new();
        encode_entry(&by_alice(), &mut bytes);
        let records = decode_entries(Bytes::from(bytes)).unwrap();
        assert_eq!(records[2].caller.name(), Some("alice"));
        assert_eq!(records, by_alice());
    }

    #[test]
    fn every_cut_is_an_error() {
        let mut bytes = Vec::new();
        encode_entry(&by_alice(), &mut bytes);
        for length in 1..bytes.len() {
            assert!(decode_entries(Bytes::copy_from_slice(&bytes[..length])).is_err(), "{length}");
        }
    }

    #[test]
    fn positions_are_found_without_reading_values() {
        assert_eq!(positions(&Bytes::new()), Ok(None));
        let mut bytes = Vec::new();
        encode_entry(&sample(), &mut bytes);
        let next = Record { position: 10, ..sample().remove(0) };
        encode_entry(&[next], &mut bytes);
        assert_eq!(positions(&Bytes::from(bytes.clone())), Ok(Some((7, 10))));
        assert!(positions(&Bytes::from(bytes).slice(..40)).is_err());
    }

    #[test]
    fn values_that_nobody_wants_are_not_read() {
        let mut bytes = Vec::new();
        encode_entry(&sample(), &mut bytes);
        encode_entry(&by_alice(), &mut bytes);
        // The value of the first record, a command, is damaged.
        bytes[44] = 0xff;
        assert!(decode_entries(Bytes::from(bytes.clone())).is_err());
        let mut unread = Unread::of(Bytes::from(bytes));
        let mut seen = Vec::new();
        let mut next = || {
            unread.next(|outline| {
                seen.push(outline.position);
                outline.record_type == RecordType::Event
            })
        };
        assert_eq!(next().unwrap().as_ref(), sample().get(1));
        assert_eq!(next().unwrap().as_ref(), by_alice().get(1));
        assert_eq!(next().unwrap(), None);
        assert_eq!(seen, [7, 8, 9, 7, 8, 9]);
    }

    #[test]
    fn unknown_types_fail_loudly() {
        let mut bytes = Vec::new();
        encode_entry(&sample()[..1], &mut bytes);
        bytes[32] = 250;
        assert!(matches!(decode_entries(Bytes::from(bytes)), Err(DecodeError::Unknown(_))));
    }

    #[test]
    fn bytes_of_the_first_release_still_read() {
        // Fixed bytes: a change of the layout must come with a new version and a reader for this one.
        let mut bytes = Vec::new();
        encode_entry(&sample()[..1], &mut bytes);
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(
            hex,
            "0100010007000000000000000068e5cf8b0100002a00000000000000070000000001010001000000000008000a037061795003"
        );
    }
}
