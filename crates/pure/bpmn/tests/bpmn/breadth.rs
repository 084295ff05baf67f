//! Event sub-processes, markers, listeners, forms and events of every kind: what is read, and what is refused.

use skep_bpmn::model::{ElementKind, EventDefinition, Form, Listening};
use skep_bpmn::parse;

use crate::common::*;

const LOOP: &str = r#"<multiInstanceLoopCharacteristics isSequential="true"><extensionElements><z:loopCharacteristics inputCollection="=items" inputElement="item" outputCollection="results" outputElement="=result"/></extensionElements><completionCondition>=done</completionCondition></multiInstanceLoopCharacteristics>"#;

fn kind_of(xml: &str, id: &str) -> ElementKind {
    let process = parse(xml).unwrap_or_else(|refused| panic!("{refused}")).remove(0);
    process.find(id).expect("the element is there").1.kind.clone()
}

fn event_sub_process(start: &str, more: &str) -> String {
    doing(&format!(
        r#"<task id="it"/><subProcess id="esp" triggeredByEvent="true">{start}{more}</subProcess>"#
    ))
}

#[test]
fn an_event_sub_process_has_one_start_event_with_a_trigger() {
    let error = r#"<startEvent id="inner"><errorEventDefinition/></startEvent>"#;
    let ElementKind::EventSubProcess(event) = kind_of(&event_sub_process(error, ""), "esp") else {
        panic!("an event sub-process")
    };
    assert!(event.interrupting);
    let plain = r#"<startEvent id="inner"/>"#;
    assert_refused(&event_sub_process(plain, ""), "inner", "needs a trigger");
    assert_refused(&event_sub_process("", ""), "esp", "exactly one start event, this has 0");
    let open =
        r#"<startEvent id="inner" isInterrupting="false"><errorEventDefinition/></startEvent>"#;
    assert_refused(&event_sub_process(open, ""), "inner", "always interrupting");
    let cycle = r#"<startEvent id="inner"><timerEventDefinition><timeCycle>R/PT1H</timeCycle></timerEventDefinition></startEvent>"#;
    assert_refused(&event_sub_process(cycle, ""), "inner", "cannot have a timeCycle");
}

#[test]
fn two_event_sub_processes_do_not_wait_for_the_same() {
    let one = |id: &str| {
        format!(
            r#"<subProcess id="{id}" triggeredByEvent="true"><startEvent id="start_{id}"><errorEventDefinition/></startEvent></subProcess>"#
        )
    };
    let xml = doing(&format!(r#"<task id="it"/>{}{}"#, one("a"), one("b")));
    assert_refused(&xml, "start_b", "catches all errors");
}

#[test]
fn a_multi_instance_marker_is_read_whole() {
    let xml = doing(&format!(r#"<task id="it">{LOOP}</task>"#));
    let process = parse(&xml).unwrap().remove(0);
    let marker = process.find("it").unwrap().1.multi_instance.clone().expect("a marker");
    assert!(marker.sequential);
    assert_eq!(marker.input_element.as_deref(), Some("item"));
    assert_eq!(&*marker.output.expect("an output").collection, "results");
    assert!(marker.completion_condition.is_some());
}

#[test]
fn a_multi_instance_marker_needs_a_collection_and_whole_outputs() {
    let task = |marker: &str| {
        doing(&format!(
            r#"<task id="it"><multiInstanceLoopCharacteristics>{marker}</multiInstanceLoopCharacteristics></task>"#
        ))
    };
    assert_refused(&task(""), "it", "needs an input collection");
    let with =
        |attributes: &str| task(&extensions(&format!("<z:loopCharacteristics {attributes}/>")));
    assert_refused(&with(r#"inputCollection="items""#), "it", "has to be a FEEL expression");
    let half = r#"inputCollection="=items" outputCollection="results""#;
    assert_refused(&with(half), "it", "need each other");
}

#[test]
fn a_process_has_the_form_of_its_start_event() {
    let form = |attributes: &str| {
        let form = extensions(&format!("<z:formDefinition {attributes}/>"));
        let xml = process(&format!(r#"<startEvent id="it">{form}</startEvent>"#));
        parse(&xml).unwrap().remove(0).start_form
    };
    let Some(Form::Deployed { binding, .. }) = form(r#"formId="f" bindingType="deployment""#)
    else {
        panic!("a form")
    };
    assert_eq!(binding, skep_bpmn::model::Binding::Deployment);
    for left_out in [r#"formKey="f""#, r#"formId="=f""#, r#"formId="f" bindingType="odd""#] {
        assert!(form(left_out).is_none(), "{left_out}");
    }
}

#[test]
fn user_tasks_of_both_kinds_have_their_forms() {
    let task =
        |inner: &str| doing(&format!(r#"<userTask id="it">{}</userTask>"#, extensions(inner)));
    let deployed = task(r#"<z:userTask/><z:formDefinition formId="f" bindingType="deployment"/>"#);
    let ElementKind::UserTask(read) = kind_of(&deployed, "it") else { panic!("a user task") };
    assert!(matches!(read.details.form, Some(Form::Deployed { .. })));
    let ElementKind::UserTaskJob(read) = kind_of(&task(r#"<z:formDefinition formId="f"/>"#), "it")
    else {
        panic!("a job")
    };
    assert!(matches!(read.form, Some(Form::Deployed { .. })));
    for (form, reason) in [
        (r#"<z:userTask/><z:formDefinition formKey="f"/>"#, "cannot have a formKey"),
        (r#"<z:formDefinition externalReference="f"/>"#, "with zeebe:userTask"),
        (r#"<z:userTask/><z:formDefinition formId="f" externalReference="g"/>"#, "keep one"),
        (r#"<z:userTask/><z:priorityDefinition priority="101"/>"#, "from 0 to 100"),
    ] {
        assert_refused(&task(form), "it", reason);
    }
}

#[test]
fn listeners_are_read_in_order_and_only_where_they_can_be() {
    let listeners = |events: &str| {
        let inner: String = events
            .split(' ')
            .map(|event| format!(r#"<z:executionListener eventType="{event}" type="log"/>"#))
            .collect();
        extensions(&format!("<z:executionListeners>{inner}</z:executionListeners>"))
    };
    let xml = doing(&format!(r#"<task id="it">{}</task>"#, listeners("end start")));
    let process = parse(&xml).unwrap().remove(0);
    let events: Vec<Listening> =
        process.find("it").unwrap().1.listeners.iter().map(|listener| listener.event).collect();
    assert_eq!(events, [Listening::End, Listening::Start]);
    for (element, events, reason) in [
        ("task", "start start", "another listener of the type `log`"),
        ("task", "beforeAll", "only multi-instance activities"),
        ("task", "fancy", "eventType is not known"),
        ("parallelGateway", "end", "gateways cannot have end listeners"),
    ] {
        let xml = doing(&format!(r#"<{element} id="it">{}</{element}>"#, listeners(events)));
        assert_refused(&xml, "it", reason);
    }
}

#[test]
fn links_lead_to_one_place_of_their_scope() {
    let throw = |name: &str| {
        format!(
            r#"<intermediateThrowEvent id="it"><linkEventDefinition name="{name}"/></intermediateThrowEvent>"#
        )
    };
    let catch = r#"<intermediateCatchEvent id="there"><linkEventDefinition name="a"/></intermediateCatchEvent>"#;
    let both = doing(&(throw("a") + catch)).replace(&flow("out", "it", "end"), "");
    assert!(matches!(
        kind_of(&both, "it"),
        ElementKind::IntermediateThrowEvent(EventDefinition::Link { .. })
    ));
    assert_refused(&doing(&throw("a")), "it", "has no target");
    assert_refused(&doing(&throw("")), "it", "the link has no name");
}

#[test]
fn a_compensation_boundary_event_leads_to_a_task_that_compensates() {
    let boundary = r#"<task id="it"/><boundaryEvent id="undo" attachedToRef="it"><compensateEventDefinition/></boundaryEvent>"#;
    let association = r#"<association id="a" sourceRef="undo" targetRef="handler"/>"#;
    let handler = r#"<task id="handler" isForCompensation="true"/>"#;
    let xml = doing(&format!("{boundary}{association}{handler}"));
    let process = parse(&xml).unwrap_or_else(|refused| panic!("{refused}")).remove(0);
    assert!(process.find("it").unwrap().1.compensation_handler.is_some());
    assert_refused(&doing(boundary), "undo", "needs an association");
    let plain = r#"<task id="handler"/>"#;
    assert_refused(&doing(&format!("{boundary}{association}{plain}")), "undo", "isForCompensation");
}

#[test]
fn an_ad_hoc_sub_process_has_activities_and_no_order() {
    let ad_hoc =
        |inner: &str| doing(&format!(r#"<adHocSubProcess id="it">{inner}</adHocSubProcess>"#));
    assert!(matches!(kind_of(&ad_hoc(r#"<task id="a"/>"#), "it"), ElementKind::AdHocSubProcess(_)));
    assert_refused(&ad_hoc(""), "it", "at least one activity");
    let with_start = r#"<startEvent id="s"/><task id="a"/>"#;
    assert_refused(&ad_hoc(with_start), "s", "no start and end events");
}

#[test]
fn escalations_are_caught_around_what_has_something_inside() {
    let escalation = "<escalationEventDefinition/>";
    let boundary = format!(
        r#"<boundaryEvent id="b" attachedToRef="it">{escalation}</boundaryEvent>{}"#,
        flow("f", "b", "end")
    );
    assert_refused(&doing(&format!(r#"<task id="it"/>{boundary}"#)), "b", "only be attached to");
    let sub_process = r#"<subProcess id="it"><startEvent id="inner"/></subProcess>"#;
    assert!(parse(&doing(&format!("{sub_process}{boundary}"))).is_ok());
}
