//! The encoding of a page of terms.

use std::fmt::Write;

use super::{TERM_BYTES, Term};
use crate::limits::TERM_PAGE_BYTES;
use crate::varint;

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
    varint::write(least, bytes);
    let mut before = 0;
    for (sum, key) in terms {
        varint::write(u64::from(sum - before), bytes);
        varint::write(key - least, bytes);
        before = *sum;
    }
}

/// Decodes a page.
pub(super) fn read(mut page: &[u8]) -> impl Iterator<Item = Term> {
    let least = varint::read(&mut page).unwrap_or_default();
    let mut sum: u32 = 0;
    std::iter::from_fn(move || {
        let more = varint::read(&mut page)?;
        sum = sum.wrapping_add(u32::try_from(more).ok()?);
        Some((sum, least.wrapping_add(varint::read(&mut page)?)))
    })
}

/// Decodes a row of `term_page`.
pub(super) fn decode(row: &rusqlite::Row<'_>) -> rusqlite::Result<(i64, Vec<Term>)> {
    Ok((row.get(0)?, read(row.get_ref(1)?.as_blob()?).collect()))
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
