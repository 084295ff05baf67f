//! The content of a document, an attachment or an upload.

use bytes::Bytes;
use serde_json::{Value, json};

#[derive(Clone, PartialEq)]
pub(crate) struct File {
    pub(crate) name: String,
    pub(crate) media_type: String,
    pub(crate) content: Bytes,
}

impl File {
    pub(crate) fn new(name: &str, media_type: &str, content: Bytes) -> Self {
        let or =
            |text: &str, default: &str| if text.is_empty() { default } else { text }.to_owned();
        Self {
            name: or(name, "document"),
            media_type: or(media_type, "application/octet-stream"),
            content,
        }
    }

    /// The placeholder for its reference until it is stored.
    pub(crate) fn preview(&self) -> Value {
        json!({"metadata": {"fileName": self.name, "contentType": self.media_type, "size": self.content.len()}})
    }
}
