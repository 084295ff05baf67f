//! The files of a folder that are not deployed, and why.

use std::collections::BTreeMap;

use skep_bpmn::Violation;

use crate::models::ModelFile;

/// The errors by file index.
#[derive(Debug, Default)]
pub(super) struct Refused(pub(super) BTreeMap<usize, Vec<Violation>>);

impl Refused {
    /// The files that fail the local validation.
    pub(super) fn by_trial(files: &[ModelFile]) -> Self {
        let refused = files.iter().enumerate().filter(|(_, it)| !it.trial.refusals.is_empty());
        let mut refused = Self(refused.map(|(at, it)| (at, it.trial.refusals.clone())).collect());
        refused.spread(files);
        refused
    }

    pub(super) fn add(&mut self, file: usize, reason: impl Into<String>) {
        self.0.entry(file).or_default().push(Violation::of_file(0, reason));
    }

    pub(super) fn has(&self, file: usize) -> bool {
        self.0.contains_key(&file)
    }

    /// Also refuses the files that depend on a refused one. A server would accept them alone, and they would fail at
    /// run time.
    pub(super) fn spread(&mut self, files: &[ModelFile]) {
        if self.0.is_empty() {
            return;
        }
        loop {
            let before = self.0.len();
            for (at, file) in files.iter().enumerate() {
                if self.has(at) {
                    continue;
                }
                let needed = file.trial.needs.iter().find(|needed| self.has(**needed));
                if let Some(other) = needed.and_then(|needed| files.get(*needed)) {
                    let other = other.path.display();
                    self.add(at, format!("it must be deployed with {other}, which was refused"));
                } else if let Some(id) = file.trial.missing.first() {
                    self.add(
                        at,
                        format!(
                            "it references `{id}` with deployment binding, but no valid file defines that ID"
                        ),
                    );
                }
            }
            if self.0.len() == before {
                return;
            }
        }
    }

    /// Adds the errors of a server's rejection, in which each begins with `'NAME': ` and may continue on further lines.
    /// Returns whether it named any file.
    pub(super) fn by_server(&mut self, message: &str, files: &[ModelFile], sent: &[usize]) -> bool {
        let named = |line: &str| {
            sent.iter().find_map(|at| {
                let name = &files.get(*at)?.resource.name;
                let reason = line.strip_prefix('\'')?.strip_prefix(name.as_str())?;
                Some((*at, reason.strip_prefix("': ")?.to_owned()))
            })
        };
        let mut found: Vec<(usize, String)> = Vec::new();
        for line in message.lines() {
            match (named(line), found.last_mut()) {
                (Some(next), _) => found.push(next),
                (None, Some((_, reason))) => {
                    reason.push('\n');
                    reason.push_str(line);
                }
                (None, None) => {}
            }
        }
        let is_any = !found.is_empty();
        found.into_iter().for_each(|(at, reason)| self.add(at, reason));
        self.spread(files);
        is_any
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::validate;

    fn files(contents: &[(&str, &str)]) -> Vec<ModelFile> {
        validate(
            contents
                .iter()
                .map(|(name, text)| ((*text).into(), name.into(), (*name).to_owned()))
                .collect(),
        )
    }

    #[test]
    fn what_a_server_says_is_about_the_file_that_it_names() {
        let files = files(&[("a.form", r#"{"id": "a"}"#), ("b.form", r#"{"id": "b"}"#)]);
        let mut refused = Refused::by_trial(&files);
        assert!(refused.0.is_empty());
        assert!(!refused.by_server("Expected another tenant", &files, &[0, 1]));
        let message = "Expected to deploy:\n'b.form': ERROR: two things:\n  - one\n  - two";
        assert!(refused.by_server(message, &files, &[0, 1]));
        assert_eq!(refused.0.keys().collect::<Vec<_>>(), [&1]);
        assert_eq!(refused.0[&1][0].reason, "ERROR: two things:\n  - one\n  - two");
    }

    #[test]
    fn what_needs_a_refused_file_is_refused() {
        let parent = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
            <process id="parent" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="c"/>
            <callActivity id="c"><extensionElements><z:calledElement processId="child" bindingType="deployment"/>
            </extensionElements></callActivity></process></definitions>"#;
        let refused = Refused::by_trial(&files(&[("parent.bpmn", parent), ("child.bpmn", "")]));
        assert!(refused.has(0) && refused.has(1), "{refused:?}");
        assert!(refused.0[&0][0].reason.contains("`child`"), "{refused:?}");
        // A server takes it alone, too.
        assert!(!Refused::by_trial(&files(&[("parent.bpmn", parent)])).has(0));
    }
}
