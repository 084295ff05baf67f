use super::*;

/// The reasons of the findings in `p`, which starts at `s`. `flows` has items such as `a-b`, or `a-b:CONDITION`.
fn findings(elements: &[&str], flows: &[&str]) -> String {
    let flow = |(at, text): (usize, &&str)| {
        let (ends, condition) = text.split_once(':').unwrap_or((text, ""));
        let (source, target) = ends.split_once('-').unwrap();
        let condition = match condition {
            "" => String::new(),
            _ => format!("<conditionExpression><![CDATA[={condition}]]></conditionExpression>"),
        };
        format!(
            r#"<sequenceFlow id="f{at}" sourceRef="{source}" targetRef="{target}">{condition}</sequenceFlow>"#
        )
    };
    let flows: String = flows.iter().enumerate().map(flow).collect();
    let child =
        extended("scriptTask", "set", r#"<z:script expression="=1" resultVariable="total"/>"#);
    let xml = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
        <process id="p" isExecutable="true"><startEvent id="s"/>{}{flows}</process>
        <process id="child" isExecutable="true"><startEvent id="cs"/>{child}
        <sequenceFlow id="cf" sourceRef="cs" targetRef="set"/></process></definitions>"#,
        elements.concat()
    );
    let processes = crate::parse(&xml).unwrap();
    let found = Analysis::default()
        .warnings(&processes[0], &|id| processes.iter().find(|it| *it.id == *id));
    found
        .iter()
        .map(|it| format!("{}: {}", it.element_id, it.reason))
        .collect::<Vec<_>>()
        .join("\n")
}

fn extended(kind: &str, id: &str, extensions: &str) -> String {
    format!(r#"<{kind} id="{id}"><extensionElements>{extensions}</extensionElements></{kind}>"#)
}

/// `mappings` has items such as `input SOURCE TARGET`.
fn mapped(mappings: &[&str]) -> String {
    let mapping = |it: &&str| {
        let [name, source, target] = it.split(' ').collect::<Vec<_>>()[..] else { panic!("{it}") };
        format!(r#"<z:{name} source="={source}" target="{target}"/>"#)
    };
    format!("<z:ioMapping>{}</z:ioMapping>", mappings.iter().map(mapping).collect::<String>())
}

fn task(id: &str, mappings: &[&str]) -> String {
    extended("serviceTask", id, &format!(r#"<z:taskDefinition type="t"/>{}"#, mapped(mappings)))
}

#[track_caller]
fn assert_finds(found: &str, expected: &str) {
    assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{found}");
}

const GATEWAY: &str = r#"<exclusiveGateway id="g"/><task id="a"/><task id="b"/>"#;

#[test]
fn overlapping_conditions_have_an_example() {
    for (one, other, example) in [
        (
            r#"trigger = "new""#,
            "edited",
            r#"`f1` and `f2` both hold for {"edited":true,"trigger":"new"}"#,
        ),
        ("order.total >= 100", "order.total <= 100", r#"{"order":{"total":100}}"#),
        ("n > 10", "n > 100", r#"{"n":101}"#),
        ("count(items) > 0", "count(items) > 1", r#"{"items":[0,0]}"#),
        (r#"contains(text, "a")"#, "urgent", r#""text":"a""#),
        ("a >= b", "a <= b", r#"{"a":-1,"b":-1}"#),
        (r#"s != "a""#, r#"s != "b""#, r#"{"s":"something else"}"#),
        ("n > 10", "n <= 10", ""),
        ("ok", "not(ok)", ""),
        (r#"s = "a" or s = "b""#, r#"s in ("c", "d")"#, ""),
        ("count(items) > 0", "items = []", ""),
        ("is defined(x)", "x = null", ""),
        ("x != null and x > 1", "x = null or x <= 1", ""),
    ] {
        assert_finds(
            &findings(&[GATEWAY], &["s-g", &format!("g-a:{one}"), &format!("g-b:{other}")]),
            example,
        );
    }
    assert_finds(&findings(&[GATEWAY], &["s-g", "g-a:x", "g-a:y", "a-b"]), "");
}

#[test]
fn a_gateway_beyond_the_budget_is_reported_as_cut_short() {
    let flows: Vec<String> =
        (0..3000).map(|it| format!("g-{}:n = {it}", ["a", "b"][it % 2])).collect();
    let flows: Vec<&str> = flows.iter().map(String::as_str).chain(["s-g"]).collect();
    assert_finds(&findings(&[GATEWAY], &flows), "cut short");
}

#[test]
fn a_read_of_a_local_or_dropped_variable_is_found() {
    let call = |attributes: &str, mappings| {
        extended(
            "callActivity",
            "a",
            &format!(r#"<z:calledElement processId="child" {attributes}/>{}"#, mapped(mappings)),
        )
    };
    let script = format!(
        r#"<z:script expression="=1" resultVariable="total"/>{}"#,
        mapped(&["output 2 other"])
    );
    let local = "b: `total` is null here unless a client or worker sets it: the model sets it only as a local variable of `a`";
    for (first, expected) in [
        (task("a", &["input 1 total"]), local),
        (task("a", &["output total sum"]), "only in the result of `a`"),
        (extended("scriptTask", "a", &script), "only in the result of `a`"),
        (call(r#"propagateAllChildVariables="false""#, &[]), "only in the result of `a`"),
        (call("", &["input 1 total"]), local),
        (call("", &[]), ""),
        (task("a", &["input total total"]), ""),
        (task("a", &["input 1 total", "output total total"]), ""),
        (task("a", &["input total sum", "output total other"]), ""),
        (task("a", &["output total+1 other"]), ""),
    ] {
        assert_finds(
            &findings(&[&first, &task("b", &["input total amount"])], &["s-a", "a-b"]),
            expected,
        );
    }
}

#[test]
fn a_variable_that_is_in_scope_or_comes_from_outside_is_not() {
    let (local, reader) = (task("a", &["input 1 total"]), task("b", &["input total amount"]));
    assert_finds(&findings(&[&local, &reader], &["s-b", "b-a"]), "");
    assert_finds(
        &findings(&[&local, &task("b", &["input items[total>1] large"])], &["s-a", "a-b"]),
        "",
    );
    let inner = format!(
        r#"<startEvent id="i"/><sequenceFlow id="j" sourceRef="i" targetRef="b"/>{reader}</subProcess>"#
    );
    let scope =
        extended("subProcess", "a", &mapped(&["input 1 total"])).replace("</subProcess>", &inner);
    assert_finds(&findings(&[&scope], &["s-a"]), "");
    assert_finds(
        &findings(&[&scope, &task("c", &["input total x"])], &["s-a", "a-c"]),
        "c: `total`",
    );
}
