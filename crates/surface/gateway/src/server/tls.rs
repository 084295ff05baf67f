//! TLS of the three ports, and the rule for required client certificates.

use skep_tls::ServerTls;

/// The paths of health probes. Orchestrators send them without a client certificate.
const PROBES: [&str; 10] = [
    "/health",
    "/ready",
    "/startup",
    "/actuator/health",
    "/actuator/health/liveness",
    "/actuator/health/readiness",
    "/actuator/health/startup",
    "/actuator/health/status",
    "/grpc.health.v1.Health/Check",
    "/grpc.health.v1.Health/Watch",
];

/// A value for each port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct PerPort<T> {
    /// gRPC.
    pub grpc: T,
    /// REST.
    pub rest: T,
    /// Management.
    pub management: T,
}

/// The TLS of each port; `None` for plaintext.
pub type PortsTls = PerPort<Option<ServerTls>>;

impl<T> PerPort<Option<T>> {
    /// Which ports have a value.
    #[must_use]
    pub fn are_set(&self) -> PerPort<bool> {
        PerPort {
            grpc: self.grpc.is_some(),
            rest: self.rest.is_some(),
            management: self.management.is_some(),
        }
    }
}

/// The URL scheme of a port.
#[must_use]
pub fn scheme(has_tls: bool) -> &'static str {
    if has_tls { "https" } else { "http" }
}

pub(super) fn is_probe(path: &str) -> bool {
    PROBES.contains(&path)
}
