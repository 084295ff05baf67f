//! Splits a mail into headers, bodies and attachments.
//!
//! `mail-parser` decodes headers, charsets and quoted-printable. The parts are split here, under the limits of `limits.rs`.

use std::borrow::Cow;

use bytes::Bytes;
use data_encoding::BASE64_MIME_PERMISSIVE;
use mail_parser::decoders::charsets::charset_decoder;
use mail_parser::{Encoding, HeaderForm, MessageParser};

use crate::data::file::File;
use crate::limits::{MAIL_DEPTH_MAX, MAIL_HEAD_BYTES_MAX, MAIL_PARTS_MAX};

/// The name of the attachment that has the source of a damaged mail.
const ORIGINAL: &str = "original.eml";

/// The headers of a mail or of a part.
#[derive(Default)]
pub(super) struct Head {
    /// Names and values, unfolded and decoded.
    pub(super) fields: Vec<(String, String)>,
    pub(super) from: Option<String>,
    /// Epoch seconds.
    pub(super) sent: Option<i64>,
    /// In lower case, without parameters.
    media_type: Option<String>,
    charset: Option<String>,
    boundary: Option<String>,
    file_name: Option<String>,
    is_attachment: bool,
}

/// Text without a usable charset is UTF-8, or else most likely Latin-1.
fn guess(bytes: &[u8]) -> Cow<'_, str> {
    let latin = |_| encoding_rs::WINDOWS_1252.decode_without_bom_handling(bytes).0;
    str::from_utf8(bytes).map_or_else(latin, Cow::Borrowed)
}

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|it| *it == b'\n')
}

impl Head {
    pub(super) fn parse(bytes: &[u8]) -> Self {
        let text = format!("{}\r\n\r\n", guess(&bytes[..bytes.len().min(MAIL_HEAD_BYTES_MAX)]));
        let Some(message) = MessageParser::new().parse_headers(&text) else {
            return Self::default();
        };
        let fields = message.headers().iter().map(|header| {
            let text = header.parse_as(HeaderForm::Text);
            (
                header.name().as_str().to_owned(),
                text.value().as_text().unwrap_or_default().to_owned(),
            )
        });
        let (part, from) = (message.root_part(), message.from().and_then(|it| it.first()));
        let content_type = part.content_type();
        let parameter = |name| content_type?.attribute(name).map(str::to_owned);
        Self {
            fields: fields.collect(),
            from: from.and_then(|it| it.address()).map(str::to_owned),
            sent: message.date().filter(|it| it.is_valid()).map(|it| it.to_timestamp()),
            media_type: content_type
                .and_then(|it| Some(format!("{}/{}", it.ctype(), it.subtype()?).to_lowercase())),
            charset: parameter("charset").map(|it| it.to_lowercase()),
            boundary: parameter("boundary"),
            // A sender must not choose the directory in which a worker saves the file (RFC 2183, section 2.3).
            file_name: part.attachment_name().map(|it| it.replace(['/', '\\'], "_")),
            is_attachment: part.content_disposition().is_some_and(|it| it.is_attachment()),
        }
    }

    /// The value of the first header with this name.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.fields.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| &*it.1)
    }
}

/// The content of a mail.
#[derive(Default)]
pub(super) struct Content {
    pub(super) plain: Vec<String>,
    pub(super) html: Vec<String>,
    pub(super) files: Vec<File>,
    parts: usize,
    /// Something could not be decoded, or is beyond a limit.
    is_damaged: bool,
}

/// Accepts any bytes. If it cannot represent all of them, the last file is the source itself.
pub(super) fn parse(source: Bytes) -> (Head, Content) {
    let mut content = Content::default();
    let head = content.add(&source, 0);
    if content.is_damaged {
        content.files.push(File::new(ORIGINAL, "message/rfc822", source));
    }
    (head, content)
}

impl Content {
    /// Adds a part, and returns its headers.
    fn add(&mut self, source: &[u8], depth: usize) -> Head {
        let is_header = |line: &&[u8]| !matches!(*line, b"\r\n" | b"\n");
        let (head, rest) =
            source.split_at(lines(source).take_while(is_header).map(<[u8]>::len).sum());
        let body = &rest[lines(rest).next().map_or(0, <[u8]>::len)..];
        self.is_damaged |= head.len() > MAIL_HEAD_BYTES_MAX
            || lines(head).any(|it| !it.contains(&b':') && !matches!(it, [b' ' | b'\t', ..]));
        let head = Head::parse(head);
        let media_type = head.media_type.as_deref().unwrap_or("text/plain");
        let is_body = !head.is_attachment && head.file_name.is_none();
        self.parts += 1;
        if media_type.starts_with("multipart/") {
            self.add_parts(body, head.boundary.as_deref().unwrap_or_default(), depth + 1);
            return head;
        }
        let bytes = self.decode(body, head.get("Content-Transfer-Encoding").unwrap_or_default());
        if is_body && matches!(media_type, "text/plain" | "text/html") {
            let text = self.text(&bytes, head.charset.as_deref().unwrap_or_default());
            if media_type == "text/html" { &mut self.html } else { &mut self.plain }.push(text);
        } else {
            self.files.push(file(&head, media_type, bytes.into_owned()));
        }
        head
    }

    fn add_parts(&mut self, body: &[u8], boundary: &str, depth: usize) {
        let (mut start, mut at) = (None, 0);
        for line in lines(body) {
            let end = at;
            at += line.len();
            let rest = line.strip_prefix(b"--").and_then(|it| it.strip_prefix(boundary.as_bytes()));
            let Some(rest @ (b"" | b"--")) = rest.map(<[u8]>::trim_ascii_end) else { continue };
            if let Some(start) = start.replace(at) {
                // The line break before a delimiter belongs to it.
                let part = &body[start..end];
                let part = part.strip_suffix(b"\r\n").or(part.strip_suffix(b"\n")).unwrap_or(part);
                self.add_within_limits(part, depth);
                if !rest.is_empty() {
                    return;
                }
            }
        }
        // The last delimiter is missing.
        self.is_damaged = true;
        if let Some(start) = start {
            self.add_within_limits(&body[start..], depth);
        }
    }

    fn add_within_limits(&mut self, part: &[u8], depth: usize) {
        if self.parts < MAIL_PARTS_MAX && depth <= MAIL_DEPTH_MAX {
            self.add(part, depth);
        } else {
            self.is_damaged = true;
        }
    }

    /// Undoes the transfer encoding; the bytes stay as they are if that fails.
    fn decode<'a>(&mut self, body: &'a [u8], encoding: &str) -> Cow<'a, [u8]> {
        let decoded = match encoding.to_lowercase().as_str() {
            "" | "7bit" | "8bit" | "binary" => return body.into(),
            "quoted-printable" => {
                // An `=` that starts no escape stays (RFC 2045, section 6.7).
                let (bytes, is_malformed) = Encoding::QuotedPrintable.decode_checked(body);
                self.is_damaged |= is_malformed;
                return bytes;
            }
            "base64" => {
                let mut symbols: Vec<u8> =
                    body.iter().copied().filter(|it| !it.is_ascii_whitespace()).collect();
                symbols.resize(symbols.len().next_multiple_of(4), b'=');
                BASE64_MIME_PERMISSIVE.decode(&symbols).ok()
            }
            _ => None,
        };
        self.is_damaged |= decoded.is_none();
        decoded.map_or(body.into(), Cow::Owned)
    }

    fn text(&mut self, bytes: &[u8], charset: &str) -> String {
        // Many senders call UTF-8 ASCII.
        let decoder = charset_decoder(charset.as_bytes()).filter(|_| !charset.ends_with("ascii"));
        let text = match decoder {
            Some(decode) => decode(bytes),
            None if matches!(charset, "utf-8" | "utf8") => String::from_utf8_lossy(bytes).into(),
            None => {
                self.is_damaged |= str::from_utf8(bytes).is_err();
                guess(bytes).into()
            }
        };
        self.is_damaged |= text.contains(char::REPLACEMENT_CHARACTER);
        text
    }
}

/// The document store limits metadata, and a sender's choice must not keep a mail out of it.
fn file(head: &Head, media_type: &str, content: Vec<u8>) -> File {
    let is_usable = |it: &&str| it.len() <= 255 && !it.contains(char::is_control);
    let default = if media_type == "message/rfc822" { "attachment.eml" } else { "attachment" };
    let name = head.file_name.as_deref().filter(is_usable).unwrap_or(default);
    let media_type = match &head.charset {
        Some(charset) => format!("{media_type}; charset={charset}"),
        None => media_type.to_owned(),
    };
    let media_type = Some(media_type.as_str()).filter(|it| is_usable(it) && it.is_ascii());
    File::new(name, media_type.unwrap_or_default(), content.into())
}

#[cfg(test)]
mod tests;
