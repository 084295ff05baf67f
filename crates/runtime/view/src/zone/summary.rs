//! The statistics of a zone map's node (row count, min/max bounds and counters), and their encoding.
//!
//! All numbers are varints, and signed ones are zigzag-encoded.
//!
//! | part | contents |
//! |---|---|
//! | count | the number of rows |
//! | each bound | twice its form, plus 1 if a row may have NULL; then nothing (0), the minimum and the distance to the maximum (1), one text (2) or two (3) |
//! | each counter | the delta to the last [`Label`], and its count |

use rusqlite::types::ValueRef;
use rusqlite::{Error, ffi};
use skep_search::Cell;

use crate::limits::ZONE_HASH_BUCKETS;
use crate::varint;

/// The value of a field, in the order of SQLite.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scalar {
    Null,
    Number(i64),
    Text(Box<str>),
}

impl Scalar {
    pub(crate) fn of(value: ValueRef<'_>) -> Self {
        match value {
            ValueRef::Integer(number) => Self::Number(number),
            ValueRef::Text(text) => Self::Text(String::from_utf8_lossy(text).into()),
            ValueRef::Null | ValueRef::Real(_) | ValueRef::Blob(_) => Self::Null,
        }
    }

    pub(crate) fn cell(&self) -> Cell<'_> {
        match self {
            Self::Null => Cell::Missing,
            Self::Number(number) => Cell::Number(*number),
            Self::Text(text) => Cell::Text(text),
        }
    }
}

/// Limits for the values of a field. They do not shrink when a row is removed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Bound {
    pub(crate) has_null: bool,
    /// The minimum and the maximum of the other values.
    pub(crate) range: Option<(Scalar, Scalar)>,
}

impl Bound {
    #[inline]
    pub(crate) fn include(&mut self, value: ValueRef<'_>) {
        match (value, &mut self.range) {
            (ValueRef::Null, _) => self.has_null = true,
            (ValueRef::Integer(number), Some((Scalar::Number(min), Scalar::Number(max)))) => {
                (*min, *max) = (number.min(*min), number.max(*max));
            }
            (ValueRef::Text(text), Some((Scalar::Text(min), Scalar::Text(max))))
                if (min.as_bytes()..=max.as_bytes()).contains(&text) => {}
            _ => self.include_scalar(&Scalar::of(value)),
        }
    }

    pub(crate) fn include_scalar(&mut self, value: &Scalar) {
        match &mut self.range {
            _ if *value == Scalar::Null => self.has_null = true,
            None => self.range = Some((value.clone(), value.clone())),
            Some((min, _)) if value < min => min.clone_from(value),
            Some((_, max)) if value > max => max.clone_from(value),
            Some(_) => {}
        }
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.has_null |= other.has_null;
        if let Some((min, max)) = &other.range {
            self.include_scalar(min);
            self.include_scalar(max);
        }
    }

    fn encode(&self, bytes: &mut Vec<u8>) {
        let mut head = |form: u8| bytes.push(form << 1 | u8::from(self.has_null));
        let texts = match &self.range {
            None => return head(0),
            Some((Scalar::Number(min), Scalar::Number(max))) => {
                head(1);
                varint::write(varint::zigzag(*min), bytes);
                return varint::write(max.abs_diff(*min), bytes);
            }
            Some((Scalar::Text(min), Scalar::Text(max))) => {
                [Some(min), (max != min).then_some(max)]
            }
            Some(_) => unreachable!("the values of a field have one type"),
        };
        head(2 + u8::from(texts[1].is_some()));
        for text in texts.into_iter().flatten() {
            varint::write(text.len() as u64, bytes);
            bytes.extend_from_slice(text.as_bytes());
        }
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        let text = |bytes: &mut &[u8]| {
            let length = usize::try_from(varint::read(bytes)?).ok()?;
            Some(Scalar::Text(str::from_utf8(bytes.split_off(..length)?).ok()?.into()))
        };
        let head = varint::read(bytes)?;
        let range = match head >> 1 {
            0 => None,
            1 => {
                let min = varint::unzigzag(varint::read(bytes)?);
                let max = min.checked_add_unsigned(varint::read(bytes)?)?;
                Some((Scalar::Number(min), Scalar::Number(max)))
            }
            2 => text(bytes).map(|only| Some((only.clone(), only)))?,
            3 => Some((text(bytes)?, text(bytes)?)),
            _ => return None,
        };
        Some(Self { has_null: head & 1 == 1, range })
    }
}

/// What a counter of an element counts. Only process instances have more than the first, and they count once each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Visit {
    /// Any row of the element, a multi-instance body included.
    Any,
    /// Likewise, if it is active.
    Open,
    /// This and the following ones leave out multi-instance bodies.
    Active,
    Canceled,
    Completed,
}

const VISITS: [Visit; 5] =
    [Visit::Any, Visit::Open, Visit::Active, Visit::Canceled, Visit::Completed];

/// The name of a counter: a hash bucket, or an element with a [`Visit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Label(u32);

impl Label {
    /// For a value of the hashed field with this index; `None` for NULL.
    #[inline]
    pub(crate) fn of_hash(index: usize, value: ValueRef<'_>) -> Option<Self> {
        let hash = match value {
            ValueRef::Integer(number) => number.cast_unsigned(),
            ValueRef::Text(text) => crc32c::crc32c(text).into(),
            ValueRef::Null | ValueRef::Real(_) | ValueRef::Blob(_) => return None,
        };
        // The offset keeps the enumerations of two fields apart.
        let bucket = hash.wrapping_add(index as u64 * 101) % u64::from(ZONE_HASH_BUCKETS);
        Some(Self(bucket as u32))
    }

    pub(crate) fn of_element(number: u32, visit: Visit) -> Self {
        Self(ZONE_HASH_BUCKETS + number * VISITS.len() as u32 + visit as u32)
    }

    /// The number of its element; `None` for a hash bucket.
    pub(crate) fn element(self) -> Option<(u32, Visit)> {
        let index = self.0.checked_sub(ZONE_HASH_BUCKETS)?;
        Some((index / VISITS.len() as u32, VISITS[index as usize % VISITS.len()]))
    }
}

/// Counts by label, sorted. Few are used at a time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Counters(Vec<(Label, i64)>);

impl Counters {
    #[inline]
    pub(crate) fn add(&mut self, label: Label, count: i64) {
        match self.0.binary_search_by_key(&label, |(label, _)| *label) {
            Ok(index) => self.0[index].1 += count,
            Err(index) => self.0.insert(index, (label, count)),
        }
    }

    /// Adds `sign` times some others.
    pub(crate) fn add_all(&mut self, other: &Self, sign: i64) {
        other.iter().for_each(|(label, count)| self.add(label, sign * count));
    }

    pub(crate) fn get(&self, label: Label) -> i64 {
        self.0.binary_search_by_key(&label, |(label, _)| *label).map_or(0, |index| self.0[index].1)
    }

    /// Those that are not zero.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Label, i64)> {
        self.0.iter().copied().filter(|(_, count)| *count != 0)
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        let mut last = 0;
        for (Label(label), count) in self.iter() {
            varint::write((label - std::mem::replace(&mut last, label)).into(), bytes);
            varint::write(varint::zigzag(count), bytes);
        }
    }

    pub(super) fn decode(mut bytes: &[u8]) -> rusqlite::Result<Self> {
        let (mut counters, mut last) = (Vec::with_capacity(bytes.len() / 2), 0_u32);
        while !bytes.is_empty() {
            let delta = varint::read(&mut bytes).and_then(|it| u32::try_from(it).ok());
            last = delta.and_then(|it| last.checked_add(it)).ok_or_else(corrupt)?;
            let count = varint::read(&mut bytes).ok_or_else(corrupt)?;
            counters.push((Label(last), varint::unzigzag(count)));
        }
        Ok(Self(counters))
    }
}

/// The summary of some rows, or a change of it.
#[derive(Clone, Debug)]
pub(crate) struct Summary {
    pub(crate) count: i64,
    /// For the key, and for each bounded field of the source.
    pub(crate) bounds: Vec<Bound>,
    pub(crate) counters: Counters,
}

impl Summary {
    pub(super) fn new(bounds: usize) -> Self {
        Self { count: 0, bounds: vec![Bound::default(); bounds], counters: Counters::default() }
    }

    /// The first and the last key that a row may have.
    pub(crate) fn keys(&self) -> (i64, i64) {
        match self.bounds[0].range {
            Some((Scalar::Number(first), Scalar::Number(last))) => (first, last),
            _ => (0, 0),
        }
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.count += other.count;
        self.bounds.iter_mut().zip(&other.bounds).for_each(|(own, other)| own.merge(other));
        self.counters.add_all(&other.counters, 1);
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        varint::write(varint::zigzag(self.count), bytes);
        self.bounds.iter().for_each(|bound| bound.encode(bytes));
        self.counters.encode(bytes);
    }

    pub(super) fn decode(mut bytes: &[u8], bounds: usize) -> rusqlite::Result<Self> {
        let count = varint::unzigzag(varint::read(&mut bytes).ok_or_else(corrupt)?);
        let mut decoded = Vec::with_capacity(bounds);
        for _ in 0..bounds {
            decoded.push(Bound::decode(&mut bytes).ok_or_else(corrupt)?);
        }
        Ok(Self { count, bounds: decoded, counters: Counters::decode(bytes)? })
    }
}

/// It makes the view verify and recover the database.
fn corrupt() -> Error {
    let message = "the summary of a zone cannot be decoded".to_owned();
    Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_CORRUPT_VTAB), Some(message))
}
