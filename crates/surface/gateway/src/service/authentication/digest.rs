//! Digests and random tokens, so that maps hold no credentials.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::SystemRandom;
use ring::{digest, hmac};

/// A SHA-256 digest.
pub(in crate::service) type Digest = [u8; digest::SHA256_OUTPUT_LEN];

pub(in crate::service) fn sha256(bytes: &[u8]) -> Digest {
    array(digest::digest(&digest::SHA256, bytes).as_ref())
}

pub(in crate::service) fn base64url(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

/// 256 random bits, URL-safe.
pub(super) fn random_token() -> String {
    base64url(random())
}

fn random() -> Digest {
    ring::rand::generate(&SystemRandom::new()).expect("the system has a random source").expose()
}

fn array(bytes: &[u8]) -> Digest {
    bytes.try_into().expect("a SHA-256 digest has 32 bytes")
}

/// HMAC-SHA-256 with a random key that never leaves this process.
pub(super) struct Mac(hmac::Key);

impl Mac {
    pub(super) fn new() -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, &random()))
    }

    /// Each part is prefixed with its length, so moving a boundary changes the digest.
    pub(super) fn sign(&self, parts: &[&[u8]]) -> Digest {
        let mut context = hmac::Context::with_key(&self.0);
        for part in parts {
            context.update(&part.len().to_le_bytes());
            context.update(part);
        }
        array(context.sign().as_ref())
    }
}
