//! Lends every record of some entries in turn, for replay.

use bytes::Bytes;

use super::VARIABLE;
use super::lend::Slot;
use crate::codec::{DecodeError, RecordHeader, Unread};
use crate::{Payload, Record, VariableIntent};

/// [`Unread::lend`] for all records. Variables of one scope reuse their record too.
pub struct Lender {
    unread: Unread,
    slot: Slot,
    /// The last variable of the current entry, unless that was its first record.
    variable: Option<Record>,
}

impl Lender {
    /// All records of these entries.
    #[must_use]
    pub fn of(bytes: Bytes) -> Self {
        Self { unread: Unread::of(bytes), slot: Slot::default(), variable: None }
    }

    /// The next record, or `None` at the end. That of an element may lack its `path`.
    ///
    /// # Errors
    /// As [`Unread::next`].
    pub fn next_record(&mut self) -> Result<Option<&Record>, DecodeError> {
        let unread = &mut self.unread;
        let is_in_entry = unread.left > 0 && unread.header.is_compact;
        if !is_in_entry {
            self.variable = None;
        }
        // The value type is the second byte of a record.
        if !is_in_entry || unread.bytes.get(1) != Some(&VARIABLE) {
            return unread.lend(&mut self.slot, |_| true);
        }
        let Some((header, position)) = unread.next_header(|_| true)? else { return Ok(None) };
        if let Some(record) = &mut self.variable
            && overwrite(unread, &header, &mut record.payload).is_some()
        {
            record.position = position;
            record.source_position = header.source_position;
            record.key = header.key;
            record.record_type = header.record_type;
            record.rejection = header.rejection;
        } else {
            self.variable = Some(unread.value(header, position)?);
        }
        Ok(self.variable.as_ref())
    }
}

/// Turns the previous variable into the next one. Reads nothing if their scopes differ or the record is damaged.
fn overwrite(unread: &mut Unread, header: &RecordHeader, payload: &mut Payload) -> Option<()> {
    let Payload::Variable(intent, variable) = payload else { return None };
    let reader = &mut unread.compact;
    reader.decoded_owner.as_ref()?;
    *intent = VariableIntent::from_number(header.intent)?;
    str::from_utf8(&reader.name).ok()?.clone_into(&mut variable.name);
    variable.value = reader.take_value().unwrap_or_else(|| unread.bytes.split_to(header.length));
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{decode_entries, encode_entry, encode_entry_at};
    use crate::{Caller, FeatureLevel, JobIntent, JobRecord, RecordType, VariableRecord};

    fn lent(bytes: &[u8]) -> Result<Vec<Record>, DecodeError> {
        let (mut lender, mut records) = (Lender::of(Bytes::copy_from_slice(bytes)), Vec::new());
        while let Some(record) = lender.next_record()? {
            records.push(record.clone());
        }
        Ok(records)
    }

    /// Variables of two scopes, with values inside and outside the command's document.
    fn entry(timestamp_ms: i64) -> Vec<Record> {
        let document = Bytes::from_static(b"\x82\xa1a\xa5first\xa1b\xa6second");
        let job = JobRecord { variables: document.clone(), ..JobRecord::default() };
        let variable = |intent, name: &str, value, scope_key| {
            let name = name.to_owned();
            Payload::Variable(
                intent,
                VariableRecord { name, value, scope_key, ..Default::default() },
            )
        };
        let payloads = [
            Payload::Job(JobIntent::Complete, job),
            variable(VariableIntent::Created, "a", document.slice(3..9), 5),
            variable(VariableIntent::Updated, "größe", Bytes::from(vec![0xc3]), 5),
            Payload::Job(JobIntent::Completed, JobRecord::default()),
            variable(VariableIntent::Created, "b", document.slice(11..), 5),
            variable(VariableIntent::Created, "c", Bytes::new(), 6),
            variable(VariableIntent::Created, "", Bytes::from(vec![1]), 6),
        ];
        let record = |(payload, position): (Payload, u64)| Record {
            position,
            source_position: 0,
            key: position * position,
            timestamp_ms,
            record_type: RecordType::Event,
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload,
        };
        payloads.into_iter().zip(7..).map(record).collect()
    }

    #[test]
    fn lent_records_equal_decoded_ones_and_damage_fails_both() {
        let mut bytes = Vec::new();
        for first in 0..3 {
            encode_entry_at(FeatureLevel::V2, &entry(first as i64)[first..], &mut bytes);
        }
        let compact = bytes.len();
        encode_entry(&entry(9), &mut bytes);
        assert_eq!(lent(&bytes).map(|it| it.len()), Ok(7 + 6 + 5 + 7));
        assert_eq!(lent(&bytes).ok(), decode_entries(bytes.clone().into()).ok());
        bytes.truncate(compact);
        for at in 0..compact {
            let cut = &bytes[..at];
            assert_eq!(lent(cut).ok(), decode_entries(cut.to_vec().into()).ok(), "{at}");
            let mut damaged = bytes.clone();
            damaged[at] = 0xff;
            assert_eq!(lent(&damaged).is_ok(), decode_entries(damaged.into()).is_ok(), "{at}");
        }
    }
}
