//! `io.camunda.agenticai:mcpremoteclient:1`: one operation on a remote MCP server, in a session of its own.
//!
//! The SDK has the protocol. Its transports send their requests through `link`, and so through `egress`.

mod filter;
mod link;
mod operation;
mod sse;
mod streamable;

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use async_trait::async_trait;
use http::Method;
use rmcp::model::{ClientCapabilities, ClientConfig, Implementation, ProtocolVersion};
use rmcp::service::{ClientInitializeError, RunningService};
use rmcp::transport::StreamableHttpClientTransport;
use rmcp::transport::streamable_http_client::StreamableHttpClientTransportConfig;
use rmcp::{ClientLifecycleMode, RoleClient, serve_client_with_lifecycle};
use serde_json::Value;
use skep_feel::Value as FeelValue;
use skep_http::Request;

use self::link::Link;
use self::operation::Operation;
use super::connector::input::{Input, invalid};
use super::connector::known::{Known, Names};
use super::connector::{Call, Connector, Descriptor};
use super::http::authentication::Authentication;
use super::http::oauth::Tokens;
use super::http::upstream;
use crate::data::{feel, media};
use crate::declaration;
use crate::egress;
use crate::failure::{Failure, NO_RESPONSE};
use crate::limits::{MCP_CLOSE_TIMEOUT, MCP_TIMEOUT_DEFAULT};

/// A cache would only save time, so a model may ask for one.
const ALIASES: Names = &[("data", "options.clientCache")];

static KNOWN: LazyLock<Known> =
    LazyLock::new(|| Known::new(declaration::mcp::SETTINGS, &[ALIASES]));

type Session = RunningService<RoleClient, ClientConfig>;

#[derive(Default)]
pub(super) struct McpClient {
    tokens: Tokens,
}

/// The inputs under `data.transport`.
struct Server {
    /// The HTTP+SSE transport of revision 2024-11-05, instead of Streamable HTTP.
    is_sse: bool,
    request: Request,
    authentication: Value,
    timeout: Duration,
}

impl Server {
    fn read(input: &Input) -> Result<Self, String> {
        let kind = input.required("data.transport.type")?;
        if kind != "http" && kind != "sse" {
            return Err(invalid("data.transport.type", "http or sse"));
        }
        let path = |name: &str| format!("data.transport.{kind}.{name}");
        let url = input.required(&path("url"))?;
        let endpoint = egress::endpoint(&format!("the input '{}'", path("url")), &url)?;
        let headers = input.context(&path("headers"))?;
        Ok(Self {
            is_sse: kind == "sse",
            request: Request {
                headers: media::headers(&headers)?,
                ..Request::new(Method::POST, endpoint)
            },
            authentication: input.context(&path("authentication"))?,
            timeout: upstream::timeout(input, &path("timeout"), MCP_TIMEOUT_DEFAULT)?,
        })
    }
}

#[async_trait]
impl Connector for McpClient {
    fn descriptor(&self) -> Descriptor {
        Descriptor::new(skep_bpmn::connectors::MCP_CLIENT, declaration::mcp::SETTINGS)
    }

    fn endpoint(&self, input: &Input) -> Option<String> {
        Some(Server::read(input).map(|it| it.request.endpoint.to_string()).unwrap_or_default())
    }

    fn check(&self, mappings: &BTreeMap<String, String>) -> Result<(), String> {
        KNOWN.check_mappings(mappings, &|_| false)?;
        filter::reject_misplaced(&Vec::from_iter(mappings.clone()))
    }

    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<FeelValue, Failure> {
        if call.attempts.is_calling_tool {
            return Err(may_have_run(Failure::no_response(
                "the worker stopped during the tool call",
            )));
        }
        KNOWN.check_input(&input, &|_| false)?;
        filter::reject_misplaced(call.mappings())?;
        let (mut server, operation) = (Server::read(&input)?, Operation::read(&input)?);
        let mut authentication =
            Authentication::of(&server.authentication, &mut server.request, &mut call.mask)?;
        let mut result = loop {
            authentication.authorize(&self.tokens, call, &mut server.request).await?;
            let link = Link::new(call.shared.clone(), server.request.clone());
            match Box::pin(run(call, &link, &server, &operation)).await {
                Err(it)
                    if it.code.as_deref() == Some("401") && authentication.retry_unauthorized() => {
                }
                Err(it) => {
                    let failure =
                        Failure { message: upstream::quote(&it.message, &call.mask), ..it };
                    return Err(if call.attempts.is_calling_tool && !is_refusal(&failure) {
                        may_have_run(failure)
                    } else {
                        failure
                    });
                }
                Ok(result) => break result,
            }
        };
        let stored = Box::pin(operation::store_binaries(call, &mut result)).await;
        stored.map_err(|it| if operation.calls_tool() { may_have_run(it) } else { it })?;
        Ok(feel::from_json(&result))
    }
}

/// A JSON-RPC error, or a violation of the protocol.
fn mcp_error(message: impl Into<String>) -> Failure {
    Failure::retryable("MCP_ERROR", message)
}

/// Whether the server has rejected the request before it ran anything.
fn is_refusal(failure: &Failure) -> bool {
    failure.is_throttled
        || failure.code.as_deref().is_some_and(|it| it.starts_with('4') && it != NO_RESPONSE)
}

/// A tool may have side effects, so only an operator repeats its call.
fn may_have_run(failure: Failure) -> Failure {
    let message = format!(
        "{}. The tool may have run; resolving this incident calls it again",
        failure.message
    );
    Failure { message, is_permanent: true, ..failure }
}

async fn run(
    call: &mut Call<'_>,
    link: &Link,
    server: &Server,
    operation: &Operation,
) -> Result<Value, Failure> {
    let mut session = link.within(server.timeout, Box::pin(connect(link, server.is_sse))).await?;
    if operation.calls_tool() {
        call.record(|it| it.is_calling_tool = true).await?;
    }
    let result = link.within(server.timeout, Box::pin(operation.perform(&session))).await;
    let _ = session.close_with_timeout(MCP_CLOSE_TIMEOUT).await;
    // Other results have no data as numbers, and a schema's bound may be rounded.
    if operation.calls_tool() {
        call.losses.rounded = link.take_rounded();
    }
    result
}

/// Tries the stateless revision first, and falls back to `initialize`.
async fn connect(link: &Link, is_sse: bool) -> Result<Session, Failure> {
    let identity = Implementation::new("skep", env!("CARGO_PKG_VERSION"));
    let client = ClientConfig::new(ClientCapabilities::default(), identity)
        .with_protocol_version(ProtocolVersion::LATEST_WITH_INITIALIZE);
    let session = if is_sse {
        let transport = sse::Sse::connect(link.clone()).await?;
        serve_client_with_lifecycle(client, transport, ClientLifecycleMode::Initialize).await
    } else {
        // The link has the URL, which may contain a secret that the SDK would log.
        let config = StreamableHttpClientTransportConfig::with_uri("");
        let transport = StreamableHttpClientTransport::with_client(link.clone(), config);
        let lifecycle = ClientLifecycleMode::Auto {
            preferred_versions: vec![ProtocolVersion::LATEST],
            legacy_version: None,
        };
        serve_client_with_lifecycle(client, transport, lifecycle).await
    };
    session.map_err(|error| {
        let cause = match error {
            ClientInitializeError::LegacyFallbackFailed { fallback, .. } => *fallback,
            other => other,
        };
        mcp_error(format!("the handshake with the MCP server failed: {cause}"))
    })
}
