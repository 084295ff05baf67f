//! Task headers and properties that start with `skep.`.

use crate::common::*;

fn with_headers(headers: &[(&str, &str)]) -> String {
    let headers =
        headers.iter().map(|(key, value)| format!(r#"<z:header key="{key}" value="{value}"/>"#));
    let inner = format!(
        r#"<z:taskDefinition type="work"/><z:taskHeaders>{}</z:taskHeaders>"#,
        String::from_iter(headers)
    );
    doing(&format!(r#"<serviceTask id="it">{}</serviceTask>"#, extensions(&inner)))
}

fn property(name: &str, value: &str) -> String {
    extensions(&format!(
        r#"<z:properties><z:property name="{name}" value="{value}"/></z:properties>"#
    ))
}

#[test]
fn valid_and_foreign_settings_are_quiet() {
    let headers = [
        ("retryBackoff", "PT5S"),
        ("skep.retryBackoffMultiplier", "2"),
        ("skep.maxRetryBackoff", "PT1H"),
        ("skep.maxTimeouts", "3"),
        ("skeptic", "yes"),
    ];
    let start = r#"<startEvent id="start"/>"#;
    for xml in [
        with_headers(&headers),
        process(&(property("skep.traceContext", "false") + start)),
        process(&(property("skep.variableHistory", "true") + start)),
        with_boundary(
            "",
            &(property("skep.errorCodeVariable", "code") + "<errorEventDefinition/>"),
            "",
        ),
    ] {
        assert_eq!(accepted(&xml).warnings, []);
    }
}

#[test]
fn an_invalid_value_rejects_the_deployment_but_not_a_deployed_file() {
    let start = r#"<startEvent id="start"/>"#;
    for (xml, reason) in [
        (
            with_headers(&[("skep.maxTimeouts", "three")]),
            "an integer of at least 1, but is `three`",
        ),
        (with_headers(&[("skep.retryBackoffMultiplier", "2")]), "need the header `retryBackoff`"),
        (process(&(property("skep.traceContext", "yes") + start)), "true or false"),
        (
            with_boundary(
                "",
                &(property("skep.errorCodeVariable", "a.b") + "<errorEventDefinition/>"),
                "",
            ),
            "a variable name",
        ),
    ] {
        let violations = refusals(&xml);
        assert!(violations.len() == 1 && violations[0].told().contains(reason), "{violations:?}");
        assert!(skep_bpmn::parse_deployed(&xml).is_ok());
    }
}

#[test]
fn a_setting_without_effect_is_a_warning() {
    assert_warned(&with_headers(&[("retryBackoff", "5s")]), "only the worker can apply it");
    assert_warned(&with_headers(&[("skep.maxTimeout", "3")]), "check its spelling");
    assert_warned(&with_headers(&[("skep.traceContext", "true")]), "a property of the process");
    let task = |name| doing(&format!(r#"<task id="it">{}</task>"#, property(name, "1")));
    assert_warned(&task("skep.maxTimeouts"), "make it a task header");
    assert_warned(&task("skep.errorCodeVariable"), "an error boundary or start event");
}
