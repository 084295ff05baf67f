//! A received mail as the value that expressions see.

use std::sync::LazyLock;

use html2text::render::TrivialDecorator;
use regex::Regex;
use serde_json::{Value, json};

use super::{Summary, mime};
use crate::cluster::api::{Api, ApiError};
use crate::cluster::documents;
use crate::data::file::File;
use crate::data::media;
use crate::failure::Failure;
use crate::limits::MAIL_HTML_COMPLEXITY_MAX;

pub(crate) struct Received {
    /// Until [`Self::store_attachments`], its `attachments` have only their metadata.
    pub(crate) json: Value,
    files: Vec<File>,
}

/// Puts `~~` around struck-through text, and spaces around that. An old price would otherwise read as valid, or join the
/// new one.
fn mark_struck(html: &str) -> String {
    static PATTERNS: LazyLock<[(Regex, &str); 3]> = LazyLock::new(|| {
        [
            (r"<(s|del|strike)(\s[^<>]*)?>", "$0 ~~"),
            (r"</(s|del|strike)\s*>", "~~ $0"),
            (r"(<\w+\s[^<>]*line-through[^<>]*>)([^<]*[^<\s]\s*)</", "$1 ~~$2~~ </"),
        ]
        .map(|(pattern, marked)| {
            (Regex::new(&format!("(?i){pattern}")).expect("a valid pattern"), marked)
        })
    });
    let mark = |html: String, (pattern, marked): &(Regex, &str)| {
        pattern.replace_all(&html, *marked).into_owned()
    };
    // An element that is struck through in both ways gets one pair of marks.
    PATTERNS
        .iter()
        .fold(html.to_owned(), mark)
        .replace("~~ ~~ </", "~~ </")
        .replace("> ~~ ~~", "> ~~")
}

/// The text of HTML, with a line for each table cell; `None` if it is too complex.
fn text_of(html: &str) -> Option<String> {
    let (tags, lines) = (
        html.matches('<').count(),
        html.matches(['\n', '\r']).count() + html.matches("&#").count(),
    );
    if tags.saturating_mul(tags + lines) > MAIL_HTML_COMPLEXITY_MAX {
        return None;
    }
    let config = html2text::config::with_decorator(TrivialDecorator::new())
        .unicode_strikeout(false)
        .raw_mode(true)
        .link_footnotes(false)
        .allow_width_overflow();
    let html = mark_struck(html);
    // No line is wrapped.
    let text = config.string_from_read(html.as_bytes(), html.len() + 1).ok()?;
    Some(text.trim_end().to_owned())
}

impl Received {
    pub(crate) async fn parse(summary: &Summary, source: Vec<u8>) -> Result<Self, Failure> {
        let received = summary.received.map(|it| it.to_string());
        let parsed = tokio::task::spawn_blocking(move || Self::of(source, received)).await;
        Ok(parsed.map_err(|_| "the mail cannot be parsed; please report this")?)
    }

    fn of(source: Vec<u8>, received: Option<String>) -> Self {
        let size = source.len();
        let (head, content) = mime::parse(source.into());
        let joined = |parts: Vec<String>| (!parts.is_empty()).then(|| parts.join("\r\n"));
        let html = joined(content.html);
        let plain = joined(content.plain).or_else(|| html.as_deref().and_then(text_of));
        let headers = head.fields.iter().map(|(key, value)| json!({"key": key, "value": value}));
        let json = json!({
            "messageId": head.get("Message-ID"), "fromAddress": head.from, "subject": head.get("Subject"),
            "size": size, "headers": headers.collect::<Value>(), "plainTextBody": plain, "htmlBody": html,
            "attachments": content.files.iter().map(File::preview).collect::<Value>(),
            "receivedDateTime": received,
        });
        Self { json, files: content.files }
    }

    /// Uploads the attachments, and puts their references into the mail. After an error none is left.
    pub(crate) async fn store_attachments(
        &mut self,
        api: &Api,
        tenant: &str,
        metadata: &Value,
    ) -> Result<(), ApiError> {
        let stored = documents::upload_all(api, tenant, &self.files, metadata).await;
        let references = stored.map_err(|error| ApiError {
            detail: format!("cannot store an attachment: {}", error.detail),
            ..error
        })?;
        self.json["attachments"] = references.into();
        Ok(())
    }

    /// Deletes the attachments that were stored last, if nothing refers to them.
    pub(crate) async fn delete_attachments(&self, api: &Api) {
        documents::delete(api, media::items(&self.json["attachments"])).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_becomes_text_with_separate_cells() {
        let html = "<style>p {}</style><p>Gr&uuml;&szlig;e, <b>A</b><a href=x>d</a><i>a</i></p><table><tr><td>2</td><td>15.00</td></tr></table>";
        assert_eq!(
            text_of(html).unwrap().split_whitespace().collect::<Vec<_>>(),
            ["Grüße,", "Ada", "2", "15.00"]
        );
    }

    #[test]
    fn struck_text_is_marked_and_stays_apart() {
        for old in [
            "<s>20</s>",
            "<DEL class=a><b>20</b></DEL>",
            "<strike>20</strike>",
            "<span style='text-decoration: line-through'>20</span>",
            "<s style='text-decoration: line-through'>20</s>",
        ] {
            let text = text_of(&format!("<p><span>Now</span>{old}15</p>"));
            assert_eq!(text.as_deref(), Some("Now ~~20~~ 15"), "{old}");
        }
    }

    #[test]
    fn deep_or_excessive_html_is_harmless() {
        for tag in ["<div>", "<blockquote>", "<table><tr><td>"] {
            assert!(text_of(&format!("{}x", tag.repeat(1_500))).unwrap().ends_with('x'), "{tag}");
        }
        assert_eq!(
            text_of(&format!("{}<pre>{}", "<blockquote>".repeat(1_000), "a\n".repeat(1_000_000))),
            None
        );
    }
}
