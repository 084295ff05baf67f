//! The cost of an automaton, in steps. Automata do not count their work, so it is estimated from the pattern: how much
//! each byte of text takes, and whether the search for the next match may read all the rest again.

use super::syntax::{Class, Node};

/// Bytes of text that an automaton passes in about the time of a step, for each [`FREE_STATES`].
const SCANNED_BYTES_A_STEP: u64 = 64;

/// States that weigh as little as one: common patterns become tables, whatever they say.
const FREE_STATES: u64 = 16;

/// Most matches end soon after they begin; a search for the next one counts this part of the rest.
const SEARCHED_AGAIN: u64 = 16;

/// Steps that compiling counts for each byte of a pattern.
pub(super) const COMPILED_STEPS_A_BYTE: u64 = 100;

/// Further steps for each range of a class, as often as counted repetitions copy it.
const COPIED_STEPS_A_RANGE: u64 = 2;

/// Steps that compiling counts at most for copies: then it reaches the limit of memory.
const COPIED_STEPS_MAX: u64 = 200_000;

#[derive(Clone, Copy, Debug)]
pub(super) struct Cost {
    states: u64,
    ranges: u64,
    /// Whether matches have a longest length, so that all of them are found in one pass.
    is_bounded: bool,
}

impl Cost {
    pub(super) fn of(root: &Node) -> Cost {
        Cost {
            states: unrolled(root, |_| 1),
            ranges: unrolled(root, |class| class.ranges().len() as u64),
            is_bounded: root.lengths().1 < usize::MAX,
        }
    }

    /// Steps of building the automaton, beyond those for the bytes of the pattern.
    pub(super) fn build(self) -> u64 {
        self.ranges.saturating_mul(COPIED_STEPS_A_RANGE).min(COPIED_STEPS_MAX)
    }

    /// Steps of one pass over so many bytes.
    pub(super) fn pass(self, bytes: usize) -> u64 {
        let weight = (self.states / FREE_STATES).max(1);
        (bytes as u64).saturating_mul(weight) / SCANNED_BYTES_A_STEP
    }

    /// Steps of a further search, with so many bytes left.
    pub(super) fn again(self, bytes: usize) -> u64 {
        if self.is_bounded { 1 } else { 1 + self.pass(bytes) / SEARCHED_AGAIN }
    }
}

/// The size of a pattern with its counted repetitions written out.
fn unrolled(node: &Node, size_of: fn(&Class) -> u64) -> u64 {
    let children = node.children().iter().map(|child| unrolled(child, size_of));
    let children = children.fold(0, u64::saturating_add);
    match node {
        Node::Class(class) => size_of(class),
        Node::Repeat(it, _) => children.saturating_mul(it.max.unwrap_or(it.min).max(1).into()),
        _ => children.saturating_add(1),
    }
}

#[cfg(test)]
mod tests {
    use super::Cost;
    use crate::builtin::pattern::java;

    fn cost(pattern: &str) -> Cost {
        Cost::of(&java::parse(pattern, "").unwrap().root)
    }

    #[test]
    fn only_unbounded_patterns_may_read_the_rest_again() {
        assert_eq!((cost("[,;] ?").pass(64_000), cost("[,;] ?").again(64_000)), (1_000, 1));
        assert_eq!(cost(".*[^A-Z]|[A-Z]").again(64_000), 63);
    }

    #[test]
    fn nested_counts_multiply_and_adjacent_ones_add() {
        assert_eq!(cost(r"[a-z]{1,64}@[a-z]{1,255}\.[a-z]{2,63}").pass(64), 385 / 16);
        assert_eq!(cost("(?:a{50}){30}").pass(64), (1 + 52 * 30) / 16);
        assert!(cost(&format!("{}a{}", "(".repeat(9), "){9999}".repeat(9))).pass(usize::MAX) > 0);
    }
}
