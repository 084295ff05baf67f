//! The configuration that brokers and standalone gateways share.

use std::net::IpAddr;

use skep_gateway::TenantRateLimits;
use skep_gateway::management::LogLevel;
use skep_gateway::server::{BasePath, CorsOrigins, TrustedHosts};
use skep_terminal::variables;

use crate::access::AccessConfig;
use crate::documents::DocumentConfig;
use crate::identity::IdentityConfig;
use crate::limits::CHAOS_TOKEN_BYTES_MIN;
use crate::report::Problem;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::tls::TlsConfig;
use crate::traces::TraceConfig;
use crate::values::{LogFormat, Secret};

/// Ports, logging and fault injection.
#[derive(Debug, Clone, PartialEq)]
pub struct CommonConfig {
    /// See [`BIND`].
    pub bind: IpAddr,
    /// See [`REST_BIND`].
    pub rest_bind: Option<IpAddr>,
    /// See [`MANAGEMENT_BIND`].
    pub management_bind: Option<IpAddr>,
    /// See [`REST_PORT`].
    pub rest_port: u16,
    /// See [`GRPC_PORT`].
    pub grpc_port: u16,
    /// See [`MANAGEMENT_PORT`].
    pub management_port: u16,
    /// TLS of the ports and between nodes.
    pub tls: TlsConfig,
    /// See [`CORS_ORIGINS`].
    pub cors_origins: Option<CorsOrigins>,
    /// See [`MCP`].
    pub has_mcp: bool,
    /// See [`BASE_PATH`].
    pub base_path: BasePath,
    /// See [`RECOVERY_TOKEN_FILE`].
    pub recovery_token: Option<Secret>,
    /// See [`TENANT_RATE_LIMIT`].
    pub tenant_rate_limits: Option<TenantRateLimits>,
    /// See [`TRUSTED_HOSTS`].
    pub trusted_hosts: TrustedHosts,
    /// Identity data and how long it is trusted.
    pub identity: IdentityConfig,
    /// Authentication and the access policy.
    pub access: AccessConfig,
    /// The document store.
    pub documents: DocumentConfig,
    /// The cluster's secret store.
    pub secrets: skep_secrets::Secrets,
    /// The built-in connectors, if they are on.
    pub connectors: Option<skep_connectors::Settings>,
    /// The token for fault injection, if that is enabled.
    pub chaos_token: Option<Secret>,
    /// See [`LOG_FORMAT`].
    pub log_format: LogFormat,
    /// See [`LOG_LEVEL`].
    pub log_level: LogLevel,
    /// Trace export, if it is enabled.
    pub traces: Option<TraceConfig>,
    /// Warnings to log once logging is set up.
    pub warnings: Vec<Problem>,
}

impl CommonConfig {
    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        // First, because any `camunda.security.initialization` property turns authentication on.
        let access = AccessConfig::read(resolver);
        let webhook_url = resolver.get(&CONNECTORS_PUBLIC_URL);
        let public_host =
            access.authentication.public_url.iter().chain(&webhook_url).map(|url| url.host());
        let public_host = TrustedHosts::new(public_host).unwrap_or_default();
        let tls = TlsConfig::read(resolver);
        access.check_client_ca(resolver, &tls);
        let secrets = crate::secrets::read(resolver);
        Self {
            bind: resolver.get(&BIND),
            rest_bind: resolver.get(&REST_BIND),
            management_bind: resolver.get(&MANAGEMENT_BIND),
            rest_port: resolver.get(&REST_PORT),
            grpc_port: resolver.get(&GRPC_PORT),
            management_port: resolver.get(&MANAGEMENT_PORT),
            tls,
            cors_origins: resolver.get(&CORS_ORIGINS),
            has_mcp: resolver.get(&MCP),
            base_path: base_path(resolver),
            trusted_hosts: resolver.get(&TRUSTED_HOSTS).unwrap_or_default().and(public_host),
            identity: IdentityConfig::read(resolver),
            access,
            recovery_token: recovery_token(resolver),
            documents: DocumentConfig::read(resolver),
            connectors: crate::connectors::embedded(resolver, &secrets),
            secrets,
            tenant_rate_limits: resolver.get(&TENANT_RATE_LIMIT),
            chaos_token: chaos_token(resolver),
            log_format: resolver.get(&LOG_FORMAT),
            log_level: resolver.get(&LOG_LEVEL),
            traces: TraceConfig::read(resolver),
            warnings: Vec::new(),
        }
    }
}

fn base_path(resolver: &mut Resolver) -> BasePath {
    let public = resolver.get(&PUBLIC_URL);
    let public = public.as_ref().map_or("", |url| url.path());
    match (resolver.get(&BASE_PATH), public.parse::<BasePath>()) {
        (Some(own), _) if !public.is_empty() && own.to_string() != public => {
            let error = format!("--public-url has the path {public}; use the same path in both");
            resolver.reject(&[&BASE_PATH, &PUBLIC_URL], error);
            own
        }
        (Some(path), _) | (None, Ok(path)) => path,
        // Such a URL still works for logins, as it did in releases without a base path.
        (None, Err(error)) => {
            resolver
                .warn(&PUBLIC_URL, format!("the console does not work under this path: {error}"));
            BasePath::default()
        }
    }
}

fn chaos_token(resolver: &mut Resolver) -> Option<Secret> {
    if !resolver.get(&CHAOS) {
        return None;
    }
    let missing = "--chaos needs a token: set --chaos-token-file or SKEP_CHAOS_TOKEN";
    let text = match resolver.get(&CHAOS_TOKEN_FILE) {
        Some(file) => variables::read_text(&file).map_err(|failure| failure.text()),
        None => resolver.get(&CHAOS_TOKEN).map(|it| it.0).ok_or_else(|| missing.to_owned()),
    };
    let token = text.and_then(|text| valid_token("chaos", &text));
    resolver.check(&[&CHAOS_TOKEN_FILE, &CHAOS_TOKEN, &CHAOS], token)
}

fn recovery_token(resolver: &mut Resolver) -> Option<Secret> {
    let text = variables::read_text(&resolver.get(&RECOVERY_TOKEN_FILE)?).map_err(|it| it.text());
    resolver.check(&[&RECOVERY_TOKEN_FILE], text.and_then(|text| valid_token("recovery", &text)))
}

fn valid_token(purpose: &str, token: &str) -> Result<Secret, String> {
    let token = token.trim();
    if token.len() < CHAOS_TOKEN_BYTES_MIN || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(format!(
            "the {purpose} token needs at least {CHAOS_TOKEN_BYTES_MIN} characters, all visible ASCII"
        ));
    }
    Ok(Secret(token.to_owned()))
}
