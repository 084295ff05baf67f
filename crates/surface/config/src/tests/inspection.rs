//! Reports of `skep config check` and `skep config show`.

use super::*;

fn report(role: Role, line: &str, variables: &[(&str, &str)], text: &str) -> Report {
    inspect(role, &flags(line), &environment(variables), Some(file(text).path()))
}

/// A location, with only the line of a file.
fn location(origin: &Origin) -> String {
    match origin.source {
        Source::File(_, line) => format!("line {line}"),
        _ => origin.location(),
    }
}

fn error_locations(report: &Report) -> Vec<String> {
    report.errors.iter().map(|it| it.origin.as_ref().map(location).unwrap_or_default()).collect()
}

#[test]
fn every_error_is_reported_with_its_origin() {
    let text = "\
rest-prot: 1
memory: 1KB
election-timeout: 1ms
flush-timeout: 0s
cluster-bind: nowhere
server.ssl.enabled: true
exporters:
  audit:
    type: file
    path: audit.jsonl
    bulk.size: many
    rotate-size: huge
    colour: red
  hook:
    type: webhook
    url: nowhere
";
    let variables = [("SKEP_GRPC_PORT", "many"), ("ZEEBE_LOG_LEVEL", "loud")];
    let report = report(Role::Broker, "--in-memory --bind here --brokers a:1", &variables, text);
    let lines = [1, 2, 3, 4, 5, 6, 11, 12, 13, 16].map(|line| format!("line {line}"));
    let others = ["flag", "flag", "SKEP_GRPC_PORT", "ZEEBE_LOG_LEVEL"].map(str::to_owned);
    assert_eq!(error_locations(&report), [&others[..], &lines].concat(), "{:#?}", report.errors);
}

#[test]
fn an_error_is_not_followed_by_its_consequences() {
    let cluster = report(Role::Broker, "--peers a:1 --replication-factor 3", &[], "");
    assert_eq!(error_locations(&cluster), ["flag"]);
    let syntax = report(Role::Gateway, "", &[("SKEP_BIND", "x")], "a: 1\nbrokers: b: c\n");
    assert_eq!(error_locations(&syntax), ["SKEP_BIND", "line 2"]);
}

#[test]
fn errors_of_the_later_start_are_found() {
    for (role, line, expected) in [
        (Role::Broker, "--rest-port 9600", "are both 9600"),
        (Role::Broker, "--peers 0=a:1,1=b:1 --replication-factor 3", "replication factor"),
        (Role::Gateway, "--brokers a:1,b", "host:port"),
    ] {
        let errors = report(role, line, &[], "").errors;
        assert!(errors.len() == 1 && errors[0].message.contains(expected), "{errors:?}");
    }
}

#[test]
fn values_have_their_origin_and_must_fit_the_data_folder() {
    let folder = tempfile::tempdir().unwrap();
    let identity = r#"{"cluster_id":"skep-cluster","node_id":2}"#;
    std::fs::write(folder.path().join("node.json"), identity).unwrap();
    std::fs::write(folder.path().join("partitions"), 4_u32.to_le_bytes()).unwrap();
    let variables = [
        ("SKEP_DATA_DIR", folder.path().to_str().unwrap()),
        ("CAMUNDA_API_GRPC_PORT", "2"),
        ("ZEEBE_BROKER_GATEWAY_NETWORK_PORT", "3"),
        ("SPRING_APPLICATION_JSON", r#"{"zeebe.log.level": "debug"}"#),
    ];
    let text = "virtual-time: yes\nmanagement:\n  server.port: 4\n";
    let shown = report(Role::Broker, "--rest-port 1", &variables, text);
    assert_eq!(shown.errors, []);
    for (key, value, origin) in [
        ("rest-port", Some("1"), "flag"),
        ("grpc-port", Some("2"), "CAMUNDA_API_GRPC_PORT"),
        ("log-level", Some("debug"), "SPRING_APPLICATION_JSON"),
        ("virtual-time", Some("true"), "line 1"),
        ("management-port", Some("4"), "line 3"),
        ("partitions", Some("4"), "data folder"),
        ("allow-purge", Some("true"), "default"),
        ("memory", Some("1GB"), "default"),
        ("backup-dir", None, "default"),
    ] {
        let found = shown.values.iter().find(|it| it.key == key).unwrap();
        assert_eq!((found.value.as_deref(), location(&found.origin).as_str()), (value, origin));
    }
    let other = report(Role::Broker, "--node-id 1", &variables, "partitions: 2\ncluster-id: b\n");
    assert_eq!(error_locations(&other), ["flag", "line 2"]);
    assert!(other.warnings.iter().any(|it| it.message.contains("partitions 4, which applies")));
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 2, "nothing is written");
}

#[test]
fn the_first_peers_of_a_grown_cluster_remain_valid() {
    let folder = tempfile::tempdir().unwrap();
    let identity = r#"{"cluster_id":"skep-cluster","node_id":0}"#;
    std::fs::write(folder.path().join("node.json"), identity).unwrap();
    std::fs::create_dir(folder.path().join("cluster")).unwrap();
    let brokers = (0..3).map(|id| (id, format!("b{id}:1"))).collect();
    let first = skep_broker_api::ClusterConfig::initial("skep-cluster", &brokers, 1, 3).unwrap();
    let errors = |stored: &skep_broker_api::ClusterConfig| {
        std::fs::write(folder.path().join("cluster/cluster.json"), stored.encode()).unwrap();
        let variables = [("SKEP_DATA_DIR", folder.path().to_str().unwrap())];
        report(Role::Broker, "--peers 0=b0:1", &variables, "").errors
    };
    assert_eq!(errors(&first.next()), []);
    let refused = errors(&first);
    assert!(refused[0].message.contains("replication factor of 3"), "{refused:?}");
}

#[test]
fn secrets_appear_nowhere() {
    let valid = "\
chaos: true
exporters:
  hook: {type: webhook, url: 'http://ada:hush@localhost/hush?key=hush', token: hush, secret: hush}
  search: {type: opensearch, authentication: {username: hush, password: '${PASSWORD}'}}
";
    let variables = [("SKEP_CHAOS_TOKEN", "hush-hush-hush-hush"), ("PASSWORD", "hush")];
    let config =
        ServerConfig::resolve(&flags(""), &environment(&variables), Some(file(valid).path()));
    let options: AnyOptions = flags("--backup-dir s3://key:hush@bucket");
    let shown = report(Role::Broker, "", &variables, valid);
    let mut output = format!("{:?} {options:?} {shown:?}", config.unwrap());
    for invalid in [
        "chaos-token: hush",
        "backup-dir: s3://key:hush@bucket",
        "trusted-hosts: https://ada:hush@a b",
        "peers: 0=ada:hush@a:1",
        "bind: http://ada:hush@a",
        "exporters: {a: {type: webhook, url: 'htp://a/hush?key=hush'}}",
        "exporters: {a: {type: webhook, url: 'http://ada:hush,x@a:b'}}",
        "exporters: {a: {type: webhook, url: 'http://a', api-key: hush}}",
        "exporters: {a: {type: postgresql, url: 'postgresql://ada:hush@a/b?hush=hush'}}",
        "exporters:\n  a:\n    password: !hush",
        "exporters:\n  a:\n    password: *hush",
        "exporters:\n  a:\n    password: !!int hush",
    ] {
        let report = report(Role::Broker, "", &variables, invalid);
        assert_ne!(report.errors, [], "{invalid}");
        output += &format!("{report:?}");
    }
    assert!(!output.contains("hush"), "{output}");
}

#[test]
fn a_duplicate_key_is_a_warning_with_its_line() {
    let text = "exporters:\n  a: {type: file, path: a.jsonl}\nexporters:\n  b: {type: file, path: b.jsonl}\n";
    let report = report(Role::Broker, "--in-memory", &[], text);
    let lines: Vec<_> =
        report.warnings.iter().filter_map(|it| it.origin.as_ref().map(location)).collect();
    assert_eq!(lines, ["line 3"], "{:#?}", report.warnings);
}
