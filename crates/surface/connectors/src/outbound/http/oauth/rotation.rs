//! A refresh token that its server may rotate (RFC 6749, 6), shared by all runtimes through the cluster.
//!
//! A runtime spends the token only under a lease, which it takes by compare-and-swap and releases by storing the successor.
//! A lease ends when it has not changed for [`TOKEN_LEASE`], so no clocks are compared.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_env::{OsRandom, Random};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use super::seal::Seal;
use super::{AccessToken, Issued};
use crate::cluster::state::{Register, StateError};
use crate::failure::Failure;
use crate::limits::{API_BACKOFF_MAX, API_RETRY_TIME, JOB_RENEWAL, TOKEN_LEASE, TOKEN_POLL_PAUSE};

/// The stored form, as encrypted JSON.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Entry {
    /// The number of rotations. The highest wins, also over a restored backup.
    generation: u64,
    /// `None` until the first rotation.
    refresh_token: Option<String>,
    /// The last one issued, which saves the other runtimes a rotation.
    access_token: Option<AccessToken>,
    /// A random number of the refresh in flight.
    lease: Option<u64>,
}

/// The part of [`Register`] that a rotation uses.
pub(super) trait Store: Send + Sync + 'static {
    fn swap(
        &self,
        expected: Option<&str>,
        value: Option<&str>,
    ) -> impl Future<Output = Result<Option<String>, StateError>> + Send;
}

impl Store for Register {
    async fn swap(
        &self,
        expected: Option<&str>,
        value: Option<&str>,
    ) -> Result<Option<String>, StateError> {
        Register::swap(self, expected, value).await
    }
}

/// The successors of one configured token.
pub(super) struct Rotation<S> {
    store: S,
    seal: Seal,
    /// For the log.
    process_id: String,
    local: Mutex<Local>,
}

#[derive(Default)]
struct Local {
    /// The newest entry that this runtime knows, without a lease.
    entry: Entry,
    /// The lease that this runtime holds, or may hold.
    lease: Option<u64>,
    /// A task retries the release.
    is_pending: bool,
}

impl<S> Drop for Rotation<S> {
    fn drop(&mut self) {
        let local = self.local.get_mut();
        if local.lease.is_some() && local.entry.generation > 0 {
            tracing::error!(
                process = self.process_id,
                "the connectors stop before a rotated refresh token is stored; if calls fail with OAUTH_FAILED, \
                 configure a new one"
            );
        }
    }
}

enum Acquired {
    Lease,
    /// Another runtime has refreshed.
    Shared(AccessToken),
}

impl<S: Store> Rotation<S> {
    pub(super) fn new(store: S, seal: Seal, process_id: String) -> Self {
        Self { store, seal, process_id, local: Mutex::default() }
    }

    /// A stored access token that `is_usable`, or else the one that `spend` gets for the current refresh token, which is
    /// `None` for the configured one. The flag says that it was stored. This future must not be cancelled.
    pub(super) async fn refresh<F: Future<Output = Result<Issued, Failure>>>(
        self: Arc<Self>,
        is_usable: impl Fn(&AccessToken) -> bool,
        spend: impl FnOnce(Option<String>) -> F,
    ) -> Result<(AccessToken, bool), Failure> {
        let mut local = self.local.lock().await;
        let result = match self.acquire(&mut local, is_usable).await {
            Ok(Acquired::Shared(token)) => Ok((token, true)),
            Ok(Acquired::Lease) => {
                let issued = tokio::select! {
                    issued = spend(local.entry.refresh_token.clone()) => issued,
                    never = self.renew(&local) => never,
                };
                issued.map(|Issued { access_token, successor }| {
                    local.entry.generation += u64::from(successor.is_some());
                    local.entry.refresh_token = successor.or(local.entry.refresh_token.take());
                    local.entry.access_token = Some(access_token.clone());
                    (access_token, false)
                })
            }
            Err(failure) => Err(failure),
        };
        // The job waits for this, and so does a shutdown.
        let deadline =
            Instant::now() + if result.is_ok() { API_RETRY_TIME } else { Duration::ZERO };
        while let Err(error) = self.release(&mut local).await {
            if is_transient(&error) && Instant::now() < deadline {
                sleep(TOKEN_POLL_PAUSE).await;
                continue;
            }
            if local.entry.generation > 0 {
                tracing::error!(process = self.process_id, %error, "a rotated refresh token is only in memory; retrying to store it");
            }
            if !std::mem::replace(&mut local.is_pending, true) {
                skep_env::task::spawn(self.clone().release_later());
            }
            break;
        }
        result
    }

    async fn acquire(
        &self,
        local: &mut Local,
        is_usable: impl Fn(&AccessToken) -> bool,
    ) -> Result<Acquired, Failure> {
        let own = local.lease.unwrap_or_else(|| OsRandom.next_u64());
        // The stored text, and since when the cluster has shown it without an outage.
        let (mut seen, mut since, mut reached) = (None, Instant::now(), Instant::now());
        let mut offer: Option<String> = None;
        loop {
            let offered = offer.take();
            let expected = offered.as_ref().and(seen.as_deref());
            let stored = match self.store.swap(expected, offered.as_deref()).await {
                Ok(stored) if offered.is_some() && stored == offered => return Ok(Acquired::Lease),
                Ok(stored) => stored,
                // No runtime can store one, so each has only its memory.
                Err(StateError::Unsupported) => {
                    local.lease = Some(own);
                    return Ok(Acquired::Lease);
                }
                Err(error) if is_transient(&error) && reached.elapsed() < API_RETRY_TIME => {
                    sleep(API_BACKOFF_MAX).await;
                    since = Instant::now();
                    continue;
                }
                Err(error) => {
                    let message = format!(
                        "the refresh token was not used, because its successor could not be stored: {error}"
                    );
                    return Err(Failure { is_permanent: !is_transient(&error), ..message.into() });
                }
            };
            reached = Instant::now();
            if stored != seen {
                (seen, since) = (stored, reached);
            }
            let mut entry = self
                .open(seen.as_deref())
                .ok_or("the stored refresh token is damaged; configure a new one")?;
            let lease = entry.lease.take();
            if entry.generation >= local.entry.generation {
                local.entry = entry;
            }
            if let Some(token) = local.entry.access_token.clone().filter(&is_usable) {
                return Ok(Acquired::Shared(token));
            }
            if lease.is_none_or(|it| it == own) || since.elapsed() >= TOKEN_LEASE {
                local.lease = Some(own);
                offer = Some(self.sealed(&local.entry, Some(own)));
            } else {
                sleep(TOKEN_POLL_PAUSE).await;
            }
        }
    }

    /// Never resolves. A lost lease does not abort the request, which may have spent the token.
    async fn renew<T>(&self, local: &Local) -> T {
        loop {
            sleep(JOB_RENEWAL).await;
            let Ok(stored) = self.store.swap(None, None).await else { continue };
            if self.open(stored.as_deref()).is_some_and(|it| it.lease == local.lease) {
                let renewed = self.sealed(&local.entry, local.lease);
                let _ = self.store.swap(stored.as_deref(), Some(&renewed)).await;
            }
        }
    }

    /// Stores the local entry without a lease, unless the cluster has a newer one.
    async fn release(&self, local: &mut Local) -> Result<(), StateError> {
        if local.lease.is_none() {
            return Ok(());
        }
        let mut stored = match self.store.swap(None, None).await {
            Err(StateError::Unsupported) if local.entry.generation == 0 => None,
            other => other?,
        };
        while let Some(entry) = self.open(stored.as_deref())
            && (entry.lease == local.lease || entry.generation < local.entry.generation)
        {
            // A token that does not rotate leaves nothing behind.
            let value = (local.entry.generation > 0).then(|| self.sealed(&local.entry, None));
            stored = self.store.swap(stored.as_deref(), value.as_deref()).await?;
        }
        local.lease = None;
        Ok(())
    }

    async fn release_later(self: Arc<Self>) {
        loop {
            sleep(JOB_RENEWAL).await;
            let mut local = self.local.lock().await;
            if self.release(&mut local).await.is_ok() {
                local.is_pending = false;
                return tracing::info!(
                    process = self.process_id,
                    "the refresh token is stored again"
                );
            }
        }
    }

    fn sealed(&self, entry: &Entry, lease: Option<u64>) -> String {
        self.seal.encrypt(serde_json::json!(Entry { lease, ..entry.clone() }).to_string().into())
    }

    fn open(&self, stored: Option<&str>) -> Option<Entry> {
        let Some(text) = stored else { return Some(Entry::default()) };
        serde_json::from_slice(&self.seal.decrypt(text)?).ok()
    }
}

fn is_transient(error: &StateError) -> bool {
    matches!(error, StateError::Failed(it) if it.is_transient())
}

#[cfg(test)]
mod tests;
