//! Rejection reasons of a deployment: one per validation error in its files.

use skep_bpmn::{Violation, Violations};
use skep_protocol::ResourceRecord;

/// Something that is wrong with the files of a deployment.
#[derive(Debug)]
pub(super) struct Refusal<'a> {
    /// The file; nothing when the reason is about all of them together.
    pub(super) file: Option<&'a ResourceRecord>,
    pub(super) reason: Reason<'a>,
}

#[derive(Debug)]
pub(super) enum Reason<'a> {
    /// Violations reported by the model parser.
    Model(Violations),
    /// About one element.
    Element { id: String, name: String, text: String },
    /// Something in another file has the same id: either can be deployed without the other.
    SameId { what: &'static str, id: String, other: &'a ResourceRecord },
    /// About the file.
    File(String),
}

impl From<Violations> for Reason<'_> {
    fn from(violations: Violations) -> Self {
        Self::Model(violations)
    }
}

impl<'a> Refusal<'a> {
    pub(super) fn of(file: &'a ResourceRecord, reason: impl Into<Reason<'a>>) -> Self {
        Self { file: Some(file), reason: reason.into() }
    }

    /// The reason, behind the name of its file.
    pub(super) fn told(&self) -> String {
        let reason = match &self.reason {
            Reason::Model(violations) => violations.to_string(),
            Reason::Element { id, text, .. } => format!("element '{id}': {text}"),
            Reason::SameId { what, id, other } => same_id(what, id, other),
            Reason::File(text) => text.clone(),
        };
        match self.file {
            Some(file) => format!("'{}': {reason}", file.name),
            None => reason,
        }
    }

    /// The same as findings, each with its place.
    pub(super) fn into_violations(self) -> Vec<Violation> {
        match self.reason {
            Reason::Model(violations) => violations.violations,
            Reason::Element { id, name, text } => {
                let element_name = if name == id { String::new() } else { name };
                let of_file = Violation::of_file(0, text);
                vec![Violation { element_id: id, element_name, ..of_file }]
            }
            Reason::SameId { what, id, other } => {
                vec![Violation::of_file(0, same_id(what, &id, other))]
            }
            Reason::File(text) => vec![Violation::of_file(0, text)],
        }
    }
}

fn same_id(what: &str, id: &str, other: &ResourceRecord) -> String {
    let other = &other.name;
    format!("the {what} id '{id}' is used twice in this deployment, also in '{other}'")
}
