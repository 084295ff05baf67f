//! Collects what is wrong with a file while it is read.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use crate::limits::{FILE_WARNINGS_MAX, ID_CHARACTERS_MAX, VIOLATIONS_MAX};
use crate::node::{Lines, Node, nearest_element};
use crate::shorten;
use crate::violation::{Violation, Violations};

/// What differs between the kinds of files when something is wrong with one.
#[derive(Clone, Copy, Debug)]
pub struct FileKind {
    /// What an element is called, whatever prefix the file uses.
    pub construct: fn(Node<'_>) -> String,
    /// The attributes that may hold the name of an element; the first that is there counts.
    pub names: &'static [&'static str],
    /// What a modeler can use in place of deeply nested elements.
    pub instead_of_nesting: &'static str,
    /// The order in which violations are told.
    pub order: fn(&Found, &Found) -> Ordering,
}

/// A violation and the byte offset of its node.
pub type Found = (u32, Violation);

/// What a file is read for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Somebody deploys it and can correct it.
    Deploy,
    /// It is deployed, and instances need it.
    Run,
}

/// What is wrong with a file, so far.
#[derive(Debug)]
pub struct Report {
    kind: &'static FileKind,
    purpose: Purpose,
    lines: Lines,
    violations: Vec<Found>,
    /// What is in `violations` already: what several elements use may be checked at each use.
    seen: BTreeSet<(u32, String)>,
    left_out: usize,
    warnings: Vec<Violation>,
}

impl Report {
    /// Of a file in which nothing is wrong yet.
    #[must_use]
    pub fn new(text: &str, kind: &'static FileKind, purpose: Purpose) -> Report {
        Report {
            kind,
            purpose,
            lines: Lines::new(text),
            violations: Vec::new(),
            seen: BTreeSet::new(),
            left_out: 0,
            warnings: Vec::new(),
        }
    }

    /// Refuses the file because of this node.
    pub fn refuse(&mut self, node: Node<'_>, reason: impl Into<String>) {
        let reason = reason.into();
        let position = position_of(node);
        if !self.seen.insert((position, reason.clone())) {
            return;
        }
        if self.violations.len() >= VIOLATIONS_MAX {
            self.left_out += 1;
            return;
        }
        let violation = self.finding(node, reason);
        self.violations.push((position, violation));
    }

    /// [`Report::refuse`] for a reader that then has no result: always `None`.
    pub fn refused<T>(&mut self, node: Node<'_>, reason: impl Into<String>) -> Option<T> {
        self.refuse(node, reason);
        None
    }

    /// Refuses an id that is too long to be a key.
    pub fn check_id_length(&mut self, node: Node<'_>, id: &str) {
        if id.chars().count() > ID_CHARACTERS_MAX {
            let id = shorten(id);
            let reason =
                format!("the id `{id}` is longer than {ID_CHARACTERS_MAX} characters; shorten it");
            self.refuse(node, reason);
        }
    }

    /// Refuses to deploy the file because of this node. It can be run nonetheless, and some are deployed
    /// that have it: every rule that is added to a release is of this kind.
    pub fn refuse_deployment(&mut self, node: Node<'_>, reason: impl Into<String>) {
        match self.purpose {
            Purpose::Deploy => self.refuse(node, reason),
            Purpose::Run => self.warn(node, reason),
        }
    }

    /// Whether somebody reads the warnings.
    #[must_use]
    pub fn is_for_deployment(&self) -> bool {
        self.purpose == Purpose::Deploy
    }

    /// Refuses the file for a reason that stands before all others.
    pub fn refuse_file(&mut self, reason: &str) {
        self.violations.push((0, Violation::of_file(0, reason)));
    }

    /// Whether there is a reason against this very node. What follows from that is no finding of its
    /// own.
    #[must_use]
    pub fn is_refused(&self, node: Node<'_>) -> bool {
        let position = position_of(node);
        let from = (position, String::new());
        self.seen.range(from..).next().is_some_and(|(found, _)| *found == position)
    }

    /// Says something about this node that does not make the file wrong.
    pub fn warn(&mut self, node: Node<'_>, text: impl Into<String>) {
        let text = match self.warnings.len().cmp(&FILE_WARNINGS_MAX) {
            Ordering::Less => text.into(),
            Ordering::Equal => {
                format!("warnings beyond the first {FILE_WARNINGS_MAX} are not shown")
            }
            Ordering::Greater => return,
        };
        self.warnings.push(self.finding(node, text));
    }

    /// The place of a node, as a finding without a reason.
    #[must_use]
    pub fn place_of(&self, node: Node<'_>) -> Violation {
        self.finding(node, String::new())
    }

    /// The line of a node, from 1.
    #[must_use]
    pub fn line_of(&self, node: Node<'_>) -> u32 {
        self.lines.of(node)
    }

    /// The warnings since the last call.
    pub fn take_warnings(&mut self) -> Vec<Violation> {
        std::mem::take(&mut self.warnings)
    }

    /// How many violations there are.
    #[must_use]
    pub fn violations_count(&self) -> usize {
        self.violations.len()
    }

    /// Everything that is wrong in the order of the file, or nothing.
    ///
    /// # Errors
    /// All violations, if there are any.
    pub fn finish(mut self) -> Result<(), Violations> {
        if self.violations.is_empty() {
            return Ok(());
        }
        self.violations.sort_by(self.kind.order);
        let mut violations: Vec<Violation> =
            self.violations.into_iter().map(|(_, violation)| violation).collect();
        if self.left_out > 0 {
            let more = format!("{} more violations are not shown", self.left_out);
            violations.push(Violation::of_file(0, more));
        }
        Err(Violations { violations })
    }

    fn finding(&self, node: Node<'_>, reason: String) -> Violation {
        let element = nearest_element(node);
        let attribute = |name: &str| element.and_then(|found| found.attribute(name));
        let name = self.kind.names.iter().find_map(|name| attribute(name)).unwrap_or_default();
        // Names have line breaks where the modeler shows them.
        let words: Vec<&str> = name.split_whitespace().collect();
        Violation {
            element_id: attribute("id").unwrap_or_default().to_owned(),
            element_name: shorten(&words.join(" ")),
            line: self.lines.of(node),
            construct: (self.kind.construct)(node),
            reason,
        }
    }
}

fn position_of(node: Node<'_>) -> u32 {
    u32::try_from(node.range().start).unwrap_or(u32::MAX)
}
