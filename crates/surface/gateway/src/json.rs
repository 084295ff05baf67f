//! Serializes the types of `skep_rest_model`, with embedded JSON text and MessagePack.
//!
//! Search results embed rows that the view has serialized, and jobs embed MessagePack variables. `RawValue` would parse
//! the former again and needs a copy of the latter. So both reach the serializer as bytes, which no response has
//! otherwise, and [`Output`] appends them in place.

use std::cell::RefCell;
use std::io;

use serde::ser::{Error as _, Serialize, Serializer};
use serde_json::ser::Formatter;
use skep_protocol::{NO_KEY, tenant_or_default};
use skep_rest_model::{Key, Time};

use crate::error::{ErrorKind, GatewayError};
use crate::transcode::append_json;

/// Serialized JSON: a response body, or a part that is embedded verbatim.
#[derive(Default)]
pub(crate) struct Json(Vec<u8>);

/// A MessagePack value that is embedded as JSON. No bytes stand for an empty object.
#[derive(Default)]
pub(crate) struct MessagePack<'a>(pub(crate) &'a [u8]);

impl Json {
    /// Serializes a value without [`MessagePack`].
    pub(crate) fn of(value: &impl Serialize) -> Self {
        Self::transcoding(value).expect("only MessagePack can fail to serialize")
    }

    /// Serializes a value. It fails if stored [`MessagePack`] is corrupt.
    pub(crate) fn transcoding(value: &impl Serialize) -> Result<Self, GatewayError> {
        let buffer = RefCell::new(Vec::with_capacity(256));
        let output = Output(&buffer);
        value
            .serialize(&mut serde_json::Serializer::with_formatter(output, output))
            .map_err(|error| GatewayError::new(ErrorKind::Internal, error.to_string()))?;
        Ok(Self(buffer.into_inner()))
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.0
    }

    pub(crate) fn into_string(self) -> String {
        String::from_utf8(self.0).expect("JSON is UTF-8")
    }
}

/// Text that is already valid JSON.
impl From<String> for Json {
    fn from(text: String) -> Self {
        Self(text.into_bytes())
    }
}

impl Serialize for Json {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl Serialize for MessagePack<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match *self.0 {
            [] => serializer.serialize_bytes(b"{}"),
            [number @ ..=0x7f] => serializer.serialize_u8(number),
            [..=0x7f, ..] => Err(S::Error::custom("the stored document has trailing bytes")),
            _ => serializer.serialize_bytes(self.0),
        }
    }
}

/// Both the writer and the formatter of a serializer, because a formatter cannot reach the buffer of a generic writer.
#[derive(Clone, Copy)]
struct Output<'a>(&'a RefCell<Vec<u8>>);

impl io::Write for Output<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.borrow_mut().extend_from_slice(bytes);
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Formatter for Output<'_> {
    /// JSON begins with an ASCII byte. Of MessagePack only small integers do, and they do not come here.
    fn write_byte_array<W: io::Write + ?Sized>(
        &mut self,
        writer: &mut W,
        bytes: &[u8],
    ) -> io::Result<()> {
        if bytes.first().is_some_and(u8::is_ascii) {
            return writer.write_all(bytes);
        }
        let mut text = String::from_utf8(self.0.take()).map_err(io::Error::other)?;
        append_json(bytes, &mut text).map_err(io::Error::other)?;
        self.0.replace(text.into_bytes());
        Ok(())
    }
}

/// A text of a record, where empty means none.
pub(crate) fn non_empty<'a, T: From<&'a str>>(text: &'a str) -> Option<T> {
    (!text.is_empty()).then(|| text.into())
}

/// A key of a record, where 0 means none.
pub(crate) fn optional_key(key: skep_protocol::Key) -> Option<Key> {
    (key != NO_KEY).then(|| key.into())
}

/// The tenant of a record, where empty means the default tenant.
pub(crate) fn tenant<'a, T: From<&'a str>>(tenant_id: &'a str) -> T {
    tenant_or_default(tenant_id).into()
}

pub(crate) fn time(epoch_ms: i64) -> Time {
    Time(skep_env::rfc3339(epoch_ms))
}

/// A count or size as the API's integer.
pub(crate) fn saturate(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transcode::value_to_msgpack;

    #[test]
    fn json_and_message_pack_are_embedded_unchanged() {
        let values =
            ["0", "123", "128", "-1", "null", "1e16", "0.1", r#""ä\"""#, r#"{"b":[1.0],"a":{}}"#];
        for value in values {
            let stored = value_to_msgpack(value).unwrap();
            let parts = ("ö", MessagePack(&stored), Json::from(value.to_owned()), MessagePack(&[]));
            let json = Json::transcoding(&parts).unwrap().into_string();
            assert_eq!(json, format!(r#"["ö",{value},{value},{{}}]"#));
        }
    }

    #[test]
    fn corrupt_message_pack_is_an_internal_error() {
        for corrupt in [&b"\x81\xa1a"[..], b"{}"] {
            let error = Json::transcoding(&MessagePack(corrupt)).err().unwrap();
            assert_eq!(error.kind, ErrorKind::Internal);
            assert!(error.message.starts_with("the stored document "), "{}", error.message);
        }
    }
}
