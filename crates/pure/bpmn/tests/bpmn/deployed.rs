//! What earlier versions deployed is read, whatever newer ones would say to it: instances of it run.

use skep_bpmn::{parse, parse_deployed};

use crate::common::*;

#[test]
fn a_reference_to_a_flow_that_does_not_exist() {
    let xml = doing(r#"<task id="it"><incoming>in</incoming><outgoing>gone</outgoing></task>"#);
    assert!(parse(&xml).is_err());
    let process = parse_deployed(&xml).unwrap().remove(0);
    assert_eq!(it(&process).outgoing.len(), 1);
}

#[test]
fn headers_that_are_large_together() {
    let value = "x".repeat(30_000);
    let headers: String =
        (0..40).map(|n| format!(r#"<z:header key="{n}" value="{value}"/>"#)).collect();
    let inner = extensions(&format!(
        r#"<z:taskDefinition type="work"/><z:taskHeaders>{headers}</z:taskHeaders>"#
    ));
    let xml = doing(&format!(r#"<serviceTask id="it">{inner}</serviceTask>"#));
    assert!(parse(&xml).is_err());
    assert!(parse_deployed(&xml).is_ok());
}

#[test]
fn what_was_always_refused_is_refused() {
    assert!(parse_deployed(&doing(r#"<task id="other"/>"#)).is_err());
}
