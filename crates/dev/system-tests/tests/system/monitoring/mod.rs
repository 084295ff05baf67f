//! Tests of `deploy/monitoring`. The quick ones are here; `cargo xtask monitoring-test` also runs `live`.

mod cluster;
mod files;
mod live;
mod prometheus;
mod sink;

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::process::Command;

use serde_json::json;

use files::{items, text};

/// Runs `promtool` in `deploy/monitoring`, or skips the test.
fn promtool(arguments: &[&str]) {
    let folder = files::root().join("deploy/monitoring");
    match Command::new("promtool").args(arguments).current_dir(folder).output() {
        Err(error) if error.kind() == ErrorKind::NotFound => skep_testing::skip_missing("promtool"),
        output => {
            let output = output.unwrap();
            let printed = [output.stdout, output.stderr].concat();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&printed));
        }
    }
}

#[test]
fn the_rules_pass_their_unit_tests() {
    promtool(&["check", "rules", "--lint-fatal", "alerts.yaml"]);
    promtool(&[["test", "rules"], files::RULE_TESTS].concat());
}

#[test]
fn every_dashboard_query_is_valid_promql() {
    let record = |query: &files::Query| json!({"record": "panel", "expr": query.for_job(".*")});
    let rules: Vec<_> = files::dashboard_queries().iter().map(record).collect();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, json!({"groups": [{"name": "dashboard", "rules": rules}]}).to_string())
        .unwrap();
    promtool(&["check", "rules", "--lint=none", file.path().to_str().unwrap()]);
}

#[test]
fn every_alert_is_tested_firing_and_silent() {
    let files = files::RULE_TESTS.map(|name| files::yaml(&format!("deploy/monitoring/{name}")));
    let tests = files.iter().flat_map(|file| items(&file["tests"]));
    let checks = tests.flat_map(|test| items(&test["alert_rule_test"]));
    let tested: BTreeSet<_> =
        checks.map(|it| (text(&it["alertname"]), items(&it["exp_alerts"]).count() > 0)).collect();
    for alert in files::alerts() {
        for is_firing in [true, false] {
            let name = text(&alert["alert"]);
            assert!(
                tested.contains(&(name, is_firing)),
                "{name} has no test with firing = {is_firing}"
            );
        }
    }
}

#[test]
fn alerts_and_runbook_entries_correspond() {
    let (runbook, alerts) = (files::read("docs/operating/runbook.md"), files::alerts());
    let entries: BTreeSet<_> =
        runbook.lines().filter_map(|line| line.strip_prefix("### ")).collect();
    assert_eq!(entries, alerts.iter().map(|alert| text(&alert["alert"])).collect());
    for alert in &alerts {
        let link = format!("docs/operating/runbook.md#{}", text(&alert["alert"]).to_lowercase());
        assert_eq!(text(&alert["annotations"]["runbook"]), link);
    }
}

/// `cargo xtask tidy` checks that page against the code.
#[test]
fn every_queried_metric_is_in_the_reference() {
    let page = files::read("docs/reference/metrics.md");
    let has = |name: &str, kind: &str| page.contains(&format!("| `{name}` | {kind}"));
    let queries = files::dashboard_queries().into_iter().chain(files::alert_queries());
    for query in queries {
        for name in query.metrics() {
            let histogram =
                ["_bucket", "_sum", "_count"].iter().find_map(|it| name.strip_suffix(it));
            let exists = has(name, "") || histogram.is_some_and(|it| has(it, "histogram"));
            assert!(exists, "{}: there is no metric {name}", query.title);
        }
    }
}

#[test]
fn the_dashboard_uses_its_variables_everywhere() {
    let dashboard = files::dashboard();
    let variables: Vec<_> =
        items(&dashboard["templating"]["list"]).map(|it| text(&it["name"])).collect();
    assert_eq!(variables, ["datasource", "cluster", "namespace", "job", "release"]);
    let mut ids = BTreeSet::new();
    for panel in items(&dashboard["panels"]) {
        assert!(ids.insert(panel["id"].as_u64().unwrap()), "{} repeats an id", panel["title"]);
        for user in items(&panel["targets"]).chain([panel]).filter(|it| it["type"] != "row") {
            assert_eq!(user["datasource"]["uid"], "${datasource}", "{}", panel["title"]);
        }
    }
    for query in files::dashboard_queries() {
        let selected = query.expression.matches(files::SELECTOR).count();
        assert_eq!(selected, query.metrics().count(), "{} would mix clusters", query.title);
    }
}
