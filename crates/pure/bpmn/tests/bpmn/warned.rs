//! What is accepted, but worth a word.

use crate::common::*;

#[test]
fn an_empty_field_of_a_template_is_no_mistake() {
    for (template, key) in [("", "resultVariable"), (r#"z:modelerTemplate="shop""#, "note")] {
        let headers = format!(
            r#"<z:taskDefinition type="work"/><z:taskHeaders><z:header key="{key}"/></z:taskHeaders>"#
        );
        let task =
            format!(r#"<serviceTask id="it" {template}>{}</serviceTask>"#, extensions(&headers));
        assert_eq!(accepted(&doing(&task)).warnings.len(), 0, "{key}");
    }
}

#[test]
fn a_header_without_key_or_value_is_dropped() {
    let xml = doing(&format!(
        r#"<serviceTask id="it">{}</serviceTask>"#,
        extensions(
            r#"<z:taskDefinition type="work"/><z:taskHeaders><z:header key="a" value=""/><z:header value="b"/><z:header key="c" value="d"/></z:taskHeaders>"#
        )
    ));
    assert_warned(&xml, "header `a` has no key or no value");
    assert_eq!(accepted(&xml).warnings.len(), 2);
    let skep_bpmn::model::ElementKind::ServiceTask(task) = &it(&accepted(&xml)).kind.clone() else {
        panic!("a service task");
    };
    assert_eq!(task.headers, [("c".into(), "d".into())]);
}

#[test]
fn extensions_that_are_left_of_another_kind_of_element() {
    for (element, extension) in [
        ("manualTask", r#"<z:taskDefinition type="work"/>"#),
        ("userTask", r#"<z:taskDefinition type="work"/>"#),
        ("task", "<z:taskHeaders/>"),
        ("exclusiveGateway", "<z:ioMapping/>"),
        ("userTask", "<z:calledElement/>"),
        ("userTask", "<z:calledDecision/>"),
        ("userTask", r#"<z:versionTag value="1"/>"#),
        ("userTask", r#"<z:priorityDefinition priority="=1"/>"#),
        ("userTask", "<z:taskListeners/>"),
        ("task", "<z:userTask/>"),
        ("task", r#"<z:assignmentDefinition assignee="=x"/>"#),
        ("task", r#"<z:loopCharacteristics inputCollection="=x"/>"#),
        ("task", "<z:adHoc/>"),
        ("task", "<z:publishMessage/>"),
    ] {
        let inner = extensions(extension);
        let xml = doing(&format!(r#"<{element} id="it">{inner}</{element}>"#));
        assert_warned(&xml, "has no meaning on this element and is ignored");
    }
    for (element, implementation) in [
        ("scriptTask", r#"<z:script expression="=1" resultVariable="x"/>"#),
        ("businessRuleTask", r#"<z:calledDecision decisionId="d" resultVariable="x"/>"#),
    ] {
        let inner = extensions(&format!("{implementation}<z:taskHeaders/>"));
        let xml = doing(&format!(r#"<{element} id="it">{inner}</{element}>"#));
        assert_warned(&xml, "no meaning without a job");
    }
    let called = extensions(r#"<z:calledElement processId="p" versionTag="1"/>"#);
    let xml = doing(&format!(r#"<callActivity id="it">{called}</callActivity>"#));
    assert_warned(&xml, "versionTag has no meaning without the bindingType");
}

#[test]
fn the_condition_of_a_default_flow() {
    let gateway = r#"<exclusiveGateway id="it" default="f"/>"#;
    for condition in ["=n > 1", "${n}"] {
        let xml = doing(&(gateway.to_owned() + &flow_if("f", "it", "end", condition)))
            .replace(&flow("out", "it", "end"), "");
        assert_warned(&xml, "element `f` (line 8, bpmn:sequenceFlow): the condition of a default");
        let process = accepted(&xml);
        assert!(process.flows.iter().all(|flow| flow.condition.is_none()));
    }
}

#[test]
fn an_expression_of_another_engine_that_is_taken_as_a_text() {
    let assignment = extensions(r#"<z:assignmentDefinition assignee="${order.owner}"/>"#);
    let xml = doing(&format!(r#"<userTask id="it" name="Check&#10;it">{assignment}</userTask>"#));
    assert_warned(&xml, "element `it` \"Check it\" (line 8, zeebe:assignmentDefinition)");
    assert_warned(&xml, "`${order.owner}` is treated as static text");
    assert_warned(&xml, "in FEEL `=order.owner`");
}

#[test]
fn a_loop_that_never_waits() {
    let xml = doing(&format!(
        r#"<exclusiveGateway id="it" default="out"/><manualTask id="manual"/><task id="task"/>{}{}{}"#,
        flow_if("a", "it", "manual", "=true"),
        flow("b", "manual", "task"),
        flow("c", "task", "it"),
    ));
    assert_warned(&xml, "the loop it -> manual -> task has no wait state");
}

#[test]
fn a_loop_with_a_job_is_fine() {
    let xml = doing(&format!(
        r#"<exclusiveGateway id="it" default="out"/>{}{}{}"#,
        job("work"),
        flow_if("a", "it", "work", "=true"),
        flow("b", "work", "it"),
    ));
    assert_eq!(accepted(&xml).warnings, []);
}

#[test]
fn a_very_long_chain_needs_no_deep_stack() {
    let chain: String = (0..20_000)
        .map(|number| {
            let target =
                if number == 19_999 { "end".to_owned() } else { format!("t{}", number + 1) };
            format!(r#"<task id="t{number}"/>"#)
                + &flow(&format!("f{number}"), &format!("t{number}"), &target)
        })
        .collect();
    let xml = process(
        &(r#"<startEvent id="start"/><endEvent id="end"/>"#.to_owned()
            + &flow("f", "start", "t0")
            + &chain),
    );
    assert_eq!(accepted(&xml).elements.len(), 20_003);
}

#[test]
fn an_element_that_nothing_leads_to() {
    let xml = process(r#"<startEvent id="start"/><task id="it"/>"#);
    assert_warned(&xml, "element `it`");
    assert_warned(&xml, "never runs");
}

#[test]
fn references_that_contradict_the_flows() {
    let xml = doing(r#"<task id="it"><incoming>in</incoming><outgoing>in</outgoing></task>"#);
    assert_warned(&xml, "bpmn:outgoing names `in`");
    assert_eq!(accepted(&xml).warnings.len(), 1);
}

#[test]
fn a_script_of_another_engine() {
    let xml = doing(&format!(
        r#"<scriptTask id="it" scriptFormat="groovy">{}<script>x = 1</script></scriptTask>"#,
        extensions(r#"<z:taskDefinition type="groovy"/>"#)
    ));
    assert_warned(&xml, "bpmn:script is not run");
}

#[test]
fn extensions_of_camunda_7() {
    let xml = doing(&format!(
        r#"<serviceTask id="it" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" camunda:type="external">{}</serviceTask>"#,
        extensions(r#"<z:taskDefinition type="work"/><camunda:field name="x"/>"#)
    ));
    assert_warned(
        &xml,
        "`camunda:type` is a setting of Camunda 7, and has no effect; use zeebe:taskDefinition",
    );
    assert_warned(&xml, "`camunda:field` is a setting of Camunda 7");
}

#[test]
fn each_leftover_of_a_conversion_names_its_replacement() {
    let task = |attributes: &str, inner: &str| {
        doing(&format!(
            r#"<userTask id="it" xmlns:c="http://camunda.org/schema/1.0/bpmn"
                xmlns:o="http://operaton.org/schema/1.0/bpmn" {attributes}>{}</userTask>"#,
            extensions(&format!("<z:userTask/>{inner}"))
        ))
    };
    for (attributes, inner, text) in [
        (r#"c:assignee="ada""#, "", "zeebe:assignmentDefinition with `assignee`"),
        (
            r#"o:formKey="embedded:a""#,
            "",
            "`operaton:formKey` is a setting of Camunda 7, and has no effect; use zeebe:formDefinition",
        ),
        (r#"c:invented="1""#, "", "it has no counterpart"),
        (
            "",
            r#"<o:inputOutput><o:inputParameter name="a"/></o:inputOutput>"#,
            "use zeebe:ioMapping",
        ),
        (
            "",
            r#"<z:assignmentDefinition assignee="=order.getOwner()"/>"#,
            "`getOwner` is called as a method of `order`",
        ),
        ("", r#"<z:assignmentDefinition assignee="team-${id}"/>"#, "is not evaluated"),
        (
            "",
            r#"<z:taskHeaders><z:header key="a" value="${id}"/></z:taskHeaders>"#,
            "in an input mapping",
        ),
    ] {
        let xml = task(attributes, inner);
        assert_warned(&xml, text);
        assert_eq!(accepted(&xml).warnings.len(), 1, "{xml}");
    }
    assert!(accepted(&task(r#"c:modelerTemplate="a""#, "")).warnings.is_empty());
}

#[test]
fn a_start_form() {
    let xml = process(&format!(
        r#"<startEvent id="it">{}</startEvent>"#,
        extensions(r#"<z:formDefinition formKey="form"/>"#)
    ));
    assert_warned(&xml, "start forms");
}

#[test]
fn a_default_flow_of_a_task() {
    assert_warned(&doing(r#"<task id="it" default="out"/>"#), "default flow has no meaning");
}
