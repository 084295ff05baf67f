//! Compiles a pattern to the instructions of the backtracking matcher. Its size is linear in that of the pattern.
//!
//! Registers 0 and 1 hold the bounds of the match, and the next pairs those of the groups. The others belong to groups
//! in progress, loops, atomic groups and look-arounds.

use super::syntax::{Anchor, BackReference, Class, Node, Pattern, Quantifier};

/// The index of an instruction.
pub(super) type Address = usize;
pub(super) type Register = usize;

#[derive(Debug)]
pub(super) enum Instruction {
    /// As many characters of a class as possible, between two counts. It gives them back one by one.
    Characters {
        class: Class,
        min: usize,
        max: usize,
        /// The number of its memo, if it is unbounded and what follows depends on the position alone.
        memo: Option<usize>,
    },
    Anchor(Anchor),
    BackReference(BackReference),
    /// Continues, and tries this address if that fails.
    Fork(Address),
    Jump(Address),
    /// Stores the position.
    Save(Register),
    /// Sets a group to the text from a stored position to here.
    Capture {
        group: usize,
        start: Register,
    },
    /// Sets the count of a loop to 0. The next register has the position at which its last iteration began.
    ResetLoop(Register),
    /// Decides between the next iteration, which follows, and the exit.
    Loop {
        count: Register,
        quantifier: Quantifier,
        exit: Address,
        /// What follows depends on the position alone, so an iteration that has failed there is not tried again.
        is_memoized: bool,
    },
    Iterate(Register),
    /// Stores the number of open choices, and in the next register the position.
    Mark(Register),
    /// Discards the choices since a mark.
    Cut(Register),
    /// Returns to a stored position.
    Rewind(Register),
    /// Moves back by as few characters as possible, between two counts.
    Back {
        min: usize,
        max: usize,
    },
    /// Fails unless the position is the stored one.
    At(Register),
    Fail,
    Match,
}

#[derive(Debug)]
pub(super) struct Program {
    pub(super) instructions: Vec<Instruction>,
    pub(super) groups: usize,
    pub(super) registers: usize,
    pub(super) memos: usize,
    has_back_references: bool,
}

/// What decides whether the instructions after a node succeed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Continuation {
    /// The position alone, up to the end of the pattern.
    Stateless,
    /// The position alone, up to the end of a look-ahead or an atomic group.
    Local,
    /// Registers too.
    Stateful,
}

impl Program {
    pub(super) fn of(pattern: &Pattern) -> Program {
        let (groups, root) = (pattern.groups, &pattern.root);
        let has_back_references = root.any(&|node| matches!(node, Node::BackReference(_)));
        let mut program = Program {
            instructions: Vec::new(),
            groups,
            registers: 2 * (groups + 1),
            memos: 0,
            has_back_references,
        };
        program.compile(root, Continuation::Stateless);
        program.push(Instruction::Match);
        program
    }

    fn push(&mut self, instruction: Instruction) -> Address {
        self.instructions.push(instruction);
        self.instructions.len() - 1
    }

    fn allocate(&mut self, count: usize) -> Register {
        self.registers += count;
        self.registers - count
    }

    /// Points an earlier instruction at the next one.
    fn patch(&mut self, address: Address) {
        let next = self.instructions.len();
        if let Some(
            Instruction::Fork(target)
            | Instruction::Jump(target)
            | Instruction::Loop { exit: target, .. },
        ) = self.instructions.get_mut(address)
        {
            *target = next;
        }
    }

    fn compile(&mut self, node: &Node, next: Continuation) {
        let next = if self.has_back_references { Continuation::Stateful } else { next };
        let last = match node {
            Node::Class(class) => {
                Instruction::Characters { class: class.clone(), min: 1, max: 1, memo: None }
            }
            Node::Anchor(anchor) => Instruction::Anchor(*anchor),
            Node::BackReference(reference) => Instruction::BackReference(*reference),
            Node::Group(group, body) => {
                let start = self.allocate(1);
                self.push(Instruction::Save(start));
                self.compile(body, next);
                Instruction::Capture { group: *group, start }
            }
            Node::Atomic(body) => {
                let mark = self.allocate(2);
                self.push(Instruction::Mark(mark));
                self.compile(body, Continuation::Local);
                Instruction::Cut(mark)
            }
            Node::Sequence(nodes) => {
                return nodes.iter().for_each(|node| self.compile(node, next));
            }
            Node::Alternatives(nodes) => return self.alternatives(nodes, next),
            Node::Repeat(quantifier, body) => return self.repeat(*quantifier, body, next),
            Node::LookAround { is_behind, is_negated, node } => {
                return self.look_around(*is_behind, *is_negated, node);
            }
        };
        self.push(last);
    }

    fn alternatives(&mut self, nodes: &[Node], next: Continuation) {
        let Some((last, others)) = nodes.split_last() else { return };
        let mut jumps = Vec::new();
        for node in others {
            let fork = self.push(Instruction::Fork(0));
            self.compile(node, next);
            jumps.push(self.push(Instruction::Jump(0)));
            self.patch(fork);
        }
        self.compile(last, next);
        jumps.into_iter().for_each(|jump| self.patch(jump));
    }

    fn repeat(&mut self, quantifier: Quantifier, body: &Node, next: Continuation) {
        if let (Node::Class(class), true) = (body, quantifier.is_greedy) {
            let min = quantifier.min as usize;
            let max = quantifier.max.map_or(usize::MAX, |it| it as usize);
            let memo =
                (quantifier.max.is_none() && next != Continuation::Stateful).then_some(self.memos);
            self.memos += usize::from(memo.is_some());
            self.push(Instruction::Characters { class: class.clone(), min, max, memo });
            return;
        }
        let count = self.allocate(2);
        let is_memoized =
            next == Continuation::Stateless && quantifier.is_greedy && quantifier.max.is_none();
        self.push(Instruction::ResetLoop(count));
        let head = self.push(Instruction::Loop { count, quantifier, exit: 0, is_memoized });
        self.push(Instruction::Iterate(count));
        self.compile(body, if quantifier.max == Some(1) { next } else { Continuation::Stateful });
        self.push(Instruction::Jump(head));
        self.patch(head);
    }

    fn look_around(&mut self, is_behind: bool, is_negated: bool, body: &Node) {
        let mark = self.allocate(2);
        self.push(Instruction::Mark(mark));
        let fork = is_negated.then(|| self.push(Instruction::Fork(0)));
        if is_behind {
            let (min, max) = body.lengths();
            self.push(Instruction::Back { min, max });
        }
        self.compile(body, if is_behind { Continuation::Stateful } else { Continuation::Local });
        self.push(if is_behind {
            Instruction::At(mark + 1)
        } else {
            Instruction::Rewind(mark + 1)
        });
        self.push(Instruction::Cut(mark));
        if let Some(fork) = fork {
            self.push(Instruction::Fail);
            self.patch(fork);
        }
    }
}
