//! Spring Boot configuration, as Zeebe and Camunda 8 deployments have it: nested or dotted names in YAML,
//! `.properties` files and `SPRING_APPLICATION_JSON`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::{Map, Value};

use crate::file::SettingsFile;
use crate::properties::Properties;
use crate::report::{Problem, Source};

/// The top-level keys of such a file.
const SECTIONS: [&str; 6] = ["zeebe", "camunda", "spring", "server", "management", "logging"];

/// Variables that name such files or their folders.
const LOCATIONS: [&str; 3] =
    ["SPRING_CONFIG_LOCATION", "SPRING_CONFIG_ADDITIONAL_LOCATION", "SPRING_CONFIG_IMPORT"];

/// The files that are read from such a folder.
const FILES: [&str; 3] = ["application.yaml", "application.yml", "application.properties"];

/// Removes the Spring Boot sections from a file, leaving Skep's own keys.
pub(crate) fn take_from(file: &mut SettingsFile) -> Properties {
    let is_section = |name: &str| SECTIONS.contains(&name.split('.').next().unwrap_or_default());
    let names: Vec<String> = file.values.keys().filter(|name| is_section(name)).cloned().collect();
    let mut properties = Properties::default();
    for name in names {
        if let Some(value) = file.values.remove(&name) {
            flatten(&name, &format!("/{name}"), &value, Some(file), &mut properties);
        }
    }
    properties
}

/// Removes one of Skep's own sections from a file. Its properties get the prefix `skep.`, as in the environment.
pub(crate) fn take_section(file: &mut SettingsFile, section: &str) -> Properties {
    let mut properties = Properties::default();
    if let Some(value) = file.values.remove(section) {
        let name = format!("skep.{section}");
        flatten(&name, &format!("/{section}"), &value, Some(file), &mut properties);
    }
    properties
}

/// Adds every leaf under its dotted name. Without a file, the value is from `SPRING_APPLICATION_JSON`.
fn flatten(
    name: &str,
    pointer: &str,
    value: &Value,
    file: Option<&SettingsFile>,
    properties: &mut Properties,
) {
    let source = || file.map_or(Source::SpringJson, |file| file.source(pointer));
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match value {
        Value::Object(fields) => {
            for (field, value) in fields {
                let (name, pointer) = (format!("{name}.{field}"), format!("{pointer}/{field}"));
                flatten(&name, &pointer, value, file, properties);
            }
        }
        Value::Array(items) if items.iter().all(|item| !item.is_object() && !item.is_array()) => {
            let items: Vec<String> = items.iter().map(text).collect();
            properties.add(name, &items.join(","), source());
        }
        Value::Array(items) => {
            for (index, value) in items.iter().enumerate() {
                let (name, pointer) = (format!("{name}[{index}]"), format!("{pointer}/{index}"));
                flatten(&name, &pointer, value, file, properties);
            }
        }
        Value::Null => {}
        value => properties.add(name, &text(value), source()),
    }
}

/// Replaces values of the form `${NAME}` or `${NAME:default}` by the environment variable.
pub(crate) fn expand_placeholders(
    properties: &mut Properties,
    environment: &BTreeMap<String, String>,
) {
    for value in properties.0.values_mut().map(|property| &mut property.value) {
        if let Some(inner) = value.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) {
            let (name, default) = inner.split_once(':').unwrap_or((inner, ""));
            *value = environment.get(name).map_or(default, String::as_str).to_owned();
        }
    }
}

/// The properties in `SPRING_APPLICATION_JSON`.
pub(crate) fn of_json(environment: &Properties, warnings: &mut Vec<Problem>) -> Properties {
    let mut properties = Properties::default();
    let Some(json) = environment.get("SPRING_APPLICATION_JSON") else { return properties };
    // The parser's message may quote the value.
    let document = serde_json::from_str::<Map<String, Value>>(&json.value).unwrap_or_else(|_| {
        warnings.push(Problem::at(&json.origin, "not a JSON object, ignored"));
        Map::new()
    });
    for (name, value) in document {
        flatten(&name, "", &value, None, &mut properties);
    }
    properties
}

/// The existing files that the `SPRING_CONFIG_*` variables name.
pub(crate) fn files(environment: &Properties) -> Vec<PathBuf> {
    let locations = LOCATIONS.iter().filter_map(|name| environment.get(name));
    locations
        .flat_map(|property| property.value.split([',', ';']))
        .map(|location| location.trim().trim_start_matches("optional:").trim_start_matches("file:"))
        .flat_map(|location| {
            let inside = FILES.map(|name| PathBuf::from(location).join(name));
            std::iter::once(PathBuf::from(location)).chain(inside)
        })
        .filter(|path| path.is_file())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_and_dotted_names_are_the_same() {
        let nested = "zeebe:\n  broker:\n    cluster:\n      partitionsCount: 3\nmemory: 1GB\n";
        let dotted = "zeebe.broker.cluster.partitionsCount: \"3\"\n";
        for (text, line, left) in [(nested, 4, 1), (dotted, 1, 0)] {
            let mut file = SettingsFile::parse("a.yaml".as_ref(), text).unwrap();
            let settings = take_from(&mut file);
            let setting = settings.get("ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT").unwrap();
            assert_eq!(setting.value, "3");
            let place = format!("a.yaml:{line}: zeebe.broker.cluster.partitionsCount");
            assert_eq!(setting.origin.to_string(), place);
            assert_eq!(file.values.len(), left, "our own options stay");
        }
    }

    #[test]
    fn values_may_name_variables() {
        let mut settings = Properties::default();
        for (name, value) in [("a", "${SET:1}"), ("b", "${NOT_SET:1}"), ("c", "2")] {
            settings.add(name, value, Source::Environment);
        }
        expand_placeholders(&mut settings, &BTreeMap::from([("SET".to_owned(), "3".to_owned())]));
        let value = |name| settings.get(name).unwrap().value.as_str();
        assert_eq!([value("a"), value("b"), value("c")], ["3", "1", "2"]);
    }
}
