//! Keys of any length in a store whose keys had at most 511 bytes.
//!
//! A key of up to 480 bytes was stored as it is, after its table. A longer one was stored under its first 480 bytes and a
//! hash of the whole (8 bytes), and its value holds all pairs of key and value with that hash: length (4 bytes) and bytes of
//! each.

const PLAIN_BYTES_MAX: usize = 480;
const HASH_BYTES: usize = 8;

/// Whether a stored key, its table included, holds long keys.
pub(super) fn is_stored_long(stored: &[u8]) -> bool {
    stored.len() == 1 + PLAIN_BYTES_MAX + HASH_BYTES
}

/// The pairs in the value of a stored key of long keys; None when it is damaged.
pub(super) fn pairs(mut value: &[u8]) -> Option<Vec<(&[u8], &[u8])>> {
    let mut pairs = Vec::new();
    while !value.is_empty() {
        let (key, rest) = take(value)?;
        let (content, rest) = take(rest)?;
        pairs.push((key, content));
        value = rest;
    }
    Some(pairs)
}

fn take(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (len, rest) = bytes.split_first_chunk::<4>()?;
    rest.split_at_checked(u32::from_le_bytes(*len) as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_are_read_and_damage_is_noticed() {
        let value = b"\x02\0\0\0k1\x01\0\0\0v\x02\0\0\0k2\0\0\0\0";
        assert_eq!(pairs(value).expect("intact"), [(&b"k1"[..], &b"v"[..]), (b"k2", b"")]);
        assert_eq!(pairs(&value[..value.len() - 1]), None);
    }
}
