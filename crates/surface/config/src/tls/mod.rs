//! The TLS configuration of the API ports and of the connections between nodes.

#[cfg(test)]
mod tests;
pub(crate) mod unsupported;
mod values;

use std::net::IpAddr;
use std::path::PathBuf;

use skep_gateway::server::PerPort;
use skep_tls::{
    ClientAuth, ClusterMode, ClusterTlsSettings, KeyPairFiles, ServerTls, ServerTlsSettings,
    TlsNetwork,
};

pub use self::values::{ClientAuthMode, ClusterTlsMode, PemFile};
use crate::broker::ServerConfig;
use crate::declaration::{Declaration, Setting};
use crate::properties::canonical;
use crate::report::{Problem, Source};
use crate::resolver::Resolver;
use crate::settings::*;

type FileSetting = Setting<Option<PemFile>>;

/// The TLS settings of a node. The files are read when it starts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TlsConfig {
    /// Of the API ports; `None` for plaintext.
    pub ports: PerPort<Option<ServerTlsSettings>>,
    /// Between nodes; `None` for plaintext.
    pub cluster: Option<ClusterTlsSettings>,
}

/// The settings of one port, or those of all ports.
struct Level {
    switch: Option<&'static Setting<Option<bool>>>,
    certificate: &'static FileSetting,
    key: &'static FileSetting,
    client_ca: &'static FileSetting,
    client_auth: &'static Setting<Option<ClientAuthMode>>,
}

const ALL_PORTS: Level = Level {
    switch: None,
    certificate: &TLS_CERT,
    key: &TLS_KEY,
    client_ca: &TLS_CLIENT_CA,
    client_auth: &TLS_CLIENT_AUTH,
};

const GRPC: Level = Level {
    switch: Some(&GRPC_TLS),
    certificate: &GRPC_TLS_CERT,
    key: &GRPC_TLS_KEY,
    client_ca: &GRPC_TLS_CLIENT_CA,
    client_auth: &GRPC_TLS_CLIENT_AUTH,
};

const REST: Level = Level {
    switch: Some(&REST_TLS),
    certificate: &REST_TLS_CERT,
    key: &REST_TLS_KEY,
    client_ca: &REST_TLS_CLIENT_CA,
    client_auth: &REST_TLS_CLIENT_AUTH,
};

const MANAGEMENT: Level = Level {
    switch: Some(&MANAGEMENT_TLS),
    certificate: &MANAGEMENT_TLS_CERT,
    key: &MANAGEMENT_TLS_KEY,
    client_ca: &MANAGEMENT_TLS_CLIENT_CA,
    client_auth: &MANAGEMENT_TLS_CLIENT_AUTH,
};

impl Level {
    fn switch(&self, resolver: &Resolver) -> Option<bool> {
        self.switch.and_then(|switch| resolver.get(switch))
    }

    fn has_files(&self, resolver: &Resolver) -> bool {
        resolver.get(self.certificate).is_some() || resolver.get(self.key).is_some()
    }
}

impl TlsConfig {
    pub(crate) fn read(resolver: &mut Resolver) -> Self {
        // As in Spring Boot, the management port inherits from the REST port.
        let inherits = !MANAGEMENT.has_files(resolver) && REST.switch(resolver) != Some(false);
        let management: &[Level] =
            if inherits { &[MANAGEMENT, REST, ALL_PORTS] } else { &[MANAGEMENT, ALL_PORTS] };
        let before = resolver.report.errors.len();
        let ports = PerPort {
            grpc: port(resolver, &[GRPC, ALL_PORTS]),
            rest: port(resolver, &[REST, ALL_PORTS]),
            management: port(resolver, management),
        };
        merge_repeated_errors(resolver, before);
        let all = [&ports.grpc, &ports.rest, &ports.management].into_iter().flatten();
        let client_cas = all.filter_map(|it| Some(it.client_auth.as_ref()?.ca.clone())).collect();
        Self { cluster: cluster(resolver, client_cas), ports }
    }

    /// Loads the files as a start would.
    pub(crate) fn check_files(&self, resolver: &mut Resolver) {
        let PerPort { grpc, rest, management } = &self.ports;
        let ports = [grpc, rest, management].into_iter().flatten();
        let errors = ports.filter_map(|settings| ServerTls::load("", settings).err());
        let of_cluster = self.cluster.as_ref().and_then(|it| TlsNetwork::load(it).err());
        let before = resolver.report.errors.len();
        resolver.report.errors.extend(errors.chain(of_cluster).map(Problem::general));
        merge_repeated_errors(resolver, before);
    }
}

/// An error in the settings of all ports is found for each port.
fn merge_repeated_errors(resolver: &mut Resolver, from: usize) {
    for error in resolver.report.errors.split_off(from) {
        if !resolver.report.errors.contains(&error) {
            resolver.report.errors.push(error);
        }
    }
}

/// The settings of a port: each from the first level that has it.
fn port(resolver: &mut Resolver, levels: &[Level]) -> Option<ServerTlsSettings> {
    let own = &levels[0];
    let switch: &Declaration = own.switch?;
    let enabled = own.switch(resolver);
    let source = levels.iter().find(|level| {
        level.has_files(resolver)
            && (enabled.is_some() || !awaits_switch(resolver, level.certificate, level.key))
    });
    let is_on = enabled.unwrap_or(source.is_some());
    if enabled == Some(false) {
        reject_contradiction(resolver, switch, &[own.certificate, &TLS_CERT]);
    }
    let client_auth = client_auth(resolver, levels);
    if !is_on {
        let (setting, _) = client_auth?;
        if enabled.is_none() {
            let error = "client certificates need TLS; set --tls-cert and --tls-key, or exempt a port explicitly, \
                         as in --grpc-tls=false";
            resolver.reject(&[setting, &TLS_CERT, &TLS_KEY], error);
        } else {
            let warning =
                format!("--{} is false, so that port needs no client certificate", switch.key);
            resolver.report.warnings.push(Problem::general(warning));
        }
        return None;
    }
    let Some(source) = source else {
        let (certificate, key) = (own.certificate.key, own.key.key);
        let error = format!(
            "asks for TLS without a certificate; set --{certificate} and --{key}, or --tls-cert and --tls-key"
        );
        resolver.reject(&[switch, own.certificate, own.key, &TLS_CERT, &TLS_KEY], error);
        return None;
    };
    let key_pair = key_pair(resolver, source.certificate, source.key)?;
    Some(ServerTlsSettings { key_pair, client_auth: client_auth.map(|(_, it)| it) })
}

/// The verification of client certificates, and the setting that names their CA.
fn client_auth(
    resolver: &mut Resolver,
    levels: &[Level],
) -> Option<(&'static Declaration, ClientAuth)> {
    let ca = levels.iter().find_map(|it| Some((it.client_ca, resolver.get(it.client_ca)?.0)));
    let mode = levels.iter().find_map(|it| Some((it, resolver.get(it.client_auth)?)));
    let is_required = match (mode, &ca) {
        (Some((_, ClientAuthMode::None)), _) | (None, None) => return None,
        (Some((level, _)), None) => {
            // The other settings of a port without TLS have no effect in Spring Boot.
            if level.switch(resolver) != Some(false) {
                let error = format!("client certificates need a CA; set --{}", level.client_ca.key);
                resolver.reject(&[level.client_auth, level.client_ca], error);
            }
            return None;
        }
        (Some((_, mode)), Some(_)) => mode == ClientAuthMode::Required,
        // Spring Boot's default is `none`.
        (None, Some((setting, _))) if is_set_as(resolver, setting, &["SERVER", "MANAGEMENT"]) => {
            return None;
        }
        (None, Some(_)) => true,
    };
    ca.map(|(setting, ca)| (&setting.declaration, ClientAuth { ca, is_required }))
}

fn cluster(resolver: &mut Resolver, mut client_cas: Vec<PathBuf>) -> Option<ClusterTlsSettings> {
    let (certificate, key) = (&CLUSTER_TLS_CERT, &CLUSTER_TLS_KEY);
    let (ca, name) = (resolver.get(&CLUSTER_TLS_CA), resolver.get(&CLUSTER_TLS_NAME));
    let has_files = resolver.get(certificate).is_some() || resolver.get(key).is_some();
    let mode = match resolver.get(&CLUSTER_TLS) {
        Some(ClusterTlsMode(Some(mode))) => mode,
        Some(ClusterTlsMode(None)) => {
            reject_contradiction(resolver, &CLUSTER_TLS, &[certificate]);
            return None;
        }
        None if !has_files && ca.is_none() && name.is_none() => return None,
        None if awaits_switch(resolver, certificate, key) => return None,
        None => ClusterMode::Require,
    };
    if !has_files {
        let error = "asks for TLS between nodes without a certificate; set --cluster-tls-cert and --cluster-tls-key";
        resolver
            .reject(&[&CLUSTER_TLS, &CLUSTER_TLS_CA, &CLUSTER_TLS_NAME, certificate, key], error);
        return None;
    }
    let key_pair = key_pair(resolver, certificate, key)?;
    // As in Zeebe, a node trusts its own chain.
    let ca = ca.map_or_else(|| key_pair.certificate.clone(), |file| file.0);
    client_cas.dedup();
    Some(ClusterTlsSettings { mode, key_pair, ca, name, client_cas })
}

fn key_pair(
    resolver: &mut Resolver,
    certificate: &FileSetting,
    key: &FileSetting,
) -> Option<KeyPairFiles> {
    if let (Some(certificate), Some(key)) = (resolver.get(certificate), resolver.get(key)) {
        return Some(KeyPairFiles { certificate: certificate.0, key: key.0 });
    }
    let error =
        format!("TLS needs both --{} and --{}; set the other one", certificate.key, key.key);
    resolver.reject(&[certificate, key], error);
    None
}

/// Whether the files are set by Zeebe's or Camunda's names. There they have no effect without the switch `enabled`.
fn awaits_switch(resolver: &mut Resolver, certificate: &Declaration, key: &Declaration) -> bool {
    let is_foreign = |setting: &&Declaration| is_set_as(resolver, setting, &["ZEEBE", "CAMUNDA"]);
    let set: Vec<_> =
        [certificate, key].into_iter().filter(|it| resolver.origin(it).is_some()).collect();
    let awaits = !set.is_empty() && set.iter().all(is_foreign);
    if awaits {
        resolver.warn(set[0], "has no effect until `enabled` of the same section is true");
    }
    awaits
}

/// Rejects a leftover `enabled: false` of another product that would cancel a certificate set for Skep, or another
/// name of the same switch.
fn reject_contradiction(
    resolver: &mut Resolver,
    switch: &Declaration,
    certificates: &[&FileSetting],
) {
    let is_foreign = |setting: &Declaration| {
        is_set_as(resolver, setting, &["ZEEBE", "CAMUNDA", "SERVER", "MANAGEMENT"])
    };
    let is_on = |name: &&&str| {
        let value = resolver.properties.get(name).map(|it| it.value.to_lowercase());
        value.is_some_and(|it| ["true", "on", "yes", "1"].contains(&&*it))
    };
    if let Some(other) = switch.aliases.iter().find(is_on).filter(|_| is_foreign(switch)) {
        let error = format!("turns TLS off, but {other} turns it on; remove one of them");
        return resolver.reject(&[switch], error);
    }
    let own = certificates.iter().find(|it| resolver.origin(it).is_some() && !is_foreign(it));
    if let Some(certificate) = own.filter(|_| is_foreign(switch)) {
        let error = format!(
            "turns TLS off, but --{} is set; remove this setting, or confirm it with --{}=off",
            certificate.key, switch.key
        );
        resolver.reject(&[switch], error);
    }
}

/// Whether a setting's value comes from an alias with one of these canonical prefixes.
fn is_set_as(resolver: &Resolver, setting: &Declaration, prefixes: &[&str]) -> bool {
    let origin = resolver.origin(setting).filter(|it| it.source != Source::Flag);
    let alias = origin.filter(|it| it.name != setting.key).map(|it| canonical(&it.name));
    alias.is_some_and(|name| prefixes.iter().any(|prefix| name.starts_with(prefix)))
}

impl ServerConfig {
    /// The warning for a broker whose API needs credentials while its cluster port, beyond loopback, needs none.
    #[must_use]
    pub fn open_cluster_port_warning(&self, authenticates: bool) -> Option<String> {
        let address = self.cluster.as_ref()?.listens_at(self.node_id)?;
        let host = address.rsplit_once(':').map_or(&*address, |(host, _)| host);
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        let is_loopback =
            host.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|it| it.is_loopback());
        let mode = self.common.tls.cluster.as_ref().map(|tls| tls.mode);
        (authenticates && !is_loopback && mode != Some(ClusterMode::Require)).then(|| {
            format!(
                "the cluster port {address} accepts connections without TLS: anyone who reaches it bypasses \
                 authentication and has full control. Create certificates with `skep cluster certificates` and set \
                 --cluster-tls require"
            )
        })
    }
}
