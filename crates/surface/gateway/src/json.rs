//! Serializes the types of `skep_rest_model`, with embedded JSON text and MessagePack.
//!
//! Search results embed rows that the view has serialized, and jobs embed MessagePack variables. `RawValue` would parse
//! both texts once more. So they reach the serializer as bytes, which no response has otherwise, and it writes
//! those verbatim.

mod serializer;

use serde::ser::{Error as _, Serialize, Serializer};
use skep_protocol::{NO_KEY, tenant_or_default};
use skep_rest_model::{Key, Time};
use skep_transcode::msgpack_to_json;

pub(crate) use self::serializer::append_to;
use crate::error::{GatewayError, Result};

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
    pub(crate) fn transcoding(value: &impl Serialize) -> Result<Self> {
        serializer::to_vec(value).map(Self).map_err(GatewayError::internal)
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.0
    }

    pub(crate) fn into_string(self) -> String {
        String::from_utf8(self.0).expect("JSON is UTF-8")
    }
}

/// The error for stored variables that are not valid MessagePack.
pub(crate) fn corrupt_document(error: skep_feel::MsgpackError) -> GatewayError {
    GatewayError::internal(skep_transcode::corrupt(error))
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
        if self.0.is_empty() {
            return serializer.serialize_bytes(b"{}");
        }
        serializer.serialize_bytes(msgpack_to_json(self.0).map_err(S::Error::custom)?.as_bytes())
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
    use crate::error::ErrorKind;
    use skep_transcode::value_to_msgpack;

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
