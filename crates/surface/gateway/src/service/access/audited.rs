//! The gateway's audit log entries for calls: denials, management changes, revealed secrets and MCP tools.

use std::sync::Arc;

use http::{Method, Uri};

use super::{Call, Operation, Scope};
use crate::error::{ErrorKind, GatewayError};
use crate::service::audit::TOOL_CALL;

/// A request extension: the name of the MCP tool that has made the request in process.
#[derive(Clone)]
pub(crate) struct McpTool(pub(crate) String);

/// An authenticated call whose outcome is not known yet.
pub(super) struct Audited {
    /// `None` once the outcome is handled.
    call: Option<Call>,
    operation: Operation,
}

impl Call {
    /// Adds the method and URI of an HTTP request, which its audit log entry names.
    pub(crate) fn at(mut self, method: &Method, uri: &Uri) -> Self {
        self.endpoint = self.principal.as_ref().map(|_| Arc::new((method.clone(), uri.clone())));
        self
    }

    /// Adds the MCP tool that has made the request, if there is one.
    pub(crate) fn through(mut self, tool: Option<&McpTool>) -> Self {
        if let Some(McpTool(name)) = tool {
            self.caller = self.caller.with_mcp_tool(name);
        }
        self
    }

    pub(super) fn audited(&self, operation: Operation) -> Audited {
        Audited { call: self.principal.as_ref().map(|_| self.clone()), operation }
    }

    fn audit(&self, operation: Operation, failure: Option<&str>) {
        // The query of a CSV link has the values of a filter.
        let endpoint =
            self.endpoint.as_deref().map(|(method, uri)| format!("{method} {}", uri.path()));
        self.audit_action(operation.label(), &endpoint.unwrap_or_default(), failure);
    }

    /// Records the call of its MCP tool, whatever requests that has made.
    pub(crate) fn audit_tool_call(&self, target: &str, failure: Option<&str>) {
        self.audit_action(TOOL_CALL, target, failure);
    }

    fn audit_action(&self, action: &str, detail: &str, failure: Option<&str>) {
        // An entry of a tenant that does not exist could be read by nobody.
        let rights = self.current_rights().ok().flatten();
        let tenant_id = match &self.tenant_ids[..] {
            [only] if rights.is_some_and(|it| it.has_tenant(only)) => only,
            _ => "",
        };
        self.gateway.audit_in_tenant(tenant_id, &self.caller, action, detail, failure);
    }
}

impl Scope {
    /// Records the outcome of its operation for one resource.
    pub(in crate::service) fn audit(&self, resource: &str, failure: Option<&str>) {
        self.call.audit_action(self.operation.label(), resource, failure);
    }

    /// See [`Operation::is_management_change`].
    pub(in crate::service) fn is_management_change(&self) -> bool {
        self.operation.is_management_change()
    }
}

impl Audited {
    pub(super) fn ends_with(mut self, error: Option<&GatewayError>) {
        let Some(call) = self.call.take() else { return };
        let is_denied = error.is_some_and(|it| it.kind == ErrorKind::Forbidden && !it.is_rejection);
        if is_denied || self.operation.is_management_change() {
            let reason = error.map(|it| format!("{}: {}", it.kind.title(), it.message));
            call.audit(self.operation, reason.as_deref());
        }
    }
}

impl Drop for Audited {
    /// A client that disconnects cancels the request, but not a change that has begun.
    fn drop(&mut self) {
        if let Some(call) = self.call.take().filter(|_| self.operation.is_management_change()) {
            call.audit(
                self.operation,
                Some("The client disconnected; the change may have been applied"),
            );
        }
    }
}
