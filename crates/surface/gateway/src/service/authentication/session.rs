//! Sessions, in the memory of one gateway.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;

use super::digest::{Digest, random_token, sha256};
use super::oidc::{Grant, provider_unavailable};
use super::session_store::SessionStore;
use super::{Attempt, Authenticator, Method, millis};
use crate::error::Result;
use crate::limits::{OIDC_RETRY_INTERVAL, SESSIONS_MAX};
use crate::service::access::{Principal, Revocation};

/// Sessions by the digest of their id.
pub(super) struct Sessions(Mutex<SessionStore<Arc<Session>>>);

struct Session {
    ends_ms: i64,
    last_used_ms: AtomicI64,
    /// Shared by the session's principals, so that its end also ends their open streams.
    revocation: Revocation,
    principal: Mutex<Arc<Principal>>,
    /// The tokens of an OIDC login. The lock makes a refresh single-flight.
    grant: Option<AsyncMutex<Grant>>,
}

impl Session {
    fn principal(&self) -> Arc<Principal> {
        self.principal.lock().clone()
    }

    /// Makes `user` the session's principal, which ends with the session at the latest.
    fn bind(&self, user: Principal) {
        let expires_ms = Some(user.expires_ms.map_or(self.ends_ms, |it| it.min(self.ends_ms)));
        let revocation = Some(self.revocation.clone());
        *self.principal.lock() = Arc::new(Principal { expires_ms, revocation, ..user });
    }
}

impl Sessions {
    pub(super) fn new() -> Self {
        Self(Mutex::new(SessionStore::new()))
    }

    fn remove(&self, key: &Digest) -> Option<Arc<Session>> {
        self.0.lock().remove(key).inspect(|session| session.revocation.revoke())
    }
}

impl Authenticator {
    /// Opens a session for a verified user, and returns its id.
    pub(super) fn open_session(
        &self,
        user: Principal,
        grant: Option<Grant>,
        attempt: Attempt,
    ) -> String {
        self.succeed(&user, attempt);
        let (id, now_ms) = (random_token(), self.now_ms());
        let (key, username) = (sha256(id.as_bytes()), user.id.as_str().into());
        let session = Session {
            ends_ms: now_ms.saturating_add(millis(self.settings().session_max_age)),
            last_used_ms: now_ms.into(),
            revocation: Revocation::default(),
            principal: Mutex::default(),
            grant: grant.map(AsyncMutex::new),
        };
        session.bind(user);
        let mut sessions = self.0.sessions.0.lock();
        if sessions.len() >= SESSIONS_MAX.get()
            && let Some(evicted) = sessions.evict(|it| self.has_ended(it, now_ms))
        {
            evicted.revocation.revoke();
        }
        sessions.insert(key, username, Arc::new(session));
        id
    }

    /// The user of a session; `None` if it is unknown or has ended.
    pub(crate) async fn resume_session(
        &self,
        id: &str,
        address: Option<IpAddr>,
    ) -> Result<Option<Arc<Principal>>> {
        let (key, now_ms) = (sha256(id.as_bytes()), self.now_ms());
        let Some(session) = self.0.sessions.0.lock().get(&key).cloned() else { return Ok(None) };
        if !self.has_ended(&session, now_ms)
            && !self.conflicts_with_stored_user(&session.principal())
        {
            session.last_used_ms.store(now_ms, Ordering::Relaxed);
            // In a task, because a cancelled refresh would lose a rotated refresh token.
            let is_refreshable = session.grant.is_some() && {
                let refresh = self.clone().refresh(session.clone(), address);
                tokio::spawn(refresh).await.unwrap_or(false)
            };
            let principal = session.principal();
            if principal.is_valid_at(self.now_ms()) {
                return Ok(Some(principal));
            }
            if is_refreshable {
                return Err(provider_unavailable().error);
            }
        }
        self.0.sessions.remove(&key);
        Ok(None)
    }

    /// Ends a session. Returns the URL that ends it at the provider too, if there is one.
    pub(crate) async fn log_out(&self, id: &str, address: Option<IpAddr>) -> Option<String> {
        let session = self.0.sessions.remove(&sha256(id.as_bytes()))?;
        let method = if session.grant.is_some() { Method::Oidc } else { Method::Form };
        self.record_logout(&session.principal(), Attempt { method, address });
        session.grant.as_ref()?.lock().await.logout_url()
    }

    fn has_ended(&self, session: &Session, now_ms: i64) -> bool {
        let idle_ms = now_ms.saturating_sub(session.last_used_ms.load(Ordering::Relaxed));
        now_ms >= session.ends_ms || idle_ms >= millis(self.settings().session_idle_timeout)
    }

    /// Refreshes the tokens of a session if that is due. Returns whether a later refresh may succeed.
    async fn refresh(self, session: Arc<Session>, address: Option<IpAddr>) -> bool {
        let Some(grant) = &session.grant else { return false };
        let mut grant = grant.lock().await;
        if grant.refresh_at_ms.is_some_and(|due_ms| due_ms <= self.now_ms()) {
            match self.refresh_grant(&mut grant).await {
                Ok(user) => session.bind(user),
                Err(rejection) => {
                    let retry_ms = self.now_ms().saturating_add(millis(OIDC_RETRY_INTERVAL));
                    grant.refresh_at_ms = rejection.is_temporary().then_some(retry_ms);
                    if !rejection.is_temporary() {
                        session.revocation.revoke();
                    }
                    let attempt = Attempt { method: Method::Oidc, address };
                    self.fail(Some(&session.principal()), attempt, rejection);
                }
            }
        }
        grant.refresh_at_ms.is_some() && !session.revocation.is_revoked()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service::authentication::AuthenticationSettings;
    use crate::testing::{FakeBroker, FakeIdentity};

    #[tokio::test]
    async fn a_full_store_evicts_from_the_user_with_the_most_sessions() {
        let gateway = Arc::new(FakeIdentity::default()).protect(Arc::new(FakeBroker::echo(1)));
        let authenticator = Authenticator::start(&gateway, AuthenticationSettings::default());
        let open = |name: &str| {
            let user = Principal { id: name.to_owned(), ..Principal::default() };
            authenticator.open_session(user, None, Attempt { method: Method::Form, address: None })
        };
        let first = open("ada");
        let many: Vec<String> = (0..SESSIONS_MAX.get()).map(|_| open("bot")).collect();
        assert_eq!(authenticator.0.sessions.0.lock().len(), SESSIONS_MAX.get());
        for (id, is_open) in [(&first, true), (&many[0], false), (&many[1], true)] {
            assert_eq!(authenticator.resume_session(id, None).await.unwrap().is_some(), is_open);
        }
    }
}
