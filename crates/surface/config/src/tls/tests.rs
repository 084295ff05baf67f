use std::collections::BTreeMap;

use super::*;
use crate::{GatewaySettings, Role, inspect};

const ALL: &str = "SKEP_TLS_CERT=all SKEP_TLS_KEY=key";
const SPRING: &str = "SERVER_SSL_CERTIFICATE=file:rest SERVER_SSL_CERTIFICATE_PRIVATE_KEY=key";
const ZEEBE: &str = "ZEEBE_BROKER_GATEWAY_SECURITY_CERTIFICATECHAINPATH=grpc \
                     ZEEBE_BROKER_GATEWAY_SECURITY_PRIVATEKEYPATH=key";
const NODE: &str = "SKEP_CLUSTER_TLS_CERT=node SKEP_CLUSTER_TLS_KEY=key";

fn environment(lines: &[&str]) -> BTreeMap<String, String> {
    let pairs = lines.iter().flat_map(|line| line.split(' ')).filter_map(|it| it.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn resolve(lines: &[&str]) -> Result<ServerConfig, String> {
    ServerConfig::resolve(&Default::default(), &environment(lines), None).map_err(|it| it.text())
}

/// The certificate of the gRPC, REST and management ports; `?` marks optional client certificates, `!` required ones.
fn ports(lines: &[&str]) -> String {
    let PerPort { grpc, rest, management } = resolve(lines).unwrap().common.tls.ports;
    let describe = |port: Option<ServerTlsSettings>| {
        let Some(port) = port else { return "-".to_owned() };
        let mark = port.client_auth.map_or("", |it| if it.is_required { "!" } else { "?" });
        format!("{}{mark}", port.key_pair.certificate.display())
    };
    [grpc, rest, management].map(describe).join(" ")
}

#[test]
fn each_port_takes_its_own_settings_or_else_the_common_ones() {
    let camunda = "CAMUNDA_API_GRPC_SSL_ENABLED=true CAMUNDA_API_GRPC_SSL_CERTIFICATE=grpc \
                   CAMUNDA_API_GRPC_SSL_CERTIFICATEPRIVATEKEY=key";
    for (lines, expected) in [
        (&[][..], "- - -"),
        (&[ALL], "all all all"),
        (&[ALL, "SKEP_MANAGEMENT_TLS=false"], "all all -"),
        (&[ALL, "SKEP_REST_TLS=false"], "all - all"),
        (&[ALL, camunda], "grpc all all"),
        (&[ALL, "SKEP_TLS_CLIENT_CA=ca"], "all! all! all!"),
        (&[ALL, "SKEP_TLS_CLIENT_CA=ca SKEP_REST_TLS_CLIENT_AUTH=optional"], "all! all? all?"),
        (&[ALL, "SKEP_TLS_CLIENT_CA=ca SKEP_MANAGEMENT_TLS_CLIENT_AUTH=none"], "all! all! all"),
        (&[ALL, "SKEP_MANAGEMENT_TLS_CLIENT_CA=ca"], "all all all!"),
        (&[SPRING], "- rest rest"),
        (&[SPRING, "MANAGEMENT_SERVER_SSL_ENABLED=false"], "- rest -"),
        (&[SPRING, "SERVER_SSL_ENABLED=false SERVER_SSL_CLIENT_AUTH=need"], "- - -"),
        (&[SPRING, "SERVER_SSL_TRUST_CERTIFICATE=ca"], "- rest rest"),
        (&[SPRING, "SERVER_SSL_TRUST_CERTIFICATE=ca SERVER_SSL_CLIENT_AUTH=need"], "- rest! rest!"),
        (&[ZEEBE], "- - -"),
        (&[ZEEBE, ALL], "all all all"),
        (&[ZEEBE, "ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED=true"], "grpc - -"),
    ] {
        assert_eq!(ports(lines), expected, "{lines:?}");
    }
    assert!(
        resolve(&[ZEEBE]).unwrap().common.warnings[0].message.contains("no effect until `enabled`")
    );
}

#[test]
fn a_node_requires_tls_and_trusts_its_own_chain_by_default() {
    let cluster = |lines: &[&str]| {
        resolve(lines).unwrap().common.tls.cluster.map(|it| (it.mode, it.ca.display().to_string()))
    };
    let required = Some((ClusterMode::Require, "node".to_owned()));
    assert_eq!(cluster(&[NODE]), required);
    assert_eq!(cluster(&[NODE, "SKEP_CLUSTER_TLS=off"]), None);
    let rolling = cluster(&[NODE, "SKEP_CLUSTER_TLS=prefer SKEP_CLUSTER_TLS_CA=ca"]);
    assert_eq!(rolling, Some((ClusterMode::Prefer, "ca".to_owned())));
    for (section, key) in [
        ("ZEEBE_BROKER_NETWORK_SECURITY", "PRIVATEKEYPATH"),
        ("CAMUNDA_SECURITY_TRANSPORTLAYERSECURITY_CLUSTER", "CERTIFICATEPRIVATEKEYPATH"),
    ] {
        let files = format!("{section}_CERTIFICATECHAINPATH=node {section}_{key}=key");
        assert_eq!(cluster(&[&files]), None);
        assert_eq!(cluster(&[&files, &format!("{section}_ENABLED=true")]), required);
    }
    let gateway = environment(&[
        "SKEP_BROKERS=a:1 ZEEBE_GATEWAY_CLUSTER_SECURITY_ENABLED=true",
        "ZEEBE_GATEWAY_CLUSTER_SECURITY_CERTIFICATECHAINPATH=node",
        "ZEEBE_GATEWAY_CLUSTER_SECURITY_PRIVATEKEYPATH=key",
    ]);
    let settings = GatewaySettings::resolve(&Default::default(), &gateway, None).unwrap();
    assert_eq!(settings.common.tls.cluster.unwrap().mode, ClusterMode::Require);
}

#[test]
fn no_request_for_tls_is_ignored() {
    for (lines, expected) in [
        (&["SKEP_TLS_CERT=all"][..], "needs both --tls-cert and --tls-key"),
        (&["SERVER_SSL_ENABLED=true"], "TLS without a certificate"),
        (&["ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED=true"], "TLS without a certificate"),
        (&["ZEEBE_BROKER_NETWORK_SECURITY_ENABLED=true"], "between nodes without a certificate"),
        (&["SKEP_CLUSTER_TLS_CA=ca"], "between nodes without a certificate"),
        (&[ALL, "SERVER_SSL_ENABLED=false"], "turns TLS off, but --tls-cert is set"),
        (&[NODE, "ZEEBE_BROKER_NETWORK_SECURITY_ENABLED=false"], "--cluster-tls=off"),
        (&["SKEP_TLS_CLIENT_CA=ca"], "client certificates need TLS"),
        (&[ALL, "SKEP_TLS_CLIENT_AUTH=required"], "need a CA"),
        (&["ZEEBE_GATEWAY_SECURITY_ENABLED=TRUE"], "does not read that name"),
        (&["CAMUNDA_API_REST_TLS_ENABLED=true"], "does not read that name"),
        (&["SERVER_SSL_KEY_STORE=secret"], "openssl pkcs12"),
        (
            &[
                ALL,
                "CAMUNDA_API_GRPC_SSL_ENABLED=true CAMUNDA_API_GRPC_SSL_KEYSTORE_FILEPATH=secret",
            ],
            "key store",
        ),
        (&["MANAGEMENT_SERVER_SSL_BUNDLE=secret"], "SSL bundle"),
        (&[SPRING, "SERVER_SSL_TRUST_STORE=secret"], "trust store"),
        (&[SPRING, "SERVER_SSL_ENABLED_PROTOCOLS=TLSv1.3"], "TLS restriction"),
        (&["SKEP_TLS_CERT=all SKEP_TLS_KEY=-----BEGINsecret"], "not its content"),
    ] {
        let error = resolve(lines).unwrap_err();
        assert_eq!(error.matches(expected).count(), 1, "{lines:?}: {error}");
        assert!(!error.contains("secret"), "{error}");
    }
    for harmless in [
        "SERVER_SSL_ENABLED=false SERVER_SSL_KEY_STORE=store.p12",
        "ZEEBE_BROKER_NETWORK_SECURITY_KEYSTORE_FILEPATH=store.p12",
        "ZEEBE_GATEWAY_SECURITY_ENABLED=false",
        "SERVER_SSL_CIPHERS=any",
    ] {
        assert_eq!(ports(&[harmless]), "- - -");
    }
}

#[test]
fn a_check_reads_the_files() {
    let variables = environment(&[ALL, NODE, "SKEP_IN_MEMORY=true"]);
    let errors = inspect(Role::Broker, &Default::default(), &variables, None).errors;
    let starts: Vec<_> = errors.iter().filter_map(|it| it.message.split(':').next()).collect();
    assert_eq!(starts, ["cannot read all", "cannot read node"]);
}

#[test]
fn an_open_cluster_port_is_a_warning_with_authentication() {
    let open = "SKEP_PEERS=0=broker-0:26502";
    for (lines, warns) in [
        (&[][..], false),
        (&["SKEP_PEERS=0=127.0.0.1:26502"], false),
        (&["SKEP_PEERS=0=[::1]:26502"], false),
        (&["SKEP_PEERS=0=localhost:26502 SKEP_CLUSTER_BIND=0.0.0.0:26502"], true),
        (&[open], true),
        (&[open, NODE, "SKEP_CLUSTER_TLS=prefer"], true),
        (&[open, NODE], false),
    ] {
        let config = resolve(lines).unwrap();
        assert_eq!(config.open_cluster_port_warning(true).is_some(), warns, "{lines:?}");
        assert_eq!(config.open_cluster_port_warning(false), None);
    }
}
