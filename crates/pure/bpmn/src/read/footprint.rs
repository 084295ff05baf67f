//! Estimates the memory of a parsed process, for the budget of a cache.

use crate::model::Element;
use crate::read::draft::ProcessDraft;
use crate::read::value::expression_text;

/// Overhead of one allocated text.
const TEXT_BYTES: usize = 32;
/// A parsed expression: its fixed part, and the syntax tree for each byte of its text.
const EXPRESSION_BYTES: usize = 512;
const EXPRESSION_BYTES_PER_BYTE: usize = 24;

pub(super) fn estimate(draft: &ProcessDraft<'_>) -> usize {
    let nodes = draft.elements.first().into_iter().flat_map(|process| process.node.descendants());
    let texts = nodes.flat_map(|node| {
        let content = node.text().filter(|text| node.is_text() && !text.trim().is_empty());
        node.attributes().map(|attribute| attribute.value()).chain(content)
    });
    let bytes = texts.map(|text| match expression_text(text) {
        Some(feel) => EXPRESSION_BYTES + EXPRESSION_BYTES_PER_BYTE * feel.len(),
        None => TEXT_BYTES + text.len(),
    });
    draft.elements.len() * size_of::<Element>() + bytes.sum::<usize>()
}
