//! A response body as MessagePack, which FEEL reads lazily. A tree of JSON values takes many times the size of its text.

use http::HeaderMap;
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use skep_feel::{Value, msgpack};

use crate::data::media;
use crate::secrets::Mask;

/// Like [`media::parse`], with the secrets of `mask` removed; invalid JSON is text.
pub(crate) fn parse(headers: &HeaderMap, body: &[u8], mask: &Mask) -> Value {
    let text = media::text(headers, body);
    let is_json = media::is_json(headers) || text.trim_start().starts_with(['[', '{']);
    let packed = is_json.then(|| json(&text, mask).ok()).flatten();
    packed.unwrap_or_else(|| {
        if mask.is_empty() { Value::from(&*text) } else { mask.text(&text).as_str().into() }
    })
}

/// The error names a position, and never quotes the text.
pub(crate) fn json(text: &str, mask: &Mask) -> Result<Value, String> {
    let bytes = pack(&media::well_formed(text), mask).map_err(|it| it.to_string())?;
    Value::from_msgpack_shared(bytes.into()).map_err(|it| it.to_string())
}

fn pack(json: &str, mask: &Mask) -> serde_json::Result<Vec<u8>> {
    // `0.5,` takes 9 bytes. Growing would copy the buffer, whereas unused pages cost nothing.
    let mut bytes = Vec::with_capacity(json.len() * 9 / 4);
    let mut parser = serde_json::Deserializer::from_str(json);
    Packer(&mut bytes, mask).deserialize(&mut parser)?;
    parser.end()?;
    Ok(bytes)
}

/// Appends one value.
struct Packer<'a>(&'a mut Vec<u8>, &'a Mask);

impl Packer<'_> {
    fn number<T: Copy + Into<serde_json::Value>>(self, value: T, write: fn(T, &mut Vec<u8>)) {
        match (!self.1.is_empty()).then(|| self.1.value(value.into())) {
            Some(serde_json::Value::String(masked)) => msgpack::write_text(&masked, self.0),
            _ => write(value, self.0),
        }
    }

    /// Of the entries with one key, keeps the last value at the first position. `starts` has the offset of each key and
    /// of each value. Returns how many are left.
    fn deduplicate(&mut self, starts: &[[u32; 2]]) -> usize {
        let bytes = self.0.as_slice();
        let key = |index: u32| {
            let [key, value] = starts[index as usize];
            &bytes[key as usize..value as usize]
        };
        let mut order: Vec<u32> = (0..starts.len() as u32).collect();
        order.sort_unstable_by_key(|it| (key(*it), *it));
        let groups = || order.chunk_by(|a, b| key(*a) == key(*b));
        if groups().count() == starts.len() {
            return starts.len();
        }
        let mut kept: Vec<(u32, u32)> = groups().map(|it| (it[0], it[it.len() - 1])).collect();
        kept.sort_unstable();
        let mut entries = Vec::new();
        for (_, last) in &kept {
            let end = starts.get(*last as usize + 1).map_or(bytes.len(), |it| it[0] as usize);
            entries.extend_from_slice(&bytes[starts[*last as usize][0] as usize..end]);
        }
        self.0.truncate(starts[0][0] as usize);
        self.0.extend(entries);
        kept.len()
    }
}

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
        self.number(value, msgpack::write_integer);
        Ok(())
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.number(value, msgpack::write_unsigned);
        Ok(())
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.number(value, msgpack::write_float);
        Ok(())
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        if self.1.is_empty() {
            msgpack::write_text(value, self.0);
        } else {
            msgpack::write_text(&self.1.text(value), self.0);
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let (head, mut count) = (self.0.len(), 0);
        self.0.push(0);
        while items.next_element_seed(Packer(self.0, self.1))?.is_some() {
            count += 1;
        }
        msgpack::fill_array(head, count, self.0);
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<(), A::Error> {
        let (head, mut starts) = (self.0.len(), Vec::new());
        self.0.push(0);
        let mut start = self.0.len();
        while entries.next_key_seed(Packer(self.0, self.1))?.is_some() {
            // A body is limited to far less than 4 GB.
            starts.push([start as u32, self.0.len() as u32]);
            entries.next_value_seed(Packer(self.0, self.1))?;
            start = self.0.len();
        }
        let count = self.deduplicate(&starts);
        msgpack::fill_map(head, count, self.0);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data::feel::from_json;

    #[test]
    fn a_packed_body_equals_its_masked_tree() {
        let item =
            r#"{"a":[null,true,-1,0.1,9007199254740993],"ü":{},"c":"d","12345678":[12345678]}"#;
        let long = format!("[{}]", [item; 20].join(","));
        assert!(pack(&long, &Mask::default()).unwrap().len() < long.len());
        let duplicates = r#"{"a":1,"b":{"c":1,"c":[2]},"a":{"d":3},"e":4,"a":5}"#;
        let mut mask = Mask::default();
        mask.add("12345678");
        for mask in [Mask::default(), mask] {
            for media_type in ["text/plain", "application/json"] {
                let headers =
                    media::headers(&serde_json::json!({"content-type": media_type})).unwrap();
                for body in [long.as_str(), duplicates, "[1] x", "{", "text 12345678", "1", "\"a\""]
                {
                    let tree = media::parse(&headers, body.as_bytes()).unwrap_or_else(Into::into);
                    let packed = parse(&headers, body.as_bytes(), &mask);
                    assert_eq!(
                        packed.to_msgpack(),
                        from_json(&mask.value(tree)).to_msgpack(),
                        "{body}"
                    );
                }
            }
        }
    }
}
