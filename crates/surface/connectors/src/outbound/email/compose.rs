//! Builds the mail to send. lettre encodes a line break in a header's value, so text cannot start another header.

use lettre::Message;
use lettre::address::Envelope;
use lettre::message::header::{
    self, ContentTransferEncoding, ContentType, HeaderName, HeaderValue,
};
use lettre::message::{
    Attachment, Body, Mailbox, Mailboxes, MessageBuilder, MultiPart, SinglePart,
};
use serde_json::Value;
use skep_env::{OsRandom, Random};

use crate::data::file::File;
use crate::data::media;
use crate::outbound::connector::input::{Input, invalid};

/// The headers that come from other inputs. Those that start with `Content-` do too.
const RESERVED: [&str; 6] = ["from", "to", "cc", "bcc", "subject", "mime-version"];

fn path(name: &str) -> String {
    format!("data.smtpAction.{name}")
}

/// The paths of the inputs whose content the recipient would miss.
pub(super) fn content_inputs(input: &Input) -> Result<Vec<String>, String> {
    let content_type = input.text(&path("contentType"))?.map(|it| it.trim().to_uppercase());
    let bodies: &[&str] = match content_type.as_deref() {
        Some("PLAIN") => &["body"],
        Some("HTML") if !input.get(&path("htmlBody")).is_null() => &[],
        _ => &["body", "htmlBody"],
    };
    Ok(bodies.iter().chain(&["subject", "attachments"]).map(|it| path(it)).collect())
}

/// From a list, or a text with commas.
fn addresses(path: &str, value: &Value) -> Result<Mailboxes, String> {
    let mut all = Mailboxes::new();
    for item in media::items(value).iter().filter(|_| !value.is_null()) {
        let text = item.as_str().map(str::trim).filter(|it| !it.contains(char::is_control));
        let parsed = text.and_then(|it| it.parse::<Mailboxes>().ok());
        all.extend(parsed.ok_or_else(|| {
            invalid(path, "mail addresses, such as ada@example.com, Ben <ben@example.com>")
        })?);
    }
    Ok(all)
}

pub(super) fn message(input: &Input, files: Vec<File>) -> Result<Message, String> {
    let [from, to, cc, bcc] =
        ["from", "to", "cc", "bcc"].map(|name| addresses(&path(name), input.get(&path(name))));
    let (from, to, cc, bcc) = (from?, to?, cc?, bcc?);
    let sender: Mailbox =
        from.iter().next().cloned().ok_or_else(|| invalid(&path("from"), "a mail address"))?;
    let recipients = to.iter().chain(cc.iter()).chain(bcc.iter()).map(|it| it.email.clone());
    let envelope = Envelope::new(Some(sender.email.clone()), recipients.collect())
        .map_err(|_| format!("the mail has no recipient; set the input '{}'", path("to")))?;
    let domain = Some(sender.email.domain()).filter(|it| it.is_ascii()).unwrap_or("localhost");
    let id = format!("<{:016x}{:016x}@{domain}>", OsRandom.next_u64(), OsRandom.next_u64());
    let mut builder = Message::builder().envelope(envelope).message_id(Some(id));
    if from.iter().count() > 1 {
        builder = builder.sender(sender);
    }
    if to.iter().next().is_some() {
        builder = builder.header(header::To::from(to));
    }
    if cc.iter().next().is_some() {
        builder = builder.header(header::Cc::from(cc));
    }
    let subject = input.text(&path("subject"))?.unwrap_or_default();
    let builder = with_headers(builder.header(header::From::from(from)).subject(subject), input)?;
    let mixed = MultiPart::mixed();
    let mut mixed = match body(input)? {
        Text::Single(part) if files.is_empty() => return built(builder.singlepart(part)),
        Text::Alternatives(part) if files.is_empty() => return built(builder.multipart(part)),
        Text::Single(part) => mixed.singlepart(part),
        Text::Alternatives(part) => mixed.multipart(part),
    };
    for file in files {
        mixed = mixed.singlepart(attachment(file)?);
    }
    built(builder.multipart(mixed))
}

fn built(message: Result<Message, lettre::error::Error>) -> Result<Message, String> {
    message.map_err(|error| format!("the mail is invalid: {error}"))
}

fn with_headers(mut builder: MessageBuilder, input: &Input) -> Result<MessageBuilder, String> {
    let path = path("headers");
    let headers = input.context(&path)?;
    for (name, value) in headers.as_object().into_iter().flatten().filter(|it| !it.1.is_null()) {
        let lower = name.to_lowercase();
        if RESERVED.contains(&lower.as_str()) || lower.starts_with("content-") {
            return Err(format!("the input '{path}' cannot set {name}; use the input for it"));
        }
        if lower == "reply-to" {
            builder = builder.header(header::ReplyTo::from(addresses(&path, value)?));
            continue;
        }
        let name = HeaderName::new_from_ascii(name.clone())
            .map_err(|_| invalid(&path, "a context with header names, such as X-Order"))?;
        let words: Vec<_> = media::items(value).iter().map(media::plain).collect();
        builder = builder.raw_header(HeaderValue::new(name, words.join(" ")));
    }
    Ok(builder)
}

enum Text {
    Single(SinglePart),
    Alternatives(MultiPart),
}

fn body(input: &Input) -> Result<Text, String> {
    let (plain, html) = (input.text(&path("body"))?, input.text(&path("htmlBody"))?);
    let default = match (&plain, &html) {
        (_, None) => "PLAIN",
        (None, Some(_)) => "HTML",
        (Some(_), Some(_)) => "MULTIPART",
    };
    let content_type = input.text(&path("contentType"))?.map(|it| it.trim().to_uppercase());
    match (content_type.as_deref().unwrap_or(default), plain, html) {
        ("PLAIN", None, Some(_)) => Err(invalid(&path("body"), "set for the content type PLAIN")),
        ("PLAIN", plain, _) => Ok(Text::Single(SinglePart::plain(plain.unwrap_or_default()))),
        ("HTML", plain, html) => {
            Ok(Text::Single(SinglePart::html(html.or(plain).unwrap_or_default())))
        }
        ("MULTIPART", plain, html) => Ok(Text::Alternatives(MultiPart::alternative_plain_html(
            plain.unwrap_or_default(),
            html.unwrap_or_default(),
        ))),
        _ => Err(invalid(&path("contentType"), "PLAIN, HTML or MULTIPART")),
    }
}

/// Always in base64, so that no server changes its line breaks.
fn attachment(file: File) -> Result<SinglePart, String> {
    let is_plain = |it: &&String| !it.contains(char::is_control);
    let media_type =
        Some(&file.media_type).filter(is_plain).and_then(|it| ContentType::parse(it).ok());
    let media_type = media_type.or_else(|| ContentType::parse("application/octet-stream").ok());
    let body = Body::new_with_encoding(Vec::from(file.content), ContentTransferEncoding::Base64);
    let (body, media_type) = body.ok().zip(media_type).ok_or("an attachment cannot be encoded")?;
    Ok(Attachment::new(file.name.replace(char::is_control, " ")).body(body, media_type))
}

#[cfg(test)]
mod tests {
    use mail_parser::MessageParser;
    use serde_json::json;

    use super::*;

    fn composed(mut action: Value, files: Vec<File>) -> Result<Message, String> {
        for name in ["from", "to"] {
            action[name] = action.get(name).cloned().unwrap_or(json!("a@a.test"));
        }
        message(&Input(json!({"data": {"smtpAction": action}})), files)
    }

    #[test]
    fn text_adds_no_header() {
        let text = "ü\r\nBcc: c@c.test\r\n\r\nx";
        let action =
            json!({"subject": text, "body": text, "headers": {"X-Note": text, "X-None": null}});
        let file = File::new(text, &format!("text/plain; a=\"{text}\""), "a\n".into());
        let source = composed(action, vec![file]).unwrap().formatted();
        let parsed = MessageParser::new().parse(&source).unwrap();
        assert_eq!(parsed.subject(), Some(text));
        let names = parsed.parts().flat_map(|it| it.headers().iter()).map(|it| it.raw_name());
        assert_eq!(names.filter(|it| ["Bcc", "X-None", "X-Note"].contains(it)).count(), 1);
        let attachment = parsed.attachments().next().unwrap();
        assert_eq!(attachment.attachment_name(), Some("ü  Bcc: c@c.test    x"));
        assert_eq!(&*attachment.decoded(), b"a\n");
    }

    #[test]
    fn invalid_inputs_are_named() {
        for (action, name) in [
            (json!({"to": "a@a.test\r\nBcc: c@c.test"}), "to"),
            (json!({"to": []}), "to"),
            (json!({"cc": "a@a.test; b@b.test"}), "cc"),
            (json!({"bcc": [null]}), "bcc"),
            (json!({"from": ""}), "from"),
            (json!({"headers": {"bcc": "c@c.test"}}), "headers"),
            (json!({"headers": {"A: b\r\nC": "d"}}), "headers"),
            (json!({"contentType": "RTF"}), "contentType"),
            (json!({"contentType": "PLAIN", "htmlBody": "<p>"}), "body"),
        ] {
            let error = composed(action, Vec::new()).unwrap_err();
            assert!(error.contains(&format!("'{}'", path(name))), "{error}");
        }
    }

    #[test]
    fn blind_copies_are_only_in_the_envelope() {
        let action = json!({"to": "\"Ü, B\" <b@b.test>, c@c.test", "bcc": ["d@d.test"]});
        let message = composed(action, Vec::new()).unwrap();
        let recipients: Vec<_> = message.envelope().to().iter().map(|it| it.user()).collect();
        assert_eq!(recipients, ["b", "c", "d"]);
        assert!(!String::from_utf8(message.formatted()).unwrap().contains("d.test"));
    }
}
