//! Conversions of whole files. `UPDATE_GOLDEN=1` rewrites `order/after`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use skep_convert::{File, convert};
use skep_feel::{Environment, Value};

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/order").join(name)
}

fn read(name: &str) -> Vec<File> {
    let file = |it: std::io::Result<std::fs::DirEntry>| {
        let entry = it.expect("listed");
        File { path: entry.file_name().into(), content: std::fs::read(entry.path()).expect("read") }
    };
    let mut files: Vec<File> = std::fs::read_dir(folder(name)).expect("folder").map(file).collect();
    files.sort_by(|one, other| one.path.cmp(&other.path));
    files
}

fn text(files: &[File], name: &str) -> String {
    let file = files.iter().find(|it| it.path == Path::new(name)).expect(name);
    String::from_utf8(file.content.clone()).expect("UTF-8")
}

/// Converts a process whose start event leads to the element `t`, and returns the errors of the result.
fn errors(element: &str) -> String {
    let xml = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:o="http://operaton.org/schema/1.0/bpmn">
        <message id="m" name="paid"/><process id="p" isExecutable="true"><startEvent id="s"/>
        <sequenceFlow id="f" sourceRef="s" targetRef="t"/>{element}</process></definitions>"#
    );
    let files = convert(&[File { path: "p.bpmn".into(), content: xml.into_bytes() }]).files;
    skep_bpmn::parse(&text(&files, "p.bpmn")).err().map(|it| it.to_string()).unwrap_or_default()
}

#[test]
fn an_application_is_converted_and_can_be_deployed() {
    let conversion = convert(&read("before"));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        for file in &conversion.files {
            std::fs::write(folder("after").join(&file.path), &file.content).unwrap();
        }
    }
    let expected = read("after");
    assert_eq!(conversion.files.len(), expected.len());
    for name in expected.iter().map(|it| it.path.to_str().unwrap()) {
        assert_eq!(text(&conversion.files, name), text(&expected, name));
    }
    let processes = skep_bpmn::parse(&text(&expected, "order.bpmn")).unwrap();
    assert_eq!(processes[0].warnings, []);
    let workers: Vec<_> =
        conversion.workers.iter().map(|it| (&*it.job_type, &*it.replaces)).collect();
    assert_eq!(
        workers,
        [
            ("order.approve.create", "creating listener: the script in its header"),
            ("chargeCard", "delegateExpression ${chargeCard}"),
            ("com.acme.Audit", "end listener: class com.acme.Audit"),
            ("pack", "external task"),
        ]
    );
    let line = text(&expected, "order.bpmn")
        .lines()
        .nth(conversion.workers[3].line - 1)
        .map(str::to_owned);
    assert!(line.unwrap().contains(r#"type="pack""#));
    let removed = [("asyncBefore", 1), ("historyTimeToLive", 2)]
        .map(|(name, count)| (name.to_owned(), count));
    assert_eq!(conversion.removed, BTreeMap::from(removed));
}

#[test]
fn a_decision_reads_the_output_of_the_one_that_it_requires() {
    let model = skep_dmn::parse(
        &text(&convert(&read("before")).files, "rules.dmn"),
        &skep_dmn::Options::default(),
    )
    .unwrap();
    for (total, expected) in [(2000_i64, r#"["size-large"]"#), (5, "null")] {
        let variables = BTreeMap::from([("total".to_owned(), Value::from(total))]);
        let evaluation = model.evaluate("approvers", &variables, &Environment::at(0)).unwrap();
        assert_eq!(evaluation.output.unwrap().to_json(), expected);
    }
}

#[test]
fn converted_and_invalid_files_stay_as_they_are() {
    let mut files = read("after");
    files.extend(
        ["x.bpmn", "x.dmn", "x.form"]
            .map(|it| File { path: it.into(), content: b"<a \xff".to_vec() }),
    );
    assert_eq!(convert(&files).files, files);
}

#[test]
fn line_breaks_stay_and_the_encoding_becomes_utf_8() {
    let windows = |xml: String| xml.replace('\n', "\r\n").replace("A comment", "Ein Gruß");
    let mut files = read("before");
    let before = windows(text(&files, "order.bpmn")).replace("UTF-8", "ISO-8859-1");
    files[0].content = before.chars().map(|it| u8::try_from(it).unwrap()).collect();
    assert_eq!(
        text(&convert(&files).files, "order.bpmn"),
        windows(text(&read("after"), "order.bpmn"))
    );
}

#[test]
fn what_has_no_exact_counterpart_cannot_be_deployed() {
    let job = |inside: &str| {
        format!(
            r#"<serviceTask id="t" o:type="external" o:topic="a"><extensionElements>{inside}</extensionElements></serviceTask>"#
        )
    };
    let parameters = |inside: &str| job(&format!("<o:inputOutput>{inside}</o:inputOutput>"));
    let call = |inside: &str| {
        format!(
            r#"<callActivity id="t" calledElement="c"><extensionElements>{inside}</extensionElements></callActivity>"#
        )
    };
    for (element, expected) in [
        (r#"<receiveTask id="t" messageRef="m"/>"#.to_owned(), "correlationKey"),
        (r#"<userTask id="t" o:assignee="${users.boss(x)}"/>"#.to_owned(), "`${users.boss(x)}` has no exact translation"),
        (r#"<userTask id="t" o:assignee="${nrOfInstances}"/>"#.to_owned(), "no exact translation"),
        (r#"<userTask id="t" o:formKey="embedded:app:a.html"/>"#.to_owned(), "cannot show the form"),
        (r#"<userTask id="t" o:colour="red"/>"#.to_owned(), "`colour` of Camunda 7 has no counterpart"),
        (r#"<businessRuleTask id="t" o:decisionRef="d" o:resultVariable="r"/>"#.to_owned(), "needs its one DMN file"),
        (r#"<callActivity id="t" calledElement="c" o:calledElementBinding="version" o:calledElementVersion="2"/>"#.to_owned(), "version tag"),
        (job("<o:connector><o:connectorId>http</o:connectorId></o:connector>"), "use a connector"),
        (parameters(r#"<o:outputParameter name="a">${b}</o:outputParameter>"#), "result are dropped"),
        (parameters(r#"<o:inputParameter name="a">${b}</o:inputParameter><o:inputParameter name="b">${a}</o:inputParameter>"#), "now reads the input `a`"),
        (parameters(r#"<o:inputParameter name="a"><o:script scriptFormat="groovy">1</o:script></o:inputParameter>"#), "parameter `a`"),
        (call(r#"<o:in source="a" target="a"/><o:out variables="all"/>"#), "do not come back"),
        (call(r#"<o:in variables="all"/><o:in source="a" target="a"/><o:out variables="all"/>"#), ""),
        (r#"<scriptTask id="t" scriptFormat="groovy"><script>println "${a}"</script></scriptTask>"#.to_owned(), ""),
        (r#"<intermediateCatchEvent id="t"><conditionalEventDefinition><condition>${a != null}</condition></conditionalEventDefinition></intermediateCatchEvent>"#.to_owned(), ""),
        (r#"<serviceTask id="t" o:expression="${true}"/>"#.to_owned(), ""),
        (r#"<userTask id="t"><extensionElements/></userTask>"#.to_owned(), ""),
    ] {
        let found = errors(&element);
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{element}: {found}");
    }
}
