//! A principal as the sender of commands. Requests with the same credentials can share one.

use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_protocol::Caller;
use skep_protocol::access::Rights;

use super::{Operation, Principal};

/// A principal, and the address that it has connected from.
pub(crate) struct AuthenticatedCaller {
    pub(crate) principal: Arc<Principal>,
    /// Without rights.
    pub(super) caller: Caller,
    /// At most one for each operation.
    restricted: Mutex<Vec<Restricted>>,
}

/// The part of `all` that the commands of an operation carry.
struct Restricted {
    operation: Operation,
    all: Arc<Rights>,
    needed: Arc<Rights>,
}

impl AuthenticatedCaller {
    pub(crate) fn new(principal: Arc<Principal>, address: Option<IpAddr>) -> Arc<Self> {
        let caller = Caller::authenticated(&principal.id, principal.is_client, address);
        Arc::new(Self { principal, caller, restricted: Mutex::default() })
    }

    /// The same caller, acting through an MCP tool.
    pub(super) fn with_mcp_tool(&self, name: &str) -> Arc<Self> {
        let caller = self.caller.clone().with_mcp_tool(name);
        Arc::new(Self { principal: self.principal.clone(), caller, restricted: Mutex::default() })
    }

    /// The part of its current rights that the engine has to check for an operation.
    pub(super) fn needed_rights(&self, operation: Operation, all: &Arc<Rights>) -> Arc<Rights> {
        let mut restricted = self.restricted.lock();
        let is_current = |it: &Restricted| Arc::ptr_eq(&it.all, all);
        if let Some(known) =
            restricted.iter().find(|it| it.operation == operation && is_current(it))
        {
            return known.needed.clone();
        }
        restricted.retain(is_current);
        let needed = Arc::new(all.only(operation.permissions()));
        restricted.push(Restricted { operation, all: all.clone(), needed: needed.clone() });
        needed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::user;

    #[test]
    fn the_needed_rights_follow_the_operation_and_the_current_rights() {
        let caller = AuthenticatedCaller::new(user("ada"), None);
        for all in [Rights::unrestricted(), Rights::default()].map(Arc::new) {
            for operation in [Operation::CompleteJob, Operation::CreateInstance] {
                let needed = caller.needed_rights(operation, &all);
                assert_eq!(*needed, all.only(operation.permissions()));
                assert!(Arc::ptr_eq(&needed, &caller.needed_rights(operation, &all)));
            }
            assert_eq!(caller.restricted.lock().len(), 2);
        }
    }
}
