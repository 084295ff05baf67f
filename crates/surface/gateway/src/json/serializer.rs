//! A `serde_json` serializer that embeds JSON text and does not scan field names.
//!
//! `serde_json` checks every string for escapes byte by byte, and field names are half of a response's text, so that scan
//! dominates its cost. Everything else, including the items of lists, is left to `serde_json`.

use std::io;

use serde::ser::{Serialize, SerializeStruct, Serializer};
use serde_json::ser::Formatter;
use serde_json::{Error, Result};
use skep_feel::msgpack::plain_length;

/// The initial size of a buffer. The response to a command fits.
const BUFFER_BYTES: usize = 512;

/// The JSON of a value. Bytes in it have to be JSON text, and are written verbatim.
pub(super) fn to_vec(value: &impl Serialize) -> Result<Vec<u8>> {
    let mut json = Vec::with_capacity(BUFFER_BYTES);
    append_to(&mut json, value).map(|()| json)
}

/// Like [`to_vec`], at the end of a buffer.
#[inline]
pub(crate) fn append_to(buffer: &mut Vec<u8>, value: &impl Serialize) -> Result<()> {
    let mut inner = Inner::with_formatter(std::mem::take(buffer), Verbatim);
    let result = value.serialize(Writer(&mut inner));
    *buffer = inner.into_inner();
    result
}

struct Verbatim;

impl Formatter for Verbatim {
    fn write_byte_array<W: io::Write + ?Sized>(
        &mut self,
        writer: &mut W,
        bytes: &[u8],
    ) -> io::Result<()> {
        writer.write_all(bytes)
    }
}

type Inner = serde_json::Serializer<Vec<u8>, Verbatim>;
type Compound<'a> = <&'a mut Inner as Serializer>::SerializeStruct;

struct Writer<'a>(&'a mut Inner);

/// Appends parts that need no escaping.
#[inline]
fn append(inner: &mut Inner, [before, text, after]: [&str; 3]) -> Result<()> {
    inner.serialize_bytes(before.as_bytes())?;
    inner.serialize_bytes(text.as_bytes())?;
    inner.serialize_bytes(after.as_bytes())
}

macro_rules! forward {
    ($($method:ident $(<$value:ident>)? ($($argument:ident: $kind:ty),*) -> $output:ty;)*) => {$(
        #[inline]
        fn $method $(<$value: Serialize + ?Sized>)? (self, $($argument: $kind),*) -> Result<$output> {
            self.0.$method($($argument),*)
        }
    )*};
}

impl<'a> Serializer for Writer<'a> {
    type Ok = ();
    type Error = Error;
    type SerializeStruct = Fields<'a>;
    type SerializeSeq = Compound<'a>;
    type SerializeTuple = Compound<'a>;
    type SerializeTupleStruct = Compound<'a>;
    type SerializeTupleVariant = Compound<'a>;
    type SerializeMap = Compound<'a>;
    type SerializeStructVariant = Compound<'a>;

    #[inline]
    fn serialize_str(self, text: &str) -> Result<()> {
        if plain_length(text.as_bytes()) == text.len() {
            append(self.0, ["\"", text, "\""])
        } else {
            self.0.serialize_str(text)
        }
    }

    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<()> {
        value.serialize(self)
    }

    #[inline]
    fn serialize_struct(self, name: &'static str, length: usize) -> Result<Fields<'a>> {
        // `RawValue` passes its text as a struct with such a name.
        if name.starts_with('$') {
            return self.0.serialize_struct(name, length).map(Fields::Forwarded);
        }
        self.0.serialize_bytes(b"{")?;
        Ok(Fields::Own { inner: self.0, is_first: true })
    }

    forward! {
        serialize_bool(value: bool) -> ();
        serialize_i8(value: i8) -> ();
        serialize_i16(value: i16) -> ();
        serialize_i32(value: i32) -> ();
        serialize_i64(value: i64) -> ();
        serialize_i128(value: i128) -> ();
        serialize_u8(value: u8) -> ();
        serialize_u16(value: u16) -> ();
        serialize_u32(value: u32) -> ();
        serialize_u64(value: u64) -> ();
        serialize_u128(value: u128) -> ();
        serialize_f32(value: f32) -> ();
        serialize_f64(value: f64) -> ();
        serialize_char(value: char) -> ();
        serialize_bytes(value: &[u8]) -> ();
        serialize_none() -> ();
        serialize_unit() -> ();
        serialize_unit_struct(name: &'static str) -> ();
        serialize_unit_variant(name: &'static str, index: u32, variant: &'static str) -> ();
        serialize_newtype_struct<T>(name: &'static str, value: &T) -> ();
        serialize_newtype_variant<T>(name: &'static str, index: u32, variant: &'static str, value: &T) -> ();
        serialize_seq(length: Option<usize>) -> Compound<'a>;
        serialize_map(length: Option<usize>) -> Compound<'a>;
        serialize_tuple(length: usize) -> Compound<'a>;
        serialize_tuple_struct(name: &'static str, length: usize) -> Compound<'a>;
        serialize_tuple_variant(name: &'static str, index: u32, variant: &'static str, length: usize) -> Compound<'a>;
        serialize_struct_variant(name: &'static str, index: u32, variant: &'static str, length: usize) -> Compound<'a>;
    }
}

enum Fields<'a> {
    Own { inner: &'a mut Inner, is_first: bool },
    Forwarded(Compound<'a>),
}

impl SerializeStruct for Fields<'_> {
    type Ok = ();
    type Error = Error;

    #[inline]
    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        value: &T,
    ) -> Result<()> {
        match self {
            Self::Own { inner, is_first } => {
                debug_assert_eq!(plain_length(name.as_bytes()), name.len(), "{name} needs escapes");
                if !std::mem::take(is_first) {
                    inner.serialize_bytes(b",")?;
                }
                append(inner, ["\"", name, "\":"])?;
                value.serialize(Writer(inner))
            }
            Self::Forwarded(fields) => fields.serialize_field(name, value),
        }
    }

    #[inline]
    fn end(self) -> Result<()> {
        match self {
            Self::Own { inner, .. } => inner.serialize_bytes(b"}"),
            Self::Forwarded(fields) => fields.end(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;
    use serde_json::{Value, json};

    #[derive(serde::Serialize)]
    struct Sample {
        #[serde(skip_serializing_if = "Option::is_none")]
        skipped: Option<u8>,
        text: String,
        raw: Box<RawValue>,
        empty: Empty,
        list: Vec<Empty>,
        value: Value,
    }

    #[derive(serde::Serialize)]
    struct Empty {}

    #[test]
    fn the_text_is_that_of_serde_json() {
        for special in ('\0'..='\u{80}').chain(['ä', '\u{2028}']) {
            for prefix in ["", "longer than a word"] {
                let text = format!("{prefix}{special}.");
                let sample = Sample {
                    skipped: prefix.is_empty().then_some(1),
                    raw: RawValue::from_string("[1, 2.50]".to_owned()).unwrap(),
                    empty: Empty {},
                    list: vec![Empty {}, Empty {}],
                    value: json!({&text: [null, -1, 0.5, text]}),
                    text,
                };
                assert_eq!(super::to_vec(&sample).unwrap(), serde_json::to_vec(&sample).unwrap());
            }
        }
    }
}
