//! Password hashing with Argon2id, off the request threads.

use std::sync::Arc;

use argon2::{Argon2, PasswordHasher, PasswordVerifier};
use tokio::sync::Semaphore;

use crate::error::{GatewayError, Result};
use crate::limits::PASSWORD_HASHES_MAX;

static HASHING: Semaphore = Semaphore::const_new(PASSWORD_HASHES_MAX);

/// The salted hash of a password, as a PHC string.
pub(crate) async fn hash(password: String) -> Result<String> {
    let hashed = move || Argon2::default().hash_password(password.as_bytes());
    Ok(bounded(hashed).await?.map_err(failed)?.to_string())
}

/// Whether a password has this hash.
pub(crate) async fn verify(password: String, hash: Arc<str>) -> Result<bool> {
    bounded(move || Argon2::default().verify_password(password.as_bytes(), &*hash).is_ok()).await
}

async fn bounded<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    // The thread holds the permit: a cancelled request does not stop its hash.
    let permit = HASHING.acquire().await.map_err(failed)?;
    tokio::task::spawn_blocking(move || (work(), permit).0).await.map_err(failed)
}

fn failed(error: impl std::fmt::Display) -> GatewayError {
    GatewayError::internal(format!("Password hashing failed: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_hashed_password_verifies() {
        let hashed: Arc<str> = hash("correct horse".to_owned()).await.unwrap().into();
        assert!(hashed.starts_with("$argon2id$"));
        assert!(verify("correct horse".to_owned(), hashed.clone()).await.unwrap());
        assert!(!verify("correct horse ".to_owned(), hashed).await.unwrap());
    }
}
