//! Generates the element templates of the console's editor, in the format of bpmn.io.

use serde_json::{Value, json};
use skep_bpmn::connectors as types;

use super::{
    Declaration, Group, Kind, Setting, agent, email, expression, flag, group, mcp, message, rest,
    setting, text, webhook,
};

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

#[cfg(test)]
mod tests;
