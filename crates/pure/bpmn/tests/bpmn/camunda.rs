//! Paths below `camunda`: no unsupported use evaluates to null or stays a placeholder without a finding.

use crate::common::*;

fn task(inner: &str) -> String {
    let inner = format!(r#"<z:taskDefinition type="work"/>{inner}"#);
    doing(&format!(r#"<serviceTask id="it">{}</serviceTask>"#, extensions(&inner)))
}

fn mapping(kind: &str, source: &str) -> String {
    format!("<z:ioMapping><z:{kind} source='{source}' target='x'/></z:ioMapping>")
}

#[test]
fn an_input_mapping_names_its_secrets() {
    let source = r#"={a: "Bearer " + camunda.secrets.A, b: [camunda.secrets.`db-pw`], c: camunda.vars.env.c,
        d: camunda.processInstance.key}"#;
    let process = accepted(&task(&mapping("input", source)));
    assert!(process.warnings.is_empty(), "{:?}", process.warnings);
    assert_eq!(it(&process).inputs[0].secrets, ["A".into(), "db-pw".into()]);
}

#[test]
fn a_reference_that_cannot_be_resolved_stops_only_the_deployment() {
    for (inner, reason) in [
        (mapping("output", "=camunda.secrets.A"), "resolved only in the input mapping"),
        (
            r#"<z:jobPriorityDefinition priority="=camunda.secrets.A"/>"#.to_owned(),
            "resolved only in",
        ),
        (mapping("input", "camunda.secrets.A"), "in static text or in a string literal"),
        (
            mapping("input", r#"="x camunda.secrets.A" + y"#),
            "in static text or in a string literal",
        ),
        (mapping("input", "=camunda.secrets.db-password"), "needs backticks"),
        (mapping("input", "=string length(camunda.secrets.A)"), "would see the placeholder"),
        (mapping("input", "=camunda.secrets"), "does not name one secret"),
        (mapping("input", r#"=get value(camunda, "secrets").A"#), "as a whole has no secrets"),
        (mapping("input", "={c: camunda, v: c.secrets.A}.v"), "as a whole has no secrets"),
        (mapping("input", r#"=get value(camunda.secrets, "A")"#), "does not name one secret"),
        (mapping("input", "=camunda.secrets.A.b"), "does not name one secret"),
        (mapping("input", "=camunda.secrets.`../a`"), "does not name one secret"),
    ] {
        assert_refused(&task(&inner), "it", reason);
        assert!(skep_bpmn::parse_deployed(&task(&inner)).is_ok(), "{inner}");
    }
    let inner = extensions(&format!("<z:userTask/>{}", mapping("input", "=camunda.secrets.A")));
    let model = doing(&format!(r#"<userTask id="it">{inner}</userTask>"#));
    assert_refused(&model, "it", "this element has no job");
}

#[test]
fn what_stays_null_or_a_placeholder_is_a_warning() {
    for (inner, text) in [
        (mapping("input", "=camunda.secret.A"), "`camunda.secret.A` is unknown"),
        (mapping("input", "=camunda"), "as a whole has no secrets"),
        (mapping("output", "=camunda.vars.A"), "`camunda.vars` has `env`"),
        (mapping("input", "=camunda.processInstance.id"), "has `key` and `businessId`"),
        (
            "<z:taskHeaders><z:header key='a' value='camunda.secrets.A'/></z:taskHeaders>"
                .to_owned(),
            "task headers",
        ),
    ] {
        assert_warned(&task(&inner), text);
    }
}

#[test]
fn the_attributes_of_8_10_are_checked() {
    assert_refused(
        &task(r#"<z:agentDefinition agentType="robot"/>"#),
        "it",
        "agentType `robot` is not known",
    );
    let listener = r#"<z:executionListeners><z:executionListener eventType="cancel" type="t"/></z:executionListeners>"#;
    assert_refused(&task(listener), "it", "only a process can have cancel listeners");
    let call = |attributes: &str| {
        let inner = extensions(&format!(r#"<z:calledElement processId="p" {attributes}/>"#));
        doing(&format!(r#"<callActivity id="it">{inner}</callActivity>"#))
    };
    assert_refused(&call(&format!(r#"businessId="{}""#, "x".repeat(257))), "it", "longer than 256");
    assert_refused(&call(r#"bindingType="versionTag" versionTag="=1 +""#), "it", "not valid FEEL");
}
