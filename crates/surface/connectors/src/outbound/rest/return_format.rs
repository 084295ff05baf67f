//! The inputs `documentReturnFormat` and `storeResponse`: what becomes of the body of a successful response.

use encoding_rs::Encoding;
use http::HeaderMap;
use serde::de::IgnoredAny;
use skep_feel::Value;

use crate::data::media;
use crate::outbound::connector::input::{Input, invalid};
use crate::outbound::http::packed;
use crate::secrets::Mask;

pub(super) const INPUT: &str = "documentReturnFormat";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReturnFormat {
    /// JSON if it is valid, and otherwise text.
    Detected,
    Document,
    /// Without an encoding, in the charset of the response.
    Text(Option<&'static Encoding>),
    Json,
}

impl ReturnFormat {
    pub(super) fn read(input: &Input) -> Result<Self, String> {
        let (choice, encoding) = (format!("{INPUT}.choice"), format!("{INPUT}.encoding"));
        Ok(match input.text(&choice)?.as_deref() {
            None if input.flag("storeResponse")? => Self::Document,
            None => Self::Detected,
            Some("DOCUMENT") => Self::Document,
            Some("JSON") => Self::Json,
            Some("TEXT") => {
                let known = |label: String| {
                    Encoding::for_label(label.as_bytes())
                        .ok_or_else(|| invalid(&encoding, "a charset, such as UTF-8"))
                };
                Self::Text(input.text(&encoding)?.map(known).transpose()?)
            }
            Some(_) => return Err(invalid(&choice, "DOCUMENT, TEXT or JSON")),
        })
    }

    /// The text that [`Self::body`] reads.
    pub(super) fn decode<'a>(self, headers: &HeaderMap, body: &'a [u8]) -> media::Decoded<'a> {
        match self {
            Self::Text(Some(encoding)) => media::decode(body, encoding.name()),
            _ => media::decode(body, media::charset(headers)),
        }
    }

    /// The member `body` of the result.
    pub(super) fn body(self, headers: &HeaderMap, body: &[u8]) -> Result<Value, String> {
        Ok(match self {
            _ if body.is_empty() => Value::Null,
            Self::Document => Value::Null,
            Self::Detected => detect(headers, body)?,
            Self::Text(_) => Value::from(&*self.decode(headers, body).text),
            Self::Json => packed::json(&media::text(headers, body), &Mask::default()).map_err(|cause| {
                format!("the call has succeeded, but its response is not JSON ({cause}); set '{INPUT}.choice' to TEXT")
            })?,
        })
    }
}

/// Valid JSON that cannot be parsed must not become text, because every member would read as null.
fn detect(headers: &HeaderMap, body: &[u8]) -> Result<Value, String> {
    let value = packed::parse(headers, body, &Mask::default());
    let is_json = |text: &str| {
        text.trim_start().starts_with(['[', '{'])
            && serde_json::from_str::<IgnoredAny>(text).is_ok()
    };
    if value.as_str().is_some() && is_json(&media::text(headers, body)) {
        return Err(format!(
            "the call has succeeded, but its JSON is nested too deeply or has a number beyond the range of a double; set \
             '{INPUT}.choice' to TEXT"
        ));
    }
    Ok(value)
}
