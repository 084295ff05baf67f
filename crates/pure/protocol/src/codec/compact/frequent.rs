//! Writes the protobufs of frequent values in one pass. prost measures a message before it writes it, and writes keys one
//! byte at a time.

use bytes::Bytes;
use prost::Message;
use prost::encoding::{WireType, encode_varint, encoded_len_varint, message, string};

use super::element::{number, put_number, text};
use crate::{
    CallRecord, Header, JobRecord, MessageSubscriptionRecord, PathRecord, Payload,
    ProcessMessageSubscriptionRecord,
};

/// Appends the length of a value and the same bytes as [`Payload::encode_value`]. Returns where those begin.
// Inlined, the encoders of all types would make the caller's prologue long, also for elements and variables.
#[inline(never)]
pub(super) fn put_value(payload: &Payload, out: &mut Vec<u8>) -> usize {
    put_with_length(payload.variables().len(), out, |out| match payload {
        Payload::Job(_, value) => job(value, out),
        Payload::MessageSubscription(_, value) => message_subscription(value, out),
        Payload::ProcessMessageSubscription(_, value) => process_message_subscription(value, out),
        _ => payload.encode_value(out),
    })
}

/// Appends the field of a path.
pub(super) fn put_path(tag: u32, value: &PathRecord, out: &mut Vec<u8>) {
    put_delimited(tag, out, |out| path(value, out));
}

/// Appends a length and what `encode` appends, and returns where that begins. It has to move if the length takes more or
/// fewer bytes than the guess.
#[inline]
fn put_with_length(guess: usize, out: &mut Vec<u8>, encode: impl FnOnce(&mut Vec<u8>)) -> usize {
    let at = out.len();
    put_number(guess as u64, out);
    let start = out.len();
    encode(out);
    let length = out.len() - start;
    match (out.get_mut(at..start), u8::try_from(length)) {
        (Some([prefix]), Ok(byte @ ..0x80)) => *prefix = byte,
        _ => replace_length(at..start, length as u64, out),
    }
    out.len() - length
}

fn replace_length(place: std::ops::Range<usize>, length: u64, out: &mut Vec<u8>) {
    let mut prefix = [0_u8; 10];
    encode_varint(length, &mut prefix.as_mut_slice());
    out.splice(place, prefix.into_iter().take(encoded_len_varint(length)));
}

#[inline]
fn put_delimited(tag: u32, out: &mut Vec<u8>, encode: impl FnOnce(&mut Vec<u8>)) {
    put_number((u64::from(tag) << 3) | WireType::LengthDelimited as u64, out);
    put_with_length(0, out, encode);
}

/// A field of a message. One with its default value is left out.
trait Field {
    fn put_field(&self, tag: u32, out: &mut Vec<u8>);
}

macro_rules! fields {
    ($($type:ty: |$value:ident, $tag:ident, $out:ident| $put:expr;)*) => {
        $(impl Field for $type {
            #[inline(always)]
            fn put_field(&self, $tag: u32, $out: &mut Vec<u8>) {
                let $value = self;
                $put;
            }
        })*
    };
}

fields! {
    u64: |value, tag, out| number(tag.into(), *value, out);
    u32: |value, tag, out| number(tag.into(), u64::from(*value), out);
    i64: |value, tag, out| number(tag.into(), value.cast_unsigned(), out);
    i32: |value, tag, out| number(tag.into(), i64::from(*value).cast_unsigned(), out);
    bool: |value, tag, out| number(tag.into(), u64::from(*value), out);
    String: |value, tag, out| text(tag.into(), value, out);
    Bytes: |value, tag, out| if !value.is_empty() { prost::encoding::bytes::encode(tag, value, out) };
    Vec<u64>: |keys, tag, out| if !keys.is_empty() {
        put_delimited(tag, out, |out| keys.iter().for_each(|key| put_number(*key, out)));
    };
    Vec<String>: |texts, tag, out| string::encode_repeated(tag, texts, out);
    Vec<Header>: |headers, tag, out| for it in headers { put_delimited(tag, out, |out| header(it, out)) };
    Vec<CallRecord>: |calls, tag, out| for it in calls { put_delimited(tag, out, |out| call(it, out)) };
}

impl<M: Message> Field for Option<Box<M>> {
    #[inline(always)]
    fn put_field(&self, tag: u32, out: &mut Vec<u8>) {
        if let Some(value) = self.as_deref() {
            message::encode(tag, value, out);
        }
    }
}

/// Defines functions that append the same bytes as `Message::encode_raw`. A field that is not listed does not compile.
macro_rules! encoders {
    ($($name:ident: $type:ident { $($tag:literal $field:ident),* })*) => {
        $(fn $name(value: &$type, out: &mut Vec<u8>) {
            let $type { $($field),* } = value;
            $($field.put_field($tag, out);)*
        })*
    };
}

encoders! {
    job: JobRecord {
        1 job_type, 2 element_id, 3 element_instance_key, 4 bpmn_process_id, 5 process_definition_version,
        6 process_definition_key, 7 process_instance_key, 8 headers, 9 worker, 10 retries, 11 retry_back_off_ms,
        12 recurring_time_ms, 13 deadline_ms, 14 timeout_ms, 15 variables, 16 error_message, 17 error_code, 18 tenant_id,
        19 changes_retries, 20 changes_timeout, 21 root_process_instance_key, 22 kind, 23 listener_event,
        24 listener_index, 25 result, 26 tags, 27 priority, 28 changes_priority, 29 lease_token, 30 business_id, 31 secrets,
        32 precondition
    }
    header: Header { 1 key, 2 value }
    message_subscription: MessageSubscriptionRecord {
        1 process_instance_key, 2 element_instance_key, 3 message_name, 4 correlation_key, 5 bpmn_process_id,
        6 message_key, 7 variables, 8 interrupting, 9 tenant_id, 10 subscription_key, 11 sequence, 12 generation,
        13 business_id
    }
    process_message_subscription: ProcessMessageSubscriptionRecord {
        1 process_instance_key, 2 element_instance_key, 3 message_name, 4 correlation_key, 5 bpmn_process_id,
        6 message_key, 7 variables, 8 interrupting, 9 tenant_id, 10 element_id, 11 process_definition_key,
        12 subscription_key, 13 remembered, 14 sequence, 15 generation, 16 business_id
    }
    path: PathRecord { 1 calls, 2 scope_keys }
    call: CallRecord { 1 process_definition_key, 2 element_instance_keys, 3 call_activity }
}

#[cfg(test)]
mod tests {
    use prost::encoding::encode_key;

    use super::*;
    use crate::ValueType;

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
            put_path(19, &value, &mut bytes);
            message::encode(19, &value, &mut expected);
            assert_eq!(bytes, expected, "{depth}");
        }
    }
}
