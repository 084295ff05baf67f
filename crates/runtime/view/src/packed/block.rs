//! The encoding of a block: rows in key order, each as its difference from the one before.
//!
//! All numbers are varints, which may be padded. A mask has one bit for each column, the first column in the lowest bit.
//!
//! | part | contents |
//! |---|---|
//! | header | the number of columns, the mask of the text columns, the mask of those that use the dictionary |
//! | row | the key's delta; the mask of the changed columns, shifted left, with 1 if the mask of the columns that are not NULL follows; the changed columns |
//! | integer | the zigzag-encoded delta to the column's last value |
//! | text | twice its length and its bytes; or twice its index in the dictionary, plus 1 |
//!
//! The dictionary consists of the literal texts of its columns, in their order. Before the first row, the key and all
//! integers are 0, all texts are empty, and all columns are NULL.

use std::ops::Range;

use rusqlite::types::ValueRef;
use rusqlite::{Error, ffi};

use crate::varint;

/// Columns that fit into a shifted mask.
const COLUMNS_MAX: usize = 63;

/// Slots of the encoder's hash table. After a collision a text is written again.
const SLOTS: usize = 256;

/// The types of a block's columns. A block carries its own, so a column can be appended to a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(crate) columns: usize,
    /// The mask of the text columns. The others are integers.
    pub(crate) texts: u64,
    /// The mask of the text columns that use the dictionary.
    pub(crate) shared: u64,
}

/// Encodes one block at a time.
pub(crate) struct Encoder {
    layout: Layout,
    bytes: Vec<u8>,
    /// The length of the header.
    start: usize,
    key: i64,
    present: u64,
    /// The last value of each column: an integer, or the [`span`] of a text.
    last: Vec<i64>,
    /// The span and the [`tail`] of each text.
    dictionary: Vec<(i64, u64)>,
    /// Indexes into `dictionary` by hash. They are verified, so they need no reset.
    slots: [u16; SLOTS],
}

impl Encoder {
    pub(crate) fn new(layout: Layout) -> Self {
        assert!(layout.columns <= COLUMNS_MAX, "a mask has a bit for each column");
        let mut bytes = Vec::new();
        for number in [layout.columns as u64, layout.texts, layout.shared] {
            varint::write(number, &mut bytes);
        }
        let (start, last) = (bytes.len(), vec![0; layout.columns]);
        let (dictionary, slots) = (Vec::new(), [0; SLOTS]);
        Self { layout, bytes, start, key: 0, present: 0, last, dictionary, slots }
    }

    /// The block so far.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Starts the next block.
    pub(crate) fn clear(&mut self) {
        self.bytes.truncate(self.start);
        (self.key, self.present) = (0, 0);
        self.last.fill(0);
        self.dictionary.clear();
    }

    /// Appends a row whose key is above the last one, and whose values have the types of the layout.
    #[inline(always)]
    pub(crate) fn push(&mut self, key: i64, values: &[ValueRef<'_>]) {
        let is_present = values.iter().rev().map(|it| !matches!(it, ValueRef::Null));
        let present = is_present.fold(0, |mask, bit| mask << 1 | u64::from(bit));
        varint::write(key.wrapping_sub(self.key).cast_unsigned(), &mut self.bytes);
        // The mask is known only at the end, so it is padded to the length of the largest one.
        let mask = self.bytes.len()..self.bytes.len() + values.len() / 7 + 1;
        self.bytes.resize(mask.end, 0);
        let mut changed = u64::from(present != self.present);
        if present != self.present {
            varint::write(present, &mut self.bytes);
        }
        (self.key, self.present) = (key, present);
        for (column, value) in values.iter().enumerate() {
            let last = self.last[column];
            self.last[column] = match *value {
                ValueRef::Null => continue,
                ValueRef::Integer(number) if number == last => continue,
                ValueRef::Integer(number) => {
                    varint::write(varint::zigzag(number.wrapping_sub(last)), &mut self.bytes);
                    number
                }
                ValueRef::Text(text) if self.layout.shared >> column & 1 == 0 => self.literal(text),
                ValueRef::Text(text) => match self.shared(text, last) {
                    Some(span) => span,
                    None => continue,
                },
                ValueRef::Real(_) | ValueRef::Blob(_) => {
                    unreachable!("no packed table has this type")
                }
            };
            changed |= 2 << column;
        }
        varint::write_padded(changed, &mut self.bytes[mask]);
    }

    /// Writes a text of a column that uses the dictionary, and returns its span; `None` if that is `last`.
    #[inline]
    fn shared(&mut self, text: &[u8], last: i64) -> Option<i64> {
        let tail = tail(text);
        let hash = (tail ^ text.len() as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let slot = &mut self.slots[(hash >> (u64::BITS - SLOTS.ilog2())) as usize];
        if let Some(&(known, known_tail)) = self.dictionary.get(usize::from(*slot))
            && (known_tail, range(known).len()) == (tail, text.len())
            && (text.len() <= size_of_val(&tail) || self.bytes[range(known)] == *text)
        {
            if known == last {
                return None;
            }
            varint::write(u64::from(*slot) << 1 | 1, &mut self.bytes);
            return Some(known);
        }
        *slot = u16::try_from(self.dictionary.len()).unwrap_or_default();
        let literal = self.literal(text);
        self.dictionary.push((literal, tail));
        Some(literal)
    }

    #[inline]
    fn literal(&mut self, text: &[u8]) -> i64 {
        varint::write((text.len() as u64) << 1, &mut self.bytes);
        let start = self.bytes.len();
        self.bytes.extend_from_slice(text);
        span(start, text.len())
    }
}

/// The last bytes of a text, where names and ids mostly differ. With the length, it identifies a text that is no longer.
fn tail(text: &[u8]) -> u64 {
    let half = |bytes: &[u8; 4]| u64::from(u32::from_le_bytes(*bytes));
    match (text.last_chunk(), text.first_chunk().zip(text.last_chunk())) {
        (Some(tail), _) => u64::from_le_bytes(*tail),
        (None, Some((first, last))) => half(first) << 32 | half(last),
        (None, None) => text.iter().fold(0, |tail, byte| tail << 8 | u64::from(*byte)),
    }
}

/// The place of a text in its block, as one integer. SQLite limits a blob to less than 2 GiB.
fn span(start: usize, length: usize) -> i64 {
    ((start as u64) << 32 | length as u64).cast_signed()
}

fn range(span: i64) -> Range<usize> {
    let (start, length) = ((span >> 32) as usize, (span & 0xffff_ffff) as usize);
    start..start + length
}

/// The columns of a mask, in order.
fn columns(mut mask: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let column = (mask != 0).then(|| mask.trailing_zeros() as usize);
        mask &= mask.wrapping_sub(1);
        column
    })
}

/// A decoded block.
#[derive(Debug)]
pub(crate) struct Block {
    /// No key in it is higher, and every key of the next block is.
    pub(crate) id: i64,
    pub(crate) layout: Layout,
    /// Ascending.
    pub(crate) keys: Vec<i64>,
    /// For each row, the mask of the columns that are not NULL.
    present: Vec<u64>,
    /// The values of all rows: integers, and the [`span`]s of texts.
    cells: Vec<i64>,
    bytes: Vec<u8>,
}

impl Block {
    /// # Errors
    /// `SQLITE_CORRUPT_VTAB` if the bytes are not a block with this id.
    pub(crate) fn decode(id: i64, bytes: Vec<u8>) -> rusqlite::Result<Self> {
        Self::decode_valid(id, bytes).ok_or_else(|| corrupt(&format!("block {id}")))
    }

    fn decode_valid(id: i64, bytes: Vec<u8>) -> Option<Self> {
        let rest = &mut bytes.as_slice();
        let width = usize::try_from(varint::read(rest)?).ok().filter(|it| *it <= COLUMNS_MAX)?;
        let layout =
            Layout { columns: width, texts: varint::read(rest)?, shared: varint::read(rest)? };
        let rows = (rest.len() / 8).min(128);
        let (mut keys, mut masks) = (Vec::with_capacity(rows), Vec::with_capacity(rows));
        let (mut cells, mut dictionary) = (Vec::with_capacity(rows * width), Vec::new());
        let (mut key, mut present, mut last) = (0_i64, 0, vec![0_i64; width]);
        while !rest.is_empty() {
            key = key.wrapping_add(varint::read(rest)?.cast_signed());
            let changed = varint::read(rest)?;
            if changed & 1 == 1 {
                present = varint::read(rest).filter(|it| it >> width == 0)?;
            }
            for column in columns(changed >> 1) {
                let (cell, number) = (last.get_mut(column)?, varint::read(rest)?);
                let (half, is_odd) = (number >> 1, number & 1 == 1);
                *cell = if layout.texts >> column & 1 == 0 {
                    cell.wrapping_add(varint::unzigzag(number))
                } else if is_odd {
                    *dictionary.get(usize::try_from(half).ok()?)?
                } else {
                    let (start, length) = (bytes.len() - rest.len(), usize::try_from(half).ok()?);
                    *rest = rest.get(length..)?;
                    if layout.shared >> column & 1 == 1 {
                        dictionary.push(span(start, length));
                    }
                    span(start, length)
                };
            }
            keys.push(key);
            masks.push(present);
            cells.extend_from_slice(&last);
        }
        let is_ordered = *keys.last()? <= id && keys.is_sorted_by(|one, next| one < next);
        is_ordered.then_some(Self { id, layout, keys, present: masks, cells, bytes })
    }

    /// The row at an index of [`Self::keys`].
    pub(crate) fn row(&self, index: usize) -> PackedRow<'_> {
        PackedRow { block: self, index }
    }

    pub(crate) fn rows(&self) -> impl Iterator<Item = PackedRow<'_>> {
        (0..self.keys.len()).map(|index| self.row(index))
    }
}

/// The error for stored bytes that cannot be decoded. It makes the view verify and recover the database.
pub(super) fn corrupt(what: &str) -> Error {
    let message = format!("{what} of the packed rows cannot be decoded");
    Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_CORRUPT_VTAB), Some(message))
}

/// A row of a block.
#[derive(Clone, Copy)]
pub(crate) struct PackedRow<'a> {
    block: &'a Block,
    index: usize,
}

impl<'a> PackedRow<'a> {
    pub(crate) fn key(self) -> i64 {
        self.block.keys[self.index]
    }

    /// The value of a column; NULL for one that was added after the block was written.
    #[inline]
    pub(crate) fn value(self, column: usize) -> ValueRef<'a> {
        let Block { layout, present, cells, bytes, .. } = self.block;
        if present[self.index] >> column & 1 == 0 {
            return ValueRef::Null;
        }
        let cell = cells[self.index * layout.columns + column];
        if layout.texts >> column & 1 == 0 {
            ValueRef::Integer(cell)
        } else {
            ValueRef::Text(&bytes[range(cell)])
        }
    }

    /// The values of the block's columns.
    pub(crate) fn values(self) -> impl Iterator<Item = ValueRef<'a>> {
        (0..self.block.layout.columns).map(move |column| self.value(column))
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::seq::IndexedRandom;
    use rand::{RngExt, SeedableRng};

    use super::*;

    const LAYOUT: Layout = Layout { columns: 5, texts: 0b11100, shared: 0b01100 };
    const NUMBERS: [i64; 7] = [0, 1, -1, 64, 1 << 51, i64::MAX, i64::MIN];
    const TEXTS: [&str; 6] = ["", "a", "b", "ä\0", "first of a long name", "other of a long name"];

    fn rows(random: &mut SmallRng) -> Vec<(i64, [ValueRef<'static>; 5])> {
        let mut key = *[-5, 0, 1 << 51].choose(random).unwrap();
        let row = |_| {
            key += random.random_range(1..300);
            let value = |column| match (random.random_bool(0.2), column) {
                (true, _) => ValueRef::Null,
                (_, 0 | 1) => ValueRef::Integer(*NUMBERS.choose(random).unwrap()),
                _ => ValueRef::from(*TEXTS.choose(random).unwrap()),
            };
            (key, std::array::from_fn(value))
        };
        (0..40).map(row).collect()
    }

    #[test]
    fn rows_round_trip() {
        let mut encoder = Encoder::new(LAYOUT);
        for seed in 0..200 {
            let rows = rows(&mut SmallRng::seed_from_u64(seed));
            encoder.clear();
            rows.iter().for_each(|(key, values)| encoder.push(*key, values));
            let block = Block::decode(i64::MAX, encoder.bytes().to_vec()).unwrap();
            let found =
                block.rows().map(|row| (row.key(), std::array::from_fn(|it| row.value(it))));
            assert_eq!(found.collect::<Vec<_>>(), rows, "seed {seed}");
            assert_eq!(block.row(0).value(5), ValueRef::Null, "a column that was added later");
        }
    }

    #[test]
    fn the_encoding_is_stable() {
        let mut encoder = Encoder::new(Layout { columns: 3, texts: 0b110, shared: 0b010 });
        encoder.push(7, &[ValueRef::Integer(3), "a".into(), "x".into()]);
        encoder.push(8, &[ValueRef::Integer(3), "b".into(), ValueRef::Null]);
        encoder.push(10, &[ValueRef::Integer(1), "a".into(), ValueRef::Null]);
        let rows: [&[u8]; 4] = [
            &[3, 0b110, 0b010],
            &[7, 0b1111, 0b111, 6, 2, b'a', 2, b'x'],
            &[1, 0b0101, 0b011, 2, b'b'],
            &[2, 0b0110, 3, 1],
        ];
        assert_eq!(encoder.bytes(), rows.concat());
    }

    #[test]
    fn damaged_bytes_never_panic() {
        let (mut random, mut rejected) = (SmallRng::seed_from_u64(1), 0);
        for _ in 0..2_000 {
            let mut encoder = Encoder::new(LAYOUT);
            rows(&mut random).iter().for_each(|(key, values)| encoder.push(*key, values));
            let mut bytes = encoder.bytes().to_vec();
            let at = random.random_range(0..bytes.len());
            bytes[at] = random.random();
            bytes.truncate(random.random_range(at..2 * bytes.len()));
            match Block::decode(i64::MAX, bytes) {
                Ok(block) => block.rows().flat_map(PackedRow::values).for_each(drop),
                Err(error) => rejected += usize::from(crate::ViewError::from(error).is_damage()),
            }
        }
        assert!(rejected > 500, "{rejected}");
    }
}
