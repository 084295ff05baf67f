//! Properties with Spring Boot's relaxed binding: `ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT`,
//! `zeebe.broker.cluster.partitions-count` and `zeebe.broker.cluster.partitionsCount` are one name.

use std::collections::BTreeMap;

use crate::limits::SUGGESTION_DISTANCE_MAX;
use crate::report::{Origin, Source};

/// Prefixes of the environment variables that configure a server.
const PREFIXES: [&str; 8] =
    ["SKEP_", "ZEEBE_", "CAMUNDA_", "SERVER_", "MANAGEMENT_", "SPRING_", "LOGGING_", "OTEL_"];

/// A value with its origin. It has no `Debug`: any value may be a secret.
#[derive(Clone)]
pub(crate) struct Property {
    pub(crate) value: String,
    pub(crate) origin: Origin,
}

/// Properties by canonical name.
#[derive(Clone, Default)]
pub(crate) struct Properties(pub(crate) BTreeMap<String, Property>);

impl Properties {
    /// The non-empty environment variables that configure a server.
    pub(crate) fn of_environment(environment: &BTreeMap<String, String>) -> Self {
        let mut properties = Self::default();
        for (name, value) in environment {
            let upper = name.to_ascii_uppercase();
            let has_prefix = PREFIXES.iter().any(|prefix| upper.starts_with(prefix));
            if has_prefix && !value.is_empty() && !is_service_link(&upper, value) {
                properties.add(name, value, Source::Environment);
            }
        }
        properties
    }

    pub(crate) fn add(&mut self, name: &str, value: &str, source: Source) {
        let (value, origin) = (value.trim().to_owned(), Origin::new(source, name));
        self.0.insert(canonical(name), Property { value, origin });
    }

    /// Looks a property up by any spelling of its name.
    pub(crate) fn get(&self, name: &str) -> Option<&Property> {
        self.0.get(&canonical(name))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &Property)> {
        self.0.iter().map(|(name, property)| (name.as_str(), property))
    }

    /// Removes the properties under a canonical prefix, and returns them by the rest of their names.
    pub(crate) fn take(&mut self, prefix: &str) -> BTreeMap<String, Property> {
        let taken = self.0.extract_if(.., |name, _| name.starts_with(prefix));
        taken.map(|(name, property)| (name[prefix.len()..].to_owned(), property)).collect()
    }

    /// Merges two sets; `self` takes precedence.
    pub(crate) fn over(self, mut other: Self) -> Self {
        other.0.extend(self.0);
        other
    }
}

/// The canonical form of a name: its letters and digits, in upper case.
pub(crate) fn canonical(name: &str) -> String {
    skep_exporter::plain(name)
}

/// Whether Kubernetes has injected the variable for a service, as in `SKEP_PORT=tcp://10.0.0.1:26500`.
fn is_service_link(name: &str, value: &str) -> bool {
    let is_address = ["tcp://", "udp://", "sctp://"].iter().any(|kind| value.starts_with(kind));
    let is_port_link = || {
        let suffix = name.split_once("_PORT_").map_or("", |(_, suffix)| suffix);
        let kind = suffix.trim_start_matches(|c: char| c.is_ascii_digit());
        ["_TCP", "_UDP", "_SCTP"].iter().any(|known| kind.starts_with(known))
    };
    is_address
        || is_port_link()
        || name.ends_with("_SERVICE_HOST")
        || name.ends_with("_SERVICE_PORT")
        || name.contains("_SERVICE_PORT_")
}

/// The known name that a misspelt one most likely means.
pub(crate) fn closest<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let name = canonical(name);
    known
        .map(|known| (strsim::damerau_levenshtein(&name, &canonical(known)), known))
        .filter(|(distance, _)| *distance <= SUGGESTION_DISTANCE_MAX)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_name_has_many_spellings() {
        for spelled in [
            "ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT",
            "zeebe.broker.cluster.partitions-count",
            "zeebe.broker.cluster.partitionsCount",
        ] {
            assert_eq!(canonical(spelled), "ZEEBEBROKERCLUSTERPARTITIONSCOUNT");
        }
    }

    #[test]
    fn what_kubernetes_says_of_its_services_is_no_setting() {
        let environment = [
            ("SKEP_PORT", "tcp://10.0.0.1:26500"),
            ("SKEP_MANAGEMENT_PORT", "tcp://10.0.0.1:9600"),
            ("SKEP_SERVICE_HOST", "10.0.0.1"),
            ("SKEP_SERVICE_PORT_GRPC", "26500"),
            ("ZEEBE_GATEWAY_PORT_26500_TCP_ADDR", "10.0.0.1"),
            ("SKEP_PARTITIONS", "3"),
            ("SKEP_BIND", ""),
            ("HOME", "/"),
        ];
        let environment = environment.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let settings = Properties::of_environment(&environment.into());
        let names: Vec<_> =
            settings.iter().map(|(_, setting)| setting.origin.name.as_str()).collect();
        assert_eq!(names, ["SKEP_PARTITIONS"]);
    }

    #[test]
    fn a_name_that_is_nearly_known_is_found() {
        let known = || ["SKEP_PARTITIONS", "SKEP_PEERS"].into_iter();
        assert_eq!(closest("SKEP_PORTITIONS", known()), Some("SKEP_PARTITIONS"));
        assert_eq!(closest("SKEP_COLOUR", known()), None);
    }
}
