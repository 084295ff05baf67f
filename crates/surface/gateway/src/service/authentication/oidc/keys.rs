//! The signing keys of a provider.

use std::ops::Deref;
use std::sync::Arc;

use serde_json::Value;

use crate::service::access::Revocation;

/// A key that its provider can withdraw.
pub(super) struct Key {
    key: skep_jwk::Key,
    /// Revoked when the provider withdraws the key, which ends the principals of its tokens.
    pub(super) revocation: Revocation,
}

impl Key {
    /// The signing keys of a JWK Set; `None` if the document is not one.
    pub(super) fn read_set(document: &Value) -> Option<Vec<Arc<Self>>> {
        let keys = skep_jwk::Key::read_set(document)?.into_iter();
        Some(keys.map(|key| Arc::new(Self { key, revocation: Revocation::default() })).collect())
    }
}

impl Deref for Key {
    type Target = skep_jwk::Key;

    fn deref(&self) -> &skep_jwk::Key {
        &self.key
    }
}
