//! Types that all resources use.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{DeserializeOwned, Error as _, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

/// A string that the gateway borrows and a client owns.
pub type Text<'a> = Cow<'a, str>;

/// A JSON object, such as variables.
pub type Object = serde_json::Map<String, Value>;

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Reads `null` as the default.
pub(crate) fn or_default<'de, D: Deserializer<'de>, T: Default + Deserialize<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    Option::<T>::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// A 64-bit key. It is written as a decimal string; Camunda before 8.8 and its clients send a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key(pub i64);

impl Key {
    /// Longest key, in characters.
    const CHARS_MAX: usize = 25;
}

/// -1, which means no key.
impl Default for Key {
    fn default() -> Self {
        Self(-1)
    }
}

/// A key of the engine, where 0 means no key.
impl From<u64> for Key {
    fn from(key: u64) -> Self {
        if key == 0 { Self::default() } else { Self(key.cast_signed()) }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Key {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // `parse` would accept a leading plus sign.
        let is_key = !text.starts_with('+') && text.len() <= Self::CHARS_MAX;
        let key = text.parse().ok().filter(|_| is_key);
        key.map(Self).ok_or_else(|| format!("'{text}' is not a 64-bit key"))
    }
}

impl Serialize for Key {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(itoa::Buffer::new().format(self.0))
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct KeyVisitor;

        impl Visitor<'_> for KeyVisitor {
            type Value = Key;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a 64-bit decimal key")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Key, E> {
                text.parse().map_err(E::custom)
            }

            fn visit_i64<E: serde::de::Error>(self, key: i64) -> Result<Key, E> {
                Ok(Key(key))
            }

            fn visit_u64<E: serde::de::Error>(self, key: u64) -> Result<Key, E> {
                i64::try_from(key).map(Key).map_err(|_| E::custom("the key is too large"))
            }
        }

        deserializer.deserialize_any(KeyVisitor)
    }
}

impl JsonSchema for Key {
    fn schema_name() -> Cow<'static, str> {
        "Key".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "pattern": "^-?[0-9]+$"})
    }
}

/// An RFC 3339 timestamp.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", extend("format" = "date-time"))]
pub struct Time(pub String);

/// Bytes that are not JSON: a download, or a part of a multipart form.
#[derive(JsonSchema)]
#[schemars(inline, description = "", extend("format" = "binary"))]
pub struct File(pub String);

/// An operation reference: at least 1, or 0 if there is none.
#[derive(Clone, Copy, Debug, Default)]
pub struct OperationReference(pub u64);

impl<'de> Deserialize<'de> for OperationReference {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Option::<i64>::deserialize(deserializer)? {
            None => Ok(Self(0)),
            Some(number) => match u64::try_from(number) {
                Ok(number) if number > 0 => Ok(Self(number)),
                _ => Err(D::Error::custom(format!(
                    "operationReference must be at least 1, but it is {number}"
                ))),
            },
        }
    }
}

impl JsonSchema for OperationReference {
    fn schema_name() -> Cow<'static, str> {
        "OperationReference".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let description = "A number of the client's choice, which is stored with the command.";
        json_schema!({"description": description, "type": "integer", "format": "int64", "minimum": 1})
    }
}

/// A JSON object whose members keep their order.
#[derive(Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[schemars(inline, description = "")]
pub struct OrderedMap<K, V>(#[schemars(with = "BTreeMap<String, V>")] pub Vec<(K, V)>);

impl<K, V> FromIterator<(K, V)> for OrderedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(members: I) -> Self {
        Self(members.into_iter().collect())
    }
}

impl<K: Serialize, V: Serialize> Serialize for OrderedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de, K: From<String>, V: DeserializeOwned> Deserialize<'de> for OrderedMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let members = Object::deserialize(deserializer)?.into_iter();
        members
            .map(|(name, value)| Ok((name.into(), crate::read(&value).map_err(D::Error::custom)?)))
            .collect()
    }
}

requests! {
    #[derive(Default)]
    pub struct OnlyReference {
        #[serde(default)]
        pub operation_reference: OperationReference,
    }
}

responses! {
    /// A problem detail (RFC 9457): the body of every error.
    pub struct Problem {
        pub r#type: String,
        pub title: String,
        pub status: i64,
        pub detail: String,
        pub instance: String,
        /// If false, a retry cannot apply the request twice.
        #[schemars(required)]
        pub may_have_been_applied: Option<bool>,
    }

    #[schemars(inline)]
    pub struct Items<T> {
        pub items: Vec<T>,
    }
}
