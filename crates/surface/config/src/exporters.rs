//! Exporter settings: Skep's own (`exporters:` in the file, `SKEP_EXPORTERS_AUDIT_TYPE`), and those of Zeebe and
//! Camunda (`zeebe.broker.exporters`, `camunda.data.exporters`), whose arguments are under `args`.
//!
//! Only the exporter knows what its arguments mean, so every argument is treated as a secret, and they are validated
//! by building the exporter, which opens no connection and writes no file.

use std::collections::BTreeMap;

use skep_exporter::{Argument, Arguments, Built, Kind};
use skep_gateway::version::RECORD_VERSION;
use tokio::runtime::{Builder, Handle};

use crate::properties::{Properties, Property, canonical};
use crate::redact;
use crate::report::{EffectiveValue, Origin, Problem, Report};

/// The key in Skep's own file.
pub(crate) const SECTION: &str = "exporters";

/// The canonical prefix of exporter properties, and the suffix of the one that selects the kind.
const NAMESPACES: [(&str, &str); 3] = [
    ("SKEPEXPORTERS", "TYPE"),
    ("ZEEBEBROKEREXPORTERS", "CLASSNAME"),
    ("CAMUNDADATAEXPORTERS", "CLASSNAME"),
];

/// Exporters that feed Operate and Tasklist, which Skep's view replaces.
const NOT_NEEDED: [&str; 2] =
    ["io.camunda.exporter.CamundaExporter", "io.camunda.exporter.rdbms.RdbmsExporter"];

/// Words that mark an argument as a credential.
const CREDENTIALS: [&str; 6] = ["PASSWORD", "TOKEN", "SECRET", "KEY", "HEADER", "AUTH"];

/// The settings of one exporter.
#[derive(Debug, Clone, PartialEq)]
pub struct ExporterSettings {
    /// Its name.
    pub name: String,
    kind: Kind,
    origin: Origin,
    /// By canonical name. `Argument` hides its value from `Debug`.
    arguments: BTreeMap<String, (Argument, Origin)>,
    /// Configured for Skep, so an unknown argument is an error. Others may be meant for any Zeebe release.
    is_strict: bool,
}

impl ExporterSettings {
    /// Builds the exporter. Its requests run on `runtime`.
    ///
    /// # Errors
    /// The first invalid argument.
    pub fn build(&self, runtime: &Handle) -> Result<Built, Problem> {
        self.try_build(runtime).map(|(built, _)| built).map_err(|error| self.problem(&error))
    }

    /// Also returns the arguments that the exporter did not read.
    fn try_build(&self, runtime: &Handle) -> Result<(Built, Arguments), String> {
        let mut arguments = Arguments::default();
        for (name, (argument, _)) in &self.arguments {
            arguments.add(name, argument.clone());
        }
        let built =
            skep_exporter::build(&self.name, self.kind, RECORD_VERSION, &mut arguments, runtime);
        Ok((built.map_err(|error| error.to_string())?, arguments))
    }

    /// Locates and redacts an error. The exporter starts it with the origin or the name of the argument.
    fn problem(&self, error: &str) -> Problem {
        let by_origin = self.arguments.values().find_map(|(argument, origin)| {
            Some((origin, error.strip_prefix(&argument.place)?.strip_prefix(": ")?))
        });
        let by_name = self.arguments.get(&subject(error)).map(|(_, origin)| origin);
        let (origin, error) = by_origin.unwrap_or((by_name.unwrap_or(&self.origin), error));
        let mut error = error.to_owned();
        for (name, (Argument { value, .. }, _)) in &self.arguments {
            // Any part of a URL may be a credential, even the path of a webhook.
            let may_be_url = value.contains(['/', '@', '?', '=']);
            if may_be_url || CREDENTIALS.iter().any(|word| name.contains(word)) {
                error = redact::quotations(&error, value);
            }
        }
        Problem::at(origin, format!("exporter {}: {error}", self.name))
    }

    /// Building stops at the first error, so it is repeated without each invalid argument.
    fn validate(mut self, runtime: &Handle, report: &mut Report) {
        let mut removed = Vec::new();
        let unread = loop {
            let error = match self.try_build(runtime) {
                Ok((_, unread)) => break unread,
                Err(error) if removed.contains(&subject(&error)) => return,
                Err(error) => self.problem(&error),
            };
            let is_cause = |_: &String, (_, origin): &mut (Argument, Origin)| {
                error.origin.as_ref() == Some(&*origin)
            };
            let cause = self.arguments.extract_if(.., is_cause).next();
            report.errors.push(error);
            let Some((name, _)) = cause else { return };
            removed.push(name);
        };
        report.warnings.extend(unread.warnings.iter().map(|it| self.problem(it)));
        for place in unread.left() {
            let problem = self.problem(&format!("{place}: no such setting"));
            if self.is_strict { &mut report.errors } else { &mut report.warnings }.push(problem);
        }
    }
}

/// The first word of an error, as a canonical name.
fn subject(error: &str) -> String {
    canonical(error.split(' ').next().unwrap_or_default())
}

/// Whether a canonical name is in the namespace of exporters.
pub(crate) fn owns(name: &str) -> bool {
    NAMESPACES.iter().any(|(prefix, _)| name.starts_with(prefix))
}

/// Removes all exporters from the properties, validates them and adds their values to the report.
pub(crate) fn read(properties: &mut Properties, report: &mut Report) -> Vec<ExporterSettings> {
    let mut exporters: Vec<ExporterSettings> = Vec::new();
    for (prefix, selector) in NAMESPACES {
        let ids = properties
            .iter()
            .filter_map(|(name, _)| name.strip_prefix(prefix)?.strip_suffix(selector));
        let mut ids: Vec<String> = ids.filter(|id| !id.is_empty()).map(str::to_owned).collect();
        // Longest first: one ID may be a prefix of another.
        ids.sort_by_key(|id| std::cmp::Reverse(id.len()));
        for id in ids {
            let Some(class) = properties.0.remove(&format!("{prefix}{id}{selector}")) else {
                continue;
            };
            let arguments = properties.take(&format!("{prefix}{id}"));
            let name =
                name(&class.origin.name, selector).unwrap_or_else(|| id.to_ascii_lowercase());
            if exporters.iter().any(|other| canonical(&other.name) == canonical(&name))
                && Kind::of(&class.value).is_some()
            {
                let error = format!("two exporters are named {name}; rename one");
                report.errors.push(Problem::at(&class.origin, error));
            }
            exporters.extend(exporter(name, class, arguments, selector == "TYPE", report));
        }
        if selector == "TYPE" {
            let known = Kind::names().collect::<Vec<_>>().join(", ");
            let error = format!("this exporter has no type; set its `type` to one of {known}");
            report.errors.extend(
                properties.take(prefix).values().map(|it| Problem::at(&it.origin, error.clone())),
            );
        }
    }
    exporters.sort_by(|a, b| a.name.cmp(&b.name));
    if !exporters.is_empty() {
        // Never driven, so nothing that an exporter spawns can run.
        match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                exporters.iter().for_each(|it| it.clone().validate(runtime.handle(), report));
                runtime.shutdown_background();
            }
            Err(error) => {
                report.errors.push(Problem::general(format!("cannot validate exporters: {error}")));
            }
        }
    }
    exporters
}

fn exporter(
    name: String,
    class: Property,
    properties: BTreeMap<String, Property>,
    is_strict: bool,
    report: &mut Report,
) -> Option<ExporterSettings> {
    let Property { value: class, origin } = class;
    let Some(kind) = Kind::of(&class) else {
        let (class, known) =
            (redact::credentials(&class), Kind::names().collect::<Vec<_>>().join(", "));
        let (problems, message) = if is_strict {
            (&mut report.errors, format!("there is no exporter '{class}'; the types are {known}"))
        } else if NOT_NEEDED.contains(&class.as_str()) {
            (
                &mut report.warnings,
                format!("exporter {name} is ignored: Skep's view replaces {class}"),
            )
        } else {
            (
                &mut report.warnings,
                format!("exporter {name} is ignored: Skep has no {class}; the types are {known}"),
            )
        };
        problems.push(Problem::at(&origin, message));
        return None;
    };
    let mut list = |key: &str, value: &str, origin: &Origin| {
        let (key, value) = (format!("{SECTION}.{name}.{key}"), Some(value.to_owned()));
        report.values.push(EffectiveValue { key, value, origin: origin.clone() });
    };
    list("type", &class, &origin);
    let mut arguments = BTreeMap::new();
    // A JAR path only matters to Zeebe's class loader.
    for (key, Property { value, origin }) in
        properties.into_iter().filter(|(key, _)| key != "JARPATH")
    {
        let key = key.strip_prefix("ARGS").unwrap_or(&key);
        list(&spelling(&origin.name, key), redact::MASK, &origin);
        arguments.insert(key.to_owned(), (Argument { place: origin.to_string(), value }, origin));
    }
    Some(ExporterSettings { name, kind, origin, arguments, is_strict })
}

/// The end of a property's name that has the canonical form `key`, in lower case.
fn spelling(property: &str, key: &str) -> String {
    let starts = property.match_indices(|c: char| c.is_ascii_alphanumeric()).map(|(at, _)| at);
    let start = starts.rev().take(key.len()).last().unwrap_or(property.len());
    property[start..].to_ascii_lowercase()
}

/// The exporter's name as spelled in the property that selects its kind.
fn name(property: &str, selector: &str) -> Option<String> {
    let lower = property.to_ascii_lowercase();
    let rest = lower.split_once(SECTION)?.1.trim_start_matches(['.', '_', '[']);
    let (end, _) =
        rest.match_indices(['.', '_']).find(|(at, _)| canonical(&rest[*at..]) == selector)?;
    Some(rest[..end].trim_end_matches(']').to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::Source;

    fn take(pairs: &[(&str, &str)]) -> (Vec<ExporterSettings>, Report, Properties) {
        let (mut properties, mut report) = (Properties::default(), Report::default());
        pairs.iter().for_each(|(name, value)| properties.add(name, value, Source::Environment));
        (read(&mut properties, &mut report), report, properties)
    }

    #[test]
    fn exporters_are_found_under_each_spelling() {
        let (exporters, report, left) = take(&[
            ("SKEP_EXPORTERS_AUDIT_TYPE", "file"),
            ("SKEP_EXPORTERS_AUDIT_PATH", "/a"),
            ("skep.exporters.audit-2.type", "file"),
            ("skep.exporters.audit-2.path", "/b"),
            ("SKEP_PARTITIONS", "1"),
        ]);
        let names: Vec<_> = exporters.iter().map(|exporter| exporter.name.as_str()).collect();
        assert_eq!(names, ["audit", "audit-2"]);
        let paths = exporters.iter().map(|it| it.arguments["PATH"].0.value.as_str());
        assert_eq!(paths.collect::<Vec<_>>(), ["/a", "/b"]);
        assert_eq!((report.errors.len(), report.warnings.len(), left.iter().count()), (0, 0, 1));
    }

    #[test]
    fn unknown_classes_are_warnings_and_properties_without_a_class_stay() {
        let (exporters, Report { warnings, .. }, left) = take(&[
            ("ZEEBE_BROKER_EXPORTERS_HAZELCAST_CLASSNAME", "io.zeebe.hazelcast.HazelcastExporter"),
            ("ZEEBE_BROKER_EXPORTERS_HAZELCAST_ARGS_PORT", "5701"),
            ("camunda.data.exporters.c.class-name", "io.camunda.exporter.CamundaExporter"),
            ("ZEEBE_BROKER_EXPORTERS_OTHER_ARGS_PORT", "5701"),
        ]);
        assert!(exporters.is_empty());
        assert!(warnings[0].message.contains("hazelcast is ignored: Skep has no io.zeebe"));
        assert!(warnings[1].message.contains("exporter c is ignored"), "{warnings:?}");
        assert_eq!(left.iter().count(), 1);
    }

    #[test]
    fn unknown_or_missing_types_and_duplicate_names_are_errors() {
        let twice =
            [("SKEP_EXPORTERS_A_TYPE", "pull"), ("ZEEBE_BROKER_EXPORTERS_A_CLASSNAME", "pull")];
        for pairs in
            [&[("SKEP_EXPORTERS_A_TYPE", "fiel")][..], &[("SKEP_EXPORTERS_A_PATH", "/a")], &twice]
        {
            assert_eq!(take(pairs).1.errors.len(), 1, "{pairs:?}");
        }
    }

    #[test]
    fn an_unknown_argument_of_a_zeebe_exporter_is_only_a_warning() {
        let (_, report, _) = take(&[
            (
                "ZEEBE_BROKER_EXPORTERS_A_CLASSNAME",
                "io.camunda.zeebe.exporter.ElasticsearchExporter",
            ),
            ("ZEEBE_BROKER_EXPORTERS_A_ARGS_INDEX_COLOUR", "red"),
        ]);
        assert_eq!((report.errors.len(), report.warnings.len()), (0, 1));
        assert_eq!(report.values[1].key, "exporters.a.index_colour");
    }
}
