//! Reads a response, and treats a `null` field as absent.
//!
//! Camunda sends `null` in some fields that Skep always sets. Serde's `default` covers only absent fields, and has no
//! option for `null`.

use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, IntoDeserializer, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};
use serde_json::{Error, Value};

/// The typed form of a response or of a part of it. The caller keeps `json`, which has the unknown fields too.
///
/// # Errors
/// When a known field has another JSON type.
pub fn read<T: DeserializeOwned>(json: &Value) -> Result<T, Error> {
    T::deserialize(Lenient(json))
}

struct Lenient<'a>(&'a Value);

impl<'de> IntoDeserializer<'de, Error> for Lenient<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

fn members<'de, V: Visitor<'de>>(
    members: impl Iterator<Item = (&'de String, &'de Value)>,
    visitor: V,
) -> Result<V::Value, Error> {
    let members = members.map(|(name, value)| (name.as_str(), Lenient(value)));
    MapDeserializer::new(members).deserialize_any(visitor)
}

impl<'de> Deserializer<'de> for Lenient<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Array(items) => {
                SeqDeserializer::new(items.iter().map(Lenient)).deserialize_any(visitor)
            }
            Value::Object(object) => members(object.iter(), visitor),
            scalar => scalar.deserialize_any(visitor),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::Object(object) => members(object.iter().filter(|it| !it.1.is_null()), visitor),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct seq tuple
        tuple_struct map enum identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::Key;
    use crate::jobs::ActivatedJobs;

    #[test]
    fn a_response_of_another_server_is_read() {
        let json = json!({"more": 1, "jobs": [{
            "jobKey": 7, "processInstanceKey": "5", "kind": "OF_A_LATER_RELEASE", "worker": null, "more": {"a": []},
            "customHeaders": {"z": "1", "a": "2"}, "variables": {"cleared": null}, "userTask": {"action": null},
        }]});
        let job = read::<ActivatedJobs>(&json).unwrap().jobs.remove(0);
        assert_eq!([job.job_key, job.process_instance_key], [Key(7), Key(5)]);
        assert_eq!((&*job.kind, &*job.worker), ("OF_A_LATER_RELEASE", ""));
        assert_eq!((job.element_instance_key, job.business_id), (Key(-1), None));
        assert_eq!(json!(job.custom_headers).to_string(), r#"{"z":"1","a":"2"}"#);
        assert_eq!(Value::Object(job.variables), json!({"cleared": null}));
        assert!(job.user_task.is_some());
    }

    #[test]
    fn a_field_of_another_type_is_an_error() {
        let error = read::<ActivatedJobs>(&json!({"jobs": [{"retries": "many"}]})).unwrap_err();
        assert_eq!(error.to_string(), "invalid type: string \"many\", expected i64");
    }
}
