//! The management port of a server, as a health check beside it finds it from the same settings.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

use skep_terminal::failure::Failure;

use crate::declaration::Role;
use crate::flags::Flags;
use crate::resolver::Resolver;
use crate::settings::{BIND, MANAGEMENT_BIND, MANAGEMENT_PORT};
use crate::tls::TlsConfig;

/// Where and how the management port listens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ManagementPort {
    /// The listen address, which may be unspecified (`0.0.0.0`).
    pub address: SocketAddr,
    /// Whether it requires TLS.
    pub has_tls: bool,
}

impl ManagementPort {
    /// Reads the environment and the file of a broker or standalone gateway.
    ///
    /// # Errors
    /// Only if the address cannot be read: other settings may be completed by flags that only the server has.
    pub fn resolve(
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        let mut resolver = Resolver::load(Role::Broker, &Flags::new(), environment, file);
        if !resolver.are_valid(&[&BIND, &MANAGEMENT_BIND, &MANAGEMENT_PORT]) {
            resolver.report.result().map_err(|it| Failure::Usage(it.message().to_owned()))?;
        }
        let ip = resolver.get(&MANAGEMENT_BIND).unwrap_or_else(|| resolver.get(&BIND));
        let address = SocketAddr::new(ip, resolver.get(&MANAGEMENT_PORT));
        Ok(Self { address, has_tls: TlsConfig::read(&mut resolver).ports.management.is_some() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(variables: &[(&str, &str)], file: Option<&Path>) -> Result<(String, bool), Failure> {
        let environment = variables.iter().map(|&(name, value)| (name.into(), value.into()));
        let port = ManagementPort::resolve(&environment.collect(), file)?;
        Ok((port.address.to_string(), port.has_tls))
    }

    #[test]
    fn follows_the_settings_of_the_server() {
        assert_eq!(resolve(&[], None).unwrap(), ("127.0.0.1:9600".into(), false));
        let mut variables = vec![
            ("SKEP_BIND", "0.0.0.0"),
            ("MANAGEMENT_SERVER_PORT", "9700"),
            ("SKEP_TLS_CERT", "tls.crt"),
            ("SKEP_TLS_KEY", "tls.key"),
        ];
        assert_eq!(resolve(&variables, None).unwrap(), ("0.0.0.0:9700".into(), true));
        variables.extend([("SKEP_MANAGEMENT_BIND", "::1"), ("SKEP_MANAGEMENT_TLS", "false")]);
        assert_eq!(resolve(&variables, None).unwrap(), ("[::1]:9700".into(), false));
    }

    #[test]
    fn reads_the_file_of_a_gateway_too() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("skep.yaml");
        assert!(resolve(&[], Some(&file)).unwrap_err().text().contains("skep.yaml"));
        std::fs::write(&file, "brokers: broker-0:26502\nmanagement-port: 9700\n").unwrap();
        assert_eq!(resolve(&[], Some(&file)).unwrap(), ("127.0.0.1:9700".into(), false));
    }

    #[test]
    fn an_invalid_port_is_an_error_and_not_the_default() {
        let failure = resolve(&[("SKEP_MANAGEMENT_PORT", "http")], None).unwrap_err();
        assert!(failure.text().contains("SKEP_MANAGEMENT_PORT"), "{failure:?}");
    }
}
