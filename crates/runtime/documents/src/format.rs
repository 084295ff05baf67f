//! The stored form of a document: one line of JSON, then the content. One object has both, so a write is atomic.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use data_encoding::HEXLOWER;
use ring::digest::{Context, SHA256};
use ring::hmac;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::limits::HEADER_BYTES_MAX;
use crate::tenants::Tenants;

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
    /// Its owners; none if an earlier release stored it. They are stored as a JSON array at the end of `link_key`: the
    /// backups and restores of an earlier release drop unknown fields, but keep that one.
    #[serde(skip)]
    pub tenants: Tenants,
    /// Another tenant had its id when it was created.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_overflow: bool,
}

fn damaged(reason: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, format!("the document is damaged: {reason}"))
}

/// The stored `link_key` of a document.
pub(crate) fn link_key(secret: &[u8], tenants: &Tenants) -> io::Result<String> {
    let owners = if tenants.is_empty() { String::new() } else { serde_json::to_string(tenants)? };
    Ok(HEXLOWER.encode(secret) + &owners)
}

/// The object name that a link's signature starts with, if it has one, and its MAC.
pub(crate) fn split_signature(signature: &str) -> (Option<&str>, &str) {
    signature.split_once('-').map_or((None, signature), |(name, mac)| (Some(name), mac))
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
        let mac = HEXLOWER.encode(hmac::sign(&self.key(), &expires_ms.to_be_bytes()).as_ref());
        if self.is_overflow { format!("{}-{mac}", self.name()) } else { mac }
    }

    /// Checks the signature of a link in constant time.
    #[must_use]
    pub fn has_signed(&self, expires_ms: i64, signature: &str) -> bool {
        let tag = HEXLOWER.decode(split_signature(signature).1.as_bytes()).unwrap_or_default();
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
        let mut header: Header =
            serde_json::from_slice(&line).map_err(|_| damaged("invalid header"))?;
        if let Some(start) = header.link_key.find('[') {
            header.tenants = serde_json::from_str(&header.link_key[start..])
                .map_err(|_| damaged("invalid tenants"))?;
        }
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
