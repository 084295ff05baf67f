//! Passwords of stored users.
//!
//! A verified password is cached as a keyed digest of username, password, stored hash and address. The address is
//! part of it because a cache hit is fast and unthrottled: without it, anybody could test guesses against the cache.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use argon2::Params;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;

use super::digest::Digest;
use super::hash_queue::{HashQueue, Ticket};
use super::{Attempt, Authenticator, Method, Rejection, Verified};
use crate::error::{GatewayError, Result};
use crate::service::access::{Principal, password};

/// A hash that no password has, with the cost of a real one: an unknown user takes as long as a known one.
static DECOY_HASH: LazyLock<Arc<str>> = LazyLock::new(|| {
    let (m, t, p) = (Params::DEFAULT_M_COST, Params::DEFAULT_T_COST, Params::DEFAULT_P_COST);
    format!("$argon2id$v=19$m={m},t={t},p={p}${}${}", "A".repeat(22), "A".repeat(43)).into()
});

type Verification = Shared<BoxFuture<'static, Result<Arc<Principal>>>>;

pub(super) struct Passwords {
    verified: Verified,
    /// Identical attempts share one hash. The queue bounds their number.
    in_flight: Mutex<HashMap<Digest, Verification>>,
    queue: HashQueue,
}

impl Passwords {
    pub(super) fn new() -> Self {
        Self { verified: Verified::new(), in_flight: Mutex::default(), queue: HashQueue::new() }
    }
}

/// Decodes Base64. Some HTTP clients encode the text in ISO 8859-1.
fn decode(encoded: &[u8]) -> Option<String> {
    let latin1 = |bytes: &[u8]| bytes.iter().copied().map(char::from).collect();
    Some(
        String::from_utf8(STANDARD.decode(encoded).ok()?)
            .unwrap_or_else(|it| latin1(it.as_bytes())),
    )
}

impl Authenticator {
    /// Checks the Base64 part of a Basic `Authorization` header.
    pub(super) async fn check_basic(
        &self,
        encoded: &[u8],
        attempt: Attempt,
    ) -> Result<Arc<Principal>> {
        let text = decode(encoded);
        let Some((username, password)) = text.as_ref().and_then(|it| it.split_once(':')) else {
            let message = "Expected Basic credentials: USERNAME:PASSWORD in Base64";
            return Err(self.fail(None, attempt, Rejection::new("malformed", message)));
        };
        self.check_password(username, password, attempt).await
    }

    pub(super) fn verified_basic(
        &self,
        encoded: &[u8],
        address: Option<IpAddr>,
    ) -> Option<Arc<Principal>> {
        let text = decode(encoded)?;
        let (username, password) = text.split_once(':')?;
        let hash = self.password_hash(username).ok()?;
        let digest = self.digest(username, password, hash.as_deref(), address);
        self.0.passwords.verified.get(&digest, self.now_ms())
    }

    /// The key of a password in the cache.
    fn digest(
        &self,
        username: &str,
        password: &str,
        hash: Option<&str>,
        address: Option<IpAddr>,
    ) -> Digest {
        let address = address.map(|it| it.to_string()).unwrap_or_default();
        self.0
            .mac
            .sign(&[username, password, hash.unwrap_or_default(), &address].map(str::as_bytes))
    }

    /// Checks a password at `POST /login`, and returns the id of a new session.
    pub(crate) async fn log_in(
        &self,
        username: &str,
        password: &str,
        address: Option<IpAddr>,
    ) -> Result<String> {
        let attempt = Attempt { method: Method::Form, address };
        if self.uses_oidc() {
            let message = "This server takes no passwords: log in through its OIDC provider";
            return Err(self.fail(None, attempt, Rejection::new("wrong-scheme", message)));
        }
        let principal = self.check_password(username, password, attempt).await?;
        Ok(self.open_session(Principal::clone(&principal), None, attempt))
    }

    async fn check_password(
        &self,
        username: &str,
        password: &str,
        attempt: Attempt,
    ) -> Result<Arc<Principal>> {
        let hash =
            self.password_hash(username).map_err(|it| self.fail(None, attempt, it.into()))?;
        let digest = self.digest(username, password, hash.as_deref(), attempt.address);
        let Passwords { verified, in_flight, queue } = &self.0.passwords;
        let verification = {
            // A verification caches its result before it leaves `in_flight`, so one of the two has it.
            let mut in_flight = in_flight.lock();
            if let Some(principal) = verified.get(&digest, self.now_ms()) {
                return Ok(principal);
            }
            in_flight.get(&digest).cloned().or_else(|| {
                let ticket =
                    queue.admit(self.0.mac.sign(&[username.as_bytes()]), attempt.address)?;
                let user = Principal {
                    id: username.to_owned(),
                    password_hash: hash,
                    ..Default::default()
                };
                let verification = self.verify(ticket, digest, user, password.to_owned(), attempt);
                in_flight.insert(digest, verification.clone());
                Some(verification)
            })
        };
        let Some(verification) = verification else {
            let message = "Too many logins are waiting for their password check";
            return Err(self.fail(None, attempt, Rejection::unavailable("queue-full", message)));
        };
        verification.await
    }

    /// Hashes in a task of its own, so that a failure counts even if the caller disconnects.
    fn verify(
        &self,
        ticket: Ticket,
        digest: Digest,
        user: Principal,
        password: String,
        attempt: Attempt,
    ) -> Verification {
        let this = self.clone();
        let task = tokio::spawn(async move {
            let hash = user.password_hash.clone().unwrap_or_else(|| DECOY_HASH.clone());
            let known = user.password_hash.is_some().then_some(&user);
            let result = match ticket.run(password::verify(password, hash)).await {
                Ok(true) if known.is_some() => {
                    // A form login succeeds when its session opens.
                    if attempt.method == Method::Basic {
                        this.succeed(&user, attempt);
                    }
                    Ok(this.0.passwords.verified.insert(digest, user))
                }
                Ok(_) => {
                    let message = "The username or the password is wrong";
                    Err(this.fail(known, attempt, Rejection::new("wrong-password", message)))
                }
                Err(error) => Err(this.fail(known, attempt, error.into())),
            };
            this.0.passwords.in_flight.lock().remove(&digest);
            result
        });
        let aborted = |_| Err(GatewayError::internal("The password check failed"));
        async move { task.await.unwrap_or_else(aborted) }.boxed().shared()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_decoy_hash_has_the_parameters_of_a_real_one() {
        let real = password::hash("secret".to_owned()).await.unwrap();
        let parse = |hash: &str| {
            let hash = argon2::PasswordHash::new(hash).unwrap();
            (hash.algorithm, hash.version, hash.params, hash.hash.unwrap().len())
        };
        assert_eq!(parse(&DECOY_HASH), parse(&real));
    }
}
