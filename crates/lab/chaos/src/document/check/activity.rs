//! Validation of activities: probes and actions.

use serde_json::Value;

use super::Check;
use crate::provider::process;
use crate::python;
use crate::template::only_placeholder;
use crate::tolerance::check::check as check_tolerance;

/// Well-known Python extension modules and their purpose.
const KNOWN_MODULES: [(&str, &str); 6] = [
    ("chaosk8s", "Kubernetes"),
    ("chaosaws", "AWS"),
    ("chaosazure", "Azure"),
    ("chaosgcp", "Google Cloud"),
    ("chaostoxi", "Toxiproxy"),
    ("chaosprometheus", "Prometheus"),
];

impl Check<'_> {
    /// Validates an activity or a reference to one. Stops at the first error that makes further checks meaningless.
    pub(super) fn activity(&mut self, activity: &Value, path: &str) {
        let Some(map) = activity.as_object().filter(|map| !map.is_empty()) else {
            return self.error(path, "empty activity is no activity");
        };
        if let Some(reference) = map.get("ref").filter(|reference| !reference.is_null()) {
            if reference.as_str().is_none_or(str::is_empty) {
                self.error(path, "reference to activity must be non-empty strings");
            }
            return;
        }
        self.kind(activity, path);
        if !python::truth(&activity["name"]) {
            self.error(path, "an activity must have a name");
        }
        if !matches!(activity["timeout"], Value::Number(_) | Value::Bool(_) | Value::Null) {
            self.error(&format!("{path}/timeout"), "activity timeout must be a number");
        } else if self.strict() && map.contains_key("timeout") {
            let message = "an activity's timeout is ignored; set it in the provider";
            self.warning(&format!("{path}/timeout"), message);
        }
        self.pauses(activity, path);
        if map.get("background").is_some_and(|value| !value.is_boolean()) {
            self.error(&format!("{path}/background"), "activity background must be a boolean");
        }
        self.provider(activity, path);
    }

    fn kind(&mut self, activity: &Value, path: &str) {
        match activity.get("type").filter(|value| python::truth(value)) {
            None => self.error(path, "an activity must have a type"),
            Some(kind) if matches!(kind.as_str(), Some("probe" | "action")) => {}
            Some(kind) => {
                let message = format!("'{}' is not a supported activity type", python::text(kind));
                self.error(&format!("{path}/type"), message);
            }
        }
    }

    fn pauses(&mut self, activity: &Value, path: &str) {
        for when in ["before", "after"] {
            let fits = match &activity["pauses"][when] {
                Value::String(text) => text.starts_with("${") && text.ends_with('}'),
                Value::Number(number) => {
                    !self.strict() || number.as_f64().is_some_and(|pause| pause >= 0.0)
                }
                Value::Null => true,
                _ => !self.strict(),
            };
            if !fits {
                let message = format!(
                    "activity {when} pause must be a number or a pattern to a variable from the \
                     configuration or secrets"
                );
                self.error(&format!("{path}/pauses/{when}"), message);
            }
        }
    }

    fn provider(&mut self, activity: &Value, path: &str) {
        let Some(provider) = activity.get("provider").filter(|value| python::truth(value)) else {
            return self.error(path, "an activity requires a provider");
        };
        let path = format!("{path}/provider");
        let kind = &provider["type"];
        match kind.as_str() {
            Some("process") => self.process(activity, provider, &path),
            Some("http") => self.http(provider, &path),
            Some("python") => self.python(activity, provider, &path),
            _ if !python::truth(kind) => self.error(&path, "a provider must have a type"),
            _ => {
                let message = format!("unknown provider type '{}'", python::text(kind));
                self.error(&format!("{path}/type"), message);
            }
        }
    }

    fn process(&mut self, activity: &Value, provider: &Value, at: &str) {
        let path = provider["path"].as_str().unwrap_or("");
        if path.is_empty() {
            return self.error(at, "a process activity must have a path");
        }
        // The Chaos Toolkit expands `~/file` when running, but not when validating.
        let found = self.programs.resolve(path).is_some()
            || process::which(path).is_some()
            || (self.strict() && process::which(&process::expand_user(path)).is_some());
        if !found {
            let name = python::text(&activity["name"]);
            let message = format!("path '{path}' cannot be found, in activity '{name}'");
            self.error(&format!("{at}/path"), message);
        }
        if self.strict() {
            let timeout = &provider["timeout"];
            if !timeout.is_null() && process::seconds(timeout).is_none() {
                let message = "the timeout of a process must be a number of seconds";
                self.error(&format!("{at}/timeout"), message);
            }
        }
    }

    fn http(&mut self, provider: &Value, at: &str) {
        if !python::truth(&provider["url"]) {
            self.error(at, "a HTTP activity must have a URL");
        }
        if provider.get("headers").is_some_and(|value| python::truth(value) && !value.is_object()) {
            let message = "a HTTP activities expect headers as a mapping";
            self.error(&format!("{at}/headers"), message);
        }
    }

    /// Python providers are not supported.
    fn python(&mut self, activity: &Value, provider: &Value, at: &str) {
        let text = |key: &str| provider[key].as_str().unwrap_or("?");
        let (module, function) = (text("module"), text("func"));
        let name = python::text(&activity["name"]);
        let package = module.split('.').next().unwrap_or(module);
        let known = KNOWN_MODULES
            .iter()
            .find(|(known, _)| *known == package)
            .map_or(String::new(), |(_, what)| {
                format!(" (the Chaos Toolkit's extension for {what})")
            });
        let message = format!(
            "python providers are not supported: activity '{name}' calls {module}.{function}{known}. \
             Use a process or http provider, or run this experiment with the Chaos Toolkit itself"
        );
        self.error(&format!("{at}/type"), message);
    }

    /// Checks the tolerance of a probe.
    pub(super) fn tolerance(&mut self, probe: &Value, tolerance: &Value, path: &str) {
        let at = format!("{path}/tolerance");
        if let Some((below, message)) = check_tolerance(tolerance) {
            return self.error(&format!("{at}{below}"), message);
        }
        let kind = tolerance["type"].as_str();
        if kind == Some("probe") {
            self.activity(tolerance, &at);
            if self.strict() && !tolerance["provider"]["arguments"].is_object() {
                let message = "the probe of a tolerance gets the result as an argument called \
                               `value`: its provider needs `arguments`, a map which may be empty";
                self.error(&format!("{at}/provider"), message);
            }
            return;
        }
        if self.strict() && matches!(probe["provider"]["type"].as_str(), Some("process" | "http")) {
            self.never_met(tolerance, kind, &at);
        }
    }

    /// Reports a tolerance that can never match the map that a process or an HTTP call returns.
    fn never_met(&mut self, tolerance: &Value, kind: Option<&str>, at: &str) {
        let targeted = tolerance["target"].as_str().is_some_and(|target| !target.is_empty());
        let parts = "`status`, `stdout`, `stderr` of a process, `status`, `headers`, `body` of an \
                     HTTP call";
        match (tolerance, kind) {
            (Value::Bool(_), _) => {
                self.error(at, "a boolean tolerance is never met: the result is a map");
            }
            (Value::String(text), _) if only_placeholder(text).is_none() => {
                self.error(
                    at,
                    format!(
                        "a string tolerance is never met: the result is a map; use a tolerance of \
                         type regex or jsonpath with a `target`: {parts}"
                    ),
                );
            }
            (_, Some(kind @ ("regex" | "range"))) if !targeted => {
                self.error(at, format!("a {kind} tolerance needs a `target` here: {parts}"));
            }
            _ => {}
        }
    }
}
