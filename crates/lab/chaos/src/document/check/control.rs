//! Validation of controls, the Chaos Toolkit's Python hooks, which are not supported.

use serde_json::Value;

use super::Check;
use crate::document::{activities, items};
use crate::python;

impl Check<'_> {
    /// Checks the controls of the experiment, the hypothesis and the activities.
    pub(super) fn controls(&mut self) {
        let controls = all_controls(&self.document.value);
        let named: Vec<&str> = controls
            .iter()
            .filter(|(_, control)| control.get("ref").is_none())
            .filter_map(|(_, control)| control["name"].as_str())
            .collect();
        for (path, control) in &controls {
            let reference = control["ref"].as_str();
            if reference.is_some_and(|reference| !named.contains(&reference)) {
                // The Chaos Toolkit prints these braces too.
                self.error(path, "Control reference '{}' declaration cannot be found");
            }
            let Some(name) = control.get("name") else {
                self.error(path, "A control must have a `name` property");
                continue;
            };
            let name = python::text(name);
            let Some(provider) = control.get("provider") else {
                self.error(path, format!("Control '{name}' must have a `provider` property"));
                continue;
            };
            let scope = control.get("scope").filter(|scope| python::truth(scope));
            if scope.is_some_and(|scope| !matches!(scope.as_str(), Some("before" | "after"))) {
                let message =
                    format!("Control '{name}' scope property must be 'before' or 'after' only");
                self.error(&format!("{path}/scope"), message);
            }
            if provider["type"].as_str() == Some("python") {
                self.python_control(&name, provider, path);
            }
        }
    }

    fn python_control(&mut self, name: &str, provider: &Value, path: &str) {
        let module = provider["module"].as_str().unwrap_or("");
        if module.is_empty() {
            return self.error(path, format!("Control '{name}' must have a module path"));
        }
        if self.strict() {
            let message = format!(
                "python controls are not supported: control '{name}' is the module '{module}'. \
                 Remove it, or run with --compat, which ignores it"
            );
            return self.error(&format!("{path}/provider"), message);
        }
        let message = format!(
            "Could not find Python module '{module}' in control '{name}'. Did you install the \
             Python module? The experiment will carry on running nonetheless."
        );
        self.warning(path, message);
    }
}

/// Every control with its path in the document.
fn all_controls(experiment: &Value) -> Vec<(String, &Value)> {
    let hypothesis = &experiment["steady-state-hypothesis"];
    let owners = [(String::new(), experiment), ("/steady-state-hypothesis".to_owned(), hypothesis)];
    let mut all = Vec::new();
    for (path, owner) in owners.into_iter().chain(activities(experiment)) {
        let controls = items(&owner["controls"]).iter().enumerate();
        all.extend(controls.map(|(index, control)| (format!("{path}/controls/{index}"), control)));
    }
    all
}
