//! Encrypts a rotated refresh token with a key that is derived from the configured one.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Prk, Salt};
use serde_json::json;
use skep_env::{OsRandom, Random};

pub(super) struct Seal(Prk);

impl Seal {
    /// Another tenant, endpoint or client gets another key, so no model can send the token elsewhere. The client secret
    /// and the scopes may change.
    pub(super) fn new(tenant_id: &str, url: &str, client_id: &str, configured_token: &str) -> Self {
        let material = json!([tenant_id, url, client_id, configured_token]).to_string();
        Self(Salt::new(HKDF_SHA256, b"skep oauth refresh token 1").extract(material.as_bytes()))
    }

    fn derive(&self, purpose: &str) -> [u8; 32] {
        let (mut bytes, info) = ([0; 32], [purpose.as_bytes()]);
        self.0.expand(&info, HKDF_SHA256).and_then(|it| it.fill(&mut bytes)).expect("one block");
        bytes
    }

    fn key(&self) -> LessSafeKey {
        LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &self.derive("key")).expect("32 bytes"))
    }

    /// What the cluster requires for a write. It reveals nothing about the key.
    pub(super) fn capability(&self) -> String {
        BASE64_URL_SAFE_NO_PAD.encode(self.derive("capability"))
    }

    /// A random nonce and the ciphertext, so no two results are equal.
    pub(super) fn encrypt(&self, mut bytes: Vec<u8>) -> String {
        let mut nonce = [0; NONCE_LEN];
        OsRandom.fill(&mut nonce);
        self.key()
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut bytes)
            .expect("far less than 64 GB");
        BASE64_URL_SAFE_NO_PAD.encode([&nonce[..], &bytes].concat())
    }

    /// `None` if it was changed, or has another key.
    pub(super) fn decrypt(&self, text: &str) -> Option<Vec<u8>> {
        let mut bytes = BASE64_URL_SAFE_NO_PAD.decode(text).ok()?;
        let (nonce, sealed) = bytes.split_at_mut_checked(NONCE_LEN)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        Some(self.key().open_in_place(nonce, Aad::empty(), sealed).ok()?.to_vec())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_tenant_endpoint_client_and_token_open_it() {
        let of = |[tenant, url, client, token]: [&str; 4]| Seal::new(tenant, url, client, token);
        let own = ["red", "https://a.test/token", "shop", "first"];
        let sealed = of(own).encrypt(b"second".to_vec());
        assert_eq!(of(own).decrypt(&sealed).unwrap(), b"second");
        assert_ne!(sealed, of(own).encrypt(b"second".to_vec()));
        assert_eq!(of(own).decrypt(&sealed[4..]), None);
        for changed in 0..own.len() {
            let mut other = own;
            other[changed] = "other";
            assert_eq!(of(other).decrypt(&sealed), None);
            assert_ne!(of(other).capability(), of(own).capability());
        }
    }
}
