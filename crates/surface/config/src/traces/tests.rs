use super::*;
use crate::declaration::Role;
use crate::{CommonConfig, ServerOptions};

const ENDPOINT: &str = "EXPORTER_OTLP_ENDPOINT=http://collector:4318";

/// Reads variables written as `NAME=value`, without `OTEL_`.
fn read(variables: &[&str]) -> (Option<TraceConfig>, Report) {
    let pairs = variables.iter().map(|it| it.split_once('=').unwrap());
    let environment =
        pairs.map(|(name, value)| (format!("OTEL_{name}"), value.to_owned())).collect();
    let mut resolver =
        Resolver::load(Role::Broker, &ServerOptions::default().0, &environment, None);
    (CommonConfig::read(&mut resolver).traces, resolver.finish())
}

fn valid(variables: &[&str]) -> Option<TraceConfig> {
    let (config, report) = read(variables);
    assert_eq!((report.errors, report.warnings), (vec![], vec![]), "{variables:?}");
    config
}

#[test]
fn tracing_is_off_unless_it_is_configured() {
    for variables in [
        &[][..],
        &["SERVICE_NAME=payments", "TRACES_SAMPLER=misspelt", "COLLECTOR_PORT_4317_TCP=tcp://a:1"],
        &[
            "EXPORTER_OTLP_METRICS_ENDPOINT=http://collector:4318",
            "EXPORTER_OTLP_METRICS_CERTIFICATE=ca",
        ],
        &["EXPORTER_OTLP_ENDPOINT= "],
        &[ENDPOINT, "SDK_DISABLED=TRUE"],
        &[ENDPOINT, "TRACES_EXPORTER=none"],
    ] {
        assert_eq!(valid(variables), None, "{variables:?}");
    }
}

#[test]
fn the_url_follows_the_otlp_specification() {
    let grpc = "EXPORTER_OTLP_PROTOCOL=grpc";
    for (variables, url) in [
        (&[ENDPOINT][..], "http://collector:4318/v1/traces"),
        (&["EXPORTER_OTLP_ENDPOINT=https://a/otlp/?b=c"], "https://a/otlp/v1/traces?b=c"),
        (&[ENDPOINT, "EXPORTER_OTLP_TRACES_ENDPOINT=http://a/spans"], "http://a/spans"),
        (&[ENDPOINT, grpc], "http://collector:4318"),
        (
            &[ENDPOINT, grpc, "EXPORTER_OTLP_TRACES_PROTOCOL=http/protobuf"],
            "http://collector:4318/v1/traces",
        ),
        (&["EXPORTER_OTLP_ENDPOINT=a:4317", grpc], "https://a:4317"),
        (&["EXPORTER_OTLP_ENDPOINT=a:4317", grpc, "EXPORTER_OTLP_INSECURE=true"], "http://a:4317"),
        (&["TRACES_EXPORTER=otlp"], "http://localhost:4318/v1/traces"),
        (&["TRACES_EXPORTER=otlp", grpc], "http://localhost:4317"),
    ] {
        assert_eq!(valid(variables).unwrap().url.0, url, "{variables:?}");
    }
}

#[test]
fn samplers_have_their_standard_meaning() {
    for (variables, expected) in [
        (&[ENDPOINT][..], (true, 1.0)),
        (&[ENDPOINT, "TRACES_SAMPLER=always_on"], (false, 1.0)),
        (&[ENDPOINT, "TRACES_SAMPLER=parentbased_always_off"], (true, 0.0)),
        (&[ENDPOINT, "TRACES_SAMPLER=traceidratio"], (false, 1.0)),
        (
            &[ENDPOINT, "TRACES_SAMPLER=ParentBased_TraceIdRatio", "TRACES_SAMPLER_ARG=0.25"],
            (true, 0.25),
        ),
    ] {
        let config = valid(variables).unwrap();
        assert_eq!((config.is_parent_based, config.sample_ratio), expected, "{variables:?}");
    }
}

#[test]
fn lists_are_decoded_and_secrets_are_never_shown() {
    let (config, report) = read(&[
        "EXPORTER_OTLP_ENDPOINT=https://ada:s3cret@collector/?token=s3cret",
        "EXPORTER_OTLP_HEADERS=Authorization=Basic%20s3cret==, x-team = a%2Cb,",
        "RESOURCE_ATTRIBUTES=service.name=overridden,region=eu%20west",
        "SERVICE_NAME=payments",
    ]);
    let config = config.unwrap();
    assert_eq!(config.headers["authorization"], "Basic s3cret==");
    assert_eq!(config.headers["x-team"], "a,b");
    assert_eq!(
        (&*config.resource["service.name"], &*config.resource["region"]),
        ("payments", "eu west")
    );
    let shown = format!("{config:?} {report:?}");
    assert!(shown.contains("otel.exporter.otlp.headers") && !shown.contains("s3cret"), "{shown}");
}

#[test]
fn a_malformed_value_turns_tracing_off_with_a_warning_that_names_its_variable() {
    let with_ratio = "TRACES_SAMPLER=traceidratio";
    for (variables, remedy) in [
        (&["EXPORTER_OTLP_ENDPOINT=collector:4318/s3cret"][..], "http://collector:4318"),
        (&["EXPORTER_OTLP_PROTOCOL=grpc", "EXPORTER_OTLP_ENDPOINT=http://a:s3cret@b"], "HEADERS"),
        (&["EXPORTER_OTLP_PROTOCOL=http"], "http/protobuf"),
        (&["EXPORTER_OTLP_HEADERS=Authorization: s3cret"], "name=value"),
        (&["EXPORTER_OTLP_HEADERS=a=b,c=s3cret%0D%0Ad: e"], "entry 2"),
        (&["EXPORTER_OTLP_TIMEOUT=10s"], "milliseconds"),
        (&["EXPORTER_OTLP_CERTIFICATE=no-such-file.pem"], "cannot read no-such-file.pem"),
        (&["EXPORTER_OTLP_CLIENT_KEY=client.key"], "CLIENT_CERTIFICATE"),
        (&["EXPORTER_OTLP_CLIENT_CERTIFICATE=client.crt"], "CLIENT_KEY"),
        (&["BSP_MAX_QUEUE_SIZE=0"], "from 1"),
        (&["TRACES_SAMPLER=sometimes"], "traceidratio"),
        (&[with_ratio, "TRACES_SAMPLER_ARG=5"], "from 0 to 1"),
        (&[with_ratio, "TRACES_SAMPLER_ARG=NaN"], "from 0 to 1"),
    ] {
        let (config, report) = read(&[&[ENDPOINT], variables].concat());
        assert_eq!((config, report.errors), (None, vec![]), "{variables:?}");
        let error =
            report.warnings.iter().find(|it| it.message.starts_with("tracing is off")).unwrap();
        let (name, _) = variables.last().unwrap().split_once('=').unwrap();
        let error = error.to_string();
        assert!(
            error.contains(name) && error.contains(remedy) && !error.contains("s3cret"),
            "{error}"
        );
    }
}

#[test]
fn an_unsupported_value_is_a_warning() {
    for (variable, is_on) in [
        ("EXPORTER_OTLP_PROTOCOL=http/json", true),
        ("EXPORTER_OTLP_COMPRESSION=zstd", true),
        ("TRACES_SAMPLER=parentbased_jaeger_remote", true),
        ("TRACES_SAMPLER_ARG=0.1", true),
        ("PROPAGATORS=b3", true),
        ("TRACES_EXPORTER=zipkin", false),
    ] {
        let (config, report) = read(&[ENDPOINT, variable]);
        assert_eq!(
            (config.is_some(), report.errors.len(), report.warnings.len()),
            (is_on, 0, 1),
            "{variable}"
        );
    }
}
