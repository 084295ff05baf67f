//! The settings of access control: the authentication method, the checks, and sessions.
//!
//! The `camunda.security.*` properties are not aliases, because their meaning depends on each other: `camunda` derives
//! Skep's settings from them. `oidc` reads the providers.

mod camunda;
mod oidc;
#[cfg(test)]
mod tests;

use skep_gateway::AccessPolicy;
use skep_gateway::authentication::{AuthenticationSettings, OidcProvider};

pub(crate) use self::camunda::unsupported;
pub use self::oidc::{ClientAuthentication, ClockSkew};
use crate::report::Source;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::tls::TlsConfig;
use crate::values::Value;

/// The authentication method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Auth {
    /// The API is unprotected.
    None,
    /// Passwords of stored users.
    Basic,
    /// Tokens of OpenID Connect providers.
    Oidc,
}

impl Value for Auth {
    fn parse(text: &str) -> Result<Self, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "basic" => Ok(Self::Basic),
            "oidc" => Ok(Self::Oidc),
            off if camunda::is_off(off) => Ok(Self::None),
            // The value is not quoted: `--auth USER:PASSWORD` is a likely mistake.
            _ => Err("expected an authentication method: none, basic or oidc".to_owned()),
        }
    }
}

/// Who gets in, and what is checked.
#[derive(Debug, Clone, PartialEq)]
pub struct AccessConfig {
    /// The checks.
    pub policy: AccessPolicy,
    /// How callers are identified.
    pub authentication: AuthenticationSettings,
}

impl AccessConfig {
    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        camunda::adopt(resolver);
        let auth = resolver.get(&AUTH);
        let authenticates = auth != Auth::None;
        resolver.fall_back(&AUTHORIZATIONS, Source::Default, authenticates);
        for check in [&AUTHORIZATIONS, &MULTI_TENANCY, &CERTIFICATE_AUTH] {
            if !authenticates && resolver.get(check) {
                let error = format!(
                    "--{} needs authentication: set --auth basic or --auth oidc, or turn this setting off",
                    check.key
                );
                resolver.reject(&[check, &AUTH], error);
            }
        }
        for timeout in [&SESSION_IDLE_TIMEOUT, &SESSION_MAX_AGE] {
            if resolver.get(timeout).is_zero() {
                resolver.reject(&[timeout], format!("--{} must be more than 0s", timeout.key));
            }
        }
        let public_url = resolver.get(&PUBLIC_URL);
        if public_url.as_ref().is_some_and(|url| url.as_str().contains('?')) {
            resolver.reject(&[&PUBLIC_URL], "expected a URL without a query");
        }
        Self {
            policy: AccessPolicy {
                authenticates,
                authorizes: resolver.get(&AUTHORIZATIONS),
                has_tenants: resolver.get(&MULTI_TENANCY),
                has_open_metrics: resolver.get(&OPEN_METRICS),
                keeps_protection: !resolver.is_set(if authenticates {
                    &MULTI_TENANCY
                } else {
                    &AUTH
                }),
            },
            authentication: AuthenticationSettings {
                providers: providers(resolver, auth),
                accepts_certificates: resolver.get(&CERTIFICATE_AUTH),
                public_url,
                session_idle_timeout: resolver.get(&SESSION_IDLE_TIMEOUT),
                session_max_age: resolver.get(&SESSION_MAX_AGE),
            },
        }
    }

    /// Rejects `--certificate-auth` if no port asks for a client certificate.
    pub(crate) fn check_client_ca(&self, resolver: &mut Resolver, tls: &TlsConfig) {
        let mut ports =
            [&tls.ports.grpc, &tls.ports.rest, &tls.ports.management].into_iter().flatten();
        if self.policy.authenticates
            && self.authentication.accepts_certificates
            && !ports.any(|port| port.client_auth.is_some())
        {
            let error = "--certificate-auth needs a port that verifies client certificates: set --tls-client-ca \
                         with --tls-cert and --tls-key, or turn this setting off";
            resolver.reject(&[&CERTIFICATE_AUTH, &TLS_CERT, &TLS_KEY, &TLS_CLIENT_CA], error);
        }
    }
}

fn providers(resolver: &mut Resolver, auth: Auth) -> Vec<OidcProvider> {
    if auth == Auth::Oidc {
        return oidc::read(resolver);
    }
    if let Some(setting) = oidc::declarations().find(|it| resolver.origin(it).is_some()) {
        if resolver.origin(&AUTH).is_none() {
            resolver.reject(&[setting, &AUTH], format!("--{} needs --auth oidc", setting.key));
        } else {
            resolver.warn(setting, "ignored, because the authentication method is not oidc");
        }
    }
    Vec::new()
}
