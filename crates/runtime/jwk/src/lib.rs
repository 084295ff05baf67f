//! JSON Web Keys, and the `jsonwebtoken` crypto provider on `ring`.
//!
//! The providers that come with `jsonwebtoken` need `aws-lc` or the `rsa` crate; Skep's TLS already uses `ring`.
//! The provider is global, so the gateway and the webhook connector share it.
//!
//! *Never:* IO, a clock, or a decision about claims.
#![forbid(unsafe_code)]

use jsonwebtoken::crypto::{CryptoProvider, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::{Error, ErrorKind};
use jsonwebtoken::jwk::{Jwk, KeyAlgorithm, KeyOperations, PublicKeyUse};
use jsonwebtoken::signature::{Error as SignatureError, Verifier};
use jsonwebtoken::{Algorithm, AlgorithmFamily, DecodingKey, DecodingKeyKind, Header, Validation};
use ring::signature::{
    self, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use serde_json::Value;

/// A public signing key of a provider.
pub struct Key {
    jwk: Jwk,
    key: DecodingKey,
}

impl Key {
    /// The signing keys of a JWK Set; `None` if the document is not one. Keys of other uses and of unknown types are
    /// skipped, as RFC 7517 requires.
    pub fn read_set(document: &Value) -> Option<Vec<Self>> {
        let keys = document.get("keys")?.as_array()?;
        Some(keys.iter().filter_map(Self::read).collect())
    }

    fn read(jwk: &Value) -> Option<Self> {
        let jwk: Jwk = serde_json::from_value(jwk.clone()).ok()?;
        let key = DecodingKey::from_jwk(&jwk).ok()?;
        let (usage, operations) = (&jwk.common.public_key_use, &jwk.common.key_operations);
        let is_for_signatures = usage.as_ref().is_none_or(|it| *it == PublicKeyUse::Signature)
            && operations.as_ref().is_none_or(|it| it.contains(&KeyOperations::Verify))
            && key.family() != AlgorithmFamily::Hmac;
        is_for_signatures.then_some(Self { jwk, key })
    }

    /// Its `kid`.
    pub fn id(&self) -> Option<&str> {
        self.jwk.common.key_id.as_deref()
    }

    /// Whether both verify the same tokens.
    pub fn is_same(&self, other: &Self) -> bool {
        self.id() == other.id()
            && self.jwk.algorithm == other.jwk.algorithm
            && self.jwk.common.key_algorithm == other.jwk.common.key_algorithm
    }

    /// The claims of a token, if this key has signed it. A key without `alg` serves every algorithm of its type.
    pub fn verify(&self, token: &[u8], header: &Header) -> Option<Value> {
        let declared = self.jwk.common.key_algorithm;
        if header.kid.as_deref().is_some_and(|id| self.id() != Some(id))
            || declared.is_some_and(|it| it != KeyAlgorithm::from(header.alg))
        {
            return None;
        }
        // Fails only if it is installed already.
        let _ = RING.install_default();
        // The caller validates the claims: the library would read the system clock.
        let mut validation = Validation::new(header.alg);
        validation.required_spec_claims.clear();
        validation.validate_exp = false;
        validation.validate_aud = false;
        Some(jsonwebtoken::decode(token, &self.key, &validation).ok()?.claims)
    }
}

static RING: CryptoProvider = CryptoProvider {
    signer_factory: |_, _| Err(ErrorKind::UnsupportedAlgorithm.into()),
    verifier_factory: verifier,
    key_utils: KeyUtils::new_unimplemented(),
};

fn verifier(algorithm: &Algorithm, key: &DecodingKey) -> Result<Box<dyn JwtVerifier>, Error> {
    if key.family() != algorithm.family() {
        return Err(ErrorKind::InvalidAlgorithm.into());
    }
    Ok(Box::new(RingVerifier { algorithm: *algorithm, key: key.clone() }))
}

struct RingVerifier {
    algorithm: Algorithm,
    key: DecodingKey,
}

impl JwtVerifier for RingVerifier {
    fn algorithm(&self) -> Algorithm {
        self.algorithm
    }
}

impl Verifier<Vec<u8>> for RingVerifier {
    fn verify(&self, message: &[u8], signed: &Vec<u8>) -> Result<(), SignatureError> {
        let is_valid = match self.key.kind() {
            DecodingKeyKind::RsaModulusExponent { n, e } => {
                let key = RsaPublicKeyComponents { n: unpadded(n), e: unpadded(e) };
                rsa(self.algorithm).is_some_and(|it| key.verify(it, message, signed).is_ok())
            }
            DecodingKeyKind::SecretOrDer(point) => curve(self.algorithm).is_some_and(|it| {
                UnparsedPublicKey::new(it, point).verify(message, signed).is_ok()
            }),
        };
        if is_valid { Ok(()) } else { Err(SignatureError::new()) }
    }
}

/// Some providers write a sign byte in front of the modulus, which `ring` rejects.
fn unpadded(number: &[u8]) -> &[u8] {
    number.strip_prefix(&[0]).unwrap_or(number)
}

fn rsa(algorithm: Algorithm) -> Option<&'static RsaParameters> {
    Some(match algorithm {
        Algorithm::RS256 => &signature::RSA_PKCS1_2048_8192_SHA256,
        Algorithm::RS384 => &signature::RSA_PKCS1_2048_8192_SHA384,
        Algorithm::RS512 => &signature::RSA_PKCS1_2048_8192_SHA512,
        Algorithm::PS256 => &signature::RSA_PSS_2048_8192_SHA256,
        Algorithm::PS384 => &signature::RSA_PSS_2048_8192_SHA384,
        Algorithm::PS512 => &signature::RSA_PSS_2048_8192_SHA512,
        _ => return None,
    })
}

fn curve(algorithm: Algorithm) -> Option<&'static dyn VerificationAlgorithm> {
    match algorithm {
        Algorithm::ES256 => Some(&signature::ECDSA_P256_SHA256_FIXED),
        Algorithm::ES384 => Some(&signature::ECDSA_P384_SHA384_FIXED),
        Algorithm::EdDSA => Some(&signature::ED25519),
        _ => None,
    }
}
