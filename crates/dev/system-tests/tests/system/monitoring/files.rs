//! Reads the queries of the dashboard and of the alert rules.

use std::path::{Path, PathBuf};

use serde_json::Value;

/// The label matchers of every selector in the dashboard.
pub(crate) const SELECTOR: &str = r#"cluster=~"$cluster", namespace=~"$namespace", job=~"$job", app_kubernetes_io_instance=~"$release""#;

/// The unit tests of the rules, in `deploy/monitoring`.
pub(crate) const RULE_TESTS: [&str; 2] = ["alerts.test.yaml", "alerts-daily.test.yaml"];

/// A PromQL expression, with the title of its panel or the name of its alert.
pub(crate) struct Query {
    pub(crate) title: String,
    pub(crate) expression: String,
}

impl Query {
    /// Every use of a metric of Skep.
    pub(crate) fn metrics(&self) -> impl Iterator<Item = &str> {
        let words = self.expression.split(|it: char| !it.is_ascii_alphanumeric() && it != '_');
        words.filter(|word| word.starts_with("skep_") || word.starts_with("process_"))
    }

    /// The expression as Grafana sends it when this job is selected.
    pub(crate) fn for_job(&self, job: &str) -> String {
        let values = [
            ("$cluster", ".*"),
            ("$namespace", ".*"),
            ("$job", job),
            ("$release", ".*"),
            ("$__rate_interval", "1m"),
        ];
        values.iter().fold(self.expression.clone(), |text, (name, value)| text.replace(name, value))
    }

    /// Without the constant that a panel shows for a feature that is off or an event that has not happened.
    pub(crate) fn without_fallback(&self) -> Self {
        let expression = self.expression.split(" or on () ").next().unwrap().to_owned();
        Self { title: self.title.clone(), expression }
    }
}

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

pub(crate) fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).expect(path)
}

pub(crate) fn yaml(path: &str) -> Value {
    skep_yaml::read(&read(path), skep_yaml::Version::V1_2).expect(path).value
}

pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("expected a string: {value}"))
}

pub(crate) fn dashboard() -> Value {
    serde_json::from_str(&read("deploy/monitoring/dashboard.json")).unwrap()
}

pub(crate) fn dashboard_queries() -> Vec<Query> {
    let mut queries = Vec::new();
    for panel in items(&dashboard()["panels"]).filter(|panel| panel["type"] != "row") {
        assert!(panel["targets"][0].is_object(), "{} has no query", panel["title"]);
        queries
            .extend(items(&panel["targets"]).map(|target| query(&panel["title"], &target["expr"])));
    }
    queries
}

pub(crate) fn alerts() -> Vec<Value> {
    let file = yaml("deploy/monitoring/alerts.yaml");
    items(&file["groups"]).flat_map(|group| items(&group["rules"])).cloned().collect()
}

pub(crate) fn alert_queries() -> Vec<Query> {
    alerts().iter().map(|alert| query(&alert["alert"], &alert["expr"])).collect()
}

fn query(title: &Value, expression: &Value) -> Query {
    Query { title: text(title).to_owned(), expression: text(expression).to_owned() }
}
