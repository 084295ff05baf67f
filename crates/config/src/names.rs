//! What settings are called. Deployments of the field spell one name in many ways, as Spring reads them:
//! `ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT`, `zeebe.broker.cluster.partitions-count` and
//! `zeebe.broker.cluster.partitionsCount` are one setting.

use std::collections::BTreeMap;

use super::file::Place;

/// How the names of variables begin that are settings of a server, ours or those of the field.
const BEGINNINGS: [&str; 7] =
    ["SKEP_", "ZEEBE_", "CAMUNDA_", "SERVER_", "MANAGEMENT_", "SPRING_", "LOGGING_"];

/// One setting, as somebody said it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Setting {
    /// As it is spelled there.
    pub(super) name: String,
    pub(super) value: String,
    /// Where it stands in a file; without that it is a variable of the environment.
    pub(super) at: Option<Place>,
}

impl Setting {
    /// What it is and where it stands, for messages. Never its value, which may be a secret.
    pub(super) fn place(&self) -> String {
        match &self.at {
            None => format!("environment variable {}", self.name),
            Some(place) => format!("{} in {place}", self.name),
        }
    }
}

/// Settings of one place, by their names without spelling.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Settings(BTreeMap<String, Setting>);

impl Settings {
    /// Those of the environment, without what is not meant as a setting.
    pub(super) fn of_environment(environment: &BTreeMap<String, String>) -> Self {
        let meant = |(name, value): &(&String, &String)| {
            let name = name.to_ascii_uppercase();
            BEGINNINGS.iter().any(|beginning| name.starts_with(beginning))
                && !value.is_empty()
                && !is_service_link(&name, value)
        };
        let mut settings = Self::default();
        for (name, value) in environment.iter().filter(meant) {
            settings.add(name, value, None);
        }
        settings
    }

    pub(super) fn add(&mut self, name: &str, value: &str, at: Option<Place>) {
        let setting = Setting { name: name.to_owned(), value: value.trim().to_owned(), at };
        self.0.insert(plain(name), setting);
    }

    /// The setting of this name, however it is spelled.
    pub(super) fn get(&self, name: &str) -> Option<&Setting> {
        self.0.get(&plain(name))
    }

    /// All of them: the name without spelling, and the setting.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &Setting)> {
        self.0.iter().map(|(plain, setting)| (plain.as_str(), setting))
    }

    /// Takes out those whose names begin so, by the rest of their names.
    pub(super) fn take_beginning(&mut self, beginning: &str) -> BTreeMap<String, Setting> {
        let taken = self.0.extract_if(.., |name, _| name.starts_with(beginning));
        let rest =
            |name: String| name.strip_prefix(beginning).map_or_else(String::new, str::to_owned);
        taken.map(|(name, setting)| (rest(name), setting)).collect()
    }

    /// Gives back what was taken out and is nobody's.
    pub(super) fn put_back(&mut self, beginning: &str, taken: BTreeMap<String, Setting>) {
        self.0.extend(
            taken.into_iter().map(|(rest, setting)| (format!("{beginning}{rest}"), setting)),
        );
    }

    /// Lets values be changed.
    pub(super) fn each_value(&mut self, mut change: impl FnMut(&mut String)) {
        self.0.values_mut().for_each(|setting| change(&mut setting.value));
    }

    /// These, and those of the other place that are not here.
    pub(super) fn over(&self, other: &Self) -> Self {
        let mut all = other.0.clone();
        all.extend(self.0.clone());
        Self(all)
    }
}

/// A name without its spelling: letters and digits only, all of them large.
pub(super) fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()).collect()
}

/// Kubernetes tells every container of its services in variables such as `SKEP_PORT=tcp://10.0.0.1:26500`
/// and `SKEP_SERVICE_HOST`: nobody has set those.
fn is_service_link(name: &str, value: &str) -> bool {
    let is_address = ["tcp://", "udp://", "sctp://"].iter().any(|kind| value.starts_with(kind));
    let is_of_a_port = || {
        let behind = name.split_once("_PORT_").map_or("", |(_, behind)| behind);
        let kind = behind.trim_start_matches(|c: char| c.is_ascii_digit());
        ["_TCP", "_UDP", "_SCTP"].iter().any(|known| kind.starts_with(known))
    };
    is_address
        || is_of_a_port()
        || name.ends_with("_SERVICE_HOST")
        || name.ends_with("_SERVICE_PORT")
        || name.contains("_SERVICE_PORT_")
}

/// The known name that was probably meant.
pub(super) fn near<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let wanted = plain(name);
    known
        .map(|known| (strsim::damerau_levenshtein(&wanted, &plain(known)), known))
        .filter(|(distance, _)| *distance <= MISTAKES_MAX)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, known)| known)
}

/// Letters that may be wrong in a name that is still taken for a known one.
const MISTAKES_MAX: usize = 2;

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
            assert_eq!(plain(spelled), "ZEEBEBROKERCLUSTERPARTITIONSCOUNT");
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
        let settings = Settings::of_environment(&environment.into());
        let names: Vec<_> = settings.iter().map(|(_, setting)| setting.name.as_str()).collect();
        assert_eq!(names, ["SKEP_PARTITIONS"]);
    }

    #[test]
    fn a_name_that_is_nearly_known_is_found() {
        let known = || ["SKEP_PARTITIONS", "SKEP_PEERS"].into_iter();
        assert_eq!(near("SKEP_PORTITIONS", known()), Some("SKEP_PARTITIONS"));
        assert_eq!(near("SKEP_COLOUR", known()), None);
    }
}
