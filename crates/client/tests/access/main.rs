//! TLS, credentials and tenants, against a mock gateway and a mock identity provider on loopback.
#![allow(missing_docs, clippy::unwrap_used)]

mod credentials;
mod mock;
mod tenants;
mod tls;
