//! A real Prometheus, with the alert rules at 60 times their speed.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use regex::Regex;
use serde_json::{Value, json};

use crate::monitoring::cluster::{Process, TIMEOUT, until};
use crate::monitoring::files::{self, items, text};
use skep_system_tests::http::Http;

pub(crate) struct Prometheus {
    api: Http,
    _process: Process,
}

/// Minutes become seconds and hours become minutes, in ranges, offsets and `for`. Thresholds are unchanged.
fn accelerated_rules() -> String {
    let rules = files::read("deploy/monitoring/alerts.yaml");
    let rules = Regex::new(r"\b(\d+)m\b").unwrap().replace_all(&rules, "${1}s");
    Regex::new(r"\b(\d+)h\b").unwrap().replace_all(&rules, "${1}m").into_owned()
}

impl Prometheus {
    /// Scrapes the targets of each job every second.
    pub(crate) fn start(folder: &Path, port: u16, jobs: &[(&str, Vec<String>)]) -> Self {
        let job = |(name, targets): &(&str, Vec<String>)| json!({"job_name": name, "static_configs": [{"targets": targets}]});
        let config = json!({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["alerts.yaml"],
            "scrape_configs": jobs.iter().map(job).collect::<Vec<_>>(),
        });
        std::fs::write(folder.join("prometheus.yaml"), config.to_string()).unwrap();
        std::fs::write(folder.join("alerts.yaml"), accelerated_rules()).unwrap();
        let mut command = Command::new("prometheus");
        command
            .current_dir(folder)
            .args(["--config.file=prometheus.yaml", "--storage.tsdb.path=tsdb"]);
        command.arg(format!("--web.listen-address=127.0.0.1:{port}"));
        let process = Process::start(&mut command, &folder.join("prometheus.log"));
        let this = Self { api: Http::to(port, TIMEOUT), _process: process };
        until("Prometheus is ready", || this.api.succeed("GET", "/-/ready", "").map(drop));
        this
    }

    /// The series of an instant query that have a finite value.
    pub(crate) fn query(&self, expression: &str) -> Vec<(Value, f64)> {
        let response = self.api.post_form("/api/v1/query", &[("query", expression)]).unwrap();
        assert_eq!(response["status"], "success", "{expression}: {response}");
        let sample =
            |it: &Value| (it["metric"].clone(), text(&it["value"][1]).parse::<f64>().unwrap());
        items(&response["data"]["result"])
            .map(sample)
            .filter(|(_, value)| value.is_finite())
            .collect()
    }

    /// Waits until a query has one series, with this value.
    pub(crate) fn expect(&self, what: &str, expression: &str, expected: u32) {
        until(what, || match &self.query(expression)[..] {
            [(_, value)] if *value == f64::from(expected) => Ok(()),
            other => Err(format!("expected {expected} of {expression}, found {other:?}")),
        });
    }

    /// The names of the alerts that a selector of `ALERTS` matches.
    pub(crate) fn alerts(&self, expression: &str) -> BTreeSet<String> {
        let series = self.query(expression);
        series.iter().map(|(labels, _)| text(&labels["alertname"]).to_owned()).collect()
    }

    /// Waits until these alerts fire, or until none of them does.
    pub(crate) fn expect_alerts(&self, names: &[&str], are_firing: bool) {
        until(
            &format!("{} {}", names.join(", "), if are_firing { "firing" } else { "resolved" }),
            || {
                let firing = self.alerts(r#"ALERTS{alertstate="firing"}"#);
                let is_so = names.iter().all(|name| firing.contains(*name) == are_firing);
                is_so.then_some(()).ok_or_else(|| format!("firing are {firing:?}"))
            },
        );
    }
}
