//! The settings that exporters of the field have, and the names that follow from them.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::{Value, json};
use skep_protocol::ValueType;
use tokio::runtime::Handle;

use super::Indexer;
use super::date::DatePattern;
use crate::arguments::{Arguments, SettingError};
use crate::plan::Plan;
use crate::sink::http::HttpClient;

/// Which search engine it is: they differ in how old indices are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flavour {
    Elasticsearch,
    OpenSearch,
}

/// How long indices are kept.
#[derive(Clone, Debug)]
pub(super) struct Retention {
    flavour: Flavour,
    minimum_age: String,
    pub(super) policy: String,
    description: String,
    prefix: String,
}

/// See the module.
#[derive(Clone, Debug)]
pub(super) struct Settings {
    pub(super) flavour: Flavour,
    pub(super) prefix: String,
    version: String,
    date: DatePattern,
    pub(super) creates_templates: bool,
    /// None: as the engine does for this type.
    pub(super) shards: Option<u32>,
    pub(super) replicas: u32,
    pub(super) priority: u32,
    pub(super) retention: Option<Retention>,
    /// What can be exported.
    pub(super) types: BTreeSet<ValueType>,
}

impl Indexer {
    /// Takes its settings.
    pub(crate) fn take(
        flavour: Flavour,
        arguments: &mut Arguments,
        plan: &Plan,
        runtime: Handle,
    ) -> Result<Self, SettingError> {
        let client = client(flavour, arguments, runtime)?;
        let settings = Settings::take(flavour, arguments, plan)?;
        Ok(Self { client, settings: settings.into(), is_ready: Arc::default(), confirmed_at: None })
    }
}

fn client(
    flavour: Flavour,
    arguments: &mut Arguments,
    runtime: Handle,
) -> Result<HttpClient, SettingError> {
    let urls = arguments.text("url").unwrap_or_else(|| "http://localhost:9200".to_owned());
    let mut client = HttpClient::take(&urls, arguments, runtime)?;
    if flavour == Flavour::OpenSearch && arguments.switch("aws.enabled", false)? {
        return Err(SettingError(
            "aws.enabled: AWS SigV4 is not supported; use a signing proxy or basic authentication"
                .to_owned(),
        ));
    }
    let user = arguments.text("authentication.username");
    match (user, arguments.text("authentication.password")) {
        (Some(user), Some(password)) => {
            client.authorization = Some(skep_http::basic_auth(&user, &password));
            Ok(client)
        }
        (None, None) => Ok(client),
        _ => Err(SettingError(
            "authentication.username and authentication.password must be set together".to_owned(),
        )),
    }
}

impl Settings {
    fn take(
        flavour: Flavour,
        arguments: &mut Arguments,
        plan: &Plan,
    ) -> Result<Self, SettingError> {
        let prefix = arguments.text("index.prefix").unwrap_or_else(|| "zeebe-record".to_owned());
        let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
        if !prefix.chars().all(is_name) || prefix.starts_with(['-', '.']) {
            return Err(SettingError(format!(
                "index.prefix: '{prefix}' must consist of lowercase letters, digits, dots and hyphens; an \
                 underscore ends the prefix in index names"
            )));
        }
        let date = arguments.read("index.index-suffix-date-pattern", DatePattern::read)?;
        let shards = arguments.number("index.number-of-shards", 0, 0..=1_024)?;
        // All that are enabled are exported, so that this has nothing to add.
        arguments.switch("include-enabled-records", true)?;
        Ok(Self {
            flavour,
            version: plan.version.to_lowercase(),
            date: date.map_or_else(|| DatePattern::read("yyyy-MM-dd"), Ok).map_err(SettingError)?,
            creates_templates: arguments.switch("index.create-template", true)?,
            shards: Some(shards).filter(|shards| *shards > 0),
            replicas: arguments.number("index.number-of-replicas", 0, 0..=1_024)?,
            priority: arguments.number("index.priority", 20, 0..=1_000_000)?,
            retention: Retention::take(flavour, arguments, &prefix)?,
            // What is missing is always told.
            types: plan.filter.types().chain([ValueType::Error]).collect(),
            prefix,
        })
    }

    /// `zeebe-record_process-instance_8.9.0`: all indices of a type and version.
    pub(super) fn index_of_version(&self, value_type: ValueType) -> String {
        format!("{}_{}_{}", self.prefix, kebab(value_type), self.version)
    }

    /// The index of a record of this time.
    pub(super) fn index(&self, value_type: ValueType, timestamp_ms: i64) -> String {
        format!("{}_{}", self.index_of_version(value_type), self.date.write(timestamp_ms))
    }

    /// The name by which all indices of a type are searched.
    pub(super) fn alias(&self, value_type: ValueType) -> String {
        format!("{}-{}", self.prefix, kebab(value_type))
    }
}

fn kebab(value_type: ValueType) -> String {
    value_type.name().to_lowercase().replace('_', "-")
}

impl Retention {
    fn take(
        flavour: Flavour,
        arguments: &mut Arguments,
        prefix: &str,
    ) -> Result<Option<Self>, SettingError> {
        let is_enabled = arguments.switch("retention.enabled", false)?;
        let minimum_age = arguments.read("retention.minimum-age", |text| {
            let digits = text.bytes().take_while(u8::is_ascii_digit).count();
            let (number, unit) = text.split_at(digits);
            let is_age = !number.is_empty() && ["d", "h", "m", "s", "ms", "nanos"].contains(&unit);
            is_age.then(|| text.to_owned()).ok_or_else(|| "expected an age such as 30d".to_owned())
        })?;
        let policy = arguments.text("retention.policy-name");
        let policy = policy.unwrap_or_else(|| "zeebe-record-retention-policy".to_owned());
        if !policy.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)) {
            let reason = "retention.policy-name: expected letters, digits, dots and hyphens";
            return Err(SettingError(reason.to_owned()));
        }
        let description = arguments.text("retention.policy-description");
        Ok(is_enabled.then(|| Self {
            flavour,
            minimum_age: minimum_age.unwrap_or_else(|| "30d".to_owned()),
            policy,
            description: description.unwrap_or_else(|| "Deletes old records of exports".to_owned()),
            prefix: prefix.to_owned(),
        }))
    }

    /// Where the policy is.
    pub(super) fn path(&self) -> String {
        match self.flavour {
            Flavour::Elasticsearch => format!("/_ilm/policy/{}", self.policy),
            Flavour::OpenSearch => format!("/_plugins/_ism/policies/{}", self.policy),
        }
    }

    /// Deletes what is older.
    pub(super) fn policy(&self) -> Value {
        let age = &self.minimum_age;
        match self.flavour {
            Flavour::Elasticsearch => json!({"policy": {"phases": {
                "delete": {"min_age": age, "actions": {"delete": {}}},
            }}}),
            Flavour::OpenSearch => json!({"policy": {
                "description": self.description,
                "default_state": "initial",
                "states": [
                    {"name": "initial", "actions": [], "transitions": [
                        {"state_name": "deleted", "conditions": {"min_index_age": age}},
                    ]},
                    {"name": "deleted", "actions": [{"delete": {}}], "transitions": []},
                ],
                "ism_template": [{"index_patterns": [format!("{}_*", self.prefix)], "priority": 1}],
            }}),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::arguments::Argument;

    fn take(flavour: Flavour, pairs: &[(&str, &str)]) -> Result<Settings, SettingError> {
        let mut arguments = Arguments::default();
        for (name, value) in pairs {
            let argument = Argument { place: (*name).to_owned(), value: (*value).to_owned() };
            arguments.add(name, argument);
        }
        let plan = Plan::take("es", "8.9.0-SNAPSHOT", &mut arguments, "index.", Duration::ZERO)?;
        let settings = Settings::take(flavour, &mut arguments, &plan)?;
        assert_eq!(arguments.left().count(), 0, "{arguments:?}");
        Ok(settings)
    }

    #[test]
    fn indices_have_the_names_that_dashboards_know() {
        let settings = take(Flavour::Elasticsearch, &[]).unwrap();
        let job = ValueType::ProcessMessageSubscription;
        assert_eq!(
            settings.index(job, 1_767_225_600_000),
            "zeebe-record_process-message-subscription_8.9.0-snapshot_2026-01-01"
        );
        assert_eq!(settings.alias(job), "zeebe-record-process-message-subscription");
        let monthly = take(
            Flavour::Elasticsearch,
            &[("index.prefix", "orders"), ("index.indexSuffixDatePattern", "yyyy-MM")],
        );
        let index = monthly.unwrap().index(ValueType::Job, 1_767_225_600_000);
        assert_eq!(index, "orders_job_8.9.0-snapshot_2026-01");
        for prefix in ["a_b", "Orders", "-a", "ä"] {
            let error = take(Flavour::Elasticsearch, &[("index.prefix", prefix)]).unwrap_err();
            assert!(error.0.contains("index.prefix"), "{error}");
        }
    }

    #[test]
    fn old_indices_are_deleted_when_that_is_wanted() {
        let enabled = [("retention.enabled", "true"), ("retention.minimumAge", "7d")];
        let retention =
            |flavour| take(flavour, &enabled).unwrap().retention.expect("it is enabled");
        let ilm = retention(Flavour::Elasticsearch);
        assert_eq!(ilm.path(), "/_ilm/policy/zeebe-record-retention-policy");
        assert_eq!(ilm.policy()["policy"]["phases"]["delete"]["min_age"], "7d");
        let ism = retention(Flavour::OpenSearch);
        assert_eq!(ism.path(), "/_plugins/_ism/policies/zeebe-record-retention-policy");
        let conditions = &ism.policy()["policy"]["states"][0]["transitions"][0]["conditions"];
        assert_eq!(conditions["min_index_age"], "7d");
        assert!(take(Flavour::OpenSearch, &[]).unwrap().retention.is_none());
        let wrong = [("retention.minimumAge", "a week")];
        assert!(take(Flavour::Elasticsearch, &wrong).unwrap_err().0.contains("30d"));
    }
}
