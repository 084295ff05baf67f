//! The size of a pattern, and the steps that follow from it where the work cannot be counted.

use super::syntax::{Anchor, Class, Node};

/// Bytes of a match, times the states of the automaton, whose groups are found in about the time of a step.
const STATE_BYTES_A_STEP: u64 = 4;

/// Steps that parsing counts for each byte of a pattern.
pub(super) const COMPILED_STEPS_A_BYTE: u64 = 40;

/// Steps of building the smallest automaton.
const BUILD_STEPS: u64 = 2_000;

/// Further steps for each range of a class, as often as counted repetitions copy it.
const COPIED_STEPS_A_RANGE: u64 = 20;

/// Steps that building counts at most for copies: then it reaches the limit of memory.
const COPIED_STEPS_MAX: u64 = 1_000_000;

#[derive(Clone, Copy, Debug)]
pub(super) struct Cost {
    bytes: u64,
    states: u64,
    /// The ranges of all classes, which are most of a compiled pattern's memory.
    pub(super) ranges: u64,
    copied_ranges: u64,
    /// Whether an automaton can express the pattern.
    pub(super) is_regular: bool,
}

impl Cost {
    pub(super) fn of(root: &Node, bytes: usize) -> Cost {
        let needs_backtracking = |node: &Node| {
            matches!(
                node,
                Node::BackReference(_)
                    | Node::Atomic(_)
                    | Node::LookAround { .. }
                    | Node::Anchor(Anchor::PreviousMatch)
            )
        };
        Cost {
            bytes: bytes as u64,
            states: unrolled(root, |_| 1),
            ranges: ranges(root),
            copied_ranges: unrolled(root, |class| class.ranges().len() as u64),
            is_regular: !root.any(&needs_backtracking),
        }
    }

    /// Steps of building the automaton.
    pub(super) fn build(self) -> u64 {
        let copies = self.copied_ranges.saturating_mul(COPIED_STEPS_A_RANGE).min(COPIED_STEPS_MAX);
        BUILD_STEPS + self.bytes * COMPILED_STEPS_A_BYTE + copies
    }

    /// Steps in which an automaton finds the groups of a match of so many bytes.
    pub(super) fn groups(self, bytes: usize) -> u64 {
        ((bytes as u64).saturating_mul(self.states) / STATE_BYTES_A_STEP)
            .saturating_add(self.copied_ranges)
    }
}

fn ranges(node: &Node) -> u64 {
    match node {
        Node::Class(class) => class.ranges().len() as u64,
        _ => node.children().iter().map(ranges).sum(),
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
        Cost::of(&java::parse(pattern, "").unwrap().root, pattern.len())
    }

    #[test]
    fn nested_counts_multiply_and_adjacent_ones_add() {
        assert_eq!(cost(r"[a-z]{1,64}@[a-z]{1,255}\.[a-z]{2,63}").states, 385);
        assert_eq!(cost("(?:a{50}){30}").states, 1 + 52 * 30);
        assert!(cost(&format!("{}a{}", "(".repeat(9), "){9999}".repeat(9))).groups(usize::MAX) > 0);
    }
}
