//! Generates the element templates of the console's editor, in the format of bpmn.io.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Value, json};
use skep_bpmn::connectors::{self as types, Inbound, Usage};

use super::{Declaration, Group, Kind, Setting, agent, email, mcp, message, rest, webhook};
use super::{expression, flag, group, setting, text};

const FILE: &str = "../../../console/src/editor/connector-templates.json";
const REGENERATE: &str = "UPDATE_REFERENCE=1 cargo test -p skep-connectors templates";

const RESULT: Group = group(
    "Result",
    "",
    &[
        text("resultVariable", "Result variable"),
        expression("resultExpression", "Result expression"),
    ],
);

#[rustfmt::skip]
const ERRORS: Group = group("Errors", "", &[
    expression("errorExpression", "Error expression"),
    text("retryBackoff", "Retry backoff, such as PT5S"),
]);

#[rustfmt::skip]
const ACTIVATION: Group = group("Activation", "", &[
    expression("activationCondition", "Condition"),
    flag("consumeUnmatchedEvents", "Accept events that do not match"),
]);

#[rustfmt::skip]
const DEDUPLICATION: Group = group("Correlation", "", &[
    expression("messageIdExpression", "Message ID"),
    text("messageTtl", "Time to live, such as PT1H"),
]);

const KEY: Setting = expression("correlationKeyExpression", "Correlation key of the event");

#[derive(Clone, Copy, PartialEq)]
enum Binding {
    Input,
    Header,
    Property,
}

/// The properties and groups of one template.
#[derive(Default)]
struct Template {
    properties: Vec<Value>,
    groups: Vec<&'static str>,
}

impl Template {
    fn hidden(&mut self, value: &str, binding: Value) -> &mut Self {
        self.properties.push(json!({"type": "Hidden", "value": value, "binding": binding}));
        self
    }

    fn shown(&mut self, group: &'static str, mut property: Value) -> &mut Self {
        if !self.groups.contains(&group) {
            self.groups.push(group);
        }
        property["group"] = group.into();
        self.properties.push(property);
        self
    }

    fn declared(&mut self, groups: &[Group], binding: Binding) -> &mut Self {
        for group in groups {
            for setting in group.settings {
                self.shown(group.label, property(group, setting, binding));
            }
        }
        self
    }

    fn outbound(job_type: &str, settings: &[Declaration]) -> Self {
        let mut template = Self::default();
        template.hidden(job_type, json!({"type": "zeebe:taskDefinition", "property": "type"}));
        template.declared(&settings.concat(), Binding::Input);
        template
    }

    fn outcome(&mut self, groups: &[Group]) -> &mut Self {
        let binding = json!({"type": "zeebe:taskDefinition", "property": "retries"});
        let retries = json!({"label": "Retries", "type": "String", "feel": "optional", "value": "3", "binding": binding});
        self.declared(groups, Binding::Header).shown(ERRORS.label, retries)
    }

    fn finish(&self, id: &str, name: &str, applies_to: &[&str], element: Value) -> Value {
        let groups = Vec::from_iter(
            self.groups.iter().map(|it| json!({"id": it, "label": it, "openByDefault": true})),
        );
        json!({
            "$schema": "https://unpkg.com/@camunda/zeebe-element-templates-json-schema/resources/schema.json",
            "id": format!("skep.connectors.{id}"), "name": name, "version": 1, "appliesTo": applies_to,
            "elementType": element, "groups": groups, "properties": self.properties,
        })
    }
}

fn property(group: &Group, setting: &Setting, binding: Binding) -> Value {
    let path = format!("{}{}", group.prefix, setting.name);
    let mut property = json!({"id": path, "label": setting.label, "type": "String"});
    let mut default = setting.default;
    // A header is text, unless its connector evaluates it.
    let is_feel = binding != Binding::Header && setting.name != "resultVariable";
    match setting.kind {
        Kind::Text | Kind::Prose if is_feel => property["feel"] = "optional".into(),
        Kind::Text | Kind::Prose => {}
        Kind::Expression => property["feel"] = "required".into(),
        Kind::Choice(all) => {
            let name = |it: &'static str| if it.is_empty() { "default" } else { it };
            property["choices"] =
                all.iter().map(|it| json!({"name": name(it), "value": it})).collect();
            property["type"] = "Dropdown".into();
            default = all[0];
        }
    }
    if matches!(setting.kind, Kind::Prose) {
        property["type"] = "Text".into();
    }
    if !default.is_empty() {
        property["value"] = default.into();
    }
    if setting.is_required {
        property["constraints"] = json!({"notEmpty": true});
    } else {
        property["optional"] = true.into();
    }
    property["binding"] = match binding {
        Binding::Input => json!({"type": "zeebe:input", "name": path}),
        Binding::Header => json!({"type": "zeebe:taskHeader", "key": path}),
        Binding::Property => json!({"type": "zeebe:property", "name": path}),
    };
    let own = setting.condition.map(|(name, values)| (format!("{}{name}", group.prefix), values));
    let all =
        group.condition.map(|(path, values)| (path.to_owned(), values)).into_iter().chain(own);
    let all = Vec::from_iter(all.map(|(path, values)| json!({"property": path, "oneOf": values})));
    if !all.is_empty() {
        property["condition"] = json!({"allMatch": all});
    }
    property
}

fn task(id: &str, name: &str, job_type: &str, settings: &[Declaration]) -> Value {
    let mut template = Template::outbound(job_type, settings);
    if job_type == types::AGENT_TASK_2 {
        template.hidden(
            "aiAgentTask",
            json!({"type": "zeebe:agentDefinition", "property": "agentType"}),
        );
    }
    let element = json!({"value": "bpmn:ServiceTask"});
    template.outcome(&[RESULT, ERRORS]).finish(id, name, &["bpmn:Task"], element)
}

fn agent_sub_process() -> Value {
    let ad_hoc = |property| json!({"type": "zeebe:adHoc", "property": property});
    let result = "={id: toolCall._meta.id, name: toolCall._meta.name, content: toolCallResult}";
    let output = json!({
        "label": "Result variable", "type": "String", "value": "agent", "constraints": {"notEmpty": true},
        "binding": {"type": "zeebe:output", "source": "=agent"},
    });
    Template::outbound(types::AGENT_SUB_PROCESS_2, &[agent::SETTINGS])
        .hidden(
            "aiAgentSubProcess",
            json!({"type": "zeebe:agentDefinition", "property": "agentType"}),
        )
        .hidden("toolCallResults", ad_hoc("outputCollection"))
        .hidden(result, ad_hoc("outputElement"))
        .shown(RESULT.label, output)
        .outcome(&[ERRORS])
        .finish(
            "agent-sub-process",
            "AI agent",
            &["bpmn:SubProcess"],
            json!({"value": "bpmn:AdHocSubProcess"}),
        )
}

/// One template for each element that can listen.
fn listeners(id: &str, name: &str, connector_type: &str, settings: Declaration) -> Vec<Value> {
    const OPTIONAL_KEY: Group = group("Correlation", "", &[KEY]);
    const REQUIRED_KEY: Group = group("Correlation", "", &[KEY.required()]);
    let elements = [
        ("start", "start event", "bpmn:StartEvent"),
        ("message-start", "message start event", "bpmn:StartEvent"),
        ("intermediate", "intermediate event", "bpmn:IntermediateCatchEvent"),
        ("boundary", "boundary event", "bpmn:BoundaryEvent"),
        ("receive", "receive task", "bpmn:ReceiveTask"),
    ];
    let generate = |(variant, title, kind): (&str, &str, &str)| {
        let mut template = Template::default();
        template.hidden(connector_type, json!({"type": "zeebe:property", "name": "inbound.type"}));
        template.declared(settings, Binding::Property).declared(&[ACTIVATION], Binding::Property);
        let mut element = json!({"value": kind});
        if variant != "start" {
            let binding = json!({"type": "bpmn:Message#property", "name": "name"});
            template.properties.push(
                json!({"type": "Hidden", "generatedValue": {"type": "uuid"}, "binding": binding}),
            );
            let is_start = kind == "bpmn:StartEvent";
            if !is_start {
                let mut key = property(
                    &REQUIRED_KEY,
                    &setting("key", "Correlation key of the instance", Kind::Expression).required(),
                    Binding::Property,
                );
                key["binding"] = json!({"type": "bpmn:Message#zeebe:subscription#property", "name": "correlationKey"});
                template.shown(REQUIRED_KEY.label, key);
            }
            template.declared(
                &[if is_start { OPTIONAL_KEY } else { REQUIRED_KEY }, DEDUPLICATION],
                Binding::Property,
            );
            if variant != "receive" {
                element["eventDefinition"] = "bpmn:MessageEventDefinition".into();
            }
        }
        let applies_to = match variant {
            "receive" => &["bpmn:Task"][..],
            "intermediate" => &[kind, "bpmn:IntermediateThrowEvent"],
            _ => &[kind],
        };
        let (id, name) = (format!("{id}-{variant}"), format!("{name}: {title}"));
        template.declared(&[RESULT], Binding::Property).finish(&id, &name, applies_to, element)
    };
    elements.map(generate).into()
}

fn all() -> Vec<Value> {
    let mut all = vec![
        task("rest", "REST call", types::REST, &[rest::SETTINGS]),
        task("email", "E-mail", types::EMAIL, &[email::SETTINGS]),
        task("message", "Send message", types::SEND_MESSAGE, &[message::SETTINGS]),
        task("mcp", "MCP client", types::MCP_CLIENT, &[mcp::SETTINGS]),
        task(
            "agent-task",
            "AI agent task",
            types::AGENT_TASK_2,
            &[agent::SETTINGS, agent::OF_TASK],
        ),
        agent_sub_process(),
    ];
    all.extend(listeners("webhook", "Webhook", types::WEBHOOK, webhook::SETTINGS));
    all.extend(listeners("mailbox", "E-mail", types::EMAIL_INBOUND, email::LISTENER));
    all
}

#[test]
fn the_templates_are_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(FILE);
    let lines = Vec::from_iter(all().iter().map(Value::to_string));
    let text = format!("[\n{}\n]\n", lines.join(",\n"));
    if std::env::var_os("UPDATE_REFERENCE").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    let current = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(current == text, "{FILE} is stale; regenerate it with: {REGENERATE}");
}

/// What a template writes if `chosen` has this value, the settings that it depends on allow it, and the required ones are
/// filled in.
fn filled(template: &Value, chosen: &Value, value: &str) -> Usage {
    let conditions =
        |it: &Value| it["condition"]["allMatch"].as_array().cloned().unwrap_or_default();
    let wanted = conditions(chosen);
    let text = |it: &Value| it.as_str().unwrap_or_default().to_owned();
    let mut values: BTreeMap<String, String> = BTreeMap::new();
    let (mut inputs, mut headers, mut properties) =
        (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for it in template["properties"].as_array().unwrap() {
        let holds = |rule: &Value| {
            rule["oneOf"].as_array().unwrap().contains(&json!(values.get(&text(&rule["property"]))))
        };
        if !conditions(it).iter().all(holds) {
            continue;
        }
        let own = match wanted.iter().find(|rule| rule["property"] == it["id"]) {
            _ if it == chosen => value.to_owned(),
            Some(rule) => text(&rule["oneOf"][0]),
            None if it["value"].is_null() && it["constraints"].is_object() => sample(it).to_owned(),
            None => text(&it["value"]),
        };
        values.insert(text(&it["id"]), own.clone());
        let binding = &it["binding"];
        match binding["type"].as_str() {
            _ if own.is_empty() => None,
            Some("zeebe:input") => inputs.insert(text(&binding["name"]), own),
            Some("zeebe:taskHeader") => headers.insert(text(&binding["key"]), own),
            Some("zeebe:property") => properties.insert(text(&binding["name"]), own),
            _ => None,
        };
    }
    let model = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
        <process id="p" isExecutable="true"><task id="t"><extensionElements><z:taskDefinition type="io.camunda:any:1"/>
        </extensionElements></task></process></definitions>"#;
    let inbound = Inbound { starts_instance: true, message_name: Some("m".to_owned()), properties };
    Usage {
        connector_type: text(&template["properties"][0]["value"]),
        inbound: Some(inbound).filter(|it| !it.properties.is_empty()),
        headers,
        inputs,
        ..types::usages(model).remove(0)
    }
}

fn sample(property: &Value) -> &'static str {
    let id = property["id"].as_str().unwrap_or_default();
    match () {
        () if id.ends_with("Port") => "25",
        () if id.ends_with("hmacScopes") => "BODY",
        () if id.ends_with("Url") => "https://example.com/keys",
        () if property["feel"] == "required" => "={a: 1}",
        () => "PT1M",
    }
}

#[test]
fn every_connector_accepts_every_setting_of_its_templates() {
    // Each needs another setting to have a value that is no default.
    let dependent =
        ["=allPollingConfig", "authentication.type=noAuth", "inbound.auth.jwt.requiredPermissions"];
    let mut checked = std::collections::BTreeSet::new();
    for template in all() {
        for property in
            template["properties"].as_array().unwrap().iter().filter(|it| it["id"].is_string())
        {
            let choices = property["choices"].as_array().into_iter().flatten();
            let mut values = Vec::from_iter(choices.filter_map(|it| it["value"].as_str()));
            values.extend(values.is_empty().then(|| sample(property)));
            for value in values {
                let usage = filled(&template, property, value);
                let setting = format!("{}={value}", property["id"].as_str().unwrap());
                if usage.inbound.is_none() || !dependent.iter().any(|it| setting.contains(it)) {
                    assert_eq!(crate::check(&usage), Ok(()), "{}: {setting}", template["id"]);
                }
                checked.insert(usage.connector_type);
            }
        }
    }
    let superseded = [types::AGENT_TASK_1, types::AGENT_SUB_PROCESS_1];
    assert!(types::BUILT_IN.iter().all(|it| checked.contains(*it) || superseded.contains(it)));
}
