//! The encoding of a chunk of rows, which is then compressed with zlib.
//!
//! A row is its section's number, the number of its values, and each value as a type byte and a varint. For an integer that is
//! the zigzag delta to the same column of the row before; for a text or a blob it is the length of the bytes that follow.

use std::io::{self, Read, Write};

use bytes::Bytes;
use flate2::Compression;
use rusqlite::types::ValueRef;

use crate::varint;

const NULL: u8 = 0;
const INTEGER: u8 = 1;
const REAL: u8 = 2;
const TEXT: u8 = 3;
const BLOB: u8 = 4;

/// A row of a section. Its first value is the key that it was selected by.
pub(super) struct Row<'a> {
    pub(super) section: usize,
    pub(super) values: Vec<ValueRef<'a>>,
}

/// The last integer of each column.
#[derive(Default)]
struct Previous(Vec<i64>);

impl Previous {
    fn of(&mut self, column: usize) -> &mut i64 {
        self.0.resize(self.0.len().max(column + 1), 0);
        &mut self.0[column]
    }
}

#[derive(Default)]
pub(super) struct Encoder {
    bytes: Vec<u8>,
    previous: Previous,
}

impl Encoder {
    /// The uncompressed size.
    pub(super) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(super) fn push(&mut self, section: usize, row: &rusqlite::Row<'_>) -> rusqlite::Result<()> {
        let count = row.as_ref().column_count();
        varint::write(section as u64, &mut self.bytes);
        varint::write(count as u64, &mut self.bytes);
        for column in 0..count {
            let (tag, number, rest): (_, _, &[u8]) = match row.get_ref(column)? {
                ValueRef::Null => (NULL, 0, &[]),
                ValueRef::Integer(it) => {
                    let before = std::mem::replace(self.previous.of(column), it);
                    (INTEGER, varint::zigzag(it.wrapping_sub(before)), &[])
                }
                ValueRef::Real(it) => (REAL, it.to_bits(), &[]),
                ValueRef::Text(it) => (TEXT, it.len() as u64, it),
                ValueRef::Blob(it) => (BLOB, it.len() as u64, it),
            };
            self.bytes.push(tag);
            varint::write(number, &mut self.bytes);
            self.bytes.extend_from_slice(rest);
        }
        Ok(())
    }

    pub(super) fn finish(self) -> io::Result<Bytes> {
        let mut zlib = flate2::write::ZlibEncoder::new(Vec::new(), Compression::new(2));
        zlib.write_all(&self.bytes)?;
        zlib.finish().map(Bytes::from)
    }
}

/// Decompresses a chunk, and verifies its checksum.
pub(super) fn decompress(chunk: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    flate2::read::ZlibDecoder::new(chunk).read_to_end(&mut bytes).ok().map(|_| bytes)
}

/// The rows of a decompressed chunk; `None` if it is malformed.
pub(super) fn decode(mut bytes: &[u8]) -> Option<Vec<Row<'_>>> {
    let (mut rows, mut previous) = (Vec::new(), Previous::default());
    while !bytes.is_empty() {
        let section = usize::try_from(varint::read(&mut bytes)?).ok()?;
        let count = usize::try_from(varint::read(&mut bytes)?).ok()?;
        let value = |column| {
            let (tag, number) = (*bytes.split_off_first()?, varint::read(&mut bytes)?);
            Some(match tag {
                NULL => ValueRef::Null,
                INTEGER => {
                    let value = previous.of(column);
                    *value = value.wrapping_add(varint::unzigzag(number));
                    ValueRef::Integer(*value)
                }
                REAL => ValueRef::Real(f64::from_bits(number)),
                TEXT => ValueRef::Text(bytes.split_off(..usize::try_from(number).ok()?)?),
                BLOB => ValueRef::Blob(bytes.split_off(..usize::try_from(number).ok()?)?),
                _ => return None,
            })
        };
        rows.push(Row { section, values: (0..count).map(value).collect::<Option<_>>()? });
    }
    Some(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_all_types_survive_and_damage_is_detected() {
        let connection = rusqlite::Connection::open_in_memory().unwrap();
        let mut encoder = Encoder::default();
        for number in [i64::MAX, i64::MIN] {
            let sql = "SELECT ?, NULL, 1.5, 'é', x'00ff'";
            connection.query_row(sql, [number], |row| encoder.push(7, row)).unwrap();
        }
        let chunk = encoder.finish().unwrap();
        let bytes = decompress(&chunk).unwrap();
        let rows = decode(&bytes).unwrap();
        let rest = [ValueRef::Null, ValueRef::Real(1.5), "é".into(), ValueRef::Blob(&[0, 255])];
        for (row, number) in rows.iter().zip([i64::MAX, i64::MIN]) {
            assert_eq!((row.section, row.values[0]), (7, ValueRef::Integer(number)));
            assert_eq!(row.values[1..], rest);
        }
        assert_eq!(rows.len(), 2);
        assert!(decode(&bytes[..bytes.len() - 1]).is_none());
        let mut damaged = chunk.to_vec();
        *damaged.last_mut().unwrap() ^= 1;
        assert!(decompress(&damaged).is_none());
    }
}
