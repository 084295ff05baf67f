//! The encoding of a page of terms.

use std::fmt::Write;

use super::{TERM_BYTES, Term};
use crate::limits::TERM_PAGE_BYTES;

/// Encodes the first terms as a page, and returns their number. All terms of a checksum share a page.
pub(super) fn first(terms: &[Term]) -> (Vec<u8>, usize) {
    let mut count = 0;
    let mut bytes = 0;
    for same in terms.chunk_by(|one, other| one.0 == other.0) {
        bytes += same.len() * TERM_BYTES;
        if count > 0 && bytes > TERM_PAGE_BYTES {
            break;
        }
        count += same.len();
    }
    let mut page = Vec::with_capacity(TERM_PAGE_BYTES);
    write(terms.get(..count).unwrap_or(terms), &mut page);
    (page, count)
}

/// Encodes a page: its lowest key, then for each term the delta to the previous checksum and the delta to the lowest key.
pub(super) fn write(terms: &[Term], bytes: &mut Vec<u8>) {
    let least = terms.iter().map(|(_, key)| *key).min().unwrap_or_default();
    write_number(least, bytes);
    let mut before = 0;
    for (sum, key) in terms {
        write_number(u64::from(sum - before), bytes);
        write_number(key - least, bytes);
        before = *sum;
    }
}

/// Decodes a page.
pub(super) fn read(mut page: &[u8]) -> impl Iterator<Item = Term> {
    let least = read_number(&mut page).unwrap_or_default();
    let mut sum: u32 = 0;
    std::iter::from_fn(move || {
        let more = read_number(&mut page)?;
        sum = sum.wrapping_add(u32::try_from(more).ok()?);
        Some((sum, least.wrapping_add(read_number(&mut page)?)))
    })
}

/// An unsigned LEB128 varint.
fn write_number(mut number: u64, bytes: &mut Vec<u8>) {
    while number > 0x7f {
        bytes.push((number & 0x7f) as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn read_number(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..64).step_by(7) {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

/// The keys of a page that have one of these sorted checksums, as a JSON array; `None` if there are none.
pub(crate) fn keys(page: &[u8], mut sums: &[u32]) -> Option<String> {
    let mut json = String::new();
    for (found, key) in read(page) {
        if sums.first().is_some_and(|next| *next < found) {
            sums = sums.get(sums.partition_point(|sum| *sum < found)..).unwrap_or_default();
        }
        match sums.first() {
            None => break,
            Some(next) if *next != found => continue,
            Some(_) => {}
        }
        json.push(if json.is_empty() { '[' } else { ',' });
        let _ = write!(json, "{}", key.cast_signed());
    }
    (!json.is_empty()).then(|| json + "]")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_come_back() {
        for number in [0, 1, 0x7f, 0x80, 0x3fff, 0x4000, u64::from(u32::MAX), u64::MAX] {
            let mut bytes = Vec::new();
            write_number(number, &mut bytes);
            let mut rest = bytes.as_slice();
            assert_eq!((read_number(&mut rest), rest), (Some(number), [].as_slice()));
        }
        assert_eq!(read_number(&mut [0x80].as_slice()), None);
    }
}
