//! Configuration files of the field's servers, which are applications of Spring: nested or dotted names in YAML, or
//! lines of a `.properties` file. What has a counterpart here is understood.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::{Map, Value};

use super::file::SettingsFile;
use super::names::Settings;

/// Names that such a file begins with at the top.
const SECTIONS: [&str; 6] = ["zeebe", "camunda", "spring", "server", "management", "logging"];

/// Variables that name such files.
const LOCATIONS: [&str; 3] =
    ["SPRING_CONFIG_LOCATION", "SPRING_CONFIG_ADDITIONAL_LOCATION", "SPRING_CONFIG_IMPORT"];

/// Files that a folder of such a variable may hold.
const FILES: [&str; 3] = ["application.yaml", "application.yml", "application.properties"];

/// Takes the sections of Spring out of a file, and leaves our own options.
pub(super) fn take_from(file: &mut SettingsFile) -> Settings {
    let is_section = |name: &str| SECTIONS.contains(&name.split('.').next().unwrap_or_default());
    let names: Vec<String> = file.values.keys().filter(|name| is_section(name)).cloned().collect();
    let mut settings = Settings::default();
    for name in names {
        if let Some(value) = file.values.remove(&name) {
            flatten(&name, &format!("/{name}"), &value, Some(file), &mut settings);
        }
    }
    settings
}

/// Takes one section of our own out of a file; its settings are called as those of the environment are.
pub(super) fn take_section(file: &mut SettingsFile, section: &str) -> Settings {
    let mut settings = Settings::default();
    if let Some(value) = file.values.remove(section) {
        let name = format!("skep.{section}");
        flatten(&name, &format!("/{section}"), &value, Some(file), &mut settings);
    }
    settings
}

/// Every value below a name, under its whole name; `path` is where the file has it.
fn flatten(
    name: &str,
    path: &str,
    value: &Value,
    file: Option<&SettingsFile>,
    settings: &mut Settings,
) {
    let place = || file.map(|file| file.place(path));
    match value {
        Value::Object(fields) => {
            for (field, value) in fields {
                let (name, path) = (format!("{name}.{field}"), format!("{path}/{field}"));
                flatten(&name, &path, value, file, settings);
            }
        }
        Value::Array(items) if items.iter().all(|item| !item.is_object() && !item.is_array()) => {
            let items: Vec<String> = items.iter().map(text).collect();
            settings.add(name, &items.join(","), place());
        }
        Value::Array(items) => {
            for (index, value) in items.iter().enumerate() {
                let (name, path) = (format!("{name}[{index}]"), format!("{path}/{index}"));
                flatten(&name, &path, value, file, settings);
            }
        }
        Value::Null => {}
        value => settings.add(name, &text(value), place()),
    }
}

/// Puts variables in where values name them: `${NAME}` and `${NAME:what to take without it}`.
pub(super) fn fill_in(settings: &mut Settings, environment: &BTreeMap<String, String>) {
    settings.each_value(|value| {
        let Some(inner) = value.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) else {
            return;
        };
        let (name, otherwise) = inner.split_once(':').unwrap_or((inner, ""));
        *value = environment.get(name).map_or(otherwise, String::as_str).to_owned();
    });
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// What the environment says in one variable as JSON.
pub(super) fn of_json(environment: &Settings) -> Settings {
    let mut settings = Settings::default();
    let given = environment.get("SPRING_APPLICATION_JSON");
    let document = given.and_then(|it| serde_json::from_str::<Map<String, Value>>(&it.value).ok());
    for (name, value) in document.into_iter().flatten() {
        flatten(&name, "", &value, None, &mut settings);
    }
    settings
}

/// The files that the environment names for Spring, as far as they are there.
pub(super) fn files(environment: &Settings) -> Vec<PathBuf> {
    let named = LOCATIONS.iter().filter_map(|name| environment.get(name));
    named
        .flat_map(|setting| setting.value.split([',', ';']))
        .map(|place| place.trim().trim_start_matches("optional:").trim_start_matches("file:"))
        .flat_map(|place| {
            let place = PathBuf::from(place);
            let inside = FILES.iter().map(|name| place.join(name)).collect::<Vec<_>>();
            std::iter::once(place).chain(inside)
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
            let place = format!("zeebe.broker.cluster.partitionsCount in a.yaml:{line}");
            assert_eq!(setting.place(), place);
            assert_eq!(file.values.len(), left, "our own options stay");
        }
    }

    #[test]
    fn values_may_name_variables() {
        let mut settings = Settings::default();
        for (name, value) in [("a", "${SET:1}"), ("b", "${NOT_SET:1}"), ("c", "2")] {
            settings.add(name, value, None);
        }
        fill_in(&mut settings, &BTreeMap::from([("SET".to_owned(), "3".to_owned())]));
        let value = |name| settings.get(name).unwrap().value.as_str();
        assert_eq!([value("a"), value("b"), value("c")], ["3", "1", "2"]);
    }
}
