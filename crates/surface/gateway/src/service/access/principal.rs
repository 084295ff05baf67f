//! The peer and the authenticated principal of a request, as request extensions.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use tokio::sync::Notify;

use super::IdentitySource;
use crate::error::Result;

/// The other end of a connection.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) address: IpAddr,
    /// Whether the connection uses TLS.
    pub(crate) is_encrypted: bool,
    /// Its verified client certificate, DER-encoded.
    pub(crate) certificate: Option<Bytes>,
}

/// An authenticated user or client. Requests share it as `Arc<Principal>`.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Principal {
    /// The username or client id.
    pub(crate) id: String,
    pub(crate) is_client: bool,
    /// The groups that its token names. `None` means that its stored memberships count.
    pub(crate) groups: Option<Vec<String>>,
    /// The claims of its token, for mapping rules.
    pub(crate) claims: Option<serde_json::Value>,
    /// When its credentials expire, in epoch milliseconds.
    pub(crate) expires_ms: Option<i64>,
    /// The stored hash that its password matched. The login ends when the user has another one.
    pub(crate) password_hash: Option<Arc<str>>,
    /// Its name must not be a stored user's, whose rights it would get. The login ends when such a user is created.
    pub(crate) excludes_stored_user: bool,
    /// The permissions of a component of this process. It has no identity data, and belongs to every tenant.
    pub(crate) own_rights: Option<Arc<skep_protocol::access::Rights>>,
    /// Ends its credentials early: at a logout, or when the provider withdraws the signing key.
    pub(crate) revocation: Option<Revocation>,
}

impl Principal {
    /// Whether its credentials have neither expired nor been revoked.
    pub(crate) fn is_valid_at(&self, now_ms: i64) -> bool {
        self.expires_ms.is_none_or(|end| now_ms < end) && !self.is_revoked()
    }

    pub(crate) fn is_revoked(&self) -> bool {
        self.revocation.as_ref().is_some_and(Revocation::is_revoked)
    }

    /// Whether the stored user of its name has another password than at the login, or exists although it must not.
    pub(crate) fn conflicts_with_stored_user(&self, identity: &dyn IdentitySource) -> Result<bool> {
        Ok((self.password_hash.is_some() || self.excludes_stored_user)
            && identity.password_hash(&self.id)? != self.password_hash)
    }
}

/// A flag that the principals of one session or signing key share.
///
/// Not a `CancellationToken`: that takes a lock for each check, and all workers of a provider check once per job.
#[derive(Clone, Default)]
pub(crate) struct Revocation(Arc<Flag>);

#[derive(Default)]
struct Flag {
    is_set: AtomicBool,
    waiters: Notify,
}

impl Revocation {
    pub(crate) fn revoke(&self) {
        self.0.is_set.store(true, Ordering::Release);
        self.0.waiters.notify_waiters();
    }

    pub(crate) fn is_revoked(&self) -> bool {
        self.0.is_set.load(Ordering::Acquire)
    }

    /// Resolves when it is revoked.
    pub(crate) async fn revoked(&self) {
        // Created before the check, so that no notification is lost.
        let notified = self.0.waiters.notified();
        if !self.is_revoked() {
            notified.await;
        }
    }
}

impl PartialEq for Revocation {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}
