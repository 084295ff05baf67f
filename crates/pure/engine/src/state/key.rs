//! Table keys: typed in memory, order-preserving bytes in the backing store.

use super::Name;
use std::borrow::Cow;
use std::fmt::Debug;

/// The bytes of a key. Those of three numbers, or of a short name and a number, need no allocation.
pub(crate) type KeyBytes = smallvec::SmallVec<u8, 32>;

/// A key whose byte form sorts as the typed form does.
pub(crate) trait TableKey: Ord + Clone + Debug + Send + Sync + 'static {
    /// Appends the bytes.
    fn encode(&self, out: &mut KeyBytes);

    /// Reads a key from the front of `bytes` and moves past it; `None` when the bytes are not one.
    fn decode(bytes: &mut &[u8]) -> Option<Self>;

    /// The smallest key.
    fn smallest() -> Self;

    /// The bytes.
    fn encoded(&self) -> KeyBytes {
        let mut out = KeyBytes::new();
        self.encode(&mut out);
        out
    }

    /// The bytes, on the heap.
    fn bytes(&self) -> Vec<u8> {
        self.encoded().into_vec()
    }
}

fn take<'a>(bytes: &mut &'a [u8], count: usize) -> Option<&'a [u8]> {
    let (head, tail) = bytes.split_at_checked(count)?;
    *bytes = tail;
    Some(head)
}

/// The key of a table whose types are erased. It takes all bytes, so it cannot be part of a tuple.
impl TableKey for KeyBytes {
    fn smallest() -> Self {
        Self::new()
    }

    fn encode(&self, out: &mut KeyBytes) {
        out.extend_from_slice_copy(self);
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        Some(Self::from(std::mem::take(bytes)))
    }
}

macro_rules! unsigned_key {
    ($($type:ty),*) => {$(
        impl TableKey for $type {
            fn smallest() -> Self {
                0
            }

            fn encode(&self, out: &mut KeyBytes) {
                out.extend_from_slice_copy(&self.to_be_bytes());
            }

            fn decode(bytes: &mut &[u8]) -> Option<Self> {
                Some(Self::from_be_bytes(take(bytes, size_of::<Self>())?.try_into().ok()?))
            }
        }
    )*};
}

unsigned_key!(u8, u32, u64);

impl TableKey for i64 {
    fn smallest() -> Self {
        Self::MIN
    }

    fn encode(&self, out: &mut KeyBytes) {
        // The flipped sign bit makes negative times sort before positive ones.
        out.extend_from_slice_copy(&(self.cast_unsigned() ^ (1 << 63)).to_be_bytes());
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        Some((u64::decode(bytes)? ^ (1 << 63)).cast_signed())
    }
}

impl TableKey for String {
    fn smallest() -> Self {
        Self::new()
    }

    fn encode(&self, out: &mut KeyBytes) {
        encode_text(self, out);
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        decode_text(bytes).map(Cow::into_owned)
    }
}

/// It is encoded as a `String`.
impl TableKey for Name {
    fn smallest() -> Self {
        Self::default()
    }

    fn encode(&self, out: &mut KeyBytes) {
        encode_text(self, out);
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        decode_text(bytes).map(|text| Self::new(&text))
    }
}

/// 0 ends the text and sorts first; a 0 inside becomes 0 255.
fn encode_text(text: &str, out: &mut KeyBytes) {
    for part in text.as_bytes().split_inclusive(|byte| *byte == 0) {
        out.extend_from_slice_copy(part);
        if part.last() == Some(&0) {
            out.push(255);
        }
    }
    out.extend_from_slice_copy(&[0, 0]);
}

fn decode_text<'a>(bytes: &mut &'a [u8]) -> Option<Cow<'a, str>> {
    let mut text = Cow::Borrowed("");
    loop {
        let length = bytes.iter().position(|byte| *byte == 0)?;
        text += str::from_utf8(take(bytes, length)?).ok()?;
        match take(bytes, 2)? {
            [0, 0] => return Some(text),
            [0, 255] => text += "\0",
            _ => return None,
        }
    }
}

macro_rules! tuple_key {
    ($($name:ident $index:tt),*) => {
        impl<$($name: TableKey),*> TableKey for ($($name,)*) {
            fn smallest() -> Self {
                ($($name::smallest(),)*)
            }

            fn encode(&self, out: &mut KeyBytes) {
                $(self.$index.encode(out);)*
            }

            fn decode(bytes: &mut &[u8]) -> Option<Self> {
                Some(($($name::decode(bytes)?,)*))
            }
        }
    };
}

tuple_key!(A 0, B 1);
tuple_key!(A 0, B 1, C 2);
tuple_key!(A 0, B 1, C 2, D 3);

#[cfg(test)]
mod tests {
    use super::*;

    fn check<K: TableKey>(keys: &[K]) {
        for pair in keys.windows(2) {
            assert!(pair[0] < pair[1]);
            assert!(pair[0].bytes() < pair[1].bytes(), "{pair:?}");
        }
        for key in keys {
            assert_eq!(K::decode(&mut key.bytes().as_slice()).as_ref(), Some(key));
        }
    }

    #[test]
    fn bytes_sort_as_the_keys_do() {
        check(&[0u64, 1, 255, 256, u64::MAX]);
        check(&[i64::MIN, -5, 0, 5, i64::MAX]);
        check(&["", "\0", "\0a", "a", "a\0", "a\0b", "ab", "b"].map(str::to_owned));
        check(&["", "\0", "\0\0", "a", "a\0b", "ä"].map(Name::new));
        check(&[
            ("a".to_owned(), 2u64),
            ("a\0".to_owned(), 1),
            ("aa".to_owned(), 1),
            ("aa".to_owned(), 2),
        ]);
    }
}
