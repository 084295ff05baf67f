//! The environment variables of the official Java, Node, Python and Go clients, and of zbctl.

use super::settings::{Key, Settings};
use super::{GRPC_PORT_DEFAULT, REST_PORT_DEFAULT, Variables, join};
use crate::address::Address;

const GRPC_ADDRESSES: [&str; 3] = ["CAMUNDA_GRPC_ADDRESS", "ZEEBE_GRPC_ADDRESS", "ZEEBE_ADDRESS"];
const REST_ADDRESSES: [&str; 2] = ["CAMUNDA_REST_ADDRESS", "ZEEBE_REST_ADDRESS"];

/// The variables of a setting, by precedence.
fn variables_of(key: Key) -> &'static [&'static str] {
    match key {
        Key::CaCert => &[
            "CAMUNDA_CA_CERTIFICATE_PATH",
            "ZEEBE_CA_CERTIFICATE_PATH",
            "CAMUNDA_MTLS_CA_PATH",
            "CAMUNDA_CUSTOM_ROOT_CERT_PATH",
        ],
        Key::ClientCert => &["CAMUNDA_MTLS_CERT_PATH", "CAMUNDA_CUSTOM_CERT_CHAIN_PATH"],
        Key::ClientKey => &["CAMUNDA_MTLS_KEY_PATH", "CAMUNDA_CUSTOM_PRIVATE_KEY_PATH"],
        Key::ServerName => &["CAMUNDA_OVERRIDE_AUTHORITY", "ZEEBE_OVERRIDE_AUTHORITY"],
        Key::Username => &["CAMUNDA_BASIC_AUTH_USERNAME", "ZEEBE_BASIC_AUTH_USERNAME"],
        Key::Password => &["CAMUNDA_BASIC_AUTH_PASSWORD", "ZEEBE_BASIC_AUTH_PASSWORD"],
        Key::Token => &["CAMUNDA_OAUTH_TOKEN"],
        Key::ClientId => &["CAMUNDA_CLIENT_ID", "ZEEBE_CLIENT_ID"],
        Key::ClientSecret => &["CAMUNDA_CLIENT_SECRET", "ZEEBE_CLIENT_SECRET"],
        Key::TokenUrl => &[
            "CAMUNDA_AUTHORIZATION_SERVER_URL",
            "CAMUNDA_OAUTH_URL",
            "ZEEBE_AUTHORIZATION_SERVER_URL",
        ],
        Key::Audience => {
            &["CAMUNDA_TOKEN_AUDIENCE", "ZEEBE_TOKEN_AUDIENCE", "CAMUNDA_ZEEBE_OAUTH_AUDIENCE"]
        }
        Key::Scope => &["CAMUNDA_TOKEN_SCOPE", "CAMUNDA_OAUTH_SCOPE", "ZEEBE_TOKEN_SCOPE"],
        Key::Resource => &["CAMUNDA_TOKEN_RESOURCE", "ZEEBE_TOKEN_RESOURCE"],
        Key::Tenant => {
            &["CAMUNDA_DEFAULT_TENANT_ID", "CAMUNDA_TENANT_ID", "ZEEBE_DEFAULT_TENANT_ID"]
        }
        _ => &[],
    }
}

/// Only `ZEEBE_ADDRESS` selects the gateway by default. The others would redirect a command that earlier releases sent to
/// the local server.
pub(super) fn default_address(variables: &Variables, adopts_all: bool) -> Option<String> {
    if !adopts_all {
        return variables.get("ZEEBE_ADDRESS").map(str::to_owned);
    }
    let address = GRPC_ADDRESSES.iter().find_map(|name| variables.get(name));
    address.map(str::to_owned).or_else(|| host_and_port(variables))
}

fn host_and_port(variables: &Variables) -> Option<String> {
    join(variables.get("ZEEBE_HOST"), variables.get("ZEEBE_PORT"))
}

/// The address of these variables that has the same host and port.
pub(super) fn names(variables: &Variables, address: &Address) -> Option<Address> {
    // Only the first counts: ZEEBE_ADDRESS may name a local server beside the CAMUNDA_ variables of another cluster.
    let grpc = default_address(variables, true);
    let rest = REST_ADDRESSES.iter().find_map(|name| variables.get(name));
    [(grpc.as_deref(), GRPC_PORT_DEFAULT), (rest, REST_PORT_DEFAULT)]
        .into_iter()
        .filter_map(|(text, port)| Address::parse(text?, Some(port)).ok())
        .find(|named| named.has_same_authority(address))
}

/// A variable that names a gRPC address.
pub(super) fn grpc_variable(variables: &Variables) -> Option<&'static str> {
    GRPC_ADDRESSES.into_iter().chain(["ZEEBE_HOST"]).find(|name| variables.get(name).is_some())
}

/// A variable that names a user or a client.
pub(super) fn credentials_variable(variables: &Variables) -> Option<&'static str> {
    let names = [Key::ClientId, Key::Username].into_iter().flat_map(variables_of);
    names.copied().find(|name| variables.get(name).is_some())
}

/// Their settings, with at most one kind of credentials. Incomplete credentials are left out.
pub(super) fn settings(variables: &Variables) -> Settings {
    let value = |key: Key| variables_of(key).iter().find_map(|name| variables.get(name));
    let strategy = variables.get("CAMUNDA_AUTH_STRATEGY");
    let kinds: [(&str, &[Key]); 3] = [
        ("OAUTH", &[Key::ClientId, Key::ClientSecret, Key::TokenUrl]),
        ("BASIC", &[Key::Username, Key::Password]),
        ("BEARER", &[Key::Token]),
    ];
    let kind = kinds
        .into_iter()
        .filter(|(name, _)| strategy.is_none_or(|it| it.eq_ignore_ascii_case(name)))
        .find(|(_, keys)| keys.iter().all(|key| value(*key).is_some()))
        .map(|(_, keys)| keys[0]);
    let is_true = |name| variables.get(name).map(|it| it.eq_ignore_ascii_case("true"));
    let is_tls = is_true("ZEEBE_INSECURE_CONNECTION").map(|is_insecure| !is_insecure);
    let is_tls = is_tls.or(is_true("CAMUNDA_SECURE_CONNECTION"));
    Settings::from_fn(|key| match key {
        Key::Tls => is_tls.map(|it| if it { "true" } else { "false" }),
        Key::ClientId | Key::Username | Key::Token if kind != Some(key) => None,
        _ => value(key),
    })
}
