//! The gateway's audit log entries for calls: denials, management changes, revealed secrets and MCP tools.

use std::fmt;
use std::sync::Arc;

use http::{Method, Uri};

use super::{Call, Flag, Operation, Scope};
use crate::error::{ErrorKind, GatewayError};
use crate::service::audit::TOOL_CALL;

/// A request extension: the name of the MCP tool that has made the request in process.
#[derive(Clone)]
pub(crate) struct McpTool(pub(crate) String);

/// The path of a route, with `{}` in the place of a key, and that key. Unlike a URI, it keeps no read buffer alive.
#[derive(Clone, Copy)]
pub(crate) struct RoutePath(pub(crate) &'static str, pub(crate) i64);

impl fmt::Display for RoutePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.split_once("{}") {
            Some((before, after)) => write!(f, "{before}{}{after}", self.1),
            None => f.write_str(self.0),
        }
    }
}

/// The method and path of an HTTP request.
#[derive(Clone)]
pub(super) enum Endpoint {
    Request(Arc<(Method, Uri)>),
    Post(RoutePath),
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // The query of a CSV link has the values of a filter.
            Self::Request(request) => write!(f, "{} {}", request.0, request.1.path()),
            Self::Post(path) => write!(f, "POST {path}"),
        }
    }
}

/// An authenticated call whose outcome is not known yet.
pub(super) struct Audited {
    /// `None` once the outcome is handled.
    call: Option<Call>,
    operation: Operation,
}

impl Call {
    /// Adds the method and URI of an HTTP request, which its audit log entry names.
    pub(crate) fn at(mut self, method: &Method, uri: &Uri) -> Self {
        if self.authenticated.is_some() {
            self.endpoint = Some(Endpoint::Request(Arc::new((method.clone(), uri.clone()))));
        }
        self
    }

    /// [`Call::at`] for a POST request.
    pub(crate) fn posted_to(self, path: RoutePath) -> Self {
        Self { endpoint: Some(Endpoint::Post(path)), ..self }
    }

    /// Adds the MCP tool that has made the request, if there is one.
    pub(crate) fn through(mut self, tool: Option<&McpTool>) -> Self {
        if let Some(McpTool(name)) = tool {
            self.authenticated = self.authenticated.map(|it| it.with_mcp_tool(name));
        }
        self
    }

    pub(super) fn audited(&self, operation: Operation) -> Audited {
        Audited { call: self.authenticated.as_ref().map(|_| self.clone()), operation }
    }

    /// Records the end of an authenticated call, if it was denied or is a management change.
    pub(super) fn audit_outcome(&self, operation: Operation, error: Option<&GatewayError>) {
        let is_denied = error.is_some_and(|it| it.kind == ErrorKind::Forbidden && !it.is_rejection);
        if self.authenticated.is_some() && (is_denied || operation.has(Flag::Audited)) {
            let reason = error.map(|it| format!("{}: {}", it.kind.title(), it.message));
            self.audit(operation, reason.as_deref());
        }
    }

    fn audit(&self, operation: Operation, failure: Option<&str>) {
        let endpoint = self.endpoint.as_ref().map(Endpoint::to_string);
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
        self.gateway.audit_in_tenant(tenant_id, &self.caller(), action, detail, failure);
    }
}

impl Scope {
    /// Records the outcome of its operation for one resource.
    pub(in crate::service) fn audit(&self, resource: &str, failure: Option<&str>) {
        self.call.audit_action(self.operation.label(), resource, failure);
    }

    /// See [`Flag::Audited`].
    pub(in crate::service) fn is_management_change(&self) -> bool {
        self.operation.has(Flag::Audited)
    }
}

impl Audited {
    pub(super) fn ends_with(mut self, error: Option<&GatewayError>) {
        if let Some(call) = self.call.take() {
            call.audit_outcome(self.operation, error);
        }
    }
}

impl Drop for Audited {
    /// A client that disconnects cancels the request, but not a change that has begun.
    fn drop(&mut self) {
        if let Some(call) = self.call.take().filter(|_| self.operation.has(Flag::Audited)) {
            call.audit(
                self.operation,
                Some("The client disconnected; the change may have been applied"),
            );
        }
    }
}
