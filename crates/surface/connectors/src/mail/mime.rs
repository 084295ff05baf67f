//! Splits a mail into headers, bodies and attachments.
//!
//! `mail-parser` splits the parts and decodes them. This module adds a fallback to Latin-1, where it would lose characters,
//! and keeps the source of a damaged mail.

use std::borrow::Cow;

use bytes::Bytes;
use mail_parser::decoders::charsets::charset_decoder;
use mail_parser::{HeaderForm, MessageParser, MessagePart, PartFlags};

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
    file_name: Option<String>,
    is_attachment: bool,
}

/// Text without a usable charset is UTF-8, or else most likely Latin-1.
fn guess(bytes: &[u8]) -> Cow<'_, str> {
    let latin = |_| encoding_rs::WINDOWS_1252.decode_without_bom_handling(bytes).0;
    str::from_utf8(bytes).map_or_else(latin, Cow::Borrowed)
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
    /// Something could not be decoded, or is beyond a limit.
    is_damaged: bool,
}

/// Accepts any bytes. If it cannot represent all of them, the last file is the source itself.
pub(super) fn parse(source: Bytes) -> (Head, Content) {
    let mut content = Content::default();
    // Its depth includes the mail itself. A forwarded mail stays one attachment.
    let parser = MessageParser::new().max_depth(MAIL_DEPTH_MAX + 1).max_encoded_nesting(0);
    let message = parser.parse(&source);
    let head = {
        let mut parts = message.iter().flat_map(|it| it.root_part().message().parts());
        let head = parts.next().map(|it| content.add(it));
        parts.by_ref().take(MAIL_PARTS_MAX - 1).for_each(|it| drop(content.add(it)));
        content.is_damaged |= head.is_none() || parts.next().is_some();
        head.unwrap_or_default()
    };
    drop(message);
    if content.is_damaged {
        content.files.push(File::new(ORIGINAL, "message/rfc822", source));
    }
    (head, content)
}

impl Content {
    /// Adds a part, and returns its headers.
    fn add(&mut self, part: MessagePart<'_>) -> Head {
        let damage = PartFlags::MISSING_DELIMITER
            | PartFlags::FALLBACK_DELIMITER
            | PartFlags::UNTERMINATED
            | PartFlags::LIMIT_REACHED
            | PartFlags::HEADER_LIMIT;
        let head = part.raw_headers();
        let is_header =
            |it: &[u8]| it.contains(&b':') || matches!(it, [] | [b' ' | b'\t' | b'\r', ..]);
        self.is_damaged |= part.flags().intersects(damage)
            || head.len() > MAIL_HEAD_BYTES_MAX
            || !head.split(|it| *it == b'\n').all(is_header);
        let head = Head::parse(head);
        let media_type = head.media_type.as_deref().unwrap_or("text/plain");
        let is_body = !head.is_attachment && head.file_name.is_none();
        if media_type.starts_with("multipart/") {
            self.is_damaged |= part.children().len() == 0;
            return head;
        }
        let (bytes, problems) = part.decoded_checked();
        self.is_damaged |= !problems.is_empty();
        if is_body && matches!(media_type, "text/plain" | "text/html") {
            let text = self.text(&bytes, head.charset.as_deref().unwrap_or_default());
            if media_type == "text/html" { &mut self.html } else { &mut self.plain }.push(text);
        } else {
            self.files.push(file(&head, media_type, bytes.into_owned()));
        }
        head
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
