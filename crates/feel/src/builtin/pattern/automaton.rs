//! Matching in linear time, with the automata of `regex-automata`.
//!
//! A lazy DFA finds the bounds of a match. Each call builds its own, so the work that it reports depends only on the
//! pattern and the text.
//!
//! Automata have no look-around, and only simple anchors. So whether their result is exact depends on the pattern and on
//! the text: Java's `$` is the end of the text only if no line terminator ends it.

use regex_automata::hybrid::dfa::DFA;
use regex_automata::hybrid::regex::{Cache, Regex};
use regex_automata::nfa::thompson::pikevm::PikeVM;
use regex_automata::nfa::thompson::{self, WhichCaptures};
use regex_automata::{Anchored, Input, MatchKind};
use regex_syntax::hir::{self, Hir, Look};

use super::anchor::is_combining_mark;
use super::backtracking::Groups;
use super::syntax::{Anchor, Node, Terminators};
use crate::limits::REGEX_MEMORY_BYTES_MAX;

/// The line terminators of Java that the automata do not know.
const OTHER_TERMINATORS: [char; 3] = ['\u{85}', '\u{2028}', '\u{2029}'];

/// Bytes of text that a DFA reads in about the time of a step.
const READ_BYTES_A_STEP: usize = 8;

/// Bytes of DFA states that are built in about the time of a step.
const BUILT_BYTES_A_STEP: usize = 2;

/// The DFA's states exceed [`REGEX_MEMORY_BYTES_MAX`].
pub(super) struct TooLarge;

pub(super) struct Automaton {
    regex: Regex,
    cache: Cache,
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
        let dfa = |nfa: thompson::Config, kind: MatchKind| {
            let nfa = nfa.nfa_size_limit(Some(REGEX_MEMORY_BYTES_MAX));
            let nfa = thompson::Compiler::new().configure(nfa).build_from_hir(&hir).ok()?;
            let config = DFA::config().match_kind(kind).cache_capacity(REGEX_MEMORY_BYTES_MAX);
            let config = config.skip_cache_capacity_check(true).minimum_cache_clear_count(Some(0));
            DFA::builder().configure(config).build_from_nfa(nfa).ok()
        };
        let reverse = thompson::Config::new().reverse(true).which_captures(WhichCaptures::None);
        let regex = Regex::builder().build_from_dfas(
            dfa(thompson::Config::new(), MatchKind::LeftmostFirst)?,
            dfa(reverse, MatchKind::All)?,
        );
        let cache = regex.create_cache();
        let repeats_nothing = |node: &Node| match node {
            Node::Repeat(quantifier, body) => quantifier.max != Some(1) && body.lengths().0 == 0,
            _ => false,
        };
        Some(Automaton { regex, cache, anchors, has_exact_positions: !root.any(&repeats_nothing) })
    }

    /// The steps of all its searches so far.
    pub(super) fn steps(&self) -> u64 {
        let (forward, reverse) = self.cache.as_parts();
        let read = forward.search_total_len() + reverse.search_total_len();
        (read / READ_BYTES_A_STEP + self.cache.memory_usage() / BUILT_BYTES_A_STEP) as u64
    }

    /// The bounds of the first match that starts at `from` or later.
    pub(super) fn find(
        &mut self,
        text: &str,
        from: usize,
    ) -> Result<Option<(usize, usize)>, TooLarge> {
        let found = self.regex.try_search(&mut self.cache, &Input::new(text).range(from..));
        Ok(found.map_err(|_| TooLarge)?.map(|it| (it.start(), it.end())))
    }

    /// The groups of the match with these bounds, in time proportional to its length times the states.
    pub(super) fn groups(&self, text: &str, (start, end): (usize, usize)) -> Option<Groups> {
        let machine = PikeVM::new_from_nfa(self.regex.forward().get_nfa().clone()).ok()?;
        let mut captures = machine.create_captures();
        let input = Input::new(text).range(start..end).anchored(Anchored::Yes);
        machine.search(&mut machine.create_cache(), &input, &mut captures);
        let groups = captures.iter().map(|span| span.map(|it| (it.start, it.end)));
        captures.is_match().then(|| groups.collect())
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

#[cfg(test)]
mod tests {
    use skep_random::feel::choices::Random;
    use skep_random::feel::patterns;

    use super::Automaton;
    use crate::builtin::pattern::backtracking::Search;
    use crate::builtin::pattern::java;
    use crate::builtin::pattern::program::Program;

    fn automaton(pattern: &str) -> Automaton {
        Automaton::of(&java::parse(pattern, "").unwrap().root).unwrap()
    }

    #[test]
    fn a_search_is_charged_for_the_text_that_it_reads() {
        let text = "A".repeat(80_000);
        for (pattern, reads_all) in [("[A-Z]+?", false), (".*[^A-Z]|[A-Z]", true)] {
            let mut automaton = automaton(pattern);
            let before = automaton.steps();
            assert_eq!(automaton.find(&text, 0).ok(), Some(Some((0, 1))));
            assert_eq!(automaton.steps() - before >= 10_000, reads_all, "{pattern}");
        }
    }

    #[test]
    fn an_exact_automaton_finds_what_backtracking_finds() {
        let (mut random, mut compared) = (Random(66), 0);
        for _ in 0..5_000 {
            let pattern = format!("({})", patterns::pattern(&mut random, 2));
            let Ok(parsed) = java::parse(&pattern, "") else { continue };
            let Some(mut automaton) = Automaton::of(&parsed.root) else { continue };
            let (program, text) = (Program::of(&parsed), patterns::text(&mut random));
            if !automaton.is_exact_for(&text) {
                continue;
            }
            for from in (0..=text.len()).filter(|it| text.is_char_boundary(*it)) {
                let expected = Search::new(&program, &text, from, 1_000_000).find(from).unwrap();
                let found = automaton.find(&text, from).ok().unwrap();
                assert_eq!(found.is_some(), expected.is_some(), "{pattern} in {text:?}");
                if let (Some(bounds), Some(expected), true) =
                    (found, expected, automaton.has_exact_positions)
                {
                    let groups = automaton.groups(&text, bounds).unwrap();
                    assert_eq!(groups[..2], expected[..2], "{pattern} in {text:?}");
                    compared += 1;
                }
            }
        }
        assert!(compared > 500, "{compared}");
    }

    #[test]
    fn groups_see_the_text_around_the_match() {
        let groups = automaton(r"(a)\b|(a)").groups("xab", (1, 2));
        assert_eq!(groups, Some(vec![Some((1, 2)), None, Some((1, 2))]));
    }
}
