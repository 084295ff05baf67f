//! Describes an experiment step by step.

use serde_json::Value;

use crate::document::{items, probes};
use crate::program::Programs;
use crate::python;

/// A line for each step.
#[must_use]
pub fn explain(experiment: &Value, programs: &dyn Programs) -> String {
    let mut lines = vec![format!("Experiment: {}", python::text(&experiment["title"]))];
    if let Some(title) = experiment["steady-state-hypothesis"].get("title") {
        lines.push(format!("\nHypothesis, checked before and after: {}", python::text(title)));
    }
    steps(probes(experiment), programs, &mut lines);
    lines.push("\nMethod:".to_owned());
    steps(items(&experiment["method"]), programs, &mut lines);
    lines.push("\nRollbacks:".to_owned());
    steps(items(&experiment["rollbacks"]), programs, &mut lines);
    lines.join("\n")
}

fn steps(activities: &[Value], programs: &dyn Programs, lines: &mut Vec<String>) {
    if activities.is_empty() {
        lines.push("  nothing".to_owned());
    }
    for (index, activity) in activities.iter().enumerate() {
        if let Some(reference) = activity.get("ref") {
            lines.push(format!("  {}. again: {}", index + 1, python::text(reference)));
            continue;
        }
        let text = |key: &str| python::text(&activity[key]);
        let background =
            if python::truth(&activity["background"]) { ", in the background" } else { "" };
        lines.push(format!("  {}. {}: {}{background}", index + 1, text("type"), text("name")));
        pause(activity, "before", lines);
        lines.push(format!("     {}", describe_provider(activity, programs)));
        if let Some(tolerance) = activity.get("tolerance") {
            lines.push(format!("     tolerance: {}", describe_tolerance(tolerance)));
        }
        pause(activity, "after", lines);
    }
}

fn pause(activity: &Value, when: &str, lines: &mut Vec<String>) {
    if let Some(pause) = activity["pauses"].get(when) {
        lines.push(format!("     waits {} s {when} it", python::text(pause)));
    }
}

fn describe_provider(activity: &Value, programs: &dyn Programs) -> String {
    let provider = &activity["provider"];
    let part = |key: &str| provider.get(key).map(python::text).unwrap_or_default();
    let arguments = match provider.get("arguments") {
        None | Some(Value::Null) => String::new(),
        Some(Value::Array(items)) => items.iter().map(python::text).collect::<Vec<_>>().join(" "),
        Some(other) => python::text(other),
    };
    let limit = match provider.get("timeout") {
        Some(limit) => format!(", for at most {} s", python::text(limit)),
        None => String::new(),
    };
    match provider["type"].as_str() {
        Some("process") => {
            let built_in =
                if programs.resolve(&part("path")).is_some() { " (built in)" } else { "" };
            format!("runs {}{built_in} {arguments}{limit}", part("path"))
        }
        Some("http") => {
            let method = provider.get("method").map_or_else(|| "GET".to_owned(), python::text);
            format!("calls {method} {} {arguments}{limit}", skep_http::redact(&part("url")))
        }
        _ => "has an unsupported provider".to_owned(),
    }
}

fn describe_tolerance(tolerance: &Value) -> String {
    let target = tolerance.get("target").map_or_else(|| "the result".to_owned(), python::text);
    let part = |key: &str| python::text(&tolerance[key]);
    match (tolerance, tolerance["type"].as_str()) {
        (Value::Number(number), _) => format!("exit code or status {number}"),
        (Value::Array(_), _) => format!("one of, or between, {}", python::text(tolerance)),
        (_, Some("regex")) => format!("{target} matches the regex {}", part("pattern")),
        (_, Some("jsonpath")) => format!("{target} matches the JSONPath {}", part("path")),
        (_, Some("range")) => format!("{target} is within {}", part("range")),
        (_, Some("probe")) => format!("the probe {} accepts it", part("name")),
        _ => python::text(tolerance),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::program::NoPrograms;

    #[test]
    fn every_step_is_told() {
        let experiment = json!({"title": "t",
            "steady-state-hypothesis": {"title": "h", "probes": [
                {"type": "probe", "name": "p", "tolerance": 0,
                 "provider": {"type": "process", "path": "true", "timeout": 5}}]},
            "method": [
                {"type": "action", "name": "a", "background": true, "pauses": {"after": 3},
                 "provider": {"type": "http", "url": "http://x", "arguments": {"a": 1}}},
                {"ref": "p"}]});
        assert_eq!(
            explain(&experiment, &NoPrograms),
            "Experiment: t\n\nHypothesis, checked before and after: h\n  1. probe: p\n     \
             runs true , for at most 5 s\n     tolerance: exit code or status 0\n\nMethod:\n  \
             1. action: a, in the background\n     calls GET http://x {'a': 1}\n     \
             waits 3 s after it\n  2. again: p\n\nRollbacks:\n  nothing"
        );
    }
}
