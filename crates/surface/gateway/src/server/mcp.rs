//! The gateway's side of the MCP servers: who may reach them, their OAuth metadata, and their access to the REST API.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use http::request::Parts;
use http::{Extensions, HeaderValue, StatusCode, header};
use opentelemetry::Context;
use opentelemetry::context::FutureExt;
use serde_json::json;
use tower::ServiceExt;

use super::origin::{OriginPolicy, TrustedHosts};
use super::rest_port;
use crate::service::access::{McpTool, Peer, Principal};
use crate::service::authentication::{AuthenticationSettings, HttpUrl};
use crate::service::{Call, Gateway, Protocol};
use crate::transport::console::Console;
use crate::transport::http::{Problem, json_response, login, problem};
use crate::transport::login::browser::Browser;

/// The paths of the servers, which are their OAuth resource identifiers.
const ENDPOINTS: [&str; 2] = ["/mcp/cluster", "/mcp/processes"];

/// The prefix of a resource's metadata (RFC 9728).
const METADATA: &str = "/.well-known/oauth-protected-resource";

/// The routes of the REST port, for MCP tools to call in process.
pub struct ApiForMcp {
    router: Router,
    gateway: Gateway,
}

impl ApiForMcp {
    /// The routes of this gateway and this console.
    #[must_use]
    pub fn new(gateway: &Gateway, console: Console) -> Self {
        Self { router: rest_port::router(gateway, console), gateway: gateway.clone() }
    }

    /// Handles a tool's request in the name of the client whose MCP request has the extensions `caller`.
    pub async fn send(&self, caller: &Extensions, tool: &str, mut request: Request) -> Response {
        let extensions = request.extensions_mut();
        if let Some(principal) = caller.get::<Arc<Principal>>() {
            extensions.insert(principal.clone());
        }
        if let Some(peer) = caller.get::<Peer>() {
            extensions.insert(peer.clone());
        }
        extensions.insert(McpTool(tool.to_owned()));
        let trace = caller.get::<Context>().cloned().unwrap_or_default();
        let Ok(response) = self.router.clone().oneshot(request).with_context(trace).await;
        response
    }

    /// Adds that client's call of a tool to the audit log. `target` is the entity that the call names.
    pub fn audit(
        &self,
        caller: &Extensions,
        tool: String,
        tenant_id: Option<String>,
        target: &str,
        failure: Option<&str>,
    ) {
        let mut call =
            Call::new(&self.gateway, Protocol::Rest, caller).through(Some(&McpTool(tool)));
        if tenant_id.is_some() {
            call = call.for_tenants(tenant_id);
        }
        call.audit_tool_call(target, failure);
    }
}

/// Everything below `/mcp`. `layers` adds tracing and authentication.
pub(super) fn router(
    servers: Option<Router>,
    gateway: &Gateway,
    settings: AuthenticationSettings,
    trusted: &TrustedHosts,
    layers: impl FnOnce(Router) -> Router,
) -> Router {
    let Some(servers) = servers else {
        return not_found(
            "The MCP servers are off on this node: start it with --mcp (SKEP_MCP=true, or `mcp: true` in its \
             settings file)",
        );
    };
    let settings = Arc::new(settings);
    let policy = Arc::new(OriginPolicy { trusted: trusted.clone(), checks_host: true });
    let servers =
        login::require(servers, gateway, Vec::new).layer(from_fn_with_state(policy, admit));
    let servers = layers(servers).layer(from_fn_with_state(settings.clone(), link_metadata));
    Router::new()
        .route(&format!("{METADATA}/{{*resource}}"), get(metadata))
        .layer(from_fn(problem::complete_any))
        .with_state(settings)
        .merge(not_found("The MCP servers are at /mcp/cluster and /mcp/processes"))
        .merge(servers)
}

fn not_found(detail: &'static str) -> Router {
    let respond = any(move || async move { Problem::not_found(detail) });
    Router::new()
        .route("/mcp", respond.clone())
        .route("/mcp/{*path}", respond)
        .layer(from_fn(problem::complete_any))
}

/// Checks the host of a browser's request on every address, not only on loopback: after DNS rebinding, `Origin` matches
/// `Host`. Other clients send no `Origin`, and may use any name of a load balancer.
async fn admit(
    State(policy): State<Arc<OriginPolicy>>,
    mut request: Request,
    next: Next,
) -> Response {
    if request.headers().contains_key(header::ORIGIN)
        && let Some(reason) = policy.host_rejection(request.uri(), request.headers())
    {
        let rejection = Problem::new(StatusCode::FORBIDDEN, "FORBIDDEN", reason);
        return problem::write(rejection.into_response(), request.uri().path());
    }
    // The SDK runs a tool in a task of its own.
    request.extensions_mut().insert(Context::current());
    next.run(request).await
}

fn issuers(settings: &AuthenticationSettings) -> Vec<&str> {
    let issuers = settings.providers.iter().filter_map(|provider| provider.issuer.as_ref());
    issuers.map(HttpUrl::as_str).collect()
}

/// Adds the URL of the metadata to a Bearer challenge, so that a client can find the provider.
async fn link_metadata(
    State(settings): State<Arc<AuthenticationSettings>>,
    request: Request,
    next: Next,
) -> Response {
    if issuers(&settings).is_empty() {
        return next.run(request).await;
    }
    let (request, body) = request.into_parts();
    let base = Browser { request: &request, settings: &settings }.base_url();
    let url = base.ok().map(|base| format!("{base}{METADATA}{}", request.uri.path()));
    let mut response = next.run(Request::from_parts(request, body)).await;
    if let Some(url) = url
        && let Some(challenge) = response.headers_mut().get_mut(header::WWW_AUTHENTICATE)
        && let Ok(start) = challenge.to_str()
        && let Ok(whole) = HeaderValue::try_from(format!(r#"{start}, resource_metadata="{url}""#))
    {
        *challenge = whole;
    }
    response
}

async fn metadata(
    State(settings): State<Arc<AuthenticationSettings>>,
    Path(resource): Path<String>,
    request: Parts,
) -> Result<Response, Problem> {
    let (browser, resource) =
        (Browser { request: &request, settings: &settings }, format!("/{resource}"));
    // A client that derives this URL from the server's puts the base path after the prefix.
    let is_meant = |endpoint: &&str| {
        resource
            .strip_suffix(*endpoint)
            .is_some_and(|it| it.is_empty() || it == browser.base_path())
    };
    let endpoint = ENDPOINTS.into_iter().find(is_meant).ok_or_else(|| {
        Problem::not_found("Only /mcp/cluster and /mcp/processes have protected resource metadata")
    })?;
    let issuers = issuers(&settings);
    if issuers.is_empty() {
        return Err(Problem::not_found(
            "This server names no OAuth provider: that needs --auth oidc and --oidc-issuer-uri",
        ));
    }
    let document = json!({
        "resource": format!("{}{endpoint}", browser.base_url()?),
        "resource_name": "Skep",
        "authorization_servers": issuers,
        "bearer_methods_supported": ["header"],
    });
    // Without --public-url, it depends on the `Host` header.
    Ok(([(header::CACHE_CONTROL, "no-store")], json_response(document.to_string())).into_response())
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;
    use crate::testing::FakeBroker;

    #[tokio::test]
    async fn a_browser_needs_a_trusted_host_whatever_the_port_checks() {
        let gateway = Arc::new(FakeBroker::echo(1)).gateway();
        let servers = Router::new().route("/mcp/cluster", any(async || "served"));
        let (settings, trusted) = (AuthenticationSettings::default(), TrustedHosts::default());
        let router = router(Some(servers), &gateway, settings, &trusted, |it| it);
        for (host, is_browser, status) in
            [("other.example", true, 403), ("other.example", false, 200), ("localhost", true, 200)]
        {
            let mut request = Request::post("/mcp/cluster").header(header::HOST, host);
            if is_browser {
                request = request.header(header::ORIGIN, format!("http://{host}"));
            }
            let response = router.clone().oneshot(request.body(Body::empty()).unwrap()).await;
            assert_eq!(response.unwrap().status().as_u16(), status, "{host}");
        }
    }
}
