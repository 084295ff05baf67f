use std::collections::BTreeMap;
use std::path::Path;

use skep_bpmn::connectors::{Inbound, Usage};

use super::*;

const FILE: &str = "../../../console/src/editor/connector-templates.json";
const REGENERATE: &str = "UPDATE_REFERENCE=1 cargo test -p skep-connectors templates";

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
