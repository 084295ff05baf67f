//! A gateway's replica of identity data. It follows the change log of partition 1's leader.
//!
//! The replica is as fresh as the last time a quorum acknowledged the leader that it read, so a deposed leader cannot
//! keep it alive. Pages are applied together once the last one has arrived: readers see only committed versions.

use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use skep_broker_api::read::{IdentityPage, IdentityQuery, IdentityVersion};
use skep_env::Clock;
use skep_protocol::access::Rights;
use skep_protocol::{DEFAULT_TENANT, EntityType, IdentityRecord};
use tokio::sync::watch;

use super::directory::Directory;
use super::resolve::{self, Subject};
use super::rights_cache::RightsCache;
use crate::error::{GatewayError, Result};
use crate::limits::{IDENTITY_POLL_INTERVAL, IDENTITY_POLL_TIMEOUT_MIN, REQUEST_TIMEOUT_DEFAULT};
use crate::service::access::{IdentitySource, Node, Principal};
use crate::service::{AccessPolicy, Gateway};

/// The settings of a gateway's replica of identity data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IdentityOptions {
    /// How long the replica is used without a confirmation from partition 1.
    pub max_age: Duration,
    /// Users and groups come from an identity provider, so members and owners need not be stored.
    pub has_identity_provider: bool,
    /// A token with the name of a stored user is rejected.
    pub excludes_stored_users: bool,
    /// Neither a token nor a certificate can identify a client.
    pub excludes_clients: bool,
    /// No provider has a groups claim.
    pub excludes_token_groups: bool,
}

/// A time before all others, in microseconds of the monotonic clock.
const NEVER: i64 = i64::MIN;

pub(crate) struct IdentityReplica {
    clock: Arc<dyn Clock>,
    policy: AccessPolicy,
    /// Set while the replica is kept up to date. Without it, it is loaded on demand.
    pub(super) options: OnceLock<IdentityOptions>,
    /// This node has not applied its configured data yet, so a login might fail wrongly.
    pub(super) is_initializing: AtomicBool,
    /// Why initialization cannot finish at the cluster's feature level.
    pub(super) level_too_low: Mutex<Option<String>>,
    /// The last result of `check` that subscribers know of.
    pub(super) was_usable: AtomicBool,
    directory: RwLock<Directory>,
    /// Written only while `directory` is locked, so it never holds rights of an earlier version.
    cache: Mutex<RightsCache>,
    /// The replica has every change that was committed before this time.
    confirmed_us: AtomicI64,
    /// Locked for the duration of a refresh.
    progress: tokio::sync::Mutex<Progress>,
    changes: watch::Sender<()>,
}

struct Progress {
    /// Versions and positions of different incarnations are not comparable.
    incarnation: Option<u64>,
    version: IdentityVersion,
    /// The log position that the last refresh has read.
    position: u64,
    /// When the last successful refresh started.
    started_us: i64,
    /// When `version` arrived.
    changed_us: i64,
}

fn changed_leader() -> GatewayError {
    GatewayError::unavailable(
        "Expected current identity data, but partition 1 is changing its leader; retry with backoff",
    )
}

impl IdentityReplica {
    pub(crate) fn new(clock: Arc<dyn Clock>, policy: AccessPolicy) -> Self {
        let version = IdentityVersion::default();
        Self {
            clock,
            policy,
            options: OnceLock::new(),
            is_initializing: AtomicBool::new(false),
            level_too_low: Mutex::default(),
            was_usable: AtomicBool::new(false),
            directory: RwLock::new(Directory::new()),
            cache: Mutex::new(RightsCache::new()),
            confirmed_us: AtomicI64::new(NEVER),
            progress: Progress {
                incarnation: None,
                version,
                position: 0,
                started_us: NEVER,
                changed_us: NEVER,
            }
            .into(),
            changes: watch::Sender::default(),
        }
    }

    fn now_us(&self) -> i64 {
        self.clock.monotonic_us().cast_signed()
    }

    pub(super) fn directory(&self) -> RwLockReadGuard<'_, Directory> {
        self.directory.read()
    }

    /// Fails if the replica is kept up to date, but must not be used now.
    pub(crate) fn check(&self) -> Result<()> {
        let Some(IdentityOptions { max_age, .. }) = self.options.get() else { return Ok(()) };
        let confirmed_us = self.confirmed_us.load(Ordering::Acquire);
        if confirmed_us == NEVER || self.is_initializing.load(Ordering::Acquire) {
            if let Some(reason) = &*self.level_too_low.lock() {
                return Err(GatewayError::unavailable(format!(
                    "This gateway cannot check access: {reason}"
                )));
            }
            return Err(GatewayError::unavailable(
                "This gateway has not loaded the users and authorizations yet; retry with backoff",
            ));
        }
        let age_us = u64::try_from(self.now_us().saturating_sub(confirmed_us)).unwrap_or(0);
        if Duration::from_micros(age_us) > *max_age {
            return Err(GatewayError::unavailable(format!(
                "This gateway cannot check access: the leader of partition 1 has not confirmed the users and \
                 authorizations for more than {max_age:?}; retry with backoff, or use another gateway"
            )));
        }
        Ok(())
    }

    /// Loads the changes that were committed before this call. `position` is a log position that must be included.
    pub(super) async fn refresh(
        &self,
        node: &Node,
        position: u64,
        timeout: Duration,
    ) -> Result<()> {
        let called_us = self.now_us();
        let progress = tokio::time::timeout(REQUEST_TIMEOUT_DEFAULT, self.progress.lock()).await;
        let mut progress = progress.map_err(|_| changed_leader())?;
        // Callers that waited together share one refresh.
        if progress.started_us <= called_us || progress.position < position {
            let started_us = self.now_us();
            self.load(node, &mut progress, timeout).await?;
            progress.started_us = started_us;
        }
        if progress.position < position { Err(changed_leader()) } else { Ok(()) }
    }

    async fn load(&self, node: &Node, progress: &mut Progress, timeout: Duration) -> Result<()> {
        let (mut version, mut replacement, mut pages) = (progress.version, None, Vec::new());
        let incarnation = node.incarnation();
        if progress.incarnation.is_some() && progress.incarnation != incarnation {
            let (directory, base) = self.load_all(node, NEVER, timeout).await?;
            (replacement, version) = (Some(directory), base);
        }
        let confirmed_us = loop {
            let query = IdentityQuery { version: Some(version), after: None };
            let (page, confirmed_us) = self.read(node, query, timeout).await?;
            if page.is_version_unknown {
                if replacement.is_some() {
                    return Err(changed_leader());
                }
                let (directory, base) = self.load_all(node, progress.changed_us, timeout).await?;
                (replacement, version, pages) = (Some(directory), base, Vec::new());
                continue;
            }
            let (more, position) = (page.more, page.position);
            version = page.version;
            pages.push(page);
            if !more {
                progress.position = position;
                break confirmed_us;
            }
        };
        // The pages may be of two incarnations.
        if incarnation != node.incarnation() && incarnation.is_some() {
            return Err(changed_leader());
        }
        progress.incarnation = node.incarnation();
        let is_changed = version != progress.version || replacement.is_some();
        if is_changed {
            self.publish(replacement, pages);
            (progress.version, progress.changed_us) = (version, self.now_us());
        }
        self.confirmed_us.fetch_max(confirmed_us, Ordering::AcqRel);
        if is_changed {
            self.changes.send_replace(());
        }
        Ok(())
    }

    /// Reads all rows. They are consistent once the changes since the returned version are applied.
    async fn load_all(
        &self,
        node: &Node,
        changed_us: i64,
        timeout: Duration,
    ) -> Result<(Directory, IdentityVersion)> {
        let (mut page, confirmed_us) = self.read(node, IdentityQuery::default(), timeout).await?;
        // A leader whose quorum is older than the replica's version may be deposed, and behind it.
        if confirmed_us < changed_us {
            return Err(changed_leader());
        }
        let (mut directory, base) = (Directory::new(), page.version);
        loop {
            let last = page.rows.last().filter(|_| page.more);
            let after = last.map(|row| IdentityRecord::of_row_key(row.row_key()));
            directory.apply(page);
            if after.is_none() {
                return Ok((directory, base));
            }
            page = self.read(node, IdentityQuery { version: Some(base), after }, timeout).await?.0;
            if page.is_version_unknown {
                return Err(changed_leader());
            }
        }
    }

    /// A page, and a time at which its source was certainly the leader.
    async fn read(
        &self,
        node: &Node,
        query: IdentityQuery,
        timeout: Duration,
    ) -> Result<(IdentityPage, i64)> {
        let sent_us = self.now_us();
        let page = node.read_identity(query, timeout).await?;
        let confirmed_us = sent_us.saturating_sub_unsigned(page.quorum_age_us);
        Ok((page, confirmed_us))
    }

    fn publish(&self, replacement: Option<Directory>, pages: Vec<IdentityPage>) {
        let mut directory = self.directory.write();
        let old_directory = replacement.map(|it| std::mem::replace(&mut *directory, it));
        pages.into_iter().for_each(|page| directory.apply(page));
        let old_cache = std::mem::replace(&mut *self.cache.lock(), RightsCache::new());
        // Freeing them takes a while, so the lock goes first.
        drop(directory);
        drop((old_directory, old_cache));
    }

    async fn poll(&self, node: &Node) {
        let mut timeout = IDENTITY_POLL_TIMEOUT_MIN;
        loop {
            // A short timeout leaves a silent leader soon. It grows, because a slow disk delays reads too.
            timeout = match self.refresh(node, 0, timeout).await {
                Ok(()) => IDENTITY_POLL_TIMEOUT_MIN,
                Err(error) => {
                    tracing::debug!(%error, "cannot refresh the identity data");
                    REQUEST_TIMEOUT_DEFAULT.min(timeout * 2)
                }
            };
            tokio::time::sleep(IDENTITY_POLL_INTERVAL).await;
        }
    }

    /// Notifies open streams when the replica expires, and when it is usable again.
    async fn watch_age(&self) {
        loop {
            let checked = self.check();
            if self.was_usable.swap(checked.is_ok(), Ordering::AcqRel) != checked.is_ok() {
                match checked {
                    Ok(()) => tracing::info!("the identity data is current"),
                    Err(error) => tracing::error!(%error, "rejecting all requests"),
                }
                self.changes.send_replace(());
            }
            tokio::time::sleep(IDENTITY_POLL_INTERVAL).await;
        }
    }
}

impl IdentitySource for IdentityReplica {
    fn rights(&self, principal: &Arc<Principal>) -> Result<Arc<Rights>> {
        self.check()?;
        let is_token = principal.claims.is_some();
        if is_token && let Some(rights) = self.cache.lock().of_token(principal) {
            return Ok(rights);
        }
        let directory = self.directory();
        if let Some(own) = &principal.own_rights {
            // Listed, because a job activation has to name its tenants.
            let named = directory.all(EntityType::Tenant).take_while(|_| self.policy.has_tenants);
            let tenants = named.map(|it| &*it.id).chain([DEFAULT_TENANT]).collect();
            return Ok(Arc::new(Rights { tenants, ..Rights::clone(own) }));
        }
        let subject = Subject::of(principal, &directory);
        let cached = self.cache.lock().of_subject(&subject);
        let rights = cached.unwrap_or_else(|| {
            let (rights, ids) = resolve::rights(&subject, &directory, self.policy);
            let rights = Arc::new(rights);
            self.cache.lock().insert_subject(subject, rights.clone(), ids);
            rights
        });
        if is_token {
            self.cache.lock().insert_token(principal, &rights);
        }
        Ok(rights)
    }

    fn password_hash(&self, username: &str) -> Result<Option<Arc<str>>> {
        self.check()?;
        let directory = self.directory();
        Ok(directory.get(EntityType::User, username).map(|it| it.password_hash.phc.as_str().into()))
    }

    fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }
}

impl Gateway {
    pub(crate) fn identity_replica(&self) -> &Arc<IdentityReplica> {
        &self.inner.identity_replica
    }

    /// Makes the cluster's identity data the source of this gateway's access checks. The future keeps it up to date and
    /// never ends. Requests are UNAVAILABLE until [`Gateway::finish_initialization`].
    pub fn follow_identity(
        &self,
        options: IdentityOptions,
    ) -> impl Future<Output = ()> + Send + use<> {
        let (gateway, replica) = (self.clone(), self.identity_replica().clone());
        replica.is_initializing.store(true, Ordering::Release);
        let _ = replica.options.set(options);
        self.set_identity(replica.clone());
        async move {
            tokio::join!(replica.poll(gateway.node()), replica.watch_age());
        }
    }

    /// Reads the identity data, with every change that any gateway has acknowledged.
    pub(in crate::service) async fn with_directory<T>(
        &self,
        read: impl FnOnce(&Directory) -> T,
    ) -> Result<T> {
        let replica = self.identity_replica();
        replica.refresh(self.node(), 0, REQUEST_TIMEOUT_DEFAULT).await?;
        Ok(read(&replica.directory()))
    }

    /// Like [`Gateway::with_directory`], but a replica that is kept up to date is read as access checks see it.
    pub(in crate::service) async fn with_cached_directory<T>(
        &self,
        read: impl FnOnce(&Directory) -> T,
    ) -> Result<T> {
        let replica = self.identity_replica();
        if replica.options.get().is_none() {
            return self.with_directory(read).await;
        }
        replica.check().map(|()| read(&replica.directory()))
    }
}
