//! An undeclared `SKEP_` variable that looks like a security setting prevents the start, whereas other unknown settings
//! only cause a warning. `access` and `tls` do the same for the settings of Zeebe and Camunda.

use crate::properties::Property;

const OFF: &[&str] = &["false", "off", "no", "0", "none", "disabled"];

/// Words that mark an undeclared `SKEP_` variable as a security setting.
const OWN_WORDS: [&str; 12] = [
    "TLS", "SSL", "SECUR", "AUTH", "CERT", "ENCRYPT", "OIDC", "OAUTH", "JWT", "PASSWORD", "TENANC",
    "PROTECT",
];

/// Whether an undeclared property, by its canonical name, asks for protection.
pub(crate) fn is_demanded(name: &str, property: &Property) -> bool {
    let is_about = |own: &str| OWN_WORDS.iter().any(|word| own.contains(word));
    name.strip_prefix("SKEP").is_some_and(is_about)
        && !OFF.iter().any(|off| property.value.eq_ignore_ascii_case(off))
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
    fn an_unknown_security_variable_is_refused_with_its_name_and_without_its_value() {
        for (name, value, what) in [
            ("SKEP_SSL_CERT", "/certs/secret-place.pem", "protection"),
            ("SKEP_AUTH_ENABLED", "true", "protection"),
        ] {
            let text = refused(&[(name, value)]).unwrap_or_else(|| panic!("{name} is refused"));
            assert!(text.contains(name) && text.contains(what), "{text}");
            assert!(!text.contains("secret-place"), "{text}");
        }
    }

    #[test]
    fn two_names_of_a_tls_switch_must_agree() {
        for (off, on) in [
            ("CAMUNDA_API_GRPC_SSL_ENABLED", "ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED"),
            (
                "ZEEBE_BROKER_NETWORK_SECURITY_ENABLED",
                "ZEEBE_BROKER_GATEWAY_CLUSTER_SECURITY_ENABLED",
            ),
        ] {
            let text = refused(&[(off, "false"), (on, "true")]).expect("is refused");
            assert!(text.contains(off) && text.contains(on), "{text}");
        }
    }

    #[test]
    fn settings_that_leave_protection_off_are_accepted() {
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
