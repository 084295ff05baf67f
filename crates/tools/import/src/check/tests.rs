//! An instance of `p` waits at `a`, and the model goes on from there.

use serde_json::{Value, json};

use super::*;

const USER: &str =
    r#"<userTask id="a"><extensionElements><z:userTask/></extensionElements></userTask>"#;
const TIMER: &str = r#"<intermediateCatchEvent id="a"><timerEventDefinition><timeDuration>PT1H</timeDuration>
    </timerEventDefinition></intermediateCatchEvent>"#;

/// `flows` has pairs such as `a-b`, or `a-b:CONDITION`.
fn process(id: &str, elements: &str, flows: &str) -> String {
    let flow = |(at, text): (usize, &str)| {
        let (ends, condition) = text.split_once(':').unwrap_or((text, ""));
        let (source, target) = ends.split_once('-').unwrap();
        let condition = match condition {
            "" => String::new(),
            _ => format!("<conditionExpression>={condition}</conditionExpression>"),
        };
        format!(
            r#"<sequenceFlow id="{id}{at}" sourceRef="{source}" targetRef="{target}">{condition}</sequenceFlow>"#
        )
    };
    let flows: String = flows.split(' ').enumerate().map(flow).collect();
    format!(r#"<process id="{id}" isExecutable="true">{elements}{flows}</process>"#)
}

fn extended(kind: &str, id: &str, extensions: &str) -> String {
    format!(r#"<{kind} id="{id}"><extensionElements>{extensions}</extensionElements></{kind}>"#)
}

fn assigned(id: &str, attribute: &str) -> String {
    extended("userTask", id, &format!("<z:userTask/><z:assignmentDefinition {attribute}/>"))
}

fn check(elements: &[&str], flows: &str, variables: Value) -> String {
    let main = process(
        "p",
        &format!(r#"<startEvent id="s"/>{}"#, elements.concat()),
        &format!("s-a {flows}"),
    );
    let tagged =
        r#"<extensionElements><z:versionTag value="t1"/></extensionElements><startEvent id="cs"/>"#;
    let called =
        process("c", &format!("{tagged}{}", assigned("cu", r#"assignee="=owner""#)), "cs-cu");
    let xml = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
        xmlns:z="http://camunda.org/schema/zeebe/1.0">{main}{called}</definitions>"#
    );
    skep_bpmn::parse(&xml).unwrap();
    let versions = ["p", "c"].map(|id| json!({"type": "PROCESS", "id": id, "version": 1}));
    let deployment =
        json!({"resources": [{"name": "p.bpmn", "content": xml}], "versions": versions});
    let mut definitions = Definitions::default();
    definitions.add("", &serde_json::from_value(deployment).unwrap());
    let hierarchy = json!({"elements": [
        {"key": "1", "process": {"id": "p"}, "variables": variables}, {"key": "2", "parentKey": "1", "elementId": "a"},
    ]});
    let hierarchy = serde_json::from_str(&hierarchy.to_string()).unwrap();
    let altered = BTreeSet::from(["file".to_owned()]);
    Vec::from_iter(
        findings(&definitions, &Instance { hierarchy, altered, ..Instance::default() }).risks,
    )
    .join("\n")
}

#[track_caller]
fn assert_finds(found: &str, expected: &str) {
    assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{found}");
}

#[test]
fn a_wrong_type_is_a_risk_and_a_variable_that_may_still_come_is_none() {
    let next = assigned("b", r#"candidateGroups="=order.groups""#);
    for (first, order, expected) in [
        (USER, json!({"groups": "rO0A"}), "type string, not a list of strings"),
        (USER, json!("rO0A"), "type null, not a list of strings"),
        (USER, json!({"groups": ["sales"]}), ""),
        (USER, json!({"groups": null}), ""),
        (USER, json!({}), ""),
        (USER, json!(null), ""),
        (TIMER, json!({}), "'b' in 'p' has the expression `order.groups`"),
    ] {
        assert_finds(&check(&[first, &next], "a-b", json!({"order": order})), expected);
    }
}

#[test]
fn only_the_paths_that_are_left_count() {
    let (bad, gateway) =
        (assigned("b", r#"assignee="=7 + n""#), r#"<exclusiveGateway id="g"/><endEvent id="z"/>"#);
    let flows = "a-g g-z:n=1 g-b:n=2";
    assert_finds(&check(&[TIMER, gateway, &bad], flows, json!({"n": 1})), "");
    assert_finds(&check(&[TIMER, gateway, &bad], flows, json!({"n": 2})), "type number");
    assert_finds(
        &check(&[TIMER, gateway, &bad], flows, json!({"n": 3})),
        "no condition that holds",
    );
    assert_finds(&check(&[USER, gateway, &bad], flows, json!({"n": 1})), "type number");
    assert_finds(&check(&[USER, &bad], "s-b", json!({"n": 1})), "");
}

#[test]
fn a_variable_that_the_model_sets_on_the_way_is_not_judged() {
    let script =
        extended("scriptTask", "x", r#"<z:script expression="=string(n)" resultVariable="who"/>"#);
    let next = assigned("b", r#"assignee="=who""#);
    assert_finds(&check(&[TIMER, &script, &next], "a-x x-b", json!({"n": 1, "who": 1})), "");
    let mapped = next.replace(
        "<z:userTask/>",
        r#"<z:userTask/><z:ioMapping><z:input source="=string(who)" target="who"/></z:ioMapping>"#,
    );
    assert_finds(&check(&[TIMER, &mapped], "a-b", json!({"who": 1})), "");
}

#[test]
fn a_call_needs_its_version_and_is_followed() {
    let call = |attributes: &str| {
        extended("callActivity", "b", &format!("<z:calledElement {attributes}/>"))
    };
    for (attributes, owner, expected) in [
        (r#"processId="c" bindingType="versionTag" versionTag="t1""#, json!("ada"), ""),
        (r#"processId="c" bindingType="deployment""#, json!("ada"), ""),
        (
            r#"processId="c" bindingType="versionTag" versionTag="t2""#,
            json!("ada"),
            "with the version tag 't2'",
        ),
        (r#"processId="=owner""#, json!("ada"), "needs the process 'ada'"),
        (r#"processId="c""#, json!([1]), "'cu' in 'c' has the expression `owner`"),
        (r#"processId="p""#, json!(1), ""),
    ] {
        assert_finds(&check(&[USER, &call(attributes)], "a-b", json!({"owner": owner})), expected);
    }
}

#[test]
fn decisions_forms_job_sizes_and_altered_variables_are_checked() {
    let input = |source: &str| {
        format!(
            r#"<z:taskDefinition type="t"/><z:ioMapping><z:input source="={source}" target="in"/></z:ioMapping>"#
        )
    };
    for (kind, extensions, size, expected) in [
        (
            "businessRuleTask",
            r#"<z:calledDecision decisionId="d" resultVariable="r"/>"#.to_owned(),
            1,
            "the decision 'd'",
        ),
        (
            "userTask",
            r#"<z:userTask/><z:formDefinition formId="f"/>"#.to_owned(),
            1,
            "the form 'f'",
        ),
        ("serviceTask", input("file"), 1, ""),
        ("serviceTask", input("absent"), 1, ""),
        ("serviceTask", input("file.name"), 1, "reads the variable 'file'"),
        ("serviceTask", input("1"), 4_200_000, "too large to activate"),
    ] {
        let next = extended(kind, "b", &extensions);
        assert_finds(&check(&[TIMER, &next], "a-b", json!({"file": "x".repeat(size)})), expected);
    }
}

#[test]
fn an_unknown_function_is_a_risk_whatever_the_variables() {
    let due =
        extended("userTask", "b", r#"<z:userTask/><z:taskSchedule dueDate="=dateTime(day)"/>"#);
    let output = r#"<z:userTask/><z:ioMapping><z:output source="=order.total()" target="sum"/></z:ioMapping>"#;
    assert_finds(&check(&[USER, &due], "a-b", json!({})), "there is no function `dateTime`");
    assert_finds(
        &check(&[USER, &extended("userTask", "b", output)], "a-b", json!({})),
        "`total` is called as a method",
    );
    assert_finds(&check(&[USER, &due], "s-b", json!({})), "");
}
