//! A response body as MessagePack, which FEEL reads lazily. A tree of JSON values takes many times the size of its text.

use http::HeaderMap;
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use skep_feel::{Value, msgpack};

use crate::feel::from_json;
use crate::media;

/// Like [`media::parse`]; invalid JSON is text.
pub(crate) fn parse(headers: &HeaderMap, body: &[u8]) -> Value {
    let text = media::text(headers, body);
    if text.trim_start().starts_with(['[', '{']) {
        match pack(&media::well_formed(&text)) {
            Ok(bytes) => {
                if let Ok(value) = Value::from_msgpack_shared(bytes.into()) {
                    return value;
                }
            }
            // The tree resolves a duplicate key.
            Err(error) if error.is_data() => {}
            Err(_) => return text.as_str().into(),
        }
    }
    drop(text);
    from_json(&media::parse(headers, body).unwrap_or_else(serde_json::Value::String))
}

fn pack(json: &str) -> serde_json::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(json.len());
    let mut parser = serde_json::Deserializer::from_str(json);
    Packer(&mut bytes).deserialize(&mut parser)?;
    parser.end()?;
    Ok(bytes)
}

/// Appends one value.
struct Packer<'a>(&'a mut Vec<u8>);

impl<'de> DeserializeSeed<'de> for Packer<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<(), D::Error> {
        parser.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Packer<'_> {
    type Value = ();

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        msgpack::write_null(self.0);
        Ok(())
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        msgpack::write_boolean(value, self.0);
        Ok(())
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        msgpack::write_integer(value, self.0);
        Ok(())
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        msgpack::write_unsigned(value, self.0);
        Ok(())
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        msgpack::write_float(value, self.0);
        Ok(())
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        msgpack::write_text(value, self.0);
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let (head, mut count) = (self.0.len(), 0);
        self.0.push(0);
        while items.next_element_seed(Packer(self.0))?.is_some() {
            count += 1;
        }
        msgpack::fill_array(head, count, self.0);
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        let (head, mut ranges) = (self.0.len(), Vec::new());
        self.0.push(0);
        let mut start = self.0.len();
        while entries.next_key_seed(Packer(self.0))?.is_some() {
            ranges.push(start..self.0.len());
            entries.next_value_seed(Packer(self.0))?;
            start = self.0.len();
        }
        let (count, bytes) = (ranges.len(), self.0.as_slice());
        let mut keys: Vec<&[u8]> = ranges.into_iter().map(|it| &bytes[it]).collect();
        keys.sort_unstable();
        keys.dedup();
        if keys.len() < count {
            return Err(Error::custom("a duplicate key"));
        }
        msgpack::fill_map(head, count, self.0);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packed_body_equals_its_tree() {
        let item = r#"{"a":[null,true,-1,0.1,9007199254740993],"ü":{},"c":"d"}"#;
        let long = format!("[{}]", [item; 20].join(","));
        assert!(pack(&long).unwrap().len() < long.len());
        for body in [long.as_str(), r#"{"a":1,"a":2}"#, "[1] x", "{", "text"] {
            let (headers, bytes) = (HeaderMap::new(), body.as_bytes());
            let tree = from_json(&media::parse(&headers, bytes).unwrap());
            assert_eq!(parse(&headers, bytes), tree, "{body}");
        }
    }
}
