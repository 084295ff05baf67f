//! TLS settings of Zeebe, Camunda and Spring Boot that Skep lacks. They prevent the start where they would take effect.

use crate::properties::Properties;
use crate::values::Value;

/// The canonical prefixes of TLS sections.
const SECTIONS: [&str; 9] = [
    "SERVERSSL",
    "MANAGEMENTSERVERSSL",
    "CAMUNDAAPIGRPCSSL",
    "CAMUNDASECURITYTRANSPORTLAYERSECURITYCLUSTER",
    "ZEEBEBROKERNETWORKSECURITY",
    "ZEEBEBROKERGATEWAYCLUSTERSECURITY",
    "ZEEBEBROKERGATEWAYSECURITY",
    "ZEEBEGATEWAYCLUSTERSECURITY",
    "ZEEBEGATEWAYSECURITY",
];

/// Prefixes and suffixes of switches that enable TLS. Those that Skep reads are declared, and never checked here.
const SWITCHES: [(&str, &str); 8] = [
    ("ZEEBEBROKERNETWORK", "SECURITYENABLED"),
    ("ZEEBEBROKERGATEWAY", "SECURITYENABLED"),
    ("ZEEBEGATEWAY", "SECURITYENABLED"),
    ("CAMUNDASECURITYTRANSPORTLAYERSECURITY", "ENABLED"),
    ("CAMUNDACLUSTER", "SECURITYENABLED"),
    ("CAMUNDACLUSTER", "SSLENABLED"),
    ("CAMUNDAAPI", "SSLENABLED"),
    ("CAMUNDAAPI", "TLSENABLED"),
];

const SWITCH: &str = "asks for TLS, but this kind of node does not read that name. Set --tls-cert and --tls-key for \
                      clients, or --cluster-tls-cert and --cluster-tls-key between nodes, and remove this setting";

const KEY_STORE: &str = "asks for TLS from a key store, but Skep reads PEM files. Convert it with: openssl pkcs12 -in \
                         STORE.p12 -nodes -out tls.pem. Then set that file as the certificate and the key, and \
                         remove this setting";

const TRUST_STORE: &str = "asks for TLS with a trust store, but Skep reads PEM files. Convert it with: openssl pkcs12 \
                           -in STORE.p12 -nokeys -out ca.pem. Then set --tls-client-ca, and remove this setting";

const BUNDLE: &str = "asks for TLS from an SSL bundle, which Skep does not read. Set the bundle's PEM files as \
                      --tls-cert and --tls-key, and remove this setting. Convert a key store with: openssl pkcs12 \
                      -in STORE.p12 -nodes -out tls.pem";

const RESTRICTION: &str = "asks for a TLS restriction that Skep lacks: it offers TLS 1.2 and 1.3, with ECDHE and \
                           AEAD cipher suites only. If that is acceptable, remove this setting";

/// The error for an undeclared property, by its canonical name. `Some(None)` if its section is switched off, and
/// `None` if it does not ask for TLS.
pub(crate) fn check(name: &str, value: &str, all: &Properties) -> Option<Option<&'static str>> {
    let is_off = |value: &str| {
        bool::parse(value) == Ok(false)
            || ["none", "disabled"].iter().any(|it| value.eq_ignore_ascii_case(it))
    };
    if SWITCHES.iter().any(|(prefix, suffix)| name.starts_with(prefix) && name.ends_with(suffix)) {
        return Some((!is_off(value)).then_some(SWITCH));
    }
    let (section, part) = SECTIONS.iter().find_map(|it| Some((*it, name.strip_prefix(it)?)))?;
    let get = |part: &str| all.get(&format!("{section}{part}"));
    let error = match part {
        "KEYSTORE" | "KEYSTOREFILEPATH" | "KEYSTOREPASSWORD" => KEY_STORE,
        "TRUSTSTORE" => TRUST_STORE,
        "BUNDLE" => BUNDLE,
        "CIPHERS" => RESTRICTION,
        "ENABLEDPROTOCOLS" if !value.contains("TLSv1.2") => RESTRICTION,
        _ => return None,
    };
    // Spring Boot's switch is on by default, Zeebe's is off.
    let is_on_by_default =
        section.ends_with("SERVERSSL") && (error != RESTRICTION || get("CERTIFICATE").is_some());
    match get("ENABLED") {
        Some(switch) => Some((!is_off(&switch.value)).then_some(error)),
        None => is_on_by_default.then_some(Some(error)),
    }
}
