//! Conversions between the API's and the engine's types for the parts of a hierarchy.
//!
//! Those of structs and enums are derived from `skep_protocol::hierarchy_format!`. The two types of a field select its
//! conversion, so only a new pair of types needs an implementation here.

use bytes::Bytes;
use serde_json::value::RawValue;
use skep_protocol::{ErrorType, Header, hierarchy as engine};
use skep_rest_model::Time;
use skep_rest_model::hierarchy::{self as api, RawList, RawObject};
use skep_transcode::{
    EMPTY_DOCUMENT, large_document_to_msgpack, large_value_to_msgpack, msgpack_to_json,
};

use crate::error::GatewayError;
use crate::json::time;
use crate::service::validate::excerpt;

pub(super) type Decoded<T> = Result<T, GatewayError>;

/// The error says why a value has no JSON form.
pub(super) type Encoded<T> = Result<T, String>;

/// A type of the API that the engine has as `E`.
pub(super) trait Convert<E>: Sized {
    fn to_engine(&self) -> Decoded<E>;
    fn from_engine(stored: E) -> Encoded<Self>;
}

macro_rules! enums {
    ($($api:ident => $engine:ident { $($variant:ident = $_number:tt),* })*) => {$(
        impl Convert<i32> for api::$api {
            fn to_engine(&self) -> Decoded<i32> {
                Ok(match self { $(Self::$variant => engine::$engine::$variant as i32,)* })
            }

            fn from_engine(stored: i32) -> Encoded<Self> {
                let stored = engine::$engine::try_from(stored).unwrap_or_default();
                Ok(match stored { $(engine::$engine::$variant => Self::$variant,)* })
            }
        }
    )*};
}

macro_rules! structs {
    ($($(#[$_doc:meta])* $api:ident => $engine:ident $({
        $($(#[$_field_doc:meta])* $field:ident: $_type:ty => $_prost:tt $($own:ident: $_own_type:ty)?,)*
    })+)*) => {$(
        impl Convert<engine::$engine> for api::$api {
            fn to_engine(&self) -> Decoded<engine::$engine> {
                $($(let $field = self.$field.to_engine()?;)*)+
                Ok(engine::$engine { $($($($own:)? $field,)*)+ })
            }

            fn from_engine(stored: engine::$engine) -> Encoded<Self> {
                let engine::$engine { $($($($own:)? $field,)*)+ } = stored;
                Ok(Self { $($($field: Convert::from_engine($field)?,)*)+ })
            }
        }
    )*};
}

skep_protocol::hierarchy_format!(enums, structs);

/// A type that both sides have.
trait Shared: Clone {}

impl Shared for String {}
impl Shared for bool {}
impl Shared for i32 {}
impl Shared for i64 {}
impl Shared for u32 {}

impl<T: Shared> Convert<T> for T {
    fn to_engine(&self) -> Decoded<T> {
        Ok(self.clone())
    }

    fn from_engine(stored: T) -> Encoded<T> {
        Ok(stored)
    }
}

impl<T: Convert<E>, E> Convert<Option<E>> for Option<T> {
    fn to_engine(&self) -> Decoded<Option<E>> {
        self.as_ref().map(T::to_engine).transpose()
    }

    fn from_engine(stored: Option<E>) -> Encoded<Self> {
        stored.map(T::from_engine).transpose()
    }
}

impl<T: Convert<E>, E> Convert<Vec<E>> for Vec<T> {
    fn to_engine(&self) -> Decoded<Vec<E>> {
        self.iter().map(T::to_engine).collect()
    }

    fn from_engine(stored: Vec<E>) -> Encoded<Self> {
        stored.into_iter().map(T::from_engine).collect()
    }
}

impl Convert<i64> for Time {
    fn to_engine(&self) -> Decoded<i64> {
        skep_env::parse_rfc3339(&self.0).ok_or_else(|| {
            GatewayError::invalid(format!(
                "Expected a date with an offset, as in 2026-10-01T12:00:00Z, but found '{}'",
                excerpt(&self.0)
            ))
        })
    }

    fn from_engine(epoch_ms: i64) -> Encoded<Self> {
        Ok(time(epoch_ms))
    }
}

/// An absent date is 0.
impl Convert<i64> for Option<Time> {
    fn to_engine(&self) -> Decoded<i64> {
        self.as_ref().map_or(Ok(0), Time::to_engine)
    }

    fn from_engine(epoch_ms: i64) -> Encoded<Self> {
        Ok((epoch_ms != 0).then(|| time(epoch_ms)))
    }
}

fn json(stored: &[u8]) -> Encoded<Box<RawValue>> {
    let text = msgpack_to_json(stored).map_err(|error| error.to_string())?;
    RawValue::from_string(text).map_err(|error| error.to_string())
}

/// Absent variables are no bytes.
impl Convert<Bytes> for Option<RawObject> {
    fn to_engine(&self) -> Decoded<Bytes> {
        let Some(RawObject(json)) = self else { return Ok(Bytes::new()) };
        large_document_to_msgpack(json.get()).map(Bytes::from).map_err(|error| {
            GatewayError::invalid(format!("Expected variables as a JSON object: {error}"))
        })
    }

    fn from_engine(stored: Bytes) -> Encoded<Self> {
        if stored.is_empty() || stored[..] == EMPTY_DOCUMENT[..] {
            return Ok(None);
        }
        Ok(Some(RawObject(json(&stored)?)))
    }
}

impl Convert<Bytes> for RawList {
    fn to_engine(&self) -> Decoded<Bytes> {
        large_value_to_msgpack(self.0.get()).map_err(|error| {
            GatewayError::invalid(format!("Expected a collection as a JSON array: {error}"))
        })
    }

    fn from_engine(stored: Bytes) -> Encoded<Self> {
        json(&stored).map(Self)
    }
}

impl Convert<engine::Headers> for api::Headers {
    fn to_engine(&self) -> Decoded<engine::Headers> {
        let headers = self.0.iter().cloned().map(|(key, value)| Header { key, value });
        Ok(engine::Headers { headers: headers.collect() })
    }

    fn from_engine(stored: engine::Headers) -> Encoded<Self> {
        Ok(stored.headers.into_iter().map(|it| (it.key, it.value)).collect())
    }
}

/// The error type of an incident, which is the only enum that the API has as a string.
impl Convert<i32> for String {
    fn to_engine(&self) -> Decoded<i32> {
        engine::error_type(self).map(i32::from).ok_or_else(|| {
            GatewayError::invalid(format!(
                "Expected the error type of an incident, such as JOB_NO_RETRIES or UNKNOWN, but found '{}'",
                excerpt(self)
            ))
        })
    }

    fn from_engine(stored: i32) -> Encoded<Self> {
        Ok(ErrorType::try_from(stored).unwrap_or_default().name().to_owned())
    }
}
