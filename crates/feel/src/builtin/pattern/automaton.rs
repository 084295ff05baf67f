//! Matching in linear time, with the automata of `regex-automata`.
//!
//! They have no look-around, and only simple anchors. So whether their result is exact depends on the pattern and on
//! the text: Java's `$` is the end of the text only if no line terminator ends it.

use regex_automata::meta::Regex;
use regex_syntax::hir::{self, Hir, Look};

use super::anchor::is_combining_mark;
use super::syntax::{Anchor, Node, Terminators};
use crate::limits::REGEX_MEMORY_BYTES_MAX;

/// The line terminators of Java that the automata do not know.
const OTHER_TERMINATORS: [char; 3] = ['\u{85}', '\u{2028}', '\u{2029}'];

#[derive(Debug)]
pub(super) struct Automaton {
    pub(super) regex: Regex,
    /// The distinct anchors of the pattern.
    anchors: Vec<Anchor>,
    /// A loop whose body can match the empty string finds the same texts, but may end elsewhere in them.
    pub(super) has_exact_positions: bool,
}

impl Automaton {
    /// `None` if the pattern needs backtracking, or too much memory.
    pub(super) fn of(root: &Node) -> Option<Automaton> {
        let mut anchors = Vec::new();
        let hir = translate(root, &mut anchors)?;
        let config = Regex::config().nfa_size_limit(Some(REGEX_MEMORY_BYTES_MAX)).dfa(false);
        let regex = Regex::builder().configure(config).build_from_hir(&hir).ok()?;
        let repeats_nothing = |node: &Node| match node {
            Node::Repeat(quantifier, body) => quantifier.max != Some(1) && body.lengths().0 == 0,
            _ => false,
        };
        Some(Automaton { regex, anchors, has_exact_positions: !root.any(&repeats_nothing) })
    }

    /// Whether the anchors hold at the same positions of this text as those of the pattern.
    pub(super) fn is_exact_for(&self, text: &str) -> bool {
        let knows = |it: Terminators| it == Terminators::Unix || !text.contains(OTHER_TERMINATORS);
        self.anchors.iter().all(|anchor| match *anchor {
            Anchor::LastLineEnd(it) => !text.ends_with(it.characters()),
            Anchor::LineStart(it) => {
                !text.is_empty() && !text.ends_with(it.characters()) && knows(it)
            }
            Anchor::LineEnd(it) => knows(it),
            Anchor::WordBoundary { is_unicode: false, is_negated: false } => {
                !text.contains(is_combining_mark)
            }
            Anchor::WordBoundary { .. } => text.is_ascii(),
            _ => true,
        })
    }
}

fn translate(node: &Node, anchors: &mut Vec<Anchor>) -> Option<Hir> {
    let children = node.children().iter().map(|child| translate(child, anchors));
    let mut children = children.collect::<Option<Vec<Hir>>>()?;
    Some(match node {
        Node::Class(class) => Hir::class(hir::Class::Unicode(class.clone())),
        Node::Anchor(anchor) => {
            if !anchors.contains(anchor) {
                anchors.push(*anchor);
            }
            Hir::look(look(*anchor)?)
        }
        Node::Group(number, _) => {
            let (index, sub) = (u32::try_from(*number).ok()?, Box::new(children.pop()?));
            Hir::capture(hir::Capture { index, name: None, sub })
        }
        Node::Sequence(_) => Hir::concat(children),
        Node::Alternatives(_) => Hir::alternation(children),
        Node::Repeat(it, _) => {
            let sub = Box::new(children.pop()?);
            Hir::repetition(hir::Repetition { min: it.min, max: it.max, greedy: it.is_greedy, sub })
        }
        Node::BackReference(_) | Node::Atomic(_) | Node::LookAround { .. } => return None,
    })
}

fn look(anchor: Anchor) -> Option<Look> {
    Some(match anchor {
        Anchor::TextStart => Look::Start,
        Anchor::TextEnd | Anchor::LastLineEnd(_) => Look::End,
        Anchor::XPathLineStart | Anchor::LineStart(Terminators::Unix) => Look::StartLF,
        Anchor::LineStart(Terminators::Java) => Look::StartCRLF,
        Anchor::LineEnd(Terminators::Unix) => Look::EndLF,
        Anchor::LineEnd(Terminators::Java) => Look::EndCRLF,
        Anchor::WordBoundary { is_negated: false, .. } => Look::WordAscii,
        Anchor::WordBoundary { is_negated: true, .. } => Look::WordAsciiNegate,
        Anchor::PreviousMatch => return None,
    })
}
