//! The stored form of a document: one line of JSON, then the content. One object has both, so a write is atomic.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use data_encoding::HEXLOWER;
use ring::digest::{Context, SHA256};
use ring::hmac;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::limits::HEADER_BYTES_MAX;

/// What the client says about a document.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Metadata {
    /// Its media type.
    pub content_type: String,
    /// Its name for people; the id if it is empty.
    pub file_name: String,
    /// When it expires, in epoch milliseconds.
    pub expires_at_ms: Option<i64>,
    /// The process that created it.
    pub process_definition_id: Option<String>,
    /// The instance that created it.
    pub process_instance_key: Option<i64>,
    /// A JSON object.
    pub custom_properties: Option<Box<RawValue>>,
}

/// Everything but the content. Fields are only ever added. It has no `Debug`, because of its key.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Header {
    /// Its id.
    pub id: String,
    /// Bytes of the content.
    pub size: u64,
    /// SHA-256 of the content, in lower-case hexadecimal.
    pub content_hash: String,
    /// What the client said.
    pub metadata: Metadata,
    /// Signs its links. So every gateway can check them, and they end with the document.
    pub(crate) link_key: String,
}

fn damaged(reason: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, format!("the document is damaged: {reason}"))
}

impl Header {
    pub(crate) fn line(&self) -> io::Result<Vec<u8>> {
        let mut line = serde_json::to_vec(self)?;
        // Raw JSON can have line breaks, but only between tokens.
        line.retain(|byte| *byte != b'\n');
        line.push(b'\n');
        Ok(line)
    }

    pub(crate) fn is_expired(&self, now_ms: i64) -> bool {
        self.metadata.expires_at_ms.is_some_and(|end| end <= now_ms)
    }

    fn key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, self.link_key.as_bytes())
    }

    /// The signature of a link that expires at this time.
    #[must_use]
    pub fn sign_link(&self, expires_ms: i64) -> String {
        HEXLOWER.encode(hmac::sign(&self.key(), &expires_ms.to_be_bytes()).as_ref())
    }

    /// Checks the signature of a link in constant time.
    #[must_use]
    pub fn has_signed(&self, expires_ms: i64, signature: &str) -> bool {
        let tag = HEXLOWER.decode(signature.as_bytes()).unwrap_or_default();
        hmac::verify(&self.key(), &expires_ms.to_be_bytes(), &tag).is_ok()
    }
}

/// A document that is being read. Damaged content fails with `InvalidData` before its last bytes are returned.
pub struct Stored<R = BufReader<Box<dyn Read + Send>>> {
    /// Its header.
    pub header: Header,
    reader: R,
    left: u64,
    hash: Context,
}

impl<R: BufRead> Stored<R> {
    pub(crate) fn new(mut reader: R) -> io::Result<Self> {
        let mut line = Vec::new();
        reader.by_ref().take(HEADER_BYTES_MAX).read_until(b'\n', &mut line)?;
        let header: Header =
            serde_json::from_slice(&line).map_err(|_| damaged("invalid header"))?;
        Ok(Self { left: header.size, header, reader, hash: Context::new(&SHA256) })
    }
}

impl<R: Read> Read for Stored<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.left == 0 || buffer.is_empty() {
            return Ok(0);
        }
        let length = self.reader.by_ref().take(self.left).read(buffer)?;
        self.hash.update(&buffer[..length]);
        self.left -= length as u64;
        if length == 0 {
            return Err(damaged("it is truncated"));
        }
        if self.left == 0
            && HEXLOWER.encode(self.hash.clone().finish().as_ref()) != self.header.content_hash
        {
            return Err(damaged("checksum mismatch"));
        }
        Ok(length)
    }
}
