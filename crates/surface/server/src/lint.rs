//! The linter of the console's editor: the checks of `skep lint`, on one file.

use skep_bpmn::Violation;
use skep_bpmn::connectors::usages;
use skep_engine::try_deployment;
use skep_gateway::console::{LintFinding, LintRequest};
use skep_protocol::ResourceRecord;

/// Unlike `skep lint`, it does not warn that a connector needs a runtime: this cluster may have one. Nor does it
/// miss a file with the binding `deployment`: the deploy dialog adds that, or warns.
pub(crate) fn lint(file: LintRequest, now_ms: i64) -> Vec<LintFinding> {
    let connectors = usages(&file.content);
    let resource = ResourceRecord { name: file.name, content: file.content.into() };
    let mut trial = try_deployment(&[resource], now_ms).pop().unwrap_or_default();
    if trial.refusals.is_empty() {
        trial.warnings.extend(connectors.iter().filter_map(|usage| {
            let reason = skep_connectors::check(usage).err()?;
            Some(Violation { reason, ..usage.place.clone() })
        }));
    }
    let errors = trial.refusals.into_iter().map(|it| finding("error", it));
    errors.chain(trial.warnings.into_iter().map(|it| finding("warning", it))).collect()
}

fn finding(severity: &str, violation: Violation) -> LintFinding {
    LintFinding {
        severity: severity.to_owned(),
        element_id: Some(violation.element_id).filter(|it| !it.is_empty()),
        element_name: Some(violation.element_name).filter(|it| !it.is_empty()),
        line: (violation.line > 0).then_some(violation.line.into()),
        message: violation.reason,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The severity, element and message of each finding of a process that starts with the element `t`.
    fn findings(element: &str) -> Vec<String> {
        let content = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
            <process id="p" isExecutable="true"><startEvent id="s"/>
            <sequenceFlow id="f" sourceRef="s" targetRef="t"/>{element}</process></definitions>"#
        );
        let findings = lint(LintRequest { name: "p.bpmn".to_owned(), content }, 0).into_iter();
        findings.map(|it| format!("{} {:?} {}", it.severity, it.element_id, it.message)).collect()
    }

    #[test]
    fn findings_name_their_severity_and_element() {
        assert_eq!(findings(r#"<task id="t"/>"#), [""; 0]);
        assert!(findings(r#"<serviceTask id="t"/>"#)[0].starts_with(r#"error Some("t")"#));
        let unreachable = findings(r#"<task id="t"/><task id="lost"/>"#);
        assert!(unreachable[0].starts_with(r#"warning Some("lost")"#));
    }

    #[test]
    fn a_deadlock_is_a_warning_on_its_join() {
        let join = r#"<parallelGateway id="t"/><task id="lost"/><sequenceFlow id="g" sourceRef="lost" targetRef="t"/>"#;
        assert!(findings(join).iter().any(|it| it.starts_with(r#"warning Some("t") deadlock"#)));
    }

    #[test]
    fn a_form_with_a_null_component_has_a_warning() {
        let content = r#"{"id": "f", "components": [null]}"#.to_owned();
        let findings = lint(LintRequest { name: "f.form".to_owned(), content }, 0);
        assert!(findings[0].severity == "warning" && findings[0].message.contains("components[0]"));
    }

    #[test]
    fn a_binding_to_another_file_is_no_finding() {
        let call = r#"<callActivity id="t"><extensionElements>
            <z:calledElement processId="child" bindingType="deployment"/></extensionElements></callActivity>"#;
        assert_eq!(findings(call), [""; 0]);
    }
}
