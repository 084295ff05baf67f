//! FNV-1a in 64 bits: tells contents apart with a number that is the same on every node and in every
//! release. Not for anything that somebody could gain from forging.

/// The hash of no bytes.
pub const EMPTY: u64 = 0xcbf2_9ce4_8422_2325;

const PRIME: u64 = 0x0000_0100_0000_01b3;

/// The hash of these bytes.
#[must_use]
pub fn hash(bytes: &[u8]) -> u64 {
    add(EMPTY, bytes)
}

/// The hash of what `hash` is of and these bytes behind it.
#[must_use]
pub fn add(hash: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(hash, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(PRIME))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_are_the_published_ones() {
        assert_eq!(hash(b""), 0xcbf2_9ce4_8422_2325);
        assert_eq!(hash(b"a"), 0xaf63_dc4c_8601_ec8c);
        assert_eq!(hash(b"foobar"), 0x8594_4171_f739_67e8);
        assert_eq!(add(hash(b"foo"), b"bar"), hash(b"foobar"));
    }
}
