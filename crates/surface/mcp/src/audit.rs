//! The audit log entry of a tool call. A command that the call sends has another one.

use rmcp::model::CallToolResult;

use crate::api::{Api, Failure};

/// A tool call that has ended. It has no arguments and no error message, which may quote variables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ToolCall {
    /// The tool's name.
    pub tool: String,
    /// The tenant that the call or its tool names, if any.
    pub tenant_id: Option<String>,
    /// The entity that it names, such as `incidentKey 7`; empty if none.
    pub target: String,
    /// The kind of its failure.
    pub failure: Option<String>,
}

/// Reports its call when it is dropped, so also a cancelled one.
struct Pending<'a> {
    api: Api<'a>,
    call: ToolCall,
}

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        self.api.transport.audit(self.api.caller, std::mem::take(&mut self.call));
    }
}

/// Runs the call of `api`'s tool, and reports it.
pub(crate) async fn audited(
    api: Api<'_>,
    tenant_id: Option<String>,
    target: String,
    run: impl Future<Output = Result<CallToolResult, Failure>>,
) -> Result<CallToolResult, Failure> {
    let failure = Some("The client disconnected; the call may have been applied".to_owned());
    let call = ToolCall { tool: api.tool.to_owned(), tenant_id, target, failure };
    let mut pending = Pending { api, call };
    let result = run.await;
    pending.call.failure = result.as_ref().err().map(|it| it.title.clone());
    drop(pending);
    result
}
