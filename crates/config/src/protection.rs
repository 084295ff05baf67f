//! Settings that ask for protection that Skep does not have. Whoever sets one relies on it, so the start is
//! refused; everything else that Skep does not know is only told.

use super::names::{Setting, Settings};
use skep_terminal::failure::Failure;

/// A kind of settings: how their names begin and end, without spelling, and which values ask for nothing.
struct Rule {
    begins: &'static str,
    ends: &'static str,
    harmless: &'static [&'static str],
    asks_for: &'static str,
}

const OFF: &[&str] = &["false", "off", "no", "0", "none", "disabled"];
const ON: &[&str] = &["true", "on", "yes", "1"];

const TLS: &str = "TLS for clients";
const NODES: &str = "TLS between nodes";
const WHO: &str = "authentication";
const MAY: &str = "authorisation";
const TENANTS: &str = "separation of tenants";

const fn rule(begins: &'static str, ends: &'static str, asks_for: &'static str) -> Rule {
    Rule { begins, ends, harmless: OFF, asks_for }
}

/// The first that fits counts.
const RULES: &[Rule] = &[
    rule("ZEEBEBROKERNETWORK", "SECURITYENABLED", NODES),
    rule("ZEEBEBROKERGATEWAYCLUSTER", "SECURITYENABLED", NODES),
    rule("ZEEBEGATEWAYCLUSTER", "SECURITYENABLED", NODES),
    rule("ZEEBEBROKERGATEWAY", "SECURITYENABLED", TLS),
    rule("ZEEBEGATEWAY", "SECURITYENABLED", TLS),
    rule("ZEEBEBROKERGATEWAY", "AUTHENTICATIONMODE", WHO),
    rule("ZEEBEGATEWAY", "AUTHENTICATIONMODE", WHO),
    rule("ZEEBEBROKERGATEWAY", "MULTITENANCYENABLED", TENANTS),
    rule("ZEEBEGATEWAY", "MULTITENANCYENABLED", TENANTS),
    rule("CAMUNDASECURITYTRANSPORTLAYERSECURITY", "ENABLED", NODES),
    rule("CAMUNDACLUSTER", "SECURITYENABLED", NODES),
    rule("CAMUNDACLUSTER", "SSLENABLED", NODES),
    rule("CAMUNDAAPI", "SSLENABLED", TLS),
    rule("CAMUNDAAPI", "TLSENABLED", TLS),
    Rule {
        begins: "CAMUNDASECURITYAUTHENTICATION",
        ends: "UNPROTECTEDAPI",
        harmless: ON,
        asks_for: WHO,
    },
    rule("CAMUNDASECURITYAUTHORIZATIONS", "ENABLED", MAY),
    rule("CAMUNDASECURITYMULTITENANCY", "CHECKSENABLED", TENANTS),
    rule("CAMUNDA", "MULTITENANCYENABLED", TENANTS),
    rule("SERVERSSL", "ENABLED", TLS),
    rule("MANAGEMENTSERVERSSL", "ENABLED", TLS),
];

/// Names, and a word in their values, that ask for authentication unless the API is said to be open.
const UNLESS_OPEN: [(&str, &str); 3] = [
    ("CAMUNDASECURITYAUTHENTICATIONMETHOD", ""),
    ("SPRINGPROFILESACTIVE", "auth"),
    ("SPRINGSECURITYOAUTH2RESOURCESERVERJWTISSUERURI", ""),
];

/// Says that the API is open on purpose.
const OPEN: &str = "CAMUNDA_SECURITY_AUTHENTICATION_UNPROTECTEDAPI";

/// Parts of a certificate that switch TLS on by being there.
const CERTIFICATES: [&str; 4] = ["KEYSTORE", "CERTIFICATE", "BUNDLE", "KEYSTOREPASSWORD"];

/// Words in a name of our own that can only mean protection; Skep has no such options.
const OWN_WORDS: [&str; 12] = [
    "TLS", "SSL", "SECUR", "AUTH", "CERT", "ENCRYPT", "OIDC", "OAUTH", "JWT", "PASSWORD", "TENANC",
    "PROTECT",
];

/// What a setting says about protection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wish {
    /// It asks for this, which is not there.
    For(&'static str),
    /// It asks for none, and so it is.
    None,
}

/// What a setting says about protection, if anything; `name` is without spelling.
pub(super) fn wish(name: &str, setting: &Setting, all: &Settings) -> Option<Wish> {
    if let Some(rule) =
        RULES.iter().find(|rule| name.starts_with(rule.begins) && name.ends_with(rule.ends))
    {
        return Some(unless(is_one_of(setting, rule.harmless), rule.asks_for));
    }
    if let Some((_, word)) = UNLESS_OPEN.iter().find(|(known, _)| *known == name) {
        let is_open = all.get(OPEN).is_some_and(|open| is_one_of(open, ON));
        let asks = !is_one_of(setting, OFF) && setting.value.to_lowercase().contains(word);
        return Some(unless(is_open || !asks, WHO));
    }
    for server in ["SERVERSSL", "MANAGEMENTSERVERSSL"] {
        if name.strip_prefix(server).is_some_and(|part| CERTIFICATES.contains(&part)) {
            let switch = all.get(&format!("{server}ENABLED"));
            return Some(unless(switch.is_some_and(|it| is_one_of(it, OFF)), TLS));
        }
    }
    let own = name.strip_prefix("SKEP")?;
    let is_about = OWN_WORDS.iter().any(|word| own.contains(word));
    is_about.then(|| unless(is_one_of(setting, OFF), "protection"))
}

fn unless(harmless: bool, asks_for: &'static str) -> Wish {
    if harmless { Wish::None } else { Wish::For(asks_for) }
}

fn is_one_of(setting: &Setting, values: &[&str]) -> bool {
    values.iter().any(|value| setting.value.eq_ignore_ascii_case(value))
}

/// Refuses what asks for protection.
///
/// # Errors
/// With every such setting, what it asks for, and the way out.
pub(super) fn check(all: &Settings, is_option: impl Fn(&str) -> bool) -> Result<(), Failure> {
    let asked: Vec<String> = all
        .iter()
        .filter(|(name, _)| !is_option(name))
        .filter_map(|(name, setting)| match wish(name, setting, all)? {
            Wish::For(what) => Some(format!("{} asks for {what}", setting.place())),
            Wish::None => None,
        })
        .collect();
    if asked.is_empty() {
        return Ok(());
    }
    Err(Failure::guided(
        2,
        format!(
            "{}; Skep does not have that yet. Whoever reaches its ports may do everything, and nothing that is sent is \
             encrypted",
            asked.join("; ")
        ),
        "Nothing was started. Keep the ports on loopback or in a network that you trust, behind a proxy that protects \
         them; then take these settings away, or switch them off.",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(pairs: &[(&str, &str)]) -> Option<String> {
        let environment =
            pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let all = Settings::of_environment(&environment.collect());
        check(&all, |name| name == "SKEPCHAOSTOKEN").err().map(|failure| format!("{failure:?}"))
    }

    #[test]
    fn what_asks_for_protection_is_refused_with_its_name_and_without_its_value() {
        for (name, value, what) in [
            ("ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED", "true", "TLS for clients"),
            ("ZEEBE_GATEWAY_SECURITY_ENABLED", "TRUE", "TLS for clients"),
            ("ZEEBE_BROKER_NETWORK_SECURITY_ENABLED", "true", "TLS between nodes"),
            ("ZEEBE_GATEWAY_CLUSTER_SECURITY_ENABLED", "true", "TLS between nodes"),
            ("ZEEBE_BROKER_GATEWAY_SECURITY_AUTHENTICATION_MODE", "identity", "authentication"),
            ("ZEEBE_BROKER_GATEWAY_MULTITENANCY_ENABLED", "true", "tenants"),
            ("CAMUNDA_API_GRPC_SSL_ENABLED", "true", "TLS for clients"),
            ("CAMUNDA_SECURITY_TRANSPORTLAYERSECURITY_CLUSTER_ENABLED", "true", "between nodes"),
            ("CAMUNDA_SECURITY_AUTHENTICATION_METHOD", "oidc", "authentication"),
            ("CAMUNDA_SECURITY_AUTHENTICATION_UNPROTECTEDAPI", "false", "authentication"),
            ("CAMUNDA_SECURITY_AUTHENTICATION_UNPROTECTED_API", "false", "authentication"),
            ("CAMUNDA_SECURITY_AUTHORIZATIONS_ENABLED", "true", "authorisation"),
            ("CAMUNDA_SECURITY_MULTITENANCY_CHECKSENABLED", "true", "tenants"),
            ("SPRING_PROFILES_ACTIVE", "broker,consolidated-auth", "authentication"),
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
    fn who_asks_for_none_gets_none() {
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
