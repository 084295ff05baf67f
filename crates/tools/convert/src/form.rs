//! Form files, and the forms that replace `camunda:formData`.

use serde::{Deserialize, Serialize};
use skep_feel::translate::has_juel;
use skep_xml::Node;

use crate::xml::{self, PLATFORM};
use crate::{Catalog, File, register};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Head {
    id: String,
    execution_platform: Option<String>,
}

/// Both platforms use form-js, so only the Modeler's platform changes.
pub(crate) fn convert(file: &File, catalog: &mut Catalog) -> Option<String> {
    let text = skep_text::plain(&file.content).ok()?;
    let head: Head = serde_json::from_str(&text).ok()?;
    register(&mut catalog.forms, file.path.file_name()?.to_string_lossy().into_owned(), head.id);
    head.execution_platform.filter(|it| it != PLATFORM.0)?;
    let text = with_string(&text, "executionPlatform", PLATFORM.0)?;
    Some(with_string(&text, "executionPlatformVersion", PLATFORM.1).unwrap_or(text))
}

/// Replaces the string value of a key. Inside a JSON string, the key's closing quote would be escaped.
fn with_string(json: &str, key: &str, value: &str) -> Option<String> {
    let key = format!("\"{key}\"");
    json.match_indices(&key).find_map(|(at, _)| {
        let old = json[at + key.len()..]
            .trim_start()
            .strip_prefix(':')?
            .trim_start()
            .strip_prefix('"')?;
        Some(format!("{}{value}\"{}", &json[..json.len() - old.len()], old.split_once('"')?.1))
    })
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Form<'a> {
    id: &'a str,
    r#type: &'static str,
    schema_version: u32,
    execution_platform: &'static str,
    execution_platform_version: &'static str,
    components: Vec<Component<'a>>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Component<'a> {
    r#type: &'static str,
    key: &'a str,
    label: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    default_value: Option<serde_json::Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    decimal_digits: Option<u8>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    readonly: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    values: Vec<Choice<'a>>,
    validate: serde_json::Map<String, serde_json::Value>,
}

#[derive(Serialize)]
struct Choice<'a> {
    label: &'a str,
    value: &'a str,
}

/// The form for a `camunda:formData`, and what it lacks of the original.
pub(crate) fn generate(id: &str, data: Node<'_>) -> (String, Vec<String>) {
    let mut gaps = Vec::new();
    if let Some(field) = xml::attribute(data, "businessKey") {
        gaps.push(format!("the field `{field}` does not set the business id"));
    }
    let form = Form {
        id,
        r#type: "default",
        schema_version: 18,
        execution_platform: PLATFORM.0,
        execution_platform_version: PLATFORM.1,
        components: xml::children(data, "formField").map(|it| component(it, &mut gaps)).collect(),
    };
    (serde_json::to_string_pretty(&form).unwrap_or_default() + "\n", gaps)
}

fn component<'a>(field: Node<'a>, gaps: &mut Vec<String>) -> Component<'a> {
    let key = xml::id(field);
    let mut gap = |what: String| gaps.push(format!("the field `{key}` lacks {what}"));
    let mut constant = |name: &str| {
        let text = xml::attribute(field, name)?;
        // A form reads a text that starts with `=` as FEEL.
        if has_juel(text) || text.starts_with('=') {
            gap(format!("its {name} `{text}`"));
            return None;
        }
        Some(text)
    };
    let (label, default) = (constant("label").unwrap_or(key), constant("defaultValue"));
    let mut component = Component { key, label, ..Component::default() };
    (component.r#type, component.default_value) = match field.attribute("type").unwrap_or_default()
    {
        "long" => {
            component.decimal_digits = Some(0);
            ("number", default.and_then(|it| it.trim().parse::<i64>().ok()).map(Into::into))
        }
        "boolean" => ("checkbox", default.map(|it| it.eq_ignore_ascii_case("true").into())),
        "enum" => ("select", default.map(Into::into)),
        other => {
            if !matches!(other, "string" | "") {
                gap(format!("its type `{other}`"));
            }
            ("textfield", default.map(Into::into))
        }
    };
    let choice = |it| Choice {
        label: xml::attribute(it, "name").unwrap_or(xml::id(it)),
        value: xml::id(it),
    };
    component.values = xml::children(field, "value").map(choice).collect();
    for constraint in
        xml::children(field, "validation").flat_map(|it| it.children()).filter(Node::is_element)
    {
        let number = constraint.attribute("config").and_then(|it| it.trim().parse::<i64>().ok());
        match (constraint.attribute("name").unwrap_or_default(), number) {
            // A required checkbox would have to be checked.
            ("required", _) if component.r#type == "checkbox" => {}
            // Camunda 7's bound is exclusive.
            ("max", Some(number)) => {
                _ = component.validate.insert("max".to_owned(), number.saturating_sub(1).into())
            }
            ("required", _) => _ = component.validate.insert("required".to_owned(), true.into()),
            ("readonly", _) => component.readonly = true,
            (name @ ("min" | "minlength" | "maxlength"), Some(number)) => {
                component.validate.insert(name.replace("length", "Length"), number.into());
            }
            (name, _) => gap(format!("its constraint `{name}`")),
        }
    }
    if xml::child(field, "properties").is_some_and(|it| it.first_element_child().is_some()) {
        gap("its properties".to_owned());
    }
    component
}
