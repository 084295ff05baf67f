//! An identity source whose rights a test sets directly.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_protocol::access::Rights;
use tokio::sync::watch;

use crate::backend::Backend;
use crate::error::GatewayError;
use crate::service::access::{IdentitySource, Principal};
use crate::service::{AccessPolicy, Address, Gateway};

/// The request extension of an authenticated user.
pub(crate) fn user(name: &str) -> Arc<Principal> {
    Arc::new(Principal { id: name.to_owned(), ..Principal::default() })
}

#[derive(Default)]
pub(crate) struct FakeIdentity {
    rights: Mutex<BTreeMap<String, Arc<Rights>>>,
    pub(crate) password_hashes: Mutex<BTreeMap<String, Arc<str>>>,
    changes: watch::Sender<()>,
}

impl FakeIdentity {
    /// A gateway that makes every check, with this source.
    pub(crate) fn protect(self: &Arc<Self>, backend: Arc<dyn Backend>) -> Gateway {
        let policy = AccessPolicy {
            authenticates: true,
            authorizes: true,
            has_tenants: true,
            ..AccessPolicy::default()
        };
        let address = Address { host: "127.0.0.1".to_owned(), port: 26500 };
        let gateway =
            Gateway::with_policy(backend, Arc::new(skep_env::SystemClock), address, policy);
        gateway.set_identity(self.clone());
        gateway
    }

    /// Replaces the rights of a principal. Unknown principals have none.
    pub(crate) fn grant(&self, id: &str, rights: Rights) {
        self.rights.lock().insert(id.to_owned(), Arc::new(rights));
        self.changes.send_replace(());
    }
}

impl IdentitySource for FakeIdentity {
    fn rights(&self, principal: &Arc<Principal>) -> Result<Arc<Rights>, GatewayError> {
        Ok(self.rights.lock().get(&principal.id).cloned().unwrap_or_default())
    }

    fn password_hash(&self, username: &str) -> Result<Option<Arc<str>>, GatewayError> {
        Ok(self.password_hashes.lock().get(username).cloned())
    }

    fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }
}
