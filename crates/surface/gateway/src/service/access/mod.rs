//! Access control: a request becomes a [`Call`], and an authorized call becomes a [`Scope`].
//!
//! Only this module can reach the backend. [`Call::authorize`] checks what is known before a request runs: the login,
//! the tenants that it names, and global permissions. The rest depends on the resource: commands carry the caller's
//! rights to the engine, and the reads of `node.rs` filter rows.

mod admitted;
mod audited;
mod authenticated;
mod dispatch;
mod guards;
mod node;
mod operation;
pub(crate) mod password;
mod policy;
mod principal;
mod protection;
mod rate_limit;
pub(super) mod reads;

use std::borrow::Cow;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, LazyLock};

use http::Extensions;
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::{Caller, DEFAULT_TENANT};

use self::admitted::Admitted;
use self::audited::Endpoint;
pub(crate) use self::audited::{McpTool, RoutePath};
pub(crate) use self::authenticated::AuthenticatedCaller;
pub(crate) use self::dispatch::Dispatched;
pub(crate) use self::node::Node;
use self::operation::Rule;
pub(crate) use self::operation::{Flag, Operation};
pub use self::policy::AccessPolicy;
pub(crate) use self::policy::IdentitySource;
pub(crate) use self::principal::{Peer, Principal, Revocation};
pub(super) use self::rate_limit::RateLimiter;
pub use self::rate_limit::TenantRateLimits;
use super::Gateway;
use super::validate::excerpt;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::service::validate;

/// The tenants of most requests.
static ONLY_DEFAULT_TENANT: LazyLock<[String; 1]> = LazyLock::new(|| [DEFAULT_TENANT.to_owned()]);

/// The transport of a request, as labelled in metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Grpc,
    Rest,
}

/// A request and its caller, before authorization.
#[derive(Clone)]
pub(crate) struct Call {
    gateway: Gateway,
    protocol: Protocol,
    /// `None` for an anonymous request.
    authenticated: Option<Arc<AuthenticatedCaller>>,
    /// The tenants that the request names, the default one as `<default>`.
    tenant_ids: Cow<'static, [String]>,
    /// Of an authenticated HTTP request.
    endpoint: Option<Endpoint>,
}

/// A caller that is authorized for one operation. All commands and queries are its methods.
#[derive(Clone)]
pub(crate) struct Scope {
    call: Call,
    operation: Operation,
    /// `None` if the API is unprotected.
    rights: Option<Arc<Rights>>,
}

impl Call {
    /// The call of the [`AuthenticatedCaller`] or [`Principal`] in a request's extensions; anonymous if there is none.
    pub(crate) fn new(gateway: &Gateway, protocol: Protocol, request: &Extensions) -> Self {
        let authenticated = request.get::<Arc<AuthenticatedCaller>>().cloned().or_else(|| {
            let principal = request.get::<Arc<Principal>>()?.clone();
            Some(AuthenticatedCaller::new(principal, request.get::<Peer>().map(|it| it.address)))
        });
        Self::of(gateway, protocol, authenticated)
    }

    pub(crate) fn of(
        gateway: &Gateway,
        protocol: Protocol,
        authenticated: Option<Arc<AuthenticatedCaller>>,
    ) -> Self {
        let (gateway, tenant_ids) = (gateway.clone(), Cow::Owned(Vec::new()));
        Self { gateway, protocol, authenticated, tenant_ids, endpoint: None }
    }

    fn principal(&self) -> Option<&Arc<Principal>> {
        self.authenticated.as_ref().map(|it| &it.principal)
    }

    /// The caller, without rights.
    fn caller(&self) -> Caller {
        self.authenticated.as_ref().map(|it| it.caller.clone()).unwrap_or_default()
    }

    /// Sets the tenants that the request names. An empty id, or none at all, means the default tenant.
    pub(crate) fn for_tenants(mut self, tenant_ids: impl IntoIterator<Item = String>) -> Self {
        let mut others = tenant_ids.into_iter().peekable();
        let first = others.next().unwrap_or_default();
        let named = |id: String| if id.is_empty() { DEFAULT_TENANT.to_owned() } else { id };
        self.tenant_ids =
            if (first.is_empty() || first == DEFAULT_TENANT) && others.peek().is_none() {
                Cow::Borrowed(ONLY_DEFAULT_TENANT.as_slice())
            } else {
                Cow::Owned(std::iter::once(first).chain(others).map(named).collect::<Vec<_>>())
            };
        self
    }

    /// Sets the tenant whose settings the request is about. Like the tenant itself, they can be prepared while
    /// multi-tenancy is off.
    pub(crate) fn for_tenant_settings(self, tenant_id: &str) -> Self {
        if self.gateway.policy().has_tenants {
            self.for_tenants([tenant_id.to_owned()])
        } else {
            self
        }
    }

    /// Authorizes the call, runs `request` in its scope, and records latency and errors.
    pub(crate) async fn run<T: Send, F: Future<Output = Result<T>> + Send>(
        self,
        operation: Operation,
        request: impl FnOnce(Scope) -> F,
    ) -> Result<T> {
        let (admitted, scope) = Admitted::new(self, operation)?;
        let (mut request, mut response) = (pin!(request(scope)), None);
        let mut erased =
            poll_fn(|context| request.as_mut().poll(context).map_ok(|it| response = Some(it)));
        admitted.run(&mut erased).await?;
        Ok(response.expect("a request that has succeeded has a response"))
    }

    /// The scope for a long poll or a job stream, whose duration is no latency.
    pub(crate) fn authorize(self, operation: Operation) -> Result<Scope> {
        let audited = self.audited(operation);
        let scope = self.check(operation);
        audited.ends_with(scope.as_ref().err());
        scope
    }

    fn check(self, operation: Operation) -> Result<Scope> {
        let mut scope = Scope { call: self, operation, rights: None };
        scope.check()?;
        Ok(scope)
    }

    /// The caller's rights, if its credentials are still valid; `None` if the API is unprotected.
    fn current_rights(&self) -> Result<Option<Arc<Rights>>> {
        if !self.gateway.policy().authenticates {
            return Ok(None);
        }
        let unauthenticated = |reason| GatewayError::new(ErrorKind::Unauthenticated, reason);
        let principal = self
            .principal()
            .ok_or_else(|| unauthenticated("Expected credentials, but the request has none"))?;
        if !principal.is_valid_at(self.gateway.inner.clock.now_ms()) {
            return Err(unauthenticated("The credentials have expired: authenticate again"));
        }
        let identity = self.gateway.identity()?;
        if principal.own_rights.is_none() && principal.conflicts_with_stored_user(&**identity)? {
            return Err(unauthenticated(match principal.password_hash {
                Some(_) => "The password has changed, or the user was deleted: authenticate again",
                None => "The token's username belongs to a stored user",
            }));
        }
        identity.rights(principal).map(Some)
    }
}

impl Scope {
    pub(crate) fn gateway(&self) -> &Gateway {
        &self.call.gateway
    }

    /// The authenticated caller.
    pub(crate) fn principal(&self) -> Option<&Arc<Principal>> {
        self.call.principal()
    }

    /// The caller's rights when the scope was made; `None` if the API is unprotected.
    pub(crate) fn rights(&self) -> Option<&Arc<Rights>> {
        self.rights.as_ref()
    }

    /// The tenants that the request names, the default one as `<default>`.
    pub(crate) fn tenant_ids(&self) -> &[String] {
        &self.call.tenant_ids
    }

    /// The tenant that the request names, as records store it: empty for the default tenant.
    pub(crate) fn record_tenant(&self) -> String {
        self.tenant_ids().first().filter(|id| *id != DEFAULT_TENANT).cloned().unwrap_or_default()
    }

    /// Authorizes the call again, with the caller's current rights: for long polls and streams.
    pub(crate) fn renewed(&self) -> Result<Self> {
        self.call.clone().check(self.operation)
    }

    /// Checks a permission on a resource that the request names.
    pub(crate) fn require(&self, permission: Permission, id: &str) -> Result<()> {
        if self.rights().is_none_or(|rights| rights.allows(permission, id)) {
            return Ok(());
        }
        Err(GatewayError::forbidden(permission.denial(Some(&excerpt(id)))))
    }

    /// The caller of this operation's commands, with the rights that the engine has to check.
    fn caller(&self) -> Caller {
        let Some(authenticated) = &self.call.authenticated else { return Caller::default() };
        let needed = self.rights().map(|all| authenticated.needed_rights(self.operation, all));
        authenticated.caller.with_rights(needed)
    }

    /// Looks up the rights and makes the checks. After an error the scope must not reach the backend.
    fn check(&mut self) -> Result<()> {
        self.gateway().check_protection_for(self.operation)?;
        self.rights = self.call.current_rights()?;
        self.check_tenants()?;
        self.check_global_permission()
    }

    fn check_tenants(&self) -> Result<()> {
        for id in self.tenant_ids() {
            if !self.gateway().policy().has_tenants && id != DEFAULT_TENANT {
                return Err(validate::mismatch(
                    format!("the tenant '{DEFAULT_TENANT}' or none, because multi-tenancy is off"),
                    id,
                ));
            }
            if self.rights().is_some_and(|rights| !rights.has_tenant(id)) {
                let reason = format!(
                    "Expected to perform the operation for tenant '{}', but the caller is not assigned to this tenant",
                    excerpt(id)
                );
                return Err(GatewayError::forbidden(reason));
            }
        }
        Ok(())
    }

    fn check_global_permission(&self) -> Result<()> {
        let (Some(rights), Rule::Global) = (self.rights(), self.operation.rule()) else {
            return Ok(());
        };
        let permissions = self.operation.permissions();
        if permissions.iter().any(|it| *rights.ids(*it) == Ids::All) {
            return Ok(());
        }
        let reason = permissions.first().map(|it| it.denial(None));
        Err(GatewayError::forbidden(reason.unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::FakeBroker;

    #[test]
    fn only_the_default_tenant_exists() {
        let gateway = Arc::new(FakeBroker::echo(1)).gateway();
        let denial = |tenants: &[&str]| {
            let call = Call::new(&gateway, Protocol::Rest, &Extensions::new());
            let call = call.for_tenants(tenants.iter().map(|id| (*id).to_owned()));
            call.authorize(Operation::Deploy).err()
        };
        assert_eq!(denial(&["", "<default>"]), None);
        assert_eq!(denial(&["<default>", "red"]).unwrap().kind, ErrorKind::InvalidArgument);
        assert!(denial(&[&"red".repeat(100_000)]).unwrap().message.len() < 500);
    }
}
