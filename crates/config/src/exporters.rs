//! Exporters in the settings: our own (`exporters:` in the file, `SKEP_EXPORTERS_AUDIT_TYPE`) and those of the field
//! (`zeebe.broker.exporters`, `camunda.data.exporters`), whose arguments stand under `args`.

use std::collections::BTreeMap;

use skep_exporter::{Argument, Arguments, Kind, plain};

use super::names::{Setting, Settings};
use skep_terminal::failure::Failure;

/// The section of our own file.
pub(super) const SECTION: &str = "exporters";

/// How the names of their settings begin, without spelling, and end where they say what an exporter is.
const PLACES: [(&str, &str); 3] = [
    ("SKEPEXPORTERS", "TYPE"),
    ("ZEEBEBROKEREXPORTERS", "CLASSNAME"),
    ("CAMUNDADATAEXPORTERS", "CLASSNAME"),
];

/// Classes of the field that fill indices which no program here reads.
const NOT_NEEDED: [&str; 2] =
    ["io.camunda.exporter.CamundaExporter", "io.camunda.exporter.rdbms.RdbmsExporter"];

/// One exporter as the settings have it.
#[derive(Debug, Clone, PartialEq)]
pub struct ExporterSettings {
    /// What it is called.
    pub name: String,
    pub kind: Kind,
    pub arguments: Arguments,
    /// It is written for Skep: a setting without a meaning is a mistake. Others may be for other releases.
    pub is_own: bool,
}

/// Whether a name, without spelling, is that of an exporter's setting.
pub(super) fn has(name: &str) -> bool {
    PLACES.iter().any(|(beginning, _)| name.starts_with(beginning))
}

/// Takes all exporters out of the settings. What is said about those that Skep does not have is a remark.
pub(super) fn take_from(
    settings: &mut Settings,
    remarks: &mut Vec<String>,
) -> Result<Vec<ExporterSettings>, Failure> {
    let mut exporters = Vec::new();
    for (beginning, what) in PLACES {
        let mut said = settings.take_beginning(beginning);
        for id in ids(&said, what) {
            let Some(class) = said.remove(&format!("{id}{what}")) else { continue };
            let of_it = take_of(&mut said, &id);
            let name = name(&class.name, what).unwrap_or_else(|| id.to_ascii_lowercase());
            let is_own = what == "TYPE";
            if let Some(kind) = Kind::of(&class.value) {
                let arguments = arguments(of_it);
                exporters.push(ExporterSettings { name, kind, arguments, is_own });
                continue;
            }
            let known = Kind::names().collect::<Vec<_>>().join(", ");
            if is_own {
                let (place, value) = (class.place(), &class.value);
                return Err(Failure::Usage(format!(
                    "{place}: there is no exporter '{value}'; there are {known}"
                )));
            }
            remarks.push(if NOT_NEEDED.contains(&class.value.as_str()) {
                format!(
                    "exporter {name} does nothing: {} is for programs that Skep replaces",
                    class.value
                )
            } else {
                format!("exporter {name} does nothing: Skep has no {}; it has {known}", class.value)
            });
        }
        settings.put_back(beginning, said);
    }
    exporters.sort_by(|a, b| a.name.cmp(&b.name));
    let twice =
        exporters.windows(2).find(|two| matches!(two, [a, b] if plain(&a.name) == plain(&b.name)));
    if let Some([exporter, ..]) = twice {
        let name = &exporter.name;
        return Err(Failure::Usage(format!(
            "there are two exporters called {name}; rename one of them"
        )));
    }
    Ok(exporters)
}

/// Settings of exporters by what follows the beginning of their names.
type Said = BTreeMap<String, Setting>;

/// Whose settings there are, longest first: one name may begin with another.
fn ids(said: &Said, what: &str) -> Vec<String> {
    let ids = said.keys().filter_map(|name| name.strip_suffix(what));
    let mut ids: Vec<String> = ids.filter(|id| !id.is_empty()).map(str::to_owned).collect();
    ids.sort_by_key(|id| std::cmp::Reverse(id.len()));
    ids
}

fn take_of(said: &mut Said, id: &str) -> Said {
    let of_it = said.extract_if(.., |name, _| name.starts_with(id));
    let rest = |name: String| name.strip_prefix(id).map_or_else(String::new, str::to_owned);
    of_it.map(|(name, setting)| (rest(name), setting)).collect()
}

fn arguments(said: Said) -> Arguments {
    let mut arguments = Arguments::default();
    for (name, setting) in said {
        // Where the class is found is a matter of the field's programs.
        if name == "JARPATH" {
            continue;
        }
        let place = setting.place();
        let name = name.strip_prefix("ARGS").unwrap_or(&name);
        arguments.add(name, Argument { place, value: setting.value });
    }
    arguments
}

/// The name between `exporters` and what the exporter is, as somebody spelled it.
fn name(setting: &str, what: &str) -> Option<String> {
    let lower = setting.to_ascii_lowercase();
    let (_, rest) = lower.split_once("exporters")?;
    let rest = rest.trim_start_matches(['.', '_', '[']);
    let ends = rest.match_indices(['.', '_']).map(|(at, _)| at);
    let end = ends.into_iter().find(|at| rest.get(*at..).is_some_and(|end| plain(end) == what))?;
    rest.get(..end).map(|name| name.trim_end_matches(']').to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn take(pairs: &[(&str, &str)]) -> (Vec<ExporterSettings>, Vec<String>, Settings) {
        let mut settings = Settings::default();
        pairs.iter().for_each(|(name, value)| settings.add(name, value, None));
        let mut remarks = Vec::new();
        let exporters = take_from(&mut settings, &mut remarks).expect("settings that make sense");
        (exporters, remarks, settings)
    }

    #[test]
    fn exporters_are_found_under_each_spelling() {
        let (mut exporters, remarks, left) = take(&[
            ("SKEP_EXPORTERS_AUDIT_TYPE", "file"),
            ("SKEP_EXPORTERS_AUDIT_PATH", "/a"),
            ("skep.exporters.audit-2.type", "file"),
            ("skep.exporters.audit-2.path", "/b"),
            ("SKEP_PARTITIONS", "1"),
        ]);
        let names: Vec<_> = exporters.iter().map(|exporter| exporter.name.as_str()).collect();
        assert_eq!(names, ["audit", "audit-2"]);
        let paths = exporters.iter_mut().map(|it| it.arguments.text("path").expect("a path"));
        assert_eq!(paths.collect::<Vec<_>>(), ["/a", "/b"]);
        assert_eq!((remarks.len(), left.iter().count()), (0, 1));
    }

    #[test]
    fn what_skep_does_not_have_is_told_and_what_has_no_class_stays() {
        let (exporters, remarks, left) = take(&[
            ("ZEEBE_BROKER_EXPORTERS_HAZELCAST_CLASSNAME", "io.zeebe.hazelcast.HazelcastExporter"),
            ("ZEEBE_BROKER_EXPORTERS_HAZELCAST_ARGS_PORT", "5701"),
            ("camunda.data.exporters.c.class-name", "io.camunda.exporter.CamundaExporter"),
            ("ZEEBE_BROKER_EXPORTERS_OTHER_ARGS_PORT", "5701"),
        ]);
        assert!(exporters.is_empty());
        assert!(remarks[0].contains("hazelcast does nothing: Skep has no io.zeebe"), "{remarks:?}");
        assert!(remarks[1].contains("exporter c does nothing"), "{remarks:?}");
        assert_eq!(left.iter().count(), 1);
    }

    #[test]
    fn a_mistake_in_our_own_settings_is_an_error() {
        for pairs in [
            &[("SKEP_EXPORTERS_A_TYPE", "fiel")][..],
            &[("SKEP_EXPORTERS_A_TYPE", "file"), ("ZEEBE_BROKER_EXPORTERS_A_CLASSNAME", "file")],
        ] {
            let mut settings = Settings::default();
            pairs.iter().for_each(|(name, value)| settings.add(name, value, None));
            assert!(take_from(&mut settings, &mut Vec::new()).is_err(), "{pairs:?}");
        }
    }
}
