//! Which settings apply to which address. Nothing here connects.

use clap::Parser;

use super::*;

#[derive(Parser)]
struct Line {
    #[command(flatten)]
    connection: ConnectionArgs,
}

fn parse(flags: &str, variables: &[(&str, &str)]) -> ConnectionArgs {
    let line = Line::try_parse_from(["skep"].into_iter().chain(flags.split_whitespace()));
    let variables = variables.iter().map(|(name, value)| ((*name).into(), (*value).into()));
    ConnectionArgs {
        variables: Variables(Arc::new(variables.collect())),
        ..line.unwrap().connection
    }
}

/// The URL, and the `Authorization` header if there is one.
fn describe(server: Result<Server, Failure>) -> String {
    let server = server.unwrap();
    let header = server.credentials().authorize(std::future::ready, |_| false);
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let header = runtime.block_on(header).unwrap().map(|it| format!(" {}", it.to_str().unwrap()));
    format!("{}://{server}{}{}", server.scheme(), server.path(), header.unwrap_or_default())
}

/// The example of RFC 7617.
const BASIC: &str = "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==";

const OTHER_CLUSTER: [(&str, &str); 5] = [
    ("CAMUNDA_GRPC_ADDRESS", "https://prod.test:26500"),
    ("CAMUNDA_REST_ADDRESS", "https://api.test/engine/v2"),
    ("CAMUNDA_BASIC_AUTH_USERNAME", "Aladdin"),
    ("CAMUNDA_BASIC_AUTH_PASSWORD", "open sesame"),
    ("CAMUNDA_DEFAULT_TENANT_ID", "acme"),
];

#[test]
fn official_variables_apply_only_to_their_own_addresses() {
    let prod = format!("https://prod.test:26500 {BASIC}");
    for (flags, expected) in [
        ("", "http://127.0.0.1:26500"),
        ("--address prod.test:26501", "http://prod.test:26501"),
        ("--address other.test:26500", "http://other.test:26500"),
        ("--address PROD.test:26500", prod.as_str()),
        ("--host prod.test", prod.as_str()),
        ("--camunda-env", prod.as_str()),
        ("--host prod.test --token t", "https://prod.test:26500 Bearer t"),
    ] {
        let gateway = parse(flags, &OTHER_CLUSTER).gateway();
        let tenant = gateway.as_ref().unwrap().tenant().map(str::to_owned);
        assert_eq!(describe(gateway), expected, "{flags}");
        assert_eq!(tenant.is_some(), expected.starts_with("https"), "{flags}");
    }
    let connection = parse("--host prod.test", &OTHER_CLUSTER);
    let rest = connection.rest(&connection.official_rest_address().unwrap());
    assert_eq!(describe(rest), format!("https://api.test:443/engine {BASIC}"));
    assert_eq!(describe(connection.http("127.0.0.1:9600")), "http://127.0.0.1:9600");
    assert_eq!(parse("", &OTHER_CLUSTER).official_rest_address(), None);
    let local = [&OTHER_CLUSTER[..], &[("ZEEBE_ADDRESS", "localhost:1")]].concat();
    assert_eq!(describe(parse("", &local).gateway()), "http://localhost:1");
}

#[test]
fn zeebe_rest_address_is_used_unless_it_belongs_to_another_gateway() {
    let variables = [("ZEEBE_REST_ADDRESS", "a.test"), ("ZEEBE_ADDRESS", "a.test:26500")];
    assert!(parse("", &variables).official_rest_address().is_some());
    assert!(parse("--port 1", &variables[..1]).official_rest_address().is_some());
    assert!(parse("--port 1", &variables).official_rest_address().is_none());
    let protected = [variables[0], ("CAMUNDA_OAUTH_TOKEN", "t")];
    assert!(parse("", &protected).official_rest_address().is_none());
    assert!(parse("--camunda-env", &protected).official_rest_address().is_some());
}

#[test]
fn unused_official_variables_are_named_in_the_remedy() {
    let connection = parse("", &OTHER_CLUSTER);
    let denied = connection.explain(crate::access::check(401, "").unwrap_err());
    assert!(denied.advice().contains("CAMUNDA_BASIC_AUTH_USERNAME"), "{denied:?}");
    let down = Failure::Unreachable("cannot connect to 127.0.0.1:26500: refused".into());
    let down = connection.explain(down);
    assert!(down.advice().contains("CAMUNDA_GRPC_ADDRESS") && down.exit_code() == 7, "{down:?}");
}

#[test]
fn the_official_strategy_selects_complete_credentials() {
    let has_credentials = |more: &[(&str, &str)]| {
        let variables = [&[("ZEEBE_ADDRESS", "localhost:1"), ("ZEEBE_CLIENT_ID", "id")][..], more];
        !parse("", &variables.concat()).gateway().unwrap().credentials().is_none()
    };
    let (secret, url) = (("ZEEBE_CLIENT_SECRET", "s"), ("CAMUNDA_OAUTH_URL", "https://idp.test"));
    assert!(has_credentials(&[secret, url]));
    assert!(has_credentials(&[secret, url, ("CAMUNDA_AUTH_STRATEGY", "oauth")]));
    assert!(!has_credentials(&[secret, url, ("CAMUNDA_AUTH_STRATEGY", "NONE")]));
    assert!(!has_credentials(&[secret]));
}

#[test]
fn a_scheme_decides_on_tls_then_flags_then_variables() {
    let zeebe = ("ZEEBE_ADDRESS", "a.test:1");
    let secure = ("ZEEBE_INSECURE_CONNECTION", "false");
    let cases: [(&str, &[_], &str); 9] = [
        ("--tls", &[], "https"),
        ("--authority a.test:443", &[], "https"),
        ("--tls --address grpc://a.test:1", &[], "http"),
        ("", &[("SKEP_CLIENT_TLS", "true")], "https"),
        ("--insecure", &[("SKEP_CLIENT_TLS", "true")], "http"),
        ("", &[zeebe, secure], "https"),
        ("--insecure", &[zeebe, secure], "http"),
        ("", &[secure], "http"),
        ("", &[("ZEEBE_ADDRESS", "a.test:443"), ("CAMUNDA_OAUTH_TOKEN", "t")], "https"),
    ];
    for (flags, variables, scheme) in cases {
        assert_eq!(
            parse(flags, variables).gateway().unwrap().scheme(),
            scheme,
            "{flags} {variables:?}"
        );
    }
    let connection = parse("--address grpcs://a.test:1", &[]);
    assert_eq!(describe(connection.rest("a.test")), "https://a.test:8080");
    assert_eq!(describe(connection.http("http://a.test:9600")), "http://a.test:9600");
}

#[test]
fn a_secret_file_reads_the_same_in_every_encoding_and_hides_other_credentials() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let utf_16 = "\u{feff}open sesame\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for content in [b"open sesame\n".to_vec(), "\u{feff}open sesame\r\n".into(), utf_16] {
        std::fs::write(&file, content).unwrap();
        let flags = format!("--username Aladdin --password-file {}", file.path().display());
        let connection = parse(&flags, &[("SKEP_TOKEN", "t"), ("SKEP_PASSWORD", "other")]);
        assert_eq!(describe(connection.gateway()), format!("http://127.0.0.1:26500 {BASIC}"));
    }
}

#[test]
fn incomplete_or_contradictory_flags_are_usage_errors() {
    for (flags, cause) in [
        ("--username ada", "requires --password-file or SKEP_PASSWORD"),
        ("--password-file f", "requires --username"),
        ("--username ada --token s3cret", "are both set"),
        ("--clientId c --clientSecret s3cret", "requires --token-url"),
        ("--client-id c --authzUrl https://idp.test", "SKEP_CLIENT_SECRET"),
        (
            "--clientId c --clientSecret s3cret --token-url idp.test",
            "the token URL is an invalid URL",
        ),
        ("--client-cert f", "requires --client-key"),
        ("--certPath missing.pem", "cannot read missing.pem"),
        ("--token-file missing", "cannot open missing"),
        ("--insecure --address grpcs://a.test", "give it with --ca-cert"),
    ] {
        let connection = parse(flags, &[]);
        let failure = connection.gateway().unwrap_err();
        assert!(failure.is_about(cause) && failure.exit_code() == 2, "{flags}: {failure:?}");
        assert!(!format!("{failure:?} {connection:?}").contains("s3cret"));
    }
}

#[test]
fn a_child_gets_the_same_settings_from_its_environment() {
    let inherited = [("SKEP_TOKEN", "t"), ("SKEP_PASSWORD", "open sesame")];
    let child_of = |parent: ConnectionArgs| {
        let environment = parent.environment();
        let passed = environment.iter().map(|(name, value)| (*name, value.to_str().unwrap()));
        parse("", &inherited.into_iter().chain(passed).collect::<Vec<_>>())
    };
    let child = child_of(parse("--host ::1 --tls --username Aladdin --tenant acme", &inherited));
    assert_eq!(describe(child.gateway()), format!("https://[::1]:26500 {BASIC}"));
    assert_eq!(child.tenant().as_deref(), Some("acme"));
    let local = child_of(ConnectionArgs::anonymous());
    assert_eq!(describe(local.gateway()), "http://127.0.0.1:26500");
}
