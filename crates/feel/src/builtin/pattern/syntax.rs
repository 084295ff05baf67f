//! The syntax tree that the parsers of both dialects produce.

pub(super) use regex_syntax::hir::ClassUnicode as Class;
use regex_syntax::hir::{self, ClassUnicodeRange, HirKind};

/// A regular expression. It nests no deeper than the parsers allow, so its functions may recurse.
#[derive(Debug)]
pub(super) enum Node {
    /// One character. Case folding is already applied.
    Class(Class),
    Anchor(Anchor),
    /// The capturing group with this number.
    Group(usize, Box<Node>),
    Sequence(Vec<Node>),
    Alternatives(Vec<Node>),
    Repeat(Quantifier, Box<Node>),
    BackReference(BackReference),
    /// Keeps its first match.
    Atomic(Box<Node>),
    LookAround {
        is_behind: bool,
        is_negated: bool,
        node: Box<Node>,
    },
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Quantifier {
    pub(super) min: u32,
    pub(super) max: Option<u32>,
    pub(super) is_greedy: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct BackReference {
    pub(super) group: usize,
    pub(super) folding: Folding,
    /// Whether a group without a match counts as the empty string, as in XPath. In Java the reference fails.
    pub(super) is_unset_empty: bool,
}

/// Which letters match in either case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Folding {
    None,
    Ascii,
    Unicode,
}

/// A condition on a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Anchor {
    TextStart,
    TextEnd,
    /// Where the previous match ended.
    PreviousMatch,
    /// The start of the text, or after any `\n`.
    XPathLineStart,
    /// The start of the text or after a line terminator, but never the end of the text.
    LineStart(Terminators),
    LineEnd(Terminators),
    /// The end of the text, or before a line terminator that ends it.
    LastLineEnd(Terminators),
    WordBoundary {
        is_unicode: bool,
        is_negated: bool,
    },
}

/// What ends a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Terminators {
    /// Only `\n`.
    Unix,
    /// Also `\r`, `\r\n`, U+0085, U+2028 and U+2029.
    Java,
}

impl Terminators {
    pub(super) fn characters(self) -> &'static [char] {
        match self {
            Self::Unix => &['\n'],
            Self::Java => &['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}'],
        }
    }
}

/// A parsed pattern.
#[derive(Debug)]
pub(super) struct Pattern {
    pub(super) root: Node,
    /// The number of capturing groups.
    pub(super) groups: usize,
    /// The names of groups, with their numbers.
    pub(super) names: Vec<(String, usize)>,
}

/// Why a pattern cannot run.
#[derive(Debug)]
pub(super) enum PatternError {
    /// The dialect rejects it, so the function returns null.
    Invalid(String),
    /// It may be valid, so null would be a wrong result.
    Unsupported(String),
}

impl Node {
    pub(super) fn children(&self) -> &[Node] {
        match self {
            Self::Class(_) | Self::Anchor(_) | Self::BackReference(_) => &[],
            Self::Sequence(nodes) | Self::Alternatives(nodes) => nodes,
            Self::Group(_, node)
            | Self::Repeat(_, node)
            | Self::Atomic(node)
            | Self::LookAround { node, .. } => std::slice::from_ref(node),
        }
    }

    /// Whether this node or one below it meets a condition.
    pub(super) fn any(&self, condition: &impl Fn(&Node) -> bool) -> bool {
        condition(self) || self.children().iter().any(|child| child.any(condition))
    }

    /// The fewest and the most characters of a match. `usize::MAX` stands for no bound.
    pub(super) fn lengths(&self) -> (usize, usize) {
        match self {
            Self::Class(_) => (1, 1),
            Self::Anchor(_) | Self::LookAround { .. } => (0, 0),
            Self::BackReference(_) => (0, usize::MAX),
            Self::Group(_, node) | Self::Atomic(node) => node.lengths(),
            Self::Sequence(nodes) => nodes
                .iter()
                .map(Self::lengths)
                .fold((0, 0), |sum, it| (sum.0.saturating_add(it.0), sum.1.saturating_add(it.1))),
            Self::Alternatives(nodes) => {
                let lengths = nodes.iter().map(Self::lengths);
                lengths.fold((usize::MAX, 0), |all, it| (all.0.min(it.0), all.1.max(it.1)))
            }
            Self::Repeat(quantifier, node) => {
                let (min, max) = node.lengths();
                let count = quantifier.max.map_or(usize::MAX, |it| it as usize);
                (min.saturating_mul(quantifier.min as usize), max.saturating_mul(count))
            }
        }
    }
}

/// The characters from `first` to `last`.
pub(super) fn range(first: char, last: char) -> Class {
    Class::new([ClassUnicodeRange::new(first, last)])
}

/// A class in the syntax of `regex-syntax`, which has the Unicode tables.
pub(super) fn class_of(text: &str, ignores_case: bool) -> Option<Class> {
    let mut parser = regex_syntax::ParserBuilder::new().case_insensitive(ignores_case).build();
    match parser.parse(text).ok()?.into_kind() {
        HirKind::Class(hir::Class::Unicode(class)) => Some(class),
        HirKind::Class(hir::Class::Bytes(class)) => class.to_unicode_class(),
        HirKind::Literal(hir::Literal(bytes)) => {
            let character = std::str::from_utf8(&bytes).ok()?.chars().next()?;
            Some(range(character, character))
        }
        _ => None,
    }
}

pub(super) fn contains(class: &Class, character: char) -> bool {
    let ranges = class.ranges();
    let index = ranges.partition_point(|range| range.end() < character);
    ranges.get(index).is_some_and(|range| range.start() <= character)
}
