//! The XML parser and violation reporting shared by `skep-bpmn` and `skep-dmn`
//! (`docs/adr/0016-one-reader-of-each-format.md`).
//!
//! [`read()`] parses a tree within [limits]. A [`Report`] collects every violation with its element
//! id, line and construct. A [`FileKind`] describes what differs between the formats, such as the
//! names of their elements. [`depth_first`] finds cycles among the references of a model.
//!
//! This crate never interprets elements and does no IO. It takes text, not bytes: `skep-text`
//! decodes them.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]
#![cfg_attr(test, allow(clippy::indexing_slicing))]

mod graph;
pub mod limits;
mod node;
mod read;
mod report;
mod scan;
mod violation;

pub use graph::depth_first;
pub use node::{Node, ZEEBE, nearest_element, nearest_id, text_of};
pub use read::read;
pub use report::{FileKind, Found, Purpose, Report};
pub use violation::{Violation, Violations};

/// The beginning of a text, short enough for a message.
#[must_use]
pub fn shorten(text: &str) -> String {
    match text.char_indices().nth(limits::SHOWN_CHARACTERS_MAX) {
        Some((at, _)) => format!("{}...", text.get(..at).unwrap_or_default()),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests;
