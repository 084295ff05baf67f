//! Keeps the scope of a long poll or a job stream in step with its caller's rights and credentials.

use std::collections::BTreeSet;
use std::future::pending;
use std::time::Duration;

use skep_protocol::access::Ids;
use skep_protocol::{DEFAULT_TENANT, permission};
use tokio::sync::watch;

use crate::error::Result;
use crate::service::Scope;
use crate::service::access::Principal;

/// A scope that outlives the check of its request.
pub(super) struct RenewedScope {
    pub(super) scope: Scope,
    /// `None` if the API is unprotected.
    changes: Option<watch::Receiver<()>>,
}

/// The result of a renewal that did not fail.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Renewal {
    /// The caller may get the same jobs as before.
    Unchanged,
    /// The caller may get other jobs. Those that are in transit have to go back.
    Changed,
    /// The caller's credentials have expired.
    Expired,
    /// The caller has logged out, or the key of its token was withdrawn. Jobs that are in transit have to go back.
    Revoked,
}

impl RenewedScope {
    pub(super) fn new(scope: Scope) -> Result<Self> {
        let mut changes = None;
        if scope.rights().is_some() {
            // The rights may have changed between the request's check and this subscription.
            changes.insert(scope.gateway().identity()?.changes()).mark_changed();
        }
        Ok(Self { scope, changes })
    }

    /// Authorizes the caller again if the identity data has changed.
    pub(super) fn renew(&mut self) -> Result<Renewal> {
        self.scope.gateway().check_protection()?;
        if let Some(end) = self.end() {
            return Ok(end);
        }
        let changed = self.changes.as_mut().filter(|it| it.has_changed().unwrap_or(true));
        let Some(changes) = changed else { return Ok(Renewal::Unchanged) };
        changes.mark_unchanged();
        let renewed = match self.scope.renewed() {
            Ok(renewed) => renewed,
            Err(error) => return self.end().ok_or(error),
        };
        let is_same = renewed.job_rights() == self.scope.job_rights();
        self.scope = renewed;
        Ok(if is_same { Renewal::Unchanged } else { Renewal::Changed })
    }

    /// Resolves when [`RenewedScope::renew`] may have something to do.
    pub(super) async fn due(&mut self) {
        let validity = self.validity();
        let expiry = async {
            match validity {
                Some(validity) => tokio::time::sleep(validity).await,
                None => pending().await,
            }
        };
        let revocation = self.scope.principal().and_then(|it| it.revocation.as_ref());
        let revoked = async {
            match revocation {
                Some(revocation) => revocation.revoked().await,
                None => pending().await,
            }
        };
        let Some(changes) = &mut self.changes else { return pending().await };
        tokio::select! {
            biased;
            Ok(()) = changes.changed() => changes.mark_changed(),
            () = expiry => {}
            () = revoked => {}
        }
    }

    /// Why the credentials have ended, if they have.
    fn end(&self) -> Option<Renewal> {
        if self.principal()?.is_revoked() {
            return Some(Renewal::Revoked);
        }
        (self.validity() == Some(Duration::ZERO)).then_some(Renewal::Expired)
    }

    /// `None` if the API is unprotected.
    fn principal(&self) -> Option<&Principal> {
        self.changes.as_ref().and(self.scope.principal()).map(|it| &**it)
    }

    /// The time until the credentials expire, if they do.
    fn validity(&self) -> Option<Duration> {
        let expires_ms = self.principal()?.expires_ms?;
        let left_ms = expires_ms.saturating_sub(self.scope.gateway().inner.clock.now_ms());
        Some(Duration::from_millis(u64::try_from(left_ms).unwrap_or_default()))
    }
}

impl Scope {
    /// The tenants of an activation: those that the request names, else all of the caller's. Empty for the default
    /// tenant alone, as earlier releases expect.
    pub(super) fn job_tenants(&self) -> Vec<String> {
        let ids: BTreeSet<&String> = match (self.tenant_ids(), self.rights().map(|it| &it.tenants))
        {
            ([], Some(Ids::Only(assigned))) => assigned.iter().collect(),
            (named, _) => named.iter().collect(),
        };
        if ids.iter().all(|id| *id == DEFAULT_TENANT) {
            Vec::new()
        } else {
            ids.into_iter().cloned().collect()
        }
    }

    /// The part of the rights that selects jobs.
    fn job_rights(&self) -> Option<[&Ids; 2]> {
        let rights = self.rights()?;
        Some([&rights.tenants, rights.ids(permission!(ProcessDefinition: UpdateProcessInstance))])
    }
}
