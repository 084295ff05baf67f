//! Models as chains of elements, turned into BPMN files.
//!
//! ```text
//! start -> xor choice
//! choice ->(amount > 100) service review retries=1 in(amount=amount) -> end
//! choice ->(default) end
//! boundary late on=review timer=PT1H -> end expired
//! in some_sub_process: start -> task inner -> end
//! ```
//!
//! Further kinds: `or` (inclusive gateway), `on-event` (event sub-process), `adhoc`. Attributes of many kinds: `each(items)
//! item=i collect=results element(expression) until(condition) sequential` (multi-instance), `on-start=TYPE`,
//! `on-end=TYPE` (listeners; `on-cancel=TYPE` on a process), `agent=TYPE`, `undo-of=BOUNDARY` (a task that compensates).
//!
//! An element is its kind, its id and its attributes; named again, the id alone will do. `name=value` is
//! static, `name(expression)` is FEEL. A line of XML is taken as it is.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::text::{Word, split, words, xml};

const KINDS: &[(&str, &str)] = &[
    ("start", "startEvent"),
    ("end", "endEvent"),
    ("service", "serviceTask"),
    ("send", "sendTask"),
    ("script", "scriptTask"),
    ("rule", "businessRuleTask"),
    ("user", "userTask"),
    ("manual", "manualTask"),
    ("task", "task"),
    ("receive", "receiveTask"),
    ("catch", "intermediateCatchEvent"),
    ("throw", "intermediateThrowEvent"),
    ("boundary", "boundaryEvent"),
    ("xor", "exclusiveGateway"),
    ("or", "inclusiveGateway"),
    ("and", "parallelGateway"),
    ("events", "eventBasedGateway"),
    ("sub", "subProcess"),
    ("on-event", "subProcess"),
    ("adhoc", "adHocSubProcess"),
    ("call", "callActivity"),
];

struct Node {
    id: String,
    kind: String,
    attributes: Vec<Word>,
    scope: String,
    default_flow: Option<String>,
}

struct Flow {
    id: String,
    source: String,
    target: String,
    condition: Option<String>,
}

/// What the processes of a file share.
#[derive(Default)]
struct Globals {
    xml: String,
    ids: BTreeMap<String, String>,
}

impl Globals {
    fn add(&mut self, content: &str) -> String {
        let id = format!("global_{}", self.ids.len() + 1);
        let id = self.ids.entry(content.to_owned()).or_insert(id).clone();
        if !self.xml.contains(&format!("id=\"{id}\"")) {
            self.xml += &content.replace("ID", &id);
        }
        id
    }
}

struct Process {
    id: String,
    attributes: Vec<Word>,
    nodes: Vec<Node>,
    flows: Vec<Flow>,
    raw: String,
}

/// A BPMN file of the process with this id; lines `process ID` begin further ones.
pub(crate) fn bpmn(id: &str, attributes: &[Word], lines: &[&str]) -> String {
    if lines.first().is_some_and(|line| line.trim().starts_with("<?xml")) {
        return lines.join("\n").trim().to_owned();
    }
    let mut globals = Globals::default();
    let mut processes = vec![process(id, attributes.to_vec())];
    for line in lines.iter().map(|line| line.trim()) {
        let current = processes.last_mut().unwrap();
        if line.starts_with('<') {
            current.raw += line;
        } else if let Some(rest) = line.strip_prefix("process ") {
            let mut words = words(rest);
            let id = words.remove(0).text;
            processes.push(process(&id, words));
        } else {
            chain(current, line);
        }
    }
    let body: String =
        processes.iter().map(|process| write_process(process, &mut globals)).collect();
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" id="definitions" targetNamespace="urn:scripts">
{body}{}</definitions>"#,
        globals.xml
    )
}

fn process(id: &str, attributes: Vec<Word>) -> Process {
    let (nodes, flows) = (Vec::new(), Vec::new());
    Process { id: id.to_owned(), attributes, nodes, flows, raw: String::new() }
}

fn chain(process: &mut Process, line: &str) {
    let (mut scope, line) = match line.strip_prefix("in ").and_then(|rest| rest.split_once(": ")) {
        Some((scope, rest)) => (scope.trim().to_owned(), rest),
        None => (String::new(), line),
    };
    let mut previous: Option<String> = None;
    for part in split(line, |rest| rest.starts_with("->").then_some(2)) {
        let mut words = words(&part);
        assert!(!words.is_empty(), "an element is missing in `{line}`");
        let condition = words[0].text.starts_with('(').then(|| words.remove(0).text);
        let is_boundary = words[0].text == "boundary";
        let id = element(process, words, &scope);
        if is_boundary {
            // The chain goes on in the scope of its host.
            scope.clone_from(&process.nodes.last().unwrap().scope);
        }
        if let Some(source) = previous.replace(id.clone()) {
            flow(process, source, id, condition);
        }
    }
}

fn flow(process: &mut Process, source: String, target: String, condition: Option<String>) {
    let mut id = format!("{source}_to_{target}");
    while process.flows.iter().any(|flow| flow.id == id) {
        id += "_again";
    }
    let condition = condition.map(|text| text[1..text.len() - 1].to_owned());
    let condition = if condition.as_deref() == Some("default") {
        let node = process.nodes.iter_mut().find(|node| node.id == source);
        node.expect("the source of a default flow is declared").default_flow = Some(id.clone());
        None
    } else {
        condition
    };
    process.flows.push(Flow { id, source, target, condition });
}

/// Declares an element, or finds it; gives its id.
fn element(process: &mut Process, mut words: Vec<Word>, scope: &str) -> String {
    let kind = words[0].text.clone();
    if words.len() == 1 && process.nodes.iter().any(|node| node.id == kind) {
        return kind;
    }
    if !KINDS.iter().any(|(name, _)| *name == kind) {
        assert!(words.len() == 1, "`{kind}` is not a kind of element");
        return kind;
    }
    words.remove(0);
    let named = words.first().is_some_and(|word| word.value.is_none());
    let id = if named { words.remove(0).text } else { kind.clone() };
    let taken = process.nodes.iter().any(|node| node.id == id);
    assert!(!taken, "the element `{id}` is declared twice; name others that are alike");
    let mut scope = scope.to_owned();
    if let Some(host) = value(&words, "on") {
        let host = process.nodes.iter().find(|node| node.id == host);
        scope = host.expect("the host of a boundary event is declared").scope.clone();
    }
    process.nodes.push(Node { id: id.clone(), kind, attributes: words, scope, default_flow: None });
    id
}

fn value(attributes: &[Word], name: &str) -> Option<String> {
    attributes.iter().find(|word| word.name == name).and_then(|word| word.value.clone())
}

fn has(attributes: &[Word], name: &str) -> bool {
    attributes.iter().any(|word| word.name == name)
}

fn write_process(process: &Process, globals: &mut Globals) -> String {
    let executable = !has(&process.attributes, "not-executable");
    let extension = |name: &str, element: &str| {
        let value = value(&process.attributes, name);
        value.map(|value| format!("<z:{element}=\"{}\"/>", xml(&value))).unwrap_or_default()
    };
    let extensions = extension("tag", "versionTag value")
        + &extension("priority", "jobPriorityDefinition priority")
        + &properties(&process.attributes)
        + &listeners(&process.attributes, "executionListeners", "executionListener", &["cancel"]);
    let tag = match extensions.as_str() {
        "" => String::new(),
        extensions => format!("<extensionElements>{extensions}</extensionElements>"),
    };
    format!(
        "<process id=\"{}\" isExecutable=\"{executable}\">{tag}\n{}{}</process>\n",
        process.id,
        write_scope(process, "", globals),
        process.raw
    )
}

fn write_scope(process: &Process, scope: &str, globals: &mut Globals) -> String {
    let mut out = String::new();
    let inside =
        |id: &str| process.nodes.iter().find(|node| node.id == id).map(|node| node.scope.as_str());
    for node in process.nodes.iter().filter(|node| node.scope == scope) {
        out += &write_node(process, node, globals);
    }
    for flow in process.flows.iter().filter(|flow| inside(&flow.source).unwrap_or("") == scope) {
        let condition = flow.condition.as_ref().map(|condition| {
            format!("<conditionExpression>={}</conditionExpression>", xml(condition))
        });
        let _ = writeln!(
            out,
            r#"<sequenceFlow id="{}" sourceRef="{}" targetRef="{}">{}</sequenceFlow>"#,
            flow.id,
            flow.source,
            flow.target,
            condition.unwrap_or_default()
        );
    }
    out
}

fn write_node(process: &Process, node: &Node, globals: &mut Globals) -> String {
    let (_, tag) = KINDS.iter().find(|(name, _)| *name == node.kind).unwrap();
    let mut open = format!(r#"<{tag} id="{}""#, node.id);
    let attributes = &node.attributes;
    if let Some(flow) = &node.default_flow {
        let _ = write!(open, r#" default="{flow}""#);
    }
    if node.kind == "on-event" {
        open += r#" triggeredByEvent="true""#;
    }
    if node.kind == "start" && has(attributes, "non-interrupting") {
        open += r#" isInterrupting="false""#;
    }
    if node.kind == "adhoc" && has(attributes, "keep-running") {
        open += r#" cancelRemainingInstances="false""#;
    }
    if has(attributes, "undo-of") {
        open += r#" isForCompensation="true""#;
    }
    if let Some(host) = value(attributes, "on") {
        let interrupting = !has(attributes, "non-interrupting");
        let _ = write!(open, r#" attachedToRef="{host}" cancelActivity="{interrupting}""#);
    }
    let definition = event_definition(node, globals);
    if node.kind == "receive" {
        let _ =
            write!(open, r#" messageRef="{}""#, message(attributes, globals).unwrap_or_default());
    }
    let is_scope = matches!(node.kind.as_str(), "sub" | "on-event" | "adhoc");
    let inner = if is_scope { write_scope(process, &node.id, globals) } else { String::new() };
    let undone = value(attributes, "undo-of").map(|boundary| {
        let id = &node.id;
        format!(r#"<association id="{boundary}_to_{id}" sourceRef="{boundary}" targetRef="{id}"/>"#)
    });
    format!(
        "{open}>{}{definition}{}{inner}</{tag}>{}\n",
        extensions(node),
        repetition(node),
        undone.unwrap_or_default()
    )
}

/// The multi-instance marker, or the completion condition of an ad-hoc sub-process.
fn repetition(node: &Node) -> String {
    let attributes = &node.attributes;
    let of = |name: &str| value(attributes, name).map(|value| xml(&value));
    let until = of("until")
        .map(|condition| format!("<completionCondition>{condition}</completionCondition>"));
    let until = until.unwrap_or_default();
    let Some(items) = of("each") else { return until };
    let attribute = |xml_name: &str, name: &str| {
        of(name).map(|value| format!(r#" {xml_name}="{value}""#)).unwrap_or_default()
    };
    format!(
        r#"<multiInstanceLoopCharacteristics isSequential="{}"><extensionElements><z:loopCharacteristics inputCollection="{items}"{}{}{}/></extensionElements>{until}</multiInstanceLoopCharacteristics>"#,
        has(attributes, "sequential"),
        attribute("inputElement", "item"),
        attribute("outputCollection", "collect"),
        attribute("outputElement", "element"),
    )
}

fn listeners(attributes: &[Word], holder: &str, child: &str, events: &[&str]) -> String {
    let all: String = attributes
        .iter()
        .filter_map(|word| {
            let event = word.name.strip_prefix("on-").filter(|event| events.contains(event))?;
            let job_type = xml(word.value.as_deref()?);
            Some(format!(r#"<z:{child} eventType="{event}" type="{job_type}"/>"#))
        })
        .collect();
    if all.is_empty() { all } else { format!("<z:{holder}>{all}</z:{holder}>") }
}

fn extensions(node: &Node) -> String {
    let attributes = &node.attributes;
    let of = |name: &str| value(attributes, name).map(|value| xml(&value));
    let attribute = |xml_name: &str, name: &str| {
        of(name).map(|value| format!(r#" {xml_name}="{value}""#)).unwrap_or_default()
    };
    let agent = of("agent").map(|it| format!(r#"<z:agentDefinition agentType="{it}"/>"#));
    let mut out = agent.unwrap_or_default();
    let is_script = node.kind == "script" && of("expr").is_some();
    let is_decision = node.kind == "rule" && of("decision").is_some();
    let is_message_end =
        matches!(node.kind.as_str(), "end" | "throw") && has(attributes, "message");
    let is_chosen_by_job = node.kind == "adhoc" && has(attributes, "type");
    if matches!(node.kind.as_str(), "service" | "send" | "script" | "rule")
        && !(is_script || is_decision)
        || is_message_end
        || is_chosen_by_job
    {
        let job_type = of("type").unwrap_or_else(|| node.id.clone());
        let _ = write!(
            out,
            r#"<z:taskDefinition type="{job_type}"{}/>"#,
            attribute("retries", "retries")
        );
        if let Some(priority) = of("priority") {
            let _ = write!(out, r#"<z:jobPriorityDefinition priority="{priority}"/>"#);
        }
    }
    if is_script {
        let (expression, result) = (of("expr").unwrap(), of("result").unwrap_or_default());
        let _ = write!(out, r#"<z:script expression="{expression}" resultVariable="{result}"/>"#);
    }
    if is_decision {
        let _ = write!(
            out,
            r#"<z:calledDecision{} resultVariable="{}"{}{}/>"#,
            attribute("decisionId", "decision"),
            of("result").unwrap_or_else(|| "result".to_owned()),
            attribute("bindingType", "binding"),
            attribute("versionTag", "tag"),
        );
    }
    if node.kind == "call" {
        let _ = write!(
            out,
            "<z:calledElement{}{}{}{}{}{}/>",
            attribute("businessId", "business"),
            attribute("processId", "process"),
            attribute("propagateAllChildVariables", "propagate-child"),
            attribute("propagateAllParentVariables", "propagate-parent"),
            attribute("bindingType", "binding"),
            attribute("versionTag", "tag"),
        );
    }
    if node.kind == "user" {
        let _ = write!(
            out,
            "<z:assignmentDefinition{}{}{}/>",
            attribute("assignee", "assignee"),
            attribute("candidateGroups", "groups"),
            attribute("candidateUsers", "users"),
        );
        if of("due").is_some() || of("followup").is_some() {
            let dates = attribute("dueDate", "due") + &attribute("followUpDate", "followup");
            let _ = write!(out, "<z:taskSchedule{dates}/>");
        }
        if of("form").is_some() {
            let _ = write!(out, "<z:formDefinition{}/>", attribute("formKey", "form"));
        }
        if of("form-id").is_some() {
            let binding = attribute("bindingType", "binding");
            let _ = write!(out, "<z:formDefinition{}{binding}/>", attribute("formId", "form-id"));
        }
        if of("external-form").is_some() {
            let reference = attribute("externalReference", "external-form");
            let _ = write!(out, "<z:formDefinition{reference}/>");
        }
        if has(attributes, "native") {
            out += "<z:userTask/>";
        }
        if of("priority").is_some() {
            let _ = write!(out, "<z:priorityDefinition{}/>", attribute("priority", "priority"));
        }
        let events = ["creating", "assigning", "updating", "completing", "canceling"];
        out += &listeners(attributes, "taskListeners", "taskListener", &events);
    }
    if node.kind == "adhoc" {
        let _ = write!(
            out,
            "<z:adHoc{}{}{}/>",
            attribute("activeElementsCollection", "active"),
            attribute("outputCollection", "collect"),
            attribute("outputElement", "element"),
        );
    }
    let events = ["start", "end", "beforeAll"];
    out += &listeners(attributes, "executionListeners", "executionListener", &events);
    out += &headers_and_mappings(attributes);
    if out.is_empty() { out } else { format!("<extensionElements>{out}</extensionElements>") }
}

/// `property(name=value)`.
fn properties(attributes: &[Word]) -> String {
    let given = attributes.iter().filter(|word| word.name == "property");
    let pairs = given.filter_map(|word| word.value.as_deref()?[1..].split_once('='));
    let all: String = pairs
        .map(|(name, value)| format!(r#"<z:property name="{name}" value="{value}"/>"#))
        .collect();
    if all.is_empty() { all } else { format!("<z:properties>{all}</z:properties>") }
}

fn headers_and_mappings(attributes: &[Word]) -> String {
    let pairs = |name: &str| -> Vec<(String, String)> {
        let of_name = attributes.iter().filter(|word| word.name == name);
        of_name.filter_map(|word| word.value.as_deref()).map(|text| pair(&text[1..])).collect()
    };
    let mut out = properties(attributes);
    let headers: String = pairs("header")
        .iter()
        .map(|(key, value)| {
            format!(r#"<z:header key="{}" value="{}"/>"#, xml(key), xml(&value[1..]))
        })
        .collect();
    if !headers.is_empty() {
        let _ = write!(out, "<z:taskHeaders>{headers}</z:taskHeaders>");
    }
    let mapping = |tag: &str, name: &str| -> String {
        pairs(name)
            .iter()
            .map(|(target, source)| {
                format!(r#"<z:{tag} source="{}" target="{target}"/>"#, xml(source))
            })
            .collect()
    };
    let mappings = mapping("input", "in") + &mapping("output", "out");
    if !mappings.is_empty() {
        let _ = write!(out, "<z:ioMapping>{mappings}</z:ioMapping>");
    }
    out
}

/// `target=expression`, or `target:text` for a static source.
fn pair(text: &str) -> (String, String) {
    let at = text.find(['=', ':']).expect("a mapping or header is `name=value`");
    let value = &text[at + 1..];
    let value = if text[at..].starts_with('=') { format!("={value}") } else { value.to_owned() };
    (text[..at].trim().to_owned(), value)
}

fn message(attributes: &[Word], globals: &mut Globals) -> Option<String> {
    let name = value(attributes, "message")?;
    let key = value(attributes, "key").map(|key| {
        format!(
            r#"<extensionElements><z:subscription correlationKey="{}"/></extensionElements>"#,
            xml(&key)
        )
    });
    let name = xml(&name);
    Some(globals.add(&format!(
        "<message id=\"ID\" name=\"{name}\">{}</message>\n",
        key.unwrap_or_default()
    )))
}

fn event_definition(node: &Node, globals: &mut Globals) -> String {
    let attributes = &node.attributes;
    if !matches!(node.kind.as_str(), "start" | "end" | "catch" | "throw" | "boundary") {
        return String::new();
    }
    let timers = [("timer", "timeDuration"), ("date", "timeDate"), ("cycle", "timeCycle")];
    for (name, tag) in timers {
        if let Some(text) = value(attributes, name) {
            return format!(
                "<timerEventDefinition><{tag}>{}</{tag}></timerEventDefinition>",
                xml(&text)
            );
        }
    }
    if let Some(id) = message(attributes, globals) {
        return format!(r#"<messageEventDefinition messageRef="{id}"/>"#);
    }
    if has(attributes, "message") {
        return "<messageEventDefinition/>".to_owned();
    }
    if let Some(name) = value(attributes, "signal") {
        let id = globals.add(&format!("<signal id=\"ID\" name=\"{}\"/>\n", xml(&name)));
        return format!(r#"<signalEventDefinition signalRef="{id}"/>"#);
    }
    if let Some(code) = value(attributes, "error") {
        let id = globals.add(&format!("<error id=\"ID\" errorCode=\"{}\"/>\n", xml(&code)));
        return format!(r#"<errorEventDefinition errorRef="{id}"/>"#);
    }
    if has(attributes, "error") {
        return "<errorEventDefinition/>".to_owned();
    }
    if let Some(code) = value(attributes, "escalation") {
        let id =
            globals.add(&format!("<escalation id=\"ID\" escalationCode=\"{}\"/>\n", xml(&code)));
        return format!(r#"<escalationEventDefinition escalationRef="{id}"/>"#);
    }
    if has(attributes, "escalation") {
        return "<escalationEventDefinition/>".to_owned();
    }
    if let Some(name) = value(attributes, "link") {
        return format!(r#"<linkEventDefinition name="{}"/>"#, xml(&name));
    }
    if has(attributes, "compensate") {
        let activity = value(attributes, "compensate");
        let activity = activity.map(|activity| format!(r#" activityRef="{activity}""#));
        return format!("<compensateEventDefinition{}/>", activity.unwrap_or_default());
    }
    if let Some(condition) = value(attributes, "condition") {
        let filter: String = [("of", "variableNames"), ("changes", "variableEvents")]
            .iter()
            .filter_map(|(name, xml_name)| {
                Some(format!(r#" {xml_name}="{}""#, xml(&value(attributes, name)?)))
            })
            .collect();
        let filter = (!filter.is_empty()).then(|| {
            format!("<extensionElements><z:conditionalFilter{filter}/></extensionElements>")
        });
        return format!(
            "<conditionalEventDefinition>{}<condition>{}</condition></conditionalEventDefinition>",
            filter.unwrap_or_default(),
            xml(&condition)
        );
    }
    if has(attributes, "terminate") {
        return "<terminateEventDefinition/>".to_owned();
    }
    String::new()
}
