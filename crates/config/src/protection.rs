//! Settings for security features that Skep lacks. Operators rely on them, so they prevent the start, whereas other
//! unknown settings only cause a warning. `access` does the same for authentication and authorizations.

use crate::properties::{Properties, Property};

/// Matches canonical names by prefix and suffix. The `harmless` values leave the feature off.
struct Rule {
    prefix: &'static str,
    suffix: &'static str,
    harmless: &'static [&'static str],
    feature: &'static str,
}

const OFF: &[&str] = &["false", "off", "no", "0", "none", "disabled"];

const TLS: &str = "TLS for clients";
const NODES: &str = "TLS between nodes";

const fn rule(prefix: &'static str, suffix: &'static str, feature: &'static str) -> Rule {
    Rule { prefix, suffix, harmless: OFF, feature }
}

/// The first match applies.
const RULES: &[Rule] = &[
    rule("ZEEBEBROKERNETWORK", "SECURITYENABLED", NODES),
    rule("ZEEBEBROKERGATEWAYCLUSTER", "SECURITYENABLED", NODES),
    rule("ZEEBEGATEWAYCLUSTER", "SECURITYENABLED", NODES),
    rule("ZEEBEBROKERGATEWAY", "SECURITYENABLED", TLS),
    rule("ZEEBEGATEWAY", "SECURITYENABLED", TLS),
    rule("CAMUNDASECURITYTRANSPORTLAYERSECURITY", "ENABLED", NODES),
    rule("CAMUNDACLUSTER", "SECURITYENABLED", NODES),
    rule("CAMUNDACLUSTER", "SSLENABLED", NODES),
    rule("CAMUNDAAPI", "SSLENABLED", TLS),
    rule("CAMUNDAAPI", "TLSENABLED", TLS),
    rule("SERVERSSL", "ENABLED", TLS),
    rule("MANAGEMENTSERVERSSL", "ENABLED", TLS),
];

/// Certificate settings, which enable TLS by their presence.
const CERTIFICATES: [&str; 4] = ["KEYSTORE", "CERTIFICATE", "BUNDLE", "KEYSTOREPASSWORD"];

/// Words that mark an undeclared `SKEP_` variable as a security setting.
const OWN_WORDS: [&str; 12] = [
    "TLS", "SSL", "SECUR", "AUTH", "CERT", "ENCRYPT", "OIDC", "OAUTH", "JWT", "PASSWORD", "TENANC",
    "PROTECT",
];

/// The security feature that a property enables; `None` if it leaves the feature off.
pub(crate) struct Demand(Option<&'static str>);

impl Demand {
    pub(crate) fn error(&self) -> Option<String> {
        Some(format!(
            "asks for {}, which Skep does not support: its ports are unauthenticated and unencrypted. Keep them on \
             loopback or behind a proxy on a trusted network, then remove or disable this setting",
            self.0?
        ))
    }
}

/// Classifies a property by its canonical name; `None` if it is not about security.
pub(crate) fn demand(name: &str, property: &Property, all: &Properties) -> Option<Demand> {
    if let Some(rule) =
        RULES.iter().find(|rule| name.starts_with(rule.prefix) && name.ends_with(rule.suffix))
    {
        return Some(unless(is_one_of(property, rule.harmless), rule.feature));
    }
    for server in ["SERVERSSL", "MANAGEMENTSERVERSSL"] {
        if name.strip_prefix(server).is_some_and(|part| CERTIFICATES.contains(&part)) {
            let switch = all.get(&format!("{server}ENABLED"));
            return Some(unless(switch.is_some_and(|it| is_one_of(it, OFF)), TLS));
        }
    }
    let own = name.strip_prefix("SKEP")?;
    let is_about = OWN_WORDS.iter().any(|word| own.contains(word));
    is_about.then(|| unless(is_one_of(property, OFF), "protection"))
}

fn unless(harmless: bool, feature: &'static str) -> Demand {
    if harmless { Demand(None) } else { Demand(Some(feature)) }
}

fn is_one_of(property: &Property, values: &[&str]) -> bool {
    values.iter().any(|value| property.value.eq_ignore_ascii_case(value))
}

#[cfg(test)]
mod tests {
    use crate::ServerConfig;

    fn refused(pairs: &[(&str, &str)]) -> Option<String> {
        let environment =
            pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let resolved = ServerConfig::resolve(&Default::default(), &environment.collect(), None);
        resolved.err().map(|failure| format!("{failure:?}"))
    }

    #[test]
    fn what_feature_protection_is_refused_with_its_name_and_without_its_value() {
        for (name, value, what) in [
            ("ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED", "true", "TLS for clients"),
            ("ZEEBE_GATEWAY_SECURITY_ENABLED", "TRUE", "TLS for clients"),
            ("ZEEBE_BROKER_NETWORK_SECURITY_ENABLED", "true", "TLS between nodes"),
            ("ZEEBE_GATEWAY_CLUSTER_SECURITY_ENABLED", "true", "TLS between nodes"),
            ("CAMUNDA_API_GRPC_SSL_ENABLED", "true", "TLS for clients"),
            ("CAMUNDA_SECURITY_TRANSPORTLAYERSECURITY_CLUSTER_ENABLED", "true", "between nodes"),
            ("SERVER_SSL_ENABLED", "true", "TLS for clients"),
            ("SERVER_SSL_KEY_STORE", "/certs/store.p12", "TLS for clients"),
            ("SKEP_TLS_CERT", "/certs/secret-place.pem", "protection"),
            ("SKEP_AUTH_ENABLED", "true", "protection"),
        ] {
            let text = refused(&[(name, value)]).unwrap_or_else(|| panic!("{name} is refused"));
            assert!(text.contains(name) && text.contains(what), "{text}");
            assert!(!text.contains("secret-place") && !text.contains("store.p12"), "{text}");
        }
    }

    #[test]
    fn who_feature_none_gets_none() {
        let open = "CAMUNDA_SECURITY_AUTHENTICATION_UNPROTECTEDAPI";
        for pairs in [
            &[("ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED", "false")][..],
            &[("ZEEBE_BROKER_GATEWAY_SECURITY_AUTHENTICATION_MODE", "none")],
            &[("CAMUNDA_SECURITY_AUTHORIZATIONS_ENABLED", "false"), (open, "true")],
            &[("CAMUNDA_SECURITY_AUTHENTICATION_METHOD", "basic"), (open, "true")],
            &[("SPRING_PROFILES_ACTIVE", "broker,consolidated-auth"), (open, "true")],
            &[("SPRING_PROFILES_ACTIVE", "broker")],
            &[("CAMUNDA_SECURITY_CSRF_ENABLED", "true")],
            &[("SERVER_SSL_ENABLED", "false"), ("SERVER_SSL_KEY_STORE", "/certs/store.p12")],
            // How clients of the same machine reach another cluster.
            &[("ZEEBE_CLIENT_SECRET", "s"), ("CAMUNDA_AUTH_STRATEGY", "OAUTH")],
            &[("ZEEBE_BROKER_EXPORTERS_ELASTICSEARCH_ARGS_AUTHENTICATION_PASSWORD", "s")],
            &[("SKEP_CHAOS_TOKEN", "an option")],
        ] {
            assert_eq!(refused(pairs), None, "{pairs:?}");
        }
    }
}
