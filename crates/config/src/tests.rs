use super::*;

fn environment(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn file(text: &str) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    file
}

#[test]
fn the_defaults_are_the_documented_ones() {
    let config = ServerConfig::resolve(&ServerOptions::default(), &environment(&[]), None).unwrap();
    assert_eq!(config.data_dir, PathBuf::from("skep-data"));
    assert_eq!((config.rest_port, config.grpc_port, config.management_port), (8080, 26_500, 9600));
    assert!(config.bind.is_loopback());
    assert_eq!((config.partitions, config.memory_bytes), (1, 1 << 30));
    assert!(!config.virtual_time && !config.in_memory);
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
fn flags_win_over_environment_over_file_over_defaults() {
    let file = file("rest-port: 1\ngrpc-port: 1\nmanagement-port: 1\nmemory: 2GB\n");
    let environment = environment(&[("SKEP_REST_PORT", "2"), ("SKEP_GRPC_PORT", "2")]);
    let flags = ServerOptions { rest_port: Some(3), ..ServerOptions::default() };
    let config = ServerConfig::resolve(&flags, &environment, Some(file.path())).unwrap();
    assert_eq!((config.rest_port, config.grpc_port, config.management_port), (3, 2, 1));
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
    assert_eq!((config.log_format, config.log_level), (LogFormat::Json, LogLevel::Off));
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
        assert_eq!(config.rest_port, 8123, "{name}");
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
    assert_eq!((config.partitions, config.grpc_port), (2, 26_600));
    assert_eq!(config.data_dir, PathBuf::from("/data"));
    assert!(config.virtual_time && !config.bind.is_loopback());
    assert_eq!(config.log_format, LogFormat::Json);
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
        &environment_of_nothing(),
        Some(Path::new("/nowhere/skep.yaml")),
    );
    assert!(format!("{:?}", missing.unwrap_err()).contains("/nowhere/skep.yaml"));
}

fn environment_of_nothing() -> BTreeMap<String, String> {
    BTreeMap::new()
}

#[test]
fn misspelt_variables_are_found() {
    let config = ServerConfig::resolve(
        &ServerOptions::default(),
        &environment(&[("SKEP_PORTITIONS", "3"), ("SKEP_ADDRESS", "x"), ("HOME", "/")]),
        None,
    )
    .unwrap();
    let [remark] = config.remarks.as_slice() else { panic!("one: {:?}", config.remarks) };
    assert!(remark.contains("SKEP_PORTITIONS") && remark.ends_with("do you mean SKEP_PARTITIONS?"));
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
    let [remark] = config.remarks.as_slice() else { panic!("one: {:?}", config.remarks) };
    assert!(remark.contains("EXPORTERS_ELASTICSEARCH"), "{remark}");
    assert!(remark.contains("(do you mean ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT?)"), "{remark}");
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
    assert!(refused.contains("zeebe.broker.gateway.security.enabled in /"), "{refused}");
    assert!(refused.contains(":1 asks for"), "{refused}");
    resolve(secured, &[("TLS", "false")]).unwrap();
    resolve(secured, &[("ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED", "false")]).unwrap();
    let named = file("camunda:\n  security:\n    authentication:\n      method: oidc\n");
    let named = format!("optional:file:{}", named.path().display());
    let refused = resolve("", &[("SPRING_CONFIG_ADDITIONALLOCATION", named.as_str())]);
    assert!(format!("{:?}", refused.unwrap_err()).contains("authentication"));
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
    assert_eq!((config.rest_port, config.grpc_port, config.in_memory), (8081, 26_500, true));
    assert_eq!(config.cluster.unwrap().peers.len(), 2);
}

#[test]
fn what_the_data_folder_knows_need_not_be_said_again() {
    let folder = tempfile::tempdir().unwrap();
    let data_dir = Some(folder.path().to_owned());
    let flags = ServerOptions { data_dir, ..ServerOptions::default() };
    std::fs::write(folder.path().join("node.json"), r#"{"cluster_id":"skep-cluster","node_id":2}"#)
        .unwrap();
    std::fs::write(folder.path().join("partitions"), 4_u32.to_le_bytes()).unwrap();
    let config = ServerConfig::resolve(&flags, &environment(&[]), None).unwrap();
    assert_eq!((config.node_id, config.partitions, config.cluster), (2, 4, None));
    let flags = ServerOptions { partitions: Some(1), ..flags };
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
    let Err(Failure::Usage(text)) = resolve(&both) else { panic!("refused") };
    assert!(text.contains("--backup-dir"), "{text}");
    assert_eq!(resolve(&both[..1]).unwrap().backup_dir, Some(PathBuf::from("/share")));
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
