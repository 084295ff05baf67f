//! Message bodies as values.

use std::borrow::Cow;
use std::sync::LazyLock;

use http::{HeaderMap, HeaderName, header};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode, utf8_percent_encode};
use regex::Regex;
use serde_json::Value;

pub(crate) const FORM: &str = "application/x-www-form-urlencoded";
pub(crate) const MULTIPART: &str = "multipart/form-data";

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

pub(crate) fn content_type(headers: &HeaderMap) -> &str {
    headers.get(header::CONTENT_TYPE).and_then(|it| it.to_str().ok()).unwrap_or_default()
}

/// The media type without its parameters, in lower case.
pub(crate) fn essence(headers: &HeaderMap) -> String {
    content_type(headers).split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

pub(crate) fn is_json(headers: &HeaderMap) -> bool {
    let essence = essence(headers);
    essence.ends_with("/json") || essence.ends_with("+json")
}

/// Bytes as text.
pub(crate) struct Decoded<'a> {
    pub(crate) text: Cow<'a, str>,
    /// It has U+FFFD in place of bytes that could not be decoded.
    pub(crate) is_lossy: bool,
}

impl<'a> Decoded<'a> {
    /// The text, if nothing was replaced.
    pub(crate) fn exact(self) -> Option<Cow<'a, str>> {
        (!self.is_lossy).then_some(self.text)
    }
}

/// Decodes text by its byte order mark, else by this charset, else by its XML declaration, else as UTF-8.
pub(crate) fn decode<'a>(bytes: &'a [u8], charset: &str) -> Decoded<'a> {
    let label = charset.trim().trim_matches('"');
    let is_xml = [&b"<?xml"[..], b"<\0?\0", b"\0<\0?"].iter().any(|it| bytes.starts_with(it));
    if label.is_empty()
        && is_xml
        && let Ok(text) = skep_text::xml(bytes)
    {
        return Decoded { text, is_lossy: false };
    }
    let zeros = |offset| bytes.iter().skip(offset).step_by(2).filter(|it| **it == 0).count();
    let encoding = match encoding_rs::Encoding::for_label(label.as_bytes()) {
        // Without a mark, RFC 2781 has big-endian and Windows little-endian. ASCII has its zero in the high byte.
        Some(_) if label.eq_ignore_ascii_case("utf-16") && zeros(0) > zeros(1) => {
            encoding_rs::UTF_16BE
        }
        Some(encoding) => encoding,
        // UTF-32, for example, can be valid UTF-8.
        None if !label.is_empty() && bytes.contains(&0) => {
            return Decoded {
                text: char::REPLACEMENT_CHARACTER.to_string().into(),
                is_lossy: true,
            };
        }
        None => encoding_rs::UTF_8,
    };
    let (text, _, is_lossy) = encoding.decode(bytes);
    Decoded { text, is_lossy }
}

/// The values of a header. One that is not UTF-8 is read as ISO 8859-1, the historical charset of HTTP.
pub(crate) fn header_values<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Vec<Cow<'a, str>> {
    let text = |bytes: &'a [u8]| {
        str::from_utf8(bytes).map_or_else(|_| encoding_rs::mem::decode_latin1(bytes), Cow::from)
    };
    headers.get_all(name).iter().map(|it| text(it.as_bytes())).collect()
}

/// The charset parameter; empty without one.
pub(crate) fn charset(headers: &HeaderMap) -> &str {
    let mut parameters = content_type(headers).split(';').filter_map(|it| it.split_once('='));
    let found = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"));
    found.unwrap_or_default().1.trim().trim_matches('"')
}

pub(crate) fn text<'a>(headers: &HeaderMap, body: &'a [u8]) -> Cow<'a, str> {
    decode(body, charset(headers)).text
}

/// Decodes a field of a form in the charset that `Content-Type` names, by default UTF-8; `None` if that is unknown, or the
/// field is not valid in it.
pub(crate) fn field_text(headers: &HeaderMap, bytes: &[u8]) -> Option<String> {
    let encoding = match charset(headers) {
        "" => encoding_rs::UTF_8,
        label => encoding_rs::Encoding::for_label(label.as_bytes())?,
    };
    encoding
        .output_encoding()
        .decode_without_bom_handling_and_without_replacement(bytes)
        .map(Cow::into_owned)
}

/// The names and values of a form; `None` if one is not valid in its charset.
pub(crate) fn decode_form(headers: &HeaderMap, body: &[u8]) -> Option<Vec<(String, String)>> {
    let text = |escaped: &[u8]| {
        let spaced: Vec<u8> =
            escaped.iter().map(|it| if *it == b'+' { b' ' } else { *it }).collect();
        field_text(headers, &Cow::from(percent_encoding::percent_decode(&spaced)))
    };
    let pair = |field: &[u8]| {
        let mut parts = field.splitn(2, |it| *it == b'=');
        Some((text(parts.next()?)?, text(parts.next().unwrap_or_default())?))
    };
    body.split(|it| *it == b'&').filter(|it| !it.is_empty()).map(pair).collect()
}

/// Encodes a body in the charset that `Content-Type` names, else in that of its XML declaration, else as UTF-8.
pub(crate) fn encode(headers: &HeaderMap, text: &str) -> Result<Vec<u8>, String> {
    static DECLARATION: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"^<\?xml\s[^>]*?\sencoding\s*=\s*["']([\w.-]+)["']"#).expect("a valid pattern")
    });
    match (charset(headers), DECLARATION.captures(text)) {
        ("", Some(declaration)) => encode_as(&declaration[1], text),
        (label, _) => encode_as(label, text),
    }
}

fn encode_as(label: &str, text: &str) -> Result<Vec<u8>, String> {
    let label = label.to_ascii_lowercase();
    let units = text.encode_utf16();
    // `encoding_rs` follows browsers: it writes no UTF-16, and takes ASCII and Latin-1 for windows-1252.
    let bytes: Option<Vec<u8>> =
        match (label.as_str(), encoding_rs::Encoding::for_label(label.as_bytes())) {
            ("", _) => Some(text.into()),
            ("utf-16", _) => {
                Some(std::iter::once(0xfeff).chain(units).flat_map(u16::to_be_bytes).collect())
            }
            ("utf-16be", _) => Some(units.flat_map(u16::to_be_bytes).collect()),
            ("utf-16le", _) => Some(units.flat_map(u16::to_le_bytes).collect()),
            // Unlike most unknown charsets, these do not contain ASCII.
            ("utf-32" | "utf-32be" | "utf-32le", _) => None,
            ("us-ascii" | "ascii", _) | (_, None) => text.is_ascii().then(|| text.into()),
            (_, Some(encoding))
                if encoding == encoding_rs::WINDOWS_1252 && !label.contains("1252") =>
            {
                text.chars().map(|it| u8::try_from(it).ok()).collect()
            }
            (_, Some(encoding)) => {
                let (bytes, used, is_lossy) = encoding.encode(text);
                // It also takes ISO-8859-9 and -11 for Windows code pages, which have more characters.
                let is_extension = label.starts_with("iso-8859")
                    && encoding.name().starts_with("windows")
                    && bytes.iter().any(|it| (0x80..0xa0).contains(it));
                (used == encoding && !is_lossy && !is_extension).then(|| bytes.into_owned())
            }
        };
    bytes.ok_or_else(|| {
        format!("the body cannot be encoded as '{label}'; set charset=UTF-8 in Content-Type")
    })
}

/// Like [`form`], in the charset that `Content-Type` names.
pub(crate) fn encode_form(headers: &HeaderMap, object: &Value) -> Result<String, String> {
    let escaped = |text: &str| {
        encode_as(charset(headers), text).map(|it| percent_encode(&it, RESERVED).to_string())
    };
    let mut fields = Vec::new();
    for (name, value) in pairs(object) {
        fields.push(format!("{}={}", escaped(name)?, escaped(&plain(value))?));
    }
    Ok(fields.join("&"))
}

/// An upper bound of the JSON values or form fields in a body, without building them.
pub(crate) fn count_values(headers: &HeaderMap, body: &[u8]) -> usize {
    static STRING: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#""(?:[^"\\]|\\.)*""#).expect("a valid pattern"));
    let text = text(headers, body);
    let json = if text.trim_start().starts_with(['[', '{']) { &*text } else { "" };
    let values: usize = STRING.split(json).map(|it| it.matches([',', '[', '{']).count()).sum();
    values.max(if essence(headers) == FORM { body.split(|it| *it == b'&').count() } else { 0 })
}

/// Replaces each unpaired surrogate with U+FFFD. JSON allows them (RFC 8259, 8.2), but UTF-8 cannot hold them.
pub(crate) fn well_formed(json: &str) -> Cow<'_, str> {
    static ESCAPE: LazyLock<Regex> = LazyLock::new(|| {
        let pair = r"\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}";
        let single = r"\\u[dD][89a-fA-F][0-9a-fA-F]{2}";
        Regex::new(&[r"\\\\", pair, single].join("|")).expect("a valid pattern")
    });
    const REPLACEMENT: &str = r"\ufffd";
    let mut result = Cow::Borrowed(json);
    for unpaired in ESCAPE.find_iter(json).filter(|it| it.len() == REPLACEMENT.len()) {
        result.to_mut().replace_range(unpaired.range(), REPLACEMENT);
    }
    result
}

/// JSON if the body is declared as such or is an object or array, and text otherwise.
///
/// # Errors
/// The text, if it is declared as JSON and is not.
pub(crate) fn parse(headers: &HeaderMap, body: &[u8]) -> Result<Value, String> {
    let (text, is_declared) = (text(headers, body), is_json(headers));
    let parsed = serde_json::from_str::<Value>(&well_formed(&text));
    match parsed {
        Ok(json) if is_declared || json.is_object() || json.is_array() => Ok(json),
        Err(_) if is_declared => Err(text.into_owned()),
        _ => Ok(text.into()),
    }
}

/// A value in a header, a query or a form: a string as it is, anything else as JSON.
pub(crate) fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The items of a list, or else the value itself.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// The entries of an object without nulls. A list repeats its name.
pub(crate) fn pairs(object: &Value) -> Vec<(&str, &Value)> {
    let entries = object.as_object().into_iter().flatten();
    let all =
        entries.flat_map(|(name, value)| items(value).iter().map(move |it| (name.as_str(), it)));
    all.filter(|(_, value)| !value.is_null()).collect()
}

/// An object as a query, or as `application/x-www-form-urlencoded`.
pub(crate) fn form(object: &Value) -> String {
    let pair =
        |(name, value)| format!("{}={}", percent_encoded(name), percent_encoded(&plain(value)));
    pairs(object).into_iter().map(pair).collect::<Vec<_>>().join("&")
}

/// Percent-encodes all but unreserved characters.
pub(crate) fn percent_encoded(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// An object as headers, without those that the HTTP library has to set.
pub(crate) fn headers(object: &Value) -> Result<HeaderMap, String> {
    const FRAMING: [&str; 7] =
        ["connection", "content-length", "expect", "host", "te", "transfer-encoding", "upgrade"];
    let mut headers = HeaderMap::new();
    for (name, value) in pairs(object) {
        let invalid =
            || format!("the header '{name}' has an invalid name or a line break; correct it");
        let key = HeaderName::try_from(name).map_err(|_| invalid())?;
        if !FRAMING.contains(&key.as_str()) {
            let value = plain(value).try_into().map_err(|_| invalid())?;
            headers.try_append(key, value).map_err(|_| "there are too many headers")?;
        }
    }
    Ok(headers)
}

/// The outermost objects with this key, at any depth.
pub(crate) fn objects_with<'a>(key: &str, value: &'a mut Value) -> Vec<&'a mut Value> {
    let (mut found, mut open) = (Vec::new(), vec![value]);
    while let Some(value) = open.pop() {
        match value {
            _ if value.get(key).is_some() => found.push(value),
            Value::Array(items) => open.extend(items),
            Value::Object(entries) => open.extend(entries.values_mut()),
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_has_the_declared_charset_or_is_rejected() {
        let of = |charset: &str| {
            let media_type = format!("text/plain; charset={charset}");
            headers(&serde_json::json!({"content-type": media_type})).unwrap()
        };
        assert_eq!(encode(&of("ISO-8859-1"), "ü").unwrap(), [0xfc]);
        assert_eq!(encode(&of("windows-1252"), "€").unwrap(), [0x80]);
        assert_eq!(encode(&of("UTF-16"), "ü").unwrap(), [0xfe, 0xff, 0, 0xfc]);
        assert_eq!(encode_form(&of("latin1"), &serde_json::json!({"a": "ü"})).unwrap(), "a=%FC");
        for charset in ["ISO-8859-1", "ISO-8859-2", "ISO-8859-9", "UTF-32", "US-ASCII", "unknown"] {
            assert!(encode(&of(charset), "€").is_err(), "{charset}");
        }
    }

    #[test]
    fn xml_is_sent_as_it_declares_unless_a_charset_is_given() {
        let sent = |media_type: &str, declared: &str, content: &str| {
            let headers = headers(&serde_json::json!({"content-type": media_type})).unwrap();
            encode(&headers, &format!("<?xml version='1.0' encoding='{declared}'?><a>{content}"))
        };
        assert!(sent("text/xml", "ISO-8859-1", "ö").unwrap().ends_with(b">\xf6"));
        assert!(sent("text/xml", "utf-16", "ö").unwrap().starts_with(b"\xfe\xff\0<"));
        assert!(
            sent("text/xml; charset=UTF-8", "ISO-8859-1", "ö").unwrap().ends_with(b">\xc3\xb6")
        );
        assert!(sent("text/xml", "ISO-8859-1", "€").unwrap_err().contains("'iso-8859-1'"));
    }

    #[test]
    fn text_is_decoded_exactly_or_marked_as_lossy() {
        for (bytes, charset, expected) in [
            (&b"\xfc"[..], "ISO-8859-1", Some("ü")),
            (b"\xfc", "", None),
            (b"\xef\xbf\xbd", "", Some("\u{fffd}")),
            (b"\xc3\xbc", "utf8mb4", Some("ü")),
            (b"\0a\0b", "UTF-16", Some("ab")),
            (b"a\0b\0", "UTF-16", Some("ab")),
            (b"\xff\xfea\0", "", Some("a")),
            (b"a\0\0\0", "utf-32le", None),
            (b"\xc1\xc2", "IBM037", None),
            (b"abc", "iso-2022-kr", None),
        ] {
            assert_eq!(decode(bytes, charset).exact().as_deref(), expected, "{bytes:?} {charset}");
        }
    }

    #[test]
    fn xml_declares_its_encoding_unless_a_charset_is_given() {
        for (declared, content, charset, expected) in [
            ("ISO-8859-1", &b"\xf6"[..], "", Some('ö')),
            ("windows-1251", b"\xf6", "", Some('ц')),
            ("windows-1251", b"\xf6", "latin1", Some('ö')),
            // Libraries declare these for text that is then sent as UTF-8.
            ("utf-16", b"\xc3\xb6", "", Some('ö')),
            ("ISO-8859-1", b"\xc3\xb6", "", Some('ö')),
            ("UTF-8", b"\xf6", "", None),
            ("unknown", b"\xf6", "", None),
        ] {
            let head = format!("<?xml version='1.0' encoding='{declared}'?><a>");
            let bytes = [head.as_bytes(), content].concat();
            let text = decode(&bytes, charset).exact().map(Cow::into_owned);
            assert_eq!(text, expected.map(|it| format!("{head}{it}")), "{declared} {charset}");
        }
    }

    #[test]
    fn only_an_unpaired_surrogate_is_replaced() {
        let parsed = parse(&HeaderMap::new(), br#"["\ud83d\ud83d\ude00\uDE00", "\\ud83d"]"#);
        assert_eq!(parsed.unwrap(), serde_json::json!(["\u{fffd}😀\u{fffd}", r"\ud83d"]));
    }

    #[test]
    fn text_does_not_count_as_values() {
        let count = |body: &str| count_values(&HeaderMap::new(), body.as_bytes());
        assert_eq!([r#"[1, "a,\",[", {"b": 2}]"#, "a,b,c"].map(count), [4, 0]);
    }
}
