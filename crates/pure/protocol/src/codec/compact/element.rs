//! The protobuf of PROCESS_INSTANCE values, which half of all records have. Most of its bytes are keys, and prost writes
//! those one byte at a time.

use prost::encoding::{WireType, encode_varint};

use super::frequent::put_path;
use crate::ProcessInstanceRecord;

/// Appends the first fields, which all elements of a process instance share.
pub(super) fn encode_instance(value: &ProcessInstanceRecord, out: &mut Vec<u8>) {
    text(1, &value.bpmn_process_id, out);
    number(2, u64::from(value.version), out);
    number(3, value.process_definition_key, out);
    number(4, value.process_instance_key, out);
}

/// Appends the other fields. Together these are the bytes of `Message::encode_raw`.
pub(super) fn encode_rest(value: &ProcessInstanceRecord, out: &mut Vec<u8>) {
    let ProcessInstanceRecord {
        bpmn_process_id: _,
        version: _,
        process_definition_key: _,
        process_instance_key: _,
        element_id,
        flow_scope_key,
        element_type,
        event_type,
        parent_process_instance_key,
        parent_element_instance_key,
        tenant_id,
        business_id,
        tags,
        call_depth,
        tokens_taken,
        join_element_id,
        root_process_instance_key,
        loop_counter,
        path,
    } = value;
    text(5, element_id, out);
    number(6, *flow_scope_key, out);
    number(7, i64::from(*element_type).cast_unsigned(), out);
    number(8, i64::from(*event_type).cast_unsigned(), out);
    number(9, *parent_process_instance_key, out);
    number(10, *parent_element_instance_key, out);
    text(11, tenant_id, out);
    text(12, business_id, out);
    prost::encoding::string::encode_repeated(13, tags, out);
    number(14, u64::from(*call_depth), out);
    number(15, u64::from(*tokens_taken), out);
    text(16, join_element_id, out);
    number(17, *root_process_instance_key, out);
    number(18, u64::from(*loop_counter), out);
    if let Some(path) = path {
        put_path(19, path, out);
    }
}

#[inline(always)]
pub(super) fn number(tag: u64, value: u64, out: &mut Vec<u8>) {
    if value != 0 {
        put_number(tag << 3 | WireType::Varint as u64, out);
        put_number(value, out);
    }
}

#[inline(always)]
pub(super) fn text(tag: u64, value: &str, out: &mut Vec<u8>) {
    if !value.is_empty() {
        put_number(tag << 3 | WireType::LengthDelimited as u64, out);
        put_number(value.len() as u64, out);
        out.extend_from_slice(value.as_bytes());
    }
}

/// Appends a varint.
#[inline(always)]
pub(super) fn put_number(number: u64, out: &mut Vec<u8>) {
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
    use prost::Message;

    use super::*;
    use crate::PathRecord;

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
            encode_instance(&value, &mut bytes);
            encode_rest(&value, &mut bytes);
            assert_eq!(bytes, value.encode_to_vec(), "{value:?}");
        }
    }
}
