use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::{Args, Command, FromArgMatches};
use skep_broker_api::{CLUSTER_ID_DEFAULT, Timeouts};
use skep_engine::limits::RunawayLimits;
use skep_gateway::management::LogLevel;

use crate::broker::fit_memory;
use crate::resolver::Resolver;
use crate::settings::*;
use crate::*;

mod inspection;

pub(crate) fn flags<const ROLES: u8>(line: &str) -> Options<ROLES> {
    let command = Options::<ROLES>::augment_args(Command::new("skep").no_binary_name(true));
    Options::from_arg_matches(&command.try_get_matches_from(line.split_whitespace()).unwrap())
        .unwrap()
}

pub(crate) fn environment(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

pub(crate) fn file(text: &str) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    file
}

#[test]
fn the_defaults_are_the_documented_ones() {
    let config = ServerConfig::resolve(&ServerOptions::default(), &environment(&[]), None).unwrap();
    assert_eq!(config.data_dir, PathBuf::from("skep-data"));
    assert_eq!(
        (config.common.rest_port, config.common.grpc_port, config.common.management_port),
        (8080, 26_500, 9600)
    );
    assert!(config.common.bind.is_loopback());
    assert_eq!(config.partitions, 1);
    assert_eq!(config.memory_bytes, memory(&[], skep_env::cgroup::memory_limit()).0);
    assert!(!config.virtual_time && !config.in_memory && config.cluster.is_none());
    assert_eq!((config.timeouts, config.runaway), Default::default());
    assert_eq!((config.history, config.is_history_set), Default::default());
    assert_eq!(config.erase_within, skep_broker_api::limits::ERASE_WITHIN);
    assert_eq!(config.state_check_interval, skep_broker_api::limits::STATE_CHECK_INTERVAL);
}

/// The memory budget under a cgroup limit, and the number of warnings.
fn memory(variables: &[(&str, &str)], limit_bytes: Option<u64>) -> (usize, usize) {
    let (flags, variables) = (Default::default(), environment(variables));
    let mut resolver = Resolver::load(Role::Broker, &flags, &variables, None);
    fit_memory(&mut resolver, limit_bytes);
    (resolver.get(&MEMORY).0, resolver.report.warnings.len())
}

#[test]
fn the_default_memory_budget_fits_the_limit_of_the_cgroup() {
    assert_eq!(memory(&[], None), (1 << 30, 0));
    for (limit_mb, budget_mb) in [(16_384, 1_024), (1_024, 256), (100, 64)] {
        assert_eq!(memory(&[], Some(limit_mb << 20)), (budget_mb << 20, 0));
    }
    assert_eq!(memory(&[("SKEP_MEMORY", "512MB")], Some(1 << 30)), (512 << 20, 0));
    assert_eq!(memory(&[("SKEP_MEMORY", "2GB")], Some(1 << 30)), (2 << 30, 1));
}

#[test]
fn the_base_path_is_set_or_follows_the_public_url() {
    let resolve = |variables: &[(&str, &str)]| {
        let config = ServerConfig::resolve(&Default::default(), &environment(variables), None);
        config.map(|it| it.common.base_path.to_string()).map_err(|failure| failure.text())
    };
    let (context, public) = ("SERVER_SERVLET_CONTEXT_PATH", "SKEP_PUBLIC_URL");
    assert_eq!(resolve(&[]).unwrap(), "");
    assert_eq!(resolve(&[(context, "/a/"), (public, "https://x.example")]).unwrap(), "/a");
    assert_eq!(resolve(&[(public, "https://x.example/a/b/")]).unwrap(), "/a/b");
    let error = resolve(&[(context, "/a"), (public, "https://x.example/b")]).unwrap_err();
    assert!(error.contains("--public-url has the path /b"), "{error}");
}

#[test]
fn the_host_of_each_public_url_is_trusted() {
    let expected = skep_gateway::server::TrustedHosts::new(["x.example"]).unwrap();
    for name in ["SKEP_PUBLIC_URL", "SKEP_CONNECTORS_PUBLIC_URL"] {
        let variables = environment(&[("SKEP_CONNECTORS", "true"), (name, "https://x.example")]);
        let config = ServerConfig::resolve(&Default::default(), &variables, None).unwrap();
        assert_eq!(config.common.trusted_hosts, expected, "{name}");
    }
}

#[test]
fn a_purge_is_allowed_by_its_setting_or_else_by_virtual_time() {
    let allows = |variables: &[(&str, &str)], text: &str| {
        let (flags, file) = (ServerOptions::default(), file(text));
        let config = ServerConfig::resolve(&flags, &environment(variables), Some(file.path()));
        config.unwrap().allows_purge
    };
    assert!(!allows(&[], "in-memory: true\n"));
    assert!(allows(&[], "allow-purge: true\n"));
    assert!(allows(&[], "virtual-time: true\n"));
    assert!(allows(&[("SKEP_ALLOW_PURGE", "true")], "in-memory: true\n"));
    assert!(!allows(&[("SKEP_ALLOW_PURGE", "false")], "virtual-time: true\n"));
}

#[test]
fn only_a_test_server_on_loopback_opens_its_management_port() {
    let is_valid = |line: &str| {
        let flags = flags(&format!("--open-management {line}"));
        ServerConfig::resolve(&flags, &environment(&[]), None).is_ok()
    };
    assert!(is_valid("--in-memory --virtual-time --auth basic"));
    assert!(is_valid("--in-memory --virtual-time --bind 0.0.0.0"));
    assert!(is_valid(
        "--in-memory --virtual-time --auth basic --bind 0.0.0.0 --management-bind ::1"
    ));
    assert!(!is_valid("--in-memory --virtual-time --auth basic --bind 0.0.0.0"));
    assert!(!is_valid("--in-memory --auth basic"));
    assert!(!is_valid("--virtual-time --auth basic"));
}

#[test]
fn flags_win_over_environment_over_file_over_defaults() {
    let file = file("rest-port: 1\ngrpc-port: 1\nmanagement-port: 1\nmemory: 2GB\n");
    let environment = environment(&[("SKEP_REST_PORT", "2"), ("SKEP_GRPC_PORT", "2")]);
    let flags = flags("--rest-port 3");
    let config = ServerConfig::resolve(&flags, &environment, Some(file.path())).unwrap();
    assert_eq!(
        (config.common.rest_port, config.common.grpc_port, config.common.management_port),
        (3, 2, 1)
    );
    assert_eq!(config.memory_bytes, 2 << 30);
}

#[test]
fn the_file_knows_every_option() {
    let file = file(
        "data-dir: /tmp/x\nbind: 0.0.0.0\nmemory: 134217728\npartitions: 3\nvirtual-time: true\n\
         in-memory: false\nlog-format: json\nlog-level: off\n",
    );
    let config =
        ServerConfig::resolve(&ServerOptions::default(), &environment(&[]), Some(file.path()))
            .unwrap();
    assert_eq!(config.data_dir, PathBuf::from("/tmp/x"));
    assert_eq!((config.partitions, config.virtual_time), (3, true));
    assert_eq!(
        (config.common.log_format, config.common.log_level),
        (LogFormat::Json, LogLevel::Off)
    );
    assert_eq!(config.memory_bytes, 128 << 20);
}

#[test]
fn files_are_read_as_people_save_them() {
    let folder = tempfile::tempdir().unwrap();
    let utf_16 = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
    for (name, bytes) in [
        ("a.yaml", b"\xef\xbb\xbfrest-port: \"8123\"\r\n".to_vec()),
        ("b.YML", utf_16("\u{feff}rest-port: '8123'\r\n")),
        ("c.properties", b"\xef\xbb\xbfserver.port=8123\r\n".to_vec()),
        ("d.Properties", utf_16("\u{feff}rest-port = 8123\r\n")),
    ] {
        let path = folder.path().join(name);
        std::fs::write(&path, bytes).unwrap();
        let flags = ServerOptions::default();
        let config = ServerConfig::resolve(&flags, &environment(&[]), Some(&path)).unwrap();
        assert_eq!(config.common.rest_port, 8123, "{name}");
    }
}

#[test]
fn names_of_zeebe_deployments_are_understood() {
    let config = ServerConfig::resolve(
        &ServerOptions::default(),
        &environment(&[
            ("ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT", "4"),
            ("ZEEBE_BROKER_DATA_DIRECTORY", "/data"),
            ("ZEEBE_BROKER_NETWORK_HOST", "0.0.0.0"),
            ("ZEEBE_BROKER_GATEWAY_NETWORK_PORT", "26600"),
            ("ZEEBE_CLOCK_CONTROLLED", "true"),
            ("ZEEBE_LOG_APPENDER", "Stackdriver"),
            ("SKEP_PARTITIONS", "2"),
        ]),
        None,
    )
    .unwrap();
    assert_eq!((config.partitions, config.common.grpc_port), (2, 26_600));
    assert_eq!(config.data_dir, PathBuf::from("/data"));
    assert!(config.virtual_time && !config.common.bind.is_loopback());
    assert_eq!(config.common.log_format, LogFormat::Json);
}

#[test]
fn mistakes_name_their_place() {
    let error = |environment: &[(&str, &str)], text: &str| {
        let file = file(text);
        let failure = ServerConfig::resolve(
            &ServerOptions::default(),
            &self::environment(environment),
            Some(file.path()),
        );
        format!("{:?}", failure.unwrap_err())
    };
    assert!(error(&[("SKEP_REST_PORT", "many")], "").contains("SKEP_REST_PORT"));
    let misspelt = error(&[], "# ports\nrest-prot: 1\n");
    assert!(misspelt.contains(":2: rest-prot: ") && misspelt.contains("rest-port?"), "{misspelt}");
    let unreadable = error(&[], "bind: ::1\nmemory: much\n");
    assert!(unreadable.contains(":2: memory: ") && unreadable.contains("512MB"), "{unreadable}");
    assert!(error(&[("SKEP_PARTITIONS", "0")], "").contains("partitions"));
    assert!(error(&[("SKEP_MEMORY", "1KB")], "").contains("at least 64MB"));
    let missing = ServerConfig::resolve(
        &ServerOptions::default(),
        &environment(&[]),
        Some(Path::new("/nowhere/skep.yaml")),
    );
    assert!(format!("{:?}", missing.unwrap_err()).contains("/nowhere/skep.yaml"));
}

#[test]
fn misspelt_variables_are_found() {
    let config = ServerConfig::resolve(
        &ServerOptions::default(),
        &environment(&[("SKEP_PORTITIONS", "3"), ("SKEP_ADDRESS", "x"), ("HOME", "/")]),
        None,
    )
    .unwrap();
    let [remark] = config.common.warnings.as_slice() else {
        panic!("one: {:?}", config.common.warnings)
    };
    let remark = remark.to_string();
    assert!(
        remark.contains("SKEP_PORTITIONS") && remark.ends_with("did you mean SKEP_PARTITIONS?")
    );
}

#[test]
fn settings_without_a_counterpart_are_named_once_without_their_values() {
    let environment = environment(&[
        ("ZEEBE_BROKER_EXPORTERS_ELASTICSEARCH_ARGS_AUTHENTICATION_PASSWORD", "hush"),
        ("ZEEBE_BROKER_CLUSTER_PARTITIONCOUNT", "3"),
        ("ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED", "false"),
        ("ZEEBE_CLIENT_SECRET", "hush"),
    ]);
    let config = ServerConfig::resolve(&ServerOptions::default(), &environment, None).unwrap();
    let [remark] = config.common.warnings.as_slice() else {
        panic!("one: {:?}", config.common.warnings)
    };
    let remark = remark.to_string();
    assert!(remark.contains("EXPORTERS_ELASTICSEARCH"), "{remark}");
    assert!(remark.contains("(did you mean ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT?)"), "{remark}");
    assert!(!remark.contains("SECURITY_ENABLED") && !remark.contains("CLIENT"), "{remark}");
    assert!(!remark.contains("hush"), "{remark}");
}

#[test]
fn files_of_spring_are_understood_and_asked_for_protection_too() {
    let resolve = |text: &str, environment: &[(&str, &str)]| {
        let file = file(text);
        let environment = self::environment(environment);
        ServerConfig::resolve(&ServerOptions::default(), &environment, Some(file.path()))
    };
    let config =
        resolve("zeebe:\n  broker:\n    cluster:\n      partitionsCount: 3\nmemory: 2GB\n", &[]);
    let config = config.unwrap();
    assert_eq!((config.partitions, config.memory_bytes), (3, 2 << 30));
    let secured = "zeebe.broker.gateway.security.enabled: ${TLS:true}\n";
    let refused = format!("{:?}", resolve(secured, &[]).unwrap_err());
    assert!(refused.contains(":1: zeebe.broker.gateway.security.enabled: asks for"), "{refused}");
    resolve(secured, &[("TLS", "false")]).unwrap();
    resolve(secured, &[("ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED", "false")]).unwrap();
    let named = file("camunda:\n  security:\n    authentication:\n      method: oidc\n");
    let named = format!("optional:file:{}", named.path().display());
    let refused = resolve("", &[("SPRING_CONFIG_ADDITIONALLOCATION", named.as_str())]);
    assert!(format!("{:?}", refused.unwrap_err()).contains("--oidc-issuer-uri"));
}

#[test]
fn a_cluster_of_the_field_is_not_served_alone() {
    let size = ("ZEEBE_BROKER_CLUSTER_CLUSTERSIZE", "2");
    let points = ("ZEEBE_BROKER_CLUSTER_INITIALCONTACTPOINTS", "a:1,b:1");
    let resolve = |pairs: &[(&str, &str)]| {
        ServerConfig::resolve(&ServerOptions::default(), &environment(pairs), None)
    };
    let refused = format!("{:?}", resolve(&[size, points]).unwrap_err());
    assert!(refused.contains("SKEP_PEERS=0=a:1,1=b:1"), "{refused}");
    resolve(&[size, points, ("SKEP_PEERS", "0=a:1,1=b:1")]).unwrap();
    resolve(&[("ZEEBE_BROKER_CLUSTER_CLUSTERSIZE", "1")]).unwrap();
}

#[test]
fn values_are_read_alike_wherever_they_stand() {
    let file =
        file("rest-port: \"8081\"\nin-memory: yes\npeers:\n  0: a:1\n  1: b:1\ngrpc-port:\n");
    let environment = environment(&[("SKEP_CHAOS", "0")]);
    let config =
        ServerConfig::resolve(&ServerOptions::default(), &environment, Some(file.path())).unwrap();
    assert_eq!(
        (config.common.rest_port, config.common.grpc_port, config.in_memory),
        (8081, 26_500, true)
    );
    assert_eq!(config.cluster.unwrap().peers.len(), 2);
}

#[test]
fn what_the_data_folder_knows_need_not_be_said_again() {
    let folder = tempfile::tempdir().unwrap();
    let flags = ServerOptions::default().or(&DATA_DIR, folder.path());
    std::fs::write(folder.path().join("node.json"), r#"{"cluster_id":"skep-cluster","node_id":2}"#)
        .unwrap();
    std::fs::write(folder.path().join("partitions"), 4_u32.to_le_bytes()).unwrap();
    let config = ServerConfig::resolve(&flags, &environment(&[]), None).unwrap();
    assert_eq!((config.node_id, config.partitions, config.cluster), (2, 4, None));
    let flags = flags.or(&PARTITIONS, "1");
    let config = ServerConfig::resolve(&flags, &environment(&[]), None).unwrap();
    assert_eq!(config.partitions, 1, "who says something else is asked about it by the folder");
}

#[test]
fn a_cluster_is_configured_like_everything_else() {
    let file = file("peers: 0=a:1,1=b:1\nreplication-factor: 2\ncluster-id: bees\n");
    let environment = environment(&[("SKEP_NODE_ID", "1"), ("SKEP_CLUSTER_BIND", "0.0.0.0:1")]);
    let config =
        ServerConfig::resolve(&ServerOptions::default(), &environment, Some(file.path())).unwrap();
    assert_eq!(config.node_id, 1);
    let cluster = config.cluster.unwrap();
    assert_eq!((cluster.cluster_id.as_str(), cluster.replication_factor), ("bees", 2));
    assert_eq!((cluster.peers.len(), cluster.bind.as_deref()), (2, Some("0.0.0.0:1")));
}

#[test]
fn a_cluster_that_cannot_be_is_refused() {
    let refused = |pairs: &[(&str, &str)]| {
        let failure = ServerConfig::resolve(&ServerOptions::default(), &environment(pairs), None);
        format!("{:?}", failure.unwrap_err())
    };
    assert!(refused(&[("SKEP_PEERS", "0=a:1,1=b:1"), ("SKEP_NODE_ID", "2")]).contains("node 2"));
    assert!(refused(&[("SKEP_PEERS", "a:1")]).contains("0=127.0.0.1:26502"));
    let moved = [("SKEP_PEERS", "0=a:1,1=b:1"), ("SKEP_VIRTUAL_TIME", "true")];
    assert!(refused(&moved).contains("--virtual-time"));
}

#[test]
fn backups_need_data_on_a_disk() {
    let both = [("SKEP_BACKUP_DIR", "/share"), ("SKEP_IN_MEMORY", "true")];
    let resolve = |pairs: &[(&str, &str)]| {
        ServerConfig::resolve(&ServerOptions::default(), &environment(pairs), None)
    };
    let text = resolve(&both).unwrap_err().text();
    assert!(text.contains("--backup-dir"), "{text}");
    assert_eq!(
        resolve(&both[..1]).unwrap().backup.location,
        Some(BackupLocation::Folder("/share".into()))
    );
}

#[test]
fn runaway_limits_are_positive_numbers() {
    let file = file("max-instance-tokens: 1\nmax-signal-backlog: 2\nmax-call-depth: 3\n");
    let resolve = |steps| {
        let environment = environment(&[("SKEP_MAX_LOOP_STEPS", steps)]);
        ServerConfig::resolve(&ServerOptions::default(), &environment, Some(file.path()))
    };
    let limits =
        RunawayLimits { instance_tokens: 1, signal_backlog: 2, call_depth: 3, loop_steps: 4 };
    assert_eq!(resolve("4").unwrap().runaway, limits);
    assert!(resolve("0").is_err());
}

#[test]
fn raft_timeouts_are_settings_that_must_fit_each_other() {
    let file = file("heartbeat-interval: 250ms\nflush-timeout: 20s\n");
    let resolve = |election| {
        let environment = environment(&[("SKEP_ELECTION_TIMEOUT", election)]);
        ServerConfig::resolve(&ServerOptions::default(), &environment, Some(file.path()))
    };
    let Timeouts { heartbeat, election, flush } = resolve("2500ms").unwrap().timeouts;
    assert_eq!([heartbeat, election, flush].map(|it| it.as_millis()), [250, 2_500, 20_000]);
    let error = format!("{:?}", resolve("500ms").unwrap_err());
    assert!(error.contains("--election-timeout is 500ms; choose between 1s"), "{error}");
}

#[test]
fn declarations_are_consistent() {
    let mut names = std::collections::BTreeSet::new();
    for setting in ALL {
        let key = setting.key;
        assert_eq!(
            setting.default.map_or(Ok(()), |it| (setting.validate)(it.as_ref())),
            Ok(()),
            "{key}"
        );
        for role in [Role::Broker, Role::Gateway].into_iter().filter(|it| setting.applies_to(*it)) {
            for name in setting.variables(role) {
                assert!(
                    names.insert((role as u8, properties::canonical(&name))),
                    "{name} is declared twice"
                );
            }
        }
    }
}

#[test]
fn switches_take_an_optional_value() {
    let flags = flags("--in-memory --view N --virtual-time=true --allow-purge false");
    let config = ServerConfig::resolve(&flags, &environment(&[]), None).unwrap();
    assert!(config.in_memory && !config.has_view && config.virtual_time && !config.allows_purge);
}

#[test]
fn fault_injection_needs_a_token_and_its_file_wins() {
    let token = |line: &str, token: &str| {
        let environment = environment(&[("SKEP_CHAOS_TOKEN", token)]);
        let config = ServerConfig::resolve(&flags(line), &environment, None);
        config.map(|it| it.common.chaos_token.map(|it| it.0)).map_err(|failure| failure.text())
    };
    let secret = "0123456789abcdef";
    assert_eq!((token("", secret), token("--chaos false", secret)), (Ok(None), Ok(None)));
    assert_eq!(token("--chaos", secret), Ok(Some(secret.to_owned())));
    assert!(token("--chaos", "").unwrap_err().contains("--chaos-token-file"));
    let short = token("--chaos", "guess me").unwrap_err();
    assert!(short.contains("at least 16") && !short.contains("guess me"), "{short}");
    let file = file("from-the-file-0123456789\n");
    let line = format!("--chaos --chaos-token-file {}", file.path().display());
    assert_eq!(token(&line, secret), Ok(Some("from-the-file-0123456789".to_owned())));
    assert!(token("--chaos --chaos-token-file /nowhere", "").unwrap_err().contains("/nowhere"));
}

#[test]
fn a_gateway_has_the_same_precedence() {
    let environment = environment(&[
        ("ZEEBE_GATEWAY_CLUSTER_INITIALCONTACTPOINTS", "a:1,b:1"),
        ("SKEP_REST_PORT", "2"),
        ("SKEP_GRPC_PORT", "2"),
    ]);
    let settings = GatewaySettings::resolve(&flags("--grpc-port 3"), &environment, None).unwrap();
    assert_eq!(settings.brokers, ["a:1", "b:1"]);
    assert_eq!((settings.common.rest_port, settings.common.grpc_port), (2, 3));
    assert_eq!(settings.cluster_id, CLUSTER_ID_DEFAULT);
}

#[test]
fn a_gateway_needs_brokers_and_ignores_the_variables_of_a_broker() {
    let resolve = |pairs| GatewaySettings::resolve(&flags(""), &environment(pairs), None);
    assert!(resolve(&[]).unwrap_err().text().contains("--brokers"));
    let pairs =
        [("SKEP_BROKERS", "1"), ("SKEP_PARTITIONS", "1"), ("ZEEBE_BROKER_NETWORK_HOST", "::")];
    let CommonConfig { warnings, bind, .. } = resolve(&pairs).unwrap().common;
    assert!(warnings.len() == 2 && warnings[0].to_string().contains("SKEP_PARTITIONS"));
    assert!(bind.is_loopback());
}

#[test]
fn a_zone_is_validated_and_makes_no_cluster() {
    let resolve =
        |zone| ServerConfig::resolve(&flags(""), &environment(&[("SKEP_ZONE", zone)]), None);
    let config = resolve("eu-west-1a").unwrap();
    assert_eq!((config.zone.unwrap().as_str(), config.cluster), ("eu-west-1a", None));
    assert_eq!(resolve("").unwrap().zone, None);
    let error = resolve("eu west").unwrap_err().text();
    assert!(error.contains("SKEP_ZONE") && error.contains("not a zone name"), "{error}");
}
