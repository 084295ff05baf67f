//! Writes a value with its length, and chooses the fast encoder of a frequent one.

use crate::Payload;
use crate::protobuf::{FastEncode, put_with_length};

/// Appends the length of a value and the same bytes as [`Payload::encode_value`]. Returns where those begin.
// Inlined, the encoders of all types would make the caller's prologue long, also for elements and variables.
#[inline(never)]
pub(super) fn put_value(payload: &Payload, out: &mut Vec<u8>) -> usize {
    put_with_length(payload.variables().len(), out, |out| match payload {
        Payload::Job(_, value) => value.put_fields(out),
        Payload::MessageSubscription(_, value) => value.put_fields(out),
        Payload::ProcessMessageSubscription(_, value) => value.put_fields(out),
        _ => payload.encode_value(out),
    })
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use prost::Message as _;
    use prost::encoding::{WireType, encode_key, encode_varint, message, string};

    use super::*;
    use crate::protobuf::{Nested, Overwrite, Reader};
    use crate::{CallRecord, JobRecord, PathRecord, ValueType};

    /// Each field alone, whatever its type, for all tags that these values may ever have.
    fn single_fields() -> Vec<Vec<u8>> {
        let mut fields = Vec::new();
        for tag in 1..64 {
            for number in [1, 127, 128, 2_251_799_813_685_249, u64::MAX] {
                let mut bytes = Vec::new();
                encode_key(tag, WireType::Varint, &mut bytes);
                encode_varint(number, &mut bytes);
                fields.push(bytes);
            }
            // These are texts, documents and messages with a text in field 2 at once.
            for length in [0, 1, 121, 122, 123, 124, 125, 126] {
                let (mut content, mut bytes) = (Vec::<u8>::new(), Vec::new());
                string::encode(2, &"x".repeat(length), &mut content);
                prost::encoding::bytes::encode(tag, &content, &mut bytes);
                fields.push(bytes);
            }
            for length in [0, 16_378, 16_379, 16_380, 16_381, 16_384] {
                let mut bytes = Vec::new();
                string::encode(tag, &"x".repeat(length), &mut bytes);
                fields.push(bytes);
            }
        }
        fields
    }

    fn assert_like_prost(payload: &Payload) {
        let (mut bytes, mut expected) = (vec![7], vec![7]);
        let start = put_value(payload, &mut bytes);
        encode_varint(payload.encoded_len() as u64, &mut expected);
        assert_eq!(start, expected.len(), "{payload:?}");
        payload.encode_value(&mut expected);
        assert_eq!(bytes, expected, "{payload:?}");
    }

    #[test]
    fn every_field_is_written_as_prost_writes_it() {
        use ValueType::{Job, Message, MessageSubscription, ProcessMessageSubscription};
        let fields = single_fields();
        for value_type in [Job, MessageSubscription, ProcessMessageSubscription, Message] {
            let decode = |bytes: &[u8]| {
                Payload::decode(value_type as u8, 1, Bytes::copy_from_slice(bytes)).ok().flatten()
            };
            let mut all = Vec::new();
            for field in &fields {
                let Some(payload) = decode(field) else { continue };
                assert_like_prost(&payload);
                all.extend_from_slice(field);
            }
            assert_like_prost(&decode(&all).unwrap());
        }
    }

    #[test]
    fn every_field_of_a_job_is_overwritten_as_prost_reads_it() {
        let mut kept = JobRecord::default();
        for job in single_fields().iter().filter_map(|it| JobRecord::decode(&it[..]).ok()) {
            let bytes = Bytes::from(job.encode_to_vec());
            assert_eq!(kept.overwrite(Reader::new(&bytes, Some(&bytes))), Some(()));
            assert_eq!(kept, job);
        }
    }

    #[test]
    fn a_path_is_written_as_prost_writes_it() {
        for depth in [0, 1, 15, 16, 3_000] {
            let keys: Vec<u64> = (0..depth).map(|at| at << 40).collect();
            let call = CallRecord {
                process_definition_key: depth,
                element_instance_keys: keys.clone(),
                call_activity: 2,
            };
            let value = PathRecord { calls: vec![call, CallRecord::default()], scope_keys: keys };
            let (mut bytes, mut expected) = (Vec::<u8>::new(), Vec::<u8>::new());
            value.put_nested(19, &mut bytes);
            message::encode(19, &value, &mut expected);
            assert_eq!(bytes, expected, "{depth}");
        }
    }
}
