//! Experiment validation, with the Chaos Toolkit's messages in its order. Strict mode adds checks that it lacks. All
//! findings are reported, not only the first.

mod activity;
mod control;

use serde_json::Value;

use super::{Document, Finding};
use crate::configuration;
use crate::options::{HypothesisStrategy, Mode, RollbackStrategy, Variables};
use crate::program::Programs;

/// The state of one validation.
pub(crate) struct Check<'a> {
    pub(crate) document: &'a Document,
    pub(crate) mode: Mode,
    pub(crate) programs: &'a dyn Programs,
    pub(crate) findings: Vec<Finding>,
}

/// Everything that is wrong with an experiment. With [`Mode::Compat`] only what the Chaos Toolkit looks at.
pub(crate) fn check(
    document: &Document,
    mode: Mode,
    programs: &dyn Programs,
    variables: &Variables,
) -> Vec<Finding> {
    let mut check = Check { document, mode, programs, findings: Vec::new() };
    if document.value.as_object().is_none_or(serde_json::Map::is_empty) {
        check.error("", "an empty experiment is not an experiment");
        return check.findings;
    }
    check.head();
    check.findings.extend(configuration::check(document, mode, variables));
    if check.strict() {
        check.dynamic_configuration();
    }
    check.hypothesis();
    check.method();
    check.rollbacks();
    check.runtime();
    check.deprecations();
    check.controls();
    check.findings
}

impl<'a> Check<'a> {
    pub(crate) fn strict(&self) -> bool {
        self.mode == Mode::Strict
    }

    pub(crate) fn error(&mut self, path: &str, message: impl Into<String>) {
        self.findings.push(self.document.finding(path, message));
    }

    pub(crate) fn warning(&mut self, path: &str, message: impl Into<String>) {
        let finding = Finding { warning: true, ..self.document.finding(path, message) };
        self.findings.push(finding);
    }

    /// The items of a top-level list.
    fn list(&mut self, name: &str) -> &'a [Value] {
        let list = &self.document.value[name];
        if !list.is_array() && !list.is_null() {
            self.error(&format!("/{name}"), format!("`{name}` must be a list"));
        }
        super::items(list)
    }

    fn head(&mut self) {
        for name in ["title", "description"] {
            match self.document.value.get(name) {
                Some(Value::String(text)) if !text.is_empty() => {}
                Some(other) if crate::python::truth(other) => {
                    self.error(&format!("/{name}"), format!("experiment {name} must be a string"));
                }
                _ => self.error(&format!("/{name}"), format!("experiment requires a {name}")),
            }
        }
        for (index, tag) in self.list("tags").iter().enumerate() {
            if tag.as_str().is_none_or(str::is_empty) {
                let path = format!("/tags/{index}");
                self.error(&path, "experiment tags must be a non-empty string");
            }
        }
        for (index, extension) in self.list("extensions").iter().enumerate() {
            let name = extension["name"].as_str();
            if name.is_none_or(|name| name.trim().is_empty()) {
                let path = format!("/extensions/{index}");
                self.error(&path, "All extensions require a non-empty name");
            }
        }
        for name in ["configuration", "secrets"] {
            if self.document.value.get(name).is_some_and(|value| !value.is_object()) {
                self.error(&format!("/{name}"), format!("`{name}` must be a map"));
            }
        }
    }

    fn dynamic_configuration(&mut self) {
        for (key, value) in self.document.value["configuration"].as_object().into_iter().flatten() {
            if value["type"] == "probe" {
                self.activity(value, &format!("/configuration/{key}"));
            }
        }
    }

    fn hypothesis(&mut self) {
        let at = "/steady-state-hypothesis";
        let hypothesis = match self.document.value.get("steady-state-hypothesis") {
            None | Some(Value::Null) => return,
            Some(Value::Object(map)) => map,
            Some(_) => return self.error(at, "the steady state hypothesis must be a map"),
        };
        if hypothesis.get("title").and_then(Value::as_str).is_none_or(str::is_empty) {
            self.error(at, "hypothesis requires a title");
        }
        let probes = match hypothesis.get("probes") {
            None | Some(Value::Null) => return,
            Some(Value::Array(probes)) => probes,
            Some(_) => return self.error(&format!("{at}/probes"), "`probes` must be a list"),
        };
        for (index, probe) in probes.iter().enumerate() {
            let path = format!("{at}/probes/{index}");
            self.activity(probe, &path);
            if !probe.is_object() {
                continue;
            }
            match probe.get("tolerance") {
                None => self.error(&path, "hypothesis probe must have a tolerance entry"),
                Some(tolerance) => self.tolerance(probe, tolerance, &path),
            }
            if self.strict() && probe["type"].as_str() == Some("action") {
                self.error(&path, "the steady state hypothesis is made of probes, not actions");
            }
            self.reference(probe, &path);
        }
    }

    fn method(&mut self) {
        if self.document.value.get("method").is_none_or(Value::is_null) {
            // The Chaos Toolkit prints the trailing space too.
            return self.error(
                "",
                "an experiment requires a method, which can be empty for only checking steady \
                 state hypothesis ",
            );
        }
        for (index, activity) in self.list("method").iter().enumerate() {
            let path = format!("/method/{index}");
            self.activity(activity, &path);
            if activity["ref"] != "" {
                self.resolve(activity, &path);
            }
            self.judged_tolerance(activity, &path);
        }
    }

    fn rollbacks(&mut self) {
        for (index, activity) in self.list("rollbacks").iter().enumerate() {
            let path = format!("/rollbacks/{index}");
            self.activity(activity, &path);
            self.reference(activity, &path);
            self.judged_tolerance(activity, &path);
        }
    }

    /// Tolerances outside the hypothesis count only in strict mode.
    fn judged_tolerance(&mut self, activity: &Value, path: &str) {
        if let Some(tolerance) = activity.get("tolerance").filter(|_| self.strict()) {
            self.tolerance(activity, tolerance, path);
        }
    }

    /// Checks a reference outside the method, which the Chaos Toolkit does not.
    fn reference(&mut self, activity: &Value, path: &str) {
        if self.strict() {
            self.resolve(activity, path);
        }
    }

    fn resolve(&mut self, activity: &Value, path: &str) {
        if let Some(name) = activity["ref"].as_str()
            && super::referenced(&self.document.value, name).is_none()
        {
            let message =
                format!("referenced activity '{name}' could not be found in the experiment");
            self.error(&format!("{path}/ref"), message);
        }
    }

    /// Validates the strategies in the file. The Chaos Toolkit crashes on invalid ones.
    fn runtime(&mut self) {
        if !self.strict() {
            return;
        }
        let experiment = &self.document.value;
        if let Err(message) = super::strategy::<HypothesisStrategy>(experiment, "hypothesis") {
            self.error("/runtime/hypothesis/strategy", message);
        }
        if let Err(message) = super::strategy::<RollbackStrategy>(experiment, "rollbacks") {
            self.error("/runtime/rollbacks/strategy", message);
        }
    }

    fn deprecations(&mut self) {
        let document = self.document;
        let arguments = super::activities(&document.value).find_map(|(path, activity)| {
            let provider = activity.get("provider")?;
            let is_map = provider.get("type")?.as_str() == Some("process")
                && provider.get("arguments")?.is_object();
            is_map.then(|| format!("{path}/provider/arguments"))
        });
        if let Some(path) = arguments {
            self.warning(
                &path,
                "Process arguments should now be a list to keep the ordering of the arguments. \
                 Dictionary arguments are deprecated for process activities.",
            );
        }
    }
}

#[cfg(test)]
mod tests;
