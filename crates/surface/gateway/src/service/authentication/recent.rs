//! The last token of a connection, which its next request almost always repeats.
//!
//! Comparing it is cheaper than its digest, and its requests share one caller. It is kept only while a connection is open,
//! whose read buffer has it too. Passwords are not kept.

use std::net::IpAddr;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use subtle::ConstantTimeEq;

use super::Authenticator;
use crate::service::access::AuthenticatedCaller;

/// The last verified token of one connection.
#[derive(Default)]
pub(crate) struct RecentToken(Mutex<Option<Arc<VerifiedToken>>>);

/// The last token that any connection has got. The connections of a pool share it, so it stays in the CPU's cache.
#[derive(Default)]
pub(super) struct LatestToken(Mutex<Weak<VerifiedToken>>);

struct VerifiedToken {
    header: Box<[u8]>,
    address: IpAddr,
    caller: Arc<AuthenticatedCaller>,
}

impl VerifiedToken {
    /// Takes constant time, because a proxy may send the requests of several callers over one connection.
    fn is(&self, header: &[u8], address: IpAddr) -> bool {
        self.address == address && is_equal(&self.header, header)
    }
}

/// Compares 8 bytes at a time. `ct_eq` of two slices has an optimization barrier for each byte, and is slower than a digest;
/// and this crate is optimised for size, so a loop over bytes is not vectorised.
fn is_equal(one: &[u8], other: &[u8]) -> bool {
    let ((words, rest), (other_words, other_rest)) = (one.as_chunks(), other.as_chunks());
    let mut difference = 0;
    for (word, other) in words.iter().zip(other_words) {
        difference |= u64::from_ne_bytes(*word) ^ u64::from_ne_bytes(*other);
    }
    for (byte, other) in rest.iter().zip(other_rest) {
        difference |= u64::from(byte ^ other);
    }
    one.len() == other.len() && bool::from(difference.ct_eq(&0))
}

impl Authenticator {
    /// The caller for which [`Self::authenticate`] would only consult its cache.
    pub(crate) fn verified_caller(
        &self,
        header: &[u8],
        address: IpAddr,
        recent: &RecentToken,
    ) -> Option<Arc<AuthenticatedCaller>> {
        if !self.uses_oidc() {
            return Some(AuthenticatedCaller::new(
                self.verified(header, Some(address))?,
                Some(address),
            ));
        }
        let mut recent = recent.0.lock();
        if let Some(token) = &*recent
            && token.is(header, address)
            && token.caller.principal.is_valid_at(self.now_ms())
            && !self.conflicts_with_stored_user(&token.caller.principal)
        {
            return Some(token.caller.clone());
        }
        *recent = None;
        let principal = self.verified(header, Some(address))?;
        let mut latest = self.0.latest_token.0.lock();
        let token = match latest.upgrade() {
            Some(token)
                if Arc::ptr_eq(&token.caller.principal, &principal)
                    && token.is(header, address) =>
            {
                token
            }
            _ => {
                let caller = AuthenticatedCaller::new(principal, Some(address));
                Arc::new(VerifiedToken { header: header.into(), address, caller })
            }
        };
        *latest = Arc::downgrade(&token);
        Some(recent.insert(token).caller.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_of_a_token_counts() {
        for length in 0..50 {
            let token = vec![7; length];
            assert!(is_equal(&token, &token.clone()) && !is_equal(&token, &vec![7; length + 1]));
            for at in 0..length {
                let mut other = token.clone();
                other[at] ^= 0x80;
                assert!(!is_equal(&token, &other), "{at} of {length}");
            }
        }
    }
}
