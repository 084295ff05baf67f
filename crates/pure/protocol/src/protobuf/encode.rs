//! Writes a protobuf message in one pass. prost measures a message before it writes it, and writes keys one byte at a time.

use bytes::Bytes;
use prost::Message;
use prost::encoding::{WireType, encode_varint, encoded_len_varint, message, string};

/// A message with the attribute `#[fast_encode]`.
pub(crate) trait FastEncode: Message + Sized {
    /// Appends the fields with the tags `FIRST..=LAST`.
    fn put_tags<const FIRST: u32, const LAST: u32>(&self, out: &mut Vec<u8>);

    /// Appends the same bytes as [`Message::encode_raw`].
    #[inline(always)]
    fn put_fields(&self, out: &mut Vec<u8>) {
        self.put_tags::<1, { u32::MAX }>(out);
    }
}

/// A message as a field of another. prost writes it, unless it has a fast encoder.
pub(crate) trait Nested: Message + Sized {
    #[inline]
    fn put_nested(&self, tag: u32, out: &mut Vec<u8>) {
        message::encode(tag, self, out);
    }
}

impl<M: FastEncode> Nested for M {
    #[inline]
    fn put_nested(&self, tag: u32, out: &mut Vec<u8>) {
        put_delimited(tag, out, |out| self.put_fields(out));
    }
}

/// Appends a length and what `encode` appends, and returns where that begins. It has to move if the length takes more or
/// fewer bytes than the guess.
#[inline]
pub(crate) fn put_with_length(
    guess: usize,
    out: &mut Vec<u8>,
    encode: impl FnOnce(&mut Vec<u8>),
) -> usize {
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
pub(crate) trait PutField {
    fn put_field(&self, tag: u32, out: &mut Vec<u8>);
}

macro_rules! fields {
    ($($type:ty: |$value:ident, $tag:ident, $out:ident| $put:expr;)*) => {
        $(impl PutField for $type {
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
}

impl<M: Nested> PutField for Option<Box<M>> {
    #[inline(always)]
    fn put_field(&self, tag: u32, out: &mut Vec<u8>) {
        if let Some(value) = self {
            value.put_nested(tag, out);
        }
    }
}

impl<M: Nested> PutField for Vec<M> {
    #[inline(always)]
    fn put_field(&self, tag: u32, out: &mut Vec<u8>) {
        self.iter().for_each(|value| value.put_nested(tag, out));
    }
}

#[inline(always)]
fn number(tag: u64, value: u64, out: &mut Vec<u8>) {
    if value != 0 {
        put_number(tag << 3 | WireType::Varint as u64, out);
        put_number(value, out);
    }
}

#[inline(always)]
fn text(tag: u64, value: &str, out: &mut Vec<u8>) {
    if !value.is_empty() {
        put_number(tag << 3 | WireType::LengthDelimited as u64, out);
        put_number(value.len() as u64, out);
        out.extend_from_slice(value.as_bytes());
    }
}

/// Appends a varint.
#[inline(always)]
pub(crate) fn put_number(number: u64, out: &mut Vec<u8>) {
    match u8::try_from(number) {
        Ok(byte @ ..0x80) => out.push(byte),
        _ => put_long_number(number, out),
    }
}

/// Writes a varint of two to eight bytes as one word.
fn put_long_number(number: u64, out: &mut Vec<u8>) {
    let length = (number | 1).ilog2() as usize / 7 + 1;
    if length > 8 {
        return encode_varint(number, out);
    }
    // Spreads the bits: 28 to each half of the word, 14 to each quarter, 7 to each byte.
    let word = (number & 0x0fff_ffff) | (number & 0x00ff_ffff_f000_0000) << 4;
    let word = (word & 0x0000_3fff_0000_3fff) | (word & 0x0fff_c000_0fff_c000) << 2;
    let word = (word & 0x007f_007f_007f_007f) | (word & 0x3f80_3f80_3f80_3f80) << 1;
    let continued = 0x0080_8080_8080_8080_u64 >> (8 * (8 - length));
    let end = out.len() + length;
    out.extend_from_slice(&(word | continued).to_le_bytes());
    out.truncate(end);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{PathRecord, ProcessInstanceRecord};

    #[test]
    fn the_bytes_are_those_of_prost() {
        let numbers =
            (0..64).flat_map(|bits| [1 << bits, u64::MAX >> bits, 0x9e37_79b9_7f4a_7c15 >> bits]);
        let full = numbers.map(|number: u64| ProcessInstanceRecord {
            bpmn_process_id: "p".repeat(number as usize % 300),
            version: number as u32,
            process_definition_key: number,
            process_instance_key: number / 3,
            element_id: "element".to_owned(),
            flow_scope_key: number / 5,
            element_type: number as i32,
            event_type: (number / 7) as i32,
            parent_process_instance_key: number / 9,
            parent_element_instance_key: number / 11,
            tenant_id: "tenant".to_owned(),
            business_id: "business".to_owned(),
            tags: vec![String::new(), "tag".to_owned()],
            call_depth: 14,
            tokens_taken: 15,
            join_element_id: "join".to_owned(),
            root_process_instance_key: number / 13,
            loop_counter: 18,
            path: Some(Box::new(PathRecord { calls: Vec::new(), scope_keys: vec![number] })),
        });
        for value in full.chain([ProcessInstanceRecord::default()]) {
            let mut bytes = Vec::new();
            value.put_tags::<1, 4>(&mut bytes);
            value.put_tags::<5, { u32::MAX }>(&mut bytes);
            assert_eq!(bytes, value.encode_to_vec(), "{value:?}");
        }
    }
}
