use super::*;
use crate::codec::{Unread, decode_entries, encode_entry, encode_entry_at, positions};
use crate::{
    Caller, FeatureLevel, JobIntent, JobRecord, Record, RecordType, Rejection, RejectionType,
};

pub(super) const KEY: Key = 2_251_799_813_685_249;

/// A job's completion that sets two variables of its document and a computed one, with a rejected command inside.
pub(super) fn sample() -> Vec<Record> {
    let document = Bytes::from_static(b"\x82\xa1a\xa5first\xa1b\xa6second");
    let job = JobRecord {
        job_type: "pay".to_owned(),
        variables: document.clone(),
        ..JobRecord::default()
    };
    let element = |intent, id: &str, tokens_taken| {
        let (bpmn_process_id, element_id) = ("order".to_owned(), id.to_owned());
        let value = ProcessInstanceRecord {
            bpmn_process_id,
            element_id,
            tokens_taken,
            ..Default::default()
        };
        Payload::ProcessInstance(intent, value)
    };
    let variable = |name: &str, value, scope_key| {
        let (name, bpmn_process_id) = (name.to_owned(), "order".to_owned());
        let value =
            VariableRecord { name, value, scope_key, bpmn_process_id, ..Default::default() };
        Payload::Variable(VariableIntent::Created, value)
    };
    let failure = Payload::Job(JobIntent::Fail, JobRecord::default());
    let records = [
        (RecordType::Command, KEY, 0, Payload::Job(JobIntent::Complete, job)),
        (RecordType::Event, KEY - 1, 7, element(ProcessInstanceIntent::ElementCompleted, "pay", 0)),
        (RecordType::Event, KEY + 1, 7, variable("a", document.slice(3..9), 5)),
        (RecordType::Event, KEY + 2, 7, variable("b", document.slice(11..), 5)),
        (RecordType::Event, KEY + 3, 7, variable("c", Bytes::from(vec![0xc3]), 6)),
        (
            RecordType::Event,
            KEY + 4,
            7,
            element(ProcessInstanceIntent::ElementActivating, "ship", 1),
        ),
        (
            RecordType::Event,
            KEY + 4,
            7,
            element(ProcessInstanceIntent::ElementActivated, "ship", 0),
        ),
        (
            RecordType::Event,
            KEY + 4,
            7,
            element(ProcessInstanceIntent::ElementCompleting, "ship", 0),
        ),
        (RecordType::Command, u64::MAX, 0, failure.clone()),
        (RecordType::Rejection, 0, 15, failure),
    ];
    let record = |((record_type, key, source_position, payload), position)| Record {
        position,
        source_position,
        key,
        timestamp_ms: 1_700_000_000_000,
        record_type,
        operation_reference: 42,
        caller: Caller::named("alice"),
        rejection: (record_type == RecordType::Rejection)
            .then(|| Rejection::new(RejectionType::NotFound, "gone")),
        payload,
    };
    records.into_iter().zip(7..).map(record).collect()
}

fn encoded(records: &[Record]) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_entry_at(FeatureLevel::V2, records, &mut bytes);
    bytes
}

#[test]
fn entries_of_all_versions_read_back_from_one_batch() {
    let anonymous =
        |it| Record { caller: Caller::default(), operation_reference: 0, timestamp_ms: -1, ..it };
    let plain: Vec<_> = sample().into_iter().map(anonymous).collect();
    let mut bytes = encoded(&sample());
    encode_entry(&sample(), &mut bytes);
    bytes.extend(encoded(&plain));
    assert_eq!(positions(&bytes.clone().into()), Ok(Some((7, 16))));
    assert_eq!(decode_entries(bytes.into()).unwrap(), [sample(), sample(), plain].concat());
}

#[test]
fn the_last_position_may_be_that_of_a_sibling() {
    for count in 1..=sample().len() {
        let bytes = encoded(&sample()[..count]).into();
        assert_eq!(positions(&bytes), Ok(Some((7, 6 + count as u64))));
    }
}

#[test]
fn an_entry_may_begin_with_any_record() {
    for first in 0..8 {
        let records: Vec<_> = sample()[first..8]
            .iter()
            .map(|it| Record { source_position: 0, ..it.clone() })
            .collect();
        assert_eq!(decode_entries(encoded(&records).into()).unwrap(), records, "{first}");
    }
}

#[test]
fn level_1_keeps_the_layout_of_its_releases() {
    let (mut at_level, mut fixed) = (Vec::new(), Vec::new());
    encode_entry_at(FeatureLevel::V1, &sample(), &mut at_level);
    encode_entry(&sample(), &mut fixed);
    assert_eq!(at_level, fixed);
}

#[test]
fn a_record_is_the_same_whichever_records_are_skipped() {
    for record in sample() {
        let mut unread = Unread::of(encoded(&sample()).into());
        assert_eq!(unread.next(|it| it.position == record.position).unwrap(), Some(record));
    }
}

/// What a reader gets from `lend` and `siblings`, and how many records were siblings.
fn lent(bytes: &[u8]) -> Result<(Vec<Record>, usize), DecodeError> {
    let (mut unread, mut slot) = (Unread::of(bytes.to_vec().into()), lend::Slot::default());
    let (mut records, mut siblings) = (Vec::new(), 0);
    while let Some(record) = unread.lend(&mut slot, |_| true)? {
        records.push(record.clone());
        let Payload::Variable(_, first) = &record.payload else { continue };
        let mut position = record.position;
        unread.siblings(|it| {
            let (name, value) =
                (String::from_utf8(it.name.to_vec()).unwrap(), it.value.to_vec().into());
            let payload =
                Payload::Variable(it.intent, VariableRecord { name, value, ..first.clone() });
            (position, siblings) = (position + 1, siblings + 1);
            records.push(Record { position, key: it.key, payload, ..record.clone() });
        });
    }
    Ok((records, siblings))
}

#[test]
fn lent_records_equal_decoded_ones() {
    let other = |it| Record { caller: Caller::default(), timestamp_ms: 1, ..it };
    // Without their command, the variables have their values inline.
    let rest: Vec<_> = sample()[1..8]
        .iter()
        .map(|it| other(Record { source_position: 0, ..it.clone() }))
        .collect();
    let mut bytes = [encoded(&sample()), encoded(&rest)].concat();
    encode_entry(&sample(), &mut bytes);
    assert_eq!(lent(&bytes), Ok(([sample(), rest, sample()].concat(), 2)));
    let whole = encoded(&sample());
    for length in 1..whole.len() {
        assert!(lent(&whole[..length]).is_err(), "{length}");
    }
}

#[test]
fn the_values_of_a_command_are_written_once() {
    let bytes = encoded(&sample());
    assert_eq!(bytes.windows(6).filter(|it| it == b"second").count(), 1);
}

#[test]
fn every_cut_is_an_error_and_no_damage_panics() {
    let bytes = encoded(&sample());
    for at in 1..bytes.len() {
        assert!(decode_entries(Bytes::copy_from_slice(&bytes[..at])).is_err(), "{at}");
        for byte in 0..=u8::MAX {
            let mut damaged = bytes.clone();
            damaged[at] = byte;
            drop(decode_entries(damaged.into()));
        }
    }
}

#[test]
fn the_layout_is_pinned() {
    let hex: String = encoded(&sample()).iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(
        hex,
        "03030a0780d095ffbc312a07000a05616c6963650100018280808080808008190a037061797a1282a161a56669727374a162\
         a67365636f6e640805050101000c0a056f726465722a0370617900110004000918053a056f726465720161060b0011000209\
         0001620713001100020108063a056f7264657201630100c300050202080704736869707801000503000d00000504000d0009\
         00058b8080808080800800000e000502090104000000676f6e6500"
    );
}

/// Two scopes get copies of the same values, of which two are long.
fn copies() -> Vec<Record> {
    let mut records = sample();
    let values =
        [vec![1; LONG_VALUE_BYTES], vec![2; LONG_VALUE_BYTES - 1], vec![3; 5_000], Vec::new()];
    for (scope_key, value) in
        [8, 9].into_iter().flat_map(|it| values.clone().map(|value| (it, value)))
    {
        let variable = VariableRecord {
            name: "v".to_owned(),
            value: value.into(),
            scope_key,
            ..Default::default()
        };
        let (last, payload) =
            (records.last().unwrap(), Payload::Variable(VariableIntent::Created, variable));
        let (position, key, record_type) = (last.position + 1, last.key + 1, RecordType::Event);
        records.push(Record {
            position,
            key,
            record_type,
            payload,
            rejection: None,
            ..last.clone()
        });
    }
    records
}

#[test]
fn a_long_value_is_written_once_from_level_4() {
    let at = |level, records: &[Record]| {
        let mut bytes = Vec::new();
        encode_entry_at(level, records, &mut bytes);
        bytes
    };
    let records = copies();
    let (plain, shared) = (at(FeatureLevel::V3, &records), at(FeatureLevel::V4, &records));
    assert_eq!(plain.len() - shared.len(), 5_000 + LONG_VALUE_BYTES + 2);
    assert_eq!((plain[1] & HAS_REPEATS, shared[1] & HAS_REPEATS), (0, HAS_REPEATS));
    let once = &records[..records.len() - 4];
    assert_eq!(at(FeatureLevel::V4, once), at(FeatureLevel::V3, once));

    let twice = Bytes::from([&shared[..], &plain, &shared].concat());
    assert_eq!(decode_entries(twice.clone()).unwrap(), [&records[..]; 3].concat());
    let last = records.last().unwrap().position;
    let only_last = Unread::of(twice.clone()).next(|it| it.position == last - 1).unwrap();
    assert_eq!(
        only_last.as_ref(),
        records.get(records.len() - 2),
        "skipped values are numbered too"
    );
    let (mut unread, mut lengths) = (Unread::of(shared.clone().into()), Vec::new());
    while let Some(record) = unread.next(|it| it.value_type == VARIABLE).unwrap() {
        let Payload::Variable(_, variable) = record.payload else { unreachable!() };
        lengths.push(variable.value.len());
        unread.siblings(|it| lengths.push(it.value.len()));
    }
    assert_eq!(lengths[3..], [LONG_VALUE_BYTES, LONG_VALUE_BYTES - 1, 5_000, 0].repeat(2));

    for at in 0..shared.len() {
        let mut damaged = shared.clone();
        damaged[at] ^= 0x11;
        drop(decode_entries(damaged.into()));
        assert!(at == 0 || decode_entries(Bytes::copy_from_slice(&shared[..at])).is_err(), "{at}");
    }
}
