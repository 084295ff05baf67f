//! Writes `multipart/form-data` (RFC 7578). reqwest's writer yields only a stream, which a redirect or a retry cannot repeat.

use bytes::Bytes;
use skep_env::{OsRandom, Random};

use super::file::File;

pub(crate) struct Multipart {
    boundary: String,
    body: Vec<u8>,
}

/// Escapes as browsers do, so that a name cannot end its header.
fn escaped(text: &str) -> String {
    text.replace('"', "%22").replace('\\', "%5C").replace(char::is_control, " ")
}

impl Multipart {
    pub(crate) fn new() -> Self {
        Self {
            boundary: format!("skep-{:016x}{:016x}", OsRandom.next_u64(), OsRandom.next_u64()),
            body: Vec::new(),
        }
    }

    pub(crate) fn text(&mut self, name: &str, text: &str) {
        self.part(name, "", text.as_bytes());
    }

    pub(crate) fn file(&mut self, name: &str, file: &File) {
        let media_type = file.media_type.replace(char::is_control, " ");
        self.part(
            name,
            &format!("; filename=\"{}\"\r\nContent-Type: {media_type}", escaped(&file.name)),
            &file.content,
        );
    }

    fn part(&mut self, name: &str, rest: &str, content: &[u8]) {
        let head = format!(
            "--{}\r\nContent-Disposition: form-data; name=\"{}\"{rest}\r\n\r\n",
            self.boundary,
            escaped(name)
        );
        for bytes in [head.as_bytes(), content, b"\r\n"] {
            self.body.extend_from_slice(bytes);
        }
    }

    /// The `Content-Type` and the body.
    pub(crate) fn finish(mut self) -> (String, Bytes) {
        self.body.extend(format!("--{}--\r\n", self.boundary).into_bytes());
        (format!("multipart/form-data; boundary={}", self.boundary), self.body.into())
    }
}
