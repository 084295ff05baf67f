//! The MCP servers inside a server.

use std::sync::Arc;

use async_trait::async_trait;
use axum::Router;
use axum::extract::Request;
use axum::http::Extensions;
use axum::response::Response;
use skep_gateway::Gateway;
use skep_gateway::console::Console;
use skep_gateway::server::{ApiForMcp, openapi_document};
use skep_mcp::{ToolCall, Transport};
use skep_terminal::failure::Failure;

struct InProcess(ApiForMcp);

#[async_trait]
impl Transport for InProcess {
    async fn send(&self, caller: &Extensions, tool: &str, request: Request) -> Response {
        self.0.send(caller, tool, request).await
    }

    fn audit(&self, caller: &Extensions, call: ToolCall) {
        let ToolCall { tool, tenant_id, target, failure } = call;
        self.0.audit(caller, tool, tenant_id, &target, failure.as_deref());
    }
}

/// The routes of both servers. The console has the linter.
pub(crate) fn endpoints(gateway: &Gateway, console: Console) -> Result<Router, Failure> {
    let transport = Arc::new(InProcess(ApiForMcp::new(gateway, console)));
    skep_mcp::router(transport, openapi_document())
        .map_err(|error| Failure::Local(format!("cannot start the MCP servers: {error}")))
}
